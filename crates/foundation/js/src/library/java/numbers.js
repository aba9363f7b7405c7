// Boxed numbers and booleans: `java.lang.Integer.valueOf(1)`, `new java.lang.Long(2)`.
//
// Collections give them back as primitives. Rhino does not, and so a `Boolean.FALSE` from a map reads as true there.

import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";

export class Boxed extends JavaObject {
  #value;

  constructor(value) {
    super();
    this.#value = value;
  }

  /** Returns the primitive in a box, and undefined for everything else. */
  static open(value) {
    return typeof value === "object" && value !== null && #value in value ? value.#value : undefined;
  }

  [Symbol.toPrimitive](hint) {
    return hint === "string" ? String(this.#value) : this.#value;
  }

  valueOf() {
    return this.#value;
  }

  toJSON() {
    return this.#value;
  }

  equals(other) {
    return this.#value === (Boxed.open(other) ?? other);
  }

  compareTo(other) {
    return Math.sign(this.#value - other);
  }
}

/** Methods that turn a boxed number into a primitive. JavaScript numbers get them, too: see `builtins.js`. */
export const conversions = {
  intValue() {
    return Math.trunc(this);
  },
  longValue() {
    return Math.trunc(this);
  },
  doubleValue() {
    return Number(this);
  },
  floatValue() {
    return Number(this);
  },
};

export class JavaNumber extends Boxed {
  static className = "java.lang.Number";

  constructor(value) {
    super(new.target.parse(value));
  }

  static parse(value) {
    return Number(value);
  }

  static valueOf(value, radix) {
    return new this(this.parse(value, radix));
  }

  static toString(value) {
    return value === undefined ? `[JavaClass ${this.className}]` : String(value);
  }

  static compare(a, b) {
    return Math.sign(a - b);
  }
}

for (const [name, value] of Object.entries(conversions)) {
  Object.defineProperty(JavaNumber.prototype, name, { value, writable: true, configurable: true });
}

/** Reads a whole number between two bounds, as `Integer.parseInt` does: no blanks, no fraction. */
function parseWhole(value, radix, min, max) {
  if (typeof value === "number" && radix === 10) return Math.trunc(value);
  const text = String(value);
  const digits = "0123456789abcdefghijklmnopqrstuvwxyz".slice(0, radix);
  const number = parseInt(text, radix);
  if (!new RegExp(`^[+-]?[${digits}]+$`, "i").test(text) || number < min || number > max) {
    fail("java.lang.NumberFormatException", `For input string: "${text}"`);
  }
  return number;
}

export class Integer extends JavaNumber {
  static className = "java.lang.Integer";
  static MAX_VALUE = 2147483647;
  static MIN_VALUE = -2147483648;

  static parse(value, radix = 10) {
    return parseWhole(value, radix, this.MIN_VALUE, this.MAX_VALUE);
  }

  static parseInt(value, radix) {
    return Integer.parse(value, radix);
  }

  static toHexString(value) {
    return (value >>> 0).toString(16);
  }
}

export class Long extends JavaNumber {
  static className = "java.lang.Long";
  static MAX_VALUE = 2 ** 63;
  static MIN_VALUE = -(2 ** 63);

  static parse(value, radix = 10) {
    return parseWhole(value, radix, this.MIN_VALUE, this.MAX_VALUE);
  }

  static parseLong(value, radix) {
    return Long.parse(value, radix);
  }
}

export class Double extends JavaNumber {
  static className = "java.lang.Double";
  static MAX_VALUE = Number.MAX_VALUE;
  static MIN_VALUE = Number.MIN_VALUE;

  static parse(value) {
    const number = Number(value);
    if (String(value).trim() === "" || (Number.isNaN(number) && String(value) !== "NaN")) {
      fail("java.lang.NumberFormatException", `For input string: "${value}"`);
    }
    return number;
  }

  static parseDouble(value) {
    return Double.parse(value);
  }
}

export class JavaBoolean extends Boxed {
  static className = "java.lang.Boolean";
  static TRUE = true;
  static FALSE = false;

  constructor(value) {
    super(JavaBoolean.parseBoolean(value));
  }

  /** Returns a primitive: an object would be true in every condition. */
  static valueOf(value) {
    return JavaBoolean.parseBoolean(value);
  }

  static parseBoolean(value) {
    return String(value).toLowerCase() === "true";
  }

  static toString(value) {
    return value === undefined ? "[JavaClass java.lang.Boolean]" : String(value);
  }

  booleanValue() {
    return this.valueOf();
  }
}
