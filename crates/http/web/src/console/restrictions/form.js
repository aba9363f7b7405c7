// @ts-check
// The dialog that creates a restriction.
import { refresh } from '../address.js';
import { ask, noneIf, path, Refused } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { formDialog } from '../dialog.js';
import { button, field, h, select } from '../dom.js';
import { idInput, members, optionalList, part, picker, rows, text } from '../fields.js';
import { notice } from '../notice.js';
import { may } from '../rights.js';

/** What the dialog starts with. @typedef {{ client?: string, api?: string }} Target */

const MAX_NAME_LENGTH = 128;

/** Returns the name that `quorate api withdraw --restrict` gives. @param {Target} target */
const suggestedName = ({ client, api }) =>
  client && ['withdraw', api, client].filter(Boolean).join('-').toLowerCase().replace(/[^\w.-]/g, '-').slice(0, MAX_NAME_LENGTH);

/** @param {string} noun @param {string} collection @param {string} [first] */
const nameRows = (noun, collection, first = '') =>
  rows({ title: `${noun}s`, noun }, [first], (name) => text(noun, picker(collection, name)));

function routeRow() {
  const methods = idInput('', { placeholder: 'all' });

  return members('div.cells', {
    methods: part(field('Methods', methods), () => methods.value.match(/[^\s,]+/g) ?? undefined),
    path: text('Path', idInput('', { placeholder: '/refunds/*' })),
  });
}

/** @param {Target} target */
function fields(target) {
  const { client, api } = target;
  const kind = select('clients', [['clients', 'All scopes, to some clients and all their users'], ['routes', 'Some routes, to everybody']]);
  const clients = nameRows('Client', CLIENTS, client);
  const routes = rows({ title: 'Routes', noun: 'Route', hint: 'Without the base path' }, [null], routeRow);

  const update = () => {
    clients.element.hidden = kind.value !== 'clients';
    routes.element.hidden = kind.value !== 'routes';
  };
  update();
  kind.addEventListener('change', update);

  return members('div.cells', {
    name: text('Name', idInput(suggestedName(target), { placeholder: 'incident-42' }), 'Denied callers see it.'),
    reason: text('Reason', h('input'), 'Owners see it too.'),
    expires: text('Expires', idInput('', { placeholder: 'never, or 2027-03-31' })),
    kind: part(h('div.optional', field('Deny', kind)), () => undefined),
    clients,
    routes,
    apis: optionalList('Applies to', ['All APIs', 'Only these APIs'], client && !api ? undefined : [], nameRows('API', 'apis', api)),
  });
}

/** @param {{ name?: string }} typed */
async function create({ name, ...body }) {
  // Browsers remove dot segments from a URL.
  if (!name || /^\.+$/.test(name)) throw new Error('Invalid name: enter a name with letters or digits.');

  const place = path('restrictions', name);
  const taken = new Error(`Invalid name: ${name} exists already. Choose another one.`);

  // The plan would otherwise describe the replacement of that restriction.
  if (await ask(place).catch(noneIf(404))) throw taken;

  const confirm = { title: `Create the restriction ${name}?`, effects: ['It applies at once, also to tokens in use.'], action: 'Create restriction' };
  await ask(place, { method: 'PUT', body, isNew: true, confirm }).catch((error) => {
    throw error instanceof Refused && error.status === 412 ? taken : error;
  });

  notice(`The restriction ${name} is saved.`);
  refresh();
}

/**
 * Returns a button that opens the dialog, if the user may create restrictions.
 * @param {string} label @param {Target} target @param {Record<string, string>} [attributes]
 */
export const restrictButton = (label, target, attributes) => may('apis', 'modify') && button(label, () => formDialog({
  title: 'Restrict access',
  hint: 'Owners and their files cannot undo a restriction. The rules stay, so deleting it restores access.',
  fields: fields(target),
  action: 'Show who loses access',
  send: create,
}), attributes);
