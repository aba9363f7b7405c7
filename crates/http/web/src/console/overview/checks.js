// @ts-check
// Gateway checks over time, for the overview and for the pages of APIs and teams.
import { ask, path } from '../api.js';
import { sum, timeChart } from '../chart.js';
import { attempt, fill, h, message, select } from '../dom.js';
import { card } from '../page.js';

/** @typedef {'hour' | 'day'} Period */
/** @typedef {{ allowed: number[], denied: number[] }} Counts */
/**
 * @typedef {object} Checks
 * @property {string} start
 * @property {number} intervalSeconds
 * @property {number} intervals
 * @property {Record<string, Counts>} apis
 * @property {number[]} unreachableNodes
 */

/** @param {Period} period @returns {Promise<Checks>} */
export const readChecks = async (period) => (await ask(path('realm-audit/checks'), { query: { period } })).data;

/** @param {Checks} checks @param {string[]} [names] of APIs; by default all */
const countsOf = ({ apis }, names) => Object.entries(apis).filter(([name]) => names?.includes(name) ?? true).map(([, counts]) => counts);

/** @param {Checks} checks @param {string[]} [names] of APIs; by default all */
export function totals(checks, names) {
  const all = countsOf(checks, names);
  const denied = sum(all.map((counts) => sum(counts.denied)));

  return { denied, all: denied + sum(all.map((counts) => sum(counts.allowed))) };
}

/** @param {Checks} checks of the last day @param {string[]} [names] @returns {import('../page.js').Figure[]} */
export function checkFigures(checks, names) {
  const { all, denied } = totals(checks, names);
  const share = all > 0 ? `${((100 * denied) / all).toFixed(1)} % of checks` : 'Last 24 hours';

  return [
    { label: 'Gateway checks', value: all, hint: 'Last 24 hours' },
    { label: 'Denied checks', value: denied, hint: share, tone: 'no' },
  ];
}

/** @param {Checks} checks @param {string[]} [names] */
function chart(checks, names) {
  const { start, intervalSeconds, intervals, unreachableNodes } = checks;
  const all = countsOf(checks, names);
  const added = (/** @type {keyof Counts} */ kind) =>
    Array.from({ length: intervals }, (_, at) => sum(all.map((counts) => counts[kind][at] ?? 0)));

  return [
    timeChart({
      unit: intervalSeconds === 60 ? 'Checks per minute' : `Checks per ${intervalSeconds / 60} minutes`,
      start: Date.parse(start),
      interval: intervalSeconds * 1000,
      series: [{ name: 'Allowed', tone: 'main', values: added('allowed') }, { name: 'Denied', tone: 'no', values: added('denied') }],
    }),
    unreachableNodes.length > 0 && message('warn', `The checks of node ${unreachableNodes.join(' and ')} are missing: it did not respond.`),
  ];
}

/** @param {string[]} [names] of APIs; by default all that the user may read */
export function checksCard(names) {
  const body = h('div.stack.chart-place');
  const draw = attempt(body, async () => {
    const wanted = /** @type {Period} */ (period.value);
    const checks = await readChecks(wanted);
    if (wanted === period.value) fill(body, chart(checks, names));
  });

  const period = select('hour', [['hour', 'Last hour'], ['day', 'Last 24 hours']], { 'aria-label': 'Period', 'onchange': draw });
  draw();

  const hint = 'Denials include those that passed in report mode. A node that restarts loses its counts.';
  return card({ title: 'Checks and denials', hint, actions: [period] }, body);
}
