// The way into the library, for the engine. It calls, in this order:
//
// | when                        | call                                                                       |
// |-----------------------------|----------------------------------------------------------------------------|
// | once, after loading         | `register(name, class)` for the classes of contexts                        |
// |                             | `freeze([everything, …])` with all that the modules of contexts export     |
// | once for each configuration | `globals(allowed)`: the result has no state, all runs may share it         |
// | before each run             | `provide(globals, makers)` for what the script is given                    |
// |                             | `declare(globals, names)` with the names of the script's top-level `var`s  |
// | after a run                 | `toJson(value)`; `className(thrown)` and `exceptionMessage(thrown)`        |
//
// The names of the modules should begin with something that the names of scripts do not begin with, such as `library/`:
// errors then tell the line of the script, also when they come from here.

import * as base64 from "./java/base64.js";
import * as beans from "./java/beans.js";
import * as builtins from "./java/builtins.js";
import * as bytes from "./java/bytes.js";
import * as classes from "./java/classes.js";
import * as collection from "./java/collection.js";
import * as convert from "./java/convert.js";
import * as elements from "./java/elements.js";
import * as enums from "./java/enums.js";
import * as importer from "./java/importer.js";
import * as maps from "./java/maps.js";
import * as packages from "./java/packages.js";
import { standard } from "./java/standard.js";
import * as strings from "./java/strings.js";
import * as variables from "./java/variables.js";
import * as http from "./http.js";
import * as logger from "./logger.js";
import * as utils from "./utils.js";

export { freeze } from "./freeze.js";
export { httpClient, nextClient } from "./http.js";
export { toJava, toJson } from "./java/convert.js";
export { className, exceptionMessage, fail } from "./java/exceptions.js";
export { globals, register } from "./java/packages.js";
export { declare, expect, provide } from "./java/variables.js";
export { string, text } from "./java/strings.js";
export { logger } from "./logger.js";
export { utils } from "./utils.js";

const inner = [base64, beans, builtins, bytes, collection, convert, elements, enums, maps, strings, variables];
const outer = [classes, importer, packages, http, logger, utils];

/** All that scripts may get hold of. A class that its module does not export would escape the freeze. */
export const everything = [...standard, ...[...inner, ...outer].map((module) => ({ ...module }))];
