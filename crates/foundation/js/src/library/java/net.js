// `java.net.URI`, read by the expression of RFC 3986, appendix B.

import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { string } from "./strings.js";

const PARTS = /^(?:([^:/?#]+):)?(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/;
const AUTHORITY = /^(?:([^@]*)@)?(\[[0-9a-fA-F:.]+\]|[^:]*)(?::(\d*))?$/;
const FORBIDDEN = /[\s<>"{}|\\^`\u0000-\u001f]|%(?![0-9a-fA-F]{2})/;

const nullable = (text) => (text === undefined ? null : string(text));

/** Undoes percent-encoding; text that is not UTF-8 stays as it is. */
function decoded(text) {
  try {
    return nullable(text === undefined ? text : decodeURIComponent(text));
  } catch {
    return string(text);
  }
}

export class URI extends JavaObject {
  static className = "java.net.URI";

  #text;
  #parts;
  #authority;

  constructor(given) {
    super();
    this.#text = String(given);
    const forbidden = this.#text.search(FORBIDDEN);
    if (forbidden >= 0) {
      fail("java.net.URISyntaxException", `Illegal character at index ${forbidden}: ${this.#text}`);
    }
    this.#parts = PARTS.exec(this.#text);
    this.#authority = AUTHORITY.exec(this.#parts[2] ?? "") ?? [];
  }

  static create(given) {
    return new URI(given);
  }

  [Symbol.toPrimitive]() {
    return this.#text;
  }

  toASCIIString() {
    return string(encodeURI(this.#text).replace(/%25/g, "%"));
  }

  isAbsolute() {
    return this.#parts[1] !== undefined;
  }

  getScheme() {
    return nullable(this.#parts[1]);
  }

  getAuthority() {
    return nullable(this.#parts[2]);
  }

  getUserInfo() {
    return decoded(this.#authority[1]);
  }

  getHost() {
    return nullable(this.#authority[2] || undefined);
  }

  getPort() {
    return this.#authority[3] ? Number(this.#authority[3]) : -1;
  }

  getPath() {
    return decoded(this.#parts[3]);
  }

  getRawPath() {
    return string(this.#parts[3]);
  }

  getQuery() {
    return decoded(this.#parts[4]);
  }

  getRawQuery() {
    return nullable(this.#parts[4]);
  }

  getFragment() {
    return decoded(this.#parts[5]);
  }

  equals(other) {
    return other instanceof URI && other.#text === this.#text;
  }
}
