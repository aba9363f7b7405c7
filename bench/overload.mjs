#!/usr/bin/env node
// Measures three nodes under overload. `flood` needs wrk and prlimit.
//
//   bench/overload.mjs BINARY flood [SECONDS]    one client requests the largest tokens; each node may use 512 MiB
//   bench/overload.mjs BINARY cold [CLIENTS]     every client gets a token, after a restart of all nodes and again

import { generateKeyPairSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { CLIENTS, output, PASSWORD, withNodes } from "./cluster.mjs";

/**
 * @typedef {object} Nodes
 * @property {string[]} all
 * @property {number[]} pids
 * @property {string} folder
 * @property {(method: string, path: string, body: unknown) => Promise<unknown>} send
 * @property {() => Promise<void>} restart
 */

const [binary, suite, size] = process.argv.slice(2);

/** @type {(nodes: Nodes, client: string) => Promise<unknown>} */
const register = (nodes, client) =>
  nodes.send("PUT", `/json/realm-config/agents/OAuth2Client/${client}`, {
    coreOAuth2ClientConfig: { userpassword: PASSWORD, scopes: ["api"], defaultScopes: ["api"] },
    advancedOAuth2ClientConfig: { grantTypes: ["client_credentials"], tokenEndpointAuthMethod: "client_secret_post" },
  });

/** @type {(client: string) => URLSearchParams} */
const form = (client) => new URLSearchParams({ grant_type: "client_credentials", client_id: client, client_secret: PASSWORD });

/**
 * Gets a token from the nth node, or throws.
 * @type {(nodes: Nodes, n: number, client: string) => Promise<void>}
 */
async function token(nodes, n, client) {
  const response = await fetch(`${nodes.all[n % 3]}/oauth2/access_token`, { method: "POST", body: form(client) });
  const body = await response.text();
  if (!response.ok) throw new Error(`${client}: ${response.status} ${body}`);
}

/**
 * Calls `work` for each number below `count`, concurrently. Returns the seconds that this took.
 * @type {(count: number, work: (n: number) => Promise<unknown>) => Promise<number>}
 */
async function timed(count, work) {
  const started = performance.now();
  let next = 0;
  const worker = async () => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: CLIENTS }, worker));
  return (performance.now() - started) / 1000;
}

/** @param {Nodes} nodes */
async function cold(nodes) {
  const count = Number(size ?? 3000);
  await timed(count, (n) => register(nodes, `service${n}`));
  const round = () => timed(count, (n) => token(nodes, n, `service${n}`));
  await round();
  for (let run = 0; run < 5; run++) {
    await nodes.restart();
    const [first, warm] = [await round(), await round()];
    console.log(`${count} clients: ${first.toFixed(2)} s after a restart, ${warm.toFixed(2)} s warm, ratio ${(first / warm).toFixed(2)}`);
  }
}

/** Returns a wrk script that binds each token to a key with another long `kid`, so that tokens share no memory. */
function floodScript() {
  const jwk = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ format: "jwk" });
  // The length is a multiple of three, so the Base64 of the rest can follow. Each "MDA?" decodes to three digits.
  const head = JSON.stringify({ jwk: { ...jwk, kid: "" } }).slice(0, -3).padEnd(3000, "k");
  const [before, after] = [head, '"}}'].map((part) => Buffer.from(part).toString("base64url"));
  return `local digits, count = "wxyz012345", 0
    request = function()
      count = count + 1
      local unique = tostring(count):gsub(".", function(digit) return "MDA" .. digits:sub(digit + 1, digit + 1) end)
      local headers = { ["Content-Type"] = "application/x-www-form-urlencoded" }
      return wrk.format("POST", nil, headers, "${form("greedy")}&cnf_key=${before}" .. unique .. "${after}")
    end`;
}

/** @param {Nodes} nodes */
async function flood(nodes) {
  const [seconds, script] = [Number(size ?? 300), `${nodes.folder}/flood.lua`];
  await Promise.all(["greedy", "modest"].map((client) => register(nodes, client)));
  writeFileSync(script, floodScript());
  const flooded = output("wrk", ["-t1", `-c${CLIENTS}`, `-d${seconds}s`, "-s", script, `${nodes.all[1]}/oauth2/access_token`]);
  let [served, slowest] = [0, 0];
  for (const end = Date.now() + seconds * 1000; Date.now() < end; await sleep(20)) {
    slowest = Math.max(slowest, await timed(1, () => token(nodes, served++, "modest")));
  }
  console.log(await flooded);
  await token(nodes, 0, "greedy").then(() => console.log("greedy is not throttled"), (error) => console.log(error.message));
  const peaks = nodes.pids.map((pid) => Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]) >> 10);
  console.log(`the other client got ${served} tokens without an error, the slowest in ${slowest.toFixed(2)} s`);
  console.log(`peak resident memory: ${peaks.join(", ")} MiB`);
}

if (suite === "cold") await withNodes(binary, 3, cold);
else if (suite === "flood") await withNodes(["prlimit", `--data=${512 << 20}`, binary], 3, flood);
else throw new Error("usage: bench/overload.mjs BINARY flood [SECONDS] | cold [CLIENTS]");
