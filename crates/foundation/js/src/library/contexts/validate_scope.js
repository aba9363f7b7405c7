// Scripts that decide on requested scopes: they define a function for each kind of request, which returns the scopes.

import { HashSet } from "../java/collections.js";
import { fail } from "../java/exceptions.js";
import { common } from "./common.js";

const validation = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const globals = common(input, host, { nextGeneration });
    const scopes = (names) => (nextGeneration ? names : names && new HashSet(names));
    for (const name of ["requestedScopes", "defaultScopes", "allowedScopes"]) globals[name] = () => scopes(input[name]);
    const result = (_, script) => {
      const validate = script[input.function];
      if (typeof validate !== "function") {
        fail("java.lang.NoSuchMethodException", `The script defines no function ${input.function}`);
      }
      return Array.from(validate() ?? [], String);
    };
    return { globals, result };
  },
});

export const validateScope = validation(false);
export const validateScopeNext = validation(true);
