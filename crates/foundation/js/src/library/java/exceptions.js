// Java exceptions: objects that scripts throw and catch, and errors as Rhino makes them when a Java method throws.
//
// | in a script                             | what `catch (e)` gets                                            |
// |-----------------------------------------|------------------------------------------------------------------|
// | `throw new InvalidScopeException("no")` | the exception: `e.getMessage()`, `String(e)` has the class name  |
// | a method of the library fails           | an `Error`: `e.message`, and the exception as `e.javaException`  |

import { JavaObject } from "./object.js";
import { error } from "./realm.js";
import { string, text } from "./strings.js";


export class Throwable extends JavaObject {
  static className = "java.lang.Throwable";

  #className;
  #message;
  #cause;

  constructor(message = null, cause = null) {
    super();
    // A single argument may be the cause, whose text is the message then.
    this.#cause = Throwable.is(message) ? message : cause;
    this.#message = message === null ? null : String(message);
    this.#className = this.constructor.className;
  }

  static is(value) {
    return typeof value === "object" && value !== null && #message in value;
  }

  /** Makes the exception of a class that scripts cannot construct. */
  static named(className, message) {
    const exception = new Exception(message);
    exception.#className = className;
    return exception;
  }

  static classNameOf(exception) {
    return exception.#className;
  }

  [Symbol.toPrimitive]() {
    return this.#message === null ? this.#className : `${this.#className}: ${this.#message}`;
  }

  getMessage() {
    return this.#message === null ? null : string(this.#message);
  }

  getLocalizedMessage() {
    return this.getMessage();
  }

  getCause() {
    return this.#cause;
  }

  getStackTrace() {
    return [];
  }

  printStackTrace() {}
}

export class Exception extends Throwable {
  static className = "java.lang.Exception";
}

export class RuntimeException extends Exception {
  static className = "java.lang.RuntimeException";
}

/** Declares an exception class, for instance `exceptionClass("java.io.IOException")`. */
export function exceptionClass(className, Parent = Exception) {
  return class extends Parent {
    static className = className;
  };
}

const UNCHECKED = ["IllegalArgument", "IllegalState", "NullPointer", "UnsupportedOperation", "NumberFormat"];

/** Other exceptions of the Java library that scripts throw. */
export const others = [
  ...UNCHECKED.map((name) => exceptionClass(`java.lang.${name}Exception`, RuntimeException)),
  exceptionClass("java.io.IOException"),
];

/** Returns the Java class of something that a script has thrown, and undefined when it is no Java exception. */
export function className(thrown) {
  const exception = Throwable.is(thrown) ? thrown : thrown?.javaException;
  return Throwable.is(exception) ? Throwable.classNameOf(exception) : undefined;
}

/** Returns the message of a Java exception that a script has thrown, and undefined when it is none. */
export function exceptionMessage(thrown) {
  const exception = Throwable.is(thrown) ? thrown : thrown?.javaException;
  return Throwable.is(exception) ? (text(exception.getMessage()) ?? "") : undefined;
}

/**
 * Throws what a script sees when a Java method throws this exception.
 * @type {(className: string, message?: string | null) => never}
 */
export function fail(className, message = null) {
  const javaException = Throwable.named(className, message);
  throw error("JavaException", String(javaException), { javaException, rhinoException: javaException });
}
