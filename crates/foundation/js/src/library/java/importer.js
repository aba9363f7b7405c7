// `JavaImporter`: an object that knows classes by their simple names, also within `with (importer) { … }`.

import { classes, simpleName } from "./classes.js";
import { packageName } from "./package.js";
import { globalObject, typeError } from "./realm.js";

/** Returns the simple name of a class, and undefined for everything else. */
function className(value) {
  return typeof value === "function" && packageName(value) === undefined && value.className
    ? simpleName(value.className)
    : undefined;
}

function refuse(wanted, value) {
  const called = { class: "importClass", package: "importPackage" }[wanted];
  throw typeError(`Function ${called} must be called with a ${wanted}; had "${String(value)}" instead.`);
}

/** Looks names up for an importer: among its classes, then in its packages, the last one first. */
export class Imports {
  #classes = new Map();
  #packages = [];

  add(value) {
    if (className(value)) this.addClass(value);
    else this.addPackage(value);
  }

  addClass(value) {
    this.#classes.set(className(value) ?? refuse("class", value), value);
  }

  /** A class that is missing comes here too: it stays a package, and says its full name when it is used. */
  addPackage(value) {
    const name = packageName(value) ?? refuse("package", value);
    if (typeof value === "function") this.#classes.set(simpleName(name), value);
    else this.#packages.unshift(value);
  }

  #find(name) {
    if (this.#classes.has(name)) return this.#classes.get(name);
    if (name === "importClass") return (...given) => given.forEach((value) => this.addClass(value));
    if (name === "importPackage") return (...given) => given.forEach((value) => this.addPackage(value));
    return typeof name === "string" ? this.#packages.map((from) => from[name]).find(className) : undefined;
  }

  // Traps of the importer's Proxy.

  get(_, name) {
    return this.#find(name);
  }

  /** `with` asks this for every name in its block: what is not imported must be found outside. */
  has(_, name) {
    return this.#find(name) !== undefined;
  }
}

/** Makes an importer of classes and packages. */
export function JavaImporter(...given) {
  const imports = new Imports();
  for (const value of given) imports.add(value);
  return new Proxy({}, imports);
}

/** Makes classes global by their simple names. */
export function importClass(...given) {
  for (const value of given) define(className(value) ?? refuse("class", value), value);
}

/** Makes the classes of packages global, unless the name is taken: `String` stays the one of JavaScript. */
export function importPackage(...given) {
  for (const from of given) {
    const prefix = `${packageName(from) ?? refuse("package", from)}.`;
    for (const name of Object.keys(classes)) {
      const simple = simpleName(name);
      if (name !== prefix + simple || simple in globalObject()) continue;
      if (className(from[simple])) define(simple, from[simple]);
    }
  }
}

function define(name, value) {
  Object.defineProperty(globalObject(), name, { value, writable: true, configurable: true });
}
