// `require`, and what a library exports.

import { requireFrom } from "../contexts/library.js";

const LIBRARIES = {
  numbers: "var calls = 0; exports.plus = function (a, b) { calls++; return a + b }; exports.calls = () => calls;",
  names: "function Person(name) { this.name = name }; module.exports = Person;",
  one: "exports.name = 'one'; exports.other = require('two').name; exports.late = () => require('two').seen;",
  two: "exports.name = 'two'; exports.seen = require('one').name;",
  broken: "exports.a = ;",
};

const host = {
  ask: (_, { name }) => {
    if (!Object.hasOwn(LIBRARIES, name)) throw new Error("There is no such library");
    return LIBRARIES[name];
  },
};

export const nextGeneration = true;
export const globals = () => ({ require: requireFrom(host) });

const failure = (source) => `(function () { try { ${source} } catch (e) { return e.name; } })()`;

export default [
  ["a library gives its exports", "require('numbers').plus(1, 2)", 3],
  ["it runs once", "require('numbers').plus(1, 2); [require('numbers').calls(), typeof calls]", [1, "undefined"]],
  ["it may replace `exports`", "new (require('names'))('ann').name", "ann"],
  ["two may need each other", "[require('one').other, require('one').late()]", ["two", "one"]],
  ["its objects are those of the script", "require('numbers') instanceof Object", true],
  ["an unknown library is an error", failure("require('nothing')"), "Error"],
  ["so is one that does not compile", failure("require('broken')"), "SyntaxError"],
];
