// @ts-check
// Whose token is this, and what may it do? It is sent to the server, and kept nowhere.
import { to } from '../address.js';
import { act, ask, noneIf, path } from '../api.js';
import { decoded } from '../base64.js';
import { screenOf } from '../catalogue.js';
import { CLIENTS } from '../clients/settings.js';
import { attempt, button, facts, field, fill, h, json, link, message, moment, span, submitted } from '../dom.js';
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
const person = (realm, name, text) => link(text, to(['users', name], { realm }));

/** @param {string} token */
async function session(token) {
  const answer = await act('sessions', 'getSessionInfo', { tokenId: token }, { version: '5.1' }).catch(noneIf(400, 403, 404));
  if (!answer?.username) return null;
  const end = h('div');
  fill(end, button('End this session', attempt(end, async () => {
    const { milliseconds } = await ask(path('sessions'), { query: { _action: 'logout' }, body: { tokenId: token } });
    fill(end, message('yes', `The session ended on all nodes, in ${milliseconds} ms.`));
  })));
  return [h('h2', 'A session'), facts([
    ['Of', person(answer.realm, answer.username, answer.username)],
    ['Realm', answer.realm],
    ['Last used', moment(answer.latestAccessTime)],
    ['Ends unused', moment(answer.maxIdleExpirationTime)],
    ['Ends at the latest', moment(answer.maxSessionExpirationTime)],
  ]), end];
}

/** @param {string} token */
async function access(token) {
  const answer = await ask('/oauth2/tokeninfo', { headers: { Authorization: `Bearer ${token}` } }).catch(noneIf(400, 401));
  if (!answer) return null;
  const { data } = answer;
  const owner = data.sub ?? data.user_id;
  return [h('h2', 'An access token, which is valid'), facts([
    ['Of the client', link(data.client_id, screenOf(CLIENTS, data.client_id), 'id')],
    ['For', owner && owner !== data.client_id ? String(owner) : ''],
    ['Realm', data.realm],
    ['May', [data.scope].flat().map((scope) => h('div.id', scope))],
    ['At', [data.aud ?? ''].flat().join(', ')],
    ['Got by', data.grant_type],
    ['Ends in', span(data.expires_in)],
  ])];
}

/** What can be said of a token that the server does not accept. @param {any} said */
function refused(said) {
  if (!said?.exp) {
    const why = 'It expired, was revoked, or is none of ours. Refresh tokens and codes work for their client only.';
    return [h('h2', 'Not valid here'), h('p', why)];
  }
  const isOver = said.exp * 1000 < Date.now();
  const why = isOver ? 'It ended' : 'ID tokens are for their client, so the server does not accept them here. It ends';
  return [h('h2', isOver ? 'Expired' : 'Not accepted here'), h('p', `${why} ${moment(said.exp * 1000)}.`)];
}

/** @param {string} text */
async function examine(text) {
  const token = text.trim().replace(/^Bearer /i, '');
  const said = claims(token);
  const answer = (await session(token)) ?? (await access(token)) ?? refused(said);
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
