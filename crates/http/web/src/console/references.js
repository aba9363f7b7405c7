// @ts-check
// Settings that hold the ID of another object, which is chosen by its name.
import { query } from './api.js';
import { maySearch, screenOf } from './catalogue.js';
import { oneOf } from './controls.js';
import { fill, h, link } from './dom.js';

export const TREES = 'realm-config/authentication/authenticationtrees/trees';

/**
 * Names of settings, the collections of their values, and the contexts of the scripts that fit.
 * @type {[RegExp, string[], RegExp?][]}
 */
const REFERENCES = [
  [/^scopesPolicySet$/, ['applications']],
  [/^agentgroup$/, ['realm-config/agents/groups/OAuth2Client']],
  [/^(tree|defaultTree)$/, [TREES]],
  [/^(orgConfig|adminAuthModule|authenticateToService)$/, [TREES, 'realm-config/authentication/chains']],
  [/MayActScript$/, ['scripts'], /MAY_ACT/],
  [/ModificationScript$/, ['scripts'], /MODIFICATION/],
  [/DataProviderScript$/, ['scripts'], /DATA_PROVIDER/],
  [/^evaluateScopeScript$/, ['scripts'], /EVALUATE_SCOPE/],
  [/^validateScopeScript$/, ['scripts'], /VALIDATE_SCOPE/],
  [/^oidcClaimsScript$/, ['scripts'], /OIDC_CLAIMS/],
  [/^scriptId$/, ['scripts'], /POLICY_CONDITION/],
  [/^script$/, ['scripts'], /NODE|SOCIAL/],
];

/** Returns the objects of a collection; none without the privilege to list them. @param {string} collection */
export const objectsOf = async (collection, fields = '') =>
  (maySearch(collection) ? query(collection, { size: 1000, fields }).then(({ result }) => result, () => []) : []);

/**
 * Returns the control of a setting that refers to another object, or `null` for other settings.
 * @param {string} name @param {any} value
 * @returns {import('./controls.js').Control | null}
 */
export function reference(name, value) {
  const [, collections, contexts] = REFERENCES.find(([names]) => names.test(name)) ?? [];
  // In a custom node type, `script` is the source itself. Each type of agent has its own groups.
  if (!collections || /\/node-designer\/|\/agents\/(?!(groups\/)?OAuth2Client)/.test(location.pathname)) return null;
  const none = value === '[Empty]' || name.endsWith('Script') ? '[Empty]' : '';
  const { input, read } = oneOf({ [none]: '(none)' })(value);
  const beside = h('span.hint');
  const showLink = () => {
    const address = input.selectedOptions[0]?.dataset.address;
    fill(beside, address && link('Open', address));
  };
  collections.forEach(async (collection) => {
    for (const { _id, name: title, context } of await objectsOf(collection, '_id,name,context')) {
      const known = [...input.options].find((option) => option.value === _id);
      if (!known && contexts?.test(context) === false) continue;
      const option = known ?? input.appendChild(new Option('', _id));
      option.text = title ?? _id;
      option.dataset.address = screenOf(collection, _id);
    }
    showLink();
  });
  input.addEventListener('change', showLink);
  return { input, read, beside };
}
