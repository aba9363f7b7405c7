// @ts-check
// A question to a policy set: who asks, and under which circumstances.

/**
 * @typedef {object} Question
 * @property {string[]} resources
 * @property {string} application name of the policy set
 * @property {any} [subject] without it, the caller asks
 * @property {Record<string, string[]>} [environment]
 */

/** Who can ask. @type {[string, string][]} */
export const ASKERS = [
  ['client', 'client'], ['user', 'user'], ['session', 'session'], ['claims', 'claims'], ['me', 'myself'],
];

/** @param {string} kind one of `ASKERS` @param {string} text */
export function subject(kind, text) {
  // The claims by which the server decides about a client's token.
  if (kind === 'client') return { claims: { sub: text, subject: text, client: text } };
  if (kind === 'user') return { claims: { sub: text, subject: text, subject_type: 'user' } };
  if (kind === 'session') return { ssoToken: text };
  if (kind !== 'claims') return undefined;
  try {
    return { claims: JSON.parse(text) };
  } catch {
    throw new Error('Claims are JSON, such as {"sub": "babs"}.');
  }
}

/** The subject of a policy that is for one client or person. @param {string} id */
export const named = (id) => ({ type: 'JwtClaim', claimName: 'subject', claimValue: id });

/** Reads `ip=10.0.0.7 device=phone`. @param {string} text */
export function environment(text) {
  /** @type {Record<string, string[]>} */
  const values = {};
  for (const pair of text.split(/\s+/).filter(Boolean)) {
    const [name = '', ...value] = pair.split('=');
    (values[name === 'ip' ? 'requestIp' : name] ??= []).push(value.join('='));
  }
  return values;
}
