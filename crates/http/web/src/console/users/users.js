// @ts-check
// The list of users.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { search } from '../catalogue.js';
import { link } from '../dom.js';
import { list } from '../list.js';
import { badge, later } from '../page.js';
import { may } from '../rights.js';
import { isActive, state, text } from './profile.js';

/** Maximum number of rows whose lockouts are read. Each takes a request. */
const MAX_LOCKOUTS = 10;

/** @param {any} user @param {boolean} readsLockout */
function stateCell(user, readsLockout) {
  if (!isActive(user)) return state(user, null);
  if (!readsLockout) return badge('off', 'Enabled');

  return later(async () => {
    const { data } = await ask(path('users', user._id), { query: { _action: 'lockout' }, body: {} });
    return state(user, data.lockedUntil);
  });
}

/** @param {string} [name] @returns {Promise<import('../main.js').Screen>} */
export async function users(name) {
  if (name !== undefined) return (await import('./user.js')).userPage(name);

  const rows = list({
    title: 'Users',
    hint: 'Filter by user name, name or mail',
    load: (wanted, from, sort) => search('users', wanted, { from, sort, size: 25, fields: '_id,username,cn,mail,inetUserStatus' }),
    columns: (shown) => [
      { title: 'User name', cell: (user) => link(user.username ?? user._id, to(['users', user._id]), 'name'), sortKey: '_id' },
      { title: 'Name', cell: (user) => text(user.cn), sortKey: 'cn' },
      { title: 'Email', cell: (user) => text(user.mail), sortKey: 'mail' },
      { title: 'State', cell: (user) => stateCell(user, shown.length <= MAX_LOCKOUTS) },
    ],
  });

  return {
    title: 'Users',
    hint: 'Find a user to see a temporary lockout, failed logins, sessions and second factors.',
    actions: [may('users', 'modify') && link('New user', to(['new-user']), 'button main')],
    content: [rows.element],
  };
}
