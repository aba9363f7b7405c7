// @ts-check
// Everything that the API offers, so that nothing is out of reach.
import { everything as all, openingOf } from '../catalogue.js';
import { fill, h, link } from '../dom.js';
import { areaOf, may } from '../rights.js';

/** @typedef {import('../catalogue.js').Kind} Kind */

/** @returns {Promise<import('../main.js').Screen>} */
export async function everything() {
  const kinds = (await all()).filter(({ name }) => may(areaOf(name))).sort((a, b) => a.title.localeCompare(b.title));
  const body = h('div.columns');
  const find = h('input', { type: 'search', 'aria-label': 'Filter', placeholder: 'Filter by name or path',
    oninput: show });

  function show() {
    const wanted = find.value.trim().toLowerCase();
    const found = kinds.filter(({ title, name }) => `${title} ${name}`.toLowerCase().includes(wanted));
    const group = (/** @type {string} */ title, /** @type {(kind: Kind) => boolean} */ belongs) => {
      const own = found.filter(belongs);
      return own.length > 0
        && h('section.sheet.detail', h('h2', title),
          h('ul.links', own.map((kind) => h('li', link(kind.title, openingOf(kind)), h('span.hint.id', kind.name)))));
    };
    const isGlobal = (/** @type {Kind} */ { name }) => name.startsWith('global-');
    fill(body, group('This realm', (kind) => !isGlobal(kind)), group('The whole cluster', isGlobal));
  }
  show();
  return { title: 'All resources', content: [h('div.filter', find), body] };
}
