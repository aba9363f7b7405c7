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

/** Functions that make the globals of the current script, by name. */
let makers = {};

/** Names that `expect` has defined, until `provide` has used them. */
let expected = [];

/** Defines a global that is made when it is first read. */
function defineLazy(globals, name) {
  const set = (value) =>
    Object.defineProperty(globals, name, { value, writable: true, enumerable: true, configurable: true });
  const get = () => set(makers[name]?.(name))[name];
  Object.defineProperty(globals, name, { get, set, enumerable: true, configurable: true });
}

/** Defines the globals that most scripts get, once for all runs. */
export function expect(globals, names) {
  expected = names;
  for (const name of names) defineLazy(globals, name);
}

/** Gives a script its globals, a function for each. It gets the name, when the script first reads it: most read few. */
export function provide(globals, given) {
  makers = given;
  for (const name of expected) if (!(name in given)) delete globals[name];
  for (const name in given) if (!expected.includes(name)) defineLazy(globals, name);
  expected = [];
}
