// @ts-check
// A textarea with line numbers.
import { freshId, h } from '../dom.js';

/**
 * @param {string} text
 * @param {() => void} changed
 */
export function editor(text, changed) {
  const numbers = h('pre.numbers', { 'aria-hidden': 'true' });
  const area = h('textarea.source', { id: freshId(), rows: 24, wrap: 'off', spellcheck: 'false', autocapitalize: 'none',
    'aria-label': 'Source', value: text, oninput: () => {
      count();
      changed();
    }, onscroll: () => {
      numbers.scrollTop = area.scrollTop;
    } });
  let wrong = 0;
  function count() {
    const lines = area.value.split('\n').length;
    numbers.replaceChildren(
      ...Array.from({ length: lines },
        (_, at) => h('span', { class: at + 1 === wrong ? 'wrong' : null }, `${at + 1}\n`))
    );
  }
  count();
  return {
    element: h('div.editor', numbers, area),
    text: () => area.value,
    /** Marks a line, or none for 0. @param {number} line */
    mark(line) {
      wrong = line;
      count();
    },
  };
}
