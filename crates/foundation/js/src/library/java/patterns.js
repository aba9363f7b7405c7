// Regular expressions and replacements in the spelling of Java, for the methods of Java strings that take them.

const quotations = () => /\\Q([^]*?)(?:\\E|$)/g;
const FLAGS = /^\(\?([ims]+)\)/;
const CLASSES = { Alpha: "a-zA-Z", Digit: "0-9", Alnum: "a-zA-Z0-9", Upper: "A-Z", Lower: "a-z", Space: "\\s" };

/** Returns the pattern that this Java expression means, between `before` and `after`. */
export function pattern(regex, before = "", after = "", flags = "") {
  let source = String(regex).replace(quotations(), (_, text) => text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&"));
  const leading = FLAGS.exec(source);
  if (leading) source = source.slice(leading[0].length);
  source = source
    .replace(/\\p\{(Alpha|Digit|Alnum|Upper|Lower|Space)\}/g, (_, name) => `[${CLASSES[name]}]`)
    .replace(/\\A/g, "^")
    .replace(/\\[zZ]/g, "$");
  return new RegExp(before + source + after, flags + (leading ? leading[1] : ""));
}

/** Returns the function that puts groups into a Java replacement: `$1` is a group, `\$` is a dollar sign. */
export function replacement(by) {
  return (match, ...groups) =>
    String(by).replace(
      /\\([^])|\$(\d)/g,
      (_, literal, group) => literal ?? (group === "0" ? match : (groups[group - 1] ?? "")),
    );
}
