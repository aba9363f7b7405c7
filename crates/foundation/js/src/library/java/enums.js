// Java enums: one object a constant, which prints its name.

import { ArrayList } from "./collections.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { string } from "./strings.js";

export class Constant extends JavaObject {
  #name;

  constructor(name) {
    super();
    this.#name = name;
  }

  [Symbol.toPrimitive]() {
    return this.#name;
  }

  name() {
    return string(this.#name);
  }
}

/** Makes an enum: `GrantType.PASSWORD`, `GrantType.valueOf("PASSWORD")`, `GrantType.values()`. */
export function enumOf(className, names) {
  const Enum = class extends Constant {
    static className = className;
    static values = () => new ArrayList(names.map((name) => Enum[name]));
    static valueOf = (name) =>
      names.includes(String(name))
        ? Enum[name]
        : fail("java.lang.IllegalArgumentException", `No enum constant ${className}.${name}`);
  };
  for (const name of names) Enum[name] = new Enum(name);
  return Enum;
}
