// @ts-check
// Code samples in tabs, with a button that copies the one that is shown.
import { button, copyButton, freshId, h } from './dom.js';

/**
 * @param {string} label of the tab list
 * @param {Record<string, string>} samples by the title of their tab
 * @param {...import('./dom.js').Child} buttons shown beside "Copy"
 */
export function sampleTabs(label, samples, ...buttons) {
  const panel = h('pre', { tabindex: 0, id: freshId(), role: 'tabpanel' });
  const tabs = Object.entries(samples).map(([name, sample], at) => {
    const tab = button(name, choose, { role: 'tab', id: freshId(), 'aria-controls': panel.id, onkeydown: press });
    /** @param {KeyboardEvent} event */
    function press({ key }) {
      const by = { ArrowRight: 1, ArrowLeft: -1 }[key] ?? 0;
      const next = tabs[(at + by + tabs.length) % tabs.length];
      if (by) next?.click();
      if (by) next?.focus();
    }
    function choose() {
      for (const other of tabs) {
        other.ariaSelected = String(other === tab);
        other.tabIndex = other === tab ? 0 : -1;
      }
      panel.textContent = sample;
      panel.setAttribute('aria-labelledby', tab.id);
    }
    return tab;
  });
  tabs[0]?.click();
  return h('div.stack',
    h('div.tabs', { role: 'tablist', 'aria-label': label }, tabs),
    panel,
    h('div.buttons', copyButton('Copy', () => panel.textContent ?? ''), buttons));
}
