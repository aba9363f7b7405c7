// @ts-check
// What the API says about an object before and after it is written.
import { described } from '../catalogue.js';
import { h } from '../dom.js';
import { inWords } from '../people/groups.js';
import { STARTS } from './starts.js';

/** Schema and defaults, where a collection has them. @param {import('../catalogue.js').Kind} kind */
export async function shape(kind) {
  if (kind.name in STARTS) return { schema: null, template: null };
  const ask = (/** @type {string} */ action) => (kind.hasActions ? described(kind, action) : null);
  // For agents and services, only the action has help texts and effects.
  const asks = !kind.schema || /\/(agents|services)\//.test(kind.name);
  const [told, template] = await Promise.all([asks ? ask('schema') : null, ask('template')]);
  const schema = told ?? kind.schema;
  return { schema: kind.name === 'groups' && schema ? inWords(schema) : schema, template };
}

/** What a change does not do here: the API tells it in headers (RFC 7234, section 5.5). @param {Headers} headers */
export function warnings(headers) {
  const told = (headers.get('Warning') ?? '').matchAll(/"((?:[^"\\]|\\.)*)"/g);
  const texts = [...told].map(([, text = '']) => text.replace(/\\(.)/g, '$1'));
  return texts.length > 0 && h('ul', texts.map((text) => h('li', text)));
}
