// @ts-check
// Provisioning: the SCIM clients with their last requests and errors, and the LDAP directories that are checked periodically.
import { ask, noneIf, path } from '../api.js';
import { CLIENTS, summary } from '../clients/settings.js';
import { attempt, button, day, facts, fill, h, message, moment, span, withCode } from '../dom.js';
import { clientLink, userLink } from '../links.js';
import { list } from '../list.js';
import { badge, card, copyable, later } from '../page.js';
import { administers } from '../rights.js';
import { connectScim, renewToken } from './scim-client.js';

/** @typedef {{ time: string, client?: string, request: string, status: number, problem?: string }} ScimRequest */
/**
 * @typedef {object} ScimClient
 * @property {string} id
 * @property {ScimRequest} [lastRequest]
 * @property {string} [tokenExpires] end of the token in that request
 * @property {string[]} ignoredAttributes
 * @property {boolean} isActive
 * @property {boolean} hasFixedToken whether its tokens last so long that nobody renews them automatically
 */
/** @typedef {{ id: string, intervalSeconds: number, lastCompleted?: string, problem?: string }} Directory */
/**
 * @typedef {object} Provisioning
 * @property {string} scimUrl
 * @property {ScimClient[]} clients
 * @property {ScimRequest[]} requests
 * @property {ScimRequest[]} failures
 * @property {string} [lastUnauthorized]
 * @property {number[]} unreachableNodes
 * @property {Directory[]} directories
 */

const DAY_SECONDS = 86_400;

/** Time before the end of a bearer token from which the console warns. */
const WARNING_MILLIS = 30 * DAY_SECONDS * 1000;

/** @param {ScimClient} client */
async function withStatus(client) {
  const found = await ask(path(CLIENTS, client.id)).catch(noneIf(403, 404));
  const settings = found && summary(found.data);

  return { ...client, isActive: settings?.isActive ?? true, hasFixedToken: (settings?.lifetime ?? 0) > DAY_SECONDS };
}

/** @returns {Promise<Provisioning>} */
export async function readProvisioning() {
  const { data } = await ask(path('realm-audit/provisioning'));
  return { ...data, clients: await Promise.all(data.clients.map(withStatus)) };
}

/** @param {ScimClient} client @param {string} [lastUnauthorized] time of the realm's last request without a valid token */
export function scimState({ isActive, lastRequest, hasFixedToken, tokenExpires }, lastUnauthorized = '') {
  if (!isActive) return badge('no', 'Deactivated');
  if (!lastRequest) return badge('off', 'No request seen');
  if (lastRequest.status >= 400) return badge('no', 'Last request failed');
  if (hasFixedToken && Date.parse(tokenExpires ?? '') < Date.now() + WARNING_MILLIS) return badge('warn', 'Renew its token');

  // A request without a valid token names no client, so it may be from any that has been silent since.
  return Date.parse(lastUnauthorized) > Date.parse(lastRequest.time) ? badge('warn', 'Check its credentials') : badge('yes', 'Working');
}

/** @param {Directory} directory */
export function directoryState({ lastCompleted, problem }) {
  if (problem) return badge('no', 'Failing');
  return lastCompleted ? badge('yes', 'Working') : badge('off', 'Not checked yet');
}

/** Returns the text of an error, with a link to the user whom it names. @param {string} [problem] */
function explained(problem = '') {
  const [, name, rest] = /^The user (.+?)( (?:has this userName|signs in by this externalId)\..*)/.exec(problem) ?? [];

  return name ? ['The user ', userLink(name), rest] : withCode(problem);
}

/** @param {string} title @param {ScimRequest[]} rows @param {string} empty */
const requestList = (title, rows, empty) => list({
  title,
  card: { hint: 'At most 50. A node that restarts forgets those that it served.' },
  rows,
  empty,
  columns: [
    { title: 'When', cell: ({ time }) => moment(time) },
    { title: 'Client', cell: ({ client }) => client && clientLink(client) },
    { title: 'Request', cell: ({ request, problem }) => [h('span.id', request), h('div.hint', explained(problem ?? ''))] },
    { title: 'Status', cell: ({ status }) => badge(status < 400 ? 'yes' : 'no', String(status)) },
  ],
}).element;

/** @typedef {(id: string) => () => unknown} Renew returns the handler that creates a new token */

/** @param {ScimClient} client @param {Renew} renew */
const tokenCell = ({ id, hasFixedToken, tokenExpires }, renew) => hasFixedToken && h('span.buttons',
  tokenExpires && h('span', `Expires ${day(tokenExpires)}`),
  administers() && button('New token', renew(id), { 'aria-label': `New token for ${id}` }));

/** @param {ScimClient[]} rows @param {Renew} renew @param {string} [lastUnauthorized] */
const clientList = (rows, renew, lastUnauthorized) => list({
  title: 'SCIM clients',
  card: {},
  rows,
  empty: 'None yet. With SCIM, Entra ID, Okta or another identity provider creates, changes and deactivates users and groups here.',
  columns: [
    { title: 'Client', cell: ({ id }) => clientLink(id) },
    { title: 'State', cell: (client) => scimState(client, lastUnauthorized) },
    { title: 'Last request', cell: ({ lastRequest }) => moment(lastRequest?.time) },
    { title: 'Bearer token', cell: (client) => tokenCell(client, renew) },
    { title: 'Ignored attributes', cell: ({ ignoredAttributes }) => h('span.hint', ignoredAttributes.join(', ') || 'None') },
  ],
}).element;

/** @param {Directory[]} rows */
const directoryList = (rows) => list({
  title: 'LDAP directories',
  card: { hint: 'They are checked for leavers and changed groups.' },
  rows,
  columns: [
    { title: 'Directory', cell: ({ id, problem }) => [id, h('div.hint', withCode(problem ?? ''))] },
    { title: 'State', cell: directoryState },
    { title: 'Interval', cell: ({ intervalSeconds }) => span(intervalSeconds) },
    { title: 'Last complete check', cell: ({ lastCompleted }) => moment(lastCompleted) },
  ],
}).element;

/** @param {Provisioning} state @param {Renew} renew */
const activity = ({ clients, requests, failures, lastUnauthorized, unreachableNodes, directories }, renew) => [
  unreachableNodes.length > 0 && message('warn', `The requests of node ${unreachableNodes.join(' and ')} are missing: it did not respond.`),
  lastUnauthorized && message('warn', `The last request without a valid token came on ${moment(lastUnauthorized)}. `,
    'If it was your identity provider’s, give it new credentials.'),
  clientList(clients, renew, lastUnauthorized),
  failures.length > 0 && requestList('Recent errors', failures, ''),
  clients.length > 0 && requestList('Last requests', requests, 'None yet. Start provisioning at the identity provider.'),
  directories.length > 0 && directoryList(directories),
];

/** @returns {Promise<import('../main.js').Screen>} */
export async function provisioning() {
  const first = await readProvisioning();
  const credentials = h('div');

  /** @type {Renew} */
  const renew = (id) => attempt(credentials, async () => fill(credentials, await renewToken(id)));
  const body = h('div.stack', activity(first, renew));

  // The screen is not drawn again, because that would remove the credentials.
  const reload = () => fill(body, later(async () => activity(await readProvisioning(), renew)));
  const connect = attempt(credentials, () => connectScim((shown) => {
    fill(credentials, shown);
    reload();
  }));

  return {
    title: 'Provisioning',
    hint: 'Users and groups that another system keeps up to date',
    actions: [button('Refresh', reload), administers() && button('Connect with SCIM', connect, { class: 'main' })],
    content: [card('SCIM endpoint', facts([['Base URL', copyable(first.scimUrl)]]), credentials), body],
  };
}
