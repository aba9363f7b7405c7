// @ts-check
// The parts of which screens are built: the header, key figures, cards and badges.
import { copyButton, fill, h, link, problem } from './dom.js';
import { icon } from './icons.js';

/** @typedef {import('./dom.js').Child} Child */
/** @typedef {'yes' | 'no' | 'warn' | 'off' | 'note'} Tone */
/**
 * @typedef {object} Header
 * @property {string} title
 * @property {boolean} [isName] the title is the name of an object
 * @property {Child} [above] link to the list or the object that the screen belongs to
 * @property {Child} [hint] what the screen or its object is for
 * @property {import('./icons.js').Icon} [icon] the kind of the object
 * @property {Child[]} [badges] its state
 * @property {Child[]} [actions]
 */
/**
 * @typedef {object} Figure
 * @property {string} label
 * @property {number | string} value
 * @property {string} [hint]
 * @property {Tone} [tone] of a value other than 0
 * @property {string} [address] of the details
 */

/** @param {Header} parts */
export const header = ({ title, isName, above, hint, icon: kind, badges = [], actions = [] }) => h('div.page-head',
  above && h('div.above', above),
  h('div.head',
    kind && h('div.emblem', icon(kind)),
    h('div.titles',
      h('div.named', h('h1', { tabindex: -1, translate: isName ? 'no' : null }, title), badges),
      hint && h('div.hint', hint)),
    h('div.end', actions)));

/** @param {Tone} tone @param {string} text */
export const badge = (tone, text) => h(`span.badge.${tone}`, text);

/** @param {number} amount */
export const number = (amount) => amount.toLocaleString('en');

/** Returns a number with its noun, such as `2 clients`. @param {number} amount @param {string} noun */
export const counted = (amount, noun) => `${number(amount)} ${noun}${amount === 1 ? '' : 's'}`;

/** @param {Figure} figure */
const tile = ({ label, value, hint, tone, address }) => h('li.sheet',
  address ? link(label, address) : h('span', label),
  h('strong', { class: value ? tone : null }, typeof value === 'number' ? number(value) : value),
  hint && h('span.hint', hint));

/** @param {(Figure | false | null)[]} all */
export const figures = (all) =>
  h('ul.figures', { 'aria-label': 'Key figures' }, all.map((figure) => figure && tile(figure)));

/** @param {string} title @param {Child} [hint] @param {Child[]} [actions] */
export const cardHead = (title, hint, actions = []) =>
  h('div.card-head', h('div', h('h2', title), hint && h('p.hint', hint)), h('div.end', actions));

/**
 * A titled part of a screen.
 * @param {string | { title: string, hint?: Child, actions?: Child[] }} heading
 * @param {...(Child | Child[])} content
 */
export function card(heading, ...content) {
  const { title, hint, actions } = typeof heading === 'string' ? { title: heading, hint: null, actions: [] } : heading;
  return h('section.sheet.card', { 'aria-label': title }, cardHead(title, hint, actions), h('div.detail', ...content));
}

/** Returns a place that shows what `load` returns, or its error. @param {() => Child | Child[] | Promise<Child | Child[]>} load */
export function later(load) {
  const place = h('div.stack.loading');

  Promise.resolve().then(load)
    .then((content) => fill(place, content), (error) => fill(place, problem(error)))
    .then(() => place.classList.remove('loading'));
  return place;
}

/** A value with a button that copies it. @param {string} value */
export const copyable = (value) => h('div.copy', h('span.id', value), copyButton('Copy', () => value));

/** @param {string} text */
export const nothing = (text) => h('p.hint', text);
