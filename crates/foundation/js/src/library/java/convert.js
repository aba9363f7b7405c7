// The way between plain JSON, which the server speaks, and the objects that scripts hold.

import { ArrayList, LinkedHashMap } from "./collections.js";
import { shown } from "./elements.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { JavaString } from "./strings.js";

/**
 * Makes Java objects of plain JSON: maps, lists and strings; numbers, booleans and null stay what they are.
 * What is a Java object already stays itself.
 */
export function toJava(json) {
  return shown(toKept(json));
}

/** Makes the form in which collections keep a value: strings are primitives in it. */
function toKept(json) {
  if (typeof json !== "object" || json === null || isJava(json)) return json;
  if (Array.isArray(json)) return new ArrayList(json.map(toKept));
  const members = Object.create(null);
  for (const key of Object.keys(json)) members[key] = toKept(json[key]);
  return new LinkedHashMap(members);
}

function isJava(value) {
  return value instanceof JavaObject || value instanceof JavaString || value instanceof ArrayList;
}

/** Bounds what a script may hand back: levels of nesting, and about as many characters as the JSON has. */
const LIMITS = { depth: 16, size: 16 * 1024 };

/**
 * Makes plain JSON values of anything that a script hands back.
 *
 * Null and undefined become null, members that are undefined are left out. Functions, cycles, and values beyond the
 * limits are errors. What has a `toJSON` is asked for it: Java objects, dates.
 */
export function toJson(value, limits = {}) {
  const { depth = LIMITS.depth, size = LIMITS.size } = limits;
  if (typeof value === "string" && value.length < size) return value;
  let left = size;

  const spend = (amount) => {
    left -= amount;
    if (left < 0) fail("java.lang.IllegalArgumentException", `Value too large: more than ${size} characters`);
  };

  const convert = (given, level, key) => {
    spend(1);
    const value = plain(given, key);
    switch (typeof value) {
      case "string":
        spend(value.length);
        return value;
      case "boolean":
        return value;
      case "number":
        return Number.isFinite(value) ? value : null;
      case "bigint":
        return Number(value);
      case "undefined":
        return null;
      case "function":
      case "symbol":
        return fail("java.lang.IllegalArgumentException", `A ${typeof value} cannot be converted to JSON`);
    }
    if (value === null) return null;
    // A cycle ends here too: it is nested without end.
    if (level >= depth) fail("java.lang.IllegalArgumentException", `Value nested deeper than ${depth} levels`);
    if (Array.isArray(value)) return Array.from(value, (item, index) => convert(item, level + 1, String(index)));
    return members(value, level);
  };

  const members = (object, level) => {
    const result = {};
    for (const key of Object.keys(object)) {
      const member = object[key];
      if (member === undefined) continue;
      spend(key.length);
      const value = convert(member, level + 1, key);
      // Not an assignment: `__proto__` is a name like others in JSON.
      Object.defineProperty(result, key, { value, enumerable: true, writable: true, configurable: true });
    }
    return result;
  };

  return convert(value, 0, "");
}

/** Asks an object what it is in JSON, and opens objects around a string, a number or a boolean. */
function plain(value, key) {
  if (typeof value !== "object" || value === null) return value;
  const json = typeof value.toJSON === "function" ? value.toJSON(key) : value;
  const primitive = typeof json?.valueOf === "function" ? json.valueOf() : json;
  return typeof primitive === "object" ? json : primitive;
}
