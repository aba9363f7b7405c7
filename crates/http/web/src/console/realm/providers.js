// @ts-check
// Identity providers at which users can sign in, and their buttons on the login page.
import { CONTEXT, refresh, to } from '../address.js';
import { act, ask, noneIf, path } from '../api.js';
import { confirmAction } from '../confirm.js';
import { formDialog } from '../dialog.js';
import { attempt, button, facts, field, h, link } from '../dom.js';
import { idInput, members, part, picker, rows, text, unlessEmpty } from '../fields.js';
import { ensureJourney } from '../journeys/templates.js';
import { list } from '../list.js';
import { notice } from '../notice.js';
import { badge, card, copyable, counted } from '../page.js';
import { administers } from '../rights.js';
import { PROVIDER_TEST, startTest } from './provider-test.js';
import { readService, servicePath, writeService } from './service.js';

const SERVICE = 'SocialIdentityProviders';
const PROVIDERS = `realm-config/services/${SERVICE}`;
const JOURNEY = 'IdentityProviders';
const DISCOVERY = '/.well-known/openid-configuration';
const AUTHENTICATION = 'realm-config/authentication';

const redirectUri = () => `${location.origin}${CONTEXT}/UI/Login`;

/** A mapping is stored as `VALUE=GROUP`, and only the value may contain `=`. @param {string} [mapping] */
function mappingRow(mapping = '=') {
  const end = mapping.lastIndexOf('=');
  const value = idInput(mapping.slice(0, end), { required: true });
  const group = Object.assign(picker('groups', mapping.slice(end + 1)), { required: true });

  return part(h('div.cells', field('Value of the claim', value), field('Group', group)), () => `${value.value.trim()}=${group.value.trim()}`);
}

/** @param {{ groupsClaim?: string, groupMappings?: string[] }} provider */
const groupFields = ({ groupsClaim = '', groupMappings = [] }) => ({
  groupsClaim: text('Groups claim', idInput(groupsClaim ?? '', { placeholder: 'groups' }), 'Optional. Each login then updates the user’s groups.'),
  groupMappings: rows({ title: 'Group mappings', noun: 'Mapping' }, groupMappings ?? [], mappingRow),
});

/** @param {any} typed */
async function createProvider({ name, title, issuer, ...settings }) {
  const wellKnownEndpoint = issuer.replace(DISCOVERY, '').replace(/\/$/, '') + DISCOVERY;
  await act(PROVIDER_TEST, 'discover', { wellKnownEndpoint }).catch((error) => {
    throw new Error(`Invalid issuer: ${error.message}`);
  });

  if (!(await readService(SERVICE))._rev) await writeService(SERVICE, {});

  const body = { ...settings, wellKnownEndpoint, redirectURI: redirectUri(), scopes: ['openid', 'profile', 'email'], uiConfig: { buttonDisplayName: title } };
  await ask(`${servicePath(SERVICE)}/oidcConfig/${encodeURIComponent(name)}`, { method: 'PUT', body, isNew: true }).catch((error) => {
    throw error.status === 412 ? new Error(`Invalid name: there is already a provider ${name}.`) : error;
  });
  notice(`${name} is added. Try it with a test login.`);
  refresh();
}

function addProvider() {
  const { groupsClaim, groupMappings } = groupFields({});
  const fields = members('div.pairs', {
    name: text('Name', idInput('', { required: true, pattern: '\\w+' }), 'Letters and digits. It cannot be changed later.'),
    title: text('Button text', h('input', { required: true })),
    issuer: text('Issuer URL', idInput('', { type: 'url', required: true }), 'Its discovery document is fetched now.'),
    clientId: text('Client ID', idInput('', { required: true })),
    clientSecret: text('Client secret', h('input', { type: 'password', required: true, autocomplete: 'new-password' })),
    groupsClaim,
    groupMappings: unlessEmpty(groupMappings),
  });

  formDialog({
    title: 'Add an OpenID Connect provider',
    hint: 'First register a web application at the provider, such as Entra ID, Okta or Google.',
    fields: part(h('div.stack', facts([['Redirect URI', copyable(redirectUri())]]), fields.element), fields.read),
    action: 'Add provider',
    send: createProvider,
  });
}

/** @param {any} provider */
async function mapGroups({ _id, _type }) {
  const place = path(`${PROVIDERS}/${_type._id}`, _id);
  const { data } = await ask(place);

  formDialog({
    title: `Groups from ${_id}`,
    hint: 'A test login shows the claims that the provider sends.',
    fields: members('div.stack', groupFields(data)),
    action: 'Save',
    async send({ groupsClaim = '', groupMappings }) {
      await ask(place, { method: 'PUT', body: { ...data, groupsClaim, groupMappings }, revision: data._rev });
      notice(`${_id} is saved.`);
      refresh();
    },
  });
}

/** @param {any[]} all */
function providerList(all) {
  const said = h('div');
  const actions = (/** @type {any} */ provider) => administers() && h('span.buttons',
    button('Test login', attempt(said, () => startTest(provider._id)), { 'aria-label': `Test login at ${provider._id}` }),
    button('Map groups', attempt(said, () => mapGroups(provider)), { 'aria-label': `Map groups of ${provider._id}` }));

  return list({
    title: 'Providers',
    card: { notes: [said] },
    rows: all,
    empty: 'No provider yet. With one, users sign in with the account that they have at Entra ID, Okta or Google.',
    columns: [
      { title: 'Provider', cell: ({ _id, _type, uiConfig }) =>
        [link(_id, to(['edit', ...PROVIDERS.split('/'), _type._id, _id]), 'name'), h('div.hint', uiConfig?.buttonDisplayName)] },
      { title: 'State', cell: ({ enabled }) => (enabled === false ? badge('off', 'Disabled') : badge('yes', 'Enabled')) },
      { title: 'Client ID', cell: ({ clientId }) => h('span.id', clientId) },
      { title: 'Groups', cell: ({ groupsClaim, groupMappings }) =>
        (groupsClaim ? `${counted(groupMappings?.length ?? 0, 'mapping')} of ${groupsClaim}` : h('span.hint', 'Not mapped')) },
      { title: '', cell: actions },
    ],
  }).element;
}

/** @param {string} current the realm's default journey */
function loginPage(current) {
  const said = h('div');
  const offer = attempt(said, async () => {
    const effects = [`It replaces the default journey ${current}. Anyone who can sign in at a provider can then create an account here.`];
    await confirmAction({ title: `Use the journey ${JOURNEY} for all logins?`, effects, action: 'Show the providers' });

    await ensureJourney(JOURNEY, true);
    const { data } = await ask(path(AUTHENTICATION));
    await ask(path(AUTHENTICATION), { method: 'PUT', body: { core: { ...data.core, orgConfig: JOURNEY } }, isConfirmed: true });
    notice('The login page now has a button for each provider.');
    refresh();
  });
  const journey = link(JOURNEY, to(['journeys', JOURNEY]));
  return card('Login page', current === JOURNEY
    ? h('p', 'It has a button for each provider, by the journey ', journey, '.')
    : [h('p', `This replaces the default journey ${current} by one with a password and a button for each provider. `,
      h('b', 'Anyone who can sign in at a provider can then create an account here.')),
    said, h('div', button('Show the providers on the login page', offer))]);
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function providers() {
  const [found, { data }] = await Promise.all([act(PROVIDERS, 'nextdescendents').catch(noneIf(404)), ask(path(AUTHENTICATION))]);
  const all = found?.result ?? [];

  return {
    title: 'Identity providers',
    hint: 'Users sign in with an account that they have elsewhere.',
    actions: [administers() && button('Add provider', addProvider, { class: 'main' })],
    content: [providerList(all), all.length > 0 && administers() && loginPage(data.core.orgConfig)],
  };
}
