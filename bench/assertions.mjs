#!/usr/bin/env node
// Measures token requests with `private_key_jwt` beside those with a secret, in turn. Needs wrk.
//
//   bench/assertions.mjs BINARY [RUNS] [NODES]
//
// Assertions are signed before each run, and each is sent once, to the first node. Any answer but 200 ends the measurement.

import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { assertion, CLIENTS, inTurn, output, PASSWORD, withNodes } from "./cluster.mjs";

const [binary, runs = 5, nodes = 1] = process.argv.slice(2);
if (!binary) throw new Error("usage: bench/assertions.mjs BINARY [RUNS] [NODES]");

/** Requests of a run. It ends with the last of them. */
const REQUESTS = 20_000;
const KEYS = { ES256: generateKeyPairSync("ec", { namedCurve: "P-256" }), RS256: generateKeyPairSync("rsa", { modulusLength: 2048 }) };

/** Sends each line of a file once, and prints the rate. wrk takes the first request only to check it. */
const LUA = `
local ffi = require("ffi")
ffi.cdef("typedef struct { long s; long ns; } moment; int clock_gettime(int, moment*);")
local function now() local t = ffi.new("moment"); ffi.C.clock_gettime(1, t); return tonumber(t.s) + tonumber(t.ns) / 1e9 end
local requests, sent, answered, began = {}, 0, 0, nil
function init(args)
  local headers = {["Content-Type"] = "application/x-www-form-urlencoded"}
  for body in io.lines(args[1]) do requests[#requests + 1] = wrk.format("POST", nil, headers, body) end
end
function request() sent = sent + 1; return requests[sent] end
function response(status, _, body)
  if status ~= 200 then io.stderr:write(status, " ", body, "\\n"); os.exit(1) end
  answered, began = answered + 1, began or now()
  if answered == ${REQUESTS} then print("rate " .. answered / (now() - began)); os.exit(0) end
end`;

async function register(send, name) {
  const jwkSet = KEYS[name] && JSON.stringify({ keys: [KEYS[name].publicKey.export({ format: "jwk" })] });
  await send("PUT", `/json/realm-config/agents/OAuth2Client/${name}`, {
    coreOAuth2ClientConfig: { userpassword: PASSWORD, scopes: ["read"] },
    advancedOAuth2ClientConfig: { grantTypes: ["client_credentials"], tokenEndpointAuthMethod: jwkSet ? "private_key_jwt" : "client_secret_post" },
    signEncOAuth2ClientConfig: jwkSet && { publicKeyLocation: "jwks", jwkSet, tokenEndpointAuthSigningAlgorithm: name },
  });
}

function proof(am, name) {
  if (!KEYS[name]) return `client_id=${name}&client_secret=${PASSWORD}`;
  return new URLSearchParams(assertion(name, `${am}/oauth2`, name, KEYS[name].privateKey)).toString();
}

await withNodes(binary, Number(nodes), async ({ am, folder, send }) => {
  const prepare = (name) => {
    const bodies = Array.from({ length: REQUESTS + 2 * CLIENTS }, () => `grant_type=client_credentials&scope=read&${proof(am, name)}`);
    writeFileSync(`${folder}/${name}`, bodies.join("\n"));
  };
  const rate = async (name) => {
    const options = ["-t1", `-c${CLIENTS}`, "-d120s", "-s", `${folder}/each.lua`, `${am}/oauth2/access_token`, "--", `${folder}/${name}`];
    return Number(/rate (\S+)/.exec(await output("wrk", options))[1]);
  };
  for (const name of ["secret", ...Object.keys(KEYS)]) await register(send, name);
  writeFileSync(`${folder}/each.lua`, LUA);
  prepare("secret");
  await rate("secret");
  for (const name of Object.keys(KEYS)) {
    const measured = await inTurn(Number(runs), () => rate(name), () => rate("secret"), () => prepare(name));
    console.log(`${name}: ${measured} of the rate with a secret`);
  }
});
