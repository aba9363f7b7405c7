// @ts-check
// The form of a realm, and the settings with which a new one starts.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { oneOf } from '../controls.js';
import { objectsOf } from '../references.js';
import { LINES, schemaOf } from './schema.js';

/** @typedef {{ name: string, parentPath: string | null }} Realm */

/** @param {Realm} stored */
const pathOf = ({ name, parentPath }) => (parentPath ? `${parentPath.replace(/\/$/, '')}/${name}` : '/');

export async function realm() {
  const paths = (await objectsOf('global-config/realms')).map(pathOf);
  return schemaOf({
    name: ['Name', { description: 'A part of its URLs, such as customers' }],
    parentPath: ['Parent realm', { control: oneOf(Object.fromEntries(paths.map((one) => [one, one]))) }],
    aliases: ['Aliases', { ...LINES, description: 'Other names and host names, one per line' }],
    active: ['Active', { type: 'boolean' }],
    ownKeys: ['Own signing keys', { type: 'boolean', description: 'No other realm’s token has a valid signature here.' }],
  });
}

/** Gives a new realm the recommended settings, and returns the address of its first screen, with any warning. @param {Realm} created */
export async function setUp(created) {
  const put = (/** @type {string} */ name, /** @type {object} */ body) =>
    ask(path(`realm-config/${name}`, undefined, pathOf(created)), { method: 'PUT', body });

  const warning = await Promise.all([
    put('authentication', { general: { mfaPolicy: 'optional' } }),
    put('services/oauth-oidc', { consent: { clientsCanSkipConsent: true } }),
  ]).then(() => '', (error) => `Check its MFA policy and provider: ${error.message}`);

  return { address: to([], { realm: pathOf(created) }), warning };
}
