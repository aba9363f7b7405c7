// @ts-check
// Scripts of a realm.
import { to } from '../address.js';
import { search } from '../catalogue.js';
import { h, link, moment } from '../dom.js';
import { list } from '../list.js';
import { administers } from '../rights.js';
import { inWords, script } from './script.js';

/** @param {string} [id] @returns {Promise<import('../main.js').Screen>} */
export async function scripts(id) {
  if (id !== undefined) return script(id);
  // AM writes "null" where nothing is written.
  const about = (/** @type {any} */ row) => h('div.hint', row.description === 'null' ? '' : row.description);
  const rows = list({
    title: 'Scripts',
    hint: 'Filter by name',
    load: (text, from) =>
      search('scripts', text, { from, fields: '_id,name,context,description,default,lastModifiedDate' }),
    columns: [
      { title: 'Script', cell: (row) => [link(row.name, to(['scripts', row._id])), about(row)] },
      { title: 'Runs for', cell: (row) => inWords(row.context) },
      { title: 'Changed', cell: (row) => (row.default ? h('span.hint', 'as shipped') : moment(row.lastModifiedDate)) },
    ],
  });
  const create = administers() && link('New script', to(['scripts', 'new']), 'button main');
  return { title: 'Scripts', actions: [create], content: [rows.element] };
}
