// Classes of `java.lang` besides numbers and exceptions.

import { fromUtf8 } from "./bytes.js";
import { items } from "./elements.js";
import { format } from "./format.js";
import { JavaObject } from "./object.js";
import { javaString, string, text } from "./strings.js";

/** `java.lang.String` as a class: `new java.lang.String(x)` is the one Java string with that text. */
export class StringClass {
  static className = "java.lang.String";

  /** Takes a text, characters, or bytes in UTF-8. */
  constructor(source = "") {
    if (!Array.isArray(source)) return javaString(String(source));
    return javaString(typeof source[0] === "string" ? source.join("") : fromUtf8(source));
  }

  static [Symbol.hasInstance](value) {
    return typeof value === "object" && text(value) !== undefined;
  }

  static valueOf(value) {
    return string(Array.isArray(value) ? value.join("") : String(value));
  }

  static join(separator, ...parts) {
    const all = parts.length === 1 && text(parts[0]) === undefined ? [...items(parts[0])] : parts;
    return string(all.join(String(separator)));
  }

  static format(template, ...values) {
    return string(format(template, ...values));
  }
}

/** `java.lang.Math`: the one of JavaScript, with the names that only Java has. */
export class JavaMath extends JavaObject {
  static className = "java.lang.Math";

  static toRadians(degrees) {
    return (degrees / 180) * Math.PI;
  }

  static toDegrees(radians) {
    return (radians / Math.PI) * 180;
  }

  static floorMod(a, b) {
    return ((a % b) + b) % b;
  }

  static rint(value) {
    const floor = Math.floor(value);
    const half = value - floor === 0.5;
    return half && floor % 2 === 0 ? floor : Math.round(value);
  }
}

for (const name of Object.getOwnPropertyNames(Math)) {
  Object.defineProperty(JavaMath, name, { value: Math[name] });
}

/** Collects text: `new java.lang.StringBuilder().append("a").toString()`. */
export class StringBuilder extends JavaObject {
  static className = "java.lang.StringBuilder";

  #text;

  constructor(start = "") {
    super();
    this.#text = typeof start === "number" ? "" : String(start);
  }

  [Symbol.toPrimitive]() {
    return this.#text;
  }

  append(more) {
    this.#text += String(more);
    return this;
  }

  insert(index, more) {
    this.#text = this.#text.slice(0, index) + String(more) + this.#text.slice(index);
    return this;
  }

  reverse() {
    this.#text = [...this.#text].reverse().join("");
    return this;
  }

  length() {
    return this.#text.length;
  }
}
