// Decision scripts of the next generation, when a journey comes to their node.

import { decisionNext } from "../../contexts/decision.js";
import { given } from "./given.js";

export const nextGeneration = true;
export const open = given(decisionNext);

export default [
  [
    "an action with all that it can say",
    `action.goTo("true").putSessionProperty("k", "v").withIdentifiedUser("ann").withMaxSessionTime(5)
      .withLockoutMessage("locked");`,
    {
      outcome: "true",
      sessionProperties: { k: "v" },
      identifiedUser: "ann",
      maxSessionTime: 5,
      lockoutMessage: "locked",
    },
  ],
  ["an outcome without an action", "outcome = 'true'", { outcome: "true" }],
  [
    "callbacks are sent when there is no outcome",
    `if (callbacks.isEmpty()) { callbacksBuilder.textOutputCallback(0, "Hello"); callbacksBuilder.idPCallback(
      "google", "app", "https://x.example", ["openid"], "n", "", "", [], false); }`,
    {
      callbacks: [
        { callback: "TextOutputCallback", messageType: 0, message: "Hello", answers: [] },
        {
          callback: "IdPCallback",
          provider: "google",
          clientId: "app",
          redirectUri: "https://x.example",
          scope: ["openid"],
          nonce: "n",
          request: "",
          requestUri: "",
          acrValues: [],
          requestNativeAppForUserInfo: false,
          answers: [],
        },
      ],
    },
  ],
  ["an outcome wins over callbacks", "callbacksBuilder.nameCallback('Name'); action.goTo('true')", { outcome: "true" }],
  [
    "values of the state are what they are",
    `var attributes = nodeState.get("objectAttributes");
      action.goTo([nodeState.get("username") === "ann", nodeState.get("none") === null, attributes.password,
        nodeState.getObject("objectAttributes").mail, typeof sharedState].join());`,
    { outcome: "true,true,secret,ann@example.com,undefined" },
  ],
  [
    "cookies of the request",
    "action.goTo(requestCookies.get('theme') + requestCookies.theme + cookieName)",
    { outcome: "darkdarkiPlanetDirectoryPro" },
  ],
  [
    "libraries run once, and may use each other",
    `var sum = require("sum"); require("sum").count++;
      action.goTo([sum.add(1, 2), sum.count, require("twice")(3)].join());`,
    { outcome: "3,1,6" },
  ],
  [
    "what the node refuses is an error",
    "try { require('none') } catch (e) { action.goTo([e instanceof Error, e.message].join()) }",
    { outcome: "true,java.lang.IllegalStateException: refused" },
  ],
  [
    "managed users are the users of the realm",
    `var found = openidm.query("managed/alpha_user", {_queryFilter: '/userName eq "ann"'}, ["*"]).result;
      action.goTo([openidm.read("managed/alpha_user/ann").mail, openidm.read("managed/alpha_user/bob"), found.length,
        found[0].sn].join());`,
    { outcome: "ann@example.com,,1,Lee" },
  ],
  [
    "other managed objects are an error that names them",
    "try { openidm.action('external/email', 'send', {}) } catch (e) { action.goTo(e.message.match(/of (.*) is/)[1]) }",
    { outcome: "external/email" },
  ],
  [
    "changes of a user need store()",
    `var ann = idRepository.getIdentity("ann");
      ann.setAttribute("sn", ["Ray"]); ann.store(); ann.setAttribute("cn", ["x"]);
      action.goTo([ann.getAttributeValues("cn")[0], ann.exists(), idRepository.getIdentity("bob").exists()].join());`,
    { outcome: "x,true,false", identities: [{ universalId: "id=ann", attributes: { sn: ["Ray"] } }] },
  ],
];
