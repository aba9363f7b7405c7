// @ts-check
// Owners of APIs and clients, and the members of teams.
import { CLIENTS } from '../clients/settings.js';
import { field, h, select, tags } from '../dom.js';
import { part, picker, rows } from '../fields.js';

/** @typedef {{ team?: string, group?: string, client?: string }} Owner */

/** @type {Record<string, [string, string]>} */
const KINDS = { team: ['Team', 'teams'], group: ['Group', 'groups'], client: ['Client', CLIENTS] };

/** @param {Owner[]} [owners] */
export const ownerTags = (owners = []) => tags(owners.map((owner) => Object.entries(owner).flat().join(' '))).filter(Boolean);

/**
 * @param {{ title: string, noun: string, hint: string }} section
 * @param {Owner[]} owners
 * @param {string[]} [kinds]
 */
export const ownerRows = (section, owners, kinds = Object.keys(KINDS)) => rows(section, owners, (owner = {}) => {
  const [[own, value] = ['', '']] = Object.entries(owner);
  const kind = select(own, kinds.map((one) => [one, KINDS[one]?.[0] ?? one]));
  const name = picker(() => KINDS[kind.value]?.[1] ?? '', value);
  return part(h('div.cells', field('Kind', kind), field('Name', name)), () => ({ [kind.value]: name.value.trim() }));
});
