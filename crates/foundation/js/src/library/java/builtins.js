// What Rhino adds to the built-in objects of a script, and what makes up for differences to Rhino.
//
// | addition                                          | why                                                          |
// |---------------------------------------------------|--------------------------------------------------------------|
// | `"a".equals("a")`                                 | Rhino has it                                                 |
// | `"a".isEmpty()`, `(1).intValue()`, …              | this server gives a primitive where Rhino has a Java object  |
// | `error.lineNumber`, `error.fileName`              | Rhino has them                                               |

import { conversions } from "./numbers.js";
import { javaString } from "./strings.js";

/** Descriptors of hidden properties, as built-in ones are. */
const hidden = (members) =>
  Object.fromEntries(
    Object.entries(members).map(([name, value]) => [name, { value, writable: true, configurable: true }]),
  );

/** Runs a method of Java strings on a string of JavaScript. */
const ofString = (name) =>
  function (...given) {
    return javaString(String(this))[name](...given);
  };

const STRING_METHODS = [
  "equals",
  "equalsIgnoreCase",
  "isEmpty",
  "contains",
  "getBytes",
  "compareTo",
  "hashCode",
  "matches",
];

/** Reads a line of a stack: `at f (name of the script:3:7)`, and without the function in errors of syntax. */
const frame = (line) => /\((.*):(\d+):\d+\)$/.exec(line) ?? /at ([^<].*):(\d+):\d+$/.exec(line);

/** What the names of this library's modules begin with, in the stacks of errors that it throws. */
const OWN = /([^\s(]*)java\/builtins\.js/.exec(new Error().stack)?.[1] || undefined;

/** Makes a property that tells the place in the script where an error came from. */
const place = (name, part) => ({
  get() {
    const frames = String(this.stack).split("\n").map(frame);
    const found = frames.find((place) => place !== null && !(OWN && place[1].startsWith(OWN)));
    return found && part(found);
  },
  set(value) {
    Object.defineProperty(this, name, { value, writable: true, configurable: true });
  },
  configurable: true,
});

/** Descriptors by built-in class. */
const additions = {
  String: hidden(Object.fromEntries(STRING_METHODS.map((name) => [name, ofString(name)]))),
  Number: hidden(conversions),
  Boolean: hidden({
    booleanValue() {
      return this.valueOf();
    },
  }),
  Error: {
    lineNumber: place("lineNumber", ([, , line]) => Number(line)),
    fileName: place("fileName", ([, file]) => file),
  },
};

/** Adds to the built-in objects of a script's realm. */
export function extend(globals) {
  for (const name of Object.keys(additions)) Object.defineProperties(globals[name].prototype, additions[name]);
}

// Errors that the engine makes within the library have a place, too.
Object.defineProperties(Error.prototype, additions.Error);
