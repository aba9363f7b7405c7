// @ts-check
// Teams on a ring, with a line between those whose services may call each other. The lines of the chosen team are arrows.
import { h, svg } from '../dom.js';
import { counted } from '../page.js';

/** @typedef {import('./teams.js').Team} Team */
/** @typedef {{ x: number, y: number }} Point */

/** Size of the drawing. The element has the same proportions, so the teams are placed in percent. */
const [WIDTH, HEIGHT] = [680, 460];

/** Half the size of a team's box, with a margin. */
const BOX = { x: 62, y: 27 };

const CENTRE = { x: WIDTH / 2, y: HEIGHT / 2 };

/** Returns places at equal distances along an ellipse, from its top. @param {number} count @returns {Point[]} */
function places(count) {
  const onEllipse = (/** @type {number} */ turn) => ({
    x: CENTRE.x + (CENTRE.x - BOX.x) * Math.sin(2 * Math.PI * turn),
    y: CENTRE.y - (CENTRE.y - BOX.y) * Math.cos(2 * Math.PI * turn),
  });
  const samples = Array.from({ length: 360 }, (_, at) => onEllipse(at / 360));

  // Distances are measured in boxes, which are wider than high.
  let length = 0;
  const distances = samples.map((point, at) => {
    const before = samples[at - 1] ?? point;
    length += Math.max(Math.abs(point.x - before.x) / BOX.x, Math.abs(point.y - before.y) / BOX.y);
    return length;
  });
  return Array.from({ length: count }, (_, at) => samples[distances.findIndex((distance) => distance >= (at * length) / count)] ?? CENTRE);
}

/** Returns where a line leaves a box. @param {Point} box its centre @param {Point} towards */
function edgeOf(box, towards) {
  const [x, y] = [towards.x - box.x, towards.y - box.y];
  const part = Math.min(BOX.x / Math.abs(x), BOX.y / Math.abs(y), 1);

  return { x: box.x + x * part, y: box.y + y * part };
}

/** @param {Point} from @param {Point} to @param {number} weight from 0 to 1 @param {'' | 'out' | 'in'} direction */
function line(from, to, weight, direction) {
  // It bends towards the centre, and to one side, so that the two directions stay apart.
  const bend = {
    x: (from.x + to.x) / 4 + CENTRE.x / 2 + (to.y - from.y) / 12,
    y: (from.y + to.y) / 4 + CENTRE.y / 2 - (to.x - from.x) / 12,
  };
  const [start, end] = [edgeOf(from, bend), edgeOf(to, bend)];

  return svg('path', {
    'class': `line ${direction}`,
    'd': `M${start.x},${start.y} Q${bend.x},${bend.y} ${end.x},${end.y}`,
    'stroke-width': 1 + 2.5 * weight,
    ...direction && { 'marker-end': `url(#tip-${direction})` },
  });
}

/** @param {string} direction */
const tip = (direction) => svg('marker',
  { id: `tip-${direction}`, viewBox: '0 0 10 10', refX: 7, refY: 5, markerWidth: 10, markerHeight: 10, markerUnits: 'userSpaceOnUse', orient: 'auto' },
  svg('path', { class: direction, d: 'M0,0 L10,5 L0,10z' }));

/** @param {Team[]} teams @param {Team} chosen @param {(team: Team) => void} choose */
export function ring(teams, chosen, choose) {
  const points = places(teams.length);
  const placeOf = (/** @type {Team} */ team) => points[teams.indexOf(team)] ?? CENTRE;

  const edges = teams.flatMap((from) => teams.filter((to) => to !== from && from.calls.has(to.name))
    .map((to) => ({ from, to, count: from.calls.get(to.name) ?? 0 })));
  const most = Math.max(1, ...edges.map(({ count }) => count));
  const draw = (/** @type {typeof edges} */ some, /** @type {'' | 'out' | 'in'} */ direction) =>
    some.map(({ from, to, count }) => line(placeOf(from), placeOf(to), count / most, direction));

  const boxes = teams.map((team) => {
    const box = h('button', { 'type': 'button', 'aria-pressed': String(team === chosen), 'title': team.name, 'onclick': () => choose(team) },
      h('b', team.name), ' ', h('span', counted(team.apis.length, 'API')));

    box.style.setProperty('--x', `${(100 * placeOf(team).x) / WIDTH}%`);
    box.style.setProperty('--y', `${(100 * placeOf(team).y) / HEIGHT}%`);
    return box;
  });

  return h('div.ring',
    svg('svg', { 'viewBox': `0 0 ${WIDTH} ${HEIGHT}`, 'aria-hidden': 'true' },
      tip('out'),
      tip('in'),
      ...draw(edges.filter(({ from, to }) => from !== chosen && to !== chosen), ''),
      ...draw(edges.filter(({ to }) => to === chosen), 'in'),
      ...draw(edges.filter(({ from }) => from === chosen), 'out')),
    boxes);
}
