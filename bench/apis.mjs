#!/usr/bin/env node
// Measures what declared APIs cost: their tokens against plain client credentials, and gateway checks against
// introspection. Two clusters of three nodes have the same clients; the second has ten times as many APIs. Needs wrk.
// docs/development/performance.md describes the method. Any wrong response ends the run.

import { execFile } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs, promisify } from "node:util";
import { CLIENTS as CONNECTIONS, output, PASSWORD, withNodes } from "./cluster.mjs";

const USAGE = `usage: bench/apis.mjs [BINARY] [OPTIONS]

  BINARY          default: target/release/quorate
  --apis 300      APIs of the first cluster
  --factor 10     the second cluster has this many times as many
  --rules 10      access rules per API
  --clients 200   OAuth 2.0 clients of each cluster
  --rounds 5      measurements of each load, after one that does not count
  --seconds 0.8   duration of a measurement
  --warmup 0.3    seconds of load before each measurement
  --record all    the nodes' setting decisions.record`;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    apis: { type: "string", default: "300" },
    factor: { type: "string", default: "10" },
    rules: { type: "string", default: "10" },
    clients: { type: "string", default: "200" },
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "0.8" },
    warmup: { type: "string", default: "0.3" },
    record: { type: "string", default: "all" },
    help: { type: "boolean", default: false },
  },
});
const counts = [options.apis, options.factor, options.rules, options.clients, options.rounds].map(Number);
const [APIS, FACTOR, RULES, CLIENTS, ROUNDS] = counts;
const [SECONDS, WARMUP] = [options.seconds, options.warmup].map(Number);
const isValid = counts.every((count) => Number.isInteger(count) && count > 0) && SECONDS > 0 && WARMUP > 0;
if (options.help || !isValid || positionals.length > 1) {
  console.error(USAGE);
  process.exit(options.help ? 0 : 2);
}
const [BINARY = fileURLToPath(new URL("../target/release/quorate", import.meta.url))] = positionals;

/** Number of tokens that are checked in each cluster: at least one for each API. */
const TOKENS = APIS * Math.max(RULES, FACTOR);
const ROUTES = [
  { methods: ["GET"], path: "/health", scopes: ["read"] },
  { methods: ["POST", "PUT", "DELETE"], path: "/items/*", scopes: ["write"] },
  { methods: ["GET", "HEAD"], path: "/items/*", scopes: ["read"] },
];

/**
 * @typedef {object} Cluster
 * @property {number} apis
 * @property {string[]} all URLs of the nodes
 * @property {string} folder
 * @property {(method: string, path: string, body: object) => Promise<unknown>} send
 *
 * @typedef {{api: string, client: string}} Rule
 * @typedef {{path: string, headers: Record<string, string>, body?: string}} Request
 * @typedef {{cluster: Cluster, name: string, file: string, expected: string, rates: number[]}} Load
 */

/** @param {number} count */
const range = (count) => Array.from({ length: count }, (_, n) => n);

/** @type {(api: number, index: number) => Rule} */
const ruleOf = (api, index) => ({ api: `api${api}`, client: `service${(api * RULES + index) % CLIENTS}` });

/** @type {(path: string, client: string, form: Record<string, string>) => Request} */
const post = (path, client, form) => ({
  path,
  headers: {
    authorization: `Basic ${btoa(`${client}:${PASSWORD}`)}`,
    "content-type": "application/x-www-form-urlencoded",
  },
  body: new URLSearchParams(form).toString(),
});

/** @type {(client: string, scope: string) => Request} */
const tokenRequest = (client, scope) => post("access_token", client, { grant_type: "client_credentials", scope });
/** @param {Rule} rule */
const plainRequest = ({ client }) => tokenRequest(client, "plain");
/** @param {Rule} rule */
const apiRequest = ({ api, client }) => tokenRequest(client, `api://${api}/read`);

/** @type {(rule: Rule, token: string) => Request} */
const gatewayCheck = ({ api }, token) => ({
  path: `apis/${api}/forward-auth`,
  headers: {
    authorization: `Bearer ${token}`,
    "x-forwarded-method": "GET",
    "x-forwarded-proto": "https",
    "x-forwarded-host": `${api}.example.com`,
    "x-forwarded-uri": "/items/7?fields=count",
  },
});

/**
 * Maps `items` with several requests at a time.
 * @template T, R
 * @param {T[]} items
 * @param {number} concurrency
 * @param {(item: T) => Promise<R>} map
 */
async function mapConcurrently(items, concurrency, map) {
  /** @type {R[]} */
  const results = [];
  const queue = items.entries();
  const work = async () => {
    for (const [index, item] of queue) results[index] = await map(item);
  };
  await Promise.all(range(concurrency).map(work));
  return results;
}

/** @type {(node: string, request: Request) => Promise<string>} */
async function getToken(node, { path, headers, body }) {
  const response = await fetch(`${node}/oauth2/${path}`, { method: "POST", headers, body });
  const text = await response.text();
  if (!response.ok) throw new Error(`${body}: ${response.status} ${text}`);
  return JSON.parse(text).access_token;
}

/**
 * Registers the clients, and lets every node hash their secrets, which it does once.
 * @param {Cluster} cluster
 */
async function registerClients({ all, send }) {
  await mapConcurrently(range(CLIENTS), 4, async (n) => {
    await send("PUT", `/json/realm-config/agents/OAuth2Client/service${n}`, {
      coreOAuth2ClientConfig: { userpassword: PASSWORD, scopes: ["plain"] },
      advancedOAuth2ClientConfig: { grantTypes: ["client_credentials"] },
    });
    for (const node of all) await getToken(node, tokenRequest(`service${n}`, "plain"));
  });
}

/**
 * Declares the APIs, and gives their tokens and plain tokens the same format and lifetime.
 * @param {Cluster} cluster
 * @param {string} tokenFormat
 */
async function declareApis({ apis, send }, tokenFormat) {
  const tokenLifetime = 3600;
  await send("PUT", "/json/realm-config/services/oauth-oidc", {
    coreOAuth2Config: { statelessTokensEnabled: tokenFormat === "jwt", accessTokenLifetime: tokenLifetime },
    advancedOAuth2Config: { accessTokenProfile: "rfc9068" },
  });
  await mapConcurrently(range(apis), 32, (api) => {
    const access = range(RULES).map((index) => ({ client: ruleOf(api, index).client, scopes: ["read"] }));
    const scopes = { read: "Read items", write: "Change items" };
    return send("PUT", `/json/apis/api${api}`, { scopes, access, routes: ROUTES, tokenFormat, tokenLifetime });
  });
}

/**
 * Gets the tokens to check, and writes the requests of each load to a file.
 * @param {Cluster} cluster
 * @param {string} format
 * @returns {Promise<Load[]>}
 */
async function prepareLoads(cluster, format) {
  const { apis, all, folder } = cluster;
  const rules = range(apis * RULES).map((n) => ruleOf(n % apis, Math.floor(n / apis)));
  const sample = range(TOKENS).map((n) => ruleOf(n % apis, Math.floor((n * RULES) / TOKENS)));
  const apiTokens = await mapConcurrently(sample.map(apiRequest), 32, (request) => getToken(all[0], request));
  const plainTokens = await mapConcurrently(sample.map(plainRequest), 32, (request) => getToken(all[0], request));
  if (![...apiTokens, ...plainTokens].every((token) => (token.split(".").length === 3) === (format === "jwt"))) {
    throw new Error(`not all tokens have the format ${format}`);
  }

  const { host, pathname } = new URL(all[0]);
  /** @type {(name: string, expected: string, requests: Request[]) => Load} */
  const load = (name, expected, requests) => {
    const messages = requests.map(({ path, headers, body = "" }) => {
      const fields = Object.entries({ host, ...headers, "content-length": body.length }).map((it) => it.join(": "));
      return [`${body ? "POST" : "GET"} ${pathname}/oauth2/${path} HTTP/1.1`, ...fields, "", body].join("\r\n");
    });
    const file = `${folder}/${name}`;
    writeFileSync(file, messages.join("\t"));
    return { cluster, name, file, expected, rates: [] };
  };
  /** @param {string[]} tokens */
  const introspections = (tokens) => tokens.map((token, n) => post("introspect", sample[n].client, { token }));
  const gatewayChecks = apiTokens.map((token, n) => gatewayCheck(sample[n], token));
  return [
    load("plain tokens", '"scope":"plain"', rules.map(plainRequest)),
    load("API tokens", '"scope":"read"', rules.map(apiRequest)),
    load("introspection", '"active":true,"scope":"read"', introspections(apiTokens)),
    load("gateway checks", "read", gatewayChecks),
    load("introspection of plain tokens", '"active":true,"scope":"plain"', introspections(plainTokens)),
  ];
}

/**
 * Runs one wrk for each node, and returns the correct responses per second of all of them.
 * @param {Load} load
 */
async function measure({ cluster: { all }, file, expected }) {
  const script = fileURLToPath(new URL("apis.lua", import.meta.url));
  // wrk's duration is in whole seconds, so a signal ends it earlier.
  const [connections, duration] = [Math.floor(CONNECTIONS / all.length), Math.ceil(WARMUP + SECONDS) + 10];
  const flags = ["-t1", `-c${connections}`, `-d${duration}s`, "--timeout", "10s", "-s", script];
  const start = promisify(execFile);
  const runs = all.map((node, n) => start("wrk", [...flags, node, "--", file, expected, `${n / all.length}`]));
  const finished = Promise.all(runs);
  try {
    // The load begins when each wrk has read its requests.
    await Promise.race([finished, Promise.all(runs.map(({ child }) => child.stdout && once(child.stdout, "data")))]);
    const from = Date.now() / 1000 + WARMUP;
    for (const { child } of runs) child.stdin?.end(`${from} ${from + SECONDS}\n`);
    await Promise.race([finished, sleep((WARMUP + SECONDS) * 1000)]);
  } finally {
    for (const { child } of runs) child.kill("SIGINT");
  }
  const counted = (await finished).map(({ stdout }) => Number(/^counted (\d+)$/m.exec(stdout)?.[1]));
  if (counted.some(Number.isNaN)) throw new Error(`${file}: wrk printed no result`);
  return counted.reduce((sum, count) => sum + count) / SECONDS;
}

/** @param {number[]} values */
function median(values) {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

/**
 * Prints the median rates of two loads, and the median, lowest and highest of their ratios in each round.
 * @param {string} format
 * @param {Load} load
 * @param {Load} baseline
 * @param {number} [goal]
 */
function printRow(format, load, baseline, goal) {
  const ratios = load.rates.map((rate, round) => rate / baseline.rates[round]);
  const [ratio, lowest, highest] = [median(ratios), Math.min(...ratios), Math.max(...ratios)];
  const cells = [
    format,
    ...[load, baseline].flatMap(({ name, cluster, rates }) => [`${name}, ${cluster.apis}`, Math.round(median(rates))]),
    `${ratio.toFixed(2)} (${lowest.toFixed(2)}–${highest.toFixed(2)})`,
    goal ? `≥ ${goal}: ${ratio >= goal ? "reached" : "**missed**"}` : "",
  ];
  console.log(`| ${cells.join(" | ")} |`);
}

/** @param {Cluster[]} clusters */
async function compare(clusters) {
  console.error(`Registering ${CLIENTS} clients in each cluster`);
  for (const cluster of clusters) await registerClients(cluster);
  console.log("| format | load, APIs | req/s | baseline, APIs | req/s | ratio | goal |\n|---|---|--:|---|--:|--:|---|");
  // JWTs come first, because they leave no state behind.
  for (const format of ["jwt", "opaque"]) {
    const loads = [];
    for (const cluster of clusters) {
      await declareApis(cluster, format);
      loads.push(await prepareLoads(cluster, format));
    }
    for (const round of range(ROUNDS + 1)) {
      for (const load of round % 2 ? loads.flat() : loads.flat().reverse()) {
        const rate = await measure(load);
        if (round > 0) load.rates.push(rate);
      }
    }
    for (const [plainTokens, apiTokens, introspection, gateway, plainIntrospection] of loads) {
      printRow(format, apiTokens, plainTokens, 0.8);
      printRow(format, gateway, introspection, 0.9);
      printRow(format, gateway, plainIntrospection);
    }
    const [[, fewTokens, , fewChecks], [, manyTokens, , manyChecks]] = loads;
    printRow(format, manyTokens, fewTokens, 0.8);
    printRow(format, manyChecks, fewChecks, 0.8);
  }
}

/** @type {(apis: number, use: (cluster: Cluster) => Promise<void>) => Promise<void>} */
const withCluster = (apis, use) =>
  withNodes(BINARY, 3, (/** @type {Omit<Cluster, "apis">} */ nodes) => use({ ...nodes, apis }), {
    QUORATE_DECISIONS_RECORD: options.record,
  });

for (const [program, advice] of [
  [BINARY, "build it with `cargo build --release`, or name another binary"],
  ["wrk", "install it"],
]) {
  await output(program, ["--version"]).catch((error) => {
    if (error.code !== "ENOENT") return;
    console.error(`${program} was not found: ${advice}`);
    process.exit(1);
  });
}
await withCluster(APIS, (few) => withCluster(APIS * FACTOR, (many) => compare([few, many])));
