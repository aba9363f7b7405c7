// `java.text.SimpleDateFormat`, in UTC and English.

import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { string } from "./strings.js";

const DAYS = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];
const MONTHS = [
  ...["January", "February", "March", "April", "May", "June"],
  ...["July", "August", "September", "October", "November", "December"],
];

/** A quoted text, two quotes, or the same letter several times. */
const fields = () => /'([^']+)'|''|([a-zA-Z])\2*/g;

const padded = (number, width) => String(number).padStart(width, "0");
const named = (names, index, width) => (width > 3 ? names[index] : names[index].slice(0, 3));

/** What the letters stand for: a date and the number of letters make the text. */
const FIELDS = {
  y: (date, width) => (width === 2 ? padded(date.getUTCFullYear() % 100, 2) : padded(date.getUTCFullYear(), width)),
  M: (date, width) => (width < 3 ? padded(date.getUTCMonth() + 1, width) : named(MONTHS, date.getUTCMonth(), width)),
  d: (date, width) => padded(date.getUTCDate(), width),
  E: (date, width) => named(DAYS, date.getUTCDay(), width),
  H: (date, width) => padded(date.getUTCHours(), width),
  h: (date, width) => padded(date.getUTCHours() % 12 || 12, width),
  a: (date) => (date.getUTCHours() < 12 ? "AM" : "PM"),
  m: (date, width) => padded(date.getUTCMinutes(), width),
  s: (date, width) => padded(date.getUTCSeconds(), width),
  S: (date, width) => padded(date.getUTCMilliseconds(), width),
  Z: () => "+0000",
  X: () => "Z",
  z: () => "UTC",
};

export class SimpleDateFormat extends JavaObject {
  static className = "java.text.SimpleDateFormat";

  #pattern;

  constructor(pattern) {
    super();
    this.#pattern = String(pattern);
  }

  setTimeZone() {}

  /** Formats a date of Java or of JavaScript. */
  format(given) {
    const date = new Date(Number(given));
    const formatted = this.#pattern.replace(fields(), (field, quoted, letter) => {
      if (letter === undefined) return quoted ?? "'";
      const write =
        FIELDS[letter] ?? fail("java.lang.IllegalArgumentException", `Illegal pattern character '${letter}'`);
      return write(date, field.length);
    });
    return string(formatted);
  }
}
