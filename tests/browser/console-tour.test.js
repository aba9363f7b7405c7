// The steps of docs/start/console-tour.md, on three nodes. With PICTURES=1 it takes the pictures of that page anew.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { until } from './nodes.js';
import { asClient, at, says, signedIn } from './person.js';
import { ADMIN, PASSWORD, signIn, world } from './world.js';

const file = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const SCOPE = 'api://stock/read';
let am;
before(async () => {
  am = await world({ count: 3 });
});
after(() => am.close());

test('one API calls another, set up by mouse', async () => {
  const page = await signedIn(am, '', 'amAdmin', ADMIN, { viewport: { width: 1000, height: 800 } });
  const { menu, click, confirm, fill, choose } = at(page);
  async function picture(name) {
    if (!process.env.PICTURES) return;
    const clip = await page.locator('main').evaluate((main) => {
      scrollTo(0, 0);
      const { x, y, width } = main.getBoundingClientRect();
      const bottom = Math.max(...[...main.children].map((child) => child.getBoundingClientRect().bottom));
      return { x, y, width, height: Math.min(bottom - y + 16, 640) };
    });
    await page.screenshot({ path: file(`docs/start/console-tour/${name}.jpg`), quality: 55, clip });
  }
  async function create(list, fields, more) {
    await menu(list);
    await click(/^New/, 'link');
    for (const [name, text] of Object.entries(fields)) await fill(name, text);
    await more?.();
    await click(/^(Create|Save)$/);
    await says(page, 'is created');
  }

  await create('Realms', { Name: 'alpha' });
  const clientSecrets = {};
  for (const name of ['orders', 'stock']) {
    await menu('Clients');
    await click('New client', 'link');
    await fill('Client ID', name);
    if (name === 'orders') await picture('client');
    await click('Register');
    clientSecrets[name] = await page.locator('.secret code').textContent();
  }

  await create('Identity Gateway agents', { Name: 'evaluator', Password: PASSWORD });
  await menu('Journeys');
  await click('AgentLogin', 'link');
  await says(page, 'First step');
  await picture('journey');
  const secrets = { 'url': `${am.base}/am`, 'cookie': 'iPlanetDirectoryPro', 'gateway': 'evaluator', 'gateway-password': PASSWORD };
  for (const [name, Value] of Object.entries(secrets)) await create('Secrets', { Name: `esv-demo-${name}`, Value });
  for (const [Name, context] of [['scope', 'OAuth2 validate scope'], ['policy', 'OAuth2 access token modification']]) {
    const Source = await readFile(file(`src/server/cli/demo/scripts/${Name}.js`), 'utf8');
    await create('Scripts', { Name, Source }, () => choose('Runs for', context));
  }

  await create('Resource types', { Name: 'stock', Patterns: 'api://stock/*', Actions: 'GRANT' });
  await create('Policy sets', { Name: 'stock' }, () => click('stock', 'checkbox'));
  await create('Policies', { 'Name': 'read', 'Resources': SCOPE, 'Claim value': 'orders' }, async () => {
    await choose('Policy set', 'stock');
    await choose('GRANT', 'Allow');
    await picture('policy');
  });

  await menu('Clients');
  await click('orders', 'link');
  await click('Edit', 'link');
  await click('Authorization code', 'checkbox');
  await fill('Redirect URIs', am.end.url);
  await page.locator('summary', { hasText: 'OAuth2 Provider Overrides' }).click();
  await click('Enable OAuth2 Provider Overrides', 'checkbox');
  for (const [plugin, script] of [['Scope Validation', 'scope'], ['Access Token Modification', 'policy']]) {
    await choose(`${plugin} Plugin Type`, 'Script');
    await choose(`${plugin} Script`, script);
  }
  await click('Save');
  await says(page, 'Saved.');
  await click('History', 'link');
  await says(page, 'Until amadmin changed it');
  await picture('history');

  const endpoints = (base) => `${base}/am/oauth2/realms/root/realms/alpha`;
  const call = (client, { port }, endpoint, form) =>
    asClient(`${endpoints(`http://127.0.0.1:${port}`)}/${endpoint}`, client, clientSecrets[client], form);
  /** `orders` gets a token from node 1, and `stock` verifies it on node 2. */
  async function isForStock(grant, subject) {
    const issued = await call('orders', am.nodes[0], 'access_token', grant);
    assert.ok(issued.access_token, JSON.stringify(issued));
    const verified = await call('stock', am.nodes[1], 'introspect', { token: issued.access_token });
    const { active, client_id: client, scope, aud, policyResult, user_id: owner } = verified;
    assert.deepEqual([active, client, scope, aud, policyResult, owner], [true, 'orders', 'read', 'stock', true, subject]);
    return issued.access_token;
  }
  const token = await isForStock({ grant_type: 'client_credentials', scope: SCOPE }, 'orders');

  await am.put('/alpha/users/ada', { username: 'ada', userpassword: PASSWORD }, '4.1');
  await menu('Why? Ask a policy');
  await choose('Kind', 'user');
  await fill('Who', 'ada');
  await fill('Resource', SCOPE);
  await click('Ask');
  await says(page, 'Closest: read, if claims.subject were orders.');
  await page.getByRole('row', { name: 'claims.subject orders ada' }).waitFor();
  await picture('why');
  await click('What if ada were let in?');
  await click('Save read');
  await says(page, 'read is saved');
  const ada = await am.page();
  const request = { response_type: 'code', client_id: 'orders', scope: SCOPE, redirect_uri: am.end.url };
  await ada.goto(`${endpoints(am.base)}/authorize?${new URLSearchParams(request)}`);
  await signIn(ada, 'ada');
  await ada.getByRole('button', { name: 'Allow', exact: true }).click();
  await says(ada, 'arrived');
  const code = new URL(ada.url()).searchParams.get('code');
  await isForStock({ grant_type: 'authorization_code', code, redirect_uri: am.end.url }, 'ada');

  await menu('Clients');
  await click('orders', 'link');
  await click('End all its tokens');
  await confirm('End all tokens');
  await says(page, /ended on all nodes, in \d+ ms/);
  for (const node of am.nodes) assert.equal((await call('stock', node, 'introspect', { token })).active, false);

  // Each node shows the events of all.
  for (const { port } of am.nodes) {
    const search = { headers: { 'X-Requested-With': 'test' }, data: { topics: ['config'], object: 'orders' } };
    const found = await (await page.request.post(`http://127.0.0.1:${port}/am/json/alpha/realm-audit/trail?_action=search`, search)).json();
    assert.deepEqual([found.complete, ...found.result.map(({ operation }) => operation)], [true, 'UPDATE', 'UPDATE', 'CREATE']);
  }

  // It also adds up their gateway checks and SCIM requests.
  await am.put('/alpha/apis/prices', { scopes: ['read'] });
  for (const { port } of am.nodes) {
    await until('the node has the API', async () => (await fetch(`${endpoints(`http://127.0.0.1:${port}`)}/apis/prices/ext-authz/a`)).status === 401);
  }
  await menu('Overview');
  await says(page, 'Denied: 3');
  assert.deepEqual((await am.send('GET', '/alpha/realm-audit/provisioning')).unreachableNodes, []);

  await menu('Nodes');
  await page.getByRole('heading', { name: 'Cluster health' }).waitFor();
  await says(page, 'It goes on if one more node fails.');
  assert.equal(await page.getByRole('cell', { name: /GB$/ }).count(), 3);
  await am.nodes[2].kill();
  await until('two nodes go on', async () => (await page.request.get(`${am.base}/am/json/global-config/cluster`)).ok());
  await click('Refresh');
  await says(page, /Node 3: unreachable.*If one more node fails, nobody can sign in/);
  await picture('nodes');
  await menu('Audit log');
  await says(page, 'Events may be missing: node 3 did not answer.');
  await menu('Overview');
  await says(page, 'The checks of node 3 are missing');
  assert.deepEqual(page.violations, []);

  await isForStock({ grant_type: 'client_credentials', scope: SCOPE }, 'orders');
});
