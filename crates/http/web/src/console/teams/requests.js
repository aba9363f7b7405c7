// @ts-check
// Access requests: the owner of a client asks, and an owner of the API approves or rejects.
import { refresh, to } from '../address.js';
import { ask, path, query } from '../api.js';
import { actsFor } from '../apis/rules.js';
import { nameIn } from '../audit/events.js';
import { attempt, button, copyButton, facts, field, h, link, moment } from '../dom.js';
import { apiLink, clientLink, joined, teamLink } from '../links.js';
import { notice } from '../notice.js';
import { badge, nothing } from '../page.js';
import { caller, mayChange, mayList, mayRequestAccess } from '../rights.js';
import { forbidsRule, readBindingHolds, reportingHolds } from './holds.js';

/** With the holds that bind the user. @typedef {import('../apis/rules.js').Api & { held?: import('./holds.js').Held }} Api */

const REQUESTS = 'access-requests';

/** Maximum number of requests that a list shows. */
const MAX_SHOWN = 100;

/** @type {Record<string, import('../page.js').Tone>} */
const TONES = { pending: 'warn', approved: 'yes' };

/** Titles of the further fields of a rule. A field without one is shown under its name. @type {Record<string, string>} */
const TITLES = { mfa: 'Second factor', maxAge: 'Login age in seconds', reason: 'Reason' };

/** Shows every field of a rule, and every scope. @param {import('../apis/rules.js').Rule} rule */
function ruleFacts(rule) {
  const { client, user, group, scopes, expires, ...further } = rule;
  /** @param {unknown} value */
  const shown = (value) => {
    if (value === true) return 'Required';
    return typeof value === 'string' ? value : JSON.stringify(value);
  };
  return facts([
    ['Client', client],
    ['Scopes', scopes.flatMap((scope) => [h('span.tag', scope), ' '])],
    ['Acts for', actsFor({ user, group })],
    ['Expires', moment(expires) || 'Never'],
    ...Object.entries(further).map(([name, value]) => /** @type {[string, string]} */ ([TITLES[name] ?? name, shown(value)])),
  ]);
}

/** Shows the existing rules whose conditions a request lifts. @param {import('../apis/rules.js').Rule[]} rules */
const weakened = (rules) => h('div.message.warn', { role: 'note' },
  h('p', 'This rule weakens the following ones. They stay, but the client does not have to meet their conditions.'),
  rules.map(ruleFacts));

/** What a client may do at an API now. @param {Api} api @param {string} client */
function presentAccess({ access }, client) {
  const rules = access.filter((rule) => rule.client === client && !(Date.parse(rule.expires ?? '') < Date.now()));
  return rules.map((rule) => `${rule.scopes.join(', ')} for ${actsFor(rule)}`).join('; ') || 'None';
}

/** @param {any} request @param {Api | undefined} api if the user may read it */
const context = ({ client, clientTeams = [], status, requestedAt, requestedBy, decision }, api) => facts([
  ['Team of the client', joined(clientTeams.map(teamLink))],
  ['Present access', status === 'pending' && api && presentAccess(api, client)],
  ['Requested', `${moment(requestedAt)} by ${nameIn(requestedBy)}`],
  ['Decided', decision && `${moment(decision.at)} by ${nameIn(decision.by)}`],
  ['Comment', decision?.comment],
]);

/** @param {any} request */
const lineToAdd = ({ api, decision }) => decision?.line && h('div.stack.close',
  h('p', `The access begins when this line is in “access” of ${api}, in ${decision.source || 'the realm’s files'}, and is applied:`),
  h('pre.lines', decision.line),
  h('div', copyButton('Copy the line', () => decision.line)));

/** The fields and buttons that the user has for a request. @param {any} request @param {Api | undefined} api */
function controls(request, api) {
  const { _id, client, status, requestedBy } = request;
  const said = h('div');
  const comment = h('input', { autocomplete: 'off' });
  const expires = h('input', { type: 'date' });

  const send = (/** @type {import('../api.js').Request} */ sent, /** @type {string} */ done) => attempt(said, async () => {
    const write = () => ask(path(REQUESTS, _id), sent);
    const { data } = await (sent.query?._action === 'approve' ? reportingHolds('apis', request.api, write) : write());

    const hasLine = sent.method !== 'DELETE' && data.decision?.line;
    notice(`The request of ${client} is ${done}.`, hasLine && ' A file manages the API: add the line below to it.');
    refresh();
  })();
  const decide = (/** @type {string} */ _action, /** @type {string} */ done, more = {}) =>
    send({ query: { _action }, body: { comment: comment.value.trim() || undefined, ...more } }, done);

  const mayDecide = mayChange('apis', request.api);
  if (status !== 'pending' || !mayDecide) {
    const action = status === 'pending' ? 'Withdraw' : 'Delete';
    const confirm = { title: `${action} this request?`, effects: ['It is removed from the list. No access rule changes.'], action };
    const mayRemove = mayDecide || (status !== 'approved' && mayChange('clients', client));
    return [said, mayRemove && h('div', button(action, () => send({ method: 'DELETE', confirm }, 'deleted')))];
  }

  const needsOther = api?.requireSecondPerson && nameIn(requestedBy).toLowerCase() === caller().name.toLowerCase();

  // The approver can end the access as early as a hold requires.
  const isHeld = forbidsRule(api?.held ?? {}, { client, ...request.rule, expires: new Date().toJSON() });
  const mayApprove = !needsOther && !isHeld;

  return [
    said,
    isHeld && nothing('An administrator holds a restriction of this access. Ask one to release it, or to decide the request.'),
    needsOther && nothing('This API requires that another person approves your request.'),
    h('div.ask.decision',
      field('Comment', comment),
      mayApprove && field('End the access earlier, on', expires),
      h('div.buttons',
        mayApprove && button('Approve', () => decide('approve', 'approved', { expires: expires.value || undefined }), { class: 'main' }),
        button('Reject', () => decide('reject', 'rejected')))),
  ];
}

/** @param {any} request @param {Api | undefined} api */
function requestCard(request, api) {
  const { client, rule, weakens, status } = request;

  return h('section.sheet.detail', { 'aria-label': `${client} to ${request.api}` },
    h('div.head',
      h('h3', clientLink(client), ' → ', apiLink(request.api, 'access')),
      h('div.end', badge(TONES[status] ?? 'no', status))),
    h('div.columns', ruleFacts(rule), context(request, api)),
    weakens && weakened(weakens),
    lineToAdd(request),
    controls(request, api));
}

/** Lists requests, newest first. @param {string} title @param {any[]} all @param {Api[]} apis */
function requestList(title, all, apis) {
  const shown = all.toSorted((one, other) => other.requestedAt.localeCompare(one.requestedAt)).slice(0, MAX_SHOWN);

  return h('div.stack',
    h('h2', title),
    shown.map((request) => requestCard(request, apis.find(({ name }) => name === request.api))),
    all.length > MAX_SHOWN && nothing(`${all.length - MAX_SHOWN} older ones are not shown.`),
    all.length === 0 && h('p.sheet.none', `There are no ${title.toLowerCase()}.`));
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function requests() {
  const [{ result: all }, { result: apis }] = await Promise.all([
    query(REQUESTS),
    mayList('apis') ? query('apis', { fields: 'name,access,owners,requireSecondPerson' }) : { result: [] },
  ]);

  const pending = all.filter(({ status }) => status === 'pending');
  const toDecide = apis.filter(({ name }) => mayChange('apis', name) && pending.some(({ api }) => api === name));
  await Promise.all(toDecide.map(async (api) => Object.assign(api, { held: await readBindingHolds('apis', api.name) })));

  return {
    title: 'Access requests',
    hint: 'The owner of a client asks, and an owner of the API decides.',
    actions: [mayRequestAccess() && link('Request access', to(['new-access-request']), 'button main')],
    content: [
      requestList('Pending requests', pending, apis),
      requestList('Decided requests', all.filter(({ status }) => status !== 'pending'), apis),
    ],
  };
}
