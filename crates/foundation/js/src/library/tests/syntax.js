// Syntax that scripts for Rhino use: sloppy mode, and a value for the whole script.

export default [
  ["the last statement is the value of the script", "(function () { return 1; })();", 1],
  ["a comment after it changes nothing", "(function () { return 1; }())\n// The end.\n/* Really. */", 1],
  ["an undeclared variable becomes global", "(function () { found = 1; })(); found", 1],
  ["an undeclared variable cannot be read", "try { missing; } catch (e) { e.name; }", "ReferenceError"],
  ["functions are there before their declaration", "late(); function late() { return 1; }", 1],
  ["functions may be declared in blocks", "if (true) { function inner() { return 1; } } inner()", 1],
  ["parameters may have the same name", "(function (a, a) { return a; })(1, 2)", 2],
  ["octal numbers", "010", 8],
  ["`arguments.callee`", "(function (n) { return n ? n * arguments.callee(n - 1) : 1; })(4)", 24],
  ["a backslash continues a string on the next line", "'a\\\nb'", "ab"],
  ["also a template", "`a\\\nb`", "ab"],
  ["also with the line ends of Windows", "'a\\\r\nb'", "ab"],
  ["semicolons may be missing", "var a = 1\nvar b = 2\na + b", 3],
  ["`const` keeps its value at the top level", "const a = 1; a", 1],
  ["a script may ask for strict mode", "(function () { 'use strict'; return this === undefined; })()", true],
  ["Rhino's shell is not there", "[typeof print, typeof load, typeof quit]", ["undefined", "undefined", "undefined"]],
];

/** Sources that do not compile: `return` outside of functions, and what only Rhino knows. */
export const refused = ["return 1;", "for each (var x in [1]) {}", "try {} catch (e if e) {}", "var x = <a/>;"];
