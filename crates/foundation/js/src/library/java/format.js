// `String.format` and `String.join`, as far as scripts use them.

import { fail } from "./exceptions.js";

const specifiers = () => /%(?:(\d+)\$)?([-0,+]*)(\d{1,4})?(?:\.(\d{1,2}))?([a-zA-Z%])/g;

const CONVERSIONS = {
  s: (value) => String(value),
  S: (value) => String(value).toUpperCase(),
  d: (value) => String(Math.trunc(value)),
  f: (value, precision = 6) => Number(value).toFixed(precision),
  x: (value) => Math.trunc(value).toString(16),
  X: (value) => Math.trunc(value).toString(16).toUpperCase(),
  b: (value) => String(value !== null && value !== undefined && String(value) !== "false"),
  c: (value) => String(value).charAt(0),
};

/** Formats like `java.lang.String.format`: `%s %d %f %x %b %c %n %%`, with width, precision, `-`, `0`, `+` and `,`. */
export function format(template, ...values) {
  let next = 0;
  return String(template).replace(specifiers(), (specifier, position, flags, width = 0, precision, type) => {
    if (type === "%") return "%";
    if (type === "n") return "\n";
    const convert = CONVERSIONS[type] ?? fail("java.util.UnknownFormatConversionException", `Conversion = '${type}'`);
    const index = position === undefined ? next++ : position - 1;
    if (index >= values.length) fail("java.util.MissingFormatArgumentException", `Format specifier '${specifier}'`);
    let text = convert(values[index], precision === undefined ? undefined : Number(precision));
    if (flags.includes(",")) text = text.replace(/^-?\d+/, (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ","));
    if (flags.includes("+") && values[index] >= 0) text = `+${text}`;
    if (flags.includes("-")) return text.padEnd(Number(width));
    if (!flags.includes("0")) return text.padStart(Number(width));
    const sign = /^[+-]/.test(text) ? text[0] : "";
    return sign + text.slice(sign.length).padStart(Number(width) - sign.length, "0");
  });
}
