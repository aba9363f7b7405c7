#!/usr/bin/env node
// Sends what services, people and administrators send all day, and measures nothing: `deploy/build` optimizes the program for it.
//
//   bench/typical.mjs BINARY
//
// Any answer but a success ends it.

import { generateKeyPairSync } from "node:crypto";
import { assertion, PASSWORD, policy, VERIFIER, withCertificate, withNodes } from "./cluster.mjs";

const [binary] = process.argv.slice(2);
if (!binary) throw new Error("usage: bench/typical.mjs BINARY");

const [CLIENTS, USERS, POLICIES] = [32, 300, 100];
const KEY = generateKeyPairSync("ec", { namedCurve: "P-256" });
const GRANTS = ["client_credentials", "password", "refresh_token"];
const SCRIPT = "accessToken.setField('tier', scopes.contains('read') ? 'reader' : 'other');";
const times = (count, each) => Promise.all(Array.from({ length: count }, (_, n) => each(n)));

/** Registers clients of each kind, users and policies. */
async function prepare(send) {
  await send("PUT", "/json/realm-config/services/oauth-oidc", { advancedOAuth2Config: { grantTypes: GRANTS } });
  const script = { name: "tier", language: "JAVASCRIPT", context: "OAUTH2_ACCESS_TOKEN_MODIFICATION", script: btoa(SCRIPT) };
  const { _id } = await send("POST", "/json/scripts?_action=create", script);
  const client = (name, method, more) =>
    send("PUT", `/json/realm-config/agents/OAuth2Client/${name}`, {
      coreOAuth2ClientConfig: { userpassword: PASSWORD, scopes: ["read", "write", "openid", "profile"] },
      advancedOAuth2ClientConfig: { grantTypes: GRANTS, tokenEndpointAuthMethod: method },
      ...more,
    });
  const overriding = (settings) => ({ overrideOAuth2ClientConfig: { providerOverridesEnabled: true, statelessTokensEnabled: false, ...settings } });
  await client("opaque", "client_secret_basic");
  await client("signed", "client_secret_basic", overriding({ statelessTokensEnabled: true }));
  await client("scripted", "client_secret_basic", overriding({ accessTokenModificationPluginType: "SCRIPTED", accessTokenModificationScript: _id }));
  const jwkSet = JSON.stringify({ keys: [KEY.publicKey.export({ format: "jwk" })] });
  await client("keyed", "private_key_jwt", { signEncOAuth2ClientConfig: { publicKeyLocation: "jwks", jwkSet, tokenEndpointAuthSigningAlgorithm: "ES256" } });
  await send("PUT", "/json/users/person", { userpassword: PASSWORD });
  for (let n = 0; n < USERS; n++) await send("PUT", `/json/users/user${n}`, { userpassword: VERIFIER, mail: `user${n}@example.com` });
  await times(POLICIES, (n) => send("POST", "/json/policies?_action=create", policy(n)));
}

/** Is one client of the node at `am`, for so many rounds. */
async function visit(am, send, rounds) {
  const post = async (endpoint, client, form) => {
    const headers = client ? { Authorization: `Basic ${btoa(`${client}:${PASSWORD}`)}` } : {};
    const answer = await fetch(`${am}/oauth2/${endpoint}`, { method: "POST", headers, body: new URLSearchParams(form) });
    if (!answer.ok) throw new Error(`${endpoint}: ${answer.status} ${await answer.text()}`);
    return JSON.parse((await answer.text()) || "{}");
  };
  const { issuer } = await send("GET", "/oauth2/.well-known/openid-configuration", undefined, am);
  const own = { grant_type: "client_credentials", scope: "read" };
  const logIn = (scope) => post("access_token", "opaque", { grant_type: "password", username: "person", password: PASSWORD, scope });
  let { refresh_token } = await logIn("read openid profile");
  for (let round = 0; round < rounds; round++) {
    const client = ["opaque", "opaque", "opaque", "signed", "opaque", "scripted"][round % 6];
    const token = (await post("access_token", client, own)).access_token;
    await post("introspect", client, { token });
    await post("introspect", client, { token });
    if (round % 4 < 3) await post("token/revoke", client, { token });
    const n = round % POLICIES;
    const question = { resources: [`https://api.example:443/${n}${n % 2 ? "/x" : ""}`], subject: { claims: { sub: `service${round % 4 ? n % 10 : 10}` } } };
    await send("POST", "/json/realms/root/policies?_action=evaluate", { ...question, application: "iPlanetAMWebAgentService" }, am);
    ({ refresh_token } = await post("access_token", "opaque", { grant_type: "refresh_token", refresh_token, ...(round % 10 && { scope: "read" }) }));
    if (round % 10 === 0) await post("access_token", null, { ...own, ...assertion("keyed", issuer, "ES256", KEY.privateKey) });
    if (round % 10 === 1) await send("POST", "/json/sessions?_action=getSessionInfo", {}, am);
    if (round % 20 === 2) await send("GET", `/json/users?_queryFilter=mail+co+%22user${n}%22&_pageSize=20&_sortKeys=mail`, undefined, am);
  }
}

const day = (nodes, rounds, environment) =>
  withNodes(binary, nodes, async ({ all, send }) => {
    await prepare(send);
    await times(CLIENTS, (n) => visit(all[n % nodes], send, rounds));
  }, { QUORATE_COMPAT_PRE_ENCODED_PASSWORDS: "true", ...environment });

await day(1, 200);
await day(3, 300);
await withCertificate((tls) => day(1, 100, tls));
