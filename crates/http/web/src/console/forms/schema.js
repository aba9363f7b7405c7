// @ts-check
// Builders for the schemas of forms that have their own labels and controls.

/** @typedef {import('../schema.js').Schema} Schema */

/** @type {Schema} */
export const LINES = { type: 'array' };

/** A form with these settings, in this order. @param {Record<string, [string, Schema?]>} settings title and schema */
export const schemaOf = (settings) => ({
  properties: Object.fromEntries(
    Object.entries(settings).map(([name, [title, more]]) => [name, { type: 'string', title, isMain: true, ...more }]),
  ),
});

/**
 * Changes settings in the sections of a schema from the server.
 * @param {Schema} schema @param {(name: string, setting: Schema) => Schema | undefined} change
 */
export function amended(schema, change) {
  for (const section of Object.values(schema.properties ?? {})) {
    for (const [name, one] of Object.entries(section.properties ?? {})) Object.assign(one, change(name, one));
  }
  return schema;
}
