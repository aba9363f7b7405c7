// `org.forgerock.http.protocol.Form`: parameters as `application/x-www-form-urlencoded`.

import { ArrayList, LinkedHashMap } from "../java/collections.js";
import { string } from "../java/strings.js";

/** Encodes a name or a value of a form (WHATWG URL, section 5.2). */
export function encodeFormPart(part) {
  const escape = (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`;
  return encodeURIComponent(String(part))
    .replace(/%20/g, "+")
    .replace(/[!'()~]/g, escape);
}

function decodeFormPart(part) {
  const spaced = part.replace(/\+/g, " ");
  try {
    return decodeURIComponent(spaced);
  } catch {
    return spaced;
  }
}

/** A map of names to lists of values. */
export class Form extends LinkedHashMap {
  static className = "org.forgerock.http.protocol.Form";

  [Symbol.toPrimitive]() {
    const pairs = this.keySet()
      .toArray()
      .flatMap((name) => this.get(name).map((value) => [name, value]));
    return pairs.map((pair) => pair.map(encodeFormPart).join("=")).join("&");
  }

  add(name, value) {
    if (this.containsKey(name)) this.get(name).add(value);
    else this.put(name, new ArrayList([value]));
  }

  putSingle(name, value) {
    this.put(name, new ArrayList([value]));
  }

  getFirst(name) {
    return this.containsKey(name) ? this.get(name).get(0) : null;
  }

  /** Adds the parameters of a query or a body, and returns the form. */
  fromFormString(text) {
    for (const pair of String(text).split("&").filter(Boolean)) {
      const [name, ...value] = pair.split("=");
      this.add(decodeFormPart(name), decodeFormPart(value.join("=")));
    }
    return this;
  }

  fromQueryString(text) {
    return this.fromFormString(text);
  }

  toFormString() {
    return string(this[Symbol.toPrimitive]());
  }

  toQueryString() {
    return this.toFormString();
  }

  /** Makes the form the body of a request. */
  toRequestEntity(request) {
    request.setMethod("POST");
    request.getHeaders().put("Content-Type", "application/x-www-form-urlencoded");
    request.getEntity().setString(this);
  }

  /** Adds the form to the query of a request. */
  appendRequestQuery(request) {
    const uri = String(request.getUri() ?? "");
    request.setUri(`${uri}${uri.includes("?") ? "&" : "?"}${this}`);
  }
}
