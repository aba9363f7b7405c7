// @ts-check
// What gateways have asked about an API: its calls, and the requests that were denied.
import { button, h, moment } from '../dom.js';
import { list, pageOf } from '../list.js';
import { clientLink } from './grants.js';

/** @typedef {{ client?: string, route?: string, count: number, lastCalled: string }} Calls */
/**
 * @typedef {object} DeniedCheck
 * @property {string} [client]
 * @property {string} [user]
 * @property {string} [address]
 * @property {string} method
 * @property {string} path
 * @property {string} [route]
 * @property {string} outcome
 * @property {string[]} missingScopes
 * @property {boolean} passed
 * @property {number} count
 * @property {string} lastDenied
 */

/** @param {string} title @param {any[]} rows @param {Parameters<typeof list>[0]['columns']} columns */
function section(title, rows, columns) {
  const { element } = list({ title, columns, load: async (_, from) => pageOf(rows, from, 10) });
  element.prepend(h('h2.title', title));
  return element;
}

/** @param {Calls[]} all */
export const calls = (all) => section('Calls through gateways', [...all].sort((a, b) => b.count - a.count), [
  { title: 'Client', cell: ({ client }) => (client ? clientLink(client) : h('span.hint', 'no token')) },
  { title: 'Route', cell: ({ route }) => (route ? h('span.id', route) : h('span.hint', 'other')) },
  { title: 'Count', cell: ({ count }) => count },
  { title: 'Last called', cell: ({ lastCalled }) => moment(lastCalled) },
]);

/** @param {DeniedCheck} denial */
const reason = ({ outcome, missingScopes, passed }) => [
  outcome === 'insufficient_scope' ? `lacks ${missingScopes.join(', ')}` : outcome.replaceAll('_', ' '),
  passed && h('div.hint', 'Passed in report mode'),
];

/** @param {DeniedCheck[]} all @param {(denial: DeniedCheck) => void} showWhy */
export const deniedChecks = (all, showWhy) => section('Denied at gateways', all, [
  { title: 'Caller', cell: ({ client, user, address }) =>
    [client ? clientLink(client) : 'unknown', user && ` for ${user}`, h('div.hint', address)] },
  { title: 'Request', cell: ({ method, path, route }) => [h('span.id', `${method} ${path}`), h('div.hint', route)] },
  { title: 'Reason', cell: reason },
  { title: 'Count', cell: ({ count }) => count },
  { title: 'Last denied', cell: ({ lastDenied }) => moment(lastDenied) },
  { title: 'Actions', cell: (denial) => denial.path
    && button('Why?', () => showWhy(denial), { 'aria-label': `Why? ${denial.method} ${denial.path}` }) },
]);
