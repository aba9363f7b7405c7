// A first afternoon in the console, without typing JSON. Each test builds on the one before.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { assertAccessible } from './accessibility.js';
import { asClient, at, says, signedIn } from './person.js';
import { ADMIN, authenticator, PASSWORD, signIn, world } from './world.js';

/** @type {Awaited<ReturnType<typeof world>>} */
let am;
/** @type {import('playwright-core').Page} */
let page;
/** Browser of the user `ada`. @type {import('playwright-core').Page} */
let ada;
/** @type {ReturnType<typeof at>} */
let admin;
let [secret, accessToken] = ['', ''];

before(async () => {
  am = await world({ host: 'localhost' });
  page = await signedIn(am, '', 'amAdmin', ADMIN, { viewport: { width: 1280, height: 800 } });
  [admin, ada] = [at(page), await am.page()];
});
after(() => am.close());

const issuer = () => `${am.base}/am/oauth2/realms/root/realms/shop`;
const shownSecret = async () => await page.locator('.secret code').textContent() ?? '';
/** @param {string} endpoint @param {Record<string, string>} form */
const asWiki = (endpoint, form) => asClient(`${issuer()}/${endpoint}`, 'wiki', secret, form);

/** @param {string} list @param {Record<string, string>} fields */
async function startNew(list, fields) {
  await admin.menu(list);
  await admin.click(/^New/, 'link');
  for (const [name, text] of Object.entries(fields)) await admin.fill(name, text);
}

/** @param {string} button @param {string} result */
async function submit(button, result) {
  await assertAccessible(page);
  await admin.click(button);
  await says(page, result);
}

test('create a realm', async () => {
  await page.goto(am.base);
  await admin.choose('Realm', 'New realm…');
  await admin.fill('Name', 'shop');
  await submit('Create', 'Protect your first API');
  await says(page, 'It has these recommended settings:');
  assert.equal((await am.send('GET', '/realms/root/realms/shop/realm-config/authentication')).general.mfaPolicy, 'optional');
  await assertAccessible(page);
  assert.equal(await page.getByLabel('Realm', { exact: true }).inputValue(), '/shop');
  await admin.menu('Keys');
  await says(page, 'Signing keys of /shop');
});

test('connect an OIDC application with group claims', async () => {
  await startNew('Users', { 'User name': 'ada', 'Email': 'ada@example.com' });
  await admin.click('Create');
  const temporary = await shownSecret();
  await startNew('Groups', { Name: 'editors', Members: 'ada' });
  await admin.click('Add');
  await submit('Create', 'editors is created');
  await startNew('Clients', { 'Client ID': 'wiki' });
  await admin.click(/^A web application/, 'radio');
  await admin.fill('Redirect URI', am.end.url);
  await admin.click(/groups$/, 'checkbox');
  await submit('Register', `${issuer()}/.well-known/openid-configuration`);
  await assertAccessible(page);
  secret = await shownSecret();

  const login = new URL(await page.getByRole('link', { name: 'Test login' }).getAttribute('href') ?? '');
  await ada.goto(login.href);
  await signIn(ada, 'ada', temporary);
  await ada.getByLabel(/New password/i).first().waitFor();
  for (const input of await ada.locator('input[type=password]').all()) await input.fill(PASSWORD);
  await assertAccessible(ada);
  await ada.keyboard.press('Enter');
  await says(ada, /code=/);
  for (const name of ['code_challenge', 'code_challenge_method']) login.searchParams.delete(name);
  await ada.goto(login.href);
  const code = new URL(ada.url()).searchParams.get('code') ?? '';
  const tokens = await asWiki('access_token', { grant_type: 'authorization_code', code, redirect_uri: am.end.url });
  const claims = JSON.parse(Buffer.from(tokens.id_token.split('.')[1], 'base64url').toString());
  assert.deepEqual([claims.iss, claims.groups, claims.email, claims.email_verified], [issuer(), ['editors'], 'ada@example.com', true]);
  accessToken = tokens.access_token;
});

test('require MFA, and sign in with the ready-made passkey journey', async () => {
  await admin.menu('Authentication settings');
  await admin.choose('MFA policy', 'Required');
  await assertAccessible(page);
  await admin.click('Save');
  await admin.confirm('Save');
  await says(page, 'Saved.');
  await authenticator(ada);
  await ada.goto(`${am.base}/am/account?realm=/shop`);
  await signIn(ada, 'ada');
  await says(ada, 'Set up a second factor');
  await assertAccessible(ada);
  await ada.getByText('Passkey', { exact: true }).click();
  await says(ada, /recovery codes/i);
  await ada.getByRole('checkbox').check();
  await ada.getByRole('button', { name: 'Continue' }).click();
  await ada.waitForURL(/\/am\/account/);
  await assertAccessible(ada);

  for (const journey of ['Password and authenticator app', 'Passkey, or else password']) {
    await admin.menu('Journeys');
    await admin.choose('Ready-made journey', journey);
    await admin.click('Add to the realm');
    await says(page, 'First step');
    await assertAccessible(page);
    assert.ok(await page.locator('.drawing').evaluate((box) => box.scrollWidth <= box.clientWidth));
  }
  await ada.context().clearCookies();
  await ada.goto(`${am.base}/am/UI/Login?realm=/shop&service=Passkey`);
  await ada.getByLabel('User name').fill('ada');
  await ada.keyboard.press('Enter');
  await ada.waitForURL(/\/am\/account/);
});

test('write a policy for a group, and find out why it denies a request', async () => {
  await startNew('Policies', { Name: 'edit', Resources: 'https://wiki.example.com/*' });
  await admin.choose('GET', 'Allow');
  await admin.choose('Subject type', 'Users and groups');
  await admin.fill('User or group name', 'editors');
  await admin.choose('Condition type', 'IPv4 address');
  await admin.fill('First address', '10.0.0.1');
  await admin.fill('Last address', '10.0.0.9');
  await admin.choose('Condition type', 'Any of');
  await admin.click('Advanced (JSON)', 'tab');
  assert.match(await page.getByLabel('JSON').inputValue(), /id=editors,ou=group,o=shop,[^]*"OR"[^]*10\.0\.0\.9/);
  await assertAccessible(page);
  await admin.click('Form', 'tab');
  await submit('Create', 'edit is created');

  await admin.menu('Why? Ask a policy');
  await admin.choose('Kind', 'user');
  await admin.fill('Who', 'ada');
  await admin.fill('Resource', 'https://wiki.example.com/home');
  await page.locator('select', { hasText: 'DELETE' }).selectOption('GET');
  for (const [address, answer] of [['10.0.0.5', 'By edit.'], ['10.0.1.5', 'Closest: edit']]) {
    await page.getByPlaceholder('ip=').fill(`ip=${address}`);
    await admin.click('Ask');
    await says(page, answer);
  }
});

test('the overview shows health, tokens and denials', async () => {
  await page.goto(`${am.base}/am/console/edit/realm-config/agents/OAuth2Client/wiki?realm=/shop`);
  await admin.click('Client credentials', 'checkbox');
  await submit('Save', 'Saved.');
  await am.put('/shop/apis/stock', { scopes: { read: '' } });
  assert.equal((await asWiki('access_token', { grant_type: 'client_credentials', scope: 'api://stock/read' })).error, 'invalid_scope');
  await page.goto(`${am.base}/am/console?realm=/shop`);
  for (const text of ['The cluster works.', '1 in the last hour', 'wiki → stock: read']) await says(page, text);
  await assertAccessible(page);
  await admin.menu('Security review');
  await says(page, 'Set an https base_url');
  await assertAccessible(page);
});

test('revoke the access of a user', async () => {
  assert.equal((await asWiki('introspect', { token: accessToken })).active, true);
  await admin.menu('Users');
  await admin.click('ada', 'link');
  await says(page, 'Account page');
  await assertAccessible(page);
  await admin.click('Lock');
  await admin.confirm('Lock');
  await says(page, 'every session and token ended');
  assert.equal((await asWiki('introspect', { token: accessToken })).active, false);
  await ada.reload();
  await ada.getByLabel('User name').waitFor();
});
