// `org.forgerock.json.JsonValue`.

const json = (expression) => `var J = org.forgerock.json.JsonValue; ${expression}`;
const sample = (expression) =>
  json(`var v = J.json({ s: "x", n: 1.5, b: false, l: ["a", 2], o: { k: null } }); ${expression}`);

export default [
  [
    "an empty object takes members",
    json("J.json(J.object()).put('client_id', 'a').put('sub', 'b')"),
    { client_id: "a", sub: "b" },
  ],
  [
    "an object of fields",
    json("J.json(J.object(J.field('a', J.array('b', 'c')), J.fieldIfNotNull('d', null)))"),
    { a: ["b", "c"] },
  ],
  ["a list takes elements", json("J.json(J.array()).add('a').add('b').size()"), 2],
  [
    "members by type",
    sample("[v.get('s').asString(), v.get('n').asInteger(), v.get('b').asBoolean(), v.get('l').asList().get(0)]"),
    ["x", 1, false, "a"],
  ],
  [
    "what is not there is null, at any depth",
    sample("[v.get('x').isNull(), v.get('x').get('y').asString(), v.isDefined('x')]"),
    [true, null, false],
  ],
  ["a member is a property", sample("[v.s.asString(), v.o.isMap(), typeof v.x]"), ["x", true, "undefined"]],
  [
    "kinds",
    sample(
      "[v.isMap(), v.get('s').isString(), v.get('n').isNumber(), v.get('l').isList(), v.get('o').get('k').isNull()]",
    ),
    [true, true, true, true, true],
  ],
  ["keys and size", sample("[v.keys(), v.size()]"), [["s", "n", "b", "l", "o"], 5]],
  [
    "a wrong type fails with the place",
    sample("try { v.get('l').get(1).asString(); } catch (e) { e.message; }"),
    "org.forgerock.json.JsonValueException: /l/1: Expecting a java.lang.String",
  ],
  ["`JSON.parse` reads it", sample("JSON.parse(v).l[1]"), 2],
  ["the object in it is live", json("var m = new java.util.HashMap(); J.json(m).put('a', 1); m.get('a')"), 1],
];
