// Sets, lists and maps of `java.util`.

export default [
  ["an empty set is true in a condition", "new java.util.HashSet() ? 1 : 2", 1],
  [
    "a set keeps an element once, whatever kind of string it is",
    "var s = new java.util.HashSet(); [s.add('a'), s.add(new java.lang.String('a')), s.size()]",
    [true, false, 1],
  ],
  ["`size()` is a number of JavaScript", "new java.util.HashSet(['a']).size() === 1", true],
  ["`contains` is a boolean of JavaScript", "new java.util.HashSet(['a']).contains('a') === true", true],
  [
    "a set copies an array, a set or a list",
    "new java.util.HashSet(new java.util.ArrayList(new java.util.TreeSet(['b', 'a'])))",
    ["a", "b"],
  ],
  ["elements come out as Java strings", "new java.util.HashSet(['a']).toArray()[0].equals('a')", true],
  [
    "`toArray` has the methods of arrays",
    "new java.util.HashSet(['a', 'b']).toArray().map(function (x) { return x + '!'; }).join()",
    "a!,b!",
  ],
  [
    "`for (i in array)` gives indexes",
    "var r = []; for (var i in new java.util.HashSet(['a', 'b']).toArray()) r.push(i); r",
    ["0", "1"],
  ],
  [
    "a set has no index and no length",
    "var s = new java.util.HashSet(['a']); [typeof s[0], typeof s.length]",
    ["undefined", "undefined"],
  ],
  [
    "`forEach` takes a function",
    "var r = []; new java.util.HashSet(['a', 'b']).forEach(function (x) { r.push(x); }); r",
    ["a", "b"],
  ],
  [
    "an iterator",
    "var r = [], i = new java.util.HashSet(['a', 'b']).iterator(); while (i.hasNext()) r.push(i.next()); r",
    ["a", "b"],
  ],
  [
    "an iterator removes",
    "var s = new java.util.HashSet(['a', 'b']), i = s.iterator(); i.next(); i.remove(); s",
    ["b"],
  ],
  [
    "`retainAll` and `removeAll`",
    "var s = new java.util.HashSet(['a', 'b', 'c']); s.retainAll(['a', 'b']); s.removeAll(java.util.HashSet(['a'])); s",
    ["b"],
  ],
  [
    "a set may be changed while a script goes through it",
    "var s = new java.util.HashSet(['a', 'b']); s.forEach(function (x) { s.add(x + x); }); s.size()",
    4,
  ],
  [
    "a sorted set",
    "var s = new java.util.TreeSet(['b', 'a', 'c']); [s.first(), s.last(), s]",
    ["a", "c", ["a", "b", "c"]],
  ],
  ["sets print like in Java", "String(new java.util.LinkedHashSet(['a', 'b']))", "[a, b]"],
  [
    "sets are equal when their elements are",
    "new java.util.HashSet(['a', 'b']).equals(new java.util.TreeSet(['b', 'a']))",
    true,
  ],
  [
    "a list has indexes and a length",
    "var l = new java.util.ArrayList(['a', 'b']); [l[1], l.length, l.get(0), l.size()]",
    ["b", 2, "a", 2],
  ],
  [
    "`for (i in list)` gives indexes",
    "var r = []; for (var i in new java.util.ArrayList(['a', 'b'])) r.push(i); r",
    ["0", "1"],
  ],
  [
    "a list inserts and replaces",
    "var l = new java.util.ArrayList(); l.add('a'); l.add(0, 'b'); l.set(1, 'c'); l",
    ["b", "c"],
  ],
  [
    "a list removes by number and by element",
    "var l = new java.util.ArrayList(['a', 'b', 'c']); [l.remove(0), l.remove('c'), l.remove('x'), l]",
    ["a", true, false, ["b"]],
  ],
  [
    "a list finds",
    "var l = new java.util.ArrayList(['a', 'b', 'a']); [l.indexOf('a'), l.lastIndexOf('a'), l.contains('x')]",
    [0, 2, false],
  ],
  ["a list sorts", "var l = new java.util.ArrayList([3, 10, 2]); l.sort(null); l", [2, 3, 10]],
  ["a number is a capacity", "new java.util.ArrayList(10).size() + new java.util.HashMap(16, 0.75).size()", 0],
  [
    "beyond the end is an exception",
    "try { new java.util.ArrayList().get(0); } catch (e) { e.message; }",
    "java.lang.IndexOutOfBoundsException: Index: 0, Size: 0",
  ],
  [
    "a map puts and gets",
    "var m = new java.util.HashMap(); [m.put('a', 1), m.put('a', 2), m.get('a'), m.get('b'), m.size()]",
    [null, 1, 2, null, 1],
  ],
  [
    "a map's entries are properties",
    "var m = new java.util.HashMap(); m.put('a', 1); m.b = 2; [m.a, m['b'], m.get('b'), typeof m.c]",
    [1, 2, 2, "undefined"],
  ],
  [
    "methods win over entries",
    "var m = new java.util.HashMap(); m.put('get', 1); [typeof m.get, m.get('get')]",
    ["function", 1],
  ],
  [
    "`for (k in map)` and `Object.keys` give the keys",
    "var m = new java.util.LinkedHashMap({ b: 1, a: 2 }), r = []; for (var k in m) r.push(k); [r, Object.keys(m)]",
    [
      ["b", "a"],
      ["b", "a"],
    ],
  ],
  ["a map of an object of JavaScript", "new java.util.LinkedHashMap({ a: 1, b: 'x' }).get('b').equals('x')", true],
  [
    "entries",
    "var r = []; new java.util.HashMap({ a: 1 }).entrySet().forEach(function (e) { r.push(e.getKey(), e.value); }); r",
    ["a", 1],
  ],
  [
    "`forEach` of a map",
    "var r = []; new java.util.HashMap({ a: 1 }).forEach(function (k, v) { r.push(k, v); }); r",
    ["a", 1],
  ],
  ["a sorted map", "new java.util.TreeMap({ b: 1, a: 2 }).keySet()", ["a", "b"]],
  [
    "`remove`, `containsKey`, `getOrDefault`",
    "var m = new java.util.HashMap({ a: 1 }); [m.containsKey('a'), m.remove('a'), m.getOrDefault('a', 3), m.isEmpty()]",
    [true, 1, 3, true],
  ],
  ["maps print like in Java", "String(new java.util.LinkedHashMap({ a: 1, b: 'x' }))", "{a=1, b=x}"],
  [
    "collections are JSON",
    "JSON.stringify(new java.util.LinkedHashMap({ a: new java.util.HashSet(['x']) }))",
    '{"a":["x"]}',
  ],
  [
    "collections of `Collections` refuse changes",
    "try { java.util.Collections.emptyList().add(1); } catch (e) { e.message; }",
    "java.lang.UnsupportedOperationException",
  ],
  ["`Arrays.asList`", "java.util.Arrays.asList('a', 'b').size() + java.util.Arrays.asList(['a']).size()", 3],
  [
    "one list may be in itself and still prints",
    "var l = new java.util.ArrayList(); l.add('a'); new java.util.ArrayList([l, l])",
    [["a"], ["a"]],
  ],
];
