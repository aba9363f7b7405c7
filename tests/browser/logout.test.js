// The OpenID Foundation's conformance tests for logout that need a browser or a client's server, by their published ids.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { createRemoteJWKSet, jwtVerify } from 'jose';
import * as openid from 'openid-client';
import { signIn, world } from './world.js';

const backChannel = http.createServer(async (request, response) => {
  backChannel.emit('logout', new URLSearchParams(await text(request)).get('logout_token'));
  response.end();
});

let am;
let config;
let metadata;
before(async () => {
  am = await world({ count: 3, env: { QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK: 'true' } });
  await once(backChannel.listen(0, '127.0.0.1'), 'listening');
  await am.put('/realm-config/agents/OAuth2Client/web', {
    coreOAuth2ClientConfig: { userpassword: 'secret', redirectionUris: [`${am.end.url}/cb`], scopes: ['openid'] },
    coreOpenIDClientConfig: {
      postLogoutRedirectUri: [`${am.end.url}/bye`], clientSessionUri: am.end.url,
      backchannel_logout_uri: `http://127.0.0.1:${backChannel.address().port}/`, backchannel_logout_session_required: true,
    },
    advancedOAuth2ClientConfig: { grantTypes: ['authorization_code'] },
  });
  const options = { execute: [openid.allowInsecureRequests] };
  config = await openid.discovery(new URL(`${am.base}/am/oauth2`), 'web', undefined, openid.ClientSecretBasic('secret'), options);
  metadata = config.serverMetadata();
});
after(() => {
  backChannel.close();
  return am.close();
});

const authorize = (more) => openid.buildAuthorizationUrl(config, { redirect_uri: `${am.end.url}/cb`, scope: 'openid', ...more }).href;

async function logIn() {
  const page = await am.page();
  await page.goto(authorize({ prompt: 'consent' }));
  await signIn(page);
  await page.getByRole('button', { name: 'Allow', exact: true }).click();
  await page.getByText('arrived').waitFor();
  const arrival = new URL(page.url());
  return { page, state: arrival.searchParams.get('session_state'), tokens: await openid.authorizationCodeGrant(config, arrival) };
}

/** Ends the session, and returns the logout token that the client gets. */
async function logOut({ page, tokens }, more = { post_logout_redirect_uri: `${am.end.url}/bye`, state: 'left' }) {
  const [[token]] = await Promise.all([
    once(backChannel, 'logout', { signal: AbortSignal.timeout(30000) }),
    page.goto(openid.buildEndSessionUrl(config, { id_token_hint: tokens.id_token, ...more }).href),
  ]);
  return token;
}

async function assertSignedOut(page) {
  await page.goto(authorize({ prompt: 'none' }));
  assert.equal(new URL(page.url()).searchParams.get('error'), 'login_required');
}

/** Asks the provider's frame from the client's page. */
const check = ({ page, state }) => page.evaluate(([src, message]) => new Promise((resolve, reject) => {
  const frame = Object.assign(document.createElement('iframe'), { src });
  frame.onload = () => frame.contentWindow.postMessage(message, new URL(src).origin);
  addEventListener('message', ({ data }) => resolve(data), { once: true });
  setTimeout(() => reject(new Error('the frame does not answer')), 15000);
  document.body.append(frame);
}), [metadata.check_session_iframe, `web ${state}`]);

test('oidcc-rp-initiated-logout-discovery-endpoint-verification', () => {
  assert.equal(new URL(metadata.end_session_endpoint).origin, am.base);
});

test('oidcc-session-management-discovery-endpoint-verification', () => {
  assert.equal(new URL(metadata.check_session_iframe).origin, am.base);
});

test('oidcc-backchannel-logout-discovery-endpoint-verification', () => {
  assert.deepEqual([metadata.backchannel_logout_supported, metadata.backchannel_logout_session_supported], [true, true]);
});

test('oidcc-idtoken-unsigned does not apply', () => {
  assert.ok(!metadata.id_token_signing_alg_values_supported.includes('none'));
});

test('oidcc-rp-initiated-logout-no-post-logout-redirect-uri', async () => {
  const login = await logIn();
  await logOut(login, { state: 'left' });
  await login.page.getByRole('heading', { name: 'You are signed out' }).waitFor();
  await assertSignedOut(login.page);
});

for (const [kind, statelessSessionsEnabled] of [['server-side', false], ['client-based', true]]) {
  test(`oidcc-session-management-rp-initiated-logout, oidcc-backchannel-rp-initiated-logout: ${kind} session`, async () => {
    await am.put('/realm-config/authentication', { general: { statelessSessionsEnabled } });
    const login = await logIn();
    const cookies = await login.page.context().cookies();
    assert.equal(cookies.some(({ value }) => value.includes('*eyJ')), statelessSessionsEnabled);
    assert.equal(await check(login), 'unchanged');
    const token = await logOut(login);
    assert.equal(login.page.url(), `${am.end.url}/bye?state=left`);
    assert.equal(await check(login), 'changed');

    const expected = { issuer: metadata.issuer, audience: 'web', subject: 'babs', requiredClaims: ['iat', 'exp', 'jti', 'sid'] };
    const { payload } = await jwtVerify(token, createRemoteJWKSet(new URL(metadata.jwks_uri)), expected);
    assert.deepEqual(payload.events, { 'http://schemas.openid.net/event/backchannel-logout': {} });
    assert.deepEqual([payload.sid, payload.nonce], [login.tokens.claims().sid, undefined]);
    await login.page.context().addCookies(cookies);
    await assertSignedOut(login.page);
  });
}
