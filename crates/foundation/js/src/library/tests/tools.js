// The logger, and the utilities of next-generation scripts.
//
// `globals` makes what these scripts find besides Java's packages.

import { logger } from "../logger.js";
import { utils } from "../utils.js";

export const globals = () => {
  const lines = [];
  return {
    logger: logger((level, text) => lines.push(`${level}: ${text}`)),
    lines: () => lines.join("|"),
    utils: utils(),
  };
};

export default [
  [
    "levels of the first generation",
    "logger.error('a'); logger.warning('b'); logger.message('c'); lines()",
    "error: a|warn: b|debug: c",
  ],
  [
    "levels of the next generation",
    "logger.trace('a'); logger.debug('b'); logger.info('c'); logger.warn('d'); lines()",
    "trace: a|debug: b|info: c|warn: d",
  ],
  ["braces take arguments", "logger.error('{} and {}', 1, 'b'); lines()", "error: 1 and b"],
  [
    "missing arguments leave braces, others are dropped",
    "logger.error('{} {}', 1); logger.error('{}', 1, 2); lines()",
    "error: 1 {}|error: 1",
  ],
  ["a backslash keeps braces", "logger.error('\\\\{} {} \\\\\\\\{}', 1, 2); lines()", "error: {} 1 \\2"],
  [
    "an exception follows the message",
    "logger.error('a {}', 1, new java.lang.Exception('b')); lines()",
    "error: a 1: java.lang.Exception: b",
  ],
  [
    "a message stays one line",
    "logger.error('a\\nerror: b\\u001b[0m\\u2028'); lines()",
    "error: a\\nerror: b\\u001b[0m\\u2028",
  ],
  ["a long message is cut", "logger.error(Array(10000).join('x')); lines().length < 8300", true],
  ["levels can be asked for", "[logger.errorEnabled(), logger.isDebugEnabled()]", [true, true]],
  [
    "Base64 of text",
    "[utils.base64.encode('héllo ✓'), utils.base64.decode('aMOpbGxvIOKckw==')]",
    ["aMOpbGxvIOKckw==", "héllo ✓"],
  ],
  [
    "Base64 for URLs",
    "[utils.base64url.encode('ûÿ'), utils.base64url.decode('w7vDvw'), utils.base64url.decode('%%')]",
    ["w7vDvw", "ûÿ", null],
  ],
  ["Base64 of bytes", "utils.base64.encode(utils.base64.decodeToBytes('AP8='))", "AP8="],
  [
    "what is no Base64 fails",
    "try { utils.base64.decode('%%'); } catch (e) { e.message; }",
    "java.lang.IllegalArgumentException: Illegal base64 character",
  ],
  ["bytes and text", "var b = utils.types.stringToBytes('é'); [b, utils.types.bytesToString(b)]", [[-61, -87], "é"]],
  [
    "a random UUID",
    "/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/.test(utils.crypto.randomUUID())",
    true,
  ],
  [
    "random values fill the array",
    "var a = [0, 0], r = utils.crypto.getRandomValues(a); [r === a, a.length, a[0] >= 0 && a[0] < Math.pow(2, 32)]",
    [true, 2, true],
  ],
  ["a random key", "utils.crypto.subtle.generateKey({ name: 'AES', length: 128 }).length", 16],
];
