// @ts-check
// One service with its callers on the left, and the APIs that it calls on the right.
import { h, svg } from '../dom.js';
import { SELF_REGISTERED } from '../apis/rules.js';

/**
 * A grant on the map. `knownSince` is set if the usage of its API is known for less than the chosen time.
 * @typedef {import('../apis/grants.js').Grant & { isUnused: boolean, isRestricted: boolean, knownSince?: string, calls?: number }} Marked
 */

/** Boxes on each side. The table below the drawing has all grants. */
const MAX_BOXES = 8;

/** Self-registered clients have the empty name, which no client can have. @param {string} service */
export const label = (service) => service || SELF_REGISTERED;

/** @param {Marked} grant */
export const callerOf = ({ caller }) => caller.client ?? '';

/** @param {Marked[]} grants */
export const countUnused = (grants) => grants.filter(({ isUnused }) => isUnused).length;

/** @param {string} service @param {Marked[]} grants @param {(service: string) => void} choose */
function box(service, grants, choose) {
  const isRestricted = grants.some((grant) => grant.isRestricted);
  const scopes = (/** @type {boolean} */ isUnused) =>
    [...new Set(grants.filter((grant) => grant.isUnused === isUnused).map(({ scope }) => scope))].join(', ');
  const [used, unused] = [scopes(false), scopes(true)];
  const attributes = { type: 'button', class: used && !isRestricted ? 'node' : 'node unused', title: label(service) };
  return h('button', { ...attributes, onclick: () => choose(service) },
    h('b', label(service)), ' ',
    h('span.hint', isRestricted ? [h('span.mark.no', 'restricted'), ' · '] : [],
      unused && h('span.mark.warn', `unused: ${unused}`), unused && used && ' · ', used));
}

/**
 * Returns the boxes of one side, and the lines between them and the centre. All rows have the same height, so the lines
 * need no measurements.
 * @param {'callers' | 'callees'} side
 * @param {Marked[]} grants
 * @param {(service: string) => void} choose
 */
function column(side, grants, choose) {
  /** @type {Map<string, Marked[]>} */
  const byService = new Map();
  for (const grant of grants) {
    const service = side === 'callers' ? callerOf(grant) : grant.api;
    byService.set(service, [...byService.get(service) ?? [], grant]);
  }
  const all = [...byService].sort(([a], [b]) => a.localeCompare(b));
  if (all.length > MAX_BOXES) all.sort(([, a], [, b]) => countUnused(b) - countUnused(a));
  const shown = all.length > MAX_BOXES ? all.slice(0, MAX_BOXES - 1) : all;
  const boxes = shown.map(([service, own]) => h('li', box(service, own, choose)));
  const edges = shown.map(([, own]) => own);
  if (shown.length < all.length) {
    boxes.push(h('li', h('div.node.hint', `and ${all.length - shown.length} more`)));
    edges.push(all.slice(shown.length).flatMap(([, own]) => own));
  }
  const lines = edges.map((own, at) => {
    const ends = [at + 0.5, edges.length / 2];
    const [from, to] = side === 'callers' ? ends : ends.reverse();
    const isIdle = own.every(({ isUnused, isRestricted }) => isUnused || isRestricted);
    return svg('path', { class: isIdle ? 'arrow unused' : 'arrow', d: `M0,${from} C5,${from} 4,${to} 9,${to} H10` });
  });
  const title = `${side === 'callers' ? 'Called by' : 'Calls'} ${all.length}`;
  const canvas = svg('svg', { viewBox: `0 0 10 ${edges.length}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    ...lines);
  return [
    h(`h3.${side}`, title),
    all.length > 0 && h(`div.fan.${side}`, h('ul', { 'aria-label': title }, boxes), h('div', canvas)),
  ];
}

/**
 * @param {string} service
 * @param {{ callers: Marked[], callees: Marked[] }} grants
 * @param {(service: string) => void} choose
 */
export const drawing = (service, { callers, callees }, choose) => h('div.map',
  column('callers', callers, choose),
  h('div.node.centre', h('b', label(service))),
  column('callees', callees, choose));
