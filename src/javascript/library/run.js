// One run of a script: its globals, its result, and what it threw. The engine loads this module once, calls `start`, and then
// `begin` for each script, in a new realm with globals of its own.

import { CONTEXTS } from "./contexts.js";
import { className, declare, exceptionMessage, fail, freeze, provide, reset } from "./library.js";

/** Names of the globals that every realm has. */
const usual = new Set(Object.getOwnPropertyNames(globalThis));

/**
 * What the engine does: `ask(name, json)` for JSON, `random(count)` and `crypto(…)` for bytes, `log(level, text)`. All but the
 * last return `[value, error]`.
 */
let engine;

/** Returns the value of an answer of the engine, or throws its error. */
function valueOf([value, error]) {
  return error === undefined || error === null ? value : fail("java.lang.IllegalStateException", error);
}

/** What the library needs of it. */
const host = {
  random: (count) => valueOf(engine.random(count)),
  subtle: (operation, algorithm, ...given) => {
    const parts = given.map((value) => Array.from(value));
    const named = JSON.stringify(algorithm, (_, value) => (value instanceof Uint8Array ? Array.from(value) : value));
    const bytes = valueOf(engine.crypto(operation, named, parts));
    return operation === "verify" ? bytes[0] === 1 : bytes;
  },
};

/** Takes the functions of the engine, and closes the library: `modules` are all modules that there are. */
export function start(given, modules) {
  engine = given;
  freeze(modules.map((module) => ({ ...module })));
}

/** Asks the node for something that scripts may have. */
function ask(name, input) {
  return JSON.parse(valueOf(engine.ask(name, JSON.stringify(input ?? null))));
}

/**
 * Defines the globals of a script. Returns the function that turns its completion value into the result, as JSON.
 * `variables` are the names that `declared` found in this script.
 */
export function begin(globals, context, input, variables) {
  if (!Object.hasOwn(CONTEXTS, context)) throw new Error(`Scripts for ${context} do not run here`);
  const { nextGeneration, open } = CONTEXTS[context];
  reset(globals, host, { nextGeneration });
  const run = open(JSON.parse(input), { ask, log: engine.log }, globals);
  provide(globals, run.globals);
  if (!nextGeneration) declare(globals, JSON.parse(variables));
  return (value) => JSON.stringify(run.result(value, globals) ?? null);
}

/** Returns the names of the variables that a script has declared at its top level, as JSON. */
export function declared(globals) {
  const isVariable = (name) => !usual.has(name) && globals[name] === undefined;
  return JSON.stringify(Object.getOwnPropertyNames(globals).filter(isVariable));
}

/** Describes what a script has thrown, as JSON. */
export function describe(thrown) {
  const isObject = typeof thrown === "object" && thrown !== null;
  const place = /\bscript:(\d+):(\d+)/.exec(isObject ? String(thrown.stack) : "");
  return JSON.stringify({
    class: className(thrown) ?? (isObject ? String(thrown.name ?? "Object") : typeof thrown),
    message: exceptionMessage(thrown) ?? String(isObject && "message" in thrown ? thrown.message : thrown),
    line: Number(place?.[1] ?? 0),
    column: Number(place?.[2] ?? 0),
  });
}
