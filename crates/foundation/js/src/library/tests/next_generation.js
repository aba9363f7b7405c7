// Scripts of the next generation get strings of JavaScript everywhere.

export const nextGeneration = true;

const list = (expression) =>
  `(function () { var list = new java.util.ArrayList(["openid"]); return ${expression}; })()`;

export default [
  ["elements are strings of JavaScript", list("[typeof list[0], list.get(0) === 'openid']"), ["string", true]],
  [
    "so are the results of methods",
    "java.util.UUID.fromString('00000000-0000-0000-0000-000000000000').toString().length",
    36,
  ],
  ["an empty string is false", "new java.util.ArrayList(['']).get(0) ? 1 : 2", 2],
  [
    "methods of Java strings still work",
    list("[list[0].isEmpty(), list[0].equals('openid'), list[0].contains('x')]"),
    [false, true, false],
  ],
];
