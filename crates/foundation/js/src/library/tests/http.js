// The HTTP clients of both generations. `globals` makes what these scripts find besides Java's packages.

import { httpClient, nextClient } from "../http.js";

/** Answers with the request itself, as JSON; `https://down.example` cannot be reached. */
function echo(request) {
  if (request.uri === "https://down.example") return { status: 0, headers: [], body: "", cause: "connection refused" };
  const headers = [
    ["Content-Type", "application/json"],
    ["Set-Cookie", "a=b; Path=/"],
    ["Set-Cookie", "c=d"],
  ];
  return { status: request.method === "POST" ? 201 : 200, headers, body: JSON.stringify(request), cause: null };
}

export const globals = () => ({ httpClient: httpClient(echo), next: nextClient(echo) });

const request = (more) =>
  `var r = new org.forgerock.http.protocol.Request(); r.setUri("https://a.example/x?b=1"); ${more}; `;
const sent = (more) => `${request(more)} JSON.parse(httpClient.send(r).get().getEntity().getString())`;
const answered = (more) => `${request("")} var a = httpClient.send(r).get(); ${more}`;

export default [
  [
    "a request is sent as it was made",
    sent("r.setMethod('POST'); r.getHeaders().add('X-A', '1'); r.getEntity().setString('text')"),
    { method: "POST", uri: "https://a.example/x?b=1", headers: [["X-A", "1"]], body: "text" },
  ],
  [
    "setters return the request",
    "org.forgerock.http.protocol.Request().setMethod('PUT').setUri('https://a.example').getMethod()",
    "PUT",
  ],
  ["properties of a request", sent("r.method = 'PUT'; r.headers.put('X', 'y'); r.entity = 'text'") + ".body", "text"],
  [
    "an object becomes JSON, with its content type",
    sent("r.setEntity({ a: [1, new java.lang.String('b')] })"),
    {
      method: "GET",
      uri: "https://a.example/x?b=1",
      headers: [["Content-Type", "application/json; charset=UTF-8"]],
      body: '{"a":[1,"b"]}',
    },
  ],
  [
    "a JsonValue becomes JSON",
    sent("var J = org.forgerock.json.JsonValue; r.setEntity(J.json(J.object(J.field('a', 1))))") + ".body",
    '{"a":1}',
  ],
  [
    "a content type of the script stays",
    sent("r.headers.add('content-type', 'text/x'); r.entity.setJson({})") + ".headers",
    [["content-type", "text/x"]],
  ],
  ["the code is a number of JavaScript", answered("a.getStatus().getCode() === 200"), true],
  ["a status is its constant", answered("a.getStatus() === org.forgerock.http.protocol.Status.OK"), true],
  [
    "properties of a response",
    answered("[a.status.code, a.status.successful, a.status.reasonPhrase, a.entity.json.method]"),
    [200, true, "OK", "GET"],
  ],
  ["`JSON.parse` takes the entity itself", answered("JSON.parse(a.getEntity()).method"), "GET"],
  [
    "headers have no case",
    answered("[a.getHeaders().getFirst('content-TYPE'), a.headers['content-type'].values]"),
    ["application/json", ["application/json"]],
  ],
  ["a header has several values", answered("a.getHeaders().get('Set-Cookie').getValues().size()"), 2],
  [
    "what cannot be reached is a bad gateway with a cause",
    "var r = org.forgerock.http.protocol.Request().setUri('https://down.example'); var a = httpClient.send(r).get();" +
      " [a.getStatus().getCode(), a.getStatus().isServerError(), a.getCause().getMessage(), a.getEntity().getString()]",
    [502, true, "connection refused", ""],
  ],
  [
    "promises are fulfilled",
    `${request("")} [httpClient.send(r).isDone(), httpClient.send(r).getOrThrow().status.code]`,
    [true, 200],
  ],
  [
    "`then` gets the response",
    `${request("")} httpClient.send(r).then(function (a) { return a.status.code + 1; }).get()`,
    201,
  ],
  [
    "a form",
    "var f = new org.forgerock.http.protocol.Form(); f.add('a', 'x y'); f.add('a', '&'); f.add('b', 'ü'); f.toString()",
    "a=x+y&a=%26&b=%C3%BC",
  ],
  ["parameters of a request", request("") + "r.getForm().getFirst('b')", "1"],
  [
    "the client of AM 6",
    "var data = { cookies: [{ domain: 'x', field: 'c', value: '1' }], headers: [{ field: 'X', value: 'y' }] };" +
      " var a = httpClient.post('https://a.example', 'text', data);" +
      " [a.getStatusCode() === 201, a.getReasonPhrase(), a.getCookies().get('a'), JSON.parse(a.getEntity()).headers]",
    [
      true,
      "Created",
      "b",
      [
        ["X", "y"],
        ["Cookie", "c=1"],
      ],
    ],
  ],
  ["the client of AM 6 without data", "httpClient.get('https://a.example', null).getStatusCode()", 200],
  [
    "next generation: options",
    "var options = { method: 'POST', headers: { 'X-A': 'b' }, token: 't', body: { a: 1 } };" +
      " next.send('https://a.example', options).get().json()",
    {
      method: "POST",
      uri: "https://a.example",
      headers: [
        ["X-A", "b"],
        ["Authorization", "Bearer t"],
        ["Content-Type", "application/json; charset=UTF-8"],
      ],
      body: '{"a":1}',
    },
  ],
  [
    "next generation: `Authorization` is set by `token` alone",
    "next.send('https://a.example', { headers: { authorization: 'x' } }).get().json().headers",
    [],
  ],
  [
    "next generation: a form",
    "next.send('https://a.example', { method: 'POST', form: { a: '1 2', b: ['3', '4'] } }).get().json().body",
    "a=1+2&b=3&b=4",
  ],
  [
    "next generation: the response",
    "var a = next.send('https://a.example').get();" +
      " [a.status === 200, a.ok, a.statusText, a.headers['set-cookie'].length, typeof a.text()]",
    [true, true, "OK", 2, "string"],
  ],
  [
    "next generation: objects from JSON are the script's own",
    "next.send('https://a.example').get().json() instanceof Object",
    true,
  ],
];
