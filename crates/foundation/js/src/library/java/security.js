// `java.security` and `javax.crypto`, as far as scripts use them: digests, HMAC and random bytes, all from the host.

import { signed, utf8 } from "./bytes.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { random, subtle } from "./realm.js";

/** Random bytes that one call may ask for. */
const MOST_BYTES = 65536;

const bytesOf = (given) => (Array.isArray(given) ? given : utf8(String(given)));

/** Collects what `update` hands over, until the result is asked for. */
export class Engine extends JavaObject {
  #collected = [];

  /** Takes bytes, or one byte. */
  update(given) {
    this.#collected.push(typeof given === "number" ? [signed(given)] : bytesOf(given));
  }

  reset() {
    this.#collected = [];
  }

  /** Returns everything collected so far. */
  static peek(engine) {
    return engine.#collected.flat();
  }

  /** Returns everything collected with `last`, and begins anew. */
  static take(engine, last = []) {
    engine.update(last);
    const all = Engine.peek(engine);
    engine.reset();
    return all;
  }
}

/** Collects bytes. */
export class ByteArrayOutputStream extends Engine {
  static className = "java.io.ByteArrayOutputStream";

  write(given) {
    this.update(given);
  }

  toByteArray() {
    return Engine.peek(this);
  }

  size() {
    return this.toByteArray().length;
  }
}

export class MessageDigest extends Engine {
  static className = "java.security.MessageDigest";

  #algorithm;

  constructor(algorithm) {
    super();
    this.#algorithm = algorithm;
  }

  /** Takes `SHA-256`, `SHA-1` and the like, and `SHA` or `SHA1` for the last. */
  static getInstance(algorithm) {
    return new MessageDigest(
      String(algorithm)
        .toUpperCase()
        .replace(/^SHA-?(\d*)$/, (_, size) => `SHA-${size || 1}`),
    );
  }

  digest(last) {
    return subtle("digest", { name: this.#algorithm }, Engine.take(this, last));
  }
}

/** A key of bytes. */
export class SecretKeySpec extends JavaObject {
  static className = "javax.crypto.spec.SecretKeySpec";

  #bytes;

  constructor(bytes) {
    super();
    this.#bytes = bytesOf(bytes);
  }

  getEncoded() {
    return [...this.#bytes];
  }
}

/** HMAC. */
export class Mac extends Engine {
  static className = "javax.crypto.Mac";

  #hash;
  #key;

  constructor(hash) {
    super();
    this.#hash = hash;
  }

  /** Takes `HmacSHA256` and the like. */
  static getInstance(algorithm) {
    const size = /^HmacSHA(\d+)$/i.exec(String(algorithm))?.[1];
    return size
      ? new Mac(`SHA-${size}`)
      : fail("java.security.NoSuchAlgorithmException", `Algorithm ${algorithm} not available`);
  }

  init(key) {
    this.#key = key.getEncoded();
  }

  doFinal(last) {
    if (this.#key === undefined) fail("java.lang.IllegalStateException", "MAC not initialized");
    return subtle("sign", { name: "HMAC", hash: this.#hash }, this.#key, Engine.take(this, last));
  }
}

export class SecureRandom extends JavaObject {
  static className = "java.security.SecureRandom";

  generateSeed(count) {
    if (!(count >= 0 && count <= MOST_BYTES))
      fail("java.lang.IllegalArgumentException", `Not 0 to ${MOST_BYTES} bytes`);
    return random(Math.trunc(count)).map(signed);
  }

  /** Fills an array with random bytes. */
  nextBytes(array) {
    this.generateSeed(array.length).forEach((byte, index) => {
      array[index] = byte;
    });
  }

  /** Returns a number of 32 bits, or one from 0 up to below `bound`. */
  nextInt(bound) {
    const number = random(4).reduce((sum, byte) => sum * 256 + byte, 0);
    if (bound === undefined) return number | 0;
    if (!(bound > 0)) fail("java.lang.IllegalArgumentException", "bound must be positive");
    // Numbers beyond the last multiple of `bound` would make the small results more likely.
    return number < 2 ** 32 - (2 ** 32 % bound) ? number % bound : this.nextInt(bound);
  }
}
