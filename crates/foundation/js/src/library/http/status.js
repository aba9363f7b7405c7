// `org.forgerock.http.protocol.Status`: one object a code, so that `response.getStatus() === Status.CREATED` works.

import { JavaObject } from "../java/object.js";
import { string } from "../java/strings.js";

const REASONS = {
  100: "Continue",
  101: "Switching Protocols",
  200: "OK",
  201: "Created",
  202: "Accepted",
  203: "Non-Authoritative Information",
  204: "No Content",
  205: "Reset Content",
  206: "Partial Content",
  300: "Multiple Choices",
  301: "Moved Permanently",
  302: "Found",
  303: "See Other",
  304: "Not Modified",
  305: "Use Proxy",
  307: "Temporary Redirect",
  308: "Permanent Redirect",
  400: "Bad Request",
  401: "Unauthorized",
  402: "Payment Required",
  403: "Forbidden",
  404: "Not Found",
  405: "Method Not Allowed",
  406: "Not Acceptable",
  407: "Proxy Authentication Required",
  408: "Request Timeout",
  409: "Conflict",
  410: "Gone",
  411: "Length Required",
  412: "Precondition Failed",
  413: "Payload Too Large",
  414: "URI Too Long",
  415: "Unsupported Media Type",
  416: "Range Not Satisfiable",
  417: "Expectation Failed",
  418: "I'm a teapot",
  426: "Upgrade Required",
  429: "Too Many Requests",
  500: "Internal Server Error",
  501: "Not Implemented",
  502: "Bad Gateway",
  503: "Service Unavailable",
  504: "Gateway Timeout",
  505: "HTTP Version Not Supported",
};

const known = new Map();

export class Status extends JavaObject {
  static className = "org.forgerock.http.protocol.Status";

  #code;
  #reason;

  constructor(code, reason = REASONS[code] ?? "Unknown") {
    super();
    this.#code = code;
    this.#reason = reason;
  }

  /** Returns the status of a code: always the same object for one that has a constant. */
  static valueOf(code, reason) {
    return known.get(Number(code)) ?? new Status(Number(code), reason);
  }

  [Symbol.toPrimitive]() {
    return `[Status: ${this.#code} ${this.#reason}]`;
  }

  getCode() {
    return this.#code;
  }

  getReasonPhrase() {
    return string(this.#reason);
  }

  isInformational() {
    return this.#is(1);
  }

  isSuccessful() {
    return this.#is(2);
  }

  isRedirection() {
    return this.#is(3);
  }

  isClientError() {
    return this.#is(4);
  }

  isServerError() {
    return this.#is(5);
  }

  equals(other) {
    return other instanceof Status && other.#code === this.#code;
  }

  #is(hundreds) {
    return Math.trunc(this.#code / 100) === hundreds;
  }
}

// The constants: `Status.NOT_FOUND` is the one of 404.
for (const [code, reason] of Object.entries(REASONS)) {
  const status = new Status(Number(code), reason);
  known.set(Number(code), status);
  Status[reason.toUpperCase().replace(/'/g, "").replace(/[ -]/g, "_")] = status;
}
