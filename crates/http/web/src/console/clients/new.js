// @ts-check
// Four questions, and then a command that works. The server derives all other settings from the client's type.
import { realm, to } from '../address.js';
import { ask, path, Refused } from '../api.js';
import { attempt, field, fill, h, link, submitted, tick } from '../dom.js';
import { readDefaults } from '../files.js';
import { administers, may, mayCreate } from '../rights.js';
import { newSecret, shownOnce } from '../secret.js';
import { commands } from './commands.js';
import { connection } from './connection.js';
import { CLIENTS, summary } from './settings.js';

/** @typedef {import('../files.js').ClientType} ClientType */

/** The name of each type, and what such a client does. @type {Record<string, [string, string]>} */
const CHOICES = {
  service: ['A service', 'calls APIs on its own behalf'],
  web: ['A web application', 'signs users in, and can keep a secret on its server'],
  app: ['An app', 'runs on phones or in browsers, where nothing stays secret'],
  device: ['A device', 'has no browser: users sign in on another one'],
};

const PROVIDER = ['realm-config', 'services', 'oauth-oidc'];

/** Whether users come back to such a client after signing in. @param {ClientType} type */
const hasRedirect = ({ grantTypes }) => grantTypes.includes('authorization_code');

/** @param {string} id @param {Record<string, unknown>} fields as in a file */
async function create(id, fields) {
  await ask(path('clients', id), { method: 'PUT', body: fields, isNew: true }).catch((error) => {
    if (error instanceof Refused && error.status === 412) throw new Error(`There is already a client ${id}.`);
    throw error;
  });

  return summary((await ask(path(CLIENTS, id))).data);
}

/** @param {import('./settings.js').Client} client @param {string} [secret] */
const registered = (client, secret) => h('div.sheet.detail.narrow',
  h('h2', `${client.id} is registered in ${realm() === '/' ? 'the top-level realm' : realm()}`),
  connection(client),
  secret && shownOnce(`The secret of ${client.id}`, secret),
  h('h3', 'Get its first token'),
  commands(client, secret),
  h('div.buttons',
    link(`Open ${client.id}`, to(['clients', client.id]), 'button'),
    mayCreate('apis') && link('Declare an API for it to call', to(['new-api']), 'button')));

/** @returns {Promise<import('../main.js').Screen>} */
export async function newClient() {
  const [{ clientTypes }, provider] = await Promise.all([
    readDefaults(),
    may('configuration') ? ask(path(PROVIDER.join('/'))).catch(() => null) : null,
  ]);
  const canSkipConsent = provider?.data.consent?.clientsCanSkipConsent === true;
  const isOwner = !may('agents', 'modify');

  let type = 'service';
  const defaults = () => /** @type {ClientType} */ (clientTypes[type]);

  const name = h('input.id', { required: true, autocomplete: 'off', spellcheck: 'false' });
  const redirect = h('input.id', { type: 'url', placeholder: 'https://shop.example.com/callback' });
  const scopes = h('input.id', { value: defaults().scopes.join(' '), placeholder: isOwner ? 'openid profile' : 'orders:read orders:write' });
  const isOurs = h('input', { type: 'checkbox', checked: canSkipConsent });
  const hasGroups = h('input', { type: 'checkbox' });
  const isInBrowser = h('input', { type: 'checkbox', checked: true });
  const inBrowser = h('div', { hidden: true }, tick('It runs in a browser: let pages at the redirect URI’s origin get tokens', isInBrowser));
  const returns = h('div.stack', { hidden: true },
    field('Redirect URI', redirect),
    inBrowser,
    tick('Send the user’s groups as the claim groups', hasGroups),
    canSkipConsent
      ? tick('First-party application: do not ask users for consent', isOurs)
      : h('p.hint', 'Users are asked for consent. ', administers() && link('Let clients skip it', to(['settings', ...PROVIDER]))));

  /** @param {string} chosen */
  function choose(chosen) {
    const hasTypedScopes = scopes.value !== defaults().scopes.join(' ');
    type = chosen;

    if (!hasTypedScopes) scopes.value = defaults().scopes.join(' ');
    redirect.required = hasRedirect(defaults());
    returns.hidden = !redirect.required;
    inBrowser.hidden = !defaults().public;
  }

  function loginFields() {
    const uri = redirect.value.trim();
    const hasOrigin = defaults().public && isInBrowser.checked && /^https?:/i.test(uri);

    return { redirectUris: [uri], ...hasOrigin && { origins: [new URL(uri).origin] }, ...isOurs.checked && { consent: 'skip' } };
  }

  const said = h('div');
  const register = attempt(said, async () => {
    const signsIn = hasRedirect(defaults());
    const secret = defaults().public ? undefined : newSecret();
    const listed = new Set([...scopes.value.match(/\S+/g) ?? [], ...signsIn && hasGroups.checked ? ['groups'] : []]);

    const client = await create(name.value.trim(), { type, secret, scopes: [...listed], ...signsIn && loginFields() });
    fill(place, registered(client, secret));
  });

  const choices = Object.entries(CHOICES).map(([one, [title, text]]) => h('label.choice',
    h('input', { type: 'radio', name: 'type', checked: one === type, onchange: () => choose(one) }),
    h('span', h('b', title), ` ${text}`)));
  const place = h('div', h('form.sheet.detail.narrow', { onsubmit: submitted(register) },
    h('fieldset', h('legend', 'Client type'), choices),
    field('Client ID', name, isOwner ? 'It begins with the prefix of your team.' : 'For example, shop'),
    returns,
    field('Scopes', scopes, `${isOwner ? 'Only those of OpenID Connect, separated' : 'Separated'} by spaces. The scopes of declared APIs need not be listed.`),
    said,
    h('div', h('button.main', 'Register'))));
  return { title: 'Register a client', above: link('Clients', to(['clients'])), content: [place] };
}
