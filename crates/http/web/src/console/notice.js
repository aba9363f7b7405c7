// @ts-check
// What happened last, above the next screen: errors stand where they belong instead.
import { button, fill, h, message, withCode } from './dom.js';

const place = h('div', { id: 'notice' });
let isFresh = false;

const warningList = h('div.stack', { id: 'warnings' });

/** The warnings that are shown, by the REST path that they are about. @type {Map<string, HTMLElement>} */
const warnings = new Map();

export const notices = [place, warningList];

/** @param {...import('./dom.js').Child} children */
export function notice(...children) {
  isFresh = true;
  fill(place, message('yes', ...children));
}

/** @param {string} key */
export function dismissWarning(key) {
  warnings.get(key)?.remove();
  warnings.delete(key);
}

/**
 * Shows a warning above every screen, until the user dismisses it or another one with its key replaces it.
 * @param {string} key @param {string} title @param {string[]} lines
 */
export function showWarning(key, title, lines) {
  const element = message('warn', h('div.stack.close',
    h('b', title),
    h('ul', lines.map((line) => h('li', withCode(line)))),
    h('div', button('Dismiss', () => dismissWarning(key)))));

  dismissWarning(key);
  warnings.set(key, element);
  warningList.append(element);
  element.scrollIntoView({ block: 'nearest' });
}

/** A notice stays for the screen that follows it, and goes with the next. */
export function screenChanged() {
  if (!isFresh) fill(place);
  isFresh = false;
}
