// Whole scripts as authors write them for tokens: a scope that names an API is exchanged for what its policies grant.

import { httpClient } from "../http.js";
import { toJava } from "../java/convert.js";
import { HashSet } from "../java/collections.js";

const decisions = [
  { resource: "https://orders/read", actions: { GRANT: true } },
  { resource: "https://orders/delete", actions: {} },
];

/** The token endpoint's side: a login, and a policy endpoint that answers with `decisions`. */
function send({ uri, headers, body }) {
  if (uri.includes("authenticate")) return { status: 200, headers: [], body: '{"tokenId":"session"}' };
  const asked = JSON.parse(body);
  const signedIn = headers.some(([name, value]) => name === "iPlanetDirectoryPro" && value === "session");
  return {
    status: signedIn && asked.application === "orders" ? 200 : 403,
    headers: [],
    body: JSON.stringify(decisions),
  };
}

export const globals = () => {
  const scopes = new HashSet(["api://orders/read", "api://orders/delete", "openid"]);
  const fields = {};
  return {
    httpClient: httpClient(send),
    clientProperties: toJava({ clientId: "shop", allowedScopes: ["openid"] }),
    accessToken: {
      getScope: () => scopes,
      getClientId: () => toJava("shop"),
      setField: (name, value) => void (fields[name] = value),
      fields: () => fields,
    },
  };
};

const SCRIPT = `
var host = \`https://\${new java.lang.String("am.example")}/am\`;
var pattern = /api:\\/\\/(.+)\\/(.+)/;
var fr = JavaImporter(
  org.forgerock.http.protocol.Request,
)

function post(path, cookie, body) {
  var request = fr.Request();
  request.setUri(encodeURI(host + path));
  request.setMethod("POST");
  request.getHeaders().add("Content-Type", "application/json");
  if (cookie) request.getHeaders().add("iPlanetDirectoryPro", cookie);
  request.getEntity().setString(body);
  answer = httpClient.send(request).get();
  return answer.getStatus().getCode() === 200 ? JSON.parse(answer.getEntity().getString()) : null;
}

(function () {
  var scopes = accessToken.getScope();
  var resources = [], audience = null;
  scopes.toArray().forEach(function (scope) {
    var found = pattern.exec(scope.toString());
    if (found != null) {
      audience = found[1];
      resources.push(\`https://\${audience}/\${found[2]}\`);
    }
  });
  accessToken.setField("policyResult", false);
  if (audience) {
    accessToken.setField("aud", audience);
    scopes.clear();
    var session = post("/json/authenticate", null, "{}").tokenId;
    var body = \`{"application": "\${audience}", \\
      "resources": ["\${resources.join('","')}"], "subject": {"claims": {"sub": "\${accessToken.getClientId()}"}}}\`;
    post("/json/policies?_action=evaluate", session, body).forEach(function (permission) {
      if (Object.keys(permission.actions).length > 0 && permission.actions.GRANT) {
        scopes.add(/https:\\/\\/.+\\/(.+)/.exec(permission.resource)[1]);
        accessToken.setField("policyResult", true);
      }
    });
  } else {
    var allowed = new java.util.HashSet(clientProperties.allowedScopes);
    scopes.retainAll(allowed);
  }
}());
`;

export default [
  [
    "granted permissions replace the scopes",
    `${SCRIPT} [accessToken.getScope(), accessToken.fields()]`,
    [["read"], { policyResult: true, aud: "orders" }],
  ],
  [
    "other scopes are cut to what the client may have",
    `accessToken.getScope().clear(); accessToken.getScope().addAll(["openid", "x"]); ${SCRIPT} accessToken.getScope()`,
    ["openid"],
  ],
  [
    "an undeclared variable is global after its assignment, and an error before",
    `var e; try { answer; } catch (error) { e = error.name; } ${SCRIPT} [e, typeof answer]`,
    ["ReferenceError", "object"],
  ],
  [
    "claims of a user",
    `(function () {
      var fr = JavaImporter(org.forgerock.oauth2.core.UserInfoClaims, org.forgerock.openidconnect.Claim, java.util);
      var attribute = new java.util.HashSet(["Ann"]);
      var values = new fr.LinkedHashMap();
      [new fr.Claim("given_name"), new fr.Claim("nickname")].forEach(function (claim) {
        var value = attribute.size() === 1 && claim.getName() == "given_name" ? attribute.iterator().next() : null;
        if (value && !value.isEmpty()) values.put(claim.getName(), value);
      });
      return new fr.UserInfoClaims(values, { profile: ["given_name"] });
    }());
    // A comment after the last statement changes nothing.`,
    { values: { given_name: "Ann" }, compositeScopes: { profile: ["given_name"] } },
  ],
];
