// The application `web`, at the start of the chain. It calls `stock` for itself, and `orders` with the user's token.
import express from 'express';
import { tokenSource } from 'quorate-sdk';
import { requireLogin } from './login.js';

const { ISSUER = '', CLIENT_SECRET = '', STOCK_URL = '', ORDERS_URL, PORT } = process.env;
const client = { issuer: ISSUER, clientId: 'web', secret: CLIENT_SECRET };
const stock = tokenSource(client).api('stock', STOCK_URL);

const PAGE = `<!doctype html>
<html lang="en">
<title>Shop</title>
<h1>Shop</h1>
<p><a href="/items">Stock</a> · <a href="/users/ada/orders">Ada's orders</a> ·
<a href="/users/bob/orders">Bob's orders</a></p>
<form method="post" action="/orders"><button name="item" value="apples">Order an apple</button></form>`;

/** @param {string} subject */
const ordersOf = (subject) => `${ORDERS_URL}/users/${encodeURIComponent(subject)}/orders`;

/** @param {import('./login.js').User} user */
const authorization = (user) => ({ authorization: `Bearer ${user.accessToken}` });

/**
 * Shows an API's response in the browser.
 * @param {express.Response} response
 * @param {Response} result
 */
async function show(response, result) {
  const body = await result.text();
  response.status(result.status).type('text').send(`${result.status} ${result.statusText}\n\n${body}`);
}

const app = express();
app.get('/livez', (_request, response) => response.end());
app.use(await requireLogin({ ...client, origin: `http://127.0.0.1:${PORT}`, scope: 'openid api://orders/order' }));

app.get('/', (_request, response) => response.send(PAGE));

app.get('/items', async (_request, response) => {
  const items = await stock.fetch('/items');
  await show(response, items);
});

app.get('/users/:subject/orders', async (request, response) => {
  const orders = await fetch(ordersOf(request.params.subject), { headers: authorization(response.locals.user) });
  await show(response, orders);
});

app.post('/orders', express.urlencoded(), async (request, response) => {
  const { user } = response.locals;
  const order = await fetch(ordersOf(user.subject), {
    method: 'POST',
    headers: { ...authorization(user), 'content-type': 'application/json' },
    body: JSON.stringify({ item: request.body?.item }),
  });
  await show(response, order);
});

app.listen(Number(PORT), '127.0.0.1');
