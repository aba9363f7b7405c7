// Applications that are configured for Keycloak, after an import: keycloak-js in a page, and oauth2-proxy before a site.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import http from 'node:http';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { freePort } from './nodes.js';
import { ADMIN, PASSWORD, signIn, world } from './world.js';

const SECRET = 'the-secret-of-the-proxy';
const SHOP = '/realms/root/realms/shop';

/** In functions that run in a page, this name is that page's global. */
const keycloak = /** @type {any} */ (undefined);

/** The page of a single-page application, with the library's default settings. @param {string} url @param {string} onLoad */
const application = (url, onLoad) => `<!doctype html><title>Shop</title><h1>starting</h1><script type="module">
  import Keycloak from '/keycloak.js';
  window.keycloak = new Keycloak({ url: '${url}', realm: 'shop', clientId: 'web' });
  const isSignedIn = await keycloak.init({ onLoad: '${onLoad}', silentCheckSsoRedirectUri: location.origin + '/silent.html' });
  document.querySelector('h1').textContent = isSignedIn ? 'Hello ' + keycloak.idTokenParsed.name : 'Signed out';
</script>`;

/** @type {Awaited<ReturnType<typeof world>>} */
let am;
/** @type {import('node:child_process').ChildProcess | undefined} */
let proxy;
let directory = '';
let pages = '';
let proxied = '';

const site = http.createServer(async (request, response) => {
  const { pathname } = new URL(request.url ?? '', 'http://site');

  if (pathname.endsWith('.js')) {
    response.setHeader('Content-Type', 'text/javascript');
    response.end(await readFile(new URL(basename(pathname), import.meta.resolve('keycloak-js'))));
  } else if (pathname === '/behind') {
    const { 'x-forwarded-email': email, 'x-forwarded-groups': groups, 'x-forwarded-access-token': token } = request.headers;
    response.setHeader('Content-Type', 'text/plain');
    response.end(JSON.stringify({ email, groups: String(groups).split(','), token }));
  } else {
    response.setHeader('Content-Type', 'text/html');
    response.end(application(am.base, pathname === '/orders' ? 'login-required' : 'check-sso'));
  }
});

/** @param {string[]} words */
const quorate = (...words) => promisify(execFile)(process.env.QUORATE ?? '', [...words, '--url', `${am.base}/am`, '--realm', 'shop'], {
  env: { ...process.env, QUORATE_ADMIN_PASSWORD: ADMIN },
});

/** @param {string} username @param {string} password @param {object} more */
const user = (username, password, more) => ({
  username, enabled: true, email: `${username}@example.com`, emailVerified: true, credentials: [{ type: 'password', value: password }], ...more,
});

async function importRealm() {
  const file = join(directory, 'shop-realm.json');
  await writeFile(file, JSON.stringify({
    realm: 'shop',
    enabled: true,
    users: [
      user('ann', PASSWORD, { firstName: 'Ann', lastName: 'Lee', realmRoles: ['default-roles-shop', 'buyer'], clientRoles: { web: ['reviewer'] } }),
      user('bob', `${PASSWORD} too`, { realmRoles: ['default-roles-shop'] }),
    ],
    clients: [
      { clientId: 'web', publicClient: true, redirectUris: [`${pages}/*`, `${pages}/start`], webOrigins: ['+'] },
      { clientId: 'proxy', secret: SECRET, redirectUris: [`${proxied}/oauth2/callback`] },
    ],
  }));

  await am.realm({ name: 'shop' });
  await quorate('import', '--keycloak-paths', '--plain-passwords', '--redirect-prefixes', file);
}

async function startProxy() {
  const issuer = `${am.base}/realms/shop`;
  const options = {
    'provider': 'keycloak-oidc', 'oidc-issuer-url': issuer, 'client-id': 'proxy', 'client-secret': SECRET, 'allowed-role': 'buyer',
    'http-address': new URL(proxied).host, 'redirect-url': `${proxied}/oauth2/callback`, 'upstream': pages, 'email-domain': '*',
    'cookie-secret': 'a-cookie-secret-of-32-characters', 'cookie-secure': false, 'cookie-refresh': '1s', 'pass-access-token': true,
    'skip-provider-button': true, 'backend-logout-url': `${issuer}/protocol/openid-connect/logout?id_token_hint={id_token}`,
  };
  proxy = spawn('oauth2-proxy', Object.entries(options).map(([name, value]) => `--${name}=${value}`), { stdio: ['ignore', 'ignore', 'inherit'] });
  await once(proxy, 'spawn');

  for (let attempt = 0; attempt < 300; attempt++) {
    if (await fetch(`${proxied}/ping`).then(({ ok }) => ok, () => false)) return;
    await sleep(100);
  }
  throw new Error('oauth2-proxy does not start');
}

before(async () => {
  am = await world();
  directory = await mkdtemp(join(tmpdir(), 'quorate-keycloak-'));
  await once(site.listen(0, '127.0.0.1'), 'listening');
  pages = `http://localhost:${/** @type {import('node:net').AddressInfo} */ (site.address()).port}`;
  proxied = `http://localhost:${await freePort()}`;

  await importRealm();
  await startProxy();
});
after(async () => {
  proxy?.kill();
  site.close();
  await rm(directory, { recursive: true });
  await am.close();
});

/** @param {'add' | 'remove'} change */
const setRole = (change) => am.send('POST', `${SHOP}/users/ann/groups?_action=editMemberships`, { [change]: ['client-role/web/reviewer'] });

test('keycloak-js signs in, sees roles, refreshes and signs out', async (t) => {
  t.after(() => setRole('add'));
  const page = await am.page();
  const roles = () => page.evaluate(() => [keycloak.hasRealmRole('buyer'), keycloak.hasResourceRole('reviewer'), keycloak.hasRealmRole('reviewer')]);

  await page.goto(`${pages}/orders?id=7#/items`);
  await signIn(page, 'ann');
  await page.getByRole('heading', { name: 'Hello Ann Lee' }).waitFor();
  assert.equal(page.url(), `${pages}/orders?id=7#/items`);
  assert.deepEqual(await roles(), [true, true, false]);
  assert.equal((await page.evaluate(() => keycloak.loadUserInfo())).preferred_username, 'ann');
  assert.equal((await page.evaluate(() => keycloak.loadUserProfile())).lastName, 'Lee');

  await setRole('remove');
  assert.equal(await page.evaluate(() => keycloak.updateToken(-1)), true);
  assert.deepEqual(await roles(), [true, false, false]);

  const second = await page.context().newPage();
  await second.goto(`${pages}/`);
  await second.getByRole('heading', { name: 'Hello Ann Lee' }).waitFor();

  await page.evaluate(() => { keycloak.logout({ redirectUri: `${location.origin}/` }); });
  await page.getByRole('heading', { name: 'Signed out' }).waitFor();
  assert.equal(await second.evaluate(() => keycloak.updateToken(-1).then(() => 'refreshed', () => keycloak.authenticated)), false);
});

for (const [path, match] of [['/cart/7', 'below a prefix'], ['/start', 'with an exact URI']]) {
  test(`keycloak-js signs out to the page at which it has signed in, ${match}`, async () => {
    const page = await am.page();
    await page.goto(`${pages}${path}`);
    await page.getByRole('heading', { name: 'Signed out' }).waitFor();

    await page.evaluate(() => { keycloak.login(); });
    await signIn(page, 'ann');
    await page.getByRole('heading', { name: 'Hello Ann Lee' }).waitFor();
    assert.equal(page.url(), `${pages}${path}`);

    await page.evaluate(() => { keycloak.logout(); });
    await page.getByRole('heading', { name: 'Signed out' }).waitFor();
    assert.equal(page.url(), `${pages}${path}`);
  });
}

test('oauth2-proxy signs in, sees roles, refreshes and signs out', async (t) => {
  t.after(() => setRole('add'));
  const page = await am.page();
  const seen = async () => JSON.parse(await page.getByText('"groups"').innerText());

  await page.goto(`${proxied}/behind`);
  await signIn(page, 'ann');
  const first = await seen();
  assert.equal(first.email, 'ann@example.com');
  assert.ok(first.groups.includes('role:buyer') && first.groups.includes('role:web:reviewer'), first.groups);

  await setRole('remove');
  await sleep(2100);
  await page.reload();
  const { token } = await seen();
  assert.notEqual(token, first.token);
  assert.equal(JSON.parse(Buffer.from(token.split('.')[1], 'base64url').toString()).resource_access.web, undefined);

  await page.goto(`${proxied}/oauth2/sign_out?rd=/behind`);
  await page.getByLabel('User name').waitFor();
});

test('oauth2-proxy rejects a user without its role', async () => {
  const page = await am.page();
  await page.goto(`${proxied}/behind`);
  await signIn(page, 'bob', `${PASSWORD} too`);
  await page.getByText('403', { exact: true }).waitFor();
});
