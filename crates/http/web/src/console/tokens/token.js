// @ts-check
// Whose token is this, and what may it do? It is sent to the server, and kept nowhere.
import { to } from '../address.js';
import { act, ask, noneIf, path } from '../api.js';
import { decoded } from '../base64.js';
import { attempt, button, facts, field, fill, h, json, link, message, moment, submitted } from '../dom.js';
import { clientLink } from '../links.js';
import { may, mayOpen } from '../rights.js';
import { takePasted } from '../search.js';

/** Content of a JWT; its signature is not checked here. @param {string} token */
function claims(token) {
  try {
    const [, content = ''] = token.split('.');
    return JSON.parse(decoded(content.replaceAll('-', '+').replaceAll('_', '/')));
  } catch {
    return null;
  }
}

/** @param {string} realm @param {string} name @param {string} text */
const person = (realm, name, text) => (may('users') ? link(text, to(['users', name], { realm })) : text);

/** @param {string} token */
async function session(token) {
  const answer = await act('sessions', 'getSessionInfo', { tokenId: token }, { version: '5.1' }).catch(noneIf(400, 403, 404));
  if (!answer?.username) return null;
  const end = h('div');
  fill(end, button('End this session', attempt(end, async () => {
    const confirm = { title: 'End this session?', effects: [`${answer.username} is signed out there, and must sign in again.`], action: 'End' };
    const { milliseconds } = await ask(path('sessions'), { query: { _action: 'logout' }, body: { tokenId: token }, confirm });
    fill(end, message('yes', `The session ended on all nodes, in ${milliseconds} ms.`));
  })));
  return [h('h2', 'A session'), facts([
    ['Of', person(answer.realm, answer.username, answer.username)],
    ['Realm', answer.realm],
    ['Last used', moment(answer.latestAccessTime)],
    ['Idle timeout', moment(answer.maxIdleExpirationTime)],
    ['Ends at the latest', moment(answer.maxSessionExpirationTime)],
  ]), end];
}

/** @type {Record<string, string>} */
const TYPES = { access_token: 'An access token', refresh_token: 'A refresh token', id_token: 'An ID token' };

/** Asks the server what a token is. Without the privilege for that, only a valid access token is known. @param {string} token */
async function inspect(token) {
  const inspected = await act('apis', 'inspectToken', { token }).catch(noneIf(403));
  if (inspected) return inspected;
  const info = await ask('/oauth2/tokeninfo', { headers: { Authorization: `Bearer ${token}` } }).catch(noneIf(400, 401));
  const { realm, client_id: client, scope: scopes, grant_type: grantType } = info?.data ?? {};
  return info && { type: 'access_token', state: 'active', realm, client, scopes, grantType };
}

/** @param {any} found */
function described(found) {
  if (!TYPES[found?.type]) return [h('h2', 'Not valid here'), h('p', 'It expired, was revoked, or is none of ours.')];
  const { type, state, reason, realm, client, user, api, scopes, grantType, expires } = found;
  const status = state === 'unknown' ? '' : `, which is ${state === 'active' ? 'valid' : state}`;
  return [h('h2', TYPES[type] + status), state !== 'active' && h('p', reason), facts([
    ['Of the client', client && clientLink(client)],
    ['For', user && person(realm, user, user)],
    ['Realm', realm],
    ['API', api && (mayOpen('apis', api) ? link(api, to(['apis', api], { realm }), 'name') : api)],
    ['Scopes', scopes?.map((/** @type {string} */ scope) => h('div.id', scope))],
    ['Grant type', grantType],
    ['Expires', expires && moment(expires)],
  ])];
}

/** @param {string} text */
async function examine(text) {
  const token = text.trim().replace(/^Bearer /i, '');
  const said = claims(token);
  const answer = (await session(token)) ?? described(await inspect(token));
  if (!said) return answer;
  const note = h('p.hint', 'Read from the token itself; its signature is not checked here.');
  return [...answer, h('h2', 'What it says'), note, json('Claims', said)];
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function token() {
  const area = h('textarea.id', { rows: 3, autocomplete: 'off', spellcheck: 'false', value: takePasted() });
  const answer = h('section.sheet.detail', { 'aria-live': 'polite', hidden: true });
  const show = attempt(answer, async () => {
    answer.hidden = false;
    fill(answer, await examine(area.value));
  });
  const form = h('form.sheet.detail', { onsubmit: submitted(show) },
    field('Token', area, 'It is sent to this server only, and gets into no address and no log.'),
    h('div', h('button.main', 'Explain it')));
  if (area.value) await show();
  return { title: 'What is this token?', content: [form, answer] };
}
