// @ts-check
// A journey as a drawing. The list beside it says the same, and is what screen readers get.
import { svg } from '../dom.js';

/** @typedef {{ id: string, text: string, to: [outcome: string, id: string][], kind?: string }} Box */

const [WIDTH, HEIGHT, GAP, LINE] = [204, 40, 116, 84];

/** Each box stands right of all that lead to it, but for ways back; ends stand last. @param {Box[]} boxes */
function places(boxes) {
  const columns = new Map();
  const put = (/** @type {string} */ id, /** @type {string[]} */ way) => {
    if (way.includes(id) || (columns.get(id) ?? -1) >= way.length) return;
    columns.set(id, way.length);
    for (const [, to] of boxes.find((box) => box.id === id)?.to ?? []) put(to, [...way, id]);
  };
  put(boxes[0]?.id ?? '', []);
  const last = Math.max(...boxes.filter(({ kind }) => !kind).map(({ id }) => columns.get(id) ?? 0)) + 1;
  /** @type {number[]} */
  const rows = [];
  return new Map(boxes.map(({ id, kind }) => {
    const column = kind ? last : columns.get(id) ?? 0;
    const row = rows[column] ?? 0;
    rows[column] = row + 1;
    return [id, { x: column * (WIDTH + GAP) + 8, y: row * LINE + 24 }];
  }));
}

/** @param {Box[]} boxes in the order of the journey */
export function graph(boxes) {
  const at = places(boxes);
  const drawn = [...at.values()];
  const size = [Math.max(...drawn.map(({ x }) => x)) + WIDTH + 8, Math.max(...drawn.map(({ y }) => y)) + HEIGHT + 24];
  const short = (/** @type {string} */ text,
    /** @type {number} */ most) => (text.length > most ? `${text.slice(0, most - 1)}…` : text);

  const arrows = boxes.flatMap(({ id, to }) => to.map(([outcome, target], index) => {
    const [from, end] = [at.get(id), at.get(target)];
    if (!from || !end) return '';
    const [x1, y1] = [from.x + WIDTH, from.y + ((index + 1) * HEIGHT) / (to.length + 1)];
    // Ways back, and ways past other boxes, go around below.
    const isAround = end.x <= from.x || (end.y === from.y && end.x > from.x + WIDTH + GAP);
    const [x2, y2] = [isAround ? end.x + WIDTH / 2 : end.x - 4, isAround ? end.y + HEIGHT + 4 : end.y + HEIGHT / 2];
    const bend = isAround
      ? `C${x1 + 60},${y1 + 60} ${x2},${y2 + 50} ${x2},${y2}`
      : `C${x1 + GAP / 2},${y1} ${x2 - GAP / 2},${y2} ${x2},${y2}`;
    return svg('g', {}, svg('path', { class: 'arrow', d: `M${x1},${y1} ${bend}`, 'marker-end': 'url(#tip)' }),
      to.length > 1 ? svg('text', { class: 'outcome', x: x1 + 6, y: y1 + (index ? 13 : -5) }, short(outcome, 16)) : '');
  }));
  const tip = svg('marker', { id: 'tip', viewBox: '0 0 8 8', refX: 6, refY: 4, markerWidth: 7, markerHeight: 7,
    orient: 'auto' }, svg('path', { class: 'tip', d: 'M0 0 8 4 0 8z' }));
  const shapes = boxes.map(({ id, text, kind }) => {
    const place = at.get(id) ?? { x: 0, y: 0 };
    return svg('g', { class: `box ${kind ?? ''}`, transform: `translate(${place.x} ${place.y})` },
      svg('rect', { width: WIDTH, height: HEIGHT, rx: 6 }),
      svg('text', { x: WIDTH / 2, y: HEIGHT / 2 + 5, 'text-anchor': 'middle' }, short(text, 27)));
  });
  return svg('svg', { class: 'graph', width: size[0] ?? 0, height: size[1] ?? 0, viewBox: `0 0 ${size.join(' ')}`,
    'aria-hidden': 'true' }, svg('defs', {}, tip), ...arrows, ...shapes);
}
