// @ts-check
// The cards of the overview about nodes, directories and tokens. Each has what the user may read.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { sum, timeChart } from '../chart.js';
import { outlook } from '../cluster.js';
import { h, link } from '../dom.js';
import { badge, card, later, nothing, number } from '../page.js';
import { directoryState, readProvisioning, scimState } from '../realm/provisioning.js';
import { may } from '../rights.js';

const MINUTE = 60_000;

/** @param {any} cluster */
const nodes = (cluster) => [
  outlook(cluster),
  h('ul.items', cluster.nodes.map((/** @type {any} */ { id, state }) => h('li',
    link(`Node ${id}`, to(['cluster']), 'name'),
    badge(state === 'healthy' ? 'yes' : 'no', state)))),
];

async function directories() {
  const { clients, directories: checked, lastUnauthorized } = await readProvisioning();
  const row = (/** @type {string} */ name, /** @type {Node} */ state) => h('li', link(name, to(['provisioning']), 'name'), state);

  const rows = [
    ...clients.map((client) => row(`SCIM client ${client.id}`, scimState(client, lastUnauthorized))),
    ...checked.map((directory) => row(`Directory ${directory.id}`, directoryState(directory))),
  ];
  return rows.length > 0 ? h('ul.items', rows) : nothing('No SCIM client or checked LDAP directory is connected.');
}

/** @param {{ nodes: { tokensPerMinute?: number[] }[] }} cluster */
function tokenRate({ nodes: all }) {
  const values = Array.from({ length: 60 }, (_, at) => sum(all.map((node) => node.tokensPerMinute?.[at] ?? 0)));
  const start = (Math.floor(Date.now() / MINUTE) - 59) * MINUTE;

  return [
    timeChart({ unit: 'Tokens per minute', start, interval: MINUTE, series: [{ name: 'Issued', tone: 'main', values }] }),
    nothing(`${number(sum(values))} in the last hour, in all realms.`),
  ];
}

export function healthCards() {
  const cluster = may('cluster') && ask(path('global-config/cluster')).then(({ data }) => data);

  return [
    may('configuration') && card('Health', cluster && later(async () => nodes(await cluster)), later(directories)),
    cluster && card('Access tokens', later(async () => tokenRate(await cluster))),
  ];
}
