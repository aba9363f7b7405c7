#!/usr/bin/env node
// Compares two builds, each on three nodes, in turn. Needs wrk.
//
//   bench/builds.mjs BEFORE AFTER [RUNS]

import { writeFileSync } from "node:fs";
import { CLIENTS, inTurn, output, PASSWORD, withNodes } from "./cluster.mjs";

/** @typedef {{all: string[], folder: string, send: (method: string, path: string, body: unknown) => Promise<unknown>}} Nodes */

const [before, after, runs = "7"] = process.argv.slice(2);
if (!after) throw new Error("usage: bench/builds.mjs BEFORE AFTER [RUNS]");

/**
 * Sends one request to every node. Returns the last response, and a function that measures the rate of that request.
 * @param {Nodes} nodes
 * @param {string} endpoint
 * @param {Record<string, string>} fields
 */
async function prepareLoad(nodes, endpoint, fields) {
  const body = new URLSearchParams({ client_id: "app", client_secret: PASSWORD, ...fields });
  const [urls, script] = [nodes.all.map((node) => `${node}/oauth2/${endpoint}`), `${nodes.folder}/${endpoint}.lua`];
  writeFileSync(script, `wrk.method = "POST"; wrk.body = "${body}"; wrk.headers["Content-Type"] = "application/x-www-form-urlencoded"`);
  let response = "";
  for (const url of urls) response = await (await fetch(url, { method: "POST", body })).text();
  const rateAt = async (/** @type {string} */ url) => {
    const report = await output("wrk", ["-t1", `-c${Math.floor(CLIENTS / 3)}`, "-d1s", "-s", script, url]);
    if (/Non-2xx|Socket errors/.test(report)) throw new Error(report);
    return Number(/Requests\/sec:\s+(\S+)/.exec(report)?.[1]);
  };
  return { response: JSON.parse(response), rate: async () => (await Promise.all(urls.map(rateAt))).reduce((sum, rate) => sum + rate) };
}

/**
 * @param {Nodes} nodes
 * @param {string} format
 */
async function prepare(nodes, format) {
  await nodes.send("PUT", "/json/realm-config/services/oauth-oidc", {
    coreOAuth2Config: { statelessTokensEnabled: format !== "opaque" },
    advancedOAuth2Config: format === "opaque" ? {} : { tokenSigningAlgorithm: format },
  });
  await nodes.send("PUT", "/json/realm-config/agents/OAuth2Client/app", {
    coreOAuth2ClientConfig: { userpassword: PASSWORD, scopes: ["api"] },
    advancedOAuth2ClientConfig: { grantTypes: ["client_credentials"], tokenEndpointAuthMethod: "client_secret_post" },
  });
  const issue = await prepareLoad(nodes, "access_token", { grant_type: "client_credentials", scope: "api" });
  const introspect = await prepareLoad(nodes, "introspect", { token: issue.response.access_token });
  if (!introspect.response.active) throw new Error(`no active token: ${JSON.stringify(introspect.response)}`);
  return { issue: issue.rate, introspect: introspect.rate };
}

for (const format of ["opaque", "HS256", "ES256"]) {
  await withNodes(before, 3, (/** @type {Nodes} */ older) =>
    withNodes(after, 3, async (/** @type {Nodes} */ newer) => {
      const [baseline, own] = [await prepare(older, format), await prepare(newer, format)];
      console.log(`${format}, introspect: ${await inTurn(Number(runs), own.introspect, baseline.introspect)}`);
      console.log(`${format}, issue: ${await inTurn(Number(runs), own.issue, baseline.issue)}`);
    }),
  );
}
