// @ts-check
// Settings that hold the id of something else: offers what there is, by name, and leads to it.
import { query } from './api.js';
import { screenOf } from './catalogue.js';
import { button, fill, freshId, h, link } from './dom.js';

const TREES = 'realm-config/authentication/authenticationtrees/trees';

/** Names of settings, and the collection that their value is from. @type {[RegExp, string][]} */
const COLLECTIONS = [
  [/^(applicationName|scopesPolicySet)$/, 'applications'],
  [/^resourceTypeUuids?$/, 'resourcetypes'],
  [/^agentgroup$/, 'realm-config/agents/groups/OAuth2Client'],
  [/Script$|^script$/, 'scripts'],
  [/^(tree|defaultTree|orgConfig)$/, TREES],
];

/** @param {string} collection */
const options = async (collection) => {
  const { result } = await query(collection, { size: 500, fields: '_id,name' }).catch(() => ({ result: [] }));
  return result.map((one) => h('option', { value: one._id, label: one.name ?? one._id }));
};

/** A choice that adds a line to a list of ids. @param {string} collection @param {HTMLTextAreaElement} area */
function adder(collection, area) {
  const choice = h('select', { 'aria-label': 'By name' });
  options(collection).then((all) => fill(choice, all));
  return h('div.beside', choice, button('Add', () => {
    area.value = `${area.value}\n${choice.value}`.trim();
    area.dispatchEvent(new Event('input', { bubbles: true }));
  }));
}

/**
 * Adds the offer to a text field, and a link to what is chosen.
 * @param {string} name of the setting
 * @param {HTMLElement} input
 */
export function refer(name, input) {
  const collection = COLLECTIONS.find(([names]) => names.test(name))?.[1];
  if (collection && input instanceof HTMLTextAreaElement && name.endsWith('s')) return [adder(collection, input)];
  if (!collection || !(input instanceof HTMLInputElement)) return [];
  const offer = h('datalist', { id: freshId() });
  const chosen = h('span.hint');
  const tell = () => {
    const isNothing = ['', '[Empty]'].includes(input.value);
    fill(chosen, !isNothing && link('Open it', screenOf(collection, input.value)));
  };
  const load = async () => fill(offer, await options(collection));
  input.setAttribute('list', offer.id);
  input.addEventListener('change', tell);
  input.addEventListener('focus', load, { once: true });
  tell();
  return [offer, chosen];
}
