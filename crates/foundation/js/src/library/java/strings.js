// Java strings as Rhino shows them to scripts of the first generation.
//
// | in a script                        | result                                            |
// |------------------------------------|---------------------------------------------------|
// | `typeof s`, `if (s)`               | `object`, always true                             |
// | `s == "x"`, `s == t`               | compares the text                                 |
// | `s === "x"`, `switch (s)`          | never equal: scripts write `String(s)`            |
// | `s.length()`, `s.length > 3`       | the length                                        |
// | `s.isEmpty()`, `s.contains("x")` … | methods of `java.lang.String`                     |
// | `s.match(/x/)`, `s.slice(1)` …     | methods of JavaScript where Java has none         |
// | `"" + s`, `o[s]`, `JSON.stringify` | the text                                          |

import { state } from "../state.js";
import { beans } from "./beans.js";
import { utf8 } from "./bytes.js";
import { pattern, replacement } from "./patterns.js";

/** Returns the string that the script gets for this text. */
export function string(text) {
  return state.primitives ? text : javaString(text);
}

/** Returns the Java string with this text: within a run, always the same object. */
export function javaString(text) {
  let found = state.interned.get(text);
  if (found === undefined) {
    found = new JavaString(text);
    state.interned.set(text, found);
  }
  return found;
}

/** Returns the text of a JavaScript or Java string as a primitive, and undefined for everything else. */
export function text(value) {
  if (typeof value === "string") return value;
  if (typeof value !== "object" || value === null) return undefined;
  // `new String("a")` is a string, too, from whatever realm.
  return JavaString.text(value) ?? (kindOf(value) === "String" ? String(value) : undefined);
}

/** Returns the name of a built-in class whose object this is, in whatever realm it was made. */
function kindOf(value) {
  return Object.prototype.toString.call(value).slice(8, -1);
}

/** Makes the number that `s.length` is: a function, as in Java, which counts as its result in arithmetic. */
function callableNumber(number) {
  const call = () => number;
  return Object.defineProperty(call, Symbol.toPrimitive, { value: call });
}

// Methods of JavaScript strings, which read the text through `this`. Copied, so that `beans` can end the chain.
const scriptMethods = Object.create(beans);
for (const name of Object.getOwnPropertyNames(String.prototype)) {
  const value = String.prototype[name];
  if (typeof value === "function" && name !== "constructor") {
    Object.defineProperty(scriptMethods, name, { value });
  }
}

export class JavaString {
  static className = "java.lang.String";

  #text;

  constructor(text) {
    this.#text = text;
  }

  static text(value) {
    return #text in value ? value.#text : undefined;
  }

  get length() {
    return callableNumber(this.#text.length);
  }

  [Symbol.toPrimitive]() {
    return this.#text;
  }

  valueOf() {
    return this.#text;
  }

  toJSON() {
    return this.#text;
  }

  /** Returns a Java string, as in Java. Whatever needs a primitive asks `Symbol.toPrimitive`. */
  toString() {
    return string(this.#text);
  }

  isEmpty() {
    return this.#text === "";
  }

  isBlank() {
    return this.#text.trim() === "";
  }

  equals(other) {
    return this.#text === text(other);
  }

  equalsIgnoreCase(other) {
    return this.#text.toLowerCase() === text(other)?.toLowerCase();
  }

  contentEquals(other) {
    return this.equals(other);
  }

  compareTo(other) {
    const [a, b] = [this.#text, String(other)];
    for (let i = 0; i < a.length && i < b.length; i++) {
      if (a[i] !== b[i]) return a.charCodeAt(i) - b.charCodeAt(i);
    }
    return a.length - b.length;
  }

  compareToIgnoreCase(other) {
    return javaString(this.#text.toLowerCase()).compareTo(String(other).toLowerCase());
  }

  hashCode() {
    return hashCode(this.#text);
  }

  contains(part) {
    return this.#text.includes(String(part));
  }

  matches(regex) {
    return pattern(regex, "^(?:", ")$").test(this.#text);
  }

  /** Replaces every occurrence. A JavaScript pattern, which Java would refuse, does what it does in JavaScript. */
  replace(what, by) {
    if (kindOf(what) === "RegExp") return string(this.#text.replace(what, by));
    return string(this.#text.replaceAll(String(what), () => String(by)));
  }

  replaceAll(regex, by) {
    return string(this.#text.replace(pattern(regex, "", "", "g"), replacement(by)));
  }

  replaceFirst(regex, by) {
    return string(this.#text.replace(pattern(regex), replacement(by)));
  }

  /** Splits at a regular expression into a Java array. Empty strings at the end are left out unless `limit` is set. */
  split(regex, limit = 0) {
    const parts = kindOf(regex) === "RegExp" ? this.#text.split(regex) : splitAtMost(this.#text, pattern(regex), limit);
    // A text in which nothing was found stays, even if it is empty.
    const cut = limit === 0 && parts.length > 1;
    while (cut && parts[parts.length - 1] === "") parts.pop();
    return parts.map((part) => string(part));
  }

  getBytes() {
    return utf8(this.#text);
  }

  toCharArray() {
    return [...this.#text];
  }

  substring(begin, end) {
    return string(this.#text.substring(begin, end));
  }

  subSequence(begin, end) {
    return this.substring(begin, end);
  }

  concat(...others) {
    return string(this.#text.concat(...others));
  }

  repeat(count) {
    return string(this.#text.repeat(count));
  }

  trim() {
    return string(this.#text.trim());
  }

  strip() {
    return this.trim();
  }

  toLowerCase() {
    return string(this.#text.toLowerCase());
  }

  toUpperCase() {
    return string(this.#text.toUpperCase());
  }

  intern() {
    return this;
  }
}

Object.setPrototypeOf(JavaString.prototype, scriptMethods);

/** Returns what `hashCode()` of a Java string with this text returns. */
export function hashCode(text) {
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0;
  return hash;
}

/** Splits as Java does: with a positive limit, the last part is the unsplit rest. */
function splitAtMost(text, separator, limit) {
  if (!(limit > 0)) return text.split(separator);
  const parts = [];
  let rest = text;
  while (parts.length < limit - 1) {
    const found = rest.match(separator);
    if (found === null || found[0] === "") break;
    parts.push(rest.slice(0, found.index));
    rest = rest.slice(found.index + found[0].length);
  }
  return [...parts, rest];
}
