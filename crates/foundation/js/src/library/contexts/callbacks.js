// Callbacks: what a step of a journey shows and asks. Scripts make them, and read the answers from them.
//
// | a callback      | is                                                                                            |
// |-----------------|-----------------------------------------------------------------------------------------------|
// | for the node    | `{callback: "NameCallback", prompt, …, answers}`: the name of the class, then its members     |
// | for scripts     | an object with getters for the members (`getPrompt()`, `prompt`) and for the answers          |
//
// The node decides what clients get to see, and how long a text may be.

import { ArrayList } from "../java/collections.js";
import { toJava, toJson } from "../java/convert.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";
import { register, simpleName } from "../java/classes.js";
import { string } from "../java/strings.js";

const SECURITY = "javax.security.auth.callback";
const CALLBACKS = "com.sun.identity.authentication.callbacks";
const SPI = "com.sun.identity.authentication.spi";
const OPENAM = "org.forgerock.openam.authentication.callbacks";

/** Marks the arguments of a callback that comes back with its answers. */
const ANSWERED = Symbol("answered");

const capital = (name) => name.charAt(0).toUpperCase() + name.slice(1);

export class Callback extends JavaObject {
  static className = `${SECURITY}.Callback`;

  /** Names of the constructors' parameters, a text for each number of them. */
  static parameters = [""];

  #members = {};
  #answers = [];

  constructor(...given) {
    super();
    if (given[0] === ANSWERED) {
      const { callback, answers, ...members } = given[1];
      this.#members = members;
      this.#answers = answers;
      return;
    }
    const all = this.constructor.parameters.map((names) => names.split(" ").filter(Boolean));
    const names = all.find((names) => names.length === given.length);
    if (!names)
      fail("java.lang.NoSuchMethodException", `${this.constructor.className} takes no ${given.length} arguments`);
    names.forEach((name, index) => (this.#members[name] = given[index]));
  }

  /** Returns what the node is told. */
  static describe(callback) {
    const name = simpleName(callback.constructor.className);
    return { callback: name, ...callback.shown(callback.#members), answers: callback.#answers };
  }

  /** Returns the members as clients see them. */
  shown(members) {
    return members;
  }

  static member(callback, name) {
    return callback.#members[name];
  }

  /** Returns an answer: texts as JavaScript has them. */
  static answer(callback, index = 0) {
    return callback.#answers[index] ?? null;
  }

  /** Sets what the input has at first. */
  static prefill(callback, index, value) {
    callback.#answers[index] = toJson(value);
  }

  /** Returns what next-generation scripts get as the answer. */
  answered() {
    return toJava(Callback.answer(this));
  }
}

/** Declares a class: `answers` are the names under which scripts read and set the values of its inputs. */
function callback(packageName, name, parameters, answers = []) {
  const Class = class extends Callback {
    static className = `${packageName}.${name}`;
    static parameters = parameters;
  };
  const add = (name, value) =>
    Object.defineProperty(Class.prototype, name, { value, configurable: true, writable: true });
  for (const member of new Set(parameters.join(" ").split(" ").filter(Boolean))) {
    const get = function () {
      return toJava(Callback.member(this, member) ?? null);
    };
    add(`get${capital(member)}`, get);
    add(`is${capital(member)}`, get);
  }
  answers.forEach((answer, index) => {
    add(`get${capital(answer)}`, function () {
      return toJava(Callback.answer(this, index));
    });
    add(`set${capital(answer)}`, function (value) {
      Callback.prefill(this, index, value);
    });
  });
  return Class;
}

export const NameCallback = callback(SECURITY, "NameCallback", ["prompt", "prompt defaultName"], ["name"]);

export class PasswordCallback extends callback(SECURITY, "PasswordCallback", ["prompt echoOn"]) {
  /** Returns characters, as in Java: scripts write `new java.lang.String(callback.getPassword())`. */
  getPassword() {
    return [...(Callback.answer(this) ?? "")];
  }

  setPassword() {}

  clearPassword() {}
}

const choice = ["prompt choices defaultChoice multipleSelectionsAllowed"];

export class ChoiceCallback extends callback(SECURITY, "ChoiceCallback", choice) {
  getSelectedIndexes() {
    return [Callback.answer(this) ?? 0];
  }

  setSelectedIndex(index) {
    Callback.prefill(this, 0, index);
  }

  setSelectedIndexes(indexes) {
    Callback.prefill(this, 0, indexes[0]);
  }

  allowMultipleSelections() {
    return this.isMultipleSelectionsAllowed();
  }

  answered() {
    return this.getSelectedIndexes();
  }
}

const confirmation = ["messageType options defaultOption", "prompt messageType options defaultOption"];

/** Options of a confirmation by their type: texts, and the constants that stand for them. */
const OPTION_TYPES = [
  { options: ["Yes", "No"], constants: [0, 1] },
  { options: ["Yes", "No", "Cancel"], constants: [0, 1, 2] },
  { options: ["OK", "Cancel"], constants: [3, 2] },
];

export class ConfirmationCallback extends callback(SECURITY, "ConfirmationCallback", confirmation) {
  static INFORMATION = 0;
  static WARNING = 1;
  static ERROR = 2;
  static UNSPECIFIED_OPTION = -1;
  static YES_NO_OPTION = 0;
  static YES_NO_CANCEL_OPTION = 1;
  static OK_CANCEL_OPTION = 2;
  static YES = 0;
  static NO = 1;
  static CANCEL = 2;
  static OK = 3;

  #type() {
    return OPTION_TYPES[Callback.member(this, "optionType") ?? Callback.member(this, "options")];
  }

  /** Clients get texts in any case, and answer with the number of one. */
  shown(members) {
    const type = this.#type();
    if (!type) return members;
    const defaultOption = Math.max(type.constants.indexOf(members.defaultOption), 0);
    return { ...members, optionType: members.options, options: type.options, defaultOption };
  }

  getOptionType() {
    return this.#type() ? OPTION_TYPES.indexOf(this.#type()) : -1;
  }

  getSelectedIndex() {
    const index = Callback.answer(this) ?? 0;
    return this.#type()?.constants[index] ?? index;
  }

  setSelectedIndex(index) {
    Callback.prefill(this, 0, index);
  }

  answered() {
    return this.getSelectedIndex();
  }
}

export const TextInputCallback = callback(SECURITY, "TextInputCallback", ["prompt", "prompt defaultText"], ["text"]);

export class TextOutputCallback extends callback(SECURITY, "TextOutputCallback", ["messageType message"]) {
  static INFORMATION = 0;
  static WARNING = 1;
  static ERROR = 2;
}

export class LanguageCallback extends callback(SECURITY, "LanguageCallback", ["", "language country"]) {
  /** Returns the locale as Java writes it, for example `en_GB`. */
  getLocale() {
    return string([Callback.answer(this, 0), Callback.answer(this, 1)].filter(Boolean).join("_"));
  }

  answered() {
    return this.getLocale();
  }
}

export const HiddenValueCallback = callback(CALLBACKS, "HiddenValueCallback", ["id", "id value"], ["value"]);
export const ScriptTextOutputCallback = callback(CALLBACKS, "ScriptTextOutputCallback", ["message"]);
export const MetadataCallback = callback(SPI, "MetadataCallback", ["outputValue"]);
export const SuspendedTextOutputCallback = callback(
  "org.forgerock.openam.auth.node.api",
  "SuspendedTextOutputCallback",
  ["messageType message"],
);
["info", "warning", "error"].forEach((name, type) => {
  SuspendedTextOutputCallback[name] = (message) => new SuspendedTextOutputCallback(type, message);
});

const redirect = [
  "redirectUrl redirectData method",
  "redirectUrl redirectData method trackingCookie",
  "redirectUrl redirectData method statusParameter redirectBackUrlCookie",
  "redirectUrl redirectData method statusParameter redirectBackUrlCookie trackingCookie",
];

export class RedirectCallback extends callback(SPI, "RedirectCallback", redirect) {
  #tracked = false;

  setTrackingCookie(tracked) {
    this.#tracked = Boolean(tracked);
  }

  shown(members) {
    return { ...members, trackingCookie: this.#tracked || Boolean(members.trackingCookie) };
  }
}

export const PollingWaitCallback = callback(OPENAM, "PollingWaitCallback", ["waitTime message"]);

const attribute = [
  "name prompt value required",
  "name prompt value required failedPolicies",
  "name prompt value required policies validateOnly",
  "name prompt value required policies validateOnly failedPolicies",
];
const value = ["value"];

export const StringAttributeInputCallback = callback(OPENAM, "StringAttributeInputCallback", attribute, value);
export const NumberAttributeInputCallback = callback(OPENAM, "NumberAttributeInputCallback", attribute, value);
export const BooleanAttributeInputCallback = callback(OPENAM, "BooleanAttributeInputCallback", attribute, value);

/** Declares a class whose answer says, too, whether it is only to be checked. */
function validated(name, parameters, answer) {
  return class extends callback(OPENAM, name, parameters, [answer]) {
    validateOnly() {
      return Callback.answer(this, 1) === true;
    }

    answered() {
      return toJava({ value: Callback.answer(this), validateOnly: this.validateOnly() });
    }
  };
}

const username = ["prompt policies validateOnly", "prompt policies validateOnly failedPolicies"];
const password = ["prompt echoOn policies validateOnly", "prompt echoOn policies validateOnly failedPolicies"];

export const ValidatedUsernameCallback = validated("ValidatedUsernameCallback", username, "username");

export class ValidatedPasswordCallback extends validated("ValidatedPasswordCallback", password, "value") {
  getPassword() {
    return [...(Callback.answer(this) ?? "")];
  }
}

const kba = ["prompt predefinedQuestions allowUserDefinedQuestions"];
const question = ["selectedQuestion", "selectedAnswer"];

export class KbaCreateCallback extends callback(OPENAM, "KbaCreateCallback", kba, question) {
  answered() {
    return toJava({ selectedQuestion: Callback.answer(this, 0), selectedAnswer: Callback.answer(this, 1) });
  }
}

const terms = ["version terms createDate"];

export const TermsAndConditionsCallback = callback(OPENAM, "TermsAndConditionsCallback", terms, ["accept"]);
export const SelectIdPCallback = callback(OPENAM, "SelectIdPCallback", ["providers"], ["provider"]);
export const DeviceProfileCallback = callback(OPENAM, "DeviceProfileCallback", ["metadata location message"], value);

const idp = "provider clientId redirectUri scope nonce request requestUri acrValues requestNativeAppForUserInfo";

export class IdPCallback extends callback(OPENAM, "IdPCallback", [idp, `${idp} givenToken givenTokenType`]) {
  getToken() {
    return toJava(Callback.answer(this, 0));
  }

  getTokenType() {
    return toJava(Callback.answer(this, 1));
  }

  answered() {
    return toJava({ provider: this.getProvider(), token: this.getToken(), tokenType: this.getTokenType() });
  }
}

const consent = ["config message isRequired", "name displayName icon accessLevel titles message isRequired"];

export class ConsentMappingCallback extends callback(OPENAM, "ConsentMappingCallback", consent, value) {
  shown({ config, ...members }) {
    return { ...toJson(config ?? {}), ...members };
  }
}

/** All classes whose callbacks scripts may make. */
export const CLASSES = [
  BooleanAttributeInputCallback,
  ChoiceCallback,
  ConfirmationCallback,
  ConsentMappingCallback,
  DeviceProfileCallback,
  HiddenValueCallback,
  IdPCallback,
  KbaCreateCallback,
  LanguageCallback,
  MetadataCallback,
  NameCallback,
  NumberAttributeInputCallback,
  PasswordCallback,
  PollingWaitCallback,
  RedirectCallback,
  ScriptTextOutputCallback,
  SelectIdPCallback,
  StringAttributeInputCallback,
  SuspendedTextOutputCallback,
  TermsAndConditionsCallback,
  TextInputCallback,
  TextOutputCallback,
  ValidatedPasswordCallback,
  ValidatedUsernameCallback,
];

for (const Class of CLASSES) register(Class.className, Class);

/** Returns the callbacks of the last step, with their answers. */
export function answered(callbacks) {
  const byName = Object.fromEntries(CLASSES.map((Class) => [simpleName(Class.className), Class]));
  return callbacks.map((given) => new byName[given.callback](ANSWERED, given));
}

/** `callbacks` of next-generation scripts: the answers, by kind of callback. */
export class Answers extends JavaObject {
  static className = "org.forgerock.openam.auth.nodes.script.ScriptedCallbacksWrapper";

  #callbacks;

  constructor(callbacks) {
    super();
    this.#callbacks = callbacks;
  }

  static of(answers, Class) {
    return answers.#callbacks.filter((callback) => callback instanceof Class);
  }

  isEmpty() {
    return this.#callbacks.length === 0;
  }

  /** Returns the values by the ids of their callbacks. */
  getHiddenValueCallbacks() {
    const hidden = Answers.of(this, HiddenValueCallback);
    return toJava(Object.fromEntries(hidden.map((callback) => [String(callback.getId()), callback.getValue()])));
  }
}

/** `callbacksBuilder` of next-generation scripts: what it makes is sent when the script ends without an outcome. */
export class Builder extends JavaObject {
  static className = "org.forgerock.openam.auth.nodes.script.ScriptedCallbacksBuilder";

  #callbacks = [];

  static add(builder, callback) {
    builder.#callbacks.push(callback);
  }

  static callbacks(builder) {
    return builder.#callbacks;
  }
}

for (const Class of CLASSES) {
  const name = simpleName(Class.className);
  const define = (Owner, name, value) => {
    if (!Object.hasOwn(Owner.prototype, name)) Object.defineProperty(Owner.prototype, name, { value });
  };
  define(Builder, name.charAt(0).toLowerCase() + name.slice(1), function (...given) {
    Builder.add(this, new Class(...given));
  });
  define(Answers, `get${name === "IdPCallback" ? "IdpCallback" : name}s`, function () {
    return new ArrayList(Answers.of(this, Class).map((callback) => callback.answered()));
  });
}
