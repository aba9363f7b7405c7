// The console's tasks in a large realm. Each is done by a user in its role, from a link pasted into an empty profile.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { assertAccessible } from './accessibility.js';
import { ACME, check, CLIENTS, createCompany, forAll, inDays, serviceOf, TEAMS, tokenOf } from './company.js';
import { explore } from './explore.js';
import { until } from './nodes.js';
import { at, says, signedIn } from './person.js';
import { PASSWORD, signIn, world } from './world.js';

/** @typedef {import('playwright-core').Page} Page */

/** @type {Awaited<ReturnType<typeof world>>} */
let am;
before(async () => {
  am = await world({ host: 'localhost', env: { QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK: 'true' } });
  await createCompany(am);
});
after(() => am.close());

/** Signs a user in at a link, until the test ends. @param {import('node:test').TestContext} context @param {string} user @param {string} screen */
async function paste(context, user, screen) {
  const link = `${screen}${screen.includes('?') ? '&' : '?'}realm=/acme`;
  const page = await signedIn(am, link, user, PASSWORD, { viewport: { width: 1280, height: 800 } });

  context.after(async () => {
    await page.context().close();
    assert.deepEqual(page.violations, []);
  });
  return { page: /** @type {Page} */ (page), person: at(page) };
}

/** @param {Page} page @param {string} name */
const region = (page, name) => page.getByRole('region', { name, exact: true });
/** @param {Page} page @param {string | RegExp} name */
const row = (page, name) => page.getByRole('row', { name }).first();
/** @param {Page} page @param {string} label */
const figure = (page, label) => page.locator('.figures li', { hasText: label }).locator('strong').innerText();
/** @param {Page} page @param {string} label */
const inDialog = (page, label) => page.getByRole('dialog').getByLabel(label, { exact: true });
/** @param {string} path */
const stored = (path) => am.send('GET', `${ACME}${path}`);
/** @param {Page} page */
const looksFinished = (page) => assertAccessible(page, ['best-practice']);

/** With PICTURES=1, saves a picture for the manual. @param {Page} page @param {string} name */
async function picture(page, name) {
  if (process.env.PICTURES) await page.screenshot({ path: fileURLToPath(new URL(`../../docs/guides/${name}.png`, import.meta.url)) });
}

test('the overview has the realm for an administrator, and the team for an owner', async (context) => {
  const { page, person } = await paste(context, 'rita', '/');
  assert.deepEqual([await figure(page, 'Gateway checks'), await figure(page, 'Denied checks')], ['88', '12']);
  assert.match(await region(page, 'APIs with most denials').innerText(), /payments-ledger\s+8\s+payments-refunds\s+3\s+catalog-prices\s+1/);
  await says(region(page, 'Checks and denials'), 'Allowed: 76');
  await says(region(page, 'Rules that expire soon'), 'orders-checkout → payments-refunds');
  await says(region(page, 'Health'), 'No SCIM client');
  await looksFinished(page);

  await person.click('APIs in report mode', 'link');
  await says(page, '2 (filtered from 60)');
  await person.choose('Mode', 'All modes');
  await person.click('Denied');
  assert.match(await page.locator('tbody th').first().innerText(), /^payments-ledger/);
  await looksFinished(page);
  await person.menu('Clients');
  await person.choose('Team', 'payments');
  await says(page, '13 (filtered from 150)');

  const { page: ofOwner } = await paste(context, 'olga', '/');
  assert.deepEqual([await figure(ofOwner, 'Gateway checks'), await figure(ofOwner, 'APIs in report mode')], ['57', '1']);
  assert.doesNotMatch(await ofOwner.getByRole('main').innerText(), /catalog-prices|shipping-rates/);
});

test('an owner takes an API from report mode to enforcement', async (context) => {
  const { page, person } = await paste(context, 'olga', '/apis/payments-ledger');
  await says(page, 'Report mode: denials of 2 callers are recorded.');
  await looksFinished(page);

  await person.click('Review and enforce', 'link');
  await row(page, /orders-checkout.*lacks a scope write 6 .*Still denied/).waitFor();
  await says(page, 'Tests that pass: 1 of 2.');
  await looksFinished(page);

  await person.click('write for orders-checkout, acting for itself', 'checkbox');
  await person.click('Add the selected rules');
  await row(page, /orders-checkout.*Needs a new token.*It must request write/).waitFor();
  await row(page, /billing-checkout.*Still denied/).waitFor();
  await says(page, 'Tests that pass: 2 of 2.');

  await person.click('Enforce');
  await says(page.getByRole('dialog'), 'You have not added 1 proposed rule.');
  await person.confirm('Enforce');
  await says(page, 'payments-ledger is enforced.');
  for (const [client, status] of Object.entries({ 'orders-checkout': 200, 'billing-checkout': 403 })) {
    assert.equal(await check(am, 'payments-ledger', 'POST /items/7', (await tokenOf(am, client, 'payments-ledger')).access_token), status);
  }
});

test('a denial of a client leads to its explanation, a request, and an approval for a shorter time', async (context) => {
  const { page, person } = await paste(context, 'omar', '/clients/orders-checkout');
  await looksFinished(page);
  await person.tab('Access');
  await row(page, /payments-refunds payments itself read In \d+ days/).waitFor();
  await person.tab('Denials');
  await person.click('Why? payments-refunds: POST /items/*, lacks a scope');
  await says(page, 'No rule grants the scope write.');
  await looksFinished(page);
  await person.click(/^Request access to payments-refunds/, 'link');
  await person.click('Send request');
  await says(page, 'The owners of payments-refunds now see the request.');

  const { page: ofOlga, person: olga } = await paste(context, 'olga', '/access-requests');
  assert.match(await region(ofOlga, 'orders-checkout to payments-refunds').innerText(),
    /Scopes\s+write.*It was denied: POST \/items\/\*.*Team of the client\s+orders\s+Present access\s+read for itself/s);
  await ofOlga.locator('nav .count', { hasText: '1' }).waitFor();
  await looksFinished(ofOlga);
  await olga.fill('End the access earlier, on', inDays(7));
  await olga.click('Approve');
  await says(ofOlga, 'is approved.');

  assert.equal((await tokenOf(am, 'orders-checkout', 'payments-refunds', 'write')).scope, 'write');
  assert.equal((await stored('/apis/payments-refunds')).access.at(-1).expires, `${inDays(7)}T00:00:00Z`);
});

test('an owner adds and removes one rule and one route, and keeps what others change meanwhile', async (context) => {
  const { page, person } = await paste(context, 'olga', '/apis/payments-cards?tab=access');
  const api = await stored('/apis/payments-cards');

  await person.click('Add rule');
  await inDialog(page, 'Client').fill('nobody');
  await inDialog(page, 'Acts for').selectOption('any');
  await inDialog(page, 'read').check();
  await inDialog(page, 'Login').selectOption('mfa');
  await person.confirm('Add rule');
  await page.locator('dialog [aria-invalid=true]:focus').fill('orders-web');
  await looksFinished(page);
  await person.confirm('Add rule');
  await row(page, /orders-web any user Login with a second factor read/).waitFor();
  const added = { client: 'orders-web', user: '*', scopes: ['read'], mfa: true };
  assert.deepEqual((await stored('/apis/payments-cards')).access, [...api.access, added]);

  const theirs = { client: 'hr-web', scopes: ['read'] };
  await am.put(`${ACME}/apis/payments-cards`, { ...api, _rev: undefined, access: [theirs, ...api.access, added] });
  await person.click('Remove read for orders-web, acting for any user');
  await person.confirm('Remove rule');
  await says(page, 'Removed read for orders-web');
  assert.deepEqual((await stored('/apis/payments-cards')).access, [theirs, ...api.access]);

  await person.tab('Routes');
  await person.click('Add route');
  await inDialog(page, 'Methods').fill('GET');
  await inDialog(page, 'Path').fill('/users/{user}');
  await inDialog(page, 'read').check();
  await inDialog(page, 'Conditions').selectOption('listed');
  await person.confirm('Add condition');
  await person.confirm('Add parameter');
  await page.keyboard.insertText('user');
  await inDialog(page, 'Equals').fill('user.subject');
  await inDialog(page, 'Position').selectOption({ label: 'Before GET /items/*' });
  await looksFinished(page);
  await person.confirm('Add route');
  await person.confirm('Save');
  await row(page, /Only if \{user\} is the user’s subject/).waitFor();
  const route = { methods: ['GET'], path: '/users/{user}', scopes: ['read'], when: [{ params: { user: 'user.subject' } }] };
  assert.deepEqual((await stored('/apis/payments-cards')).routes, [api.routes[0], route, ...api.routes.slice(1)]);

  await person.click('Remove GET /users/{user}');
  await person.confirm('Remove route');
  await says(page, 'is removed.');
  assert.deepEqual((await stored('/apis/payments-cards')).routes, api.routes);
});

test('an owner rotates a secret with an overlap, and has only the settings of an owner', async (context) => {
  const { page, person } = await paste(context, 'omar', '/clients/orders-checkout');
  await person.click('New secret');
  await person.confirm('Create new secret');
  for (const secret of [await page.locator('.secret code').innerText(), 'secret']) {
    assert.equal((await tokenOf(am, 'orders-checkout', 'catalog-prices', 'read', secret)).scope, 'read');
  }
  await says(page, 'The former secret works until');

  await person.click('Edit', 'link');
  await page.getByLabel('Redirect URIs', { exact: true }).waitFor();
  assert.equal(await page.getByLabel(/Implied consent|Provider Overrides|^Password$/i).count(), 0);
});

test('a hold hides what it forbids, until an administrator releases it', async (context) => {
  await am.send('POST', `${ACME}/apis/payments-fraud/holds?_action=hold`, { settings: ['enforcement'] });
  const { page } = await paste(context, 'olga', '/apis/payments-fraud');
  await says(region(page, 'Held by an administrator'), 'enforcement');
  assert.equal(await page.getByRole('button', { name: /^(Delete|Release|Switch to report mode)/ }).count(), 0);

  const { page: ofRita, person: rita } = await paste(context, 'rita', '/apis/payments-fraud');
  await rita.click('Release enforcement');
  await rita.confirm('Release');
  await says(ofRita, 'Nothing is held.');

  await page.reload();
  await at(page).click('Switch to report mode');
  await at(page).confirm('Switch to report mode');
  await says(page, 'payments-fraud is in report mode.');
});

test('an administrator onboards a team, and sees what a team owns', async (context) => {
  const { page, person } = await paste(context, 'rita', '/new-team');
  await am.put(`${ACME}/users/lena`, { userpassword: PASSWORD }, '4.1');
  await person.fill('Name', 'legal');
  await person.fill('Prefix', 'legal-');
  await person.fill('User', 'lene');
  await person.click('Create');
  await says(page, 'the realm has no user lene');
  await person.fill('User', 'lena');
  await person.click('Create');
  await person.tab('People');
  await row(page, 'legal Group lena').waitFor();

  const { page: ofLena } = await paste(context, 'lena', '/');
  await says(ofLena, 'Team legal: names begin with legal-');

  await person.find('payments-developers');
  await person.tab('Access');
  await region(page, 'Other uses').getByRole('link', { name: 'payments', exact: true }).click();
  await person.tab('APIs');
  assert.deepEqual([await figure(page, 'APIs'), await figure(page, 'Clients')], ['5', '13']);
  await row(page, /^payments-payouts No checks yet/).waitFor();
  await looksFinished(page);
});

test('an administrator connects SCIM, and sees its requests and errors', async (context) => {
  const { page, person } = await paste(context, 'rita', '/provisioning');
  await person.click('Connect with SCIM');
  await inDialog(page, 'Client ID').fill('entra');
  await inDialog(page, 'The provider authenticates with').selectOption('token');
  await person.confirm('Create credentials');
  await row(page, /entra No request seen/).waitFor();

  const base = await region(page, 'SCIM endpoint').locator('.copy .id').innerText();
  const token = await page.locator('.secret code').innerText();
  const headers = { 'Authorization': `Bearer ${token}`, 'Content-Type': 'application/scim+json' };
  for (const status of [201, 409]) {
    assert.equal((await fetch(`${base}/Users`, { method: 'POST', headers, body: '{"userName": "sue"}' })).status, status);
  }
  assert.equal((await fetch(`${base}/Users`, { headers: { Authorization: 'Bearer expired' } })).status, 401);

  await person.click('Refresh');
  await row(page, /entra Last request failed/).waitFor();
  await region(page, 'Recent errors').getByRole('row', { name: /entra POST .*Users .+ 409/ }).waitFor();
  await region(page, 'Last requests').getByRole('row', { name: /entra POST .*Users 201/ }).waitFor();
  await says(page, /The last request without a valid token came on \d/);
  await says(page, new RegExp(`valid until .* ${inDays(365).slice(0, 4)}`));
  await looksFinished(page);

  await person.click('New token for entra');
  await person.confirm('Create new token');
  await page.locator('.secret code').filter({ hasNotText: token }).waitFor();
  for (const bearer of [token, await page.locator('.secret code').innerText()]) {
    assert.equal((await fetch(`${base}/Users`, { headers: { Authorization: `Bearer ${bearer}` } })).status, 200);
  }

  await region(page, 'Recent errors').getByRole('link', { name: 'sue' }).click();
  await says(page, 'The SCIM client entra manages this user.');
});

test('an administrator connects a provider with SCIM, and its test login shows claims, groups and the account', async (context) => {
  // Browsers keep cookies by the name of the host, whatever the port.
  const employer = await world();
  context.after(() => employer.close());
  await employer.put(`${CLIENTS}/am`, {
    coreOAuth2ClientConfig: { userpassword: 'secret', redirectionUris: [`${am.base}/am/UI/Login`], scopes: ['openid', 'profile', 'email'] },
    advancedOAuth2ClientConfig: { grantTypes: ['authorization_code'], tokenEndpointAuthMethod: 'client_secret_post' },
  });
  await employer.put('/users/erik', { userpassword: PASSWORD, mail: ['erik@example.com'], sn: ['Berg'] }, '4.1');

  const { page, person } = await paste(context, 'rita', '/identity-providers');
  await person.click('Connect a provider');
  const fields = {
    'Name': 'employer', 'Button text': 'Example Ltd', 'Issuer URL': `${employer.base}/am/none`,
    'Client ID': 'am', 'Client secret': 'secret', 'Groups claim': 'family_name',
  };
  for (const [label, text] of Object.entries(fields)) await inDialog(page, label).fill(text);
  await inDialog(page, 'Its users').selectOption('token');
  await person.confirm('Add mapping');
  await inDialog(page, 'Value of the claim').fill('Berg');
  await inDialog(page, 'Group').fill('sales');
  await person.confirm('Connect');
  await says(page.getByRole('dialog'), 'Invalid issuer');
  await looksFinished(page);
  await inDialog(page, 'Issuer URL').fill(`${employer.base}/am/oauth2`);
  await person.confirm('Connect');

  const scim = region(page, 'Provisioning at employer');
  const users = `${await scim.locator('.copy .id').innerText()}/Users`;
  const headers = { 'Authorization': `Bearer ${await scim.locator('.secret code').innerText()}`, 'Content-Type': 'application/scim+json' };
  await person.click('Test login at employer');
  await signIn(page, 'erik');
  await page.getByRole('button', { name: 'Allow', exact: true }).click();
  await row(page, 'email erik@example.com').waitFor();
  await says(page, 'A real login would be rejected, because its scimClient has provisioned no user');
  const externalId = await row(page, /^sub /).locator('.id').last().innerText();
  await region(page, 'Groups').getByRole('row', { name: 'Berg sales' }).waitFor();
  assert.equal(page.url(), `${am.base}/am/console/provider-test?realm=/acme`);
  assert.deepEqual((await am.send('GET', `${ACME}/users?_queryFilter=mail+eq+"erik@example.com"`, undefined, '4.1')).result, []);
  await looksFinished(page);

  await person.click('Identity providers', 'link');
  await person.click('Map groups of employer');
  await inDialog(page, 'Group').fill('staff');
  await person.confirm('Save');
  await says(page, 'employer is saved.');
  assert.equal((await fetch(users, { method: 'POST', headers, body: JSON.stringify({ userName: 'berg', externalId }) })).status, 201);
  await person.click('Test login at employer');
  await page.getByRole('button', { name: 'Allow', exact: true }).click();
  await region(page, 'Groups').getByRole('row', { name: 'Berg staff' }).waitFor();
  await says(page, 'A real login would reach the account berg.');
});

test('an auditor sees the members and rules of a group, and all that a user can reach', async (context) => {
  const { page, person } = await paste(context, 'vera', '/groups');
  await row(page, /^sales The sales department 121 0 staff/).waitFor();
  await person.click('staff', 'link');
  await row(page, 'sales Administrator').waitFor();
  await looksFinished(page);
  await person.click('sales', 'link');
  await says(page, '1–50 of 121');
  await person.tab('Access');
  await row(page, 'hr-staff hr-portal read staff').waitFor();
  await person.tab('Members');
  await person.fill('Filter', 'nin');
  await person.click('nina', 'link');

  await person.tab('Groups');
  await row(page, 'staff Through sales').waitFor();
  await person.tab('Access');
  await person.fill('Filter', 'hr-portal');
  await row(page, 'hr-staff hr-portal read Member of staff, through sales').waitFor();
  await row(page, /hr-leave hr-portal write The rule names the user In \d+ days/).waitFor();
  await looksFinished(page);
});

test('an administrator adds and removes a member and a subgroup', async (context) => {
  const { page, person } = await paste(context, 'rita', '/groups/staff');
  const group = () => am.send('GET', `${ACME}/groups/staff`, undefined, '4.1');
  const initial = await group();

  for (const [tab, noun, label, name] of [['Members', 'member', 'User', 'nina'], ['Subgroups', 'subgroup', 'Group', 'support-developers']]) {
    await person.tab(tab);
    await person.click(`Add ${noun}`);
    await inDialog(page, label).fill(name);
    await person.confirm(`Add ${noun}`);
    await row(page, `${name} Administrator`).waitFor();
    await person.click(`Remove ${name}`);
    await person.confirm('Remove');
    await says(page, name === 'nina' ? 'is removed. nina stays in staff through sales' : `${name} is no longer in staff.`);
  }

  const { members, subgroups } = await group();
  assert.deepEqual([members, subgroups], [initial.members, initial.subgroups]);
  assert.deepEqual((await stored('/users/nina/groups?_queryFilter=true')).result.map((/** @type {any} */ { _id }) => _id), ['sales']);
});

test('the help desk starts at the users, sees failed logins, and unlocks an account', async (context) => {
  const headers = { 'X-OpenAM-Username': 'nina', 'X-OpenAM-Password': 'wrong', 'Accept-API-Version': 'resource=2.1' };
  assert.equal((await fetch(`${am.base}/am/json${ACME}/authenticate`, { method: 'POST', headers })).status, 401);
  await until('the failure is recorded', async () => (await stored('/realm-audit/failed-logins/nina')).failures.length);

  const { page, person } = await paste(context, 'hugo', '/');
  await says(page, /^1–25 of 2,0\d\d$/);
  assert.deepEqual(await page.getByRole('navigation').getByRole('link').allInnerTexts(), ['Users', 'Sessions']);
  await person.click('Email');
  await person.click('Email');
  await row(page, /^vera/).waitFor();
  await looksFinished(page);

  await person.fill('Filter', 'nina');
  await person.click('nina', 'link');
  await says(region(page, 'Failed sign-ins'), /Refused: \w/);
  await person.click('Lock');
  await person.confirm('Lock');
  await person.click('Unlock');
  await says(page, 'nina can sign in again.');
  assert.equal(await page.getByText('is locked').count(), 0);
  await looksFinished(page);

  await page.goto(`${am.base}/am/console/users/olga?realm=/acme`);
  await person.click('Lock');
  await says(page.getByRole('dialog'), 'until an administrator unlocks the account. You cannot do that');
  await person.confirm('Cancel');

  await page.goto(`${am.base}/am/console/users/rita?realm=/acme`);
  await says(page, 'You cannot change this account');
  assert.equal(await page.getByRole('button', { name: /Lock|password/ }).count(), 0);
});

/** Buttons that change nothing. */
const READING = /^(Copy|Why\?|Explain|Run tests|Refresh|Next page|Previous page|Show|Ask|Search)/;

/** For each user: a screen that it must get to, and the further buttons that it may be offered. @type {Record<string, [string, RegExp]>} */
const ROLES = {
  olga: ['/apis/*', /^(Add|Edit|Remove|Delete|Allow|Switch|New secret|End all its|Create|Save|Register|Send request|Move up|Enforce|Bring back)/],
  hugo: ['/users/*', /^(Lock|New password|Send a password link|End)/],
  axel: ['/clients/*', /^(New secret|End all its|Delete|Create|Save|Register|Add|Generate|Bring back)/],
  pia: ['/apis/*', /^(Add|Edit|Remove|Delete|Allow|Switch|Restrict|New restriction|Create|Save|Move up|Enforce|Bring back)/],
  vera: ['/teams/*', READING],
};

for (const [user, [screen, allowed]] of Object.entries(ROLES)) {
  test(`${user} is offered nothing that the server would refuse`, async (context) => {
    const { page } = await paste(context, user, '/');
    const { screens, buttons, refusals } = await explore(page);

    assert.deepEqual(refusals, []);
    assert.ok(screens.includes(screen), screens.join());
    assert.deepEqual(buttons.filter((button) => !READING.test(button) && !allowed.test(button)), []);
  });
}

test('the service map shows the whole realm by team, also with 300 APIs', async (context) => {
  const { page, person } = await paste(context, 'vera', '/service-map?team=orders');
  await says(page, '60 APIs by team');
  await picture(page, 'service-map');

  const more = Array.from({ length: 240 }, (_, index) => ({ team: index % 12, index: Math.floor(index / 12) }));
  await forAll(more, ({ team, index }) => am.put(`${ACME}/apis/${TEAMS[team]}-service${index}`, serviceOf(team, index)));
  await page.reload();
  await says(page, '300 APIs by team');

  const boxes = await page.locator('.ring button').evaluateAll((all) => all.map((box) => box.getBoundingClientRect().toJSON()));
  const overlapping = boxes.filter((one) => boxes.some((other) =>
    one !== other && one.left < other.right && other.left < one.right && one.top < other.bottom && other.top < one.bottom));
  assert.deepEqual([boxes.length >= 12, overlapping], [true, []]);

  await person.click('warehouse 25 APIs');
  assert.match(await region(page, 'warehouse').getByRole('list', { name: 'Called by' }).innerText(), /^analytics\s+33\s+billing\s+12\s+hr\s+5$/);
  await looksFinished(page);

  await person.fill('Find an API or a team', 'ledger');
  assert.equal(await page.locator('.chip').count(), 1);
  await person.click('payments-ledger', 'link');
  await says(region(page, 'Map of payments-ledger'), 'orders-checkout');
});
