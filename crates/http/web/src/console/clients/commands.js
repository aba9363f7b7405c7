// @ts-check
// Tabs with programs that get a token. With the secret at hand, it can be tried at once.
import { to } from '../address.js';
import { ask } from '../api.js';
import { attempt, button, fill, h, link, message, span } from '../dom.js';
import { mayList } from '../rights.js';
import { sampleTabs } from '../tabs.js';
import { curl, endpoints, java, node } from './snippets.js';

/** @typedef {import('./settings.js').Client} Client */

/** Gets a token, and tells what it may do without showing it. @param {Client} client @param {string} secret */
async function tryNow({ id, scopes, method }, secret) {
  const body = new URLSearchParams({ grant_type: 'client_credentials' });
  if (scopes.length) body.set('scope', scopes.join(' '));
  /** @type {Record<string, string>} */
  const headers = {};
  if (method === 'client_secret_post') {
    body.set('client_id', id);
    body.set('client_secret', secret);
  } else {
    headers.Authorization = `Basic ${btoa([id, secret].map(encodeURIComponent).join(':'))}`;
  }
  const { data } = await ask(`${endpoints()}/access_token`, { body, headers });
  return message('yes', `It works: a token for ${span(data.expires_in)}`, data.scope ? `, with ${data.scope}.` : '.');
}

/** @param {Client} client @param {string} [secret] */
export function commands(client, secret) {
  if (client.scopes.length === 0) {
    return h('p', 'It has no scopes of its own, and gets those of an API from access rules. The page of ',
      mayList('apis') ? link('each API', to(['apis'])) : 'each API', ' shows the token request.');
  }
  const isService = client.grants.includes('client_credentials') && !client.isPublic;
  const programs = { curl: curl(client), ...(isService && { Node: node(client), Java: java(client) }) };
  const answer = h('div');
  const now = secret && isService
    && button('Try it now', attempt(answer, async () => fill(answer, await tryNow(client, secret))));
  return h('div.stack', sampleTabs('Get a token', programs, now), answer);
}
