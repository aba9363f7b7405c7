// @ts-check
// Gateway configuration for an API: the tested files of deploy/gateways, with the names of this API and realm.
import { addresses, needsHost } from './hosts.js';

/** @typedef {import('./rules.js').Api} Api */

/** Files by the title of their tab. */
const FILES = {
  'nginx': 'nginx.conf',
  'Caddy': 'Caddyfile',
  'Traefik': 'routes.yml',
  'Traefik entry points': 'traefik.yml',
  'Envoy': 'envoy.yaml',
};

/** @param {string} name */
async function download(name) {
  const response = await fetch(new URL(`../gateways/${name}`, import.meta.url));
  if (!response.ok) throw new Error('The snippets cannot be loaded. Reload the page.');
  return response.text();
}

/** Encodes what a configuration file could take for syntax. @param {string} path */
const encoded = (path) => path.replace(/[^\w/.%-]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`);

/** Returns comments on the hosts of an API. The files accept every host, and send it with each check. @param {Api} api */
function hostComments(api) {
  const lines = addresses(api).map((address) => `# Serves ${address}\n`);
  if (needsHost(api)) lines.push('# The base path depends on the host, so requests to any other host are denied.\n');

  return lines.join('');
}

/**
 * @param {string} file written for the API `stock` of the top-level realm, and for three local nodes
 * @param {Api} api
 * @param {URL} base of the realm's endpoints
 */
function adapt(file, api, base) {
  const { name } = api;
  const realm = encoded(base.pathname);
  /** @type {Record<string, string>} */
  const replacements = {
    '/am/oauth2/apis/stock': `${realm}/apis/${name}`,
    '/am/oauth2': realm,
    '`stock`': `\`${name}\``,
    'stock': `api-${name.replaceAll('.', '-')}`,
  };
  const pattern = new RegExp(Object.keys(replacements).join('|'), 'g');
  const named = file.replace(pattern, (found) => replacements[found] ?? '');
  const header = `# Checks tokens of ${base.origin}${realm}\n${hostComments(api)}`;
  if (base.protocol !== 'http:') {
    return `${header}# Replace 127.0.0.1:8080 to 8082 with your nodes. Add TLS if they require it.\n#\n${named}`;
  }
  const port = base.port || '80';
  return header + named
    .replace(' 127.0.0.1:8081 127.0.0.1:8082', '')
    .replace(/^.*(127\.0\.0\.1:|port_value: )808[12]\b.*\n/gm, '')
    .replaceAll('127.0.0.1:8080', () => `${base.hostname}:${port}`)
    .replace('127.0.0.1, port_value: 8080', () => `"${base.hostname.replace(/[[\]]/g, '')}", port_value: ${port}`);
}

/** @param {Api} api @param {string} base of the realm's endpoints */
export const gateways = async (api, base) => Object.fromEntries(await Promise.all(
  Object.entries(FILES).map(async ([title, file]) => [title, adapt(await download(file), api, new URL(base))])));
