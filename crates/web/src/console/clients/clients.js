// @ts-check
// OAuth 2.0 clients, and beside the list the one that is chosen.
import { to } from '../address.js';
import { search } from '../catalogue.js';
import { h, link, tags } from '../dom.js';
import { list } from '../list.js';
import { detail } from './detail.js';
import { CLIENTS, GRANTS, state, summary } from './settings.js';

const FIELDS = '_id,coreOAuth2ClientConfig,advancedOAuth2ClientConfig';

/** @param {string} [chosen] @returns {Promise<import('../main.js').Screen>} */
export async function clients(chosen) {
  const name = (/** @type {any} */ row) => {
    const isHere = row._id === chosen ? 'true' : null;
    const open = h('a.id', { href: to(['clients', row._id]), 'aria-current': isHere }, row._id);
    return [open, h('div.hint', summary(row).name)];
  };
  const rows = list({
    title: 'Clients',
    hint: 'Filter by id',
    empty: 'No client yet. Register the first one: it takes four questions.',
    load: (text, from) => search(CLIENTS, text, { from, fields: FIELDS }),
    isChosen: (row) => row._id === chosen,
    columns: [
      { title: 'Client', cell: name },
      { title: 'Used for', cell: (row) => summary(row).grants.map((grant) => GRANTS[grant] ?? grant).join(', ') },
      { title: 'Scopes', cell: (row) => tags(summary(row).scopes) },
      { title: 'State', cell: (row) => state(summary(row)) },
    ],
  });
  const panel = chosen === undefined ? null : await detail(chosen);
  return {
    title: 'Clients',
    actions: [link('New client', to(['new-client']), 'button main')],
    content: [panel ? h('div.split', rows.element, panel) : rows.element],
  };
}
