// @ts-check
// The list of APIs, and the screens below it.
import { to } from '../address.js';
import { path, query } from '../api.js';
import { h, link, tags } from '../dom.js';
import { apiLink } from '../links.js';
import { list, numberColumn } from '../list.js';
import { readChecks, totals } from '../overview/checks.js';
import { badge } from '../page.js';
import { restrictionsAt } from '../restrictions/marks.js';
import { mayCreate } from '../rights.js';
import { OWNERS, teamFacet } from '../teams/owners.js';
import { isUnchecked, readUsage } from './grants.js';
import { unmatchedRequests } from './unmatched.js';

/** @typedef {import('./rules.js').Api} Api */
/** @typedef {import('../list.js').Column} Column */

/** @param {Api} api @param {any} usage */
export function mode({ name, enforcement }, usage) {
  if (enforcement) return badge('warn', 'Report only');

  return isUnchecked(usage, name) ? badge('off', 'No checks yet') : badge('yes', 'Enforced');
}

/** @type {import('../list.js').Facet} */
const MODE = {
  name: 'mode',
  label: 'Mode',
  options: [['', 'All modes'], ['enforce', 'Enforced'], ['report', 'Report only']],
  matches: (api, wanted) => (api.enforcement ?? 'enforce') === wanted,
};

/** @param {import('../overview/checks.js').Checks} checks of the last day @param {any} usage @returns {Column[]} */
export const apiColumns = (checks, usage) => [
  { title: 'API', cell: (api) => [apiLink(api.name), h('div.hint', api.description)], order: (api) => api.name },
  { title: 'Mode', cell: (api) => [mode(api, usage), ' ', restrictionsAt(api.name).length > 0 && badge('no', 'Restricted')], order: (api) => api.enforcement ?? '' },
  OWNERS,
  { title: 'Scopes', cell: (api) => tags(Object.keys(api.scopes), 3) },
  numberColumn('Rules', (api) => api.access.length),
  numberColumn('Checks, 24 h', (api) => totals(checks, [api.name]).all),
  numberColumn('Denied', (api) => totals(checks, [api.name]).denied),
];

/** @param {string} [name] @param {string} [action] @returns {Promise<import('../main.js').Screen>} */
export async function apis(name, action) {
  if (name !== undefined && action === 'edit') return (await import('./form.js')).editApi(name);
  if (name !== undefined && action === 'enforce') return (await import('./enforce.js')).enforce(name);
  if (name !== undefined) return (await import('./page.js')).apiPage(name);

  const [{ result: all, onlyOwned }, usage, checks] = await Promise.all([query('apis'), readUsage(path('api-usage')), readChecks('day')]);
  const rows = list({
    title: 'APIs',
    hint: 'Filter by name or description',
    empty: 'No API yet. Declare one with its scopes, and name the clients that may call it.',
    rows: all,
    onlyOwned,
    textOf: (api) => `${api.name} ${api.description ?? ''}`,
    facets: [teamFacet(all), MODE],
    columns: apiColumns(checks, usage),
  });

  return {
    title: 'APIs',
    hint: 'The services that Quorate protects, with their scopes, access rules and routes',
    actions: [mayCreate('apis') && link('New API', to(['new-api']), 'button main')],
    content: [rows.element, unmatchedRequests(usage, all.some((api) => api.hosts))],
  };
}
