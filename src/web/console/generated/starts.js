// @ts-check
// Collections without a schema: a new object starts from these members, and they stand first in the form.
// `undefined` is an object that may be left out.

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
  policies: {
    name: '',
    description: '',
    active: true,
    applicationName: '',
    resourceTypeUuid: '',
    resources: [],
    actionValues: { GET: true },
    subject: { type: 'AuthenticatedUsers' },
    condition: undefined,
  },
};

/** @param {string} name of the collection @param {any} object */
export function inOrder(name, object) {
  const start = STARTS[name] ?? {};
  const first = Object.keys(start).filter((member) => member in object || start[member] === undefined);
  return { ...Object.fromEntries(first.map((member) => [member, object[member]])), ...object };
}
