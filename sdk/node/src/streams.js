// Ends an open stream when its access ends. sdk/conformance/README.md specifies this.
const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises');

/** @import { ServerResponse } from 'node:http' */

/**
 * @typedef {object} Recheck
 * @property {number} intervalMs
 * @property {(() => Promise<number | undefined>) | null} ask
 *   Repeats the check, and returns the status of its decision. It is null for DPoP, whose proof is accepted once.
 */

const MAX_FAILED_CHECKS = 3;
const MAX_DPOP_INTERVALS = 30;
const STREAM_TYPE = /^(text\/event-stream|application\/x-ndjson)\s*(;|$)/i;

/**
 * @param {{ destroy(): unknown }} stream
 * @param {() => boolean} isOpen
 * @param {Recheck} recheck
 */
async function watch(stream, isOpen, { intervalMs, ask }) {
  const limit = ask ? MAX_FAILED_CHECKS : MAX_DPOP_INTERVALS;
  let undecided = 0;

  while (undecided < limit) {
    await sleep(intervalMs, null, { ref: false });
    if (!isOpen()) return;

    const status = await ask?.();
    if (status && status !== 200) break;

    undecided = status ? 0 : undecided + 1;
  }

  if (isOpen()) stream.destroy();
}

/**
 * Calls the listener when a response begins with the media type of a stream.
 * @param {ServerResponse} response
 * @param {() => void} listener
 */
function onStream(response, listener) {
  const { writeHead } = response;

  response.writeHead = (/** @type {unknown[]} */ ...parameters) => {
    const result = Reflect.apply(writeHead, response, parameters);
    const type = response.getHeader('content-type') ?? contentType(parameters.at(-1));

    if (STREAM_TYPE.test(String(type))) listener();
    return result;
  };
}

/**
 * `getHeader` can lack the headers that `writeHead` got as an object, a list, or a list of pairs.
 * @param {unknown} headers
 */
function contentType(headers) {
  const list = Array.isArray(headers) ? headers : Object.entries(headers ?? {});
  const fields = Array.isArray(list[0]) ? list.flat() : list;

  return fields.find((_, index) => index % 2 === 1 && /^content-type$/i.test(fields[index - 1]));
}

module.exports = { watch, onStream };
