// @ts-check
// Addresses of screens: {context}/console/{screen}/{id}?realm=/alpha. Each screen can be bookmarked and sent to others.

/** Path below which the server answers, such as `/am`. */
export const CONTEXT = new URL('../..', import.meta.url).pathname.replace(/\/$/, '');

const HOME = `${CONTEXT}/console`;

/** Realm of the user who is signed in. */
let own = '/';

/** @param {string} realm */
export function signedInAt(realm) {
  own = realm;
}

/** Returns the realm that the screen is about. */
export const realm = () => new URLSearchParams(location.search).get('realm') ?? own;

/** Returns the parts of the path, such as `['clients', 'shop']`. */
export const parts = () =>
  location.pathname.slice(HOME.length).split('/').filter(Boolean).map((part) => decodeURIComponent(part));

/** @param {string} name */
export const parameter = (name) => new URLSearchParams(location.search).get(name) ?? '';

/**
 * Returns the address of a screen in the same realm, or in `query.realm`. It always names the realm, because whoever gets
 * it may belong to another one, or may not be signed in.
 * @param {string[]} path
 * @param {Record<string, string>} [query]
 */
export function to(path, query = {}) {
  const all = { realm: realm(), ...query };
  const told = Object.entries(all).filter(([, value]) => value !== '');
  const search = new URLSearchParams(told).toString().replaceAll('%2F', '/');
  return [HOME, ...path.map(encodeURIComponent)].join('/') + (search && `?${search}`);
}

/**
 * Keeps what a list is filtered by in the address, without a new entry in the history.
 * @param {string} name
 * @param {string} value
 */
export function keep(name, value) {
  const query = new URLSearchParams(location.search);
  if (value) query.set(name, value);
  else query.delete(name);
  history.replaceState(null, '', `${location.pathname}${query.size ? `?${query}`.replaceAll('%2F', '/') : ''}`);
}

/** Opens a screen. `main.js` shows it. @param {string} address @param {{ replace?: boolean }} [options] */
export function go(address, { replace = false } = {}) {
  history[replace ? 'replaceState' : 'pushState'](null, '', address);
  dispatchEvent(new PopStateEvent('popstate'));
}

/** Shows the screen again, with the present state of its object. */
export const refresh = () => go(location.href, { replace: true });

/** Address of the login that comes back to this screen. @param {string} at realm; empty for that of the host */
export const login = (at) =>
  `${CONTEXT}/UI/Login?${new URLSearchParams({ ...(at && { realm: at }), goto: location.pathname + location.search })}`;
