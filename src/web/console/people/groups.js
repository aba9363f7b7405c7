// @ts-check
// What a group lets its members do, in words: the schema has the names of privileges only.

/** The first ones are given most often. @type {Record<string, string>} */
const PRIVILEGES = {
  RealmAdmin: 'Administer everything in the realm',
  PolicyAdmin: 'Manage APIs, policies, policy sets and resource types',
  AgentAdmin: 'Manage clients and agents',
  EntitlementRestAccess: 'Ask for decisions of policies',
  PrivilegeRestAccess: 'Change policies',
  PrivilegeRestReadAccess: 'See policies',
  ApplicationModifyAccess: 'Change policy sets',
  ApplicationReadAccess: 'See policy sets',
  ResourceTypeModifyAccess: 'Change resource types',
  ResourceTypeReadAccess: 'See resource types',
  RealmReadAccess: 'See realms',
  SessionPropertyModifyAccess: 'See and change properties of others’ sessions',
};

/** @param {import('../schema.js').Schema} schema of groups @returns {import('../schema.js').Schema} */
export function inWords(schema) {
  const { members, privileges, ...others } = schema.properties ?? {};
  const names = Object.keys(PRIVILEGES);
  const told = Object.entries(privileges?.properties ?? {}).map(([name, own]) => {
    const at = names.indexOf(name);
    return [name, { ...own, title: PRIVILEGES[name], propertyOrder: at < 0 ? names.length : at }];
  });
  const member = { ...members?.properties?.uniqueMember, title: 'Members', description: 'User names, one a line' };
  return {
    ...schema,
    properties: {
      members: { title: 'Members', properties: { uniqueMember: member } },
      privileges: { title: 'Members may', properties: Object.fromEntries(told) },
      ...others,
    },
  };
}
