// Passkeys, with an authenticator that the browser simulates: on the server's own pages, and with AM's JavaScript SDK.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { authenticator, signOut, world } from './world.js';

let am;
before(async () => { am = await world({ host: 'localhost' }); });
after(() => am.close());

/** Asks for a name, then for a passkey; who has none registers one. */
const withName = (config) => ({
  name: ['UsernameCollectorNode', {}, { outcome: 'use' }],
  use: ['WebAuthnAuthenticationNode', config, { success: 'SUCCESS', noDevice: 'create', failure: 'FAILURE', error: 'FAILURE', unsupported: 'password' }],
  create: ['WebAuthnRegistrationNode', { ...config, generateRecoveryCodes: false }, { success: 'SUCCESS', failure: 'FAILURE', error: 'password', unsupported: 'password' }],
  password: ['PasswordCollectorNode', {}, { outcome: 'decide' }],
  decide: ['DataStoreDecisionNode', {}, { true: 'SUCCESS', false: 'FAILURE' }],
});

const login = (service) => `${am.base}/am/UI/Login?service=${service}&goto=/am/account`;

for (const asScript of [true, false]) {
  test(`a passkey is registered and signs in, asScript ${asScript}`, async () => {
    const user = `ann${asScript}`;
    await am.put(`/users/${user}`, { username: user, userpassword: 'correct horse' }, '4.1');
    await am.journey('Passkey', withName({ asScript }));
    const page = await am.page();
    const device = await authenticator(page);
    for (const created of [1, 1]) {
      await page.goto(login('Passkey'));
      await page.getByLabel('User name').fill(user);
      await page.getByRole('button', { name: 'Continue' }).click();
      await page.getByRole('heading', { name: 'Your account' }).waitFor();
      await page.getByText(`Signed in as`).waitFor();
      assert.equal((await device.credentials()).length, created);
      await page.getByText('New Security Key').waitFor();
      await signOut(page);
    }
    assert.ok((await device.credentials())[0].signCount > 1, 'it has signed');
    assert.deepEqual(page.violations, []);
  });
}

test('a device names its user', async () => {
  const config = { requiresResidentKey: true, userVerificationRequirement: 'REQUIRED' };
  await am.put('/users/zoe', { username: 'zoe', userpassword: 'correct horse' }, '4.1');
  await am.journey('Create', { name: ['UsernameCollectorNode', {}, { outcome: 'create' }],
    create: ['WebAuthnRegistrationNode', { ...config, generateRecoveryCodes: false }, { success: 'SUCCESS' }] });
  await am.journey('Nameless', { use: ['WebAuthnAuthenticationNode', config, { success: 'SUCCESS', failure: 'FAILURE' }] });
  const page = await am.page();
  await authenticator(page);
  await page.goto(login('Create'));
  await page.getByLabel('User name').fill('zoe');
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByRole('heading', { name: 'Your account' }).waitFor();
  await signOut(page);
  await page.goto(login('Nameless'));
  await page.getByText('zoe').waitFor();
});

test('who has no passkey at hand tries again, or goes on without', async () => {
  await am.put('/users/tim', { username: 'tim', userpassword: 'correct horse' }, '4.1');
  await am.journey('Undecided', withName({}));
  const page = await am.page();
  const device = await authenticator(page);
  await device.agrees(false);
  await page.goto(login('Undecided'));
  await page.getByLabel('User name').fill('tim');
  await page.getByRole('button', { name: 'Continue' }).click();
  await page.getByText('Your device asks for').waitFor();
  await page.getByRole('button', { name: 'Continue without a passkey' }).click();
  await page.getByLabel('Password', { exact: true }).waitFor();
});

for (const [mode, options] of [['WebAuthn', {}], ['script', { javaScriptEnabled: false }]]) {
  test(`a browser without ${mode} says so, and goes on without a passkey`, async () => {
    await am.journey('Passkey', withName({}));
    const page = await am.page(options);
    await page.addInitScript(() => { delete window.PublicKeyCredential; });
    await page.goto(login('Passkey'));
    await page.getByLabel('User name').fill('babs');
    await page.getByRole('button', { name: 'Continue' }).click();
    await page.getByText('can’t use passkeys').waitFor();
    await page.getByRole('button', { name: 'Continue without a passkey' }).click();
    await page.getByLabel('Password', { exact: true }).fill('correct horse');
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('heading', { name: 'Your account' }).waitFor();
  });
}

for (const asScript of [true, false]) {
  test(`AM's SDK registers and signs in, asScript ${asScript}`, async () => {
    const user = `sdk${asScript}`;
    await am.put(`/users/${user}`, { username: user, userpassword: 'correct horse' }, '4.1');
    await am.journey('Sdk', withName({ asScript }));
    const page = await am.page();
    const device = await authenticator(page);
    // The SDK as an application of the same origin would load it.
    await page.route(`${am.base}/sdk/**`, async (route) => {
      const path = new URL(route.request().url()).pathname.slice('/sdk/'.length);
      if (!path) return route.fulfill({ contentType: 'text/html', body: '<!doctype html><title>application</title>' });
      const file = new URL(`node_modules/@forgerock/javascript-sdk/dist/${path}`, import.meta.url);
      return route.fulfill({ contentType: 'text/javascript', body: await readFile(file) });
    });
    await page.goto(`${am.base}/sdk/`);
    const signIn = () => page.evaluate(async ({ serverUrl, name }) => {
      const part = async (path) => (await import(`/sdk/${path}/index.js`)).default;
      const [Config, FRAuth, FRWebAuthn] = [await part('config'), await part('fr-auth'), await part('fr-webauthn')];
      Config.set({ serverConfig: { baseUrl: serverUrl, timeout: 10000 }, realmPath: 'root', tree: 'Sdk' });
      let step = await FRAuth.start();
      step.getCallbackOfType('NameCallback').setName(name);
      step = await FRAuth.next(step);
      const kind = FRWebAuthn.getWebAuthnStepType(step);
      step = await FRAuth.next(await (kind === 2 ? FRWebAuthn.register(step, 'My laptop') : FRWebAuthn.authenticate(step)));
      return { kind, type: step.type, payload: step.payload };
    }, { serverUrl: `${am.base}/am/`, name: user });
    for (const kind of [2, 1]) {
      const done = await signIn();
      assert.deepEqual([done.kind, done.type], [kind, 'LoginSuccess'], JSON.stringify(done));
      await page.context().clearCookies();
    }
    assert.equal((await device.credentials()).length, 1);
  });
}
