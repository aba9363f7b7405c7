// The console asks before it interrupts users or services, or does what cannot be undone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { SignJWT } from 'jose';
import { assertAccessible } from './accessibility.js';
import { asClient, at, says, signedIn } from './person.js';
import { PASSWORD, world } from './world.js';

/** @typedef {import('playwright-core').Page} Page */
/** @typedef {ReturnType<typeof at>} Person */

const ACME = '/realms/root/realms/acme';
const CLIENTS = '/realm-config/agents/OAuth2Client';
const WIDE = { viewport: { width: 1280, height: 800 } };

/** @type {Awaited<ReturnType<typeof world>>} */
let am;
before(async () => {
  am = await world();
  await am.realm({ name: 'acme' });
  await am.realm({ name: 'eu', parentPath: '/acme' });
  await am.put(`${ACME}/realm-config/services/oauth-oidc`, {});
  for (const name of ['olga', 'rita', 'nina']) await am.put(`${ACME}/users/${name}`, { userpassword: PASSWORD }, '4.1');
  await am.put(`${ACME}/groups/shop`, { members: { uniqueMember: ['olga', 'nina'] } }, '4.1');
  await am.put(`${ACME}/groups/admins`, { members: { uniqueMember: ['rita'] }, privileges: { RealmAdmin: true } }, '4.1');
  await am.put(`${ACME}/teams/shop`, { prefix: 'shop-', members: [{ group: 'shop' }] });
});
after(() => am.close());

/** Creates a service of the team, with the secret `first`. @param {string} id */
const service = (id) => am.put(`${ACME}${CLIENTS}/${id}`, {
  coreOAuth2ClientConfig: { userpassword: 'first', defaultScopes: ['read'] },
  advancedOAuth2ClientConfig: { grantTypes: ['client_credentials'] },
  owners: [{ team: 'shop' }],
});

/** @param {string} id @param {string} secret @returns {Promise<string | undefined>} */
const token = async (id, secret) =>
  (await asClient(`${am.base}/am/oauth2${ACME}/access_token`, id, secret, { grant_type: 'client_credentials' })).access_token;

/** @param {string} id @param {string} secret @param {string | undefined} issued */
const isActive = async (id, secret, issued) =>
  (await asClient(`${am.base}/am/oauth2${ACME}/introspect`, id, secret, { token: issued })).active;

/** Signs Nina in elsewhere. @returns {Promise<string>} */
async function session() {
  const headers = { 'X-OpenAM-Username': 'nina', 'X-OpenAM-Password': PASSWORD, 'Accept-API-Version': 'resource=2.1' };
  return (await (await fetch(`${am.base}/am/json${ACME}/authenticate`, { method: 'POST', headers })).json()).tokenId;
}

test('a client shows its type and credentials, and a second secret has no time limit', async () => {
  const fields = { type: 'service', secrets: ['new', 'old'], scopes: ['read'], owners: [{ team: 'shop' }] };
  await am.put(`${ACME}/clients/shop-typed`, fields);
  const page = await signedIn(am, '/clients/shop-typed?realm=/acme', 'olga', PASSWORD, WIDE);
  const credentials = page.getByRole('region', { name: 'Credentials' }).getByRole('listitem');

  await says(page.getByRole('region', { name: 'Settings' }), /^Service$/);
  await says(page, 'A second secret works too, without a time limit.');
  await credentials.nth(1).waitFor();
  const [first, second] = await credentials.allInnerTexts();
  assert.match(first ?? '', /^Secret\s+Since \d+ \w+ 2\d{3}/);
  assert.match(second ?? '', /^Second secret\s.*No time limit$/s);
  await assertAccessible(page);

  await at(page).click('End the second secret');
  await at(page).confirm('End the second secret');
  await says(page, 'The second secret no longer works.');
  await credentials.nth(1).waitFor({ state: 'detached' });

  const errorWith = async (/** @type {string} */ secret) =>
    (await asClient(`${am.base}/am/oauth2${ACME}/access_token`, 'shop-typed', secret, { grant_type: 'client_credentials', scope: 'read' })).error;
  assert.deepEqual([await errorWith('new'), await errorWith('old')], [undefined, 'invalid_client']);
});

for (const [role, user] of [['an owner', 'olga'], ['an administrator', 'rita']]) {
  test(`${role} rotates a secret with an overlap, ends the overlap, and rotates after a leak`, async () => {
    const id = `shop-${user}`;
    await service(id);
    const issued = await token(id, 'first');
    const page = await signedIn(am, `/clients/${id}?realm=/acme`, user, PASSWORD, WIDE);
    const person = at(page);

    await person.click('New secret');
    await page.getByRole('dialog').waitFor();
    await assertAccessible(page);
    await page.keyboard.press('Escape');
    assert.ok(await isActive(id, 'first', issued));

    await person.click('New secret');
    await person.confirm('Create new secret');
    const second = await page.locator('.secret code').innerText();
    assert.ok(await token(id, 'first'));
    assert.ok(await isActive(id, second, issued));
    await assertAccessible(page);

    await page.reload();
    const until = (await page.getByText('The former secret works until').innerText()).replace(/.*until |\.$/g, '');
    assert.ok(Math.abs(Date.parse(until) - Date.now() - 86_400_000) < 300_000, until);
    await person.click('End the former secret');
    await person.confirm('End the former secret');
    await says(page, 'The former secret no longer works.');
    assert.equal(await token(id, 'first'), undefined);

    await person.click('New secret');
    await page.getByLabel('End the current secret now').check();
    await person.confirm('Create new secret');
    const third = await page.locator('.secret code').innerText();
    assert.equal(await token(id, second), undefined);
    assert.equal(await isActive(id, third, issued), false);
    assert.equal(await page.getByText('The former secret works until').count(), 0);
  });
}

/** @param {string} id */
const clientPage = (id) => signedIn(am, `/clients/${id}?realm=/acme`, 'rita', PASSWORD, WIDE);

/** Clicks twice, before any response to the first click. @param {Page} page @param {string} name */
const clickTwice = (page, name) => page.getByRole('button', { name, exact: true }).evaluate((/** @type {HTMLElement} */ button) => {
  button.click();
  button.click();
});

test('a double click opens one dialog', async () => {
  await service('shop-twice');
  const page = await clientPage('shop-twice');

  for (const name of ['New secret', 'End all its tokens', 'Delete']) {
    await clickTwice(page, name);
    await page.locator('dialog.confirm').first().waitFor();
    await page.waitForTimeout(1000);
    assert.equal(await page.locator('dialog.confirm').count(), 1, name);

    await page.keyboard.press('Escape');
    await page.locator('dialog.confirm').waitFor({ state: 'detached' });
  }
});

test('a dialog that was opened before another rotation does not end the deployed secret', async () => {
  await service('shop-tabs');
  const first = await clientPage('shop-tabs');
  const second = await clientPage('shop-tabs');
  for (const page of [first, second]) {
    await at(page).click('New secret');
    await page.getByRole('dialog').waitFor();
  }

  await at(first).confirm('Create new secret');
  const created = await first.locator('.secret code').innerText();
  await at(second).confirm('Create new secret');
  await says(second, 'The client was changed in the meantime');
  await says(second, 'The former secret works until');
  assert.ok(await token('shop-tabs', 'first'));

  // The first page still offers to end the former secret, which is now another one.
  await at(second).click('New secret');
  await at(second).confirm('Create new secret');
  await second.locator('.secret code').waitFor();
  await at(first).click('End the former secret');
  await at(first).confirm('End the former secret');
  await says(first, 'The client was changed in the meantime');
  assert.ok(await token('shop-tabs', created));
});

test('a new secret is a key for HS512, and the dialog says which responses change at once', async () => {
  await am.put(`${ACME}${CLIENTS}/signer`, {
    coreOAuth2ClientConfig: { userpassword: 's'.repeat(64), defaultScopes: ['read'] },
    advancedOAuth2ClientConfig: { grantTypes: ['client_credentials'], tokenEndpointAuthMethod: 'client_secret_jwt' },
    signEncOAuth2ClientConfig: { tokenEndpointAuthSigningAlgorithm: 'HS512', idTokenSignedResponseAlg: 'HS256' },
  });
  const page = await clientPage('signer');
  await at(page).click('New secret');
  await page.getByRole('dialog').getByText('(idTokenSignedResponseAlg), and uses the new one at once').waitFor();
  assert.equal(await page.getByText('Both secrets work').count(), 0);

  await at(page).confirm('Create new secret');
  const secret = await page.locator('.secret code').innerText();

  const discovery = await (await fetch(`${am.base}/am/oauth2${ACME}/.well-known/openid-configuration`)).json();
  const claims = { iss: 'signer', sub: 'signer', aud: discovery.issuer, jti: 'one' };
  const assertion = new SignJWT(claims).setProtectedHeader({ alg: 'HS512' }).setExpirationTime('1m');
  const body = new URLSearchParams({
    grant_type: 'client_credentials',
    client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
    client_assertion: await assertion.sign(new TextEncoder().encode(secret)),
  });
  const response = await fetch(discovery.token_endpoint, { method: 'POST', body });
  assert.equal(response.status, 200, await response.text());
});

test('nothing is preselected while the cluster cannot keep the current secret', async () => {
  await service('shop-upgrade');
  const page = await clientPage('shop-upgrade');
  const json = { revision: '1', formerValidUntil: null, canKeepFormer: false, responseKeySettings: [] };
  await page.route('**/shop-upgrade/secret', (/** @type {import('playwright-core').Route} */ route) => route.fulfill({ json }));

  await at(page).click('New secret');
  await page.getByRole('dialog').getByText('quorate cluster upgrade').waitFor();
  assert.ok(await page.getByLabel('Keep the current secret').isDisabled());
  assert.equal(await page.getByRole('radio', { checked: true }).count(), 0);

  await page.getByRole('button', { name: 'Create new secret' }).click();
  assert.ok(await page.getByRole('dialog').isVisible());
});

/** Saves a generated form after a change of its JSON. @param {(object: any) => void} change */
const editing = (change) => async (/** @type {Person} */ person, /** @type {Page} */ page) => {
  await person.click('Advanced (JSON)', 'tab');
  const object = JSON.parse(await page.getByLabel('JSON', { exact: true }).inputValue());
  change(object);
  await person.fill('JSON', JSON.stringify(object));
  await person.click('Save');
};

/** @param {...(string | RegExp)} names of buttons */
const pressing = (...names) => async (/** @type {Person} */ person) => {
  for (const name of names) await person.click(name);
};

const CLIENT_FORM = `/edit${CLIENTS}/shop-web`;
const REALM_FORM = `/edit/global-config/realms/${btoa('/acme/eu').replaceAll('=', '')}`;

/** Screen, action, and the effect that its dialog states.
 * @type {Record<string, [string, (person: Person, page: Page) => Promise<void>, string]>} */
const ACTIONS = {
  'lock a user': ['/users/nina', pressing('Lock'), 'All sessions and tokens of the user end now'],
  'replace a password': ['/users/nina', pressing('New password'), 'The current password stops working'],
  'end a session': ['/users/nina', pressing('End'), 'nina is signed out there'],
  'end all sessions': ['/users/nina', pressing(/^End all/), 'nina is signed out there'],
  'delete a user': ['/users/nina', pressing('Delete'), 'This cannot be undone'],
  'remove a user from a group': ['/edit-user/nina', pressing(/^Remove/, 'Save'), 'these groups: shop'],
  'lock a user in the form': ['/edit/users/nina', editing((user) => { user.inetUserStatus = ['Inactive']; }), 'tokens of the user end'],
  'remove a member of a group': ['/edit/groups/shop', pressing('Remove nina', 'Save'), 'that the group gives: nina'],
  'remove a member on the page of a group': ['/groups/shop', pressing('Remove nina'), 'nina loses the access'],
  'remove a subgroup': ['/edit/groups/staff', editing((group) => { group.subgroups = []; }), 'that the group gives: shop'],
  'remove a member of a team': ['/teams/shop/edit', pressing(/^Remove/, 'Save'), 'Loses: group shop'],
  'end the tokens of a client': ['/clients/shop-web', pressing('End all its tokens'), 'Its requests fail'],
  'delete a client': ['/clients/shop-web', pressing('Delete'), 'All its tokens end now'],
  'deactivate a client': [CLIENT_FORM, editing((client) => { client.coreOAuth2ClientConfig.status = 'Inactive'; }), 'all tokens, and it gets no new ones'],
  'make a client public':
    [CLIENT_FORM, editing((client) => { client.coreOAuth2ClientConfig.clientType = 'Public'; }), 'it becomes public, so it needs no secret'],
  'set a secret in the form':
    [CLIENT_FORM, editing((client) => { client.coreOAuth2ClientConfig.userpassword = 'other'; }), 'any current one stops working now'],
  'delete an API': ['/apis/shop-cart', pressing('Delete'), 'Its tokens stop working now'],
  'remove one rule': ['/apis/shop-cart?tab=access', pressing(/^Remove read/), 'Loses: client shop-web: read'],
  'remove one route': ['/apis/shop-items?tab=routes', pressing('Remove POST /items'), 'Stricter: POST /items of API shop-items'],
  'switch to report mode': ['/apis/shop-items', pressing('Switch to report mode'), 'let every request pass'],
  'remove an access rule': ['/edit/apis/shop-cart', editing((api) => { api.access = []; }), 'Loses: client shop-web: read'],
  'remove one of two routes of a path': ['/edit/apis/shop-items', editing((api) => { api.routes.splice(1, 1); }), 'Stricter: POST /items of'],
  'limit a route to one method':
    ['/edit/apis/shop-items', editing((api) => { api.routes[2].methods = ['GET']; }), '/orders of API shop-items ({scopes: [list]} → denied)'],
  'enforce an API': ['/edit/apis/shop-cart', editing((api) => { delete api.enforcement; }), 'report mode ends'],
  'restore a version without a rule': ['/history/apis?id=shop-cart', pressing('Bring back this version'), 'Loses: client shop-web: read'],
  'require MFA':
    ['/settings/realm-config/authentication', editing((all) => { all.general.mfaPolicy = 'required'; }), 'must sign in again'],
  'deactivate a realm': [REALM_FORM, editing((realm) => { realm.active = false; }), 'nobody can sign in to it'],
  'delete a realm': [REALM_FORM, pressing('Delete'), 'All users, clients and settings of the realm'],
};

test('each interrupting action states its effect, and cancelling it writes nothing', async (context) => {
  await service('shop-web');
  await am.put(`${ACME}/apis/shop-cart`, { scopes: { read: '' }, enforcement: 'report' });
  await am.put(`${ACME}/apis/shop-cart`, { scopes: { read: '' }, enforcement: 'report', access: [{ client: 'shop-web', scopes: ['read'] }] });
  await am.put(`${ACME}/groups/staff`, { subgroups: ['shop'] }, '4.1');
  const routes = [{ methods: ['GET'], path: '/items' }, { methods: ['POST'], path: '/items' }, { path: '/orders' }];
  await am.put(`${ACME}/apis/shop-items`, { scopes: { list: '' }, routes: routes.map((route) => ({ ...route, scopes: ['list'] })) });
  await session();
  await session();

  const page = await signedIn(am, '/?realm=/acme', 'rita', PASSWORD, WIDE);
  page.on('dialog', (/** @type {import('playwright-core').Dialog} */ unsaved) => unsaved.accept());
  /** @type {string[]} */
  const writes = [];
  page.on('request', (/** @type {import('playwright-core').Request} */ request) => {
    if (['PUT', 'DELETE'].includes(request.method()) || /_action=(logout|setGroups|editMemberships)/.test(request.url())) writes.push(request.url());
  });

  for (const [name, [screen, act, effect]] of Object.entries(ACTIONS)) {
    await context.test(name, async () => {
      await page.goto(`${am.base}/am/console${screen}`);
      await act(at(page), page);
      await page.getByRole('dialog').getByText(effect).waitFor();

      // The focus is on Cancel, or in a field that must be filled in first.
      await page.keyboard.press('Enter');
      if (name === 'delete a realm') await page.keyboard.press('Escape');
      await page.getByRole('dialog').waitFor({ state: 'detached' });
      assert.deepEqual(writes.splice(0), []);
    });
  }
  assert.deepEqual(page.violations, []);
});

test('a new password ends the sessions, as its dialog says', async () => {
  const tokenId = await session();
  const page = await signedIn(am, '/users/nina?realm=/acme', 'rita', PASSWORD, WIDE);
  await at(page).click('New password');
  await page.getByRole('dialog').waitFor();
  await assertAccessible(page);
  await at(page).confirm('Create new password');
  await says(page, 'The new password of nina');

  const headers = { 'Content-Type': 'application/json', 'Accept-API-Version': 'resource=2.1' };
  const request = { method: 'POST', headers, body: JSON.stringify({ tokenId }) };
  assert.equal((await (await fetch(`${am.base}/am/json${ACME}/sessions?_action=validate`, request)).json()).valid, false);
});

test('a realm is deleted only after its name is typed', async () => {
  const page = await signedIn(am, `${REALM_FORM}?realm=/acme`, 'rita', PASSWORD, WIDE);
  const person = at(page);
  await person.click('Delete');
  await page.getByLabel('Name of the realm').fill('e');
  await person.confirm('Delete');
  await page.getByLabel('Name of the realm').fill('eu');
  await person.confirm('Delete');
  await says(page, 'eu is deleted.');
});
