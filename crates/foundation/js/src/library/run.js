// One run of a script: its globals, its result, and what it threw. The engine loads this module once and calls `start`.
// For each run, it creates a realm and calls `initialize`, `begin` and `end`.

import { CONTEXTS } from "./contexts.js";
import { extend } from "./java/builtins.js";
import { attach } from "./java/realm.js";
import { className, declare, exceptionMessage, fail, freeze, provide } from "./library.js";
import { reset, state } from "./state.js";

/**
 * What the engine does: `ask(name, json)` for JSON, `random(count)` and `crypto(…)` for bytes, which return `[value, error]`;
 * `log(level, text)`, and `fraction()` for a random number below one.
 */
const engine = {};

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

/** Replaces `Math.random`: QuickJS seeds its generator with the time at which the realm was created. */
const random = () => engine.fraction();

/** Takes the functions of the engine, and freezes the library: `modules` are all modules that there are. */
export function start(given, modules) {
  Object.assign(engine, given);
  Math.random = random;
  freeze(modules.map((module) => [{ ...module }, module.privateDeclarations?.()]));
}

/** Completes the built-in objects of a new realm. */
export function initialize(globals) {
  globals.Math.random = random;
  // Its call sites would expose the library's private methods, which cannot be frozen.
  delete globals.Error.prepareStackTrace;
  extend(globals);
}

/** Asks the node for something that scripts may have. */
function ask(name, input) {
  return JSON.parse(valueOf(engine.ask(name, JSON.stringify(input ?? null))));
}

/**
 * Begins a run: defines the globals of the script. `variables` are the names that `declared` found in it.
 *
 * Returns the function that turns the completion value into the result, as JSON.
 */
export function begin(globals, context, input, setting, variables) {
  if (!Object.hasOwn(CONTEXTS, context)) throw new Error(`Scripts for ${context} do not run here`);
  const { nextGeneration = false, open } = CONTEXTS[context];
  reset();
  state.primitives = nextGeneration;
  attach(globals, host);
  const run = open(Object.assign(JSON.parse(input), JSON.parse(setting)), { ask, log: engine.log }, globals);
  provide(globals, run.globals);
  if (!nextGeneration) declare(globals, JSON.parse(variables));
  return (value) => JSON.stringify(run.result(value, globals) ?? null);
}

/** Ends a run. Afterwards, the library has no reference to the realm of the script. */
export function end() {
  reset();
}

/** Returns the names of the variables that a script has declared at its top level, as JSON. */
export function declared(globals) {
  const isVariable = (name) => name !== "undefined" && globals[name] === undefined;
  return JSON.stringify(Object.getOwnPropertyNames(globals).filter(isVariable));
}

/** Describes what a script has thrown, as JSON. */
export function describe(thrown, backTrace) {
  const isObject = typeof thrown === "object" && thrown !== null;
  const place = /\bscript:(\d+):(\d+)/.exec(`${isObject ? String(thrown.stack) : ""}\n${backTrace}`);
  return JSON.stringify({
    class: className(thrown) ?? (isObject ? String(thrown.name ?? "Object") : typeof thrown),
    message: exceptionMessage(thrown) ?? String(isObject && "message" in thrown ? thrown.message : thrown),
    line: Number(place?.[1] ?? 0),
    column: Number(place?.[2] ?? 0),
  });
}
