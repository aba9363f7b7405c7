// Global variables of scripts: their own, as Rhino keeps them, and what the server gives them.

import { kept } from "./elements.js";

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

/** Gives a script its globals, a function for each. It gets the name, when the script first reads it: most read few. */
export function provide(globals, makers) {
  for (const name in makers) {
    const set = (value) =>
      Object.defineProperty(globals, name, { value, writable: true, enumerable: true, configurable: true });
    const get = () => set(makers[name](name))[name];
    Object.defineProperty(globals, name, { get, set, enumerable: true, configurable: true });
  }
}
