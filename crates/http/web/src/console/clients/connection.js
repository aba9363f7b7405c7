// @ts-check
// What an application needs to connect, and a login that tests the client.
import { ask } from '../api.js';
import { attempt, copyButton, facts, fill, h } from '../dom.js';
import { copyable } from '../page.js';
import { newSecret } from '../secret.js';
import { endpoints } from './snippets.js';

const DISCOVERY = '/.well-known/openid-configuration';

/** @param {string} endpoint @param {import('./settings.js').Client} client */
function testLogin(endpoint, { id, redirects, scopes }) {
  // Nobody knows a verifier for this challenge, so the code cannot be redeemed.
  const challenge = `${newSecret().slice(0, 42)}A`;
  const request = { response_type: 'code', client_id: id, redirect_uri: redirects[0] ?? '', scope: scopes.join(' '),
    state: 'test', nonce: newSecret(), code_challenge: challenge, code_challenge_method: 'S256' };
  const href = `${endpoint}?${new URLSearchParams(request)}`;
  return [
    h('div.buttons', h('a.button', { href, target: '_blank' }, 'Test login'), copyButton('Copy its URL', () => href)),
    h('p.hint', 'It works if you arrive at the redirect URI with a code. Use a private window to stay signed in here.'),
  ];
}

/** @param {import('./settings.js').Client} client */
export function connection(client) {
  const place = h('div.stack');
  attempt(place, async () => {
    const { issuer, authorization_endpoint: endpoint } = (await ask(endpoints() + DISCOVERY)).data;
    const values = Object.entries({ 'Issuer': issuer, 'Discovery URL': issuer + DISCOVERY, 'Client ID': client.id });
    fill(place,
      facts(values.map(([name, value]) => [name, copyable(value)])),
      client.grants.includes('authorization_code') && client.redirects.length > 0 && testLogin(endpoint, client));
  })();
  return place;
}
