// A certified client library asks for a user who is elsewhere (CIBA), and the user answers on a phone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import * as openid from 'openid-client';
import { PASSWORD, signIn, world } from './world.js';

let am;
let config;
let phone;
before(async () => {
  am = await world();
  await am.put('/realm-config/agents/OAuth2Client/till', {
    coreOAuth2ClientConfig: { userpassword: 'a secret of the till', scopes: ['openid|', 'pay|One payment'], clientName: ['Corner Shop'] },
    advancedOAuth2ClientConfig: {
      grantTypes: ['urn:openid:params:grant-type:ciba'],
      tokenEndpointAuthMethod: 'client_secret_post',
      backchannel_unsigned_requests: 'true',
    },
  });
  await am.journey('Again', {
    name: ['UsernameCollectorNode', {}, { outcome: 'password' }],
    password: ['PasswordCollectorNode', {}, { outcome: 'check' }],
    check: ['DataStoreDecisionNode', {}, { true: 'SUCCESS', false: 'FAILURE' }],
  });
  await am.put('/realm-config/services/oauth-oidc', { advancedOIDCConfig: { loaMapping: { fresh: 'Again' } } });
  const options = { execute: [openid.allowInsecureRequests] };
  config = await openid.discovery(new URL(`${am.base}/am/oauth2`), 'till', 'a secret of the till', undefined, options);
  phone = await am.page({ viewport: { width: 390, height: 800 } });
  await phone.goto(`${am.base}/am/account`);
  await signIn(phone);
  await phone.getByRole('link', { name: 'Sign out' }).waitFor();
});
after(() => am.close());

/** Makes a request, and shows it on the phone. */
async function ask(more = {}) {
  const asked = { scope: 'openid pay', login_hint: 'babs', binding_message: 'Pay £12.50 at till 4 (K7-Q2)', ...more };
  const started = await openid.initiateBackchannelAuthentication(config, asked);
  await phone.goto(`${am.base}/am/account`);
  await phone.getByText(asked.binding_message).waitFor();
  return started;
}

test('the client polls until the user allows', async () => {
  const polling = openid.pollBackchannelAuthenticationGrant(config, await ask());
  await phone.getByRole('button', { name: 'Allow', exact: true }).click();
  await phone.getByText('You have allowed the request').waitFor();
  assert.equal((await openid.fetchUserInfo(config, (await polling).access_token, 'babs')).sub, 'babs');
  assert.deepEqual(phone.violations, []);
});

test('the client learns of a refusal', async () => {
  const started = await ask();
  await phone.getByRole('button', { name: 'Don’t allow' }).click();
  await assert.rejects(openid.pollBackchannelAuthenticationGrant(config, started), { error: 'access_denied' });
});

test('a class leads through its journey first', async () => {
  const started = await ask({ acr_values: 'fresh' });
  await phone.getByRole('link', { name: 'Sign in to allow' }).click();
  await phone.getByLabel('User name').fill('babs');
  await phone.keyboard.press('Enter');
  await phone.getByLabel('Password', { exact: true }).fill(PASSWORD);
  await phone.keyboard.press('Enter');
  await phone.getByRole('button', { name: 'Allow', exact: true }).click();
  assert.equal((await openid.pollBackchannelAuthenticationGrant(config, started)).claims().acr, 'fresh');
});
