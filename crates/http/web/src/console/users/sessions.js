// @ts-check
// Sessions of a user, and how to end them.
import { go, parameter, realm, to } from '../address.js';
import { ask, noneIf, path, query, quoted } from '../api.js';
import { attempt, button, field, fill, h, message, moment, submitted, table } from '../dom.js';
import { card } from '../page.js';
import { administers, helpsUsers } from '../rights.js';

/** @param {string} name @returns {Promise<any[]>} */
async function sessionsOf(name) {
  const filter = `username eq ${quoted(name)} and realm eq ${quoted(realm())}`;
  return (await query('sessions', { filter })).result;
}

/** The sessions as a table, with buttons to end one or all. @param {string} name @param {boolean} mayEnd */
export async function sessionsTable(name, mayEnd) {
  const said = h('div');
  const [content, actions] = [h('div.stack'), h('div')];
  const place = card({ title: 'Sessions', actions: [actions] }, content, said);

  /** @param {string} action @param {any} body @param {string} which */
  const end = (action, body, which) => attempt(said, async () => {
    const confirm = { title: `End ${which} of ${name}?`, effects: [`${name} is signed out there, and must sign in again.`], action: 'End' };
    const { milliseconds } = await ask(path('sessions'), { query: { _action: action }, body, confirm });
    await show();
    fill(said, message('yes', `${which} of ${name} ended on all nodes, in ${milliseconds} ms.`));
  });

  async function show() {
    const all = await sessionsOf(name);
    const count = all.length === 1 ? '1 session' : `${all.length} sessions`;
    const what = all.length === 1 ? 'End it' : `End all ${count}`;
    const endAll = button(what, end('logoutByUser', { username: name }, count));
    const rows = all.map((one) => [
      moment(one.latestAccessTime),
      moment(one.maxIdleExpirationTime),
      moment(one.maxSessionExpirationTime),
      mayEnd && button('End', end('logoutByHandle', { sessionHandles: [one.sessionHandle] }, '1 session')),
    ]);
    fill(actions, mayEnd && all.length > 0 && endAll);
    fill(content,
      all.length > 0
        ? table(['Last used', 'Idle timeout', 'Ends at the latest', ''], rows)
        : h('p.hint', `${name} is signed in nowhere in this realm.`));
  }
  await show();
  return place;
}

/** The help desk cannot end the sessions of a user who has rights that it lacks. @param {string} name */
async function mayEndSessions(name) {
  if (!helpsUsers()) return false;
  if (administers()) return true;

  const limits = await ask(path('users', name), { query: { _action: 'lockout' }, body: {} }).catch(noneIf(404));
  return limits !== null && !limits.data.isProtected;
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function sessions() {
  const name = parameter('of');
  const input = h('input', { required: true, autocomplete: 'off', spellcheck: 'false', value: name });
  const find = submitted(() => go(to(['sessions'], { of: input.value.trim() })));
  const form = h('form.sheet.detail.narrow', { onsubmit: find },
    field('Whose sessions?', input, 'The user name'), h('div', h('button.main', 'Show')));
  return { title: 'Sessions', content: [form, name && await sessionsTable(name, await mayEndSessions(name))] };
}
