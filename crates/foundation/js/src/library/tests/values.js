// Numbers, booleans, bean properties and exceptions.

export default [
  [
    "numbers from collections are numbers",
    "var m = new java.util.HashMap(); m.put('n', java.lang.Integer.valueOf(1)); m.get('n') === 1",
    true,
  ],
  [
    "a false from a map is false",
    "var m = new java.util.HashMap(); m.put('f', java.lang.Boolean.FALSE); m.get('f') ? 1 : 2",
    2,
  ],
  ["boxed numbers count", "java.lang.Integer.valueOf('41') + 1", 42],
  ["boxed numbers have methods, and so have numbers", "[new java.lang.Long(2).intValue(), (2.5).intValue()]", [2, 2]],
  [
    "`parseInt` refuses what is no number",
    "try { java.lang.Integer.parseInt('1x'); } catch (e) { e.message; }",
    'java.lang.NumberFormatException: For input string: "1x"',
  ],
  ["whole numbers are whole in JSON", "var l = new java.util.ArrayList(); l.add(42.0); JSON.stringify(l)", "[42]"],
  ["`java.lang.Math`", "java.lang.Math.floor(2.5) + java.lang.Math.floorMod(-1, 3)", 4],
  ["a getter is a property", "var r = new org.forgerock.http.protocol.Request(); r.setMethod('PUT'); r.method", "PUT"],
  [
    "an assignment calls the setter",
    "var r = new org.forgerock.http.protocol.Request(); r.uri = 'https://a.example'; r.getUri()",
    "https://a.example",
  ],
  ["`isEmpty()` is `empty`", "[new java.util.HashSet().empty, new java.util.ArrayList([1]).empty]", [true, false]],
  ["a method wins over a property", "typeof new java.util.HashSet().size", "function"],
  ["what is not there is undefined", "typeof new java.util.HashSet().nothing", "undefined"],
  [
    "a property without a setter refuses assignments",
    "try { new java.util.HashSet().nothing = 1; } catch (e) { e.message; }",
    'Java class "java.util.HashSet" has no public instance field or method named "nothing".',
  ],
  [
    "an exception crosses `catch` unchanged",
    "var x = new java.lang.Exception('no'); try { throw x; } catch (e) { [e === x, e.getMessage(), e.message]; }",
    [true, "no", "no"],
  ],
  [
    "an exception prints its class",
    "try { throw new org.forgerock.oauth2.core.exceptions.InvalidScopeException('no'); } catch (e) { String(e); }",
    "org.forgerock.oauth2.core.exceptions.InvalidScopeException: no",
  ],
  [
    "an exception has a cause",
    "new java.lang.Exception('a', new java.lang.Exception('b')).getCause().getMessage()",
    "b",
  ],
  ["exceptions are instances of their parents", "new java.io.IOException('a') instanceof java.lang.Exception", true],
  [
    "a failing method throws an error with the exception in it",
    "try { java.util.HashSet().iterator().next() } catch (e) { [e instanceof Error, e.message, '' + e.javaException] }",
    [true, "java.util.NoSuchElementException", "java.util.NoSuchElementException"],
  ],
  ["errors have the line of the script", "try {\n  new java.util.Foo();\n} catch (e) { e.lineNumber; }", 2],
  [
    "errors of JavaScript have it, too",
    "try {\n  null.x;\n} catch (e) { [e.lineNumber, e.fileName.length > 0]; }",
    [2, true],
  ],
  [
    "a claim",
    "var c = new org.forgerock.openidconnect.Claim('name'); [c.name, c.getValues().isEmpty(), c.isEssential()]",
    ["name", true, false],
  ],
  [
    "a URI",
    "var u = new java.net.URI('https://a.example:8/%20?q=1'); [u.host, u.port, u.path, u.rawPath, u.query, u.scheme]",
    ["a.example", 8, "/ ", "/%20", "q=1", "https"],
  ],
  [
    "Base64",
    "new java.lang.String(java.util.Base64.getDecoder().decode(java.util.Base64.getEncoder().encodeToString('aé')))",
    "aé",
  ],
  ["a UUID", "/^[0-9a-f-]{36}$/.test(java.util.UUID.randomUUID())", true],
  [
    "dates as text",
    "new java.text.SimpleDateFormat(\"yyyy-MM-dd'T'HH:mm:ss.SSSZ\").format(new Date(0))",
    "1970-01-01T00:00:00.000+0000",
  ],
  [
    "copies of arrays",
    "java.util.Arrays.copyOf([1, 2], 3).concat(java.util.Arrays.copyOfRange([1, 2, 3], 1, 2))",
    [1, 2, 0, 2],
  ],
  ["kinds of identities", "String(com.sun.identity.idm.IdType.USER)", "IdType: user"],
  ["a date", "String(new java.util.Date(0))", "Thu Jan 01 00:00:00 UTC 1970"],
];
