// @ts-check
// Workload issuers: platforms whose tokens authenticate clients.
import { to } from './address.js';
import { ask, path } from './api.js';
import { historyLink } from './audit/history.js';
import { search } from './catalogue.js';
import { CLIENTS } from './clients/settings.js';
import { deleting } from './delete.js';
import { button, h, link, tags } from './dom.js';
import { editor } from './editor.js';
import { idInput, members, pairs, picker, rows, text } from './fields.js';
import { list } from './list.js';

/** @typedef {{ client: string, claims: Record<string, unknown> }} Binding */

const ISSUERS = 'workload-issuers';
const above = () => link('Workload issuers', to([ISSUERS]));

/** @param {Binding} [binding] */
const bindingRow = (binding) => members('div.stack', {
  client: text('Client', picker(CLIENTS, binding?.client)),
  claims: pairs({ title: 'Required claims', noun: 'Claim', valueLabel: 'Value' }, binding?.claims ?? { sub: '' }),
});

/** @param {any} stored `null` for a new issuer */
function form(stored) {
  const area = (/** @type {unknown} */ value = '') =>
    h('textarea.id', { value: typeof value === 'string' ? value : JSON.stringify(value), spellcheck: 'false' });
  const hint = 'A token authenticates the client if all claims match exactly. Name a nested claim by its JSON pointer, '
    + 'such as /kubernetes.io/namespace.';
  return editor(ISSUERS, stored, 'Such as kubernetes', {
    issuer: text('Issuer', idInput(stored?.issuer), 'The claim iss of its tokens'),
    jwksUri: text('JWKS URI', idInput(stored?.jwksUri), 'Optional. By default, the keys are found by discovery.'),
    jwkSet: text('JWK set', area(stored?.jwkSet), 'Optional. Paste the public keys if they cannot be fetched.'),
    ca: text('CA certificates', area(stored?.ca), 'Optional. In PEM, if the issuer uses a private CA.'),
    clients: rows({ title: 'Bindings', noun: 'Binding', hint }, stored?.clients ?? [], bindingRow),
  });
}

/** @returns {import('./main.js').Screen} */
export const newIssuer = () => ({ title: 'New workload issuer', hint: above(), content: [form(null)] });

/** @param {string} [name] @returns {Promise<import('./main.js').Screen>} */
export async function issuers(name) {
  if (name !== undefined) {
    const { data } = await ask(path(ISSUERS, name));
    const around = h('div');
    const remove = button('Delete', () => deleting(ISSUERS, name, data, { above: to([ISSUERS]), around }));
    const actions = [historyLink(ISSUERS, name), remove];
    return { title: name, isName: true, hint: above(), actions, content: [around, form(data)] };
  }
  const all = list({
    title: 'Workload issuers',
    hint: 'Filter by name',
    empty: 'No workload issuer yet.',
    load: (wanted) => search(ISSUERS, wanted),
    columns: [
      { title: 'Name', cell: ({ _id }) => link(_id, to([ISSUERS, _id]), 'id') },
      { title: 'Issuer', cell: ({ issuer }) => h('span.id', issuer) },
      { title: 'Clients', cell: ({ clients }) => tags(clients.map((/** @type {Binding} */ { client }) => client)) },
    ],
  });
  return {
    title: 'Workload issuers',
    hint: 'Services authenticate with a token from Kubernetes, GitHub Actions or SPIFFE, and need no secret.',
    actions: [link('New workload issuer', to(['new-workload-issuer']), 'button main')],
    content: [all.element],
  };
}
