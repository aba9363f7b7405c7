// Java packages as scripts walk through them: `java.util.HashSet`, `Packages.org.forgerock.json.JsonValue`.
//
// A name leads to a class when the library has it and the server's configuration allows it, else to a package further
// down. So a script that names a missing class fails when it uses it, with the full name, as in Rhino.

import { classes, exists } from "./classes.js";
import { typeError } from "./realm.js";

/** Reads the full name of a package, in a way that scripts cannot use. */
const NAME = Symbol("name");

/** Returns the full name of a package, and undefined for everything else. */
export function packageName(value) {
  return typeof value === "function" || (typeof value === "object" && value !== null) ? value[NAME] : undefined;
}

// What the proxies of packages stand for. What looks like a class can be called, to fail with a useful message.
const PACKAGE = Object.freeze(Object.create(null));
const MISSING_CLASS = function () {}.bind();
delete MISSING_CLASS.name;
delete MISSING_CLASS.length;
Object.freeze(MISSING_CLASS);

/** Finds classes and packages by name, for one configuration of what is allowed. */
export class Finder {
  #allowed;
  #found = new Map();

  constructor(allowed) {
    this.#allowed = allowed;
  }

  /** Returns the class of this name, or the package when there is no such class for scripts. */
  find(name) {
    const known = this.#found.get(name);
    if (known !== undefined) return known;
    const found = name in classes && this.#allowed(name) ? classes[name] : this.#package(name);
    // Only what exists is remembered: scripts may ask for any number of names.
    if (exists(name)) this.#found.set(name, found);
    return found;
  }

  #package(name) {
    const initial = name.charAt(name.lastIndexOf(".") + 1);
    const looksLikeClass = initial >= "A" && initial <= "Z";
    return new Proxy(looksLikeClass ? MISSING_CLASS : PACKAGE, new Package(name, this));
  }
}

/** The traps of a package's Proxy. */
class Package {
  #name;
  #finder;

  constructor(name, finder) {
    this.#name = name;
    this.#finder = finder;
  }

  get(_, member) {
    if (member === NAME) return this.#name;
    if (member === Symbol.toPrimitive || member === "toString") return Object.freeze(() => this.#text());
    if (typeof member !== "string") return undefined;
    return this.#finder.find(this.#name ? `${this.#name}.${member}` : member);
  }

  apply() {
    throw typeError(`${this.#text()} is not a function, it is object.`);
  }

  construct() {
    return this.apply();
  }

  #text() {
    return `[JavaPackage ${this.#name}]`;
  }
}
