// Scripts that decide where a journey goes on, or ask the user something.
//
// | the script                                    | result                                                     |
// |-----------------------------------------------|------------------------------------------------------------|
// | assigns `outcome`                             | `outcome`                                                  |
// | assigns `action`, or calls it                 | `outcome` or `callbacks`, and what else the action says    |
// | uses `callbacksBuilder`, without an outcome   | `callbacks`                                                |
// | calls `suspend` of an action                  | `suspend` and one callback, whatever the outcome is        |
// | assigns `auditEntryDetail`                    | `audit`                                                    |
//
// After the user has answered, the script runs again, with the answers in `callbacks`.

import { ArrayList } from "../java/collections.js";
import { toJson } from "../java/convert.js";
import { fail } from "../java/exceptions.js";
import { text } from "../java/strings.js";
import { ActionBuilder, NextAction } from "./action.js";
import { Answers, Builder, Callback, answered } from "./callbacks.js";
import { journey } from "./journey.js";

/** Bounds callbacks, which may be whole pages. */
const LIMITS = { size: 256 * 1024 };

/** Link of a suspended journey in a test run, where there is no journey. */
const TEST_LINK = "https://test.invalid/UI/Login?suspendedId=test";

/** Globals that scripts assign. */
const results = ["outcome", "action", "auditEntryDetail"];

/** Makes the result of a run: `action` says how the node ends, if it does. */
function ended(input, action, callbacks, script, changes) {
  if (typeof action?.suspend === "function") {
    const shown = action.suspend(input.resumeUri ?? TEST_LINK);
    return ended(input, { ...action, outcome: undefined, suspend: true }, [shown], script, changes);
  }
  const outcome = action?.outcome ?? (callbacks.length > 0 ? undefined : text(script.outcome));
  if (outcome === undefined && callbacks.length === 0) {
    fail("org.forgerock.openam.auth.node.api.NodeProcessException", "Script must set 'outcome' to a string.");
  }
  const asked = outcome === undefined ? callbacks.map((callback) => toJson(Callback.describe(callback), LIMITS)) : [];
  return { ...action, outcome, callbacks: asked, audit: toJson(script.auditEntryDetail), ...changes() };
}

export const decision = {
  nextGeneration: false,
  open(input, host) {
    const { globals, changes } = journey(input, host, { nextGeneration: false, results });
    globals.callbacks = () => new ArrayList(answered(input.callbacks));
    globals.resumedFromSuspend = () => input.resumed === true;
    const result = (_, script) => {
      const action = script.action instanceof ActionBuilder ? ActionBuilder.result(script.action) : undefined;
      return ended(input, action, action?.callbacks ?? [], script, changes);
    };
    return { globals, result };
  },
};

export const decisionNext = {
  nextGeneration: true,
  open(input, host) {
    const { globals, changes } = journey(input, host, { nextGeneration: true, results });
    const [action, builder] = [new NextAction(), new Builder()];
    globals.action = () => action;
    globals.callbacksBuilder = () => builder;
    globals.callbacks = () => new Answers(answered(input.callbacks));
    globals.resumedFromSuspend = () => input.resumed === true;
    const result = (_, script) =>
      ended(input, ActionBuilder.result(action), Builder.callbacks(builder), script, changes);
    return { globals, result };
  },
};

/** Scripts of node types that administrators have designed: they find in `properties` what the node sets. */
export const designed = {
  nextGeneration: true,
  open(input, host) {
    const { globals, result } = decisionNext.open(input, host);
    return { globals: { ...globals, properties: () => input.properties }, result };
  },
};
