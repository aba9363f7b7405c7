// A sample remote consent service, as docs/guides/remote-consent.md describes it. It keeps its keys and open questions in memory.
import { createHash, randomUUID } from 'node:crypto';
import http from 'node:http';
import { text } from 'node:stream/consumers';
import * as jose from 'jose';

const escaped = (value) => String(value).replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);

/** Keys that follow from the agent's secret, for A128GCM. */
function sharedKeys(secret) {
  const [signing, encryption] = [Buffer.from(secret), createHash('sha256').update(secret).digest().subarray(0, 16)];
  return { sign: signing, verify: signing, decrypt: encryption, encrypt: async () => encryption, published: [] };
}

/** Key pairs of the service, and the keys that the authorization server publishes. */
async function publicKeys(issuer) {
  const [sig, enc] = [await jose.generateKeyPair('RS256'), await jose.generateKeyPair('RSA-OAEP-256')];
  const jwk = async (pair, use) => ({ ...(await jose.exportJWK(pair.publicKey)), use });
  const theirs = new URL(`${issuer}/consent_agents/jwk_uri`);
  return {
    sign: sig.privateKey,
    verify: jose.createRemoteJWKSet(theirs),
    decrypt: enc.privateKey,
    encrypt: async () => (await (await fetch(theirs)).json()).keys.find((key) => key.use === 'enc' && key.kty === 'RSA'),
    published: [await jwk(sig, 'sig'), await jwk(enc, 'enc')],
  };
}

/** Starts the service of the agent `id`. With a `secret`, it uses symmetric algorithms. */
export async function consentService({ id, issuer, secret, signature = 'RS256', encryption = 'RSA-OAEP-256' }) {
  const keys = secret ? sharedKeys(secret) : await publicKeys(issuer);
  const open = new Map();

  async function ask(request) {
    const { plaintext } = await jose.compactDecrypt(request, keys.decrypt, { keyManagementAlgorithms: [encryption] });
    const { payload } = await jose.jwtVerify(plaintext, keys.verify, { issuer, audience: id, algorithms: [signature] });
    const question = randomUUID();
    open.set(question, payload);
    const boxes = Object.entries(payload.scopes).map(([name, description]) =>
      `<p><label><input type="checkbox" name="scope" value="${escaped(name)}" checked>${escaped(description ?? name)}</label>`);
    return `<h1>${escaped(payload.client_name)} asks ${escaped(payload.username)}</h1>
      <form method="post" action="/decide"><input type="hidden" name="question" value="${question}">${boxes.join('')}
      <p><button name="decision" value="no">Decline</button> <button name="decision" value="yes">Agree</button></form>`;
  }

  async function decide(form) {
    const { csrf, clientId, username, consentApprovalRedirectUri } = open.get(form.get('question'));
    open.delete(form.get('question'));
    const claims = { csrf, clientId, username, decision: form.get('decision') === 'yes', scopes: form.getAll('scope'), save_consent: false };
    const signed = await new jose.SignJWT(claims).setProtectedHeader({ alg: signature })
      .setIssuer(id).setAudience(issuer).setIssuedAt().setExpirationTime('3m').sign(keys.sign);
    const key = await keys.encrypt();
    const response = await new jose.CompactEncrypt(Buffer.from(signed))
      .setProtectedHeader({ alg: encryption, enc: 'A128GCM', cty: 'JWT', kid: key.kid }).encrypt(key);
    return `<form method="post" action="${escaped(consentApprovalRedirectUri)}">
      <input type="hidden" name="consent_response" value="${response}"><button>Continue</button></form>
      <script>document.forms[0].submit()</script>`;
  }

  const server = http.createServer(async (request, response) => {
    const url = new URL(request.url, 'http://service');
    const send = (status, type, body) =>
      response.writeHead(status, { 'Content-Type': `${type}; charset=utf-8`, 'X-Frame-Options': 'DENY', 'Cache-Control': 'no-store' }).end(body);
    try {
      if (url.pathname === '/keys') send(200, 'application/json', JSON.stringify({ keys: keys.published }));
      else if (url.pathname === '/decide') send(200, 'text/html', await decide(new URLSearchParams(await text(request))));
      else send(200, 'text/html', await ask(url.searchParams.get('consent_request')));
    } catch (error) {
      send(400, 'text/plain', error.message);
    }
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { url: `http://127.0.0.1:${server.address().port}`, close: () => server.close() };
}
