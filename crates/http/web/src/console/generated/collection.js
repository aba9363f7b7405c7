// @ts-check
// The list of any collection.
import { to } from '../address.js';
import { act } from '../api.js';
import { addressOf, describe, search, words } from '../catalogue.js';
import { h, link, moment } from '../dom.js';
import { list } from '../list.js';
import { mayWrite } from '../rights.js';
import { isTexts } from '../schema.js';

/** @typedef {import('../catalogue.js').Kind} Kind */

/** Members that tell little in a list. */
const QUIET = new Set([
  ...['name', 'username', 'uuid', 'uid', 'cn', 'dn', 'universalid', 'objectclass', 'objectClass', 'realm', 'script'],
  ...['createdBy', 'lastModifiedBy', 'creationDate', 'createTimestamp', 'modifyTimestamp', 'default'],
  ...['resourceTypeUuid', 'resourceTypeUuids'],
]);

/** @param {any} value */
function short(value) {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  if (Array.isArray(value)) {
    return value.slice(0, 3).join(', ') + (value.length > 3 ? ` and ${value.length - 3} more` : '');
  }
  return /^\d{13}$|^\d{4}-\d\d-\d\dT/.test(String(value)) ? moment(value) : String(value).slice(0, 120);
}

/** AM writes "null" where nothing is written. @param {any} value */
const isShort = (value) =>
  (['string', 'boolean', 'number'].includes(typeof value) && !['', 'null'].includes(value)) || isTexts(value);

/** The name, the type, and up to three members that tell the objects apart. @param {Kind} kind @param {any[]} rows */
function columns(kind, rows) {
  const tells = (/** @type {string} */ name) => rows.some((row) => isShort(row[name]) && short(row[name]) !== '');
  const names = [...new Set(rows.flatMap(Object.keys))].filter((name) => !name.startsWith('_') && !QUIET.has(name));
  const types = new Set(rows.map((row) => row._type?._id).filter(Boolean));
  return [
    { title: 'Name', cell: (/** @type {any} */ row) => {
      const address = addressOf(kind, row);
      const name = row.name ?? row.displayName ?? row._id;
      return [address ? link(name, address) : String(name), name !== row._id && !kind.name.endsWith('/realms') && h('div.hint.id', row._id)];
    } },
    ...(types.size > 1 || kind.name.endsWith('nodes')
      ? [{ title: 'Type', cell: (/** @type {any} */ row) => row._type?.name ?? '' }]
      : []),
    ...names.filter(tells).slice(0, 3).map((name) => (
      { title: words(name), cell: (/** @type {any} */ row) => (isShort(row[name]) ? short(row[name]) : '') }
    )),
  ];
}

/** @param {string[]} parts @returns {Promise<import('../main.js').Screen>} */
export async function collection(...parts) {
  const name = parts.join('/');
  const kind = await describe(name);
  const rows = list({
    title: kind.title,
    hint: 'Filter by name, or: name co "a"',
    columns: (found) => columns(kind, found),
    load: (text, from) => search(name, text, { from, version: kind.version }),
  });
  // Services are not created under a name of one's own: there is one of each type.
  const types = name.endsWith('/services') && mayWrite(name)
    ? (await act(name, 'getCreatableTypes', {}, { version: kind.version }).catch(() => null))?.result
    : null;
  const missing = types?.length > 0
    && h('section.sheet.detail', h('h2', 'Not set up here'),
      h('ul.links',
        types.map((/** @type {any} */ type) => h('li', link(type.name, to(['settings', ...parts, type._id]))))));
  return {
    title: kind.title,
    actions: kind.isCreatable && !types && mayWrite(name) ? [link('New', to(['new', ...parts]), 'button main')] : [],
    content: [rows.element, missing],
  };
}
