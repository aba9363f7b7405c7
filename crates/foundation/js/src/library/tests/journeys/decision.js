// Decision scripts of the first generation, when a journey comes to their node.

import { decision } from "../../contexts/decision.js";
import { given } from "./given.js";

export const open = given(decision);

const fr = `var fr = JavaImporter(org.forgerock.openam.auth.node.api.Action, javax.security.auth.callback,
  com.sun.identity.authentication.callbacks, com.sun.identity.authentication.spi,
  org.forgerock.openam.authentication.callbacks); `;

/** Names the changes of a key: `what` are the other members. */
const change = (key, what, transient = false, declared = true) => ({ key, transient, declared, ...what });

export default [
  ["an outcome", "outcome = sharedState.get('username') == 'ann' ? 'true' : 'false';", { outcome: "true" }],
  ["an outcome of a strict function", "(function () { 'use strict'; outcome = 'true'; })()", { outcome: "true" }],
  ["a Java string is an outcome", "outcome = sharedState.get('username')", { outcome: "ann" }],
  [
    "an action wins over the outcome",
    `${fr} outcome = "a"; action = fr.Action.goTo("b").putSessionProperty("k", 1).removeSessionProperty("l")
      .withErrorMessage("no").build();`,
    { outcome: "b", sessionProperties: { k: "1", l: null }, errorMessage: "no" },
  ],
  [
    "what a script puts into the state, and takes out of it",
    `outcome = "true"; sharedState.put("n", 2); sharedState.put("new", {a: [1]}); sharedState.remove("username");
      transientState.put("password", "other");`,
    {
      outcome: "true",
      state: [
        change("n", { value: 2 }),
        change("new", { value: { a: [1] } }),
        change("username", { removed: true }),
        change("password", { value: "other" }, true),
      ],
    },
  ],
  [
    "changes within an object count",
    "outcome = 'true'; sharedState.get('objectAttributes').put('sn', 'Lee');",
    { outcome: "true", state: [change("objectAttributes", { value: { mail: "ann@example.com", sn: "Lee" } })] },
  ],
  [
    "nodeState finds transient values first, and merges objects",
    `outcome = [nodeState.get("password").asString(), nodeState.get("n").asInteger(), nodeState.get("none"),
      nodeState.getObject("objectAttributes").keys().size(), nodeState.isDefined("none")].join();`,
    { outcome: "secret,1,,2,false" },
  ],
  [
    "nodeState writes beyond the declared outputs",
    `outcome = "true"; nodeState.putShared("a", 1).putTransient("b", "c").mergeShared({objectAttributes: {sn: "Lee"}});
      nodeState.remove("n");`,
    {
      outcome: "true",
      state: [
        change("objectAttributes", { value: { mail: "ann@example.com", sn: "Lee" } }, false, false),
        change("a", { value: 1 }, false, false),
        change("n", { removed: true }, false, false),
        change("b", { value: "c" }, true, false),
      ],
    },
  ],
  [
    "callbacks with a title",
    `${fr} if (callbacks.isEmpty()) {
      var name = new fr.NameCallback("Name", "ann");
      action = fr.Action.send(name, fr.PasswordCallback("PIN", false)).withHeader("Sign in").withStage("pin").build();
    }`,
    {
      header: "Sign in",
      stage: "pin",
      callbacks: [
        { callback: "NameCallback", prompt: "Name", defaultName: "ann", answers: [] },
        { callback: "PasswordCallback", prompt: "PIN", echoOn: false, answers: [] },
      ],
    },
  ],
  [
    "a list of callbacks, and what their inputs have at first",
    `${fr} var choice = new fr.ChoiceCallback("Which", ["a", "b"], 0, false); choice.setSelectedIndex(1);
      var list = new java.util.ArrayList(); list.add(choice);
      var types = fr.ConfirmationCallback;
      list.add(new fr.ConfirmationCallback(types.INFORMATION, types.YES_NO_OPTION, types.NO));
      action = fr.Action.send(list).build();`,
    {
      callbacks: [
        {
          callback: "ChoiceCallback",
          prompt: "Which",
          choices: ["a", "b"],
          defaultChoice: 0,
          multipleSelectionsAllowed: false,
          answers: [1],
        },
        {
          callback: "ConfirmationCallback",
          messageType: 0,
          options: ["Yes", "No"],
          optionType: 0,
          defaultOption: 1,
          answers: [],
        },
      ],
    },
  ],
  [
    "the request and the session",
    `outcome = [requestHeaders.get("user-agent").get(0), requestHeaders.get("x"),
      requestParameters.service[0], existingSession.get("UserToken"), realm, scriptName,
      typeof requestCookies].join();`,
    { outcome: "Firefox,,Login,ann,/alpha,Decide,undefined" },
  ],
  [
    "attributes of users",
    `outcome = [idRepository.getAttribute("ann", "Mail").iterator().next(),
      idRepository.getAttribute("bob", "mail").size(),
      idRepository.getAttribute("ann", "none").isEmpty()].join();`,
    { outcome: "ann@example.com,0,true" },
  ],
  [
    "changes of a user are seen at once",
    `idRepository.setAttribute("ann", "sn", ["Ray"]); idRepository.addAttribute("ann", "mail", "a@example.com");
      outcome = String(idRepository.getAttribute("ann", "SN").toArray()[0]);`,
    {
      outcome: "Ray",
      identities: [{ universalId: "id=ann", attributes: { sn: ["Ray"], mail: ["ann@example.com", "a@example.com"] } }],
    },
  ],
  [
    "users by AM's own classes",
    `var nodes = org.forgerock.openam.auth.nodes, provider = nodes.InjectorHolder.getInstance(nodes.IdentityProvider);
      outcome = [provider.getIdentity("ann", realm).getAttribute("sn").iterator().next(),
        com.sun.identity.idm.IdUtils.getIdentity("bob", realm)].join();`,
    { outcome: "Lee," },
  ],
  ["what goes into the audit", "outcome = 'true'; auditEntryDetail = {a: 1}", { outcome: "true", audit: { a: 1 } }],
];
