// @ts-check
// A form for any object. It changes what was changed, and leaves the rest of the object as it was.
import { control, parsed } from './controls.js';
import { attempt, button, field, fill, freshId, h, message, submitted, withCode } from './dom.js';
import { reference } from './references.js';
import { isEmpty, isSame, isWrapped, plain, put, settings } from './schema.js';

/** @typedef {import('./schema.js').Setting} Setting */

/** Forms with more settings can be searched, and fold what is not set. */
const MANY = 12;

/** Last section, for settings that the server only stores. */
const INERT = 'Stored without effect';

/** One setting with its label. @param {Setting} setting */
function row({ path, schema, initial, standard, section }) {
  const name = path.at(-1) ?? '';
  // Users type the text itself.
  const isEncoded = name === 'valueBase64';
  const title = isEncoded ? 'Value' : schema.title || name;
  const { input, read, beside, below } = reference(name, plain(initial))
    ?? control(schema, plain(initial), isEncoded ? name : title);
  const wrong = h('span.wrong', { id: freshId(), hidden: true });
  input.id = freshId();
  input.setAttribute('aria-describedby', wrong.id);
  // What the control makes of the value that it was given: only another one is a change.
  const untouched = read();

  const isInherited = isWrapped(initial) && initial.inherited;
  const hint = isInherited ? 'From its group, until you change it' : schema.noEffect ? `No effect: ${schema.noEffect}` : schema.description;
  const more = [hint && h('span.hint', withCode(hint)), !hint && !schema.isMain && title !== name && !isEncoded && h('span.hint.id', name)];
  const label = h('label', { for: input.id }, title);
  const isGroup = input instanceof HTMLFieldSetElement;
  if (isGroup) input.prepend(h('legend', title), h('div', more));
  const line = schema.type === 'boolean' && !schema.inherits
    ? [h('div.tick', input, label), ...more]
    : isGroup ? [input] : [label, ...more, h('div.beside', input, beside), below];
  return {
    name,
    title,
    path,
    section: schema.noEffect ? INERT : schema.isMain ? '' : section,
    isUnset: isEmpty(plain(initial)) && !schema.required && !schema.isMain,
    differs: initial !== undefined && !isSame(plain(initial), plain(standard)),
    field: h('div.field.setting', line, wrong),
    /** @param {string} text */
    refuse(text) {
      fill(wrong, withCode(text));
      wrong.hidden = !text;
      input.setAttribute('aria-invalid', String(Boolean(text)));
      if (text) input.focus();
    },
    /** Returns the new value, or `undefined` if it is as it was. What must be there is told, even if it is empty. */
    changed() {
      const value = read();
      const isDue = schema.required === true && initial === undefined;
      if (isSame(value, untouched) && !isDue) return undefined;
      return isWrapped(initial) ? { inherited: false, value } : value;
    },
  };
}
/** @typedef {ReturnType<typeof row>} Row */

/** @param {Row} one */
function disable(one) {
  for (const action of one.field.querySelectorAll('button')) action.remove();
  for (const input of one.field.querySelectorAll('input, select, textarea')) input.toggleAttribute('disabled', true);
}

/** Settings that matter first, and the others by section. @param {Row[]} rows @param {boolean} hasDefaults */
function arrange(rows, hasDefaults) {
  const isMany = rows.length > MANY;
  const sectionOf = (/** @type {Row} */ one) => one.section || (isMany && one.isUnset ? 'Not set' : '');
  const isFirst = (/** @type {Row} */ one) => sectionOf(one) === '' || (hasDefaults && one.differs);
  const others = rows.filter((one) => !isFirst(one));
  const names = [...new Set(others.map(sectionOf))].sort((a, b) => Number(a === INERT) - Number(b === INERT));
  const folded = names.map((name) => {
    const fields = others.filter((one) => sectionOf(one) === name).map(({ field }) => field);
    return h('details', h('summary', name), h('div.settings', fields));
  });
  const first = rows.filter(isFirst).sort((a, b) => Number(a.section !== '') - Number(b.section !== '')).map(({ field }) => field);
  if (folded[0] && !first.length) folded[0].open = true;
  const title = rows.some(({ section }) => section) ? 'Main and changed settings' : 'Set';
  return { first: h('div.settings', folded.length > 0 && first.length > 0 && h('h2', title), first), folded };
}

/**
 * @param {object} options
 * @param {import('./schema.js').Schema | null} options.schema
 * @param {any} options.object
 * @param {any} [options.template] defaults
 * @param {(object: any) => Promise<void>} options.save gets the whole object
 * @param {import('./dom.js').Child[]} [options.before] fields in front of the settings
 * @param {string} [options.button]
 * @param {boolean} [options.isReadOnly] the user may not save it
 */
export function form(options) {
  const { schema, object, template, save, before = [], button: label = 'Save', isReadOnly } = options;
  const rows = settings(schema, object, template).filter((setting) => !setting.schema.isHidden).map(row);
  const { first, folded } = arrange(rows, Boolean(template));
  if (isReadOnly) rows.forEach(disable);
  const said = h('div.said');
  const what = 'Find a setting';
  const find = h('input', { type: 'search', placeholder: what, 'aria-label': what, oninput: filter });

  function filter() {
    const wanted = find.value.trim().toLowerCase();
    for (const { title, name, field } of rows) field.hidden = !`${title} ${name}`.toLowerCase().includes(wanted);
    for (const section of folded) {
      section.hidden = !section.querySelector('.setting:not([hidden])');
      section.open = Boolean(wanted);
    }
  }

  /** @param {Event} event */
  function change(event) {
    if (event.target !== find && !isReadOnly) element.dataset.changed = '';
  }

  /** The object with all changes; `null` if one of them is wrong. */
  function changed() {
    const result = structuredClone(object ?? {});
    let isFine = true;
    for (const one of rows) {
      one.refuse('');
      try {
        const value = one.changed();
        if (value !== undefined) put(result, one.path, value);
      } catch (error) {
        isFine = false;
        show(one, /** @type {Error} */ (error).message);
      }
    }
    return isFine ? result : null;
  }

  /** @param {SubmitEvent} event */
  async function submit(event) {
    event.preventDefault();
    const result = changed();
    if (!result || isReadOnly) return;
    fill(said);
    try {
      await save(result);
      delete element.dataset.changed;
    } catch (error) {
      refuse(/** @type {Error} */ (error).message);
    }
  }

  /** @param {Row} one @param {string} text */
  function show(one, text) {
    one.field.hidden = false;
    const section = one.field.closest('details');
    if (section) section.open = true;
    one.refuse(text);
  }

  /** Puts the words of the API where they belong: they name attributes by title or name. @param {string} text */
  function refuse(text) {
    const words = text.split(/[^\w-]+/);
    const meant = rows.find(({ title }) => text.endsWith(title)) ?? rows.find(({ name }) => words.includes(name));
    if (meant) show(meant, text);
    else fill(said, message('no', withCode(text)));
  }

  function showJson() {
    const result = changed();
    if (result) switchView(element, jsonForm({ ...options, object: result }));
  }

  const element = h('form.sheet.form', { novalidate: true, oninput: change, onsubmit: submit },
    h('div.head.bar-of-form', views(0, showJson), rows.length > MANY && find, isReadOnly ? readOnly() : h('button.main', label)),
    said,
    before.length > 0 && h('div.settings', before),
    first,
    folded);
  return element;
}

const readOnly = () => h('span.badge.off', 'Read only');

/** @param {number} current index of the view that is shown @param {() => void} showOther */
function views(current, showOther) {
  const tab = (/** @type {string} */ name, /** @type {number} */ at) =>
    button(name, () => at === current || showOther(), { role: 'tab', 'aria-selected': String(at === current) });
  return h('div.tabs', { role: 'tablist', 'aria-label': 'View' }, ['Form', 'Advanced (JSON)'].map(tab));
}

/** @param {HTMLFormElement} from @param {HTMLFormElement} next */
function switchView(from, next) {
  Object.assign(next.dataset, from.dataset);
  from.replaceWith(next);
  /** @type {HTMLElement | null} */ (next.querySelector('[aria-selected=true]'))?.focus();
}

/** The whole object as JSON. @param {Parameters<typeof form>[0]} options @returns {HTMLFormElement} */
function jsonForm(options) {
  const area = h('textarea.id', { rows: 24, value: JSON.stringify(options.object, null, 2), spellcheck: 'false' });
  const said = h('div.said');
  const showForm = attempt(said, async () => switchView(element, form({ ...options, object: parsed(area.value) })));
  const save = attempt(said, () => options.save(parsed(area.value)));
  const change = () => {
    element.dataset.changed = '';
  };
  const element = h('form.sheet.form', { oninput: change, onsubmit: submitted(save) },
    h('div.head.bar-of-form', views(1, showForm), options.isReadOnly ? readOnly() : h('button.main', options.button ?? 'Save')),
    said,
    h('div.detail', options.before, field('JSON', area)));
  return element;
}

/** Whether a form holds something that is not saved. */
export const hasChanges = () => document.querySelector('form[data-changed]') !== null;
