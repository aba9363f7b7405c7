// @ts-check
// The list of OAuth 2.0 clients.
import { to } from '../address.js';
import { query } from '../api.js';
import { search } from '../catalogue.js';
import { h, link } from '../dom.js';
import { clientLink } from '../links.js';
import { list } from '../list.js';
import { mayCreate } from '../rights.js';
import { OWNERS, teamFacet } from '../teams/owners.js';
import { CLIENTS, grantNames, state, summary, typeName } from './settings.js';

const FIELDS = '_id,owners,coreOAuth2ClientConfig,advancedOAuth2ClientConfig';

/** Up to this number, all clients are loaded, so that they can be sorted and filtered by team. */
const MAX_LOADED = 500;

/** @type {import('../list.js').Column[]} */
const COLUMNS = [
  { title: 'Client', cell: (row) => [clientLink(row._id), h('div.hint', summary(row).name)], order: (row) => row._id },
  { title: 'State', cell: (row) => state(summary(row)), order: (row) => String(summary(row).isActive) },
  OWNERS,
  { title: 'Type', cell: (row) => typeName(summary(row)), order: (row) => typeName(summary(row)) },
  { title: 'Used for', cell: (row) => grantNames(summary(row)), order: (row) => grantNames(summary(row)) },
];

/** @param {string} [id] @returns {Promise<import('../main.js').Screen>} */
export async function clients(id) {
  if (id !== undefined) return (await import('./page.js')).clientPage(id);

  const { result, next, onlyOwned } = await query(CLIENTS, { fields: FIELDS, size: MAX_LOADED });
  const common = { title: 'Clients', columns: COLUMNS, empty: 'No client yet. Register the first one: it takes four questions.' };
  const rows = list(next
    ? { ...common, hint: 'Filter by ID', load: (text, from) => search(CLIENTS, text, { from, fields: FIELDS }) }
    : { ...common, hint: 'Filter by ID or name', rows: result, onlyOwned, facets: [teamFacet(result)], textOf: (row) => `${row._id} ${summary(row).name}` });

  return {
    title: 'Clients',
    hint: 'The services and applications that get tokens',
    actions: [mayCreate('clients') && link('New client', to(['new-client']), 'button main')],
    content: [rows.element],
  };
}
