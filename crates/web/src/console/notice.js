// @ts-check
// What happened last, above the next screen: errors stand where they belong instead.
import { fill, h, message } from './dom.js';

const place = h('div', { id: 'notice' });
let isFresh = false;
export const notices = place;

/** @param {...import('./dom.js').Child} children */
export function notice(...children) {
  isFresh = true;
  fill(place, message('yes', ...children));
}

/** A notice stays for the screen that follows it, and goes with the next. */
export function screenChanged() {
  if (!isFresh) fill(place);
  isFresh = false;
}
