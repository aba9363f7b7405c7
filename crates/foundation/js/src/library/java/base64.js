// Base64 (RFC 4648) of Java bytes, in its standard and its URL-safe alphabet.

import { signed } from "./bytes.js";

const STANDARD = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
const URL_SAFE = `${STANDARD.slice(0, 62)}-_`;

const VALUES = new Map([...STANDARD].map((digit, value) => [digit, value]));
VALUES.set("-", 62).set("_", 63);

/** Encodes bytes; the URL-safe form has no padding. */
export function encode(bytes, { urlSafe = false } = {}) {
  const digits = urlSafe ? URL_SAFE : STANDARD;
  let text = "";
  for (let i = 0; i < bytes.length; i += 3) {
    const group = ((bytes[i] & 255) << 16) | ((bytes[i + 1] & 255) << 8) | (bytes[i + 2] & 255);
    text += digits[group >> 18] + digits[(group >> 12) & 63];
    if (i + 1 < bytes.length) text += digits[(group >> 6) & 63];
    if (i + 2 < bytes.length) text += digits[group & 63];
  }
  return urlSafe ? text : text.padEnd(Math.ceil(text.length / 4) * 4, "=");
}

/** Decodes both alphabets, with or without padding and line breaks; undefined when the text is something else. */
export function decode(text) {
  const digits = text.replace(/[\r\n]/g, "").replace(/={1,2}$/, "");
  if (digits.length % 4 === 1) return undefined;
  const bytes = [];
  let [buffer, bits] = [0, 0];
  for (const digit of digits) {
    const value = VALUES.get(digit);
    if (value === undefined) return undefined;
    buffer = ((buffer << 6) | value) & 0xffff;
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      bytes.push(signed(buffer >> bits));
    }
  }
  return bytes;
}
