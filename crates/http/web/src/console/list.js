// @ts-check
// A table that is filtered, sorted and read a page at a time: by the server, or here if all its rows are loaded.
import { keep, parameter } from './address.js';
import { button, fill, h, problem, select } from './dom.js';
import { cardHead, number } from './page.js';

/** @typedef {import('./dom.js').Child} Child */
/** @typedef {import('./api.js').Page} Page */
/** @typedef {import('./api.js').Position} Position */
/**
 * @typedef {object} Column
 * @property {string} title empty for a column of buttons
 * @property {(row: any) => Child | Child[]} cell
 * @property {(row: any) => string | number} [order] what loaded rows are sorted by
 * @property {string} [sortKey] the field by which the server sorts
 * @property {boolean} [isNumber]
 */
/**
 * A choice that narrows loaded rows.
 * @typedef {object} Facet
 * @property {string} name of its parameter in the address
 * @property {string} label
 * @property {[string, string][]} options values with their texts; the first one is for all rows
 * @property {(row: any, value: string) => boolean} matches
 */
/**
 * @typedef {object} Options
 * @property {string} title what is listed
 * @property {Column[] | ((rows: any[]) => Column[])} columns the first one is the name of the row
 * @property {(text: string, from: Position, sort?: string) => Promise<Page>} [load] asks the server for a page
 * @property {any[]} [rows] all rows, instead of `load`
 * @property {(row: any) => string} [textOf] the text of a loaded row that the filter searches
 * @property {boolean} [onlyOwned] the loaded rows are only those of the user
 * @property {Facet[]} [facets]
 * @property {number} [size] of a page of loaded rows
 * @property {string} [hint] what can be searched for; without it, there is no filter
 * @property {string} [empty]
 * @property {{ hint?: Child, actions?: Child[], notes?: Child[] }} [card] shows the title, for one list of several
 * @property {(row: any) => boolean} [isChosen]
 */
/** @typedef {{ column: Column, isDescending: boolean }} Sorting */

const ONLY_OWNED = 'This list is filtered to what belongs to you or your teams.';

const COLLATOR = new Intl.Collator('en', { numeric: true });

/** @param {any[]} rows @param {Sorting | null} sorting */
function sorted(rows, sorting) {
  const order = sorting?.column.order;
  if (!order) return rows;

  const sign = sorting.isDescending ? -1 : 1;
  return [...rows].sort((one, other) => sign * COLLATOR.compare(String(order(one)), String(order(other))));
}

/** One page of rows that are already loaded. @param {any[]} rows @param {Position} from @param {number} size @returns {Page} */
export function pageOf(rows, from, size) {
  const start = Number(from?.start ?? 0);
  const end = start + size;
  return { result: rows.slice(start, end), next: end < rows.length ? { start: String(end) } : null, total: rows.length };
}

/** Says which rows are shown. @param {Page} page @param {number} skipped rows on earlier pages @param {number} [unfiltered] */
function extent({ result, next, total, onlyOwned }, skipped, unfiltered) {
  const range = `${number(skipped + 1)}–${number(skipped + result.length)}`;
  let text = total === undefined ? range : `${range} of ${number(total)}`;

  if (skipped === 0 && !next) text = `${number(result.length)} ${onlyOwned ? 'shown' : 'in all'}`;
  if (total !== undefined && unfiltered !== undefined && total < unfiltered) {
    text = `${skipped || next ? text : number(total)} (filtered from ${number(unfiltered)})`;
  }
  return [result.length > 0 && text, onlyOwned && ONLY_OWNED].filter(Boolean).join('. ');
}

/** @param {Options} options */
export function list({ title, columns, load, rows, textOf, onlyOwned, facets = [], size, hint, empty, card, isChosen }) {
  // Only the main list of a screen has its filters in the address.
  const initial = (/** @type {string} */ name) => (card ? '' : parameter(name));
  const pageSize = size ?? (card ? 10 : 25);

  const body = h('div.rows', { 'tabindex': 0, 'role': 'group', 'aria-label': `Table: ${title}` });
  const count = h('span', { role: 'status' });
  const next = button('Next page', () => turn(1), { hidden: true });
  const previous = button('Previous page', () => turn(-1), { hidden: true });
  const filter = h('input', { 'type': 'search', 'aria-label': 'Filter', 'placeholder': hint, 'value': initial('filter'), 'oninput': soon });
  const choices = facets.map((facet) => {
    const control = select(initial(facet.name), facet.options, { 'aria-label': facet.label, 'onchange': narrow });
    return { facet, control };
  });

  /** The pages so far: what leads to each, and the number of rows before it. @type {{ from: Position, skipped: number }[]} */
  let pages = [{ from: null, skipped: 0 }];
  /** @type {Sorting | null} */
  let sorting = null;
  let at = 0;
  let asked = 0;
  let timer = 0;

  function soon() {
    clearTimeout(timer);
    timer = window.setTimeout(narrow, 200);
  }

  function narrow() {
    if (!card && element.isConnected) {
      keep('filter', filter.value.trim());
      for (const { facet, control } of choices) keep(facet.name, control.value);
    }
    reload();
  }

  /** @param {number} by */
  async function turn(by) {
    at += by;
    await show();
    body.focus();
  }

  /** Numbers start with the largest. @param {Column} column */
  async function sortBy(column) {
    const isSame = sorting?.column.title === column.title;
    sorting = { column, isDescending: isSame ? !sorting?.isDescending : Boolean(column.isNumber) };

    await reload();
    /** @type {HTMLElement | null} */ (body.querySelector('[aria-sort] button'))?.focus();
  }

  function reload() {
    [pages, at] = [[{ from: null, skipped: 0 }], 0];
    return show();
  }

  /** @param {Position} from @returns {Promise<Page>} */
  async function read(from) {
    const text = hint ? filter.value : '';
    if (load) return load(text, from, sorting ? `${sorting.isDescending ? '-' : ''}${sorting.column.sortKey}` : undefined);

    const wanted = text.trim().toLowerCase();
    const fits = (/** @type {any} */ row) => (textOf?.(row).toLowerCase().includes(wanted) ?? true)
      && choices.every(({ facet, control }) => !control.value || facet.matches(row, control.value));
    return { ...pageOf(sorted(rows?.filter(fits) ?? [], sorting), from, pageSize), onlyOwned };
  }

  async function show() {
    const mine = ++asked;
    const { from, skipped } = pages[at] ?? { from: null, skipped: 0 };
    try {
      const page = await read(from);
      if (mine !== asked) return;

      const isNarrowed = filter.value !== '' || choices.some(({ control }) => control.value);
      const none = isNarrowed ? 'No results.' : empty ?? 'There is nothing here yet.';
      fill(body, page.result.length > 0 ? table(page.result) : h('p.none', none));

      pages[at + 1] = { from: page.next, skipped: skipped + page.result.length };
      previous.hidden = at === 0;
      next.hidden = !page.next;

      // The total of a short list in a card is plain to see.
      const isObvious = card && at === 0 && !page.next && !isNarrowed && !page.onlyOwned;
      count.textContent = isObvious ? '' : extent(page, skipped, rows?.length);
    } catch (error) {
      if (mine === asked) fill(body, problem(error));
    }
  }

  /** @param {Column} column */
  function heading(column) {
    const isSorted = sorting?.column.title === column.title;
    const direction = sorting?.isDescending ? 'descending' : 'ascending';
    const isSortable = load ? column.sortKey : column.order;

    return h('th', { 'scope': 'col', 'class': classOf(column), 'aria-sort': isSorted ? direction : null },
      isSortable ? button(column.title, () => sortBy(column)) : column.title || h('span.unseen', 'Actions'));
  }

  /** @param {any[]} shown */
  function table(shown) {
    const all = typeof columns === 'function' ? columns(shown) : columns;
    const cells = (/** @type {any} */ row) => all.map((column, index) =>
      h(index ? 'td' : 'th', { 'scope': index ? null : 'row', 'class': classOf(column), 'data-title': column.title || null }, column.cell(row)));

    return h('table',
      h('thead', h('tr', all.map(heading))),
      h('tbody', shown.map((row) => h('tr', { class: isChosen?.(row) ? 'chosen' : null }, cells(row)))));
  }

  const hasFilter = hint && (!card || !rows || rows.length > pageSize);
  const element = h('section.sheet.list', { 'aria-label': title },
    card && [cardHead(title, card.hint, card.actions), h('div.notes', card.notes)],
    hasFilter && h('div.filter', filter, choices.map(({ control }) => control)),
    body,
    h('div.listfoot', count, h('span.buttons', previous, next)));

  return { element, ready: show(), reload, refresh: show };
}

/** @param {Column} column */
const classOf = ({ title, isNumber }) => (isNumber ? 'numeric' : title ? null : 'actions');

/** A column of numbers. @param {string} title @param {(row: any) => number} value @returns {Column} */
export const numberColumn = (title, value) => ({ title, isNumber: true, order: value, cell: (row) => number(value(row)) });
