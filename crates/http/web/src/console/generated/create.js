// @ts-check
// The form for a new object of any collection.
import { go, to } from '../address.js';
import { ask, path, query } from '../api.js';
import { describe, screenOf } from '../catalogue.js';
import { field, h, link } from '../dom.js';
import { readDefaults } from '../files.js';
import { form } from '../form.js';
import { createRealm } from '../forms/realm.js';
import { notice } from '../notice.js';
import { shape } from './shape.js';
import { STARTS } from './starts.js';

/** Without schema and defaults, another object shows what belongs into one. @param {string} name */
async function example(name) {
  const page = await query(name, { size: 1 }).catch(() => null);
  return Object.fromEntries(Object.entries(page?.result[0] ?? {}).filter(([member]) => !member.startsWith('_')));
}

/** Returns the noun for one object, such as `policy` for `Policies`. @param {string} title of its collection */
const singular = (title) => title.replace(/ies$/, 'y').replace(/(?<!s)s$/, '').replace(/^[A-Z](?=[^A-Z]*$)/, (first) => first.toLowerCase());

/** @param {...string} parts @returns {Promise<import('../main.js').Screen>} */
export async function create(...parts) {
  const name = parts.join('/');
  const kind = await describe(name);
  const { version } = kind;
  const told = await shape(kind);
  const isRealm = name === 'global-config/realms';
  const start = STARTS[name] ?? told.template ?? (told.schema ? {} : await example(name));
  const object = isRealm ? { ...start, ...(await readDefaults()).realmDefaults } : start;
  // These have a name of their own, and get their id from the server.
  const isNamed = 'name' in (STARTS[name] ?? {});
  const id = h('input', { autocomplete: 'off', spellcheck: 'false' });

  /** @param {string} chosen @param {any} content */
  const send = (chosen, content) => {
    if (isNamed) return ask(path(name), { query: { _action: 'create' }, body: content, version });
    const body = 'username' in content ? { ...content, username: chosen } : content;
    return ask(path(name, chosen), { method: 'PUT', body, isNew: true, version });
  };
  /** @param {string} chosen @param {any} content */
  const createObject = async (chosen, content) => {
    const { data } = await send(chosen, content);
    return { address: screenOf(name, data._id || chosen), details: null };
  };
  /** @param {any} content */
  const save = async (content) => {
    const chosen = isNamed ? content.name : id.value.trim();
    if (!chosen) throw new Error('It needs a name.');

    const { address, details } = await (isRealm ? createRealm(content, version) : createObject(chosen, content));
    document.querySelector('form[data-changed]')?.removeAttribute('data-changed');

    notice(`${chosen} is created. `, details);
    go(address);
  };

  const body = form({ ...told, object, save, button: 'Create', before: isNamed ? [] : [field('Name', id)] });
  return { title: `New ${singular(kind.title)}`, above: link(kind.title, to(['list', ...parts])), content: [body] };
}
