// The parts of the library that contexts and `run.js` use.
//
// The names of the modules should begin with something that the names of scripts do not begin with, such as `library/`:
// errors then tell the line of the script, also when they come from here.

export { freeze } from "./freeze.js";
export { httpClient, nextClient } from "./http.js";
export { toJava, toJson } from "./java/convert.js";
export { className, exceptionMessage, fail } from "./java/exceptions.js";
export { globals, register } from "./java/packages.js";
export { declare, provide } from "./java/variables.js";
export { string, text } from "./java/strings.js";
export { logger } from "./logger.js";
export { utils } from "./utils.js";
