// @ts-check
// Four questions, and then a command that works.
import { realm, to } from '../address.js';
import { ask, path, Refused } from '../api.js';
import { attempt, field, fill, h, link, message, submitted, tick } from '../dom.js';
import { newSecret, shownOnce } from '../secret.js';
import { commands } from './commands.js';
import { CLIENTS, summary } from './settings.js';

/**
 * @typedef {object} Kind
 * @property {string} title
 * @property {string} text
 * @property {string[]} grants
 * @property {boolean} [isPublic] it cannot keep a secret
 * @property {boolean} [returns] people come back to it after signing in
 */

/** @type {Record<string, Kind>} */
const KINDS = {
  service: { title: 'A service', text: 'calls APIs on its own behalf', grants: ['client_credentials'] },
  web: {
    title: 'A web application',
    text: 'signs people in, and can keep a secret on its server',
    grants: ['authorization_code', 'refresh_token'],
    returns: true,
  },
  app: {
    title: 'An app',
    text: 'runs on phones or in browsers, where nothing stays secret',
    grants: ['authorization_code', 'refresh_token'],
    isPublic: true,
    returns: true,
  },
  device: {
    title: 'A device',
    text: 'has no browser: people sign in on another one',
    grants: ['urn:ietf:params:oauth:grant-type:device_code', 'refresh_token'],
    isPublic: true,
  },
};

const PROVIDER = ['realm-config', 'services', 'oauth-oidc'];

/** Tells that people are asked all the same, where the realm wants it so. */
async function consent() {
  const provider = await ask(path(PROVIDER.join('/'))).catch(() => null);
  if (provider?.data.consent?.clientsCanSkipConsent) return null;
  const change = link('Change that', to(['settings', ...PROVIDER]));
  return message('warn', 'People are still asked for consent: this realm does not let clients skip it. ', change);
}

/** @returns {import('../main.js').Screen} */
export function newClient() {
  const name = h('input.id', { required: true, autocomplete: 'off', spellcheck: 'false' });
  const redirect = h('input.id', { type: 'url', placeholder: 'https://shop.example.com/callback' });
  const scopes = h('input.id', { placeholder: 'orders:read orders:write' });
  const isOurs = h('input', { type: 'checkbox', checked: true });
  const returns = h('div.stack', { hidden: true },
    field('Where do people come back to?', redirect), tick('It is our own: do not ask people for consent', isOurs));

  let kind = /** @type {Kind} */ (KINDS.service);
  const choices = Object.values(KINDS).map((one) => {
    const choose = () => {
      kind = one;
      returns.hidden = !one.returns;
    };
    const input = h('input', { type: 'radio', name: 'kind', checked: one === kind, onchange: choose });
    return h('label.choice', input, h('span', h('b', one.title), ` ${one.text}`));
  });

  const said = h('div');
  const register = attempt(said, async () => {
    const [id, secret] = [name.value.trim(), kind.isPublic ? undefined : newSecret()];
    const body = {
      coreOAuth2ClientConfig: {
        status: 'Active',
        clientType: kind.isPublic ? 'Public' : 'Confidential',
        scopes: scopes.value.split(/\s+/).filter(Boolean),
        redirectionUris: kind.returns ? [redirect.value.trim()].filter(Boolean) : [],
        userpassword: secret,
      },
      advancedOAuth2ClientConfig: {
        grantTypes: kind.grants,
        responseTypes: ['code'],
        tokenEndpointAuthMethod: kind.isPublic ? 'none' : 'client_secret_basic',
        isConsentImplied: kind.returns === true && isOurs.checked,
      },
    };
    const { data } = await ask(path(CLIENTS, id), { method: 'PUT', body, isNew: true }).catch((error) => {
      if (error instanceof Refused && error.status === 412) throw new Error(`There is already a client ${id}.`);
      throw error;
    });
    fill(place, h('div.sheet.detail.narrow',
      h('h2', `${id} is registered in ${realm() === '/' ? 'the top-level realm' : realm()}`),
      kind.returns && isOurs.checked && await consent(),
      secret && shownOnce(`The secret of ${id}`, secret),
      h('h3', 'Get its first token'),
      commands(summary(data), secret),
      h('p', link(`Everything about ${id}`, to(['clients', id])))));
  });

  const place = h('div', h('form.sheet.detail.narrow', { onsubmit: submitted(register) },
    h('fieldset', h('legend', 'What is it?'), choices),
    field('What is it called?', name, 'Its client_id, such as shop'),
    returns,
    field('What may it ask for?', scopes, 'Scopes, with spaces between them'),
    said,
    h('div', h('button.main', 'Register'))));
  return { title: 'Register a client', hint: link('Clients', to(['clients'])), content: [place] };
}
