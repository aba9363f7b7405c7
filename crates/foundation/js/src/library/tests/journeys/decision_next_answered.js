// Decision scripts of the next generation, when the user has answered their callbacks.

import { decisionNext } from "../../contexts/decision.js";
import { callbacks } from "./decision_answered.js";
import { given } from "./given.js";

export const nextGeneration = true;
export const open = given(decisionNext, { callbacks });

export default [
  [
    "answers by the kind of callback",
    `action.goTo([callbacks.isEmpty(), callbacks.getNameCallbacks().get(0), callbacks.getPasswordCallbacks()[0],
      callbacks.getChoiceCallbacks().get(0)[0], callbacks.getConfirmationCallbacks().get(0),
      callbacks.getHiddenValueCallbacks().get("token"), callbacks.getStringAttributeInputCallbacks().get(0),
      callbacks.getValidatedPasswordCallbacks().get(0).value, callbacks.getKbaCreateCallbacks()[0].selectedQuestion,
      callbacks.getLanguageCallbacks()[0], callbacks.getTextInputCallbacks().length].join());`,
    { outcome: "false,ann,1234,1,2,x,Lee,secret,Pet?,en_GB,0" },
  ],
];
