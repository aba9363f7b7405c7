// `org.forgerock.http.protocol.Headers`: headers by name, whatever the case of the name.

import { ArrayList, CaseInsensitiveMap, LinkedHashMap } from "../java/collections.js";
import { JavaObject } from "../java/object.js";
import { string, text } from "../java/strings.js";

/** Returns the values that a script gives for a header: one, or a list of them. */
function valuesOf(given) {
  if (given instanceof Header) return [...given.getValues()].map(String);
  const several = text(given) === undefined && typeof given?.[Symbol.iterator] === "function";
  return several ? [...given].map(String) : [String(given)];
}

export class Header extends JavaObject {
  static className = "org.forgerock.http.header.GenericHeader";

  #name;
  #values;

  constructor(name, values) {
    super();
    this.#name = String(name);
    this.#values = valuesOf(values);
  }

  [Symbol.toPrimitive]() {
    return this.#values.join(", ");
  }

  toJSON() {
    return this.getValues();
  }

  getName() {
    return string(this.#name);
  }

  getValues() {
    return new ArrayList(this.#values);
  }

  getFirstValue() {
    return this.#values.length > 0 ? string(this.#values[0]) : null;
  }
}

export class Headers extends CaseInsensitiveMap {
  static className = "org.forgerock.http.protocol.Headers";

  /** Makes headers of `[name, value]` pairs, the form in which the host sends and receives them. */
  static of(pairs) {
    const headers = new Headers();
    for (const [name, value] of pairs) headers.add(name, value);
    return headers;
  }

  /** Returns the headers as `[name, value]` pairs. */
  static pairs(headers) {
    return [...headers.values()].flatMap((header) =>
      valuesOf(header).map((value) => [String(header.getName()), value]),
    );
  }

  /** Replaces a header: `put(name, value)`, or `put(header)`. */
  put(name, value) {
    if (name instanceof Header) return this.put(name.getName(), name);
    return value === null || value === undefined ? this.remove(name) : super.put(name, new Header(name, value));
  }

  /** Adds to a header: `add(name, value)`, or `add(header)`. */
  add(name, value) {
    if (name instanceof Header) return this.add(name.getName(), name);
    return void this.put(name, this.containsKey(name) ? [...valuesOf(this.get(name)), ...valuesOf(value)] : value);
  }

  putAll(headers) {
    for (const name of Object.keys(headers)) this.put(name, headers[name]);
  }

  addAll(headers) {
    for (const name of headers.keySet()) this.add(name, headers.get(name));
  }

  getFirst(name) {
    return this.get(name)?.getFirstValue() ?? null;
  }

  /** Returns a map of names to lists of values. */
  copyAsMultiMapOfStrings() {
    const map = new LinkedHashMap();
    for (const header of this.values()) map.put(header.getName(), header.getValues());
    return map;
  }
}
