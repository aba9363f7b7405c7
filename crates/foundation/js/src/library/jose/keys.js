// Keys, and what signs JSON Web Tokens with them.

import { utf8 } from "../java/bytes.js";
import { fail } from "../java/exceptions.js";
import { ArrayList } from "../java/collections.js";
import { JavaObject } from "../java/object.js";
import { SecretKeySpec } from "../java/security.js";
import { string } from "../java/strings.js";

/** Collects a key and what is known about it; how long it is valid does not matter within one run. */
export class SecretBuilder extends JavaObject {
  static className = "org.forgerock.secrets.SecretBuilder";

  #key = null;

  static keyOf(builder) {
    return builder.#key ?? fail("java.lang.IllegalArgumentException", "No key");
  }

  secretKey(key) {
    this.#key = key;
    return this;
  }

  stableId() {
    return this;
  }

  expiresIn() {
    return this;
  }

  expiresAt() {
    return this;
  }
}

export class SigningKey extends JavaObject {
  static className = "org.forgerock.secrets.keys.SigningKey";

  #key;

  constructor(builder) {
    super();
    this.#key = SecretBuilder.keyOf(builder);
  }

  static keyOf(signingKey) {
    return signingKey.#key;
  }
}

export class VerificationKey extends SigningKey {
  static className = "org.forgerock.secrets.keys.VerificationKey";
}

/** An RSA key as a JSON Web Key (RFC 7517). */
export class RsaJWK extends JavaObject {
  static className = "org.forgerock.json.jose.jwk.RsaJWK";

  #jwk;

  constructor(jwk) {
    super();
    this.#jwk = jwk;
  }

  static parse(given) {
    return new RsaJWK(JSON.parse(typeof given === "object" ? JSON.stringify(given) : given));
  }

  getKeyId() {
    return this.#jwk.kid === undefined ? null : string(this.#jwk.kid);
  }

  toRSAPrivateKey() {
    return this;
  }

  toRSAPublicKey() {
    return this;
  }

  /** Returns the key as the host takes it. */
  getEncoded() {
    return utf8(JSON.stringify(this.#jwk));
  }
}

/** A set of keys (RFC 7517, section 5). */
export class JWKSet extends JavaObject {
  static className = "org.forgerock.json.jose.jwk.JWKSet";

  #keys;

  constructor(keys) {
    super();
    this.#keys = keys;
  }

  static parse(given) {
    const { keys } = JSON.parse(typeof given === "object" ? JSON.stringify(given) : given);
    return new JWKSet(keys.map(RsaJWK.parse));
  }

  getJWKsAsList() {
    return new ArrayList(this.#keys);
  }

  findJwk(id) {
    return this.#keys.find((key) => String(key.getKeyId()) === String(id)) ?? null;
  }
}

/** Signs and verifies; `kind` is the name of the algorithm for the host. */
export class SigningHandler extends JavaObject {
  #key;
  #kind;

  constructor(key, kind) {
    super();
    this.#key = (key instanceof SigningKey ? SigningKey.keyOf(key) : key).getEncoded();
    this.#kind = kind;
  }

  static keyOf(handler) {
    return handler.#key;
  }

  static kindOf(handler) {
    return handler.#kind;
  }
}

export class SecretHmacSigningHandler extends SigningHandler {
  static className = "org.forgerock.json.jose.jws.handlers.SecretHmacSigningHandler";

  constructor(key) {
    super(key, "HMAC");
  }
}

export class SecretRSASigningHandler extends SigningHandler {
  static className = "org.forgerock.json.jose.jws.handlers.SecretRSASigningHandler";

  constructor(key) {
    super(key, "RSA");
  }
}

/** Makes handlers of keys. */
export class SigningManager extends JavaObject {
  static className = "org.forgerock.json.jose.jws.SigningManager";

  newVerificationHandler(jwk) {
    return new SecretRSASigningHandler(jwk);
  }

  newRsaSigningHandler(jwk) {
    return new SecretRSASigningHandler(jwk);
  }

  newHmacSigningHandler(bytes) {
    return new SecretHmacSigningHandler(new SecretKeySpec(bytes));
  }
}
