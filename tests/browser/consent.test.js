// The sample consent service, on another site than the server: browsers hold the session's cookie back from its form.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { consentService } from './consent-service.js';
import { signIn, world } from './world.js';

let am;
before(async () => {
  am = await world({ host: 'localhost', env: { QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK: 'true', QUORATE_COOKIE_SAME_SITE: 'lax' } });
});
after(() => am.close());

const secret = 'a secret of more than thirty-two characters';
for (const [id, how] of Object.entries({
  defaults: {},
  direct: { secret, signature: 'HS256', encryption: 'dir' },
  wrapped: { secret, signature: 'HS256', encryption: 'A128KW' },
})) {
  test(`the service asks for consent (${id})`, async (t) => {
    const service = await consentService({ id, issuer: `${am.base}/am/oauth2`, ...how });
    t.after(service.close);
    await am.put(`/realm-config/agents/RemoteConsentAgent/${id}`, {
      remoteConsentRedirectUrl: `${service.url}/ask`,
      jwksUri: `${service.url}/keys`,
      userpassword: how.secret,
      remoteConsentRequestSigningAlgorithm: how.signature,
      remoteConsentResponseSigningAlg: how.signature,
      remoteConsentRequestEncryptionAlgorithm: how.encryption,
      remoteConsentResponseEncryptionAlgorithm: how.encryption,
    });
    await am.put('/realm-config/services/oauth-oidc', { consent: { enableRemoteConsent: true, remoteConsentServiceId: id } });
    const page = await am.page();
    const press = async (name) => {
      const reposted = page.waitForRequest((request) => request.postData()?.includes('consent_reposted'));
      await Promise.all([reposted, page.getByRole('button', { name }).click()]);
      await page.getByText('arrived').waitFor();
      return new URL(page.url()).searchParams;
    };
    await page.goto(am.authorize({ prompt: 'login' }));
    await signIn(page);
    await page.getByLabel('Change <i>orders</i>').uncheck();
    const body = new URLSearchParams({
      grant_type: 'authorization_code', client_id: 'shop', code: (await press('Agree')).get('code'),
      redirect_uri: new URL(am.authorize()).searchParams.get('redirect_uri'), code_verifier: 'dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk',
    });
    assert.equal((await (await fetch(`${am.base}/am/oauth2/access_token`, { method: 'POST', body })).json()).scope, 'read');
    await page.goto(am.authorize());
    assert.equal((await press('Decline')).get('error'), 'access_denied');
    assert.deepEqual(page.violations, []);
  });
}
