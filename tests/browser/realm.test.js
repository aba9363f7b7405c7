// The console's screens for email, users, login pages and identity providers, and what users then see.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { assertAccessible } from './accessibility.js';
import { until } from './nodes.js';
import { at, says, signedIn } from './person.js';
import { mailServer } from './smtp.js';
import { ADMIN, signIn, world } from './world.js';

const NEW_PASSWORD = 'a password of her own';

/** @type {Awaited<ReturnType<typeof world>>} */
let am;
/** @type {typeof am} */
let employer;
/** @type {Awaited<ReturnType<typeof mailServer>>} */
let smtp;
/** @type {Awaited<ReturnType<typeof signedIn>>} */
let page;
/** @type {ReturnType<typeof at>} */
let admin;
before(async () => {
  // Browsers keep cookies by name of the host, whatever the port.
  [employer, smtp] = [await world(), await mailServer()];
  am = await world({ host: 'localhost', env: { QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK: 'true', QUORATE_MAIL_ALLOWED_HOSTS: '127.0.0.1' } });
  page = await signedIn(am, '', 'amAdmin', ADMIN, { viewport: { width: 1280, height: 800 } });
  admin = at(page);
});
after(() => Promise.all([am.close(), employer.close(), smtp.close()]));

async function loginPage() {
  const visitor = await am.page();
  await visitor.goto(`${am.base}/am/UI/Login?goto=/am/account`);
  return visitor;
}

test('a mail server is set up and tested', async () => {
  await admin.fill('Find anything', 'smtp');
  await page.getByRole('option', { name: /Email/ }).click();
  await admin.fill('Recipient', 'ops@example.com');
  await admin.click('Send a test message');
  await says(page, 'The message was not sent');
  await admin.fill('SMTP server', '127.0.0.1');
  await admin.fill('Port', String(smtp.port));
  await admin.choose('Encryption', 'None');
  await admin.fill('Sender', 'Example <no-reply@example.com>');
  await admin.click('Save');
  await says(page, 'Saved.');
  await admin.click('Send a test message');
  await says(page, 'has accepted a message to ops@example.com');
  assert.match(smtp.messages.pop() ?? '', /can send email/);
  await assertAccessible(page);
});

test('an invited user sets a password, and an administrator edits her', async () => {
  await page.goto(`${am.base}/am/console/new-user`);
  await admin.fill('User name', 'nora');
  await admin.fill('Email', 'nora@example.com');
  await page.getByLabel('Send an invitation').check();
  await admin.click('Create');
  await says(page, 'The invitation is on its way');
  const nora = await am.page();
  const link = /href="([^"]+)"/.exec(await until('the invitation arrives', () => smtp.messages.pop()));
  assert.ok(link);
  await nora.goto(link[1]);
  await assertAccessible(nora);
  for (const input of await nora.locator('input[type=password]').all()) await input.fill(NEW_PASSWORD);
  await nora.getByRole('button', { name: 'Save' }).click();
  await nora.getByRole('link', { name: 'Sign in' }).click();
  await signIn(nora, 'nora', NEW_PASSWORD);
  await nora.getByRole('link', { name: 'Sign out' }).waitFor();

  await am.put('/groups/staff', {}, '4.0');
  await admin.click('Open nora', 'link');
  await admin.click('Edit', 'link');
  await admin.fill('Phone', '+47 555 0100');
  await admin.click('Add group');
  await page.keyboard.insertText('staff');
  await assertAccessible(page);
  await admin.click('Save');
  await says(page, 'nora is saved.');
  /** @param {string} path */
  const read = async (path) => (await page.request.get(`${am.base}/am/json${path}`)).json();
  assert.deepEqual((await read('/users/nora')).telephoneNumber, ['+47 555 0100']);
  assert.deepEqual((await read('/groups/staff')).members.uniqueMember, ['nora']);
});

test('branding is previewed and published, and self-service is switched on and off', async () => {
  await admin.menu('Login pages');
  await admin.fill('Company name', 'Example <Bank>');
  const logo = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 9 9"><circle cx="4" cy="4" r="4"/></svg>';
  await admin.upload('Logo', { name: 'logo.svg', mimeType: 'image/svg+xml', buffer: Buffer.from(logo) });
  await admin.fill('Colour', '#ffcc00');
  await assertAccessible(page);
  await page.getByRole('button', { name: /^Use #/ }).click();
  await admin.click('Preview');
  const [preview] = await Promise.all([page.context().waitForEvent('page'), admin.click('Open the preview', 'link')]);
  await says(preview, 'Example <Bank>');
  await preview.close();
  assert.doesNotMatch(await (await loginPage()).content(), /Bank/);
  await admin.click('Publish');
  await says(page, 'Published.');

  await page.getByLabel('Users can reset their password').click();
  await says(page, 'now links to the journey ForgottenPassword');
  await page.getByLabel('Anyone can register').click();
  await says(page, 'now links to the journey Registration');
  const visitor = await loginPage();
  await says(visitor, 'Example <Bank>');
  await assertAccessible(visitor);
  await visitor.getByRole('link', { name: 'Create an account' }).click();
  await visitor.getByRole('heading', { name: 'Create an account' }).waitFor();
  await page.getByLabel('Anyone can register').click();
  await admin.confirm('Save');
  await says(page, 'The journey Registration is disabled.');
  await visitor.reload();
  assert.equal(await visitor.getByRole('heading', { name: 'Create an account' }).count(), 0);
});

test('an identity provider is added under another name of the server, and its users sign in', async () => {
  await employer.put('/realm-config/agents/OAuth2Client/am', {
    coreOAuth2ClientConfig: { userpassword: 'secret', redirectionUris: [`${am.base}/am/UI/Login`], scopes: ['openid', 'profile', 'email'] },
    advancedOAuth2ClientConfig: { grantTypes: ['authorization_code'], tokenEndpointAuthMethod: 'client_secret_post' },
  });
  await employer.put('/users/erik', { userpassword: NEW_PASSWORD, mail: ['erik@example.com'], givenName: ['Erik'], sn: ['Berg'] }, '4.1');

  const forwarded = await signedIn({ ...am, base: am.base.replace('localhost', '127.0.0.1') }, '/identity-providers', 'amAdmin', ADMIN);
  const remote = at(forwarded);
  await remote.click('Connect a provider');
  await says(forwarded.getByRole('dialog'), `${am.base}/am/UI/Login`);
  const fields = { 'Name': 'employer', 'Button text': 'Example Ltd', 'Issuer URL': `${employer.base}/am/oauth2`, 'Client ID': 'am', 'Client secret': 'secret' };
  for (const [label, text] of Object.entries(fields)) await remote.fill(label, text);
  await remote.confirm('Connect');
  await forwarded.getByRole('row', { name: /employer/ }).waitFor();
  await assertAccessible(forwarded);
  assert.ok(!(await am.send('GET', '/realm-config/services/SocialIdentityProviders/oidcConfig/employer')).redirectURI);

  await remote.click('Test login at employer');
  await says(forwarded, `The provider sends users back to ${am.base}.`);

  const erik = await loginPage();
  await erik.getByRole('link', { name: 'Example Ltd' }).click();
  await signIn(erik, 'erik', NEW_PASSWORD);
  await erik.getByRole('button', { name: 'Allow', exact: true }).click();
  await erik.getByLabel('User name').fill('erik');
  await erik.getByRole('button').first().click();
  await erik.waitForURL(`${am.base}/am/account`);
});

test('a single-page application from the wizard gets a token from its own origin', async () => {
  await page.goto(`${am.base}/am/console/new-client`);
  await admin.fill('Client ID', 'spa');
  await page.getByRole('radio', { name: /^An app/ }).check();
  const redirect_uri = `${am.end.url}/callback`;
  await admin.fill('Redirect URI', redirect_uri);
  await admin.click('Register');
  await says(page, 'spa is registered');

  const user = await am.page();
  await user.goto(am.authorize({ client_id: 'spa', redirect_uri, scope: 'openid' }));
  await signIn(user);
  await user.getByRole('button', { name: 'Allow', exact: true }).click();
  await user.waitForURL(`${redirect_uri}*`);
  const form = { grant_type: 'authorization_code', client_id: 'spa', redirect_uri, code: new URL(user.url()).searchParams.get('code') ?? '',
    code_verifier: 'dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk' };
  const tokens = await user.evaluate(async ({ address, fields }) =>
    (await fetch(address, { method: 'POST', body: new URLSearchParams(fields) })).json(), { address: `${am.base}/am/oauth2/access_token`, fields: form });
  assert.equal(tokens.scope, 'openid');
  assert.equal((await am.send('GET', '/clients/spa')).type, 'app');
});
