#!/usr/bin/env node
// Fills one node with ten times what a large company has, and measures whether anything grows faster than its input.
//
//   bench/growth.mjs BINARY [SHARE]      SHARE of the full size, 1 by default
//
// | measures                                                       | beside                              |
// |----------------------------------------------------------------|-------------------------------------|
// | the node's processor time for the last tenths of each kind     | that for the first, by the median   |
// | the longest wait of other requests during two lists of a kind  | the longest wait without the lists  |
// | the data directory                                             | a backup, which holds the state     |

import { readFileSync, statSync } from "node:fs";
import { Agent, request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { CLIENTS, output, policy, USER_PASSWORD, VERIFIER, withNodes } from "./cluster.mjs";

const [binary, share = 1] = process.argv.slice(2);
if (!binary) throw new Error("usage: bench/growth.mjs BINARY [SHARE]");

const ALL = "?_queryFilter=true";
const SESSIONS = "sessions?_queryFilter=realm+eq+%22/%22";
/** Returns the query for the last page of `count` items. */
const lastPage = (count, key) => `${ALL}&_sortKeys=${key}&_pageSize=20&_pagedResultsOffset=${Math.floor(count * share) - 20}`;

/** By kind: how many, the request that creates the nth, and lists of them. */
const KINDS = {
  users: [
    300_000,
    (n) => ["PUT", `users/user${n}`, { userpassword: VERIFIER, mail: `user${n}@example.com`, cn: `User ${n}` }],
    `users${ALL}`,
    `users${lastPage(300_000, "mail")}`,
    "users?_queryFilter=mail+co+%22nobody%22",
  ],
  policies: [50_000, (n) => ["POST", "policies?_action=create", policy(n)], `policies${ALL}`, `policies${lastPage(50_000, "name")}`],
  clients: [
    30_000,
    (n) => ["PUT", `realm-config/agents/OAuth2Client/client${n}`, { coreOAuth2ClientConfig: { clientType: "Public", scopes: ["read"] } }],
    `realm-config/agents/OAuth2Client${ALL}`,
  ],
  sessions: [
    300_000,
    (n) => ["POST", "authenticate", {}, { "X-OpenAM-Username": `user${n}`, "X-OpenAM-Password": USER_PASSWORD }],
    SESSIONS,
    `${SESSIONS}+and+colour+eq+%22none%22`,
  ],
  realms: [2_000, (n) => ["POST", "global-config/realms?_action=create", { name: `realm${n}`, active: true, parentPath: "/", aliases: [] }], `global-config/realms${ALL}`],
};

const median = (numbers) => numbers.toSorted((one, other) => one - other)[numbers.length >> 1];

await withNodes(binary, 1, async ({ am, folder, peers, pids: [pid], send, session }) => {
  const agent = new Agent({ keepAlive: true });
  /** Returns the size of the answer. `fetch` would take more of the machine than the node does. */
  const ask = (method, path, body, caller = { iPlanetDirectoryPro: session }, tries = 30) =>
    new Promise((resolve, reject) => {
      const headers = { "Content-Type": "application/json", "X-Requested-With": "bench", ...caller };
      const answered = (answer) => {
        let [size, last] = [0, ""];
        answer.on("data", (piece) => ([size, last] = [size + piece.length, piece]));
        answer.on("error", reject).on("end", () => {
          // A node takes a limited number of changes in two minutes.
          if (answer.statusCode === 503 && tries > 0) sleep(5000).then(() => ask(method, path, body, caller, tries - 1)).then(resolve, reject);
          else if (answer.statusCode < 300) resolve(size);
          else reject(new Error(`${path}: ${last}`));
        });
      };
      request(`${am}/json/${path}`, { agent, method, headers }, answered).on("error", reject).end(body && JSON.stringify(body));
    });
  const ticks = () => readFileSync(`/proc/${pid}/stat`, "utf8").split(" ").slice(13, 15).reduce((sum, part) => sum + Number(part), 0);
  const megabytes = () => Math.round(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1] / 1024);

  /** Returns the node's processor time for each of the items from `next` to `end`, microseconds. */
  const create = async (make, next, end) => {
    const [count, before] = [end - next, ticks()];
    await Promise.all(Array.from({ length: CLIENTS }, async () => { while (next < end) await ask(...make(next++)); }));
    return Math.round(((ticks() - before) * 10_000) / count);
  };

  /** Returns the longest wait of a live check or a write during `work`, milliseconds. Several connections reach all HTTP workers. */
  const longestWait = async (work) => {
    let [isOver, longest] = [false, 0];
    const probes = Array.from({ length: 8 }, async (_, n) => {
      for (; !isOver; await sleep(5)) {
        const began = performance.now();
        await (n === 0 ? ask("PUT", "users/probe", { userpassword: VERIFIER, cn: `${began}` }) : ask("GET", "health/live"));
        longest = Math.max(longest, performance.now() - began);
      }
    });
    await Promise.all([work.finally(() => (isOver = true)), ...probes]);
    return Math.round(longest);
  };

  await send("PUT", "/json/realm-config/services/amSessionPropertyWhitelist", { whitelistedQueryProperties: ["colour"] });
  for (const [kind, [full, make]] of Object.entries(KINDS)) {
    const [tenth, costs] = [Math.ceil((full * share) / 10), []];
    for (let part = 0; part < 10; part++) costs.push(await create(make, part * tenth, (part + 1) * tenth));
    console.log(`${10 * tenth} ${kind}: the last cost ${(median(costs.slice(7)) / median(costs.slice(0, 3))).toFixed(2)} times the first; µs each: ${costs.join(" ")}`);
  }
  console.log(`without a list: others wait at most ${await longestWait(sleep(3000))} ms; ${megabytes()} MiB`);
  for (const list of Object.values(KINDS).flatMap(([, , ...lists]) => lists)) {
    const [began, lists] = [performance.now(), Promise.all([ask("GET", list), ask("GET", list)])];
    const [waited, [size]] = [await longestWait(lists), await lists];
    const took = Math.round(performance.now() - began);
    console.log(`twice ${list}, ${(size / 1e6).toFixed(1)} MB each: ${took} ms, others wait at most ${waited} ms; ${megabytes()} MiB`);
  }
  const disk = parseInt(await output("du", ["-sB1", `${folder}/1`]));
  await output(binary, ["cluster", "backup", "--peer", peers[0], `${folder}/backup`]);
  console.log(`disk: ${Math.round(disk / 1e6)} MB, ${(disk / statSync(`${folder}/backup`).size).toFixed(1)} times the state`);
  agent.destroy();
}, { QUORATE_COMPAT_PRE_ENCODED_PASSWORDS: "true" });
