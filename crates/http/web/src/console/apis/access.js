// @ts-check
// The access rules on the page of an API. Each is added, changed and removed by itself.
import { refresh, to } from '../address.js';
import { noneIf, query, quoted } from '../api.js';
import { formDialog } from '../dialog.js';
import { attempt, button, h, link, moment, tags } from '../dom.js';
import { clientLink, groupLink, userLink } from '../links.js';
import { list } from '../list.js';
import { notice } from '../notice.js';
import { restrictionMark } from '../restrictions/marks.js';
import { may, mayChange } from '../rights.js';
import { ruleRow, scopeChoices } from './fields.js';
import { grantsOf, lastUse } from './grants.js';
import { actsFor, callerKey, changeApi, expiry, loginText, positionOf, ruleText } from './rules.js';

/** @typedef {import('./rules.js').Api} Api */
/** @typedef {import('./rules.js').Rule} Rule */

/** For whom a rule is, with a link to its user or group. @param {Rule} rule */
export function subject(rule) {
  const { user, group } = rule;
  const login = h('div.hint', loginText(rule));

  if (group) return ['group ', groupLink(group), login];
  return user && user !== '*' ? ['user ', userLink(user), login] : [actsFor(rule), login];
}

/** Returns the clients that have a rule or were denied. An owner cannot list those of other teams. @param {Api} api @param {any} usage */
const knownCallers = ({ access }, { denials = [], deniedCallers = [] }) => [...denials, ...deniedCallers, ...access].flatMap(({ client }) => client ?? []);

/** @param {Api} api @param {string[]} callers @param {Rule} [rule] by default a new one */
const editRule = ({ name, scopes }, callers, rule) => formDialog({
  title: rule ? 'Change the rule' : 'Add a rule',
  hint: `It lets a client get tokens for ${name} with these scopes.`,
  fields: ruleRow(scopeChoices(Object.keys(scopes)), rule, callers),
  action: rule ? 'Save rule' : 'Add rule',
  async send(typed) {
    await changeApi(name, ({ access }) => ({ access: rule ? access.with(positionOf(access, rule), typed) : [...access, typed] }));
    notice(`A rule now grants ${ruleText(typed)}.`);
    refresh();
  },
});

/** @param {string} name of the API @param {Rule} rule */
async function removeRule(name, rule) {
  const without = (/** @type {Api} */ { access }) => ({ access: access.toSpliced(positionOf(access, rule), 1) });
  const effects = [`It grants ${ruleText(rule)}. The removal also applies to tokens that are in use.`];
  if (rule.client && may('apis', 'modify')) effects.push('In an incident, choose “Restrict” instead. A restriction stops all rules of the client, whatever the API’s file says.');

  await changeApi(name, without, { title: 'Remove this rule?', effects, action: 'Remove rule' });
  notice(`Removed ${ruleText(rule)}.`);
  refresh();
}

/** @param {Api} api @param {import('./grants.js').Grant[]} grants @param {any} usage */
function ruleList(api, grants, usage) {
  const { since } = usage;
  const callers = knownCallers(api, usage);
  const said = h('div');
  const mayEdit = mayChange('apis', api.name);

  /** @param {Rule} rule */
  function latestGrant(rule) {
    const own = grants.filter(({ caller, scope }) => rule.scopes.includes(scope) && callerKey(caller) === callerKey(rule));
    return own.sort((one, other) => (other.lastIssued ?? 0) - (one.lastIssued ?? 0))[0] ?? { lastIssued: null };
  }

  const actions = (/** @type {Rule} */ rule) => mayEdit && h('span.buttons',
    button('Edit', () => editRule(api, callers, rule), { 'aria-label': `Edit ${ruleText(rule)}` }),
    button('Remove', attempt(said, () => removeRule(api.name, rule)), { 'class': 'danger', 'aria-label': `Remove ${ruleText(rule)}` }));

  return list({
    title: 'Who may call it',
    card: {
      hint: since && `Usage is known since ${moment(since)}.`,
      actions: [mayEdit && button('Add rule', () => editRule(api, callers), { class: 'main' })],
      notes: [said],
    },
    rows: api.access,
    size: 20,
    hint: 'Filter by client, user, group or scope',
    textOf: ruleText,
    empty: 'No access rule yet, so no client gets a token for this API.',
    columns: [
      { title: 'Client', cell: (rule) => [clientLink(rule.client), h('div.hint', rule.reason)], order: (rule) => rule.client ?? '' },
      { title: 'Acts for', cell: subject },
      { title: 'Scopes', cell: (rule) => [...tags(rule.scopes, Infinity), restrictionMark(api.name, rule.client)] },
      { title: 'Last issued', cell: (rule) => lastUse(latestGrant(rule)) },
      { title: 'Expires', cell: expiry, order: (rule) => rule.expires ?? 'never' },
      { title: '', cell: actions },
    ],
  }).element;
}

/** @param {import('./grants.js').Grant[]} grants */
const withoutRule = (grants) => grants.length > 0 && list({
  title: 'Issued without a rule',
  card: { hint: 'A policy granted these scopes, or a rule that was removed.' },
  rows: grants,
  columns: [
    { title: 'Client', cell: ({ caller }) => clientLink(caller.client) },
    { title: 'Scope', cell: ({ scope }) => h('span.tag', scope) },
    { title: 'Last issued', cell: lastUse },
  ],
}).element;

/** Hand-written policies of the API's policy set. @param {string} name */
async function policies(name) {
  const filter = `applicationName eq ${quoted(name)}`;
  const first = may('policies') && await query('policies', { filter }).catch(noneIf(403));
  if (!first || first.result.length === 0) return null;

  const effect = (/** @type {any} */ { active, actionValues, condition }) =>
    (active ? `${actionValues.GRANT ? 'Grants' : 'Denies'}${condition ? ', under a condition' : ''}` : 'Inactive');
  return list({
    title: 'Policies',
    card: { hint: 'They apply beside the rules. A denial wins.' },
    load: async (_, from) => (from ? query('policies', { filter, from }) : first),
    columns: [
      { title: 'Policy', cell: (policy) => link(policy.name, to(['edit', 'policies', policy.name]), 'name') },
      { title: 'Effect', cell: effect },
      { title: 'Resources', cell: (policy) => tags(policy.resources) },
    ],
  }).element;
}

/** @param {Api} api @param {any} usage */
export async function accessTab(api, usage) {
  const grants = grantsOf(api, usage.grants);

  return [ruleList(api, grants, usage), await policies(api.name), withoutRule(grants.filter(({ hasRule }) => !hasRule))];
}
