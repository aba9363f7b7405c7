// The only mutable state of the library that a script can affect. It belongs to one run, and is replaced as a whole.
//
// All runs share the library, so no other module may keep a script's data in a variable or in a top-level collection.

/**
 * @typedef {object} State
 * @property {Map<string, object>} interned Java strings by text: `==` compares objects by identity.
 * @property {boolean} primitives Whether the script gets JavaScript strings instead, as next-generation scripts do.
 * @property {object} [script] The global object and built-ins of the script's realm; see `java/realm.js`.
 * @property {object} [host] The host's random numbers and cryptography; see `java/realm.js`.
 * @property {object} [repository] The users of the current journey; see `contexts/injected.js`.
 */

/** @returns {State} */
const initial = () => ({ interned: new Map(), primitives: false });

export let state = initial();

/** Discards the state of the last run. */
export function reset() {
  state = initial();
}
