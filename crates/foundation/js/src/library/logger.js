// The `logger` of scripts, over a function of the host that writes one line: `log(level, text)`.
//
// Formatting is that of SLF4J: every `{}` takes the next argument, `\{}` stays `{}`, arguments without a `{}` are
// dropped, and an exception at the end is written after the message.

import { Throwable } from "./java/exceptions.js";
import { JavaObject } from "./java/object.js";

/** Characters that a message may have; the rest is cut off. */
const LONGEST = 8192;

const placeholders = () => /(\\*)\{\}/g;

/** Formats a message with its arguments. */
export function format(message, given) {
  const values = [...given];
  const exception = Throwable.is(values[values.length - 1]) ? values.pop() : undefined;
  let next = 0;
  const text = String(message).replace(placeholders(), (placeholder, backslashes) => {
    // One backslash keeps the braces; two are one backslash in front of the argument.
    if (backslashes.length % 2 === 1) return `${backslashes.slice(1)}{}`;
    return next < values.length ? backslashes.slice(backslashes.length / 2) + shown(values[next++]) : placeholder;
  });
  return oneLine(exception ? `${text}: ${exception}` : text);
}

/** Prints arrays as Java does. */
function shown(value) {
  return Array.isArray(value) ? `[${value.map(shown).join(", ")}]` : String(value);
}

/** Spells control characters and line ends out, so that a message cannot pass for several lines. */
function oneLine(text) {
  const escape = (character) => JSON.stringify(character).slice(1, -1);
  const cut = text.length > LONGEST ? `${text.slice(0, LONGEST)}…` : text;
  return cut.replace(/[\u0000-\u001f]/g, escape).replace(/[\u007f-\u009f\u2028\u2029]/g, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });
}

export class Logger extends JavaObject {
  static className = "org.forgerock.openam.scripting.logging.ScriptedLoggerWrapper";

  #log;
  #enabled;
  #name;

  constructor(log, enabled, name) {
    super();
    this.#log = log;
    this.#enabled = enabled;
    this.#name = name;
  }

  #write(level, message, given) {
    if (this.#enabled(level)) this.#log(level, format(message, given));
  }

  getName() {
    return this.#name;
  }

  trace(message, ...given) {
    this.#write("trace", message, given);
  }

  debug(message, ...given) {
    this.#write("debug", message, given);
  }

  info(message, ...given) {
    this.#write("info", message, given);
  }

  warn(message, ...given) {
    this.#write("warn", message, given);
  }

  error(message, ...given) {
    this.#write("error", message, given);
  }

  isTraceEnabled() {
    return this.#enabled("trace");
  }

  isDebugEnabled() {
    return this.#enabled("debug");
  }

  isInfoEnabled() {
    return this.#enabled("info");
  }

  isWarnEnabled() {
    return this.#enabled("warn");
  }

  isErrorEnabled() {
    return this.#enabled("error");
  }

  // The names of the first generation.

  message(message, ...given) {
    this.#write("debug", message, given);
  }

  warning(message, ...given) {
    this.#write("warn", message, given);
  }

  messageEnabled() {
    return this.#enabled("debug");
  }

  warningEnabled() {
    return this.#enabled("warn");
  }

  errorEnabled() {
    return this.#enabled("error");
  }
}

/** Makes a logger for scripts of both generations; `enabled(level)` says whether a level is written at all. */
export function logger(log, { enabled = () => true, name = "scripts" } = {}) {
  return new Logger(log, enabled, name);
}
