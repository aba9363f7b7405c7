// @ts-check
// nginx with the shipped file, in which only the ports are replaced.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from './nodes.js';

/**
 * Starts nginx in front of an API, and returns a function that stops it.
 * @param {{ port: number, api: number, nodes: number[], check?: string }} given ports, and the path of the check
 */
export async function startNginx({ port, api, nodes, check = '/am/oauth2/apis/stock' }) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-nginx-'));
  const shipped = await readFile(new URL('../../deploy/gateways/nginx.conf', import.meta.url), 'utf8');
  /** @param {string} found */
  const replaced = (found) => String({ 8000: port, 9000: api }[found] ?? nodes[Number(found) % nodes.length]);
  const file = shipped.replace(/\b[89]0\d\d\b/g, replaced).replaceAll('/am/oauth2/apis/stock', check);
  await writeFile(join(directory, 'nginx.conf'), file);
  const globals = `daemon off; master_process off;${process.getuid?.() === 0 ? ' user root root;' : ''}`;
  const nginx = spawn('nginx', ['-e', 'stderr', '-p', directory, '-c', 'nginx.conf', '-g', globals], { stdio: 'inherit' });
  await once(nginx, 'spawn');
  await until('nginx responds', () => fetch(`http://127.0.0.1:${port}`).catch(() => null));
  return async () => {
    if (nginx.kill('SIGKILL')) await once(nginx, 'exit');
    await rm(directory, { recursive: true });
  };
}
