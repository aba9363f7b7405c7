// From an empty realm to a protected API, and then its plans, its file and its restrictions.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { assertAccessible } from './accessibility.js';
import { ACME, check, CLIENTS, tokenOf } from './company.js';
import { until } from './nodes.js';
import { at, says, signedIn } from './person.js';
import { ADMIN, PASSWORD, world } from './world.js';

/** @type {Awaited<ReturnType<typeof world>>} */
let am;
/** @type {import('playwright-core').Page} */
let page;
/** @type {ReturnType<typeof at>} */
let admin;

before(async () => {
  am = await world();
  await am.realm({ name: 'acme' });
  await am.put(`${ACME}/realm-config/services/oauth-oidc`, {});

  page = await signedIn(am, '', 'amAdmin', ADMIN, { viewport: { width: 1280, height: 800 } });
  admin = at(page);
});
after(() => am.close());

/** @param {string} screen */
const open = (screen, tab = '') => page.goto(`${am.base}/am/console${screen}?realm=/acme&tab=${tab}`);
/** @param {string} path */
const stored = (path) => am.send('GET', `${ACME}${path}`);
/** @param {string} name @param {object} body */
const putApi = (name, body) => am.put(`${ACME}/apis/${name}`, { scopes: ['read', 'admin'], ...body });
/** @param {string} label */
const inDialog = (label) => page.getByRole('dialog').getByLabel(label, { exact: true });
/** @param {string | RegExp} text */
const states = (text) => says(page.locator('dialog.confirm'), text);

const ROUTES = [{ path: '/admin/*', scopes: ['admin'] }, { path: '/*', public: true }];

test('an empty realm leads to an API that a gateway has checked', async () => {
  await open('/');
  await says(page, 'Protect your first API');
  await assertAccessible(page);
  await admin.click('Register the service', 'link');
  await admin.fill('Client ID', 'orders');
  await admin.click('Register');
  const secret = await page.locator('.secret code').innerText();

  await admin.click('Declare an API for it to call', 'link');
  await admin.fill('Name', 'stock');
  await admin.fill('Scope', 'read');
  assert.equal(await page.getByLabel('Token lifetime').isVisible(), false);
  await assertAccessible(page);

  // An error opens the section of its field.
  await page.getByText('More settings').click();
  await admin.fill('Token lifetime', 'soon');
  await page.getByText('More settings').click();
  await admin.click('Create');
  await says(page, 'Invalid tokenLifetime');
  await admin.fill('Token lifetime', '300');
  await admin.click('Create');
  await says(page, 'No gateway has checked a request for this API yet.');
  assert.deepEqual([(await stored('/clients/orders')).type, (await stored('/apis/stock')).strictPaths], ['service', true]);

  await admin.menu('Overview');
  await admin.click('Add a rule', 'link');
  await admin.click('Add rule');
  await inDialog('Client').fill('orders');
  await inDialog('read').check();
  await admin.confirm('Add rule');
  await says(page, 'A rule now grants read');

  await admin.menu('Overview');
  await admin.click('Connect a gateway', 'link');
  await page.getByRole('tab', { name: 'nginx' }).waitFor();
  await says(page, 'No checks yet');

  assert.equal(await check(am, 'stock', 'GET /items', (await tokenOf(am, 'orders', 'stock', 'read', secret)).access_token), 200);
  await until('the check is recorded', async () => (await stored('/apis/stock/usage')).hasChecks);
  await admin.menu('Overview');
  await says(page, 'No API is in report mode.');
  assert.equal(await page.getByText(/Protect your first API|No checks yet/).count(), 0);
});

test('the first snippet protects a service with the package for Node.js', async (context) => {
  await open('/apis/stock', 'snippets');
  const snippet = await page.getByRole('tabpanel', { name: 'Node.js' }).innerText();
  const titles = await page.getByRole('tablist', { name: 'Snippets' }).getByRole('tab').allInnerTexts();
  assert.deepEqual(titles.slice(0, 4), ['Node.js', 'Python', 'Go', 'Spring Boot']);

  const program = [
    "import { createServer } from 'node:http';",
    "const app = { listen: () => createServer((request, response) => response.end(request.caller.client)).listen(0, '127.0.0.1') };",
    snippet.replace('"quorate-sdk"', JSON.stringify(import.meta.resolve('../../sdk/node/src/index.mjs'))),
    'export { server };',
  ].join('\n');
  const { server } = await import(`data:text/javascript,${encodeURIComponent(program)}`);
  context.after(() => server.close().closeAllConnections());
  await until('the service listens', () => server.listening);

  await am.put(`${ACME}/clients/orders`, { secret: 'secret' });
  const address = `http://127.0.0.1:${server.address().port}/items`;
  const headers = { Authorization: `Bearer ${(await tokenOf(am, 'orders', 'stock', 'read')).access_token}` };
  assert.equal(await (await fetch(address, { headers })).text(), 'orders');
  assert.equal((await fetch(address)).status, 401);
});

test('a route accepts any token only by choice', async () => {
  await putApi('items', { routes: [{ methods: ['GET'], path: '/items/*', scopes: ['read'] }] });
  await open('/apis/items', 'routes');
  await admin.click('Add route');
  await inDialog('Methods').fill('DELETE');
  await inDialog('Path').fill('/items/*');
  await admin.confirm('Add route');
  await says(page, 'Invalid scopes: choose a scope');

  await inDialog('Requires').selectOption('any');
  await admin.confirm('Add route');
  await states('Weaker: DELETE /items/* of API items (denied →');
  assert.equal((await stored('/apis/items')).routes.length, 1);

  await admin.confirm('Save');
  await says(page, 'is saved.');
  assert.deepEqual((await stored('/apis/items')).routes[1], { methods: ['DELETE'], path: '/items/*', scopes: [] });
});

test('the removal of a route shows what becomes public, the failing test, and the change for the file', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-'));
  context.after(() => rm(directory, { recursive: true }));

  const api = await putApi('wiki', { routes: ROUTES, tests: [{ path: '/admin/users', expect: 'deny' }] });
  await open('/apis/wiki', 'snippets');
  await admin.click('YAML file', 'tab');
  const file = await page.getByRole('tabpanel', { name: 'YAML file' }).innerText();
  assert.match(file, /^version: 2\n/);

  await writeFile(join(directory, 'wiki.yaml'), file);
  const env = { QUORATE_URL: `${am.base}/am`, QUORATE_ADMIN_PASSWORD: ADMIN };
  execFileSync(String(process.env.QUORATE), ['apply', directory, '--strict', '--source', 'acme/wiki'], { env, stdio: 'pipe' });
  assert.deepEqual(await stored('/apis/wiki'), api);

  await open('/apis/wiki', 'routes');
  await admin.click('Remove /admin/*');
  await states('Public: /admin/* of API wiki');
  await states(/Test 1: GET \/admin\/users .*should be denied/);
  assert.equal(await inDialog('Change for the file').textContent(), '  apis:\n    wiki:\n      routes:\n-       - {path: "/admin/*", scopes: [admin]}');
  assert.equal(await check(am, 'wiki', 'GET /admin/users'), 401);

  if (process.env.PICTURES) await page.getByRole('dialog').screenshot({ path: fileURLToPath(new URL('../../docs/guides/plan.png', import.meta.url)) });
  await assertAccessible(page);
});

test('if planning fails, the dialog says so and still offers the write', async () => {
  await putApi('blog', { routes: ROUTES });
  await open('/apis/blog', 'routes');
  await page.route(/_action=plan/, (route) => route.fulfill({ status: 501 }), { times: 1 });

  await admin.click('Remove /*');
  await states('The server could not plan this change.');
  await admin.confirm('Remove route');
  await says(page, 'is removed.');
  assert.deepEqual((await stored('/apis/blog')).routes, ROUTES.slice(0, 1));
});

test('a restriction shows who loses access, is marked wherever its rules are listed, and its deletion restores access', async () => {
  await am.put(`${ACME}/users/olga`, { userpassword: PASSWORD }, '4.1');
  await am.put(`${ACME}/groups/pay`, { members: { uniqueMember: ['olga'] } }, '4.1');
  await am.put(`${ACME}${CLIENTS}/till`, {
    coreOAuth2ClientConfig: { userpassword: 'secret' },
    advancedOAuth2ClientConfig: { grantTypes: ['client_credentials'] },
  });
  const access = [{ client: 'till', scopes: ['read'] }, { client: 'till', group: 'pay', scopes: ['admin'] }, { client: 'orders', scopes: ['read'] }];
  const api = await putApi('pay', { access, owners: [{ group: 'pay' }] });
  const marks = (/** @type {typeof page} */ one) => one.getByRole('row', { name: /Restricted by withdraw-pay-till/ });
  const shown = /withdraw-pay-till, by amadmin: <b>Leaked<\/b> key/i;

  await open('/apis/pay', 'access');
  await page.getByRole('row', { name: /^orders/ }).waitFor();
  assert.equal(await page.getByRole('button', { name: /Withdraw/ }).count(), 0);

  await admin.click('Restrict');
  await inDialog('Name').fill('withdraw-pay-till');
  await inDialog('Client').fill('till');
  await inDialog('Reason').fill('<b>Leaked</b> key');
  await assertAccessible(page);
  await admin.confirm('Show who loses access');
  await states(/Loses: client till for group pay: admin of API pay/);
  assert.doesNotMatch(await page.locator('dialog.confirm').innerText(), /orders/);
  assert.equal((await tokenOf(am, 'till', 'pay', 'read')).scope, 'read');

  await admin.confirm('Create restriction');
  await says(page, shown);
  await marks(page).nth(1).waitFor();
  assert.equal(await marks(page).count(), 2);
  await assertAccessible(page);
  assert.equal((await tokenOf(am, 'till', 'pay', 'read')).error, 'invalid_scope');
  assert.deepEqual(await stored('/apis/pay'), api);

  const ofOwner = await signedIn(am, '/apis/pay?realm=/acme&tab=why', 'olga', PASSWORD);
  await says(ofOwner, shown);
  assert.equal(await ofOwner.getByRole('button', { name: 'Restrict' }).count(), 0);
  await at(ofOwner).fill('Client', 'till');
  await at(ofOwner).click('Explain');
  await says(ofOwner.getByRole('region', { name: 'Why?' }), shown);

  await at(ofOwner).tab('Access rules');
  await marks(ofOwner).nth(1).waitFor();
  await at(ofOwner).menu('Overview');
  await says(ofOwner, 'It applies to: till at pay.');

  await open('/');
  await says(page, shown);
  await page.goto(`${am.base}/am/console/service-map?realm=/acme&service=till`);
  await marks(page).nth(1).waitFor();
  assert.equal(await page.getByText('In use', { exact: true }).count(), 0);
  await assertAccessible(page);
  await open('/users/olga', 'access');
  await says(page, 'admin: restricted by withdraw-pay-till');
  await open('/groups/pay', 'access');
  await marks(page).waitFor();

  await open('/clients/till', 'access');
  await marks(page).nth(1).waitFor();
  await admin.click('Delete');
  await states('API pay loses its rules for this client');
  await states('restriction withdraw-pay-till');
  await admin.confirm('Cancel');

  await admin.click('withdraw-pay-till', 'link');
  await page.getByRole('row', { name: /^withdraw-pay-till .* till pay / }).waitFor();
  await assertAccessible(page);
  await admin.click('Delete withdraw-pay-till');
  await states(/Gains: client till for group pay/);
  await admin.confirm('Delete');
  await says(page, 'is deleted.');
  assert.equal((await tokenOf(am, 'till', 'pay', 'read')).scope, 'read');
});

test('a restriction closes a public route', async () => {
  await putApi('help', { routes: ROUTES });
  await open('/restrictions');
  await admin.click('New restriction');
  await inDialog('Name').fill('uploads');
  await inDialog('Deny').selectOption('routes');
  await inDialog('Path').fill('/uploads/*');

  // An empty name must not mean all APIs.
  await admin.confirm('Show who loses access');
  await says(page.getByRole('dialog'), 'Invalid apis[0]');
  await inDialog('API').fill('help');
  await admin.confirm('Show who loses access');
  await states('/uploads/*');
  await admin.confirm('Create restriction');
  await says(page, 'The restriction uploads is saved.');

  assert.deepEqual([await check(am, 'help', 'GET /uploads/a'), await check(am, 'help', 'GET /other')], [403, 200]);
});
