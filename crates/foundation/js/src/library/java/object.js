// The class that all Java objects of this library extend, besides strings and lists.
//
// A class for scripts keeps its data in private fields, returns texts through `string`, and has getters and setters in
// Java's names: scripts get the properties from them. Module-level objects must not change once the library is frozen.

import { beans } from "./beans.js";
import { hashCode, string } from "./strings.js";

export class JavaObject {
  static className = "java.lang.Object";

  /** Returns the text of the object; classes that print something else replace this, and `toString` follows. */
  [Symbol.toPrimitive]() {
    return this.constructor.className;
  }

  toString() {
    return string(this[Symbol.toPrimitive]("string"));
  }

  /** Returns what JSON has of the object: its text, unless a class says more. */
  toJSON() {
    return this[Symbol.toPrimitive]("string");
  }

  equals(other) {
    return this === other;
  }

  hashCode() {
    return hashCode(this[Symbol.toPrimitive]("string"));
  }
}

Object.setPrototypeOf(JavaObject.prototype, beans);
