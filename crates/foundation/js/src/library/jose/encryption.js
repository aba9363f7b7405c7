// Encrypted JSON Web Tokens with a shared key of 32 bytes: `dir` and `A128CBC-HS256` (RFC 7518, section 5.2).

import { decode, encode } from "../java/base64.js";
import { fromUtf8, utf8 } from "../java/bytes.js";
import { random, subtle } from "../java/realm.js";
import { decodeJson, encodeJson } from "./jwt.js";

const HEADER = { typ: "JWT", alg: "dir", enc: "A128CBC-HS256" };
const HMAC = { name: "HMAC" };

function tagOf(key, header, iv, encrypted) {
  const bits = [0, 0, 0, 0, ...[24, 16, 8, 0].map((shift) => ((header.length * 8) >>> shift) & 255)];
  return subtle("sign", HMAC, key.slice(0, 16), utf8(header).concat(iv, encrypted, bits)).slice(0, 16);
}

/** Encrypts text, and returns the compact form. `cty` is the type of the text; `more` are further headers. */
export function encrypt(key, text, cty, more = {}) {
  const [header, iv] = [encodeJson({ ...more, ...HEADER, cty }), random(16)];
  const encrypted = subtle("encrypt", { name: "AES-CBC", iv }, key.slice(16), utf8(text));
  const parts = [iv, encrypted, tagOf(key, header, iv, encrypted)].map((bytes) => encode(bytes, { urlSafe: true }));
  return [header, "", ...parts].join(".");
}

/** Returns the text in a compact form; undefined if it was not encrypted with this key. */
export function decrypt(key, compact) {
  const [header, wrapped, ...parts] = compact.split(".");
  const [iv, encrypted, tag] = parts.map(decode);
  const { alg, enc } = decodeJson(header);
  if (alg !== HEADER.alg || enc !== HEADER.enc || wrapped !== "" || parts.length !== 3) return undefined;
  // The host compares in constant time, but only whole MACs.
  const expected = subtle("sign", HMAC, key, tagOf(key, header, iv, encrypted));
  if (!subtle("verify", HMAC, key, tag, expected)) return undefined;
  return fromUtf8(subtle("decrypt", { name: "AES-CBC", iv }, key.slice(16), encrypted));
}
