// Requests, responses and their bodies, as scripts of the first generation see them (`org.forgerock.http.protocol`).

import { fromUtf8, utf8 } from "../java/bytes.js";
import { toJava } from "../java/convert.js";
import { JavaObject } from "../java/object.js";
import { string, text } from "../java/strings.js";
import { Form } from "./form.js";
import { Headers } from "./headers.js";
import { Status } from "./status.js";

/** The body of a message; as a string it is its text, so `JSON.parse(response.getEntity())` works. */
export class Entity extends JavaObject {
  static className = "org.forgerock.http.protocol.Entity";

  #text = "";
  #headers;

  /** `headers` are those of the message: JSON sets their content type. */
  constructor(headers = new Headers(), body = "") {
    super();
    this.#headers = headers;
    this.#text = body;
  }

  [Symbol.toPrimitive]() {
    return this.#text;
  }

  getString() {
    return string(this.#text);
  }

  setString(body) {
    this.#text = body === null || body === undefined ? "" : String(body);
  }

  getJson() {
    return toJava(JSON.parse(this.#text));
  }

  setJson(value) {
    this.#text = JSON.stringify(value) ?? "";
    if (!this.#headers.containsKey("Content-Type"))
      this.#headers.add("Content-Type", "application/json; charset=UTF-8");
  }

  getBytes() {
    return utf8(this.#text);
  }

  setBytes(bytes) {
    this.#text = fromUtf8(bytes);
  }

  isRawContentEmpty() {
    return this.#text === "";
  }

  setEmpty() {
    this.#text = "";
  }

  getForm() {
    return new Form().fromFormString(this.#text);
  }
}

/** What requests and responses share. */
export class Message extends JavaObject {
  #headers;
  #entity;

  constructor(headers = new Headers(), body = "") {
    super();
    this.#headers = headers;
    this.#entity = new Entity(headers, body);
  }

  getHeaders() {
    return this.#headers;
  }

  getEntity() {
    return this.#entity;
  }

  /** Takes a text as it is, and everything else as JSON. */
  setEntity(value) {
    if (value instanceof Entity) this.#entity = value;
    else if (value === null || value === undefined || text(value) !== undefined) this.#entity.setString(value);
    else this.#entity.setJson(value);
    return this;
  }

  modifyHeaders(change) {
    change(this.#headers);
    return this;
  }

  addHeaders(...headers) {
    for (const header of headers) this.#headers.add(header);
    return this;
  }

  close() {}
}

export class Request extends Message {
  static className = "org.forgerock.http.protocol.Request";

  #method = "GET";
  #uri = null;

  getMethod() {
    return string(this.#method);
  }

  setMethod(method) {
    this.#method = String(method);
    return this;
  }

  getUri() {
    return this.#uri === null ? null : string(this.#uri);
  }

  setUri(uri) {
    this.#uri = String(uri);
    return this;
  }

  /** Returns the parameters of the query. */
  getForm() {
    return new Form().fromQueryString((this.#uri ?? "").split("#")[0].split("?").slice(1).join("?"));
  }

  getQueryParams() {
    return this.getForm();
  }
}

export class Response extends Message {
  static className = "org.forgerock.http.protocol.Response";

  #status;
  #cause = null;

  constructor(status = Status.OK, headers = undefined, body = undefined) {
    super(headers, body);
    this.#status = status;
  }

  getStatus() {
    return this.#status;
  }

  setStatus(status) {
    this.#status = status;
    return this;
  }

  getCause() {
    return this.#cause;
  }

  setCause(cause) {
    this.#cause = cause;
    return this;
  }
}
