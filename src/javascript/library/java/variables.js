// Global variables of scripts: their own, as Rhino keeps them, and what the server gives them.

import { kept } from "./elements.js";
import { globalObject } from "./realm.js";

/**
 * Declares the top-level variables of a script, by name, before it runs.
 *
 * AM's top-level scope is a Java map. What a script puts into it is unwrapped, so a Java string comes back as one of
 * JavaScript, and `var name = state.get("username"); if (name === "bob")` works. Local variables keep Java strings.
 */
export function declare(globals, names) {
  for (const name of names) {
    if (Object.hasOwn(globals, name)) continue;
    let value;
    Object.defineProperty(globals, name, {
      get: () => value,
      set: (given) => {
        value = kept(given);
      },
      enumerable: true,
      configurable: true,
    });
  }
}

/** Functions that make the globals of the current script, by name. */
let makers = {};

/** Accessors of globals, by name. All runs share them, so they are frozen and hold nothing but the name. */
const accessors = new Map();

function accessorOf(name) {
  const set = (value) =>
    Object.defineProperty(globalObject(), name, { value, writable: true, enumerable: true, configurable: true });
  const get = () => set(makers[name](name))[name];
  const accessor = { get: Object.freeze(get), set: Object.freeze(set), enumerable: true, configurable: true };
  accessors.set(name, accessor);
  return accessor;
}

/** Gives a script its globals, a function for each. It gets the name, when the script first reads it: most read few. */
export function provide(globals, given) {
  makers = given;
  for (const name in given) Object.defineProperty(globals, name, accessors.get(name) ?? accessorOf(name));
}
