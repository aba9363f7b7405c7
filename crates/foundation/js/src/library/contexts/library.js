// Libraries: scripts whose `exports` other scripts get with `require("name")`.
//
// The result of a library that runs by itself is the list of its exports, for editors.

import { compile, parse } from "../java/realm.js";
import { common } from "./common.js";

/** Makes `require`. A library runs once for each script that needs it, also if it is required again. */
export function requireFrom(host) {
  const loaded = new Map();
  return function require(name) {
    const key = String(name);
    if (!loaded.has(key)) {
      const run = compile(["exports", "module", "require"], host.ask("library", { name: key }));
      // Known before it has run: libraries that need each other see what is there so far.
      const module = parse('{"exports": {}}');
      loaded.set(key, module);
      run.call(module.exports, module.exports, module, require);
    }
    return loaded.get(key).exports;
  };
}

/** Describes a member of `exports`. */
const described = ([id, value]) =>
  typeof value === "function" ? { id, type: "Function", arity: value.length } : { id, type: "Constant" };

export const library = {
  nextGeneration: true,
  open(input, host) {
    const module = parse('{"exports": {}}');
    const globals = {
      ...common(input, host, { nextGeneration: true }),
      module: () => module,
      exports: () => module.exports,
    };
    return { globals, result: () => Object.entries(module.exports ?? {}).map(described) };
  },
};
