// The contexts of the OAuth 2.0 provider: `run(context, source)` is what the node gets if a script returns `source()`.

import { CONTEXTS } from "../contexts.js";
import { provide } from "../java/variables.js";

const attributes = { cn: ["Ann"], mail: ["a@example.com", "b@example.com"], sn: [] };

const INPUT = {
  script: { id: "1", name: "test", levels: ["error"] },
  realm: "/alpha",
  classes: { allowed: ["*"], forbidden: [] },
  identity: { name: "ann", universalId: "id=ann", realm: "o=alpha", type: "user" },
  session: null,
  token: { clientId: "shop", scope: ["openid", "mail"], claims: { sub: "ann" } },
  scopes: ["openid", "profile"],
  claims: { sub: "ann", updated_at: 7 },
  requested: [
    { name: "name", values: ["Ann", "Bob"], essential: true },
    { name: "nickname#de", values: [], essential: false },
  ],
  locales: ["de"],
};

const host = { ask: () => attributes, log: () => {} };

/** Gives the script the globals of a context, one after the other: each row uses one context. */
export const globals = (script) => ({
  run(context, source) {
    const { globals, result } = CONTEXTS[context].open(INPUT, host);
    provide(script, globals);
    return result(source(), script);
  },
});

const run = (context, source) => `run("${context}", function () { ${source} })`;

export default [
  [
    "a claims script sees what the server knows and what the client asks for",
    run(
      "OIDC_CLAIMS",
      `var asked = requestedTypedClaims.get(0), german = requestedTypedClaims.get(1);
      return { scopes: scopes, claims: claims, sub: claimObjects.get(0).getValues(), locales: claimsLocales,
        first: [asked.getName(), asked.isEssential(), asked.getValues().contains("Bob")],
        second: [german.name, german.isEssential(), german.getLocale()],
        byName: ["name", "nickname#de", "x"].map(function (name) { return requestedClaims.get(name); }),
        session: session };`,
    ),
    {
      scopes: ["openid", "profile"],
      claims: { sub: "ann", updated_at: 7 },
      sub: ["ann"],
      locales: ["de"],
      first: ["name", true, true],
      second: ["nickname", false, "de"],
      byName: [["Ann", "Bob"], [], null],
      session: null,
    },
  ],
  [
    "claims come as UserInfoClaims",
    run(
      "OIDC_CLAIMS",
      `claims.put("mail", identity.getAttribute("mail"));
      return new org.forgerock.oauth2.core.UserInfoClaims(claims, new java.util.HashMap());`,
    ),
    { sub: "ann", updated_at: 7, mail: ["a@example.com", "b@example.com"] },
  ],
  ["claims come as a map", run("OIDC_CLAIMS", `claims.remove("updated_at"); return claims;`), { sub: "ann" }],
  ["no value means no claims", `[${run("OIDC_CLAIMS", "")}, ${run("OIDC_CLAIMS_NEXT_GEN", "return {}")}]`, [{}, {}]],
  [
    "what is no claims fails",
    `try { ${run("OIDC_CLAIMS", "return ['a']")} } catch (e) { e.message }`,
    "java.lang.ClassCastException: The script returns no claims",
  ],
  [
    "claims of the next generation are in an object of their own",
    run("OIDC_CLAIMS_NEXT_GEN", `return { values: { n: scopes.length, name: requestedClaims.name[0] } };`),
    { n: 2, name: "Ann" },
  ],
  [
    "a script adds to the information about a token",
    run(
      "OAUTH2_EVALUATE_SCOPE",
      `var map = new java.util.HashMap();
      accessToken.getScope().toArray().forEach(function (scope) {
        map.put(scope, identity.getAttribute(scope).toArray().join(","));
      });
      return map;`,
    ),
    { openid: "", mail: "a@example.com,b@example.com" },
  ],
  [
    "a script adds parameters to a response",
    run("OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER", `return { realm: realm, session: session };`),
    { realm: "/alpha", session: null },
  ],
  [
    "a script says who may act",
    run(
      "OAUTH2_MAY_ACT",
      `var fr = JavaImporter(org.forgerock.json.JsonValue);
      var mayAct = fr.JsonValue.json(fr.JsonValue.object());
      mayAct.put("client_id", token.getField("sub"));
      mayAct.put("sub", "(usr!bob)");
      token.setMayAct(mayAct);
      token.setField("tier", "gold");`,
    ),
    { mayAct: { client_id: "ann", sub: "(usr!bob)" }, ignored: ["tier"] },
  ],
  [
    "who may act can be a plain object, too",
    run("OAUTH2_MAY_ACT_NEXT_GEN", `token.setMayAct({ client_id: [scopes[0]] });`),
    { mayAct: { client_id: ["openid"] }, ignored: [] },
  ],
];
