// How Java collections keep their elements, find them again and show them to scripts.
//
// Sets and maps find strings and numbers by their value, and other objects only if they are the same object.

import { fail } from "./exceptions.js";
import { Boxed } from "./numbers.js";
import { JavaString, string } from "./strings.js";

/** Returns the form in which sets and maps keep an element: strings and numbers of both kinds as the same primitive. */
export function kept(value) {
  if (typeof value !== "object" || value === null) return value;
  return JavaString.text(value) ?? Boxed.open(value) ?? value;
}

/** Returns what scripts see of a kept element: strings as Java strings. */
export function shown(element) {
  return typeof element === "string" ? string(element) : element;
}

/** Compares two elements as `equals` does in Java. */
export function same(a, b) {
  if (kept(a) === kept(b)) return true;
  return typeof a === "object" && a !== null && typeof a.equals === "function" && a.equals(b);
}

/** Orders elements: numbers by value, text by its characters. */
export function compare(a, b) {
  const [left, right] = [kept(a), kept(b)];
  return left < right ? -1 : left > right ? 1 : 0;
}

/** Returns what a Java collection or a JavaScript array contains. */
export function items(source) {
  if (typeof source === "object" && source !== null && typeof source[Symbol.iterator] === "function") return source;
  if (source === null || source === undefined) fail("java.lang.NullPointerException");
  return fail("java.lang.IllegalArgumentException", "Not a collection");
}

/** Returns the function that a script hands over where Java wants an interface with one method. */
export function lambda(given) {
  if (typeof given === "function") return given;
  const method = Object.values(Object(given)).find((member) => typeof member === "function");
  if (method === undefined) fail("java.lang.IllegalArgumentException", "Not a function");
  return method.bind(given);
}
