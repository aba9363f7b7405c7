// Nodes on this machine for the benchmarks in JavaScript, and ratios of rates that are measured in turn.

import { execFile, spawn } from "node:child_process";
import { randomBytes, randomUUID, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

/** Password of the administrator, and secret of all clients. */
export const PASSWORD = randomUUID();
export const CLIENTS = 64;

/** Password of all users, and its hash with the least cost: at the usual one, hashing would be most of the load. */
export const USER_PASSWORD = "bench-user-password";
export const VERIFIER = "$argon2id$v=19$m=8,t=1,p=1$cXVvcmF0ZS1iZW5jaC1zYWx0$rFi1qFA4tiAety1SH2gQuErMS4fYmpAps8c/kE7OvRY";

/** Returns the parameters by which a client proves itself with its key, once. */
export function assertion(client, aud, alg, key) {
  const claims = { iss: client, sub: client, aud, jti: randomUUID(), exp: Math.floor(Date.now() / 1000) + 600 };
  const message = [{ alg }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(message), { key, dsaEncoding: "ieee-p1363" }).toString("base64url");
  return { client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer", client_assertion: `${message}.${signature}` };
}

/** Returns the nth policy: it lets one of ten services have a resource, or all below it. */
export const policy = (n) => ({
  name: `policy${n}`,
  active: true,
  applicationName: "iPlanetAMWebAgentService",
  resourceTypeUuid: "76656a38-5f8e-401b-83aa-4ccb74ce88d2",
  resources: [`https://api.example:443/${n}${n % 2 ? "/*" : ""}`],
  actionValues: { GET: true },
  subject: { type: "JwtClaim", claimName: "sub", claimValue: `service${n % 10}` },
});

/** Runs a program, and returns its output. */
export const output = async (program, options) => (await promisify(execFile)(program, options)).stdout;

/** Returns addresses on which nobody listens. */
export async function freeAddresses(count) {
  const probes = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(probes.map((probe) => once(probe, "listening")));
  const addresses = probes.map((probe) => `127.0.0.1:${probe.address().port}`);
  await Promise.all(probes.map((probe) => once(probe.close(), "close")));
  return addresses;
}

/**
 * Starts nodes, and passes them to `measure`: the URL of the first one (`am`) and of `all`, their `peers` and `pids`, a `folder`,
 * the administrator's `session`, and `send(method, path, body, node)` with it. `restart()` kills and starts all nodes.
 * `binary` may be a list: a command that runs the binary. Nothing stays behind.
 */
export async function withNodes(binary, count, measure, environment = {}) {
  const addresses = await freeAddresses(2 * count);
  const [folder, peers] = [mkdtempSync(`${tmpdir()}/quorate-bench-`), addresses.splice(count)];
  const env = { QUORATE_ADMIN_PASSWORD: PASSWORD, QUORATE_MASTER_KEY: randomBytes(32).toString("base64"), ...environment };
  const members = peers.map((peer, n) => `${n + 1}=${peer}`).join(",");
  const [program, ...prefix] = [binary].flat();
  const start = () => addresses.map((http, n) => {
    const place = ["--node-id", `${n + 1}`, "--data-dir", `${folder}/${n + 1}`, "--http", http, "--peer", peers[n]];
    return spawn(program, [...prefix, "serve", ...place, "--cluster", members, "--dev"], { env, stdio: "ignore" });
  });
  let nodes = start();
  let ended = nodes.map((node) => once(node, "exit"));
  const all = addresses.map((address) => `${env.QUORATE_TLS_CERT ? "https" : "http"}://${address}/am`);
  const [am] = all;
  const ask = async (method, path, body, more, node = am) => {
    const headers = { "Content-Type": "application/json", "X-Requested-With": "bench", ...more };
    const answer = await fetch(`${node}${path}`, { method, headers, body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
    return answer.json();
  };
  try {
    const isReady = (node) => fetch(`${node}/json/health/ready`).then((answer) => answer.ok, () => false);
    const ready = async () => {
      for (const node of all) for (let tries = 0; tries < 600 && !(await isReady(node)); tries++) await sleep(100);
    };
    const restart = async () => {
      for (const node of nodes) node.kill("SIGKILL");
      await Promise.all(ended);
      nodes = start();
      ended = nodes.map((node) => once(node, "exit"));
      await ready();
    };
    await ready();
    const { tokenId } = await ask("POST", "/json/authenticate", {}, { "X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": PASSWORD });
    const send = (method, path, body, node) => ask(method, path, body, { iPlanetDirectoryPro: tokenId }, node);
    return await measure({ am, all, peers, pids: nodes.map((node) => node.pid), folder, session: tokenId, send, restart });
  } finally {
    for (const node of nodes) node.kill("SIGTERM");
    await Promise.all(ended);
    rmSync(folder, { recursive: true });
  }
}

/** Makes a certificate for this machine, and passes the settings of nodes that serve HTTPS with it to `measure`. */
export async function withCertificate(measure) {
  const folder = mkdtempSync(`${tmpdir()}/quorate-bench-`);
  const [cert, key] = [`${folder}/cert.pem`, `${folder}/key.pem`];
  try {
    const names = ["-subj", "/CN=bench", "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"];
    await output("openssl", ["req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "1", "-out", cert, "-keyout", key, ...names]);
    // These programs only talk to the nodes that they have started.
    process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";
    return await measure({ QUORATE_TLS_CERT: cert, QUORATE_TLS_KEY: key, QUORATE_SCRIPTS_CA: cert });
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Measures `own` between two measurements of `other`, several times. Returns its median rate, and the ratios, as text. */
export async function inTurn(runs, own, other, prepare = () => {}) {
  const measured = [];
  for (let run = 0; run < runs; run++) {
    prepare();
    const [before, rate, after] = [await other(), await own(), await other()];
    measured.push({ rate, ratio: rate / ((before + after) / 2) });
  }
  measured.sort((one, next) => one.ratio - next.ratio);
  const [least, median, most] = [0, measured.length >> 1, -1].map((place) => measured.at(place));
  return `${Math.round(median.rate)} a second, ${median.ratio.toFixed(2)} (${least.ratio.toFixed(2)}–${most.ratio.toFixed(2)})`;
}
