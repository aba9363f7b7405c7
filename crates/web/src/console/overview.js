// @ts-check
// Cluster health, token rate and recent denials. A card is left out if the user may not read its data.
import { to } from './address.js';
import { ask, noneIf, path } from './api.js';
import { outlook } from './cluster.js';
import { h, link, message, svg } from './dom.js';

/** @param {string} title @param {string} screen @param {...import('./dom.js').Child} content */
const card = (title, screen, ...content) => h('li.sheet.detail', h('h2', link(title, to([screen]))), content);

/** @param {{ tokensPerMinute?: number[] }[]} nodes */
function tokenRate(nodes) {
  const counts = Array.from({ length: 60 }, (_, at) => nodes.reduce((sum, node) => sum + (node.tokensPerMinute?.[at] ?? 0), 0));
  const [peak, total] = [Math.max(...counts), counts.reduce((sum, count) => sum + count)];
  const bars = counts.map((count, at) => {
    const height = 1 + (39 * count) / (peak || 1);
    return svg('rect', { x: at * 4, y: 40 - height, width: 3, height });
  });
  return card('Access tokens per minute', 'clients',
    svg('svg', { class: 'chart', viewBox: '0 0 240 40', 'aria-hidden': 'true' }, ...bars),
    h('p.hint', `${total.toLocaleString()} in the last hour, in all realms. Peak: ${peak.toLocaleString()}.`));
}

/** @param {Record<string, { denials: import('./apis/grants.js').Denial[] }>} apis */
function denials(apis) {
  const all = Object.entries(apis).flatMap(([api, usage]) => usage.denials.map((denial) => ({ api, ...denial })));
  const latest = all.sort((a, b) => b.lastDenied.localeCompare(a.lastDenied)).slice(0, 4);
  const max = Math.max(...latest.map(({ count }) => count));
  const rows = latest.map(({ api, client, scope, count }) => h('div',
    link(`${client} → ${api}: ${scope}`, to(['apis', api])), ` (${count})`,
    svg('svg', { class: 'chart no', viewBox: '0 0 240 4', 'aria-hidden': 'true' },
      svg('rect', { width: (240 * count) / max, height: 4 }))));
  return card('Recent denials', 'service-map', ...rows, rows.length === 0 && h('p.hint', 'No denial is recorded.'));
}

/** Returns a list that fills when the nodes have responded. */
export function overview() {
  const list = h('ul.tasks');
  const read = (/** @type {string} */ name) => ask(path(name)).then(({ data }) => data, noneIf(403));
  Promise.all([read('global-config/cluster'), read('api-usage')]).then(([cluster, usage]) => {
    if (cluster) list.append(card('Cluster health', 'cluster', outlook(cluster)), tokenRate(cluster.nodes));
    if (usage) list.append(denials(usage.apis));
  }, (error) => list.append(h('li', message('warn', error.message))));
  return list;
}
