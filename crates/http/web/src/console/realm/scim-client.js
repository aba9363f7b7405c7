// @ts-check
// Creates the client with which an identity provider provisions users, and shows its credentials once.
import { ask, noneIf, path } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { endpoints } from '../clients/snippets.js';
import { confirmAction } from '../confirm.js';
import { formDialog } from '../dialog.js';
import { day, facts, h, message, select } from '../dom.js';
import { idInput, members, text } from '../fields.js';
import { copyable } from '../page.js';
import { publicUrl } from '../public-url.js';
import { newSecret, shownOnce } from '../secret.js';
import { changeProvider, readProviders } from './provider-settings.js';

const SCOPE = 'quorate:scim';

const YEAR_SECONDS = 365 * 86_400;

/** @param {string} id @param {string} secret @param {boolean} isFixed whether its tokens last a year */
async function createClient(id, secret, isFixed) {
  const body = {
    coreOAuth2ClientConfig: { userpassword: secret, scopes: [SCOPE], defaultScopes: [SCOPE], ...isFixed && { accessTokenLifetime: YEAR_SECONDS } },
    advancedOAuth2ClientConfig: { grantTypes: ['client_credentials'], tokenEndpointAuthMethod: 'client_secret_basic' },
  };

  await ask(path(CLIENTS, id), { method: 'PUT', body, isNew: true });
}

/** Fails at a field of a form if a client has this id. @param {string} id @param {string} field */
export async function checkClientId(id, field) {
  if (await ask(path(CLIENTS, id)).catch(noneIf(404))) throw new Error(`Invalid ${field}: there is already a client ${id}.`);
}

/** @param {string} id @param {string} secret */
const clientCredentials = (id, secret) => [
  facts([['Token endpoint', copyable(publicUrl(`${endpoints()}/access_token`))], ['Client ID', copyable(id)]]),
  shownOnce(`The secret of ${id}`, secret),
];

/** @param {string} id @param {string} secret */
async function fixedToken(id, secret) {
  const headers = { Authorization: `Basic ${btoa([id, secret].map(encodeURIComponent).join(':'))}` };
  const { data } = await ask(`${endpoints()}/access_token`, { body: new URLSearchParams({ grant_type: 'client_credentials' }), headers });

  return [shownOnce(`The bearer token of ${id}, valid until ${day(Date.now() + data.expires_in * 1000)}`, data.access_token)];
}

/** Creates a client, and returns its credentials. @param {string} id @param {boolean} isFixed whether it uses one bearer token */
export async function createScimClient(id, isFixed) {
  const secret = newSecret();
  await createClient(id, secret, isFixed);

  const failed = (/** @type {Error} */ error) =>
    [message('warn', `The client is created, but got no token: ${error.message}`), ...clientCredentials(id, secret)];
  return h('div.stack', isFixed ? await fixedToken(id, secret).catch(failed) : clientCredentials(id, secret));
}

/** Returns a new bearer token of a client. Nobody has its secret, so it gets a new one. @param {string} id */
export async function renewToken(id) {
  const effects = ['The present token works until it expires. The client gets a new secret.'];
  await confirmAction({ title: `Create a new token for ${id}?`, effects, action: 'Create new token' });

  const place = `${path(CLIENTS, id)}/secret`;
  const { data: status } = await ask(place);
  const body = { secret: newSecret(), keepFormerSeconds: 60, revision: status.revision };
  await ask(place, { query: { _action: 'rotate' }, body });

  return h('div.stack', await fixedToken(id, body.secret));
}

/** @param {(credentials: HTMLElement) => void} show */
export async function connectScim(show) {
  const unpaired = (await readProviders()).filter(({ scimClient }) => !scimClient);

  /** @type {[string, string][]} */
  const choices = [...unpaired.map(({ _id }) => /** @type {[string, string]} */ ([_id, _id])), ['', 'None of these']];
  const provider = text('Its users sign in at', select(unpaired.find(({ managesUsers }) => managesUsers)?._id ?? '', choices),
    'That provider then signs in only provisioned users.');
  provider.element.hidden = unpaired.length === 0;

  formDialog({
    title: 'Connect an identity provider with SCIM',
    hint: 'This creates a client that may create, change and delete the realm’s users and groups. Deactivating it ends its tokens.',
    fields: members('div.stack', {
      id: text('Client ID', idInput('', { required: true, placeholder: 'entra-id' })),
      method: text('The provider authenticates with',
        select('credentials', [['credentials', 'Client ID and secret (recommended)'], ['token', 'A bearer token that is valid for one year']])),
      provider,
    }),
    action: 'Create credentials',
    async send({ id, method, provider: name }) {
      await checkClientId(id, 'id');
      show(await createScimClient(id, method === 'token'));

      const paired = unpaired.find(({ _id }) => _id === name);
      if (paired) await changeProvider(paired, { scimClient: id });
    },
  });
}
