// @ts-check
// Charts. They are made of ordinary elements, so their labels keep their size at every width (ADR 80).
import { h } from './dom.js';
import { number } from './page.js';

/** @typedef {{ name: string, tone: 'main' | 'no', values: number[] }} Series */

/** Number of steps on the vertical axis. */
const STEPS = 4;

/** Number of labels on the time axis. */
const TIMES = 4;

const COMPACT = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

/** @param {number[]} values */
export const sum = (values) => values.reduce((total, value) => total + value, 0);

/** Sets a length that depends on data. The content security policy forbids the attribute `style`.
 * @template {HTMLElement} T @param {T} element @param {number} part from 0 to 1 */
function sized(element, part) {
  element.style.setProperty('--part', `${100 * part}%`);
  return element;
}

/** Returns a round, whole step with which the axis reaches `peak`. @param {number} peak */
function stepFor(peak) {
  const least = Math.max(1, peak / STEPS);
  const magnitude = 10 ** Math.floor(Math.log10(least));

  return magnitude * ([1, 2, 3, 5].find((factor) => factor * magnitude >= least) ?? 10);
}

/** @param {number} time */
const clock = (time) => new Date(time).toLocaleTimeString(undefined, { hour: '2-digit', minute: '2-digit' });

/**
 * Stacked columns over time.
 * @param {object} data
 * @param {string} data.unit such as "Checks per minute"
 * @param {number} data.start of the first interval, in milliseconds
 * @param {number} data.interval in milliseconds
 * @param {Series[]} data.series from the bottom to the top
 */
export function timeChart({ unit, start, interval, series }) {
  const totals = (series[0]?.values ?? []).map((_, at) => sum(series.map(({ values }) => values[at] ?? 0)));
  const peak = Math.max(0, ...totals);
  const step = stepFor(peak);

  const columns = totals.map((_, at) => {
    const parts = series.map(({ name, tone, values }) => ({ name, tone, value: values[at] ?? 0 }));
    const title = `${clock(start + at * interval)}: ${parts.map(({ name, value }) => `${number(value)} ${name.toLowerCase()}`).join(', ')}`;
    return h('div', { title }, parts.map(({ tone, value }) => value > 0 && sized(h(`i.${tone}`), value / (STEPS * step))));
  });
  const amounts = Array.from({ length: STEPS + 1 }, (_, at) => h('span', COMPACT.format((STEPS - at) * step)));
  const times = Array.from({ length: TIMES }, (_, at) => h('span', clock(start + (at * totals.length * interval) / TIMES)));

  const summary = `${unit} since ${clock(start)}. Peak: ${number(peak)}.`;
  return h('div.chart',
    h('div.legend', h('span.hint', unit),
      series.map(({ name, tone, values }) => h('span', h(`i.${tone}`), `${name}: `, h('b', number(sum(values)))))),
    h('div.plot', { 'role': 'img', 'aria-label': summary },
      h('div.y-axis', amounts),
      h('div.bars', columns),
      h('div.x-axis', times, h('span', 'now'))));
}

/** A ranking, with a bar for each value. @param {{ label: import('./dom.js').Child, value: number }[]} entries */
export function ranking(entries) {
  const largest = Math.max(1, ...entries.map(({ value }) => value));

  return h('ol.ranking', entries.map(({ label, value }) =>
    h('li', h('span', label), h('b', number(value)), h('div', sized(h('i.no'), value / largest)))));
}
