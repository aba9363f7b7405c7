// Java strings: what the library and collections give to scripts of the first generation.

const s = (expression) =>
  `var list = new java.util.ArrayList(["openid"]); (function () { var s = list.get(0); return ${expression}; })()`;

export default [
  ["a Java string is an object", s("typeof s"), "object"],
  ["`==` compares the text", s("[s == 'openid', s == 'other', 'openid' == s]"), [true, false, true]],
  ["`===` with a literal is false", s("s === 'openid'"), false],
  ["two Java strings are equal when their texts are", s("s == new java.lang.String('open' + 'id')"), true],
  ["`switch` finds no literal", s("(function () { switch (s) { case 'openid': return 1; default: return 2; } })()"), 2],
  ["`String(s)` is a string of JavaScript", s("String(s) === 'openid'"), true],
  ["`+` joins texts", s("s + '!'"), "openid!"],
  ["a template takes the text", s("`${s}!`"), "openid!"],
  ["an object takes it as a key", s("({ openid: 1 })[s]"), 1],
  ["patterns read the text", s("/^open(.*)$/.exec(s)[1]"), "id"],
  [
    "functions of JavaScript read the text",
    "parseInt(new java.lang.String('12')) + JSON.parse(new java.lang.String('[1]'))[0]",
    13,
  ],
  ["an empty string is true in a condition", "new java.lang.String('') ? 1 : 2", 1],
  ["`length()` is the length", s("s.length()"), 6],
  [
    "`length` counts in comparisons and sums",
    s("[s.length > 3, s.length > 6, s.length + 1, s.length == 6]"),
    [true, false, 7, true],
  ],
  ["JSON has the text", s("JSON.stringify({ a: s })"), '{"a":"openid"}'],
  ["`isEmpty` and `equals`", s("[s.isEmpty(), s.equals('openid'), s.equalsIgnoreCase('OpenID')]"), [false, true, true]],
  [
    "`contains`, `startsWith`, `endsWith`",
    s("[s.contains('eni'), s.startsWith('op'), s.endsWith('op')]"),
    [true, true, false],
  ],
  ["`indexOf` and `lastIndexOf`", "var s = new java.lang.String('abab'); [s.indexOf('b'), s.lastIndexOf('b')]", [1, 3]],
  ["`substring` gives a Java string", s("s.substring(0, 4).equals('open')"), true],
  ["`toString` gives a Java string", s("s.toString().isEmpty()"), false],
  ["`charAt` gives one character", s("s.charAt(0) === 'o'"), true],
  [
    "`split` takes a regular expression and drops empty ends",
    "new java.lang.String('a.b..').split('\\\\.')",
    ["a", "b"],
  ],
  ["`split` has a limit", "new java.lang.String('a=b=c').split('=', 2)", ["a", "b=c"]],
  ["`replace` replaces all, literally", "new java.lang.String('a.b.c').replace('.', '$&')", "a$&b$&c"],
  [
    "`replaceAll` takes a regular expression",
    "new java.lang.String('a1b22').replaceAll('([0-9]+)', '<$1>')",
    "a<1>b<22>",
  ],
  ["`matches` wants the whole text", s("[s.matches('open'), s.matches('open.*')]"), [false, true]],
  ["`trim`, `toUpperCase`, `concat`", "new java.lang.String(' a ').trim().toUpperCase().concat('b')", "Ab"],
  ["`compareTo` orders", "new java.lang.String('a').compareTo('c')", -2],
  ["`hashCode` is Java's", "new java.lang.String('hello').hashCode()", 99162322],
  ["`getBytes` is UTF-8", "new java.lang.String('é').getBytes()", [-61, -87]],
  ["bytes make a string", "new java.lang.String(new java.lang.String('é✓😀').getBytes())", "é✓😀"],
  [
    "methods that only JavaScript has",
    s("[s.match(/e./)[0], s.slice(-2), s.search('id'), s.charCodeAt(0), s.includes('pen')]"),
    ["en", "id", 4, 111, true],
  ],
  [
    "`replace` takes a pattern of JavaScript",
    s("s.replace(/[aeiou]/g, function (v) { return v.toUpperCase(); })"),
    "OpEnId",
  ],
  ["JavaScript strings have `equals`, too", "['a'.equals('a'), 'a'.equalsIgnoreCase('A')]", [true, true]],
  ["a string object of JavaScript is a string", "new java.lang.String('a').equals(new String('a'))", true],
  [
    "`String.join` and `String.valueOf`",
    "java.lang.String.join(',', ['a', 'b']) + java.lang.String.valueOf(1)",
    "a,b1",
  ],
  ["`String.format`", "java.lang.String.format('%s has %05d, %.2f%%', 'a', 42, 1.005)", "a has 00042, 1.00%"],
];
