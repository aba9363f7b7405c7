// The realm /acme, of the size of a company: 12 teams with 60 APIs and 150 clients, 2000 users, and a user for each role.
import assert from 'node:assert/strict';
import { asClient } from './person.js';
import { PASSWORD } from './world.js';

/** @typedef {Awaited<ReturnType<typeof import('./world.js').world>>} World */

export const ACME = '/realms/root/realms/acme';
export const CLIENTS = '/realm-config/agents/OAuth2Client';

/** The APIs of each team, without its prefix. */
const SERVICES = {
  analytics: ['events', 'reports', 'funnels', 'exports', 'metrics'],
  billing: ['invoices', 'tax', 'dunning', 'plans', 'credits'],
  catalog: ['products', 'prices', 'media', 'reviews', 'categories'],
  customers: ['profiles', 'addresses', 'consents', 'loyalty', 'segments'],
  hr: ['staff', 'payroll', 'leave', 'hiring', 'training'],
  marketing: ['campaigns', 'coupons', 'mail', 'banners', 'audiences'],
  orders: ['carts', 'history', 'returns', 'quotes', 'status'],
  payments: ['ledger', 'cards', 'refunds', 'payouts', 'fraud'],
  search: ['query', 'index', 'suggest', 'ranking', 'synonyms'],
  shipping: ['labels', 'rates', 'tracking', 'customs', 'pickups'],
  support: ['tickets', 'chat', 'articles', 'surveys', 'calls'],
  warehouse: ['stock', 'picking', 'inbound', 'locations', 'counts'],
};
export const TEAMS = Object.keys(SERVICES);

const APPLICATIONS = ['checkout', 'web', 'worker', 'batch', 'mobile', 'admin', 'sync', 'importer', 'monitor', 'cli', 'backend', 'jobs', 'portal'];

const GIVEN_NAMES = ['Ada', 'Ben', 'Cleo', 'Dev', 'Eli', 'Fay', 'Gus', 'Ida', 'Jon', 'Kim'];
const FAMILY_NAMES = ['Berg', 'Costa', 'Diaz', 'Evans', 'Fischer', 'Ito', 'Khan', 'Lund', 'Moreau', 'Novak'];

/** The users with a privilege. */
export const PRIVILEGED = { rita: 'RealmAdmin', vera: 'ReadOnlyAdmin', hugo: 'HelpDesk', pia: 'PolicyAdmin', axel: 'AgentAdmin' };

/** The members of teams who sign in. @type {Record<string, string>} */
const OWNERS = { payments: 'olga', orders: 'omar' };

/** Only these have a secret, because hashing one is slow. */
const WITH_SECRET = ['orders-checkout', 'billing-checkout', 'support-checkout'];

const ROUTES = [
  { path: '/health', public: true },
  { methods: ['GET'], path: '/items/*', scopes: ['read'] },
  { methods: ['POST'], path: '/items/*', scopes: ['write'] },
];

/** @param {number} days from now */
export const inDays = (days) => new Date(Date.now() + days * 86_400_000).toJSON().slice(0, 10);

/** Runs `work` for all items, a few at a time. @template T @param {T[]} items @param {(item: T, at: number) => Promise<unknown>} work */
export async function forAll(items, work) {
  for (let start = 0; start < items.length; start += 10) {
    await Promise.all(items.slice(start, start + 10).map((item, at) => work(item, start + at)));
  }
}

/** @param {World} am */
async function addPeople(am) {
  const users = Array.from({ length: 2000 }, (_, at) => {
    const [given, family] = [GIVEN_NAMES[at % 10], FAMILY_NAMES[Math.floor(at / 10) % 10]];
    const username = `${given}.${family}${Math.floor(at / 100) || ''}`.toLowerCase();
    return { username, userpassword: null, cn: [`${given} ${family}`], mail: [`${username}@example.com`] };
  });
  for (let start = 0; start < users.length; start += 250) {
    await am.send('POST', `${ACME}/users?_action=import`, { items: users.slice(start, start + 250) }, '4.1');
  }

  for (const name of [...Object.keys(PRIVILEGED), ...Object.values(OWNERS), 'nina']) {
    await am.put(`${ACME}/users/${name}`, { userpassword: PASSWORD, mail: [`${name}@example.com`] }, '4.1');
  }

  const group = (/** @type {string} */ name, /** @type {object} */ body) => am.put(`${ACME}/groups/${name}`, body, '4.1');
  const names = (/** @type {number} */ start, /** @type {number} */ end) => users.slice(start, end).map(({ username }) => username);

  await forAll(Object.entries(PRIVILEGED), ([user, privilege]) =>
    group(privilege.toLowerCase(), { members: { uniqueMember: [user] }, privileges: { [privilege]: true } }));
  await forAll(TEAMS, (team, at) =>
    group(`${team}-developers`, { members: { uniqueMember: [...names(8 * at, 8 * at + 8), OWNERS[team]].filter(Boolean) } }));
  await group('sales', { description: 'The sales department', members: { uniqueMember: [...names(200, 320), 'nina'] } });
  await group('staff', { description: 'All employees', subgroups: ['sales', ...TEAMS.slice(0, 5).map((team) => `${team}-developers`)] });
}

/** Returns an API that a client of its own team and two others may call. @param {number} at of its team @param {number} index */
export function serviceOf(at, index) {
  const team = (/** @type {number} */ distance) => TEAMS[(at + distance) % TEAMS.length];
  const access = [
    { client: `${team(0)}-web`, user: '*', scopes: ['read', 'write'] },
    { client: `${team(1 + (index % 2))}-worker`, scopes: ['read'] },
    { client: `${team(index % 5 === 0 ? 5 : 1)}-batch`, scopes: ['read'] },
  ];

  return { scopes: { read: 'Read items', write: 'Change items' }, access, routes: ROUTES, owners: [{ team: team(0) }] };
}

/** Additions to single APIs. @returns {Record<string, { access?: object[] } & Record<string, unknown>>} */
const particulars = () => ({
  'payments-ledger': {
    description: 'Bookings and balances of all accounts',
    enforcement: 'report',
    access: [{ client: 'orders-checkout', scopes: ['read'] }, { client: 'billing-checkout', scopes: ['read'] }],
    tests: [{ client: 'orders-checkout', method: 'POST', path: '/items/7', expect: 'allow' }, { path: '/items/7', outcome: 'no_token' }],
  },
  'payments-refunds': { access: [{ client: 'orders-checkout', scopes: ['read'], expires: inDays(10), reason: 'Migration of returns' }] },
  'catalog-prices': { access: [{ client: 'support-checkout', scopes: ['read'] }, { client: 'orders-checkout', scopes: ['read'] }] },
  'hr-staff': { access: [{ client: 'hr-portal', group: 'staff', scopes: ['read'] }] },
  'hr-leave': { access: [{ client: 'hr-portal', user: 'nina', scopes: ['write'], expires: inDays(20) }] },
  'shipping-rates': { enforcement: 'report' },
});

/** @param {World} am */
async function addServices(am) {
  await forAll(TEAMS, (team) => am.put(`${ACME}/teams/${team}`, { prefix: `${team}-`, members: [{ group: `${team}-developers` }] }));

  const clients = APPLICATIONS.flatMap((name) => TEAMS.map((team) => ({ team, id: `${team}-${name}` })));
  await forAll(clients.filter(({ id }) => !/^s.*-(jobs|portal)$/.test(id)), ({ team, id }) => am.put(`${ACME}${CLIENTS}/${id}`, {
    coreOAuth2ClientConfig: { userpassword: WITH_SECRET.includes(id) ? 'secret' : undefined },
    advancedOAuth2ClientConfig: { grantTypes: id.endsWith('-web') ? ['authorization_code', 'refresh_token'] : ['client_credentials'] },
    owners: [{ team }],
  }));

  const apis = Object.entries(SERVICES).flatMap(([team, names], at) => names.map((name, index) => ({ name: `${team}-${name}`, api: serviceOf(at, index) })));
  await forAll(apis, ({ name, api }) => {
    const { access = [], ...more } = particulars()[name] ?? {};
    return am.put(`${ACME}/apis/${name}`, { ...api, ...more, access: [...api.access, ...access] });
  });
}

/** Requests a token for an API. @param {World} am @param {string} client @param {string} api @param {string} [scope] */
export const tokenOf = (am, client, api, scope, secret = 'secret') =>
  asClient(`${am.base}/am/oauth2${ACME}/access_token`, client, secret, { grant_type: 'client_credentials', audience: api, ...scope && { scope } });

/** Asks as a gateway does, and returns the status. @param {World} am @param {string} api @param {string} request @param {string} [token] */
export async function check(am, api, request, token) {
  const [method, path] = request.split(' ');
  const headers = token ? { Authorization: `Bearer ${token}` } : undefined;

  return (await fetch(`${am.base}/am/oauth2${ACME}/apis/${api}/ext-authz${path}`, { method, headers })).status;
}

/** Client, API, and its numbers of allowed and denied requests. @type {[string, string, number, number][]} */
export const TRAFFIC = [
  ['orders-checkout', 'payments-ledger', 24, 6],
  ['billing-checkout', 'payments-ledger', 10, 2],
  ['orders-checkout', 'payments-refunds', 12, 3],
  ['support-checkout', 'catalog-prices', 30, 1],
];

/** @param {World} am */
export async function createCompany(am) {
  await am.realm({ name: 'acme' });
  await am.put(`${ACME}/realm-config/services/oauth-oidc`, {});
  await addPeople(am);
  await addServices(am);

  for (const [client, api, allowed, denied] of TRAFFIC) {
    const { access_token: token } = await tokenOf(am, client, api);
    assert.ok(token, client);
    await forAll([...Array(allowed).fill('GET /items/7'), ...Array(denied).fill('POST /items/7')], (request) => check(am, api, request, token));
  }
}
