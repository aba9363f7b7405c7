// Scripts that compute the claims about a user, for userinfo responses and ID tokens.
//
// | member of the input | globals                                                                     |
// |---------------------|-----------------------------------------------------------------------------|
// | `scopes`            | `scopes`                                                                    |
// | `claims`            | `claims`, `claimObjects`: claims that the server has computed already       |
// | `requested`         | `requestedClaims`, `requestedTypedClaims`: `[{name, values, essential}, …]` |
// | `locales`           | `claimsLocales`                                                             |
//
// The result are the claims by name. Which scope has brought which claim is of no use to the server.

import { ArrayList, HashMap, HashSet, LinkedHashMap } from "../java/collections.js";
import { fail } from "../java/exceptions.js";
import { Claim, UserInfoClaims } from "../java/oauth2.js";
import { toJava, toJson } from "../library.js";
import { common } from "./common.js";

const typed = ({ name, values, essential }) => new Claim(name, null, toJava(values), essential);

const byName = (claims, Values) => {
  const map = new LinkedHashMap();
  for (const { name, values } of claims) map.put(name, new Values(toJava(values)));
  return map;
};

/** Finds the claims in what a script returns. Those of the next generation are in an object of their own. */
function valuesOf(returned, nextGeneration) {
  if (returned instanceof UserInfoClaims) return returned.getValues();
  return nextGeneration ? returned?.values : returned;
}

const claimsContext = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const { scopes, claims, requested, locales } = input;
    const known = Object.keys(claims).map((name) => ({ name, values: [claims[name]] }));
    const globals = {
      ...common(input, host, { nextGeneration }),
      scopes: () => (nextGeneration ? new ArrayList(scopes) : new HashSet(scopes)),
      claims: () => toJava(claims),
      requestedClaims: () => byName(requested, nextGeneration ? ArrayList : HashSet),
      claimsLocales: () => new ArrayList(locales),
    };
    if (!nextGeneration) {
      globals.claimObjects = () => new ArrayList(known.map(typed));
      globals.requestedTypedClaims = () => new ArrayList(requested.map(typed));
    }
    const result = (returned) => {
      const values = valuesOf(returned, nextGeneration) ?? {};
      const isObject = typeof values === "object" && (values instanceof HashMap || !(Symbol.iterator in values));
      return isObject ? toJson(values) : fail("java.lang.ClassCastException", "The script returns no claims");
    };
    return { globals, result };
  },
});

export const claims = claimsContext(false);
export const claimsNext = claimsContext(true);
