#!/usr/bin/env node
// Measures what scripts cost, on one node, each in turn with the requests that it is compared to. Needs wrk and openssl.
//
//   bench/scripts.mjs BINARY [RUNS] [small|endless|home …]
//
// | name      | measures                                                    | beside                            |
// |-----------|-------------------------------------------------------------|-----------------------------------|
// | `small`   | tokens to which a script adds two fields                    | tokens without a script           |
// | `endless` | tokens without a script, while 16 endless scripts run       | the same without those            |
// | `home`    | the demo's script, which signs in and asks for a decision   | the same with its calls over HTTPS |

import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { CLIENTS, inTurn, output, PASSWORD, withCertificate, withNodes } from "./cluster.mjs";

const [binary, runs = 5, ...chosen] = process.argv.slice(2);
if (!binary) throw new Error("usage: bench/scripts.mjs BINARY [RUNS] [small|endless|home …]");

const REALM = "realms/root/realms/alpha";
const SCOPE = "api://provider/read";
const SMALL = "accessToken.setField('department', 'sales'); if (scopes.size() > 0) accessToken.setField('client', accessToken.getClientId());";
const base64 = (text) => Buffer.from(text).toString("base64");

/** Registers a client whose tokens pass a script, if there is a `source`. Returns ways to ask for its tokens. */
async function client({ am, folder, send }, name, source) {
  const script = { name, language: "JAVASCRIPT", context: "OAUTH2_ACCESS_TOKEN_MODIFICATION", script: base64(source ?? "") };
  const id = source && (await send("POST", `/json/${REALM}/scripts?_action=create`, script))._id;
  await send("PUT", `/json/${REALM}/realm-config/agents/OAuth2Client/${name}`, {
    coreOAuth2ClientConfig: { userpassword: PASSWORD, scopes: [SCOPE] },
    advancedOAuth2ClientConfig: { grantTypes: ["client_credentials"], tokenEndpointAuthMethod: "client_secret_post" },
    overrideOAuth2ClientConfig: id && {
      providerOverridesEnabled: true,
      accessTokenModificationPluginType: "SCRIPTED",
      accessTokenModificationScript: id,
      statelessTokensEnabled: false,
    },
  });
  const url = `${am}/oauth2/${REALM}/access_token`;
  const body = new URLSearchParams({ grant_type: "client_credentials", scope: SCOPE, client_id: name, client_secret: PASSWORD });
  const lua = `wrk.method = "POST"; wrk.body = "${body}"; wrk.headers["Content-Type"] = "application/x-www-form-urlencoded"`;
  writeFileSync(`${folder}/${name}.lua`, lua);
  const rate = async (seconds = 1) => {
    const said = await output("wrk", ["-t1", `-c${CLIENTS}`, `-d${seconds}s`, "-s", `${folder}/${name}.lua`, url]);
    if (said.includes("Non-2xx")) throw new Error(`${name} got no tokens:\n${said}`);
    return Number(/Requests\/sec:\s+(\S+)/.exec(said)[1]);
  };
  return { rate, token: async () => (await fetch(url, { method: "POST", body })).json() };
}

const inRealm = (measure, environment) =>
  withNodes(binary, 1, async (node) => {
    await node.send("POST", "/json/global-config/realms?_action=create", { name: "alpha", active: true, parentPath: "/", aliases: [] });
    return measure(node);
  }, environment);

async function small(node) {
  const [plain, scripted] = [await client(node, "plain"), await client(node, "scripted", SMALL)];
  await plain.rate();
  await scripted.rate();
  console.log(`small script: ${await inTurn(Number(runs), scripted.rate, plain.rate)} of the rate without one`);
}

async function endless(node) {
  const [plain, looping] = [await client(node, "plain"), await client(node, "looping", "while (true) {}")];
  await plain.rate();
  // As long as a script may take, so that start and end of each are part of it.
  const beside = async () => {
    let isOver = false;
    const loops = Array.from({ length: 16 }, async () => {
      while (!isOver) await looping.token();
    });
    const rate = await plain.rate(10).finally(() => (isOver = true));
    await Promise.all(loops);
    await sleep(100);
    return rate;
  };
  console.log(`beside 16 endless scripts: ${await inTurn(Number(runs), beside, () => plain.rate(2))} of the rate without them`);
}

/** Sets up what the demo's script needs, and returns its client. */
async function asking(node) {
  const { am, send } = node;
  const values = { url: am, cookie: "iPlanetDirectoryPro", gateway: "gateway", "gateway-password": PASSWORD };
  for (const [name, value] of Object.entries(values)) {
    await send("PUT", `/json/${REALM}/realm-config/environment/secrets/esv-demo-${name}`, { valueBase64: base64(value) });
  }
  await send("PUT", `/json/${REALM}/realm-config/agents/IdentityGatewayAgent/gateway`, { userpassword: PASSWORD });
  const create = (kind, body) => send("POST", `/json/${REALM}/${kind}?_action=create`, body);
  const { uuid } = await create("resourcetypes", { name: "provider", patterns: ["api://provider/*"], actions: { GRANT: true } });
  await create("applications", { name: "provider", applicationType: "iPlanetAMWebAgentService", resourceTypeUuids: [uuid] });
  await create("policies", {
    name: "read",
    active: true,
    applicationName: "provider",
    resourceTypeUuid: uuid,
    resources: [SCOPE],
    actionValues: { GRANT: true },
    subject: { type: "JwtClaim", claimName: "sub", claimValue: "asking" },
  });
  const made = await client(node, "asking", readFileSync(new URL("../src/server/cli/demo/scripts/policy.js", import.meta.url), "utf8"));
  const answer = await made.token();
  if (answer.scope !== "read") throw new Error(`the script granted nothing: ${JSON.stringify(answer)}`);
  // Long enough for all processes to start: each waiting script has one.
  await made.rate(4);
  return made;
}

async function home(tls) {
  await inRealm(async (direct) => {
    await inRealm(async (overNetwork) => {
      const [own, other] = [await asking(direct), await asking(overNetwork)];
      console.log(`calls home in process: ${await inTurn(Number(runs), own.rate, other.rate)} of the rate over HTTPS`);
    }, { ...tls, QUORATE_SCRIPTS_CALL_HOME_OVER_NETWORK: "true" });
  }, tls);
}

const ALL = { small: () => inRealm(small), endless: () => inRealm(endless), home: () => withCertificate(home) };
for (const name of chosen.length > 0 ? chosen : Object.keys(ALL)) await ALL[name]();
