// The `httpClient` of scripts, over a function of the host that sends one request and waits for the answer:
// `send({method, uri, headers: [[name, value]], body}) → {status, headers, body, cause}`.
//
// | script                                              | result                                            |
// |-----------------------------------------------------|---------------------------------------------------|
// | `httpClient.send(request).get()`                    | a `Response` of `org.forgerock.http.protocol`     |
// | `httpClient.get(uri, data)`, `.post(uri, body, data)` | the same with the methods of AM 6               |
// | `httpClient.send(uri, {method, headers, …}).get()`  | next generation: `{status, ok, text(), json(), …}` |
//
// A request that fails on the way has status 502 and a cause: promises of this client never fail.

import { Form } from "./http/form.js";
import { Headers } from "./http/headers.js";
import { Request, Response } from "./http/messages.js";
import { Promise } from "./http/promise.js";
import { Status } from "./http/status.js";
import { CaseInsensitiveMap, LinkedHashMap } from "./java/collections.js";
import { Throwable } from "./java/exceptions.js";
import { JavaObject } from "./java/object.js";
import { parse } from "./java/realm.js";
import { text } from "./java/strings.js";

/** Sends a request and wraps the answer. */
function exchange(send, request) {
  const answer = send({
    method: String(request.getMethod()),
    uri: String(request.getUri() ?? ""),
    headers: Headers.pairs(request.getHeaders()),
    body: String(request.getEntity()),
  });
  const response = new Response(
    Status.valueOf(answer.status || 502),
    Headers.of(answer.headers ?? []),
    answer.body ?? "",
  );
  if (answer.cause) response.setCause(Throwable.named("java.io.IOException", answer.cause));
  return response;
}

export class HttpClient extends JavaObject {
  static className = "org.forgerock.openam.scripting.HttpClient";

  #send;

  constructor(send) {
    super();
    this.#send = send;
  }

  send(request) {
    return new Promise(exchange(this.#send, request));
  }

  get(uri, data) {
    return this.#sendData("GET", uri, undefined, data);
  }

  post(uri, body, data) {
    return this.#sendData("POST", uri, body, data);
  }

  /** Sends what `data` describes: `{cookies: [{field, value}], headers: [{field, value}]}`. */
  #sendData(method, uri, body, data) {
    const request = new Request().setMethod(method).setUri(uri).setEntity(body);
    for (const { field, value } of data?.headers ?? []) request.getHeaders().add(field, value);
    const cookies = [...(data?.cookies ?? [])].map(({ field, value }) => `${field}=${value}`);
    if (cookies.length > 0) request.getHeaders().add("Cookie", cookies.join("; "));
    return new HttpClientResponse(exchange(this.#send, request));
  }
}

/** The answer to `get` and `post`. */
export class HttpClientResponse extends JavaObject {
  static className = "org.forgerock.http.client.response.HttpClientResponse";

  #response;

  constructor(response) {
    super();
    this.#response = response;
  }

  getStatusCode() {
    return this.#response.getStatus().getCode();
  }

  getReasonPhrase() {
    return this.#response.getStatus().getReasonPhrase();
  }

  getEntity() {
    return this.#response.getEntity().getString();
  }

  hasHeaders() {
    return !this.#response.getHeaders().isEmpty();
  }

  /** Returns a map of names to values, several of them separated by commas. */
  getHeaders() {
    const headers = new CaseInsensitiveMap();
    for (const header of this.#response.getHeaders().values()) headers.put(header.getName(), String(header));
    return headers;
  }

  hasCookies() {
    return !this.getCookies().isEmpty();
  }

  getCookies() {
    const cookies = new LinkedHashMap();
    for (const cookie of this.#response.getHeaders().get("Set-Cookie")?.getValues() ?? []) {
      const [name, ...value] = String(cookie).split(";")[0].split("=");
      cookies.put(name.trim(), value.join("="));
    }
    return cookies;
  }
}

/** Makes the `httpClient` of scripts of the first generation. */
export function httpClient(send) {
  return new HttpClient(send);
}

/** Makes the `httpClient` of next-generation scripts. */
export function nextClient(send) {
  return new NextClient(send);
}

export class NextClient extends JavaObject {
  static className = "org.forgerock.openam.scripting.HttpClientScriptWrapper";

  #send;

  constructor(send) {
    super();
    this.#send = send;
  }

  /** Sends to a URI; a `Request` is accepted, too. */
  send(uri, options) {
    if (uri instanceof Request) return new Promise(exchange(this.#send, uri));
    return new Promise(new NextResponse(exchange(this.#send, requestOf(uri, options ?? {}))));
  }
}

/** Makes a request of the options of next-generation scripts. */
function requestOf(uri, { method = "GET", headers = {}, token, form, body }) {
  const request = new Request().setMethod(method).setUri(uri);
  for (const name of Object.keys(headers)) request.getHeaders().add(name, headers[name]);
  // `Authorization` is set by `token` alone.
  request.getHeaders().remove("Authorization");
  if (token) request.getHeaders().add("Authorization", /^Bearer /i.test(token) ? token : `Bearer ${token}`);
  if (form) {
    const fields = new Form();
    for (const name of Object.keys(form)) for (const value of [form[name]].flat()) fields.add(name, value);
    request.getHeaders().put("Content-Type", "application/x-www-form-urlencoded");
    return request.setEntity(String(fields));
  }
  return request.setEntity(body);
}

export class NextResponse extends JavaObject {
  static className = "org.forgerock.openam.scripting.ResponseScriptWrapper";

  #response;

  constructor(response) {
    super();
    this.#response = response;
  }

  get status() {
    return this.#response.getStatus().getCode();
  }

  get ok() {
    return this.#response.getStatus().isSuccessful();
  }

  get statusText() {
    return text(this.#response.getStatus().getReasonPhrase());
  }

  /** Names and lists of values; names are found whatever their case. */
  get headers() {
    return new CaseInsensitiveMap(this.#response.getHeaders().copyAsMultiMapOfStrings());
  }

  text() {
    return String(this.#response.getEntity());
  }

  json() {
    return parse(this.text());
  }

  formData() {
    return this.#response.getEntity().getForm();
  }
}
