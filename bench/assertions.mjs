#!/usr/bin/env node
// Measures token requests with `private_key_jwt` beside those with a secret, in turn, on one node. Needs wrk.
//
//   bench/assertions.mjs BINARY [RUNS]
//
// Assertions are signed before each run, and each is sent once. Any answer but 200 ends the measurement.

import { execFileSync, spawn } from "node:child_process";
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

const [binary, runs = 5] = process.argv.slice(2);
if (!binary) throw new Error("usage: bench/assertions.mjs BINARY [RUNS]");

/** Requests of a run. It ends with the last of them. */
const REQUESTS = 20_000;
const CLIENTS = 64;
const PASSWORD = randomUUID();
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

const probe = createServer().listen(0, "127.0.0.1");
await once(probe, "listening");
const address = `127.0.0.1:${probe.address().port}`;
probe.close();
const [am, folder] = [`http://${address}/am`, mkdtempSync(`${tmpdir()}/assertions-`)];

async function send(method, path, headers, body = {}) {
  headers = { "Content-Type": "application/json", "X-Requested-With": "bench", ...headers };
  const answer = await fetch(`${am}${path}`, { method, headers, body: JSON.stringify(body) });
  if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
  return answer.json();
}

async function register() {
  const isReady = () => fetch(`${am}/json/health/ready`).then((answer) => answer.ok, () => false);
  for (let tries = 0; tries < 600 && !(await isReady()); tries++) await sleep(100);
  const { tokenId } = await send("POST", "/json/authenticate", { "X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": PASSWORD });
  for (const name of ["secret", ...Object.keys(KEYS)]) {
    const jwkSet = KEYS[name] && JSON.stringify({ keys: [KEYS[name].publicKey.export({ format: "jwk" })] });
    await send("PUT", `/json/realm-config/agents/OAuth2Client/${name}`, { iPlanetDirectoryPro: tokenId }, {
      coreOAuth2ClientConfig: { userpassword: PASSWORD, scopes: ["read"] },
      advancedOAuth2ClientConfig: { grantTypes: ["client_credentials"], tokenEndpointAuthMethod: jwkSet ? "private_key_jwt" : "client_secret_post" },
      signEncOAuth2ClientConfig: jwkSet && { publicKeyLocation: "jwks", jwkSet, tokenEndpointAuthSigningAlgorithm: name },
    });
  }
}

function proof(name) {
  if (!KEYS[name]) return `client_id=${name}&client_secret=${PASSWORD}`;
  const claims = { iss: name, sub: name, aud: `${am}/oauth2`, jti: randomUUID(), exp: Math.floor(Date.now() / 1000) + 600 };
  const message = [{ alg: name }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(message), { key: KEYS[name].privateKey, dsaEncoding: "ieee-p1363" });
  const type = encodeURIComponent("urn:ietf:params:oauth:client-assertion-type:jwt-bearer");
  return `client_assertion_type=${type}&client_assertion=${message}.${signature.toString("base64url")}`;
}

function prepare(name) {
  const bodies = Array.from({ length: REQUESTS + 2 * CLIENTS }, () => `grant_type=client_credentials&scope=read&${proof(name)}`);
  writeFileSync(`${folder}/${name}`, bodies.join("\n"));
}

function rate(name) {
  const options = ["-t1", `-c${CLIENTS}`, "-d120s", "-s", `${folder}/each.lua`, `${am}/oauth2/access_token`, "--", `${folder}/${name}`];
  return Number(/rate (\S+)/.exec(execFileSync("wrk", options, { encoding: "utf8" }))[1]);
}

const options = ["serve", "--data-dir", `${folder}/data`, "--http", address];
const node = spawn(binary, options, { env: { QUORATE_ADMIN_PASSWORD: PASSWORD }, stdio: "ignore" });
try {
  await register();
  writeFileSync(`${folder}/each.lua`, LUA);
  prepare("secret");
  rate("secret");
  for (const name of Object.keys(KEYS)) {
    const measured = Array.from({ length: Number(runs) }, () => {
      prepare(name);
      const [before, own, after] = ["secret", name, "secret"].map(rate);
      return { own, ratio: own / ((before + after) / 2) };
    }).sort((one, other) => one.ratio - other.ratio);
    const [least, median, most] = [0, measured.length >> 1, -1].map((place) => measured.at(place));
    const ratios = `${median.ratio.toFixed(2)} (${least.ratio.toFixed(2)}–${most.ratio.toFixed(2)})`;
    console.log(`${name}: ${Math.round(median.own)} a second, ${ratios} of the rate with a secret`);
  }
} finally {
  node.kill();
  await once(node, "exit");
  rmSync(folder, { recursive: true });
}
