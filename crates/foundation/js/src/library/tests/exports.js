// What a library that runs by itself tells about its exports.

import { library } from "../contexts/library.js";

const INPUT = {
  script: { id: "1", name: "Tools", levels: [] },
  realm: "/",
  classes: { allowed: ["*"], forbidden: [] },
};

export const nextGeneration = true;
export const open = (_, host) => library.open(INPUT, host);

export default [
  ["a library without exports", "var a = 1", []],
  [
    "functions with the number of their parameters, and constants",
    "function plus(a, b) { return a + b }; exports.plus = plus; exports.one = 1; exports.toString = () => 'mine'",
    [
      { id: "plus", type: "Function", arity: 2 },
      { id: "one", type: "Constant" },
      { id: "toString", type: "Function", arity: 0 },
    ],
  ],
  ["the last one of a name counts", "exports.a = 1; exports.a = x => x", [{ id: "a", type: "Function", arity: 1 }]],
  ["`module.exports`", "module.exports = { a: 1 }", [{ id: "a", type: "Constant" }]],
];
