// @ts-check
// One group: its members and subgroups with their sources, and what it gives them.
import { to } from '../address.js';
import { query, queryAll } from '../api.js';
import { expiry } from '../apis/rules.js';
import { CLIENTS } from '../clients/settings.js';
import { deleting } from '../delete.js';
import { button, facts, h, link, message, tags } from '../dom.js';
import { PRIVILEGES } from '../forms/group.js';
import { apiLink, clientLink, groupLink, joined, teamLink } from '../links.js';
import { list } from '../list.js';
import { badge, card, figures, nothing } from '../page.js';
import { restrictionMark } from '../restrictions/marks.js';
import { administers } from '../rights.js';
import { pageTabs } from '../tabs.js';
import { memberList, subgroupList } from './members.js';
import { readRelations } from './relations.js';

/** @typedef {import('../apis/rules.js').Api} Api */
/** @typedef {import('./relations.js').Summary} Summary */
/** @typedef {(named: { group?: string }) => boolean} Includes whether something names the group, or one that it is part of */

/** @param {string} own name of the group @param {string} named */
const through = (own, named) => (own.toLowerCase() === named.toLowerCase() ? 'This group' : groupLink(named));

/** @param {string} name @param {{ api: string, rule: import('../apis/rules.js').Rule }[]} rules */
const ruleList = (name, rules) => list({
  title: 'Access rules',
  card: { hint: 'Those that name this group, or a group that it is part of' },
  rows: rules,
  hint: 'Filter by API or client',
  textOf: ({ api, rule }) => `${api} ${rule.client}`,
  empty: 'No access rule names this group.',
  columns: [
    { title: 'API', cell: ({ api }) => apiLink(api, 'access'), order: ({ api }) => api },
    { title: 'Client', cell: ({ rule }) => clientLink(rule.client), order: ({ rule }) => rule.client ?? '' },
    { title: 'Scopes', cell: ({ api, rule }) => [...tags(rule.scopes, Infinity), restrictionMark(api, rule.client)] },
    { title: 'Names', cell: ({ rule }) => through(name, rule.group) },
    { title: 'Expires', cell: ({ rule }) => expiry(rule) },
  ],
}).element;

/** @param {Api[]} apis @param {Includes} includes */
async function otherUses(apis, includes) {
  const [teams, clients] = await Promise.all([query('teams'), queryAll(CLIENTS, '_id,owners')]);
  const routes = apis.flatMap(({ name, routes: all }) =>
    all.filter(({ when }) => when?.some(includes)).map(({ path }) => h('div', apiLink(name, 'routes'), ' ', h('span.id', path))));

  const orNone = (/** @type {import('../dom.js').Child[]} */ links) => (links.length > 0 ? joined(links) : 'None');
  return card({ title: 'Other uses', hint: 'Also through the groups that it is part of' },
    facts([
      ['Teams', orNone(teams.result.filter(({ members }) => members.some(includes)).map(({ name }) => teamLink(name)))],
      ['Owned APIs', orNone(apis.filter(({ owners }) => owners?.some(includes)).map(({ name }) => apiLink(name)))],
      ['Owned clients', orNone(clients.result.filter(({ owners }) => owners?.some(includes)).map(({ _id }) => clientLink(_id)))],
      ['Conditions of routes', routes.length > 0 ? routes : 'None'],
    ]),
    nothing('Hand-written policies, and conditions whose group has a parameter, are not searched.'),
    !clients.isComplete && message('warn', `Only the first ${clients.result.length} clients were searched.`));
}

/** @param {Summary} group */
const privilegeList = ({ privileges }) => card('Privileges', privileges.length > 0
  ? h('ul.items', privileges.map((name) => h('li', h('div', h('b', name), h('div.hint', PRIVILEGES[name])))))
  : nothing('The group has no privilege of its own.'));

/** @param {Summary} group */
const ancestorList = ({ ancestors }) => card({ title: 'Part of', hint: 'Its members are members of these groups too.' },
  ancestors.length > 0 ? h('ul.items', ancestors.map((name) => h('li', groupLink(name)))) : nothing('No other group contains it.'));

/** @param {string} id @returns {Promise<import('../main.js').Screen>} */
export async function groupPage(id) {
  /** @type {[{ group: Summary }, { result: Api[] }]} */
  const [{ group }, { result: apis }] = await Promise.all([readRelations(id), query('apis')]);
  const { name, memberCount, subgroups, ancestors, privileges, isProvisioned } = group;

  const names = new Set([name, ...ancestors].map((one) => one.toLowerCase()));
  /** @type {Includes} */
  const includes = (named) => names.has(named.group?.toLowerCase() ?? '');
  const rules = apis.flatMap((api) => api.access.filter(includes).map((rule) => ({ api: api.name, rule })));

  const access = async () => [ruleList(name, rules), h('div.two', await otherUses(apis, includes), privilegeList(group))];
  const tabs = pageTabs([
    { id: 'members', title: 'Members', count: memberCount, content: () => memberList(group) },
    { id: 'subgroups', title: 'Subgroups', count: subgroups.length, content: () => h('div.two.wide-first', subgroupList(group), ancestorList(group)) },
    { id: 'access', title: 'Access', count: rules.length, content: access },
  ], memberCount === 0 && subgroups.length > 0 ? 'subgroups' : 'members');

  const around = h('div');
  const remove = () => deleting('groups', name, { _rev: group.revision }, { above: to(['groups']), around, hasSecret: true });

  return {
    title: name,
    isName: true,
    icon: 'group',
    above: link('Groups', to(['groups'])),
    hint: group.description,
    badges: [isProvisioned && badge('note', 'Managed by SCIM'), privileges.length > 0 && badge('warn', 'Has privileges')],
    actions: [
      link('History', to(['audit'], { topic: 'activity', object: name }), 'button'),
      administers() && link('Edit', to(['edit', 'groups', name]), 'button'),
      administers() && button('Delete', remove, { class: 'danger' }),
    ],
    content: [
      around,
      isProvisioned && message('note', 'An identity provider manages this group with SCIM. Change its members there, or it may undo your change.'),
      figures([
        { label: 'Direct members', value: memberCount },
        { label: 'Subgroups', value: subgroups.length },
        { label: 'Part of groups', value: ancestors.length },
        { label: 'Access rules', value: rules.length },
      ]),
      tabs.element,
    ],
  };
}
