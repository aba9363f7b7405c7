// @ts-check
// Two versions of an object, side by side.
import { attempt, h, submitted, table } from './dom.js';
import { removed } from './effects.js';
import { isObject, isTexts, put } from './schema.js';

/** @typedef {{ path: string[], mine: any, theirs: any }} Difference */

/** @param {any} value */
const text = (value) => JSON.stringify(value) ?? '';

/**
 * Members that are not the same.
 * @param {any} mine @param {any} theirs @param {string[]} [path]
 * @returns {Difference[]}
 */
export function differences(mine, theirs, path = []) {
  if (text(mine) === text(theirs)) return [];
  if (!isObject(mine) || !isObject(theirs)) return [{ path, mine, theirs }];
  const names = [...new Set([...Object.keys(mine), ...Object.keys(theirs)])].filter((name) =>
    path.length > 0 || (!name.startsWith('_') && !/^lastModified|^modifyTimestamp/.test(name))
  );
  return names.flatMap((name) => differences(mine[name], theirs[name], [...path, name]));
}

/** @param {any} value */
function shown(value) {
  if (Array.isArray(value) && !value.length) return h('span.hint', 'an empty list');
  const written = isTexts(value) ? value.join('\n') : value ?? '';
  if (written === '') return h('span.hint', 'nothing');
  return h('span.id.lines', typeof written === 'string' ? written : JSON.stringify(written, null, 1));
}

/** The differences as a table. @param {any} before @param {any} after */
export function changes(before, after, titles = ['Before', 'After']) {
  const rows = differences(before, after).map(({ path, mine, theirs }) => [named(path), shown(mine), shown(theirs)]);
  if (!rows.length) return h('p.hint', 'Nothing differs that can be shown: secrets never are.');
  return Object.assign(table(['Attribute', ...titles], rows), { tabIndex: 0 });
}

/** The name of a member, above those of its sections. @param {string[]} path */
function named(path) {
  const names = path.filter((name) => name !== 'value');
  return [names.at(-1), names.length > 1 && h('div.hint', names.slice(0, -1).join(' › '))];
}

/** Lists whose order has no meaning, by name. */
const SETS = /^(uniqueMember|subgroups|members|owners|access|introspectors|hosts|tests|clients|scopes|defaultScopes|redirectionUris|grantTypes)$/;

/** Shows a list, and marks how it differs from `base`. @param {any[]} list @param {any[]} base @param {boolean} isOrdered */
function marked(list, base, isOrdered) {
  const added = removed(list, base);
  const gone = removed(base, list);
  const line = (/** @type {any} */ entry, /** @type {string | false} */ mark) =>
    h('div', mark && [h('span.badge.warn', mark), ' '], h('span.id', typeof entry === 'string' ? entry : text(entry).replaceAll(',"', ', "')));

  // An entry has moved if its position among the entries of both lists is another.
  const [kept, former] = [removed(list, added), removed(base, gone)];
  const markOf = (/** @type {any} */ entry) =>
    (added.includes(entry) ? 'Added' : removed([entry], [former[kept.indexOf(entry)]]).length > 0 && 'Moved');

  const lines = [...(isOrdered ? list : added).map((entry) => line(entry, markOf(entry))), ...gone.map((entry) => line(entry, 'Removed'))];
  return h('div', lines.length > 0 ? lines : h('span.hint', 'No change'));
}

/**
 * Applies my additions and removals to their list. The result is doubtful if one side may have edited an entry that the
 * other has edited or removed.
 * @param {any[]} base @param {any[]} mine @param {any[]} theirs
 */
function mergeSets(base, mine, theirs) {
  const added = removed(removed(mine, base), theirs);
  const gone = removed(base, mine);

  // A scope of a client has its description after a bar.
  const isEditable = (/** @type {any} */ entry) => isObject(entry) || String(entry).includes('|');
  const hasAdditions = added.length > 0 || removed(removed(theirs, base), mine).length > 0;

  return { merged: [...removed(theirs, gone), ...added], isDoubtful: hasAdditions && removed(gone, theirs).some(isEditable) };
}

/** One difference as a row of choices. @param {Difference} difference @param {any} base */
function row({ path, mine, theirs }, base) {
  // Wrapped values are shown like others.
  const names = path.filter((name) => name !== 'value');
  const [label, name = ''] = [names.join(' '), names.at(-1)];
  const isSecret = /password|secret|^bearerToken$/i.test(name);

  const original = path.reduce((value, member) => value?.[member], base);
  const isChanged = text(mine) !== text(original);

  // As JSON, the entries of a form have no undefined members.
  const [before, own, other] = [original, mine, theirs].map((value) => JSON.parse(text(value ?? [])));
  const isList = [before, own, other].every(Array.isArray) && [mine, theirs].some(Array.isArray);
  const isSet = isList && SETS.test(name);
  const isContested = isList && isChanged && text(theirs) !== text(original);

  /** @param {string} whose @param {boolean} checked @param {any} value @param {import('./dom.js').Child} content */
  const option = (whose, checked, value, content) => {
    const input = h('input', { type: 'radio', name: label, checked, required: true, 'aria-label': `${label}: ${whose}` });
    return { input, value, element: h('label.tick', input, isSecret ? h('span.hint', 'a secret') : content) };
  };
  const options = [
    option('yours', isChanged && !isContested, mine, isList ? marked(own, before, !isSet) : shown(mine)),
    option('theirs', !isChanged, theirs, isList ? marked(other, before, !isSet) : shown(theirs)),
  ];
  const cells = options.map(({ element }) => element);

  const sets = isContested && isSet && mergeSets(before, own, other);
  const both = sets && option('both', !sets.isDoubtful, sets.merged, h('span', 'Keep the changes of both'));
  if (both) options.push(both);

  const isOpen = !options.some(({ input }) => input.checked);
  const title = [...named(path), both && both.element, isOpen && h('div.mark.warn', 'You both changed it. Choose one.')];
  return { path, chosen: () => options.find(({ input }) => input.checked)?.value, cells: [title, ...cells] };
}

/**
 * Lets somebody choose between both versions, member by member. What only one side changed is chosen already, and
 * so are the changes of both to a list without order.
 * @param {any} base what both started from
 * @param {any} mine
 * @param {any} theirs
 * @param {(merged: any) => Promise<void>} save
 */
export function choose(base, mine, theirs, save) {
  const rows = differences(mine, theirs).map((difference) => row(difference, base));
  const said = h('div');
  const merge = attempt(said, () => {
    const merged = structuredClone(theirs);
    for (const one of rows) put(merged, one.path, one.chosen());
    return save(merged);
  });
  const why = 'Somebody changed this while you were editing it. Here are both versions: choose, and save.';
  // It counts as a form with changes, so nobody leaves it by mistake.
  const attributes = { 'aria-label': 'Both versions', 'data-changed': '', tabindex: -1, onsubmit: submitted(merge) };
  return h('form.sheet.versions', attributes,
    h('div.message.warn', { role: 'alert' }, why),
    table(['Attribute', 'Yours', 'Theirs'], rows.map(({ cells }) => cells)),
    said,
    h('div.listfoot', h('button.main', 'Save this choice')));
}
