// Java byte arrays: JavaScript arrays of numbers from -128 to 127, and text as UTF-8 in them.

/** Returns the UTF-8 bytes of a text. */
export function utf8(text) {
  const bytes = [];
  for (const character of text) {
    const code = character.codePointAt(0);
    if (code < 0x80) {
      bytes.push(code);
    } else if (code < 0x800) {
      bytes.push(0xc0 | (code >> 6), 0x80 | (code & 63));
    } else if (code < 0x10000) {
      // Half a surrogate pair has no encoding: a question mark, as in Java.
      if (code >= 0xd800 && code < 0xe000) bytes.push(0x3f);
      else bytes.push(0xe0 | (code >> 12), 0x80 | ((code >> 6) & 63), 0x80 | (code & 63));
    } else {
      bytes.push(0xf0 | (code >> 18), 0x80 | ((code >> 12) & 63), 0x80 | ((code >> 6) & 63), 0x80 | (code & 63));
    }
  }
  return bytes.map(signed);
}

/** Returns the text of UTF-8 bytes; what is not UTF-8 becomes U+FFFD. */
export function fromUtf8(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length;) {
    const first = bytes[i++] & 255;
    const more =
      first < 0x80
        ? 0
        : first >= 0xc2 && first < 0xe0
          ? 1
          : first >= 0xe0 && first < 0xf0
            ? 2
            : first >= 0xf0 && first < 0xf5
              ? 3
              : -1;
    let code = more === 0 ? first : first & (63 >> more);
    let read = 0;
    while (read < more && (bytes[i] & 0xc0) === 0x80) {
      code = (code << 6) | (bytes[i++] & 63);
      read++;
    }
    const valid =
      read === more &&
      !(more === 2 && (code < 0x800 || (code >= 0xd800 && code < 0xe000))) &&
      !(more === 3 && (code < 0x10000 || code > 0x10ffff));
    text += valid ? String.fromCodePoint(code) : "\ufffd";
  }
  return text;
}

/** Returns a byte as Java holds it. */
export function signed(byte) {
  return (byte << 24) >> 24;
}
