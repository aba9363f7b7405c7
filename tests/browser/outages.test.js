// Journeys on three nodes, each step on another one, while nodes, the mail server, the directory and the other provider go away.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { until } from './nodes.js';
import { directory, mailServer } from './outside.js';
import { ADMIN, PASSWORD, authenticator, signIn, signOut, trustProvider, world } from './world.js';

let am, employer, smtp, ldap;
before(async () => {
  [smtp, ldap, employer] = [await mailServer(), await directory('ada', PASSWORD), await world()];
  const env = { QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK: 'true', QUORATE_MAIL_ALLOWED_HOSTS: '127.0.0.1', QUORATE_DIRECTORIES_ALLOWED_HOSTS: '127.0.0.1' };
  am = await world({ host: 'localhost', count: 3, env });
  await am.put('/realm-config/services/email', { hostname: '127.0.0.1', port: smtp.port, sslState: 'Non SSL', from: 'us@example.com' });
  await promisify(execFile)(process.env.QUORATE, ['import', '../../deploy/journeys/self-service.json'], {
    env: { QUORATE_URL: `${am.base}/am`, QUORATE_ADMIN_PASSWORD: ADMIN },
  });
});
after(async () => {
  await am?.close();
  await employer?.close();
  smtp?.goAway();
  ldap?.goAway();
});

async function start(service, page) {
  page ??= await am.page();
  await page.goto(`${am.base}/am/UI/Login?service=${service}&goto=/am/account`);
  return page;
}

async function submit(page, ...texts) {
  for (const [at, text] of texts.entries()) await page.locator(`[name=IDToken${at + 1}]`).fill(text);
  await page.locator('[name=IDToken1]').press('Enter');
}

const shows = (page, name) => page.getByRole('heading', { name }).waitFor();

/** Sends a form while the mail server is away, kills the node that got it, and follows the link in another browser. */
async function byMail(service, ...texts) {
  const sent = smtp.mails.length;
  smtp.goAway();
  const form = await start(service);
  await submit(form, ...texts);
  await shows(form, 'Check your mail');
  const node = am.posted.at(-1);
  await node.kill();
  await smtp.comeBack();
  const mail = await until('another node sends the mail', () => smtp.mails[sent]);
  await node.start();
  const link = mail.match(/href="([^"]+)"/)[1].replaceAll('&#38;', '&');
  const page = await am.page();
  await page.goto(link);
  await page.getByRole('button', { name: 'Continue' }).click();
  return { page, link };
}

test('registration and a forgotten password outlive the mail server and a node', async () => {
  const registered = await byMail('Registration', 'nora', 'Nora', 'Lie', 'nora@example.com', PASSWORD);
  await shows(registered.page, 'Your account');
  const { page, link } = await byMail('ForgottenPassword', 'nora@example.com');
  await shows(page, 'Set a new password');
  await submit(page, 'a new password');
  await signOut(page);
  await signIn(await start('ldapService', page), 'nora', 'a new password');
  await shows(page, 'Your account');
  for (const _ of am.nodes) {
    await page.goto(link);
    await shows(page, 'This link does not work any more');
  }
  assert.match(await until('the security notice', () => smtp.mails[2]), /The password of the account nora has changed/);
  assert.equal(smtp.mails.length, 3, 'no mail twice');
});

test('a passkey is asked for by one node and verified by another', async () => {
  await am.journey('Passkey', {
    name: ['UsernameCollectorNode', {}, { outcome: 'use' }],
    use: ['WebAuthnAuthenticationNode', {}, { success: 'SUCCESS', noDevice: 'create' }],
    create: ['WebAuthnRegistrationNode', { generateRecoveryCodes: false }, { success: 'SUCCESS' }],
  });
  const page = await am.page();
  const device = await authenticator(page);
  for (const purpose of ['registration', 'login']) {
    await submit(await start('Passkey', page), 'babs');
    await shows(page, 'Your account');
    assert.notEqual(am.posted.at(-1), am.posted.at(-2), purpose);
    assert.equal((await device.credentials()).length, 1, purpose);
    await signOut(page);
  }
});

test('a provider that goes away before its code is redeemed signs in nobody, until it is back', async () => {
  await trustProvider(am, employer);
  await am.journey('Employer', {
    there: ['SocialProviderHandlerNode', {}, { ACCOUNT_EXISTS: 'SUCCESS', NO_ACCOUNT: 'name' }],
    name: ['ValidatedUsernameNode', {}, { outcome: 'create' }],
    create: ['CreateObjectNode', {}, { CREATED: 'SUCCESS', FAILURE: 'FAILURE' }],
  });
  const page = await start('Employer');
  await page.route(/\/UI\/Login\?.*\bcode=/, (route) => employer.nodes[0].kill().then(() => route.continue()), { times: 1 });
  await signIn(page);
  await page.getByRole('button', { name: 'Allow', exact: true }).click();
  const refusal = page.getByText('did not confirm who you are');
  await refusal.waitFor();
  await employer.nodes[0].start();
  // A node that has found the provider away waits a few seconds before it looks again.
  await until('the provider is asked again', async () => {
    await start('Employer', page);
    if (await refusal.count()) return false;
    await page.getByRole('button', { name: 'Allow', exact: true }).click();
    await refusal.or(page.locator('[name=IDToken1]')).waitFor();
    return !(await refusal.count());
  });
  await submit(page, 'babs-of-example');
  await shows(page, 'Your account');
});

test('people wait for a directory that is away, and sign in when it is back', async () => {
  await am.put('/realm-config/authentication/modules/ldap/Staff', {
    primaryLdapServer: [`127.0.0.1:${ldap.port}`], userSearchStartDN: ['dc=example'], userBindDN: 'cn=quorate', userBindPassword: PASSWORD,
    userProfileRetrievalAttribute: 'uid', 'openam-auth-ldap-connection-mode': 'LDAP',
  });
  await am.put('/users/ada', { username: 'ada', userpassword: 'does not count', 'iplanet-am-user-alias-list': ['dc=example'] }, '4.1');
  await am.put('/realm-config/services/managedUsers', { passwordDirectory: 'Staff' });
  const page = await am.page();
  const signsIn = async () => {
    await signIn(await start('ldapService', page), 'ada');
    const heading = page.getByRole('heading', { name: /Your account|we are coming back/ });
    return (await heading.textContent()) === 'Your account';
  };
  assert.equal(await signsIn(), true);
  await signOut(page);
  ldap.goAway();
  assert.equal(await signsIn(), false);
  await ldap.comeBack();
  await until('the directory is asked again', signsIn);
});
