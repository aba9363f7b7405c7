// Tests the handlers of `stock` without a node: node --test
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, afterEach, test } from 'node:test';
import { mockCaller, resetCaller } from 'quorate-sdk/testing';

Object.assign(process.env, { ISSUER: 'http://127.0.0.1/unused', PORT: '0' });

const { server } = await import('./stock.js');
if (!server.listening) await once(server, 'listening');

const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
const url = `http://127.0.0.1:${port}`;

afterEach(resetCaller);
after(() => server.close());

test('a reservation names the user and the service', async () => {
  mockCaller({ subject: 'ada', client: 'orders' });

  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${url}/reservations`, { method: 'POST', headers, body: '{"item": "pears"}' });

  assert.deepEqual(await response.json(), { item: 'pears', reservedFor: 'ada', reservedBy: 'orders' });
});

test('the probe needs no node', async () => {
  const response = await fetch(`${url}/livez`);

  assert.equal(response.status, 200);
});
