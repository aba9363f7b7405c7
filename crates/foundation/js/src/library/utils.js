// The `utils` of next-generation scripts: Base64, bytes and text, random values, and the host's cryptography.
//
// Bytes are arrays of numbers from -128 to 127, as in Java. Text is a string of JavaScript.

import { decode, encode } from "./java/base64.js";
import { fromUtf8, signed, utf8 } from "./java/bytes.js";
import { fail } from "./java/exceptions.js";
import { JavaObject } from "./java/object.js";
import { random, subtle } from "./java/realm.js";
import { text } from "./java/strings.js";
import { randomUuid } from "./java/util.js";

const bytesOf = (given) => (Array.isArray(given) ? given : utf8(String(given)));

export class Base64 extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.Base64";

  #urlSafe;

  constructor(urlSafe) {
    super();
    this.#urlSafe = urlSafe;
  }

  encode(given) {
    return encode(bytesOf(given), { urlSafe: this.#urlSafe });
  }

  /** Returns null for what is no Base64 in the URL-safe form, and fails in the standard one, as AM does. */
  decodeToBytes(given) {
    const bytes = decode(String(given));
    if (bytes !== undefined) return bytes;
    return this.#urlSafe ? null : fail("java.lang.IllegalArgumentException", "Illegal base64 character");
  }

  decode(given) {
    const bytes = this.decodeToBytes(given);
    return bytes === null ? null : fromUtf8(bytes);
  }

  btoa(given) {
    return this.encode(given);
  }

  atob(given) {
    return this.decode(given);
  }
}

export class Types extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.ScriptTypes";

  bytesToString(bytes) {
    return fromUtf8(bytes);
  }

  stringToBytes(given) {
    return utf8(String(given));
  }
}

/** Returns an algorithm as an object: scripts write `"HMAC"` or `{name: "HMAC", hash: "SHA-512"}`. */
const algorithmOf = (given) => (text(given) === undefined ? { ...given } : { name: text(given) });

/** Operations on keys and bytes. */
export class Subtle extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.crypto.subtle.ScriptSubtleService";

  digest(algorithm, data) {
    return subtle("digest", algorithmOf(algorithm), data);
  }

  sign(algorithm, key, data) {
    return subtle("sign", algorithmOf(algorithm), key, data);
  }

  verify(algorithm, key, data, signature) {
    return subtle("verify", algorithmOf(algorithm), key, data, signature);
  }

  encrypt(algorithm, key, data) {
    return subtle("encrypt", algorithmOf(algorithm), key, data);
  }

  decrypt(algorithm, key, data) {
    return subtle("decrypt", algorithmOf(algorithm), key, data);
  }

  deriveKey(algorithm, baseKey, length) {
    return subtle("deriveKey", { ...algorithmOf(algorithm), length: Number(length) }, bytesOf(baseKey));
  }

  /** Makes a random key for AES or HMAC, or a pair of keys for RSA or ECDSA. */
  generateKey(algorithm) {
    const { name, length = 256 } = algorithmOf(algorithm);
    if (["RSA", "ECDSA"].includes(String(name))) {
      const privateKey = subtle("generateKey", algorithmOf(algorithm));
      return { privateKey, publicKey: subtle("getPublicKey", algorithmOf(algorithm), privateKey) };
    }
    if (!["AES", "HMAC"].includes(String(name)) || ![128, 192, 256].includes(Number(length))) {
      fail("java.lang.IllegalArgumentException", "Algorithm must be one of [AES, ECDSA, HMAC, RSA]");
    }
    return random(length / 8).map(signed);
  }
}

export class Crypto extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.crypto.ScriptCryptoService";

  #subtle = new Subtle();

  get subtle() {
    return this.#subtle;
  }

  randomUUID() {
    return randomUuid();
  }

  /** Fills an array with random whole numbers of 32 bits, and returns it. */
  getRandomValues(array) {
    if (array.length > MOST_VALUES) fail("java.lang.IllegalArgumentException", `More than ${MOST_VALUES} values`);
    const bytes = random(array.length * 4);
    for (let i = 0; i < array.length; i++) {
      array[i] = bytes.slice(i * 4, i * 4 + 4).reduce((number, byte) => number * 256 + byte, 0);
    }
    return array;
  }
}

/** Random values that one call may ask for. */
const MOST_VALUES = 4096;

export class Utils extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.ScriptUtils";

  #members = { base64: new Base64(false), base64url: new Base64(true), types: new Types(), crypto: new Crypto() };

  get base64() {
    return this.#members.base64;
  }

  get base64url() {
    return this.#members.base64url;
  }

  get types() {
    return this.#members.types;
  }

  get crypto() {
    return this.#members.crypto;
  }
}

/** Makes the `utils` of a script. */
export function utils() {
  return new Utils();
}
