// Signed JSON Web Tokens (RFC 7515).

import { decode, encode } from "../java/base64.js";
import { fromUtf8, utf8 } from "../java/bytes.js";
import { toJava } from "../java/convert.js";
import { enumOf } from "../java/enums.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";
import { subtle } from "../java/realm.js";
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

/**
 * Says whether the parts of a compact form are signed with the handler's key.
 * @type {(handler: unknown, parts: string[]) => boolean}
 */
export function isSigned(handler, [header, payload, signature = "", ...more]) {
  const bytes = decode(signature);
  if (more.length > 0 || bytes === undefined) return false;
  const algorithm = algorithmOf(handler, String(decodeJson(header).alg));
  return subtle("verify", algorithm, SigningHandler.keyOf(handler), utf8(`${header}.${payload}`), bytes);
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
