// @ts-check
// Elements of the page. Text is always text: nothing here parses markup.

/** @typedef {Node | string | number | null | undefined | false} Child */

/**
 * `div.a.b` is a `div` of the classes `a` and `b`.
 * @template {string} T
 * @typedef {T extends `${infer N}.${string}` ? ElementOf<N>
 *   : T extends keyof HTMLElementTagNameMap ? HTMLElementTagNameMap[T] : HTMLElement} ElementOf
 */

/**
 * Creates an element. Functions among the attributes listen to the event of their name, such as `onclick`.
 * @template {string} T
 * @param {T} tag with its classes
 * @param {Record<string, any> | Child | Child[]} [attributes] may be left out
 * @param {...(Child | Child[])} children
 * @returns {ElementOf<T>}
 */
export function h(tag, attributes, ...children) {
  const [name = '', ...classes] = tag.split('.');
  const element = document.createElement(name);
  if (classes.length) element.className = classes.join(' ');
  const hasAttributes = typeof attributes === 'object' && attributes !== null && !Array.isArray(attributes)
    && !(attributes instanceof Node);
  if (hasAttributes) set(element, attributes);
  else children.unshift(attributes);
  fill(element, ...children);
  return /** @type {any} */ (element);
}

/** @param {HTMLElement} element @param {Record<string, any>} attributes */
function set(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name.slice(2), value);
    else if (name === 'value') /** @type {HTMLInputElement} */ (element).value = value;
    else if (typeof value === 'boolean') element.toggleAttribute(name, value);
    else if (value !== null && value !== undefined) element.setAttribute(name, String(value));
  }
}

/**
 * Creates an element of a drawing.
 * @param {string} tag
 * @param {Record<string, string | number>} attributes
 * @param {...(Node | string)} children
 */
export function svg(tag, attributes, ...children) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

/**
 * @param {string} text
 * @param {(event: MouseEvent) => void} onclick
 * @param {Record<string, any>} [more] attributes
 */
export const button = (text, onclick, more) => h('button', { type: 'button', onclick, ...more }, text);

/** @param {Child} text @param {string} address @param {string} [classes] */
export const link = (text, address, classes) => h('a', { href: address, class: classes }, text);

/** The first few of some names. @param {string[]} names @param {number} [most] */
export function tags(names, most = 6) {
  const shown = names.slice(0, most).flatMap((name) => [h('span.tag', name), ' ']);
  return [...shown, names.length > most && h('span.hint', `and ${names.length - most} more`)];
}

/**
 * A table. The first cell of a row is its name.
 * @param {string[]} titles
 * @param {(Child | Child[])[][]} rows
 */
export const table = (titles, rows) =>
  h('table', h('thead', h('tr', titles.map((title) => (title ? h('th', { scope: 'col' }, title) : h('td'))))),
    h('tbody',
      rows.map(([name, ...cells]) => h('tr', h('th', { scope: 'row' }, name), cells.map((cell) => h('td', cell))))));

/**
 * Replaces the content of an element.
 * @param {Element} element
 * @param {...(Child | Child[])} children
 */
export function fill(element, ...children) {
  const there = children.flat().filter((child) => child !== null && child !== undefined && child !== false);
  element.replaceChildren(...there.map((child) => (child instanceof Node ? child : String(child))));
}

let count = 0;
/** Returns an id that no other element has. */
export const freshId = () => `e${++count}`;

/**
 * A label with its control, and an optional hint.
 * @param {string} label
 * @param {HTMLElement} control
 * @param {Child} [hint]
 */
export function field(label, control, hint) {
  control.id ||= freshId();
  const described = hint ? h('span.hint', { id: freshId() }, hint) : null;
  if (described) control.setAttribute('aria-describedby', described.id);
  return h('div.field', h('label', { for: control.id }, label), control, described);
}

/**
 * @param {string} label
 * @param {HTMLInputElement} control
 */
export const tick = (label, control) => h('label.tick', control, h('span', label));

/**
 * @param {string} value
 * @param {[string, string][]} options  values with their texts
 * @param {Record<string, any>} [attributes]
 */
export const select = (value, options, attributes = {}) =>
  h('select', attributes, options.map(([id, text]) => h('option', { value: id, selected: id === value }, text)));

/**
 * Facts as a list of names and values. Pairs without a value are left out.
 * @param {[string, Child | Child[]][]} pairs
 */
export function facts(pairs) {
  const told = pairs.filter(([, value]) =>
    value !== null && value !== undefined && value !== '' && value !== false
    && !(Array.isArray(value) && value.length === 0)
  );
  return h('dl.facts', told.flatMap(([name, value]) => [h('dt', name), h('dd', value)]));
}

/**
 * A message that screen readers tell at once.
 * @param {'yes' | 'no' | 'warn' | 'note'} kind
 * @param {...(Child | Child[])} children
 */
export const message = (kind, ...children) =>
  h(`div.message.${kind}`, { role: kind === 'no' ? 'alert' : 'status' }, ...children);

/** The server writes names between backticks. @param {string} text @returns {Child[]} */
export const withCode = (text) => text.split(/`(.+?)`/s).map((part, at) => (at % 2 ? h('code', part) : part));

/** The message of an error. @param {unknown} error */
export const problem = (error) => message('no', withCode(/** @type {Error} */ (error).message));

/** The user has not confirmed an action. */
export class Cancelled extends Error {}

/**
 * Returns a listener that does some work. What goes wrong is said in `place`.
 * @param {Element} place
 * @param {() => Promise<unknown>} work
 */
export const attempt = (place, work) => async () => {
  try {
    await work();
  } catch (error) {
    if (error instanceof Cancelled) return;
    fill(place, problem(error));
  }
};

/** Returns a listener for a form that is handled on this page. @param {() => unknown} work */
export const submitted = (work) => (/** @type {SubmitEvent} */ event) => {
  event.preventDefault();
  work();
};

/** @param {string} label @param {unknown} value */
export const json = (label, value) => h('pre', { tabindex: 0, 'aria-label': label }, JSON.stringify(value, null, 2));

/**
 * A button that copies a text, and says so.
 * @param {string} label
 * @param {() => string | Promise<string>} text
 */
export function copyButton(label, text) {
  const button = h('button', { type: 'button', onclick: async () => {
    const copied = await text();
    await navigator.clipboard.writeText(copied).catch(() => {
      // Browsers offer the clipboard over https only. The old way needs a selection.
      const area = h('textarea.unseen', { value: copied, 'aria-label': label });
      button.after(area);
      area.select();
      document.execCommand('copy');
      area.remove();
    });
    button.textContent = 'Copied';
    setTimeout(() => {
      button.textContent = label;
    }, 1500);
  } }, label);
  return button;
}

/** @param {string | number | null | undefined} time */
export function moment(time) {
  const date = new Date(time ?? NaN);
  return Number.isNaN(date.getTime())
    ? ''
    : date.toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' });
}

/** @param {string | number} time */
export const day = (time) => new Date(time).toLocaleDateString(undefined, { dateStyle: 'medium' });

/** @param {number} seconds */
export function span(seconds) {
  for (const [length, name] of /** @type {[number, string][]} */ ([[86400, 'day'], [3600, 'hour'], [60, 'minute']])) {
    const amount = Math.round((seconds / length) * 10) / 10;
    if (amount >= 1) return `${amount} ${name}${amount === 1 ? '' : 's'}`;
  }
  return `${seconds} second${seconds === 1 ? '' : 's'}`;
}
