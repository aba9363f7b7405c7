// @ts-check
// A page of another origin calls an API behind the shipped nginx file.
import assert from 'node:assert/strict';
import http from 'node:http';
import { test } from 'node:test';
import { startNginx } from './nginx.js';
import { freePort } from './nodes.js';
import { PASSWORD, world } from './world.js';

test('a page of another origin calls an API, and can read why it was denied', async (context) => {
  const am = await world();
  context.after(() => am.close());
  const [port, apiPort] = [await freePort(), await freePort()];
  const api = http.createServer(({ method, headers }, response) => {
    response.setHeader('Access-Control-Allow-Origin', am.end.url);
    if (method === 'OPTIONS') response.setHeader('Access-Control-Allow-Headers', 'authorization');
    response.end(method === 'OPTIONS' ? '' : `called by ${headers['x-auth-client']}`);
  }).listen(apiPort, '127.0.0.1');
  context.after(() => api.close().closeAllConnections());
  const stock = {
    scopes: ['read', 'write'],
    access: [{ client: 'orders', scopes: ['read'] }],
    routes: [{ methods: ['GET'], path: '/items/{id}', scopes: ['read'] }, { path: '/*', scopes: ['write'] }],
  };
  await am.put('/realm-config/agents/OAuth2Client/orders', {
    coreOAuth2ClientConfig: { userpassword: PASSWORD },
    advancedOAuth2ClientConfig: { grantTypes: ['client_credentials'], tokenEndpointAuthMethod: 'client_secret_post' },
  });
  await am.put('/apis/stock', stock);
  context.after(await startNginx({ port, api: apiPort, nodes: [Number(new URL(am.base).port)] }));
  const body = new URLSearchParams({
    grant_type: 'client_credentials', scope: 'api://stock/read', client_id: 'orders', client_secret: PASSWORD,
  });
  const { access_token: token } = await (await fetch(`${am.base}/am/oauth2/access_token`, { method: 'POST', body })).json();

  const page = await am.page();
  await page.goto(am.end.url);
  /** @param {string} path @param {string} bearer */
  const call = (path, bearer) => page.evaluate(async ({ url, authorization }) => {
    const response = await fetch(url, { headers: { authorization } }).catch(() => null);
    return response ? `${response.status} ${response.headers.get('www-authenticate') ?? await response.text()}` : 'blocked';
  }, { url: `http://127.0.0.1:${port}${path}`, authorization: `Bearer ${bearer}` });

  assert.equal(await call('/items/1', token), 'blocked');
  await am.put('/apis/stock', { ...stock, allowPreflight: true });
  assert.equal(await call('/items/2', token), '200 called by orders');
  assert.match(await call('/items/2/costs', token), /^403 Bearer .*insufficient_scope/);
  assert.match(await call('/items/3', 'unknown'), /^401 Bearer .*invalid_token/);
});
