// Smaller classes of `java.util`, and ForgeRock's `Base64`.

import { decode, encode } from "./base64.js";
import { utf8 } from "./bytes.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { random } from "./realm.js";
import { string, text } from "./strings.js";

const toBytes = (source) => (Array.isArray(source) ? source : utf8(String(source)));

export class UUID extends JavaObject {
  static className = "java.util.UUID";

  #text;

  constructor(text) {
    super();
    this.#text = String(text);
  }

  static randomUUID() {
    return new UUID(randomUuid());
  }

  static fromString(given) {
    const uuid = String(given).toLowerCase();
    const valid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/.test(uuid);
    return valid ? new UUID(uuid) : fail("java.lang.IllegalArgumentException", `Invalid UUID string: ${given}`);
  }

  [Symbol.toPrimitive]() {
    return this.#text;
  }

  equals(other) {
    return other instanceof UUID && other.#text === this.#text;
  }
}

/** Returns the text of a random UUID (RFC 9562, version 4). */
export function randomUuid() {
  const bytes = random(16);
  bytes[6] = (bytes[6] & 0x0f) | 0x40;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  const hex = bytes.map((byte) => byte.toString(16).padStart(2, "0")).join("");
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20)].join("-");
}

export class JavaDate extends JavaObject {
  static className = "java.util.Date";

  #time;

  constructor(time = Date.now()) {
    super();
    this.#time = Number(time);
  }

  /** Prints like `Thu Jan 01 00:00:00 UTC 1970`. */
  [Symbol.toPrimitive](hint) {
    if (hint === "number") return this.#time;
    const [day, date, month, year, time] = new Date(this.#time).toUTCString().replace(",", "").split(" ");
    return `${day} ${month} ${date} ${time} UTC ${year}`;
  }

  toJSON() {
    return new Date(this.#time).toISOString();
  }

  getTime() {
    return this.#time;
  }

  setTime(time) {
    this.#time = Number(time);
  }

  before(other) {
    return this.#time < other.getTime();
  }

  after(other) {
    return this.#time > other.getTime();
  }

  compareTo(other) {
    return Math.sign(this.#time - other.getTime());
  }

  equals(other) {
    return other instanceof JavaDate && other.#time === this.#time;
  }
}

export class Locale extends JavaObject {
  static className = "java.util.Locale";

  #language;
  #country;

  constructor(language = "", country = "") {
    super();
    this.#language = String(language).toLowerCase();
    this.#country = String(country).toUpperCase();
  }

  static forLanguageTag(tag) {
    return new Locale(...String(tag).split("-"));
  }

  [Symbol.toPrimitive]() {
    return this.#country ? `${this.#language}_${this.#country}` : this.#language;
  }

  getLanguage() {
    return string(this.#language);
  }

  getCountry() {
    return string(this.#country);
  }

  toLanguageTag() {
    return string(this.#country ? `${this.#language}-${this.#country}` : this.#language || "und");
  }

  static ROOT = new Locale();
  static ENGLISH = new Locale("en");
  static US = new Locale("en", "US");
  static UK = new Locale("en", "GB");
  static FRENCH = new Locale("fr");
  static GERMAN = new Locale("de");
}

/** `java.util.Base64` with its encoders and decoders. */
export class Base64 extends JavaObject {
  static className = "java.util.Base64";

  static getEncoder = () => new Encoder({ urlSafe: false });
  static getUrlEncoder = () => new Encoder({ urlSafe: true });
  static getDecoder = () => new Decoder();
  static getUrlDecoder = () => new Decoder();
  static getMimeDecoder = () => new Decoder();
}

export class Encoder extends JavaObject {
  static className = "java.util.Base64$Encoder";

  #options;

  constructor(options) {
    super();
    this.#options = options;
  }

  withoutPadding() {
    return new Encoder({ ...this.#options, padding: false });
  }

  encodeToString(bytes) {
    const { urlSafe, padding = true } = this.#options;
    const encoded = encode(toBytes(bytes), { urlSafe });
    const padded = encoded.padEnd(Math.ceil(encoded.length / 4) * 4, "=");
    return string(padding ? padded : encoded.replace(/=+$/, ""));
  }

  encode(bytes) {
    return utf8(String(this.encodeToString(bytes)));
  }
}

export class Decoder extends JavaObject {
  static className = "java.util.Base64$Decoder";

  decode(source) {
    const encoded = text(source) ?? String.fromCharCode(...source);
    return decode(encoded) ?? fail("java.lang.IllegalArgumentException", "Illegal base64 character");
  }
}

/** `org.forgerock.util.encode.Base64`: text in and bytes out, null for what is no Base64. */
export class ForgeRockBase64 extends JavaObject {
  static className = "org.forgerock.util.encode.Base64";

  static encode(bytes) {
    return string(encode(toBytes(bytes)));
  }

  static decode(source) {
    return decode(String(source)) ?? null;
  }
}

/** `org.forgerock.util.encode.Base64url`: the same for the alphabet that is safe in URLs. */
export class ForgeRockBase64url extends JavaObject {
  static className = "org.forgerock.util.encode.Base64url";

  static encode(bytes) {
    return string(encode(toBytes(bytes), { urlSafe: true }));
  }

  static decode(source) {
    return decode(String(source)) ?? null;
  }
}
