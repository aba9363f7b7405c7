// Builds JSON Web Tokens in AM's way:
// `new JwtBuilderFactory().jws(handler).headers().alg(JwsAlgorithm.HS256).done().claims(claims).build()`.

import { JavaObject } from "../java/object.js";
import { string } from "../java/strings.js";
import { EncryptedJwt, EncryptedThenSignedJwt, SignedThenEncryptedJwt, encryptWith } from "./encrypted_jwt.js";
import { SignedJwt, sign } from "./jwt.js";

export class JwtBuilderFactory extends JavaObject {
  static className = "org.forgerock.json.jose.builders.JwtBuilderFactory";

  /** @param {unknown} handler */
  jws(handler) {
    return new SignedJwtBuilder(handler);
  }

  /** @param {{ getEncoded(): number[] }} key */
  jwe(key) {
    return new EncryptedJwtBuilder(key);
  }

  /**
   * Reads a token of the given class; its signature is checked by `verify`.
   * @param {unknown} given
   * @param {{ className?: string }} [wanted]
   */
  reconstruct(given, wanted) {
    const encrypted = [EncryptedJwt, EncryptedThenSignedJwt, SignedThenEncryptedJwt];
    const Jwt = encrypted.find(({ className }) => className === wanted?.className) ?? SignedJwt;
    return new Jwt(given);
  }
}

/** Builds a token around claims, or around the token of an `inner` builder. */
export class JwtBuilder extends JavaObject {
  #protect;
  #inner;
  /** @type {Record<string, string>} */
  #header;
  #claims = {};

  /**
   * `protect(header, payload)` returns the compact form.
   * @param {(header: Record<string, string>, payload: string) => string} protect
   * @param {JwtBuilder} [inner]
   */
  constructor(protect, inner) {
    super();
    this.#protect = protect;
    this.#inner = inner;
    this.#header = inner ? { typ: "JWT", cty: "JWT" } : { typ: "JWT" };
  }

  headers() {
    return new HeaderBuilder(this, this.#header);
  }

  /** @param {object} claims */
  claims(claims) {
    this.#inner?.claims(claims);
    this.#claims = claims;
    return this;
  }

  /** @returns {unknown} The token in its compact form. */
  build() {
    const payload = this.#inner ? String(this.#inner.build()) : JSON.stringify(this.#claims);
    return string(this.#protect(this.#header, payload));
  }
}

export class SignedJwtBuilder extends JwtBuilder {
  static className = "org.forgerock.json.jose.builders.SignedJwtBuilderImpl";

  /**
   * @param {unknown} handler
   * @param {JwtBuilder} [inner]
   */
  constructor(handler, inner) {
    super((header, payload) => sign(handler, header, payload), inner);
  }

  /** @param {{ getEncoded(): number[] }} key */
  encrypt(key) {
    return new EncryptedJwtBuilder(key, this);
  }
}

export class EncryptedJwtBuilder extends JwtBuilder {
  static className = "org.forgerock.json.jose.builders.EncryptedJwtBuilder";

  /**
   * @param {{ getEncoded(): number[] }} key
   * @param {JwtBuilder} [inner]
   */
  constructor(key, inner) {
    super((header, payload) => encryptWith(key, header, payload), inner);
  }

  /**
   * @param {unknown} handler
   * @param {unknown} algorithm
   */
  signedWith(handler, algorithm) {
    return new SignedJwtBuilder(handler, this).headers().alg(algorithm).done();
  }
}

export class HeaderBuilder extends JavaObject {
  static className = "org.forgerock.json.jose.builders.JwsHeaderBuilder";

  #builder;
  #header;

  /**
   * @param {JwtBuilder} builder
   * @param {Record<string, string>} header
   */
  constructor(builder, header) {
    super();
    this.#builder = builder;
    this.#header = header;
  }

  /**
   * @param {unknown} name
   * @param {unknown} value
   */
  header(name, value) {
    this.#header[String(name)] = String(value);
    return this;
  }

  /** @param {unknown} algorithm */
  alg(algorithm) {
    return this.header("alg", algorithm);
  }

  /** @param {string} method */
  enc(method) {
    return this.header("enc", method);
  }

  /** @param {unknown} id */
  kid(id) {
    return this.header("kid", id);
  }

  done() {
    return this.#builder;
  }
}
