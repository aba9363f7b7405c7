// @ts-check
// Adds a shipped journey to the realm.
import { go, to } from '../address.js';
import { ask, noneIf, path } from '../api.js';
import { attempt, button, field, h, select } from '../dom.js';
import { notice } from '../notice.js';
import { TREES } from '../references.js';

/** @type {[string, string][]} */
const TEMPLATES = [
  ['PasswordAndCode', 'Password and authenticator app'],
  ['Passkey', 'Passkey, or else password'],
  ['ForgottenPassword', 'Password reset by email'],
  ['Registration', 'Self-registration by email'],
  ['IdentityProviders', 'Password, or an identity provider'],
];

/** Adds a shipped journey, and returns it. @param {string} name */
async function copy(name) {
  const shipped = (await ask(path('realm-config/authentication/templates'))).data.trees[name];
  if (!shipped) throw new Error(`There is no journey ${name}.`);
  const { innerNodes, nodes, tree } = shipped;
  for (const body of Object.values({ ...innerNodes, ...nodes })) {
    await ask(path(TREES.replace(/trees$/, `nodes/${body._type._id}`), body._id), { method: 'PUT', body });
  }
  await ask(path(TREES, name), { method: 'PUT', body: tree, isNew: true });
  return tree;
}

/** Enables or disables a journey. To enable it, a shipped one is added if necessary. @param {string} name @param {boolean} enabled */
export async function ensureJourney(name, enabled) {
  const tree = (await ask(path(TREES, name)).catch(noneIf(404)))?.data;
  if (!tree && enabled) await copy(name);
  if (tree && tree.enabled !== enabled) await ask(path(TREES, name), { method: 'PUT', body: { ...tree, enabled }, revision: tree._rev });
}

/** @param {string} name */
async function install(name) {
  if (await ask(path(TREES, name)).catch(noneIf(404))) throw new Error(`There is already a journey ${name}.`);
  const tree = await copy(name);
  notice(`${name} is created.`, JSON.stringify(tree).includes('EmailSuspend') && ' It needs the email service.');
  go(to(['journeys', name]));
}

export function templates() {
  const [choice, said] = [select('', TEMPLATES), h('div')];
  const add = button('Add to the realm', attempt(said, () => install(choice.value)));
  return h('div.sheet.ask', field('Ready-made journey', choice), add, said);
}
