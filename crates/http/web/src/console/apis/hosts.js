// @ts-check
// The hosts of an API. One with its own base path is written as in a team: api.example.com/stock.

/** @typedef {string | { host: string, basePath?: string }} Host */
/** @typedef {{ hosts?: Host[], basePath?: string }} Served */

/** @param {Host} host */
export const hostText = (host) => (typeof host === 'string' ? host : host.host + (host.basePath ?? ''));

/** A URL is left as it is, so that the server explains what is wrong with it. @param {string} text @returns {Host} */
export function parseHost(text) {
  const [, host, basePath] = /^([^/]+)(\/(?!\/).*)$/.exec(text) ?? [];
  return host ? { host, basePath } : text;
}

/** Returns each host with the base path that applies there, without a final slash. @param {Served} api */
const places = ({ hosts, basePath }) => (hosts ?? []).map((entry) => {
  const own = typeof entry === 'string' ? { host: entry } : entry;
  return { host: own.host, basePath: (own.basePath ?? basePath ?? '').replace(/\/$/, '') };
});

/** Returns where an API is served, such as `api.example.com/stock`. @param {Served} api */
export const addresses = (api) => places(api).map(hostText);

/** Whether a host has its own base path. A check for any other host is then denied. @param {Served} api */
export const needsHost = ({ hosts = [] }) => hosts.some((host) => typeof host !== 'string');

/** Returns a host at which an API serves a path. Records of checks have none. @param {Served} api @param {string} path */
export function hostServing(api, path) {
  const serving = places(api).filter(({ basePath }) => `${path}/`.startsWith(`${basePath}/`));
  const [longest] = serving.sort((a, b) => b.basePath.length - a.basePath.length);

  return longest?.host.replace('*', 'any');
}
