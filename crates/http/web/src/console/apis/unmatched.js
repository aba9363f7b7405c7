// @ts-check
// The requests that gateways have asked about, and that belong to no API, by host.
import { h } from '../dom.js';
import { list, numberColumn } from '../list.js';
import { LAST_DENIED } from './checks.js';
import { completeness, droppedWarning, usageWarning } from './grants.js';

/** @typedef {{ method: string, path: string, address?: string, count: number }} Sample */

/** @param {{ host: string, requests: Sample[] }} row */
function samples({ host, requests }) {
  const line = (/** @type {Sample} */ { method, path, address, count }) =>
    h('div', h('span.id', `${method} ${path}`), h('span.hint', ` ${count} × from ${address ?? 'an unknown address'}`));

  if (!requests.length) return h('span.hint', 'none is left');
  const title = `Show ${requests.length}`;
  return h('details.more', h('summary', { 'aria-label': `${title} of ${host}` }, title), requests.map(line));
}

/**
 * @param {any} usage of all APIs
 * @param {boolean} isExpected whether to show an empty list too
 */
export function unmatchedRequests(usage, isExpected) {
  const unmatched = usage.unmatchedRequests;
  if (usage.error) return usageWarning(usage);
  if (!unmatched || (!unmatched.hosts.length && !isExpected)) return null;

  const { hosts, completeSince, dropped } = unmatched;
  const notes = [
    completeness(completeSince, 'host'),
    usageWarning(unmatched),
    droppedWarning(dropped.hosts, 'the realm’s list of hosts'),
    droppedWarning(dropped.requests, 'the realm’s samples'),
  ];

  return list({
    title: 'Requests of no API',
    card: { hint: 'Gateways asked about them, and no API has their host and path.', notes },
    rows: [...hosts].sort((one, other) => other.count - one.count),
    empty: 'None is recorded.',
    columns: [
      { title: 'Host', cell: ({ host }) => h('span.id', host) },
      numberColumn('Count', ({ count }) => count),
      LAST_DENIED,
      { title: 'Samples', cell: samples },
    ],
  }).element;
}
