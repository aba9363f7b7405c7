// Signed JSON Web Tokens (RFC 7515) in AM's way:
// `new JwtBuilderFactory().jws(handler).headers().alg(JwsAlgorithm.HS256).done().claims(claims).build()`.
// Encrypted ones are in `assertions.js`.

import { decode, encode } from "../java/base64.js";
import { fromUtf8, utf8 } from "../java/bytes.js";
import { toJava } from "../java/convert.js";
import { enumOf } from "../java/enums.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";
import { subtle } from "../java/realm.js";
import { string } from "../java/strings.js";
import { JwtClaimsSet } from "./claims.js";
import { SigningHandler } from "./keys.js";

export const JwsAlgorithm = enumOf("org.forgerock.json.jose.jws.JwsAlgorithm", [
  "HS256",
  "HS384",
  "HS512",
  "RS256",
  "RS384",
  "RS512",
]);

const KINDS = { HS: "HMAC", RS: "RSA" };

/** Returns the algorithm for the host, if a handler with this kind of key may use it. */
function algorithmOf(handler, alg) {
  const [, family, size] = /^([HR]S)(256|384|512)$/.exec(alg) ?? [];
  // Who could choose the algorithm of another kind of key could sign with a public one (RFC 8725, section 3.1).
  if (family === undefined || KINDS[family] !== SigningHandler.kindOf(handler)) {
    fail("org.forgerock.json.jose.exceptions.JwsSigningException", `The key does not fit the algorithm ${alg}`);
  }
  return { name: KINDS[family], hash: `SHA-${size}` };
}

export const encodeJson = (value) => encode(utf8(JSON.stringify(value)), { urlSafe: true });

export function decodeJson(part) {
  try {
    return JSON.parse(fromUtf8(decode(part)));
  } catch {
    return fail("org.forgerock.json.jose.exceptions.InvalidJwtException", "Not a signed JWT");
  }
}

/** Signs text, and returns the compact form. */
export function sign(handler, header, payload) {
  const content = `${encodeJson(header)}.${encode(utf8(payload), { urlSafe: true })}`;
  const signature = subtle("sign", algorithmOf(handler, header.alg), SigningHandler.keyOf(handler), utf8(content));
  return `${content}.${encode(signature, { urlSafe: true })}`;
}

/** Says whether the parts of a compact form are signed with the handler's key. */
export function isSigned(handler, [header, payload, signature = "", ...more]) {
  const bytes = decode(signature);
  if (more.length > 0 || bytes === undefined) return false;
  const algorithm = algorithmOf(handler, String(decodeJson(header).alg));
  return subtle("verify", algorithm, SigningHandler.keyOf(handler), utf8(`${header}.${payload}`), bytes);
}

export class JwtBuilderFactory extends JavaObject {
  static className = "org.forgerock.json.jose.builders.JwtBuilderFactory";

  jws(handler) {
    return new SignedJwtBuilder(handler);
  }

  /** Reads a signed token; its signature is checked by `verify`. */
  reconstruct(given) {
    return new SignedJwt(given);
  }
}

export class SignedJwtBuilder extends JavaObject {
  static className = "org.forgerock.json.jose.builders.SignedJwtBuilderImpl";

  #handler;
  #header = { typ: "JWT" };
  #claims = {};

  constructor(handler) {
    super();
    this.#handler = handler;
  }

  headers() {
    return new HeaderBuilder(this, this.#header);
  }

  claims(claims) {
    this.#claims = claims;
    return this;
  }

  /** Returns the token in its compact form. */
  build() {
    return string(sign(this.#handler, this.#header, JSON.stringify(this.#claims)));
  }
}

export class HeaderBuilder extends JavaObject {
  static className = "org.forgerock.json.jose.builders.JwsHeaderBuilder";

  #builder;
  #header;

  constructor(builder, header) {
    super();
    this.#builder = builder;
    this.#header = header;
  }

  header(name, value) {
    this.#header[String(name)] = String(value);
    return this;
  }

  alg(algorithm) {
    return this.header("alg", algorithm);
  }

  kid(id) {
    return this.header("kid", id);
  }

  done() {
    return this.#builder;
  }
}

export class JwsHeader extends JavaObject {
  static className = "org.forgerock.json.jose.jws.JwsHeader";

  #header;

  constructor(header) {
    super();
    this.#header = header;
  }

  getParameter(name) {
    return toJava(this.#header[String(name)] ?? null);
  }

  getKeyId() {
    return this.getParameter("kid");
  }

  getAlgorithm() {
    return JwsAlgorithm.valueOf(this.#header.alg);
  }
}

export class SignedJwt extends JavaObject {
  static className = "org.forgerock.json.jose.jws.SignedJwt";

  #parts;
  #header;
  #claims;

  constructor(compact) {
    super();
    this.#parts = String(compact).split(".");
    this.#header = decodeJson(this.#parts[0]);
    this.#claims = new JwtClaimsSet(decodeJson(this.#parts[1] ?? ""));
  }

  [Symbol.toPrimitive]() {
    return this.#parts.join(".");
  }

  build() {
    return this.toString();
  }

  getHeader() {
    return new JwsHeader(this.#header);
  }

  getClaimsSet() {
    return this.#claims;
  }

  verify(handler) {
    return isSigned(handler, this.#parts);
  }
}
