// @ts-check
// Tabs: the sections of an object's page, and code samples.
import { keep, parameter } from './address.js';
import { button, copyButton, fill, freshId, h } from './dom.js';
import { later, number } from './page.js';

/** @typedef {import('./dom.js').Child} Child */
/**
 * @typedef {object} Tab
 * @property {string} id in the address
 * @property {string} title
 * @property {number} [count] of its entries
 * @property {() => Child | Child[] | Promise<Child | Child[]>} content called when the tab is first shown
 */

/**
 * Returns a list of tabs that the arrow keys move through, and a function that selects one.
 * @param {string} label @param {string[]} titles @param {HTMLElement} panel @param {(index: number) => void} show
 */
function tabList(label, titles, panel, show) {
  /** @param {number} index */
  function select(index) {
    tabs.forEach((tab, at) => {
      tab.ariaSelected = String(at === index);
      tab.tabIndex = at === index ? 0 : -1;
    });
    panel.setAttribute('aria-labelledby', tabs[index]?.id ?? '');
    show(index);
  }

  /** @param {number} index @param {KeyboardEvent} event */
  function press(index, { key }) {
    const by = { ArrowRight: 1, ArrowLeft: -1 }[key];
    const next = by && tabs[(index + by + tabs.length) % tabs.length];
    if (!next) return;

    next.click();
    next.focus();
  }

  const tabs = titles.map((title, index) => button(title, () => select(index), {
    'role': 'tab', 'id': freshId(), 'aria-controls': panel.id, 'onkeydown': (/** @type {KeyboardEvent} */ event) => press(index, event),
  }));
  return { element: h('div.tabs', { 'role': 'tablist', 'aria-label': label }, tabs), tabs, select };
}

/**
 * The sections of a page. The chosen one is part of the address.
 * @param {(Tab | false)[]} offered
 * @param {string} [initial] id of the tab for an address that names none; by default the first
 */
export function pageTabs(offered, initial) {
  const all = offered.filter((tab) => tab !== false);
  const panel = h('div', { id: freshId(), role: 'tabpanel' });
  const indexOf = (/** @type {string | undefined} */ id) => Math.max(0, all.findIndex((tab) => tab.id === id));

  /** @type {HTMLElement[]} */
  const contents = [];
  const list = tabList('Sections', all.map(({ title }) => title), panel, (index) => {
    const tab = /** @type {Tab} */ (all[index]);
    if (panel.isConnected) keep('tab', tab.id);
    fill(panel, contents[index] ??= later(tab.content));
  });

  all.forEach(({ count }, index) => count && list.tabs[index]?.append(h('span.count', { 'aria-hidden': 'true' }, number(count))));
  list.select(indexOf(parameter('tab') || initial));

  return {
    element: h('div.stack.sections', list.element, panel),
    /** @param {string} id */
    open: (id) => list.select(indexOf(id)),
  };
}

/**
 * Code samples, with a button that copies the one that is shown.
 * @param {string} label of the tab list
 * @param {Record<string, string>} samples by the title of their tab
 * @param {...Child} buttons shown beside "Copy"
 */
export function sampleTabs(label, samples, ...buttons) {
  const panel = h('pre', { tabindex: 0, id: freshId(), role: 'tabpanel' });
  const list = tabList(label, Object.keys(samples), panel, (index) => fill(panel, Object.values(samples)[index]));
  list.select(0);

  return h('div.stack.samples', list.element, panel, h('div.buttons', copyButton('Copy', () => panel.textContent ?? ''), buttons));
}
