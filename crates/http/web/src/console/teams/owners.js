// @ts-check
// Owners of APIs and clients, the members of teams, and the limits of both.
import { CLIENTS } from '../clients/settings.js';
import { facts, field, h, select } from '../dom.js';
import { asText, part, picker, rows } from '../fields.js';
import { clientLink, groupLink, joined, teamLink } from '../links.js';

/** @typedef {{ team?: string, group?: string, client?: string }} Owner */
/** @typedef {{ issuer: string, claims: Record<string, unknown> }} Workload */

/** @type {Record<string, [string, string]>} */
const KINDS = { team: ['Team', 'teams'], group: ['Group', 'groups'], client: ['Client', CLIENTS] };

/** @typedef {{ owners?: Owner[] }} Owned */

/** @param {Owner} owner */
function ownerLink({ team, group, client }) {
  if (team) return teamLink(team);
  return group ? h('span', 'group ', groupLink(group)) : h('span', 'client ', clientLink(client));
}

/** @param {Owner[]} [owners] */
export const ownerLinks = (owners = []) => (owners.length > 0 ? joined(owners.map(ownerLink)) : [h('span.hint', 'None')]);

/** @param {Owned} object */
export const teamsOf = ({ owners = [] }) => owners.flatMap(({ team }) => team ?? []);

/** The value of the filter for objects without a team. No team can have this name. */
const WITHOUT_TEAM = '(none)';

/** The filter of a list by team. @param {Owned[]} rows @returns {import('../list.js').Facet} */
export function teamFacet(rows) {
  const names = [...new Set(rows.flatMap(teamsOf))].sort();

  return {
    name: 'team',
    label: 'Team',
    options: [['', 'All teams'], ...names.map((name) => /** @type {[string, string]} */ ([name, name])), [WITHOUT_TEAM, 'Without a team']],
    matches: (row, team) => (team === WITHOUT_TEAM ? teamsOf(row).length === 0 : teamsOf(row).includes(team)),
  };
}

/** @type {import('../list.js').Column} */
export const OWNERS = { title: 'Owners', cell: ({ owners }) => ownerLinks(owners), order: (row) => teamsOf(row).join() };

/**
 * @param {{ title: string, noun: string, hint: string }} section
 * @param {Owner[]} owners
 * @param {string[]} [kinds]
 */
export const ownerRows = (section, owners, kinds = Object.keys(KINDS)) => rows(section, owners, (owner = {}) => {
  const [[own, value] = ['', '']] = Object.entries(owner);
  const kind = select(own, [...new Set([...kinds, own].filter(Boolean))].map((one) => [one, KINDS[one]?.[0] ?? one]));
  const name = picker(() => KINDS[kind.value]?.[1] ?? '', value);
  return part(h('div.cells', field('Kind', kind), field('Name', name)), () => ({ [kind.value]: name.value.trim() }));
});

/** @param {Record<string, unknown>} values */
const valueFacts = (values) => facts(Object.entries(values).map(([name, value]) => [name, h('span.id', asText(value))]));

/** @param {Workload[]} workloads @param {(issuer: string) => Node} [showIssuer] */
export const workloadList = (workloads, showIssuer = (issuer) => h('span.id', issuer)) =>
  h('ul.items', workloads.map(({ issuer, claims }) => h('li', showIssuer(issuer), valueFacts(claims))));
