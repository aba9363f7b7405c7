/** @import { Caller } from '../types.js' */

/**
 * Reads the caller from the headers of a permit. Without a valid token, there is none.
 * @param {Record<string, string | undefined>} identity
 * @param {string} token
 * @returns {Caller | null}
 */
function callerOf(identity, token) {
  const subject = identity['x-auth-subject'];
  if (!subject) return null;

  /** @type {Caller} */
  const caller = {
    subject: decodeURIComponent(subject),
    subjectType: identity['x-auth-subject-type'] === 'user' ? 'user' : 'client',
    client: decodeURIComponent(identity['x-auth-client'] ?? ''),
    scopes: identity['x-auth-scope']?.split(' ').map(decodeURIComponent) ?? [],
    groups: identity['x-auth-groups']?.split(',').map(decodeURIComponent) ?? [],
    actor: decodeURIComponent(identity['x-auth-actor'] ?? '') || null,
    token,
  };

  Object.defineProperty(caller, 'token', { enumerable: false });
  return Object.freeze(caller);
}

/**
 * The handler of a stream still relies on the first caller, also where the route needs none.
 * @param {Caller | null} first
 * @param {Caller | null} current
 */
function keepsAccess(first, current) {
  if (!first) return true;
  if (current?.subject !== first.subject) return false;

  const keepsScopes = first.scopes.every((scope) => current.scopes.includes(scope));
  return keepsScopes && first.groups.every((group) => current.groups.includes(group));
}

module.exports = { callerOf, keepsAccess };
