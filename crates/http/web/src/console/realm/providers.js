// @ts-check
// Identity providers at which users can sign in, and their buttons on the login page.
import { refresh, to } from '../address.js';
import { act, ask, noneIf, path } from '../api.js';
import { confirmAction } from '../confirm.js';
import { formDialog } from '../dialog.js';
import { attempt, button, facts, fill, h, link, select } from '../dom.js';
import { idInput, members, part, text, unlessEmpty } from '../fields.js';
import { ensureJourney } from '../journeys/templates.js';
import { clientLink } from '../links.js';
import { list } from '../list.js';
import { notice } from '../notice.js';
import { badge, card, copyable, counted, later } from '../page.js';
import { publicUrl } from '../public-url.js';
import { administers } from '../rights.js';
import { changeProvider, groupFields, JOURNEY, placeOf, PROVIDERS, readProviders, SERVICE } from './provider-settings.js';
import { PROVIDER_TEST, startTest } from './provider-test.js';
import { readProvisioning } from './provisioning.js';
import { checkClientId, createScimClient } from './scim-client.js';
import { readService, writeService } from './service.js';

const DISCOVERY = '/.well-known/openid-configuration';

/**
 * @typedef {object} Preset
 * @property {string} label
 * @property {{ name: string, title: string }} defaults
 * @property {string} issuer the form of its issuer URL
 * @property {string} users the usual value of the field *Users*
 * @property {string} idClaim the claim that SCIM sends as `externalId`
 * @property {string} advice what to set at the provider for SCIM
 */

/** @type {Record<string, Preset>} */
const PRESETS = {
  other: {
    label: 'Another OpenID Connect provider',
    defaults: { name: '', title: '' },
    issuer: '',
    users: 'provider',
    idClaim: 'sub',
    advice: 'Let it send the claim sub as externalId.',
  },
  entra: {
    label: 'Microsoft Entra ID',
    defaults: { name: 'entra', title: 'Microsoft' },
    issuer: 'https://login.microsoftonline.com/TENANT-ID/v2.0',
    users: 'credentials',
    idClaim: 'oid',
    advice: 'In its attribute mappings, map objectId to externalId.',
  },
  okta: {
    label: 'Okta',
    defaults: { name: 'okta', title: 'Okta' },
    issuer: 'https://YOUR-OKTA-DOMAIN',
    users: 'token',
    idClaim: 'sub',
    advice: 'Enable Create Users, Update User Attributes and Deactivate Users.',
  },
};

/** @type {[string, string][]} */
const USERS = [
  ['credentials', 'It provisions them with SCIM, using a secret'],
  ['token', 'It provisions them with SCIM, using a bearer token'],
  ['provider', 'A first login creates an account, which the provider manages'],
  ['user', 'A first login creates an account, which its user manages'],
];

/** Fails if the provider cannot be created. @param {string} name @param {string} wellKnownEndpoint */
async function checkProvider(name, wellKnownEndpoint) {
  await act(PROVIDER_TEST, 'discover', { wellKnownEndpoint }).catch((error) => {
    throw new Error(`Invalid issuer: ${error.message}`);
  });

  if (await ask(path(`${PROVIDERS}/oidcConfig`, name)).catch(noneIf(404))) throw new Error(`Invalid name: there is already a provider ${name}.`);
}

/** Returns what to enter at the provider for SCIM, if that gets a new client. @param {any} typed @param {string} scimUrl */
async function create({ product, name, title, issuer, users, ...settings }, scimUrl) {
  const { idClaim, advice } = /** @type {Preset} */ (PRESETS[product]);
  const wellKnownEndpoint = issuer.replace(DISCOVERY, '').replace(/\/$/, '') + DISCOVERY;
  const needsClient = users === 'credentials' || users === 'token';
  const scimClient = needsClient ? `${name}-scim` : /^scim:(.+)/.exec(users)?.[1];

  await checkProvider(name, wellKnownEndpoint);
  if (needsClient) await checkClientId(`${name}-scim`, 'name');

  if (!(await readService(SERVICE))._rev) await writeService(SERVICE, {});
  await ensureJourney(JOURNEY, true);

  const body = {
    ...settings,
    wellKnownEndpoint,
    scopes: ['openid', 'profile', 'email'],
    authenticationIdKey: idClaim,
    scimClient,
    managesUsers: users !== 'user',
    loginJourney: JOURNEY,
    uiConfig: { buttonDisplayName: title },
  };
  await ask(path(`${PROVIDERS}/oidcConfig`, name), { method: 'PUT', body, isNew: true });
  if (!needsClient) return null;

  const credentials = await createScimClient(`${name}-scim`, users === 'token');
  return card({ title: `Provisioning at ${name}`, hint: `Enter these at the provider. ${advice}` }, facts([['SCIM base URL', copyable(scimUrl)]]), credentials);
}

/**
 * Connects the login, the provisioning and the groups of a provider in one task.
 * @param {any[]} all the providers of the realm @param {(name: string, instructions: HTMLElement | null) => void} done
 */
async function connectProvider(all, done) {
  const { scimUrl, clients } = await readProvisioning();
  const unpaired = clients.filter(({ id }) => all.every(({ scimClient }) => scimClient !== id));

  /** @type {[string, string][]} */
  const existing = clients.map(({ id }) => [`scim:${id}`, `It provisions them with the SCIM client ${id}`]);
  const waiting = unpaired[0] && `scim:${unpaired[0].id}`;

  const product = select('other', Object.entries(PRESETS).map(([id, { label }]) => [id, label]));
  const name = idInput('', { required: true, pattern: '\\w+' });
  const title = h('input', { required: true });
  const issuer = idInput('', { type: 'url', required: true });
  const users = select(waiting ?? 'provider', [...existing, ...USERS]);
  const access = h('p.hint');

  function describeAccess() {
    const isOpen = users.value === 'provider' || users.value === 'user';
    fill(access, 'The login page gets a button for it. ',
      isOpen ? h('b', 'Anyone who can sign in there can then create an account here.') : 'Only provisioned users can sign in with it.');
  }

  function applyPreset() {
    const preset = /** @type {Preset} */ (PRESETS[product.value]);
    name.value = preset.defaults.name;
    title.value = preset.defaults.title;
    issuer.placeholder = preset.issuer;
    users.value = waiting ?? preset.users;
    describeAccess();
  }

  product.addEventListener('change', applyPreset);
  users.addEventListener('change', describeAccess);
  describeAccess();

  const { groupsClaim, groupMappings } = groupFields({});
  const fields = members('div.pairs', {
    product: text('Provider', product),
    users: text('Its users', users),
    name: text('Name', name, 'Letters and digits. It cannot be changed later.'),
    title: text('Button text', title),
    issuer: text('Issuer URL', issuer),
    clientId: text('Client ID', idInput('', { required: true })),
    clientSecret: text('Client secret', h('input', { type: 'password', required: true, autocomplete: 'new-password' })),
    groupsClaim,
    groupMappings: unlessEmpty(groupMappings),
  });

  formDialog({
    title: 'Connect an identity provider',
    hint: 'First register a web application at the provider, with this redirect URI.',
    fields: part(h('div.stack', facts([['Redirect URI', copyable(publicUrl('/UI/Login'))]]), fields.element, access), fields.read),
    action: 'Connect',
    async send(typed) {
      done(typed.name, await create(typed, scimUrl));
    },
  });
}

/** @param {any} provider */
async function mapGroups(provider) {
  const { data } = await ask(placeOf(provider));

  formDialog({
    title: `Groups from ${provider._id}`,
    hint: 'A test login shows the claims that the provider sends.',
    fields: members('div.stack', groupFields(data)),
    action: 'Save',
    async send({ groupsClaim = '', groupMappings }) {
      await ask(placeOf(provider), { method: 'PUT', body: { ...data, groupsClaim, groupMappings }, revision: data._rev });
      notice(`${provider._id} is saved.`);
      refresh();
    },
  });
}

/** Adds the button of a provider to the login page, or removes it. @param {any} provider */
async function switchButton(provider) {
  const { _id, loginJourney, scimClient } = provider;

  if (!loginJourney) {
    const effect = scimClient ? 'Provisioned users can sign in with it.' : 'Anyone who can sign in there can then create an account here.';
    await confirmAction({ title: `Show ${_id} on the login page?`, effects: [effect, 'The default journey stays.'], action: 'Show button' });
    await ensureJourney(JOURNEY, true);
  }

  await changeProvider(provider, { loginJourney: loginJourney ? '' : JOURNEY });
  notice(`The login page ${loginJourney ? 'no longer has' : 'now has'} a button for ${_id}.`);
  refresh();
}

/** @param {any} provider */
function manager({ scimClient, managesUsers }) {
  if (scimClient) return clientLink(scimClient);
  return managesUsers ? 'The provider' : badge('warn', 'Their users');
}

/** @param {any[]} all */
function providerList(all) {
  const said = h('div');
  const actions = (/** @type {any} */ provider) => {
    const toggle = provider.loginJourney ? 'Hide button' : 'Show button';

    return administers() && h('span.buttons',
      button('Test login', attempt(said, () => startTest(provider._id)), { 'aria-label': `Test login at ${provider._id}` }),
      button('Map groups', attempt(said, () => mapGroups(provider)), { 'aria-label': `Map groups of ${provider._id}` }),
      button(toggle, attempt(said, () => switchButton(provider)), { 'aria-label': `${toggle} of ${provider._id}` }));
  };

  return list({
    title: 'Providers',
    card: { notes: [said] },
    rows: all,
    empty: 'No provider yet. With one, users sign in with the account that they have at Entra ID, Okta or Google.',
    columns: [
      { title: 'Provider', cell: ({ _id, _type, uiConfig }) =>
        [link(_id, to(['edit', ...PROVIDERS.split('/'), _type._id, _id]), 'name'), h('div.hint', uiConfig?.buttonDisplayName)] },
      { title: 'State', cell: ({ enabled }) => (enabled === false ? badge('off', 'Disabled') : badge('yes', 'Enabled')) },
      { title: 'Accounts managed by', cell: manager },
      { title: 'Groups', cell: ({ groupsClaim, groupMappings }) =>
        (groupsClaim ? `${counted(groupMappings?.length ?? 0, 'mapping')} of ${groupsClaim}` : h('span.hint', 'Not mapped')) },
      { title: '', cell: actions },
    ],
  }).element;
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function providers() {
  const said = h('div');
  const body = h('div.stack', providerList(await readProviders()));

  // The screen is not drawn again, because that would remove the credentials.
  const connect = attempt(said, async () => connectProvider(await readProviders(), (name, instructions) => {
    fill(said, instructions);
    fill(body, later(async () => [providerList(await readProviders())]));
    notice(`${name} is connected. Try it with a test login.`);
  }));

  return {
    title: 'Identity providers',
    hint: 'Users sign in with an account that they have elsewhere.',
    actions: [administers() && button('Connect a provider', connect, { class: 'main' })],
    content: [said, body],
  };
}
