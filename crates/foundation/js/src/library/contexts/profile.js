// Scripts that translate the profile of somebody at another provider. Their completion value is a JsonValue.
//
// | member of the input | global                                                                       |
// |---------------------|------------------------------------------------------------------------------|
// | `rawProfile`        | `rawProfile`: what the provider says                                         |
// | `normalizedProfile` | `normalizedProfile`: the same under the names that all providers have in common |
// | `selectedIdp`       | `selectedIdp`: name of the provider                                          |

import { MEMBER } from "../java/beans.js";
import { toJson } from "../java/convert.js";
import { JsonValue } from "../java/json_value.js";
import { journey } from "./journey.js";

/** A JSON value in which everything that is not there is a null value: scripts test members without looking first. */
class Profile extends JsonValue {
  get(key) {
    const found = super.get(key);
    return new Profile(found, found.getPointer());
  }

  [MEMBER](name) {
    return this.get(name);
  }
}

const translation = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const { globals, changes } = journey(input, host, { nextGeneration, results: [] });
    for (const name of ["rawProfile", "normalizedProfile"]) {
      if (input[name]) {
        const value = new Profile(input[name]);
        globals[name] = () => value;
      }
    }
    globals.selectedIdp = () => input.selectedIdp;
    return { globals, result: (completion) => ({ profile: toJson(JsonValue.open(completion)), ...changes() }) };
  },
});

export const profile = translation(false);
export const profileNext = translation(true);
