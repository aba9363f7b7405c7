// `action`: how a node ends. Scripts of the first generation build one with the class `Action` and assign it; those of
// the next generation find one, and call its methods.

import { items, lambda } from "../java/elements.js";
import { URI } from "../java/net.js";
import { JavaObject } from "../java/object.js";
import { register } from "../java/classes.js";
import { Callback, SuspendedTextOutputCallback } from "./callbacks.js";

const API = "org.forgerock.openam.auth.node.api";

export class ActionBuilder extends JavaObject {
  static className = `${API}.Action$ActionBuilder`;

  #result = { sessionProperties: {} };

  /** Sets what the node is told: see `nodes/scripted.rs`. */
  static set(action, member, value) {
    action.#result[member] = value;
    return action;
  }

  static result(action) {
    return action.#result;
  }

  build() {
    return this;
  }

  putSessionProperty(name, value) {
    this.#result.sessionProperties[String(name)] = String(value);
    return this;
  }

  removeSessionProperty(name) {
    this.#result.sessionProperties[String(name)] = null;
    return this;
  }
}

const minutes = (given) => Math.max(Math.trunc(Number(given)), 0);

// Methods with one argument, and the kind of value that it is.
for (const [name, Type] of Object.entries({
  errorMessage: String,
  lockoutMessage: String,
  header: String,
  description: String,
  stage: String,
  identifiedUser: String,
  identifiedAgent: String,
  maxSessionTime: minutes,
  maxIdleTime: minutes,
})) {
  const value = function (given) {
    return ActionBuilder.set(this, name, given === null || given === undefined ? null : Type(given));
  };
  Object.defineProperty(ActionBuilder.prototype, `with${name.charAt(0).toUpperCase()}${name.slice(1)}`, { value });
}

/** The class `Action`, whose methods are called without an object. */
export class Action {
  static className = `${API}.Action`;

  static goTo = (outcome) => ActionBuilder.set(new ActionBuilder(), "outcome", String(outcome));

  /** Takes callbacks, or one list of them. */
  static send = (...given) => {
    const callbacks = given.length === 1 && !(given[0] instanceof Callback) ? [...items(given[0])] : given;
    return ActionBuilder.set(new ActionBuilder(), "callbacks", callbacks);
  };

  /** Takes a function that gets the link, and returns the callback to show. */
  static suspend = (handler) =>
    ActionBuilder.set(new ActionBuilder(), "suspend", (link) => lambda(handler)(new URI(link)));

  static [Symbol.hasInstance](value) {
    return value instanceof ActionBuilder;
  }
}

register(Action.className, Action);
register(ActionBuilder.className, ActionBuilder);

/** `action` of next-generation scripts. */
export class NextAction extends ActionBuilder {
  static className = "org.forgerock.openam.auth.nodes.script.ActionWrapper";

  goTo(outcome) {
    return ActionBuilder.set(this, "outcome", String(outcome));
  }

  /** Shows `message`, with the link in place of `{0}`. `deliver` gets the link, which is valid for `duration` minutes. */
  suspend(message, deliver, duration) {
    if (duration > 0) ActionBuilder.set(this, "suspendMinutes", minutes(duration));
    return ActionBuilder.set(this, "suspend", (link) => {
      if (deliver) lambda(deliver)(link);
      return SuspendedTextOutputCallback.info(String(message).split("{0}").join(link));
    });
  }
}
