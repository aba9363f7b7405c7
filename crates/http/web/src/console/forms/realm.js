// @ts-check
// The form of a realm, and the creation of one.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { oneOf } from '../controls.js';
import { h, withCode } from '../dom.js';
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

/** Creates a realm with the server's recommended settings. @param {Realm} realm @param {string} [version] */
export async function createRealm(realm, version) {
  const { data } = await ask(path('global-config/realms'), { query: { _action: 'create', recommended: 'true' }, body: realm, version });

  /** @type {string[]} */
  const settings = data._recommended ?? [];
  return {
    address: to([], { realm: pathOf(data) }),
    details: settings.length > 0 && h('div', 'It has these recommended settings:', h('ul', settings.map((text) => h('li', withCode(text))))),
  };
}
