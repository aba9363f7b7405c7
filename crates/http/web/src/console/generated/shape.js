// @ts-check
// What the API says about an object before it is written.
import { described } from '../catalogue.js';
import { STARTS } from './starts.js';

/** @typedef {import('../schema.js').Schema} Schema */

/** Collections whose forms have their own labels and controls.
 * @type {Record<string, (schema: Schema) => Promise<Schema>>} */
const FORMS = {
  'applications': async () => (await import('../forms/policies.js')).policySet(),
  'policies': async () => (await import('../forms/policies.js')).policy(),
  'resourcetypes': async () => (await import('../forms/policies.js')).resourceType(),
  'groups': async (schema) => (await import('../forms/group.js')).group(schema),
  'global-config/realms': async () => (await import('../forms/realm.js')).realm(),
  'realm-config/authentication': async (schema) => (await import('../forms/settings.js')).authentication(schema),
  'realm-config/agents/OAuth2Client': async (schema) => (await import('../forms/settings.js')).client(schema),
};

/** Schema and defaults, where a collection has them. @param {import('../catalogue.js').Kind} kind */
export async function shape(kind) {
  const adapt = FORMS[kind.name];
  if (kind.name in STARTS) return { schema: await adapt?.({}) ?? null, template: null };
  const ask = (/** @type {string} */ action) => (kind.hasActions || adapt ? described(kind, action) : null);
  // For agents and services, only the action has help texts and effects.
  const asks = adapt || !kind.schema || /\/(agents|services)\//.test(kind.name);
  const [told, template] = await Promise.all([asks ? ask('schema') : null, ask('template')]);
  const schema = told ?? kind.schema;
  return { schema: adapt && schema ? await adapt(schema) : schema, template };
}
