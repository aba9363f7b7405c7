// Decision scripts of the first generation, when the user has answered their callbacks.

import { decision } from "../../contexts/decision.js";
import { given } from "./given.js";

export const callbacks = [
  { callback: "TextOutputCallback", messageType: 0, answers: [] },
  { callback: "NameCallback", prompt: "Name", answers: ["ann"] },
  { callback: "PasswordCallback", prompt: "PIN", echoOn: false, answers: ["1234"] },
  { callback: "ChoiceCallback", prompt: "Which", choices: ["a", "b"], answers: [1] },
  { callback: "ConfirmationCallback", options: ["OK", "Cancel"], optionType: 2, answers: [1] },
  { callback: "HiddenValueCallback", id: "token", value: "", answers: ["x"] },
  { callback: "StringAttributeInputCallback", name: "sn", required: true, answers: ["Lee", false] },
  { callback: "BooleanAttributeInputCallback", name: "news", required: false, answers: [true, false] },
  { callback: "ValidatedPasswordCallback", prompt: "Password", answers: ["secret", true] },
  { callback: "KbaCreateCallback", prompt: "Pick", answers: ["Pet?", "Rex"] },
  { callback: "LanguageCallback", answers: ["en", "GB"] },
];

export const open = given(decision, { callbacks });

export default [
  [
    "answers by the order of the callbacks",
    `outcome = [callbacks.size(), callbacks.get(1).getName(), new java.lang.String(callbacks.get(2).getPassword()),
      callbacks.get(3).getSelectedIndexes()[0], callbacks[3].getChoices()[1], callbacks.get(4).getSelectedIndex(),
      callbacks.get(5).getValue(), callbacks.get(6).value, callbacks.get(7).getValue(),
      callbacks.get(9).getSelectedAnswer(), callbacks.get(10).getLocale()].join();`,
    { outcome: "11,ann,1234,1,b,2,x,Lee,true,Rex,en_GB" },
  ],
  [
    "a callback still has its prompt",
    "outcome = callbacks.get(1).getPrompt() + callbacks.get(1).prompt",
    { outcome: "NameName" },
  ],
];
