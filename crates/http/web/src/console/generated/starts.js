// @ts-check
// Collections without a schema: a new object starts from these members, and they stand first in the form.

/** @type {Record<string, Record<string, any>>} */
export const STARTS = {
  'realm-config/environment/secrets': { valueBase64: '', description: '' },
  'realm-config/environment/variables': { valueBase64: '', description: '', expressionType: 'string' },
  resourcetypes: { name: '', description: '', patterns: ['*://*:*/*'], actions: { GET: true } },
  applications: {
    name: '',
    description: '',
    applicationType: 'iPlanetAMWebAgentService',
    entitlementCombiner: 'DenyOverride',
    resourceTypeUuids: [],
    subjects: [],
    conditions: [],
  },
  policies: { name: '', active: true, resources: [], subject: { type: 'JwtClaim', claimName: 'subject' } },
  'global-config/realms': { name: '', parentPath: '/', aliases: [], active: true },
};

/** @param {string} name of the collection @param {any} object */
export function inOrder(name, object) {
  const first = Object.keys(STARTS[name] ?? {}).filter((member) => member in object);
  return { ...Object.fromEntries(first.map((member) => [member, object[member]])), ...object };
}
