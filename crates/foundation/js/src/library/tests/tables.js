// All tables of tests. A row is `[what it shows, script, JSON of the value that the script has]`.
//
// | a table may export | meaning                                                                        |
// |--------------------|--------------------------------------------------------------------------------|
// | `globals(script)`  | makes what its scripts find besides Java's packages; gets their global object  |
// | `open`             | makes a context instead, as in `contexts.js`; a row then has the result        |
// | `nextGeneration`   | its scripts are of the next generation                                         |
// | `refused`          | sources that must not compile                                                  |

import * as algorithms from "./algorithms.js";
import * as collections from "./collections.js";
import * as crypto from "./crypto.js";
import * as exported from "./exports.js";
import * as http from "./http.js";
import * as configProvider from "./journeys/config_provider.js";
import * as decision from "./journeys/decision.js";
import * as decisionAnswered from "./journeys/decision_answered.js";
import * as decisionNext from "./journeys/decision_next.js";
import * as decisionNextAnswered from "./journeys/decision_next_answered.js";
import * as jsonValue from "./json_value.js";
import * as libraries from "./libraries.js";
import * as nextGeneration from "./next_generation.js";
import * as packages from "./packages.js";
import * as policy from "./policy.js";
import * as provider from "./provider.js";
import * as strings from "./strings.js";
import * as syntax from "./syntax.js";
import * as tokens from "./tokens.js";
import * as tools from "./tools.js";
import * as values from "./values.js";
import * as variables from "./variables.js";

const java = { collections, jsonValue, packages, strings, syntax, values, variables };
const journeys = { configProvider, decision, decisionAnswered, decisionNext, decisionNextAnswered };

const contexts = { exported, libraries, policy, provider, tokens };
const others = { algorithms, crypto, http, nextGeneration, tools };

export default Object.entries({ ...java, ...journeys, ...contexts, ...others }).map(([name, table]) => ({
  name,
  rows: table.default,
  globals: table.globals ?? (() => ({})),
  open: table.open,
  nextGeneration: table.nextGeneration ?? false,
  refused: table.refused ?? [],
}));
