// @ts-check
// The groups of a user, and what the user can reach through them.
import { act, ask, noneIf, path } from '../api.js';
import { expiry, loginText } from '../apis/rules.js';
import { h, message, tags } from '../dom.js';
import { sourceTags, summarize } from '../groups/relations.js';
import { apiLink, clientLink, groupLink, joined } from '../links.js';
import { list } from '../list.js';
import { badge, card, counted, nothing } from '../page.js';
import { stoppedBy } from '../restrictions/marks.js';
import { may } from '../rights.js';

/**
 * @typedef {object} Membership
 * @property {string} name of the group
 * @property {string[]} sources empty if the user is in it only through subgroups
 * @property {string[]} through the user's own groups that are part of it
 * @property {string[]} privileges
 */

/** Maximum number of groups that one request can summarize. */
const MAX_SUMMARIZED = 100;

/** @param {string} user @returns {Promise<Membership[] | null>} `null` if the caller may not see them */
export async function readMemberships(user) {
  const found = await ask(`${path('users', user)}/groups`, { query: { _queryFilter: 'true', indirect: 'true' } }).catch(noneIf(403));
  if (!found) return null;

  /** @type {{ name: string, sources: string[] }[]} */
  const all = found.data.result.map((/** @type {any} */ { _id, groupname, sources = [] }) =>
    ({ name: groupname ?? _id, sources: sources.filter((/** @type {string} */ source) => source !== 'subgroup') }));
  const summaries = may('configuration') ? await summarize(all.slice(0, MAX_SUMMARIZED).map(({ name }) => name)) : [];
  const direct = summaries.filter(({ name }) => all.some((one) => one.name === name && one.sources.length > 0));

  return all.map((membership) => ({
    ...membership,
    through: direct.filter(({ ancestors }) => ancestors.includes(membership.name)).map(({ name }) => name),
    privileges: summaries.find(({ name }) => name === membership.name)?.privileges ?? [],
  }));
}

/** @param {Membership} membership */
function howIn({ sources, through }) {
  if (sources.length > 0) return ['Direct'];
  return through.length > 0 ? ['Through ', ...joined(through.map(groupLink))] : ['Through a subgroup'];
}

/** @param {Membership[]} memberships */
export const groupList = (memberships) => list({
  title: 'Groups',
  card: { hint: 'Including those that contain the user’s groups' },
  rows: memberships,
  size: 20,
  hint: 'Filter by name',
  textOf: ({ name }) => name,
  empty: 'The user is in no group.',
  columns: [
    { title: 'Group', cell: ({ name }) => groupLink(name), order: ({ name }) => name },
    { title: 'Membership', cell: howIn },
    { title: 'Source', cell: ({ sources }) => sourceTags(sources) },
    ...may('configuration') ? [{ title: 'Privileges', cell: (/** @type {Membership} */ { privileges }) => tags(privileges) }] : [],
  ],
}).element;

/** @param {import('../apis/rules.js').Rule} rule @param {Membership[]} memberships */
function because({ user, group }, memberships) {
  if (!group) return [user === '*' ? 'The rule is for any user' : 'The rule names the user'];

  const { sources = [], through = [] } = memberships.find(({ name }) => name.toLowerCase() === group.toLowerCase()) ?? {};
  return ['Member of ', groupLink(group), ...sources.length === 0 && through.length > 0 ? [', through ', ...joined(through.map(groupLink))] : []];
}

/** @param {{ api: string, rule: import('../apis/rules.js').Rule, expired: boolean, granted?: string[] }} reach */
function grantedScopes({ api, rule, expired, granted = rule.scopes }) {
  const denied = rule.scopes.filter((scope) => !granted.includes(scope));
  const restrictions = stoppedBy(api, rule.client);
  const cause = restrictions.length > 0 ? `restricted by ${restrictions.join(', ')}` : 'denied by a policy';

  return [...tags(granted, Infinity), denied.length > 0 && badge('no', `${denied.join(', ')}: ${expired ? 'expired' : cause}`)];
}

/** @param {string} user @param {Membership[]} memberships @param {boolean} isActive */
export async function reach(user, memberships, isActive) {
  const { result, omitted, apisWithPolicies } = await act('apis', 'reachable', { user });

  const rules = list({
    title: 'What the user can reach',
    card: {
      hint: 'Each client gets these scopes when it acts for the user.',
      notes: [omitted > 0 && message('warn', `The list is full, and lacks ${counted(omitted, 'further rule')}.`)],
    },
    rows: result,
    size: 20,
    hint: 'Filter by API, client or group',
    textOf: ({ api, rule }) => [api, rule.client, rule.group].join(' '),
    empty: 'No access rule applies to this user.',
    columns: [
      { title: 'API', cell: ({ api }) => apiLink(api, 'access'), order: ({ api }) => api },
      { title: 'With the client', cell: ({ rule }) => clientLink(rule.client), order: ({ rule }) => rule.client ?? '' },
      { title: 'Scopes', cell: grantedScopes },
      { title: 'Why', cell: ({ rule }) => [...because(rule, memberships), h('div.hint', loginText(rule))] },
      { title: 'Expires', cell: ({ rule }) => expiry(rule) },
    ],
  });

  return [
    !isActive && message('warn', 'While the account is locked, no client gets a token for this user. These rules apply again afterwards.'),
    rules.element,
    apisWithPolicies.length > 0 && card('APIs with hand-written policies',
      nothing('Their policies may grant more. Open one to ask about a client and this user.'),
      h('p', joined(apisWithPolicies.map((/** @type {string} */ name) => apiLink(name, 'why'))))),
  ];
}
