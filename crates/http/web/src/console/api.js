// @ts-check
// All requests of the console go through `ask`. They are those of the REST API, with the cookie of the session:
// whatever the console can do, curl can do.
import { CONTEXT, realm } from './address.js';
import { confirmAction } from './confirm.js';
import { checkOf } from './effects.js';
import { fileDiff, FILES } from './files.js';
import { managedWarning, sourceOf } from './managed.js';
import { dismissWarning, showWarning } from './notice.js';
import { hasPlan, preview } from './plan.js';
import { reportingHolds } from './teams/holds.js';

/**
 * @typedef {object} Request
 * @property {string} [method]
 * @property {Record<string, string>} [query]
 * @property {any} [body] JSON, or a form as URLSearchParams
 * @property {string} [version] of the resource
 * @property {string} [revision] the object must still have; `*` for any
 * @property {boolean} [isNew] the object must not exist
 * @property {Record<string, string>} [headers]
 * @property {import('./confirm.js').Question} [confirm] the request is sent only if the user confirms this
 * @property {boolean} [isConfirmed] the request is one step of an action that the user has confirmed
 */
/** @typedef {{ status: number, data: any, headers: Headers, milliseconds: number }} Answer */
/** @typedef {Record<string, string> | null} Position parameters that lead to a page; the first has none */
/** @typedef {{ result: any[], next: Position, total?: number, onlyOwned?: boolean }} Page */

/** What 403 means to somebody who can ask for more rights. */
export function notAllowed() {
  const where = realm() === '/' ? 'the top-level realm' : realm();
  return `Your groups do not allow this in ${where}. Somebody who administers the realm can change that.`;
}

/** An answer that refuses. Its message is what the server says. */
export class Refused extends Error {
  /** @param {number} status @param {any} data */
  constructor(status, data) {
    const said = data?.message ?? data?.error_description ?? data?.error ?? '';
    const isRight = status === 403 && /insufficient privileges|^Forbidden$/.test(said);
    super(isRight ? notAllowed() : said || `The server answered ${status}.`);
    this.status = status;
    this.detail = data?.detail;
  }
}

/**
 * Returns a handler that takes refusals with these statuses for "there is none". An outage must never look like that.
 * @param {...number} statuses
 */
export const noneIf = (...statuses) => (/** @type {unknown} */ error) => {
  if (error instanceof Refused && statuses.includes(error.status)) return null;
  throw error;
};

/** What 503 means. */
const NO_QUORUM = { message: 'Too few nodes are up to decide this. Nothing is lost: try again in a moment.' };

/** Whether a 503 is for a feature that waits for the end of an upgrade. @param {any} data */
const needsUpgrade = (data) => String(data?.message).includes('cluster upgrade');

/** Newest version of each resource that the console knows by itself; of others, their description tells it.
 * @type {Record<string, string>} */
const VERSIONS = {
  'policies': '2.1',
  'applications': '2.1',
  'users': '4.1',
  'groups': '4.1',
  'scripts': '1.1',
  'sessions': '5.1',
  'realm-config/authentication/authenticationtrees/trees': '3.0',
};

/** @param {string} path */
const belowRealm = (path) => path.replace(/^\/json(\/realms\/[^/]+)*\//, '');

/** @param {string} path */
function versionOf(path) {
  const below = belowRealm(path);
  // An object has the version of its collection; what stands below the object has its own.
  const collection = below.replace(/\/[^/]+$/, '');
  return VERSIONS[below] ?? VERSIONS[collection] ?? '1.0';
}

/** Waits until somebody is signed in again. `session.js` sets it. @type {() => Promise<void>} */
let signIn = () => Promise.reject(new Error('Please sign in.'));
/** @param {() => Promise<void>} how */
export function whenSignedOut(how) {
  signIn = how;
}

/** @type {{ path: string, request: Request } | null} */
let last = null;
export const lastRequest = () => last;

/** Whether a request is one that the menu sends for every screen. @param {string} path @param {Request} request */
const isOfFrame = (path, { query }) => path.endsWith('/serverinfo/caller') || (path.endsWith('/access-requests') && query?._fields === '_id');

/** Whether a request only adds detail to another one. @param {string} path @param {Request} request */
const isAuxiliary = (path, { query }) =>
  (path.endsWith('/holds') && !query) || belowRealm(path) === FILES || ['lockout', 'plan'].includes(query?._action ?? '');

/** Returns the collection and the ID of an object. @param {string} path */
function objectAt(path) {
  const [, collection = '', id = ''] = /^(.+)\/([^/]+)$/.exec(belowRealm(path)) ?? [];
  return { collection, id: decodeURIComponent(id) };
}

/** Says what a write means for the file of a managed object. @param {string} path @param {string} source @param {Request} request @param {any} before */
async function fileWarning(path, source, { method, body }, before) {
  const { collection, id } = objectAt(path);
  if (method === 'DELETE') return managedWarning(id, source, 'Remove it from the file too.');

  const diff = before ? await fileDiff(collection, id, before, body) : [];
  const advice = diff.length > 0 ? 'Make this change in the file too.' : 'If the file states these settings, change them there too.';
  return managedWarning(id, source, advice, diff);
}

/**
 * Asks before every deletion, before updates that interrupt somebody, open access or that a file would undo, and before
 * requests that have their own question.
 * @param {string} path
 * @param {Request} request
 */
async function confirmRequest(path, request) {
  const { method = '', isNew, confirm, isConfirmed, body, revision = '*', version } = request;
  if (isConfirmed) return;
  if (!confirm && (isNew || !['PUT', 'PATCH', 'DELETE'].includes(method))) return;

  const source = await sourceOf(path);
  const check = checkOf(belowRealm(path));
  const isPlanned = ['PUT', 'DELETE'].includes(method) && hasPlan(belowRealm(path));
  const before = method === 'PUT' && (source || check || isPlanned) && (await ask(path, { version }).catch(noneIf(404)))?.data;

  // The server rejects an update of an outdated revision.
  if (before?._rev && revision !== '*' && revision !== before._rev) return;

  const plan = isPlanned ? await preview(path, request) : null;
  const details = [...plan?.details ?? [], source && await fileWarning(path, source, request, before)];

  if (confirm) return confirmAction({ ...confirm, details });
  if (method === 'DELETE') return confirmAction({ title: 'Delete this?', effects: ['This cannot be undone.'], details, action: 'Delete' });

  const effects = before && check ? check(before, body).filter((effect) => effect !== false) : [];
  if (source || effects.length > 0 || plan?.needsConfirmation) await confirmAction({ title: 'Save this change?', effects, details, action: 'Save' });
}

/**
 * Shows what the server says about a write that it has accepted (RFC 7234, section 5.5).
 * @param {string} path @param {string} method @param {Headers} headers
 */
function showWarningsOf(path, method, headers) {
  const found = (headers.get('Warning') ?? '').matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g);
  const texts = [...found].map(([, text = '']) => text.replace(/\\(.)/g, '$1'));
  const name = decodeURIComponent(path.slice(path.lastIndexOf('/') + 1));

  // An action may only read, so it does not make the warnings of a write obsolete.
  if (texts.length > 0) showWarning(path, `Check the change of ${name}:`, texts);
  else if (method !== 'POST') dismissWarning(path);
}

/**
 * Sends a request to a path below the context path.
 * @param {string} path
 * @param {Request} [request]
 * @returns {Promise<Answer>}
 */
export async function ask(path, request = {}) {
  const { method = request.body === undefined ? 'GET' : 'POST' } = request;
  await confirmRequest(path, { ...request, method });

  const run = () => send(path, method, request);
  if (method !== 'PUT' || request.isNew) return run();

  const { collection, id } = objectAt(path);
  return reportingHolds(collection, id, run);
}

/** @param {string} path @param {string} method @param {Request} request @returns {Promise<Answer>} */
async function send(path, method, request) {
  const { body } = request;
  const address = `${CONTEXT}${path}${request.query ? `?${new URLSearchParams(request.query)}` : ''}`;
  const sent = body === undefined || body instanceof URLSearchParams ? body : JSON.stringify(body);
  /** @type {RequestInit} */
  const init = { method, headers: headersOf(path, request), body: sent, redirect: 'error', credentials: 'same-origin' };

  for (;;) {
    const start = performance.now();
    const response = await fetch(address, init).catch(() => {
      throw new Refused(0, { message: 'The server does not answer. Nothing is lost: try again in a moment.' });
    });
    const data = await response.json().catch(() => null);
    const milliseconds = Math.round(performance.now() - start);
    if (!isOfFrame(path, request) && !isAuxiliary(path, request)) last = { path, request: { ...request, method } };
    if (response.ok && method !== 'GET') showWarningsOf(path, method, response.headers);
    if (response.ok) return { status: response.status, data, headers: response.headers, milliseconds };
    // Of a token that was sent to be examined, 401 says that it is not valid.
    if (response.status === 401 && path.startsWith('/json/')) await signIn();
    else throw new Refused(response.status, response.status === 503 && !needsUpgrade(data) ? NO_QUORUM : data);
  }
}

/** Whether somebody is signed in; nothing waits for a login here. */
export async function hasSession() {
  const place = path('users', undefined, '/');
  const query = '_action=idFromSession';
  const response = await fetch(`${CONTEXT}${place}?${query}`, { method: 'POST', headers: headersOf(place, {}) });
  return response.ok;
}

/** @param {string} path @param {Request} request @returns {Record<string, string>} */
export function headersOf(path, request) {
  return {
    ...(path.startsWith('/json/') && {
      'Accept-API-Version': `protocol=2.1,resource=${request.version ?? versionOf(path)}`,
      'X-Requested-With': 'console',
    }),
    ...(request.body !== undefined && !(request.body instanceof URLSearchParams)
      && { 'Content-Type': 'application/json' }),
    ...(request.revision && { 'If-Match': request.revision === '*' ? '*' : `"${request.revision}"` }),
    ...(request.isNew && { 'If-None-Match': '*' }),
    ...request.headers,
  };
}

/**
 * Path of a resource of a realm below `/json`. Names of resources may contain slashes, ids are encoded.
 * @param {string} name
 * @param {string} [id]
 * @param {string} [of] realm
 */
export function path(name, id, of = realm()) {
  const place = /^(global-|node-designer)/.test(name) ? '' : `${realmPath(of)}/`;
  return `/json/${place}${name}${id === undefined ? '' : `/${encodeURIComponent(id)}`}`;
}

/** `/alpha` as in addresses of the API: `realms/root/realms/alpha`. @param {string} of */
export const realmPath = (of) =>
  ['root', ...of.split('/').filter(Boolean)].map((part) => `realms/${encodeURIComponent(part)}`).join('/');

/** @param {string} name @param {string} action @param {any} [body] @param {Request} [more] */
export const act = async (name, action, body = {}, more = {}) =>
  (await ask(path(name), { ...more, query: { _action: action }, body })).data;

/** Collections that can be long. All others refuse to be read in pages. */
const PAGED = [
  /^(users|groups|policies|applications|resourcetypes|scripts)$/,
  /^realm-config\/agents\/(groups\/)?(?!groups$)[^/]+$/,
  /^realm-config\/environment\/\w+$/,
];

/** @param {string} name of a collection */
export const isPaged = (name) => PAGED.some((names) => names.test(name));

/**
 * Objects of a collection, a page at a time.
 * @param {string} name
 * @param {{ filter?: string, from?: Position, fields?: string, size?: number, sort?: string, version?: string }} [options]
 * @returns {Promise<Page>}
 */
export async function query(name, { filter = 'true', from, fields, size = 50, sort, version } = {}) {
  const paging = isPaged(name) ? { _pageSize: String(size), ...from } : {};
  const parameters = { _queryFilter: filter, ...(fields && { _fields: fields }), ...(sort && { _sortKeys: sort }), ...paging };
  const { data } = await ask(path(name), { query: parameters, version });
  const { result, pagedResultsCookie, remainingPagedResults, totalPagedResults } = data;

  // The remaining results are those that are not on this page, also earlier ones.
  const uncounted = remainingPagedResults >= 0 ? remainingPagedResults + result.length : undefined;
  const total = totalPagedResults >= 0 ? totalPagedResults : uncounted;

  // Some collections go on from a cookie, others from a number.
  const offset = Number(from?._pagedResultsOffset ?? 0) + result.length;
  const rest = uncounted > offset && result.length > 0 ? { _pagedResultsOffset: String(offset) } : null;
  const next = pagedResultsCookie ? { _pagedResultsCookie: pagedResultsCookie } : rest;
  return { result, next, total, onlyOwned: data.filteredByOwnership === true };
}

/** Maximum number of objects that `queryAll` reads. */
const MAX_OBJECTS = 5000;

/** Some fields of all objects of a collection. @param {string} name @param {string} fields */
export async function queryAll(name, fields) {
  let page = await query(name, { fields, size: 1000 });
  const { result } = page;

  while (page.next && result.length < MAX_OBJECTS) {
    page = await query(name, { fields, size: 1000, from: page.next });
    result.push(...page.result);
  }
  return { result, isComplete: !page.next };
}

/** Text for a filter. @param {string} text */
export const quoted = (text) => `"${text.replace(/[\\"]/g, '\\$&')}"`;
