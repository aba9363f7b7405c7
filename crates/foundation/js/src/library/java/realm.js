// What belongs to the run that is under way: the realm of the script, and what the host does for it.
//
// The library lives in a realm of its own. An error made here would not be `instanceof Error` for the script,
// so errors that a script may catch are made with the constructor of its realm.
//
// | the host's function                  | what it does                               |
// |--------------------------------------|--------------------------------------------|
// | `random(count)`                      | returns that many random bytes             |
// | `subtle(operation, algorithm, …)`    | runs a cryptographic operation, see below  |
//
// The operations are those of the Web Cryptography API: `digest(data)`, `sign(key, data)`,
// `verify(key, data, signature)`, `encrypt(key, data)`, `decrypt(key, data)`, `deriveKey(key)`, `generateKey()` and
// `getPublicKey(key)`, after an algorithm such as `{name: "HMAC", hash: "SHA-256"}`. Bytes are `Uint8Array`s. The host
// throws for what it does not support.

import { state } from "../state.js";
import { signed } from "./bytes.js";

const library = { global: {}, Error, TypeError, Function: undefined, parse: JSON.parse };

const missing = (what) => () => {
  throw typeError(`The host has no ${what}`);
};

const hostless = { random: missing("random numbers"), subtle: missing("cryptography") };

const script = () => state.script ?? library;
const host = () => state.host ?? hostless;

/** Takes the global object of the script's realm, and the host, for the current run. */
export function attach(globals, given) {
  const { Error, TypeError, Function, JSON } = globals;
  state.script = { global: globals, Error, TypeError, Function, parse: JSON.parse };
  state.host = given;
}

/** Returns the global object of the script. */
export function globalObject() {
  return script().global;
}

/** Makes an error of the script's realm; `properties` are added to it. */
export function error(name, message, properties = {}) {
  const made = new (script().Error)(message);
  for (const [key, value] of Object.entries({ name, ...properties })) {
    Object.defineProperty(made, key, { value, writable: true, configurable: true });
  }
  return made;
}

/** Makes the `TypeError` of the script's realm. */
export function typeError(message) {
  return new (script().TypeError)(message);
}

/** Compiles the body of a function with these parameters, in the script's realm. */
export function compile(parameters, body) {
  return new (script().Function)(...parameters, body);
}

/** Parses JSON to objects and arrays of the script's realm. */
export function parse(json) {
  return script().parse(json);
}

/** Returns random bytes, from 0 to 255. */
export function random(count) {
  return Array.from(host().random(count));
}

/** Runs a cryptographic operation. Bytes go in and come out as Java has them, also those of the algorithm. */
export function subtle(operation, algorithm, ...given) {
  if (!given.every(Array.isArray)) throw typeError("Keys and data must be arrays of bytes");
  const toHost = (value) => (Array.isArray(value) ? Uint8Array.from(value) : value);
  const named = Object.fromEntries(Object.entries(algorithm).map(([name, value]) => [name, toHost(value)]));
  const result = host().subtle(operation, named, ...given.map(toHost));
  return typeof result === "boolean" ? result : Array.from(result, signed);
}
