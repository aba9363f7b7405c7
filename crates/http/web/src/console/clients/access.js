// @ts-check
// What a client may call.
import { to } from '../address.js';
import { subject } from '../apis/access.js';
import { expiresSoon, expiry, SOON_DAYS } from '../apis/rules.js';
import { sum } from '../chart.js';
import { h, link, tags } from '../dom.js';
import { apiLink, joined } from '../links.js';
import { list } from '../list.js';
import { isStopped, restrictionMark } from '../restrictions/marks.js';
import { mayChange, mayRequestAccess } from '../rights.js';
import { ownerLinks } from '../teams/owners.js';

/** @typedef {{ count: number, lastDenied: string, forUser: boolean }} Denied */
/**
 * @typedef {object} AtApi what one API grants and has denied to a client
 * @property {string} name
 * @property {string[]} teams
 * @property {(import('../apis/rules.js').Rule & { expired: boolean })[]} rules
 * @property {string} since
 * @property {{ scope: string, lastIssued: string }[]} grants
 * @property {number} calls
 * @property {(Denied & { scope: string })[]} denials
 * @property {(Denied & { method: string, path: string, outcome: string, missingScopes: string[], passed: boolean })[]} deniedChecks
 * @property {boolean} hasDroppedDenials
 */
/** @typedef {{ _id: string, apis: AtApi[], implements?: string[], unreachableNodes: number[] }} ClientAccess */

/** @param {ClientAccess} access */
export const rulesOf = ({ apis }) => apis.flatMap((api) => api.rules.map((rule) => ({ api, rule })));

/** @param {ClientAccess} access @returns {import('../page.js').Figure[]} */
export function accessFigures(access) {
  const { _id: client, apis } = access;
  const callable = apis.filter(({ name, rules }) => rules.some(({ expired }) => !expired) && !isStopped(name, client));
  const denied = sum(apis.flatMap(({ denials, deniedChecks }) => [...denials, ...deniedChecks]).map(({ count }) => count));
  const expiring = rulesOf(access).filter(({ rule }) => expiresSoon(rule));

  return [
    { label: 'APIs it may call', value: callable.length, hint: 'By access rules' },
    { label: 'Gateway calls', value: sum(apis.map(({ calls }) => calls)), hint: 'All that are recorded' },
    { label: 'Denials', value: denied, hint: 'Of tokens and at gateways', tone: 'no' },
    { label: 'Rules that expire soon', value: expiring.length, hint: `Within ${SOON_DAYS} days`, tone: 'warn' },
  ];
}

/** @param {ClientAccess} access */
export function callableApis(access) {
  const { _id: client, implements: served = [] } = access;
  const rows = rulesOf(access);

  return list({
    title: 'What it may call',
    card: {
      hint: served.length > 0 && h('span', 'It implements ', joined(served.map((name) => apiLink(name))), ', whose tokens it may introspect.'),
      actions: [
        (served.includes(client) || rows.length > 0) && link('Service map', to(['service-map'], { service: client }), 'button'),
        mayRequestAccess() && mayChange('clients', client) && link('Request access', to(['new-access-request'], { client }), 'button'),
      ],
    },
    rows,
    size: 20,
    hint: 'Filter by API',
    textOf: ({ api }) => api.name,
    empty: 'No access rule names this client.',
    columns: [
      { title: 'API', cell: ({ api }) => apiLink(api.name, 'access'), order: ({ api }) => api.name },
      { title: 'Team', cell: ({ api }) => ownerLinks(api.teams.map((/** @type {string} */ team) => ({ team }))) },
      { title: 'Acts for', cell: ({ rule }) => subject(rule) },
      { title: 'Scopes', cell: ({ api, rule }) => [...tags(rule.scopes, Infinity), restrictionMark(api.name, client)] },
      { title: 'Expires', cell: ({ rule }) => expiry(rule), order: ({ rule }) => rule.expires ?? 'never' },
    ],
  }).element;
}
