// @ts-check
// The last request as a command, for scripts and questions to colleagues. Secrets are variables of the shell.
import { headersOf, lastRequest } from './api.js';
import { publicUrl } from './public-url.js';

/** Names of members that hold secrets. */
const SECRET = /password|secret|token(?!Format)|^valueBase64$/i;

/** @param {string} text */
const inShell = (text) => `'${text.replaceAll("'", `'\\''`)}'`;

/** @param {string} name @param {string} value */
function header(name, value) {
  if (name !== 'Authorization') return `-H ${inShell(`${name}: ${value}`)}`;
  return value.startsWith('Basic') ? '-u "$CLIENT_ID:$SECRET"' : '-H "Authorization: Bearer $TOKEN"';
}

/** @param {any} body */
function content(body) {
  if (body === undefined) return [];
  if (body instanceof URLSearchParams) {
    return [...body].map(([name, value]) =>
      SECRET.test(name) ? `-d ${name}="$SECRET"` : `--data-urlencode ${inShell(`${name}=${value}`)}`
    );
  }
  // No text holds this character, so it marks the places of secrets.
  const mark = (/** @type {string} */ name, /** @type {any} */ value) =>
    SECRET.test(name) && typeof value === 'string' ? '\u0000' : value;
  return [`-d ${inShell(JSON.stringify(body, mark)).replaceAll('\\u0000', `'"$SECRET"'`)}`];
}

/** @param {string} cookieName */
export function asCurl(cookieName) {
  const last = lastRequest();
  if (!last) return '';
  const { path, request } = last;
  const query = request.query ? `?${new URLSearchParams(request.query)}` : '';
  const headers = Object.entries(headersOf(path, request)).map(([name, value]) => header(name, value));
  return [
    `curl -X ${request.method} ${inShell(publicUrl(path + query))}`,
    `-H "Cookie: ${cookieName}=$SESSION"`,
    ...headers,
    ...content(request.body),
  ].join(' \\\n  ');
}
