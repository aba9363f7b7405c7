// @ts-check
// The credentials with which a client can authenticate, and their dates.
import { ask, path } from '../api.js';
import { h, moment } from '../dom.js';
import { card, later, nothing } from '../page.js';

/** @typedef {{ kind: string, name?: string, since?: string, until?: string }} Credential */

/** @type {Record<string, string>} */
const KINDS = {
  secret: 'Secret',
  secondSecret: 'Second secret',
  key: 'Public key',
  keyUrl: 'Public keys at a URL',
  certificate: 'Certificate',
  workload: 'Workload',
};

/** Whether a second secret has a time limit. Without one, the server reports the year 9999. @param {string} [until] */
export const hasTimeLimit = (until) => until !== undefined && new Date(until).getUTCFullYear() < 9999;

/** @param {Credential} credential */
function dates({ kind, since, until }) {
  const start = since ? `Since ${moment(since)}` : 'No date is recorded';
  if (hasTimeLimit(until)) return `${start}. Valid until ${moment(until)}`;

  return kind === 'secondSecret' ? `${start}. No time limit` : start;
}

/** @param {Credential} credential */
const item = (credential) => h('li', h('div',
  h('b', KINDS[credential.kind] ?? credential.kind), ' ', h('span.id', credential.name),
  h('div.hint', dates(credential))));

/** @param {import('./settings.js').Client} client */
export const credentialList = ({ id, isPublic }) => card('Credentials', later(async () => {
  /** @type {{ credentials?: Credential[] }} */
  const { credentials = [] } = (await ask(path('clients', id))).data;
  if (credentials.length > 0) return h('ul.items', credentials.map(item));

  return nothing(isPublic ? 'None: it is public.' : 'None of its own. A workload issuer may have a binding for it.');
}));
