// Scripts that decide whether the condition of a policy is met. They assign `authorized`.
//
// | global                                     | in                         | out                                      |
// |--------------------------------------------|----------------------------|------------------------------------------|
// | `authorized`                               | false                      | whether the condition is met             |
// | `ttl`                                      | no limit                   | end of the decision, epoch milliseconds  |
// | `advice`, `responseAttributes`             | empty maps                 | lists of texts by name                   |
// | `username`, `resourceURI`, `environment`   | about the request          |                                          |
// | `identity`                                 | only if there is a user    |                                          |
// | `session`                                  | only if there is a session |                                          |

import { HashMap, HashSet, LinkedHashMap } from "../java/collections.js";
import { toJava, toJson } from "../java/convert.js";
import { common } from "./common.js";

/** Java's largest `long`, as a number of JavaScript: a decision without an end. */
const FOREVER = 2 ** 63;

/** Returns the values by name. A single value counts as a list, null as none. */
function valueSets(map) {
  const sets = Object.entries(toJson(map) ?? {}).map(([name, values]) => {
    const texts = [values].flat().filter((value) => value !== null);
    return [name, texts.map((value) => (typeof value === "object" ? JSON.stringify(value) : String(value)))];
  });
  return Object.fromEntries(sets);
}

/** Returns when a decision ends; undefined if it does not. What is no number ends at once. */
function end(ttl) {
  const time = Math.max(Math.trunc(Number(ttl)) || 0, 0);
  return time < FOREVER ? time : undefined;
}

/** Whether the condition is met. A value such as `"true"` is an error: as "not met" it would permit under `NOT`. */
function isAuthorized(value) {
  if (value && value !== true) throw new TypeError("authorized must be true or false");
  return value === true;
}

const condition = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const environment = new LinkedHashMap();
    for (const [name, values] of Object.entries(input.environment)) {
      environment.put(name, nextGeneration ? toJava(values) : new HashSet(values));
    }
    const globals = {
      ...common(input, host, { nextGeneration }),
      authorized: () => false,
      ttl: () => FOREVER,
      advice: () => new LinkedHashMap(),
      responseAttributes: () => new LinkedHashMap(),
      username: () => input.username,
      resourceURI: () => input.resourceURI,
      environment: () => HashMap.freeze(environment),
    };
    const result = (_, script) => ({
      authorized: isAuthorized(toJson(script.authorized)),
      ttl: end(toJson(script.ttl)),
      advice: valueSets(script.advice),
      responseAttributes: valueSets(script.responseAttributes),
    });
    return { globals, result };
  },
});

export const policyCondition = condition(false);
export const policyConditionNext = condition(true);
