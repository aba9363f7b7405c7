// @ts-check
// The nodes, and the effect of one more failure.
import { go } from './address.js';
import { ask, path } from './api.js';
import { button, h, message, table } from './dom.js';
import { badge } from './page.js';

/** @param {any} node */
const isShort = (node) => node.freeBytes < 2 * node.neededBytes;

/** @param {{ nodes: any[], mayFail: number }} state */
export function outlook({ nodes, mayFail }) {
  const troubles = [
    ...nodes.filter(({ state }) => state !== 'healthy').map(({ id, state }) => `Node ${id}: ${state}. `),
    ...nodes.filter(isShort).map(({ id }) => `The disk of node ${id} is nearly full. `),
  ];
  const next = mayFail > 0
    ? `It goes on if ${mayFail === 1 ? 'one more node fails' : `${mayFail} more nodes fail`}.`
    : `If ${nodes.length === 1 ? 'its only' : 'one more'} node fails, nobody can sign in.`;
  return message(troubles.length || !mayFail ? 'warn' : 'yes', troubles, `The cluster works. ${next}`);
}

/** @returns {Promise<import('./main.js').Screen>} */
export async function cluster() {
  const { data } = await ask(path('global-config/cluster'));
  const rows = data.nodes.map((/** @type {any} */ node) => [
    node.id,
    node.id === data.leader ? 'leader' : node.votes ? 'follower' : 'learner',
    [badge(node.state === 'healthy' ? 'yes' : 'no', node.state), h('div.hint', node.reason)],
    node.behind,
    node.freeBytes !== undefined && `${(node.freeBytes / 1e9).toFixed(1)} GB`,
    node.version,
  ]);
  const nodes = table(['Node', 'Role', 'State', 'Entries behind', 'Free disk', 'Version'], rows);
  return {
    title: 'Cluster health',
    actions: [button('Refresh', () => go(location.href))],
    content: [outlook(data), h('div.sheet.rows', { tabindex: 0, role: 'region', 'aria-label': 'Nodes' }, nodes)],
  };
}
