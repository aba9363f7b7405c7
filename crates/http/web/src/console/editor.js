// @ts-check
// Creates or changes a named object with a hand-made form, and shows each error at the field that it names.
import { go } from './address.js';
import { ask, path, Refused } from './api.js';
import { screenOf } from './catalogue.js';
import { fill, freshId, h, problem, submitted, withCode } from './dom.js';
import { idInput, members, text } from './fields.js';
import { notice } from './notice.js';
import { mayWrite } from './rights.js';
import { saver } from './save.js';

/**
 * Returns the innermost field that an error names.
 * @param {string} error @param {import('./fields.js').Places} places
 */
function placeOf(error, places) {
  const start = error.replace(/^(Invalid|Not allowed) /, '').replace(/^_id:/, 'name:');
  const isNamed = (/** @type {string} */ name) => name && [...':.['].some((end) => start.startsWith(name + end));
  const [innermost] = [...places].filter(([name]) => isNamed(name)).sort(([a], [b]) => b.length - a.length);
  return innermost?.[1];
}

/** Shows an error at a field. Returns a function that removes it. @param {HTMLElement} place @param {string} error */
function mark(place, error) {
  const note = place.appendChild(h('span.wrong', { id: freshId(), role: 'alert' }, withCode(error)));
  const control = /** @type {HTMLElement | null} */ (place.querySelector('input, textarea, select, button'));
  const hint = control?.getAttribute('aria-describedby') ?? '';
  control?.setAttribute('aria-describedby', `${note.id} ${hint}`);
  control?.setAttribute('aria-invalid', 'true');
  place.closest('details')?.setAttribute('open', '');
  control?.focus();
  note.scrollIntoView({ block: 'center' });
  return () => {
    note.remove();
    control?.setAttribute('aria-describedby', hint);
    control?.removeAttribute('aria-invalid');
  };
}

/**
 * Shows an error at the field that it names. Returns a function that removes it; `undefined` if it names no field.
 * @param {string} error @param {import('./fields.js').Places} places
 */
export function markError(error, places) {
  const place = placeOf(error, places);
  return place && mark(place, error);
}

/**
 * @param {string} collection
 * @param {any} stored `null` for a new object
 * @param {string} nameHint
 * @param {Record<string, import('./fields.js').Part>} parts by member; other members of `stored` are kept
 * @param {(id: string, typed: any, create: (body: unknown) => Promise<any>) => Promise<unknown>} [around] does more when
 *   a new object is created
 */
export function editor(collection, stored, nameHint, parts, around = (_, typed, create) => create(typed)) {
  const name = text('Name', idInput(), nameHint);
  const fields = members('div.stack', parts);
  const initial = fields.read('', new Map());
  const said = h('div');
  let unmark = () => {};

  /** @param {string} id @param {import('./api.js').Request} request */
  async function write(id, request) {
    const { data } = await ask(path(collection, id), { method: 'PUT', ...request });
    notice(`${data._id} is saved.`);
    return data;
  }

  /** @param {string} id */
  function leave(id) {
    fill(place);
    go(screenOf(collection, id));
  }

  /** @param {string | undefined} id @param {unknown} typed */
  async function create(id, typed) {
    // Browsers remove dot segments from a URL.
    if (!id || /^\.+$/.test(id)) throw new Error('Invalid name: enter a name with letters or digits.');

    await around(id, typed, (body) => write(id, { body, isNew: true }).catch((error) => {
      throw error instanceof Refused && error.status === 412 ? new Error(`Invalid name: ${id} exists already.`) : error;
    }));
    leave(id);
  }

  async function submit() {
    unmark();
    fill(said);
    const places = new Map();
    try {
      const typed = fields.read('', places);
      if (!stored) return await create(name.read('name', places), typed);
      // Unchanged members stay exactly as stored, so that a conflict does not count them as this user's changes.
      const changes = Object.entries(typed).filter(([member, value]) =>
        JSON.stringify(value) !== JSON.stringify(initial[member]));
      await update({ ...stored, ...Object.fromEntries(changes) }, stored);
    } catch (error) {
      const marked = markError(/** @type {Error} */ (error).message, places);
      if (marked) unmark = marked;
      else fill(said, problem(error));
    }
  }

  const mayEdit = !stored || mayWrite(collection, stored._id);
  const change = () => {
    form.dataset.changed = '';
  };
  const form = h('form.sheet.detail.wide', { novalidate: true, oninput: change, onsubmit: submitted(submit) },
    !stored && name.element,
    fields.element,
    h('div.stack.bottom', said, h('div', mayEdit && h('button.main', stored ? 'Save' : 'Create'))));
  const place = h('div', form);
  const update = saver(place, async () => (await ask(path(collection, stored._id))).data,
    (body, revision) => write(stored._id, { body, revision }).then(() => leave(stored._id)));
  return place;
}
