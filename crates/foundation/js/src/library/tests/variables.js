// Top-level variables, which turn Java strings into strings of JavaScript.

import { declare, provide } from "../java/variables.js";

export const globals = () => ({ declare, provide });

const declared = (script) => `declare(this, ["name"]); name = new java.lang.String("ann"); ${script}`;

export default [
  [
    "a Java string becomes one of JavaScript",
    declared("[typeof name, name === 'ann', name.length]"),
    ["string", true, 3],
  ],
  ["also for functions that read the variable", declared("(function () { return name === 'ann'; })()"), true],
  [
    "local variables keep it",
    declared("(function () { var own = new java.lang.String('ann'); return own === name; })()"),
    false,
  ],
  [
    "what the server gives is made once, when it is read",
    "var made = 0; provide(this, {given() { made++; return {}; }}); [made, given === given, made]",
    [0, true, 1],
  ],
  ["a script may replace it unread", "provide(this, {given() { throw 1; }}); given = 2; given", 2],
  ["other values stay", declared("name = new java.util.HashSet(['a']); name.size()"), 1],
];
