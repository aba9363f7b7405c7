// @ts-check
// Creates the client with which an identity provider provisions users, and shows its credentials once.
import { CONTEXT } from '../address.js';
import { ask, path } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { endpoints } from '../clients/snippets.js';
import { formDialog } from '../dialog.js';
import { day, facts, h, message, select } from '../dom.js';
import { idInput, members, text } from '../fields.js';
import { copyable } from '../page.js';
import { newSecret, shownOnce } from '../secret.js';

const SCOPE = 'quorate:scim';

const YEAR_SECONDS = 365 * 86_400;

/** @param {string} id @param {string} secret @param {boolean} isFixed whether its tokens last a year */
async function createClient(id, secret, isFixed) {
  const body = {
    coreOAuth2ClientConfig: { userpassword: secret, scopes: [SCOPE], defaultScopes: [SCOPE], ...isFixed && { accessTokenLifetime: YEAR_SECONDS } },
    advancedOAuth2ClientConfig: { grantTypes: ['client_credentials'], tokenEndpointAuthMethod: 'client_secret_basic' },
  };

  await ask(path(CLIENTS, id), { method: 'PUT', body, isNew: true }).catch((error) => {
    throw error.status === 412 ? new Error(`Invalid id: there is already a client ${id}.`) : error;
  });
}

/** @param {string} id @param {string} secret */
const clientCredentials = (id, secret) => [
  facts([['Token endpoint', copyable(`${location.origin}${CONTEXT}${endpoints()}/access_token`)], ['Client ID', copyable(id)]]),
  shownOnce(`The secret of ${id}`, secret),
];

/** @param {string} id @param {string} secret */
async function fixedToken(id, secret) {
  const headers = { Authorization: `Basic ${btoa([id, secret].map(encodeURIComponent).join(':'))}` };
  const { data } = await ask(`${endpoints()}/access_token`, { body: new URLSearchParams({ grant_type: 'client_credentials' }), headers });

  return [shownOnce(`The bearer token of ${id}, valid until ${day(Date.now() + data.expires_in * 1000)}`, data.access_token)];
}

/** @param {(credentials: HTMLElement) => void} show */
export const connectScim = (show) => formDialog({
  title: 'Connect an identity provider with SCIM',
  hint: 'This creates a client that may create, change and delete the realm’s users and groups. Deactivating it ends its tokens.',
  fields: members('div.stack', {
    id: text('Client ID', idInput('', { required: true, placeholder: 'entra-id' })),
    method: text('The provider authenticates with',
      select('credentials', [['credentials', 'Client ID and secret (recommended)'], ['token', 'A bearer token that is valid for one year']])),
  }),
  action: 'Create credentials',
  async send({ id, method }) {
    const secret = newSecret();
    await createClient(id, secret, method === 'token');

    const failed = (/** @type {Error} */ error) =>
      [message('warn', `The client is created, but got no token: ${error.message}`), ...clientCredentials(id, secret)];
    show(h('div.stack', method === 'token' ? await fixedToken(id, secret).catch(failed) : clientCredentials(id, secret)));
  },
});
