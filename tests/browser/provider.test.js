// People sign in with an account that they have at another provider: here, at another node of ours.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { signIn, signOut, trustProvider, world } from './world.js';

let employer;
let am;
before(async () => {
  // Browsers keep cookies by name of the host, whatever the port.
  employer = await world();
  am = await world({ host: 'localhost', env: { QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK: 'true' } });
  await trustProvider(am, employer);
  const part = async (nodeType, _id) => {
    await am.put(`/realms/root/realm-config/authentication/authenticationtrees/nodes/${nodeType}/${_id}`, {});
    return { _id, nodeType, displayName: _id };
  };
  const nodes = [await part('UsernameCollectorNode', 'u'), await part('PasswordCollectorNode', 'p'), await part('SelectIdPNode', 's')];
  await am.journey('Both', {
    page: ['PageNode', { nodes }, { localAuthentication: 'decide', socialAuthentication: 'there' }],
    decide: ['DataStoreDecisionNode', {}, { true: 'SUCCESS', false: 'FAILURE' }],
    there: ['SocialProviderHandlerNode', {}, { ACCOUNT_EXISTS: 'SUCCESS', NO_ACCOUNT: 'name' }],
    name: ['ValidatedUsernameNode', {}, { outcome: 'create' }],
    create: ['CreateObjectNode', {}, { CREATED: 'SUCCESS', FAILURE: 'FAILURE' }],
  });
});
after(async () => {
  await am?.close();
  await employer?.close();
});

const login = () => `${am.base}/am/UI/Login?service=Both&goto=/am/account`;

for (const javaScriptEnabled of [true, false]) {
  test(`the account of an employer opens one here, ${javaScriptEnabled ? 'with' : 'without'} JavaScript`, async () => {
    const page = await am.page({ javaScriptEnabled });
    await page.goto(login());
    await page.getByRole('button', { name: 'Example Ltd' }).click();
    await signIn(page);
    await page.getByRole('button', { name: 'Allow', exact: true }).click();
    // The account is new the first time.
    if (javaScriptEnabled) {
      await page.getByLabel('User name').fill('babs-of-example');
      await page.getByRole('button').first().click();
    }
    await page.waitForURL(`${am.base}/am/account`);
    await page.getByText('babs-of-example').first().waitFor();
    // Whoever is still signed in there needs no password.
    await signOut(page);
    await page.goto(login());
    await page.getByRole('button', { name: 'Example Ltd' }).click();
    await page.getByRole('button', { name: 'Allow', exact: true }).click();
    await page.waitForURL(`${am.base}/am/account`);
    assert.deepEqual(page.violations, []);
  });
}

test('name and password still work beside it', async () => {
  const page = await am.page();
  await page.goto(login());
  await signIn(page);
  await page.waitForURL(`${am.base}/am/account`);
});

test('people who do not want to go on there can start again', async () => {
  const page = await am.page();
  await page.goto(login());
  await page.getByRole('button', { name: 'Example Ltd' }).click();
  await signIn(page);
  await page.getByRole('button', { name: 'Allow', exact: true }).waitFor();
  await page.getByRole('button', { name: 'Don’t allow' }).click();
  await page.getByText('did not confirm who you are').waitFor();
  assert.equal(await page.getByRole('button', { name: 'Example Ltd' }).count(), 1);
});
