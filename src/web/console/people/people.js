// @ts-check
// People who sign in.
import { to } from '../address.js';
import { search } from '../catalogue.js';
import { link } from '../dom.js';
import { list } from '../list.js';
import { person, state, text } from './person.js';

/** @param {string} [name] @returns {Promise<import('../main.js').Screen>} */
export async function people(name) {
  if (name !== undefined) return person(name);
  const rows = list({
    title: 'People',
    hint: 'Filter by user name, name or mail',
    load: (wanted, from) => search('users', wanted, { from, fields: '_id,username,cn,mail,inetUserStatus' }),
    columns: [
      { title: 'User name', cell: (user) => link(user.username ?? user._id, to(['people', user._id]), 'id') },
      { title: 'Name', cell: (user) => text(user.cn) },
      { title: 'Mail', cell: (user) => text(user.mail) },
      { title: 'State', cell: state },
    ],
  });
  return { title: 'People', actions: [link('New person', to(['new-person']), 'button main')], content: [rows.element] };
}
