// @ts-check
// Users who sign in.
import { to } from '../address.js';
import { search } from '../catalogue.js';
import { link } from '../dom.js';
import { list } from '../list.js';
import { state, text, userScreen } from './user.js';

/** @param {string} [name] @returns {Promise<import('../main.js').Screen>} */
export async function users(name) {
  if (name !== undefined) return userScreen(name);
  const rows = list({
    title: 'Users',
    hint: 'Filter by user name, name or mail',
    load: (wanted, from) => search('users', wanted, { from, fields: '_id,username,cn,mail,inetUserStatus' }),
    columns: [
      { title: 'User name', cell: (user) => link(user.username ?? user._id, to(['users', user._id]), 'id') },
      { title: 'Name', cell: (user) => text(user.cn) },
      { title: 'Email', cell: (user) => text(user.mail) },
      { title: 'State', cell: state },
    ],
  });
  return { title: 'Users', actions: [link('New user', to(['new-user']), 'button main')], content: [rows.element] };
}
