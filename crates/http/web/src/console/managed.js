// @ts-check
// Objects that `quorate apply` has written. The next apply undoes a change that is made only here.
import { CONTEXT, realm } from './address.js';

/** Kinds of objects in files, by collection. @type {Record<string, string>} */
const KINDS = {
  'apis': 'apis',
  'teams': 'teams',
  'workload-issuers': 'workloadIssuers',
  'realm-config/agents/OAuth2Client': 'application/OAuth2Client',
  'realm-config/authentication/authenticationtrees/trees': 'trees',
  'policies': 'policy',
  'applications': 'policyset',
  'resourcetypes': 'resourcetype',
  'scripts': 'script',
  'groups': 'userGroup',
};

/**
 * Returns the source that manages the object at a REST path, in words; `null` if there is none, or if the user may not know.
 * @param {string} place
 */
export async function sourceOf(place) {
  const [, root = '', collection = '', id = ''] = /^(\/json(?:\/realms\/[^/]+)+)\/(.+)\/([^/]+)$/.exec(place) ?? [];
  const [kind, name] = [KINDS[collection], decodeURIComponent(id)];
  if (!kind) return null;
  const response = await fetch(`${CONTEXT}${root}/realm-config/applied`).catch(() => null);
  const { objects = {}, sources = {} } = (response?.ok && (await response.json()).last) || {};
  const has = (/** @type {Record<string, string[]>} */ ids) => ids[kind]?.some((one) => [name, name.toLowerCase()].includes(one));
  const source = Object.keys(sources).find((one) => has(sources[one]));
  return source ? `the source ${source}` : has(objects) ? `the files of realm ${realm()}` : null;
}
