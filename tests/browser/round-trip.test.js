// What is made in the console behaves the same in a realm that gets its `get -o yaml`, unless that names what is missing.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { decodeJwt, exportJWK, generateKeyPair, SignJWT } from 'jose';
import { CLIENTS } from './company.js';
import { at, says, signedIn } from './person.js';
import { ADMIN, PASSWORD, signIn, world } from './world.js';

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {import('playwright-core').Locator} Locator */

const BINARY = process.env.QUORATE ?? assert.fail('QUORATE must name the binary');

const [ORIGINAL, COPY] = ['original', 'copy'];
const USERS = ['ada', 'bob', 'eve'];
const VERIFIER = 'v'.repeat(43);
const CLUSTER = 'https://cluster.invalid';
const CLUSTER_KEYS = await generateKeyPair('ES256');

/** For each kind of `quorate get`, the REST collection with all stored attributes, and the objects that the console makes. */
const KINDS = {
  'groups': { collection: '/groups', names: ['sales', 'shop', 'staff'] },
  'clients': { collection: CLIENTS, names: ['deploy', 'leaked', 'orders', 'portal', 'tv', 'wiki'] },
  'workload-issuers': { collection: '/workload-issuers', names: ['cluster'] },
  'teams': { collection: '/teams', names: ['shop'] },
  'apis': { collection: '/apis', names: ['stock'] },
  'restrictions': { collection: '/restrictions', names: ['closed', 'leak'] },
};

/** The attributes that the server derives from the realm, or from the time of a write. */
const ASSIGNED = ['_rev', 'realm', 'dn', 'universalid', 'created'];

/** @type {Awaited<ReturnType<typeof world>>} */
let am;
/** @type {Page} */
let page;
/** @type {ReturnType<typeof at>} */
let admin;
let directory = '';

/** The secrets that the console has shown, by client. @type {Map<string, string>} */
const secrets = new Map();

before(async () => {
  [am, directory] = await Promise.all([world(), mkdtemp(join(tmpdir(), 'quorate-'))]);

  for (const realm of [ORIGINAL, COPY]) {
    quorate('/', ['create', 'realm', realm]);
    for (const user of USERS) await am.put(`${pathOf(realm)}/users/${user}`, { userpassword: PASSWORD, mail: [`${user}@example.com`] }, '4.1');
  }

  page = await signedIn(am, '', 'amAdmin', ADMIN, { viewport: { width: 1280, height: 800 } });
  admin = at(page);
  await page.goto(`${am.base}/am/console?realm=/${ORIGINAL}`);
});
after(() => Promise.all([am.close(), rm(directory, { recursive: true })]));

/** @param {string} realm */
const pathOf = (realm) => `/realms/root/realms/${realm}`;
/** @param {string} realm */
const oauth2 = (realm) => `${am.base}/am/oauth2${pathOf(realm)}`;
const callback = () => `${am.end.url}/callback`;

/** Runs a command that must succeed, and returns its output. @param {string} realm @param {string[]} words @param {string} [input] */
function quorate(realm, words, input) {
  const env = { HOME: directory, QUORATE_URL: `${am.base}/am`, QUORATE_ADMIN_PASSWORD: ADMIN };

  return execFileSync(BINARY, [...words, '--realm', realm], { cwd: directory, env, input, encoding: 'utf8', stdio: 'pipe' });
}

// The console.

/** @param {string} name */
const row = (name) => page.getByRole('group', { name, exact: true });
const dialog = () => page.locator('dialog.task');

/** @param {string} list in the menu @param {string} link to the form */
async function openForm(list, link) {
  await admin.menu(list);
  await admin.click(link, 'link');
}

/** @param {Page | Locator} place @param {Record<string, string>} texts by label */
async function fillIn(place, texts) {
  for (const [label, text] of Object.entries(texts)) await place.getByLabel(label, { exact: true }).fill(text);
}

/** @param {string} name @param {string} member @param {Record<string, string>} [texts] */
async function createGroup(name, member, texts) {
  await openForm('Groups', 'New group');
  await fillIn(page, { Name: name, Members: member, ...texts });
  await admin.click('Create');
  await says(page, `${name} is created.`);
}

/** @param {string} id @param {string} type @param {Record<string, string>} [texts] @param {RegExp[]} [toggled] checkboxes */
async function registerClient(id, type, texts, toggled = []) {
  await openForm('Clients', 'New client');
  await page.getByRole('radio', { name: type }).check();
  await fillIn(page, { 'Client ID': id, ...texts });
  for (const name of toggled) await page.getByRole('checkbox', { name }).click();

  await admin.click('Register');
  await says(page, `${id} is registered`);

  const secret = page.locator('.secret code');
  if (await secret.count()) secrets.set(id, await secret.innerText());
}

/** Changes the client that was just registered. @param {string} id @param {Record<string, string>} texts by attribute */
async function editClient(id, texts) {
  await admin.click(`Open ${id}`, 'link');
  await admin.click('Edit', 'link');

  for (const [attribute, text] of Object.entries(texts)) {
    await admin.fill('Find a setting', attribute);
    await page.locator('.setting:visible').getByRole('textbox').fill(text);
  }

  await admin.click('Save');
  await admin.confirm('Save');
  await says(page, 'Saved.');
}

/** @param {string} name @param {string} kind of what it denies @param {Record<string, string>} texts */
async function createRestriction(name, kind, texts) {
  await admin.menu('Restrictions');
  await admin.click('New restriction');
  await dialog().getByLabel('Deny').selectOption(kind);
  await fillIn(dialog(), { Name: name, ...texts });

  await admin.confirm('Show who loses access');
  await admin.confirm('Create restriction');
  await says(page, `The restriction ${name} is saved.`);
}

// What is stored.

/** Returns the attributes of an object, without the sections of a client. @param {string} realm @param {string} path */
async function attributes(realm, path) {
  const stored = await am.send('GET', `${pathOf(realm)}${path}`, undefined, path.startsWith('/groups') ? '4.1' : '1.0');

  return Object.fromEntries(Object.entries(stored).flatMap(([name, value]) => (name.endsWith('Config') ? Object.entries(value) : [[name, value]])));
}

/** Returns the attributes in which the copy of an object differs. @param {string} path */
async function differences(path) {
  const [original, copy] = await Promise.all([attributes(ORIGINAL, path), attributes(COPY, path)]);
  const names = Object.keys({ ...original, ...copy }).filter((name) => !ASSIGNED.includes(name));

  return names.filter((name) => !isDeepStrictEqual(original[name], copy[name]));
}

/** Returns what the output for one object names as missing. @param {string} kind @param {string} name */
function missing(kind, name) {
  const [, named] = /# Not in this file: (.*)/.exec(quorate(ORIGINAL, ['get', kind, name, '-o', 'yaml'])) ?? [];

  return named?.split(', ') ?? [];
}

// What the objects do.

/** @param {string} address @param {Record<string, string>} form */
const post = async (address, form) => (await fetch(address, { method: 'POST', body: new URLSearchParams(form) })).json();

/** Requests a token with the client's secret, if it has one. @param {string} realm @param {string} client @param {Record<string, string>} form */
function requestToken(realm, client, form) {
  const secret = secrets.get(client);

  return post(`${oauth2(realm)}/access_token`, { client_id: client, ...secret && { client_secret: secret }, ...form });
}

/** @param {string} realm @param {string} client */
const ownToken = (realm, client, scope = 'api://stock/read') => requestToken(realm, client, { grant_type: 'client_credentials', scope });

/** Returns a token of the workload issuer. @param {string} subject @param {string} audience */
const workloadToken = (subject, audience) => new SignJWT({ iss: CLUSTER, sub: subject, aud: audience })
  .setProtectedHeader({ alg: 'ES256' }).setIssuedAt().setExpirationTime('10m').sign(CLUSTER_KEYS.privateKey);

/** Returns the status with which a gateway would respond. @param {string} realm @param {string} request @param {string} [token] */
async function check(realm, request, token) {
  const [method = '', path = ''] = request.split(' ');
  const original = { 'X-Forwarded-Method': method, 'X-Forwarded-Host': 'stock.example.com', 'X-Forwarded-Uri': `/v1${path}` };
  const headers = { ...original, ...token && { Authorization: `Bearer ${token}` } };

  return (await fetch(`${oauth2(realm)}/gateway/forward-auth`, { headers })).status;
}

/** Returns a browser in which the user has a session. @param {string} realm @param {string} user */
async function browserOf(realm, user) {
  const browser = await am.page();
  await browser.goto(`${am.base}/am/UI/Login?realm=/${realm}`);
  await signIn(browser, user);
  await browser.getByRole('link', { name: 'Sign out' }).waitFor();

  return browser;
}

/** Signs in to an application. @param {Page} browser @param {string} realm @param {string} client @param {string} scope */
async function authorize(browser, realm, client, scope) {
  const challenge = { code_challenge: createHash('sha256').update(VERIFIER).digest('base64url'), code_challenge_method: 'S256' };
  const query = new URLSearchParams({ client_id: client, response_type: 'code', redirect_uri: callback(), scope, ...challenge });
  await browser.goto(`${oauth2(realm)}/authorize?${query}`);

  const consent = browser.getByRole('button', { name: 'Allow', exact: true });
  const isAsked = await consent.isVisible();
  if (isAsked) await consent.click();
  await says(browser, 'arrived');

  const response = new URL(browser.url()).searchParams;
  const code = response.get('code');
  if (!code) return { error: response.get('error') };

  const form = { grant_type: 'authorization_code', code, redirect_uri: callback(), code_verifier: VERIFIER };
  return { isAsked, ...await requestToken(realm, client, form) };
}

/** @param {Page} browser @param {string} realm */
async function connectDevice(browser, realm) {
  const device = await post(`${oauth2(realm)}/device/code`, { client_id: 'tv', scope: 'openid email' });
  await browser.goto(device.verification_uri_complete);
  await browser.getByRole('button', { name: 'Connect', exact: true }).click();
  await browser.getByRole('heading', { name: /connected/ }).waitFor();

  return requestToken(realm, 'tv', { grant_type: 'urn:ietf:params:oauth:grant-type:device_code', device_code: device.device_code });
}

/** Returns the status with which a new API is created. @param {string} realm @param {string} token @param {string} name @param {object} [api] */
async function declare(realm, token, name, api) {
  const headers = { 'Authorization': `Bearer ${token}`, 'Content-Type': 'application/json' };
  const body = JSON.stringify({ scopes: ['read'], ...api });

  return (await fetch(`${am.base}/am/json${pathOf(realm)}/apis/${name}`, { method: 'PUT', headers, body })).status;
}

test('the console creates groups', async () => {
  await createGroup('sales', 'ada', { Description: 'They sell' });
  await createGroup('staff', 'bob');

  await admin.tab('Subgroups');
  await admin.click('Add subgroup');
  await fillIn(dialog(), { Group: 'sales' });
  await admin.confirm('Add subgroup');
  await says(page, 'sales is now in staff.');
});

test('the console creates clients of each type', async () => {
  await registerClient('orders', 'A service');
  await registerClient('leaked', 'A service');
  await registerClient('deploy', 'A service', { Scopes: 'quorate:write' });
  await registerClient('portal', 'An app', { 'Redirect URI': callback() }, [/^First-party/]);
  await registerClient('tv', 'A device');

  await registerClient('wiki', 'A web application', { 'Redirect URI': callback() }, [/claim groups$/]);
  await editClient('wiki', { allowedGroups: 'staff', postLogoutRedirectUri: `${am.end.url}/bye`, authorizationCodeLifetime: '90' });

  assert.deepEqual([...secrets.keys()], ['orders', 'leaked', 'deploy', 'wiki']);
});

test('the console creates a team', async () => {
  await openForm('Teams', 'New team');
  await fillIn(page, { Name: 'shop', Description: 'Sells "things": #1', Prefix: 'shop-', Hosts: '*.shop.example.com', User: 'bob' });

  await admin.click('Add member');
  await row('Member 1').getByLabel('Kind').selectOption('client');
  await fillIn(row('Member 1'), { Name: 'deploy' });

  await admin.choose('Groups that its APIs may name', 'Only these');
  await fillIn(page, { 'Allowed groups': 'sales', 'Allowed attributes': 'departmentNumber' });

  await admin.click('Create');
  await page.getByRole('heading', { name: 'shop', exact: true }).waitFor();
});

test('the console creates an API', async () => {
  await openForm('APIs', 'New API');
  await fillIn(page, { 'Name': 'stock', 'Description': 'Costs &{price}', 'Hosts': 'stock.example.com', 'Base path': '/v1' });
  await fillIn(row('Scope 1'), { 'Scope': 'read', 'Text on the consent page': 'See the stock' });
  await admin.click('Add scope');
  await fillIn(row('Scope 2'), { Scope: 'write' });

  for (const [index, client] of ['orders', 'leaked', 'portal'].entries()) {
    await admin.click('Add rule');
    await fillIn(row(`Rule ${index + 1}`), { Client: client, Expires: '2077-01-01' });
    await row(`Rule ${index + 1}`).getByLabel('read').check();
  }
  await row('Rule 3').getByLabel('Acts for').selectOption('group');
  await fillIn(row('Rule 3'), { Group: 'sales' });

  for (const [index, [method, scope]] of Object.entries({ GET: 'read', POST: 'write' }).entries()) {
    await admin.click('Add route');
    await fillIn(row(`Route ${index + 1}`), { Methods: method, Path: '/items/*' });
    await row(`Route ${index + 1}`).getByLabel(scope).check();
  }
  await admin.click('Add route');
  await fillIn(row('Route 3'), { Path: '/health' });
  await row('Route 3').getByLabel('Requires').selectOption('public');

  await page.getByText('More settings').click();
  await admin.fill('Token lifetime', '120');
  await admin.click('Create');
  await says(page, 'stock is saved.');
});

test('the console creates a workload issuer', async () => {
  const keys = JSON.stringify({ keys: [await exportJWK(CLUSTER_KEYS.publicKey)] });
  await openForm('Workload issuers', 'New workload issuer');
  await fillIn(page, { 'Name': 'cluster', 'Issuer': CLUSTER, 'JWK set': keys });

  await admin.click('Add binding');
  await fillIn(row('Binding 1'), { Client: 'orders', Value: 'pod:orders' });
  await admin.click('Add API');
  await fillIn(row('API 1'), { API: 'stock', Audiences: 'stock-api' });

  await admin.click('Create');
  await says(page, 'cluster is saved.');
});

test('the console creates restrictions', async () => {
  await createRestriction('leak', 'clients', { Client: 'leaked', API: 'stock', Reason: 'Leaked secret', Expires: '2077-01-01' });
  await createRestriction('closed', 'routes', { Methods: 'GET', Path: '/items/9', API: 'stock' });
});

test('the output of get changes nothing in its own realm, and applies to another one', async () => {
  const texts = Object.keys(KINDS).map((kind) => quorate(ORIGINAL, ['get', kind, '-o', 'yaml']));
  const file = texts.join('---\n').replaceAll(`realm: /${ORIGINAL}\n`, '');
  assert.deepEqual([...secrets.values()].filter((secret) => file.includes(secret)), []);
  await writeFile(join(directory, 'all.yaml'), file);

  // A plan with changes has the exit status 3.
  quorate(ORIGINAL, ['plan', 'all.yaml']);
  quorate(COPY, ['apply', 'all.yaml']);

  for (const [kind, { names }] of Object.entries(KINDS)) {
    for (const realm of [ORIGINAL, COPY]) assert.deepEqual(quorate(realm, ['get', kind, '-o', 'name']).trim().split('\n'), names);
  }
});

test('the copies differ in exactly what the output names', async () => {
  const named = [];
  const differing = [];

  for (const [kind, { collection, names }] of Object.entries(KINDS)) {
    for (const name of names) {
      named.push(...missing(kind, name).map((setting) => `${name}: ${setting}`));
      differing.push(...(await differences(`${collection}/${name}`)).map((attribute) => `${name}: ${attribute}`));
    }
  }

  // No read shows a secret, so the next test tries them.
  const withSecrets = [...differing, ...[...secrets.keys()].map((client) => `${client}: secret`)];
  assert.deepEqual(differing, ['sales: description', 'wiki: authorizationCodeLifetime']);
  assert.deepEqual(named.toSorted(), withSecrets.toSorted());
});

test('the copy of a client accepts its secret only after that is set', async () => {
  for (const [client, secret] of secrets) {
    assert.equal((await ownToken(COPY, client)).error, 'invalid_client');
    quorate(COPY, ['client', 'update', client, '--secret-file', '-'], secret);
  }
});

for (const realm of [ORIGINAL, COPY]) {
  test(`services and workloads have the access that was entered, in the ${realm}`, async () => {
    const { access_token: token, scope } = await ownToken(realm, 'orders');
    const { exp = 0, iat = 0 } = decodeJwt(token);
    assert.deepEqual([scope, exp - iat], ['api://stock/read', 120]);
    assert.equal((await ownToken(realm, 'leaked')).error, 'invalid_scope');

    const statuses = { 'GET /items/7': 200, 'POST /items/7': 403, 'GET /items/9': 403, 'GET /items/7;x=1': 403, 'GET /other': 403 };
    for (const [request, status] of Object.entries(statuses)) assert.equal(await check(realm, request, token), status, request);
    assert.deepEqual([await check(realm, 'GET /health'), await check(realm, 'GET /items/7')], [200, 401]);

    const { issuer } = await (await fetch(`${oauth2(realm)}/.well-known/openid-configuration`)).json();
    for (const [subject, expected] of Object.entries({ 'pod:orders': [undefined, 200], 'pod:other': ['invalid_client', 401] })) {
      const { error } = await post(`${oauth2(realm)}/access_token`, {
        grant_type: 'client_credentials',
        scope: 'api://stock/read',
        client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
        client_assertion: await workloadToken(subject, issuer),
      });

      assert.deepEqual([error, await check(realm, 'GET /items/7', await workloadToken(subject, 'stock-api'))], expected, subject);
    }
  });

  test(`users sign in to the applications as was entered, in the ${realm}`, async () => {
    const [ada, bob, eve] = [await browserOf(realm, 'ada'), await browserOf(realm, 'bob'), await browserOf(realm, 'eve')];

    const wiki = await authorize(ada, realm, 'wiki', 'openid email groups');
    const { email, groups } = decodeJwt(wiki.id_token);
    assert.deepEqual([wiki.isAsked, email, groups], [false, 'ada@example.com', ['sales', 'staff']]);
    assert.equal((await authorize(eve, realm, 'wiki', 'openid')).error, 'access_denied');

    const portal = await authorize(ada, realm, 'portal', 'api://stock/read');
    assert.deepEqual([portal.isAsked, await check(realm, 'GET /items/7', portal.access_token)], [true, 200]);
    assert.equal((await authorize(bob, realm, 'portal', 'api://stock/read')).error, 'invalid_scope');

    // A page at the app's origin refreshes twice with the same token, as two tabs do.
    const form = { grant_type: 'refresh_token', client_id: 'portal', refresh_token: portal.refresh_token };
    const refresh = () => ada.evaluate(async ({ address, body }) => (await fetch(address, { method: 'POST', body: new URLSearchParams(body) })).status,
      { address: `${oauth2(realm)}/access_token`, body: form });
    assert.deepEqual([await refresh(), await refresh()], [200, 200]);

    assert.equal(decodeJwt((await connectDevice(eve, realm)).id_token).email, 'eve@example.com');
  });

  test(`the team has the limits that were entered, in the ${realm}`, async () => {
    const { access_token: token } = await ownToken(realm, 'deploy', 'quorate:write');
    const forGroup = (/** @type {string} */ group) => ({ access: [{ client: 'portal', group, scopes: ['read'] }] });

    assert.deepEqual({
      withinLimits: await declare(realm, token, 'shop-cart', { hosts: ['cart.shop.example.com'], ...forGroup('sales') }),
      otherPrefix: await declare(realm, token, 'pay-cart'),
      otherHost: await declare(realm, token, 'shop-pay', { hosts: ['pay.example.com'] }),
      otherGroup: await declare(realm, token, 'shop-staff', forGroup('staff')),
    }, { withinLimits: 201, otherPrefix: 403, otherHost: 403, otherGroup: 403 });
  });
}
