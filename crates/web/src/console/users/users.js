// @ts-check
// The list of users.
import { to } from '../address.js';
import { search } from '../catalogue.js';
import { link } from '../dom.js';
import { list } from '../list.js';
import { may } from '../rights.js';
import { state, text } from './profile.js';

/** @param {string} [name] @returns {Promise<import('../main.js').Screen>} */
export async function users(name) {
  if (name !== undefined) return (await import('./user.js')).userPage(name);

  const rows = list({
    title: 'Users',
    hint: 'Filter by user name, name or mail',
    load: (wanted, from, sort) => search('users', wanted, { from, sort, size: 25, fields: '_id,username,cn,mail,inetUserStatus' }),
    columns: [
      { title: 'User name', cell: (user) => link(user.username ?? user._id, to(['users', user._id]), 'name'), sortKey: '_id' },
      { title: 'Name', cell: (user) => text(user.cn), sortKey: 'cn' },
      { title: 'Email', cell: (user) => text(user.mail), sortKey: 'mail' },
      { title: 'State', cell: state },
    ],
  });

  return {
    title: 'Users',
    hint: 'Find a user to see failed logins, sessions and second factors.',
    actions: [may('users', 'modify') && link('New user', to(['new-user']), 'button main')],
    content: [rows.element],
  };
}
