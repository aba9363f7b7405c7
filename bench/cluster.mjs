// Nodes on this machine for the benchmarks that load them with wrk, and ratios of rates that are measured in turn.

import { execFile, spawn } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

/** Password of the administrator, and secret of all clients. */
export const PASSWORD = randomUUID();
export const CLIENTS = 64;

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
 * Starts nodes, and passes the first one to `measure`: its URL, a folder, and `send(method, path, body)` as administrator.
 * Nothing stays behind.
 */
export async function withNodes(binary, count, measure, environment = {}) {
  const addresses = await freeAddresses(2 * count);
  const [folder, peers] = [mkdtempSync(`${tmpdir()}/quorate-bench-`), addresses.splice(count)];
  const env = { QUORATE_ADMIN_PASSWORD: PASSWORD, QUORATE_MASTER_KEY: randomBytes(32).toString("base64"), ...environment };
  const members = peers.map((peer, n) => `${n + 1}=${peer}`).join(",");
  const nodes = addresses.map((http, n) => {
    const place = ["--node-id", `${n + 1}`, "--data-dir", `${folder}/${n + 1}`, "--http", http, "--peer", peers[n]];
    return spawn(binary, ["serve", ...place, "--cluster", members, "--dev"], { env, stdio: "ignore" });
  });
  const ended = nodes.map((node) => once(node, "exit"));
  const am = `${env.QUORATE_TLS_CERT ? "https" : "http"}://${addresses[0]}/am`;
  const ask = async (method, path, body, more) => {
    const headers = { "Content-Type": "application/json", "X-Requested-With": "bench", ...more };
    const answer = await fetch(`${am}${path}`, { method, headers, body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
    return answer.json();
  };
  try {
    const isReady = () => fetch(`${am}/json/health/ready`).then((answer) => answer.ok, () => false);
    for (let tries = 0; tries < 600 && !(await isReady()); tries++) await sleep(100);
    const { tokenId } = await ask("POST", "/json/authenticate", {}, { "X-OpenAM-Username": "amAdmin", "X-OpenAM-Password": PASSWORD });
    return await measure({ am, folder, send: (method, path, body) => ask(method, path, body, { iPlanetDirectoryPro: tokenId }) });
  } finally {
    for (const node of nodes) node.kill("SIGKILL");
    await Promise.all(ended);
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
