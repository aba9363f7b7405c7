// @ts-check
// What can be set in an object: told by its JSON schema, or by the object itself where there is none.

/**
 * @typedef {object} Schema
 * @property {string} [type]
 * @property {string} [title]
 * @property {string} [description]
 * @property {string} [noEffect] reason why the server only stores it
 * @property {boolean} [inherits] whether the provider's value applies while it is `null`
 * @property {any[]} [enum]
 * @property {string} [format]
 * @property {Schema} [items]
 * @property {Record<string, Schema>} [properties]
 * @property {number} [propertyOrder]
 * @property {any} [required]
 * @property {(value: any) => import('./controls.js').Control} [control] replaces the control of its type
 * @property {boolean} [isMain] it stands first in the form, outside of its section
 * @property {boolean} [isHidden] the form leaves it as it is
 */
/**
 * @typedef {object} Setting
 * @property {string[]} path names of the members that lead to it
 * @property {Schema} schema
 * @property {any} initial
 * @property {any} standard default
 * @property {string} section title of the object that it is in
 */

/** Members that the server writes. */
const WRITTEN = new Set([
  ...['_id', '_rev', '_type', 'createdBy', 'creationDate', 'lastModifiedBy', 'lastModifiedDate'],
  ...['createTimestamp', 'modifyTimestamp', 'dn', 'universalid', 'objectClass', 'objectclass'],
]);

/** @param {any} value */
export const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value);
/** @param {any} value @returns {value is string[]} */
export const isTexts = (value) => Array.isArray(value) && value.every((one) => typeof one === 'string');
/** @param {any} value */
export const isEmpty = (value) =>
  Array.isArray(value) ? value.length === 0 : [undefined, null, '', false].includes(value);
/** @param {any} a @param {any} b */
export const isSame = (a, b) => JSON.stringify(a ?? null) === JSON.stringify(b ?? null);

/** Attributes of agents may come from their group: then the value is wrapped. @param {any} value */
export const isWrapped = (value) => isObject(value) && 'inherited' in value;
/** @param {any} value */
export const plain = (value) => (isWrapped(value) ? value.value : value);

/** @param {any} value @returns {Schema} */
function schemaOf(value) {
  if (typeof value === 'boolean') return { type: 'boolean' };
  if (typeof value === 'number') return { type: 'integer' };
  if (Array.isArray(value)) return { type: 'array', items: { type: isTexts(value) ? 'string' : 'object' } };
  return { type: isObject(value) || value === undefined ? 'object' : 'string' };
}

/** Members in the order of the schema, or else of the object. @param {Schema | null} schema @param {any} object */
function members(schema, object) {
  const told = schema
    ? Object.entries(schema.properties ?? {})
    : Object.entries(object ?? {}).map(([name, value]) => /** @type {const} */ ([name, schemaOf(value)]));
  const order = (/** @type {Schema} */ { propertyOrder = 0 }) => propertyOrder;
  return told.filter(([name]) => !WRITTEN.has(name)).sort(([, a], [, b]) => order(a) - order(b));
}

/**
 * All settings. Objects of the first level are sections.
 * @param {Schema | null} schema
 * @param {any} object
 * @param {any} template defaults
 * @returns {Setting[]}
 */
export function settings(schema, object, template) {
  return members(schema, object).flatMap(([name, own]) => {
    const [initial, standard] = [object?.[name], template?.[name]];
    if (!own.properties || isWrapped(initial)) return [{ path: [name], schema: own, initial, standard, section: '' }];
    return members(own, initial).map(([below, inner]) => ({
      path: [name, below],
      schema: inner,
      initial: initial?.[below],
      standard: standard?.[below],
      section: own.title ?? name,
    }));
  });
}

/** Sets a member of an object. @param {any} object @param {string[]} path @param {any} value */
export function put(object, [name, ...below], value) {
  if (name === undefined) return;
  if (below.length === 0) object[name] = value;
  else put(object[name] ??= {}, below, value);
}
