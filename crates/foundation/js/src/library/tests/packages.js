// Packages, classes and importers, as scripts use them.

export default [
  [
    "a package is an object, a class a function",
    "[typeof java.util, typeof java.util.HashSet]",
    ["object", "function"],
  ],
  ["`Packages` contains all packages", "Packages.java.util.HashSet === java.util.HashSet", true],
  ["a package prints its name", "String(java.util)", "[JavaPackage java.util]"],
  ["a class prints its name", "String(java.util.HashSet)", "[JavaClass java.util.HashSet]"],
  ["an object is an instance of its class", "new java.util.HashSet() instanceof java.util.HashSet", true],
  ["classes have no `class`", "typeof java.util.HashSet.class", "undefined"],
  ["`Java.type` of Nashorn does not exist", "typeof Java", "undefined"],
  ["`new` may be left out", "java.util.ArrayList(['a']).size()", 1],
  [
    "an importer knows classes by simple names",
    "var i = new JavaImporter(java.util.HashSet); new i.HashSet(['a']).size()",
    1,
  ],
  [
    "an importer needs no `new`, and a comma may trail",
    "var i = JavaImporter(java.util.HashSet,); i.HashSet(['a']).size()",
    1,
  ],
  ["an importer takes packages", "var i = JavaImporter(java.util); new i.ArrayList(['a']).size()", 1],
  [
    "`importPackage` adds to an importer",
    "var i = new JavaImporter(); i.importPackage(java.util); new i.TreeSet().size()",
    0,
  ],
  ["`with` finds what is imported", "with (JavaImporter(java.util)) { new HashSet(['a', 'b']).size(); }", 2],
  ["`with` finds everything else outside", "var a = 1; with (JavaImporter(java.util)) { a + parseInt('2'); }", 3],
  [
    "`java.lang` hides the script's own `String` within `with`",
    "with (JavaImporter(java.lang)) { typeof new String('a').isEmpty; }",
    "function",
  ],
  ["`importClass` makes a class global", "importClass(java.util.HashSet); new HashSet(['a']).size()", 1],
  ["`importPackage` makes classes global", "importPackage(java.util); new HashSet(['a']).size()", 1],
  ["`importPackage` keeps the script's own `String`", "importPackage(java.lang); typeof String('a')", "string"],
  [
    "a missing class fails with its full name",
    "try { new java.util.Foo(); } catch (e) { String(e); }",
    "TypeError: [JavaPackage java.util.Foo] is not a function, it is object.",
  ],
  [
    "a missing class may be imported, and fails when it is used",
    "var i = JavaImporter(org.example.Foo); try { new i.Foo(); } catch (e) { e.message; }",
    "[JavaPackage org.example.Foo] is not a function, it is object.",
  ],
  [
    "the process is out of reach",
    "['System', 'Thread', 'Runtime', 'Class', 'ProcessBuilder', 'ClassLoader'].filter(function (name) {" +
      " try { new java.lang[name](); return true; } catch (e) { return false; } })",
    [],
  ],
  [
    "objects have no class to reflect on",
    "[typeof new java.util.HashSet().getClass, typeof new java.util.HashSet().class]",
    ["undefined", "undefined"],
  ],
  ["the library compiles no text", "typeof new java.util.HashSet().add.constructor('return 1')", "object"],
  [
    "interfaces",
    "var U = java.util; [U.List.of('a') instanceof U.List, new U.TreeMap() instanceof U.Map, U.Map.of('a', 1).a]",
    [true, true, 1],
  ],
  [
    "what a script does to a class is gone",
    "java.util.HashSet.mine = 1; java.util.HashSet.prototype.size = null; java.mine = 1;" +
      " [java.util.HashSet.mine === undefined, new java.util.HashSet().size(), String(java.mine)]",
    [true, 0, "[JavaPackage java.mine]"],
  ],
];
