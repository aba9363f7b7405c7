// @ts-check
// Adds a shipped journey to the realm.
import { go, to } from '../address.js';
import { ask, noneIf, path } from '../api.js';
import { attempt, button, field, h, select } from '../dom.js';
import { notice } from '../notice.js';
import { TREES } from '../references.js';

/** @type {[string, string][]} */
const TEMPLATES = [
  ['mfa/PasswordAndCode', 'Password and authenticator app'],
  ['mfa/Passkey', 'Passkey, or else password'],
  ['self-service/ForgottenPassword', 'Password reset by email'],
  ['self-service/Registration', 'Self-registration by email'],
];

/** @param {string} template */
async function install(template) {
  const [file, name = ''] = template.split('/');
  if (await ask(path(TREES, name)).catch(noneIf(404))) throw new Error(`There is already a journey ${name}.`);
  const { innerNodes, nodes, tree } = (await (await fetch(new URL(`${file}.json`, import.meta.url))).json()).trees[name];
  for (const body of Object.values({ ...innerNodes, ...nodes })) {
    await ask(path(TREES.replace(/trees$/, `nodes/${body._type._id}`), body._id), { method: 'PUT', body });
  }
  await ask(path(TREES, name), { method: 'PUT', body: tree, isNew: true });
  notice(`${name} is created.`, file === 'self-service' && ' It needs the email service.');
  go(to(['journeys', name]));
}

export function templates() {
  const [choice, said] = [select('', TEMPLATES), h('div')];
  const add = button('Add to the realm', attempt(said, () => install(choice.value)));
  return h('div.sheet.ask', field('Ready-made journey', choice), add, said);
}
