// @ts-check
// The form of a group: its members, and their privileges.
import { button, fill, h } from '../dom.js';
import { picker } from '../fields.js';

/** @typedef {import('../schema.js').Schema} Schema */

/** The first ones are given most often. @type {Record<string, string>} */
export const PRIVILEGES = {
  RealmAdmin: 'Administer everything in the realm',
  PolicyAdmin: 'Manage APIs, policies, policy sets and resource types',
  AgentAdmin: 'Manage clients and agents',
  ReadOnlyAdmin: 'See everything in the realm, and change nothing',
  HelpDesk: 'See, lock and unlock users, and reset their passwords and second factors',
  EntitlementRestAccess: 'Ask for decisions of policies',
  PrivilegeRestAccess: 'Change policies',
  PrivilegeRestReadAccess: 'See policies',
  ApplicationModifyAccess: 'Change policy sets',
  ApplicationReadAccess: 'See policy sets',
  ResourceTypeModifyAccess: 'Change resource types',
  ResourceTypeReadAccess: 'See resource types',
  RealmReadAccess: 'See realms',
  SessionPropertyModifyAccess: 'See and change properties of others’ sessions',
};

/** More members are found with a filter. */
const MAX_SHOWN = 50;

/** @param {string[] | undefined} stored @returns {import('../controls.js').Control} */
function members(stored) {
  const [names, input, list] = [new Set(stored), picker('users'), h('div.buttons')];
  const filter = h('input', { type: 'search', 'aria-label': 'Filter members', placeholder: 'Filter members', oninput: draw });
  /** @param {() => unknown} change */
  const changing = (change) => () => {
    change();
    draw();
    input.focus();
    input.dispatchEvent(new Event('input', { bubbles: true }));
  };
  function draw() {
    const found = [...names].filter((name) => name.toLowerCase().includes(filter.value.toLowerCase()));
    const shown = found.slice(0, MAX_SHOWN);
    fill(list,
      shown.map((name) => button(`${name} ×`, changing(() => names.delete(name)), { 'aria-label': `Remove ${name}` })),
      found.length > MAX_SHOWN && h('span.hint', `and ${found.length - MAX_SHOWN} more`));
  }
  const beside = button('Add', changing(() => {
    if (input.value.trim()) names.add(input.value.trim());
    input.value = '';
  }));
  draw();
  const below = h('div.stack', names.size > MAX_SHOWN && filter, list);
  return { input, beside, below, read: () => [...names, input.value.trim()].filter(Boolean) };
}

/** Rare privileges and attributes are only in the JSON view. @param {Schema} schema @returns {Schema} */
export function group({ properties = {} }) {
  const privileges = Object.entries(PRIVILEGES).map(([name, title], at) =>
    [name, { type: 'boolean', title, description: name, isMain: at < 3 }]);
  return {
    properties: {
      description: { ...properties.description, title: 'Description', isMain: true },
      members: { properties: { uniqueMember: { title: 'Members', isMain: true, control: members } } },
      privileges: { title: 'More privileges', properties: Object.fromEntries(privileges) },
    },
  };
}
