// One run of a script: its globals, its result, and what it threw. The engine loads this module once, calls `start`, and then
// `prepare` for each script that it has not seen. Whatever is changed from the beginning of a run on, the engine undoes afterwards.

import { CONTEXTS } from "./contexts.js";
import { classesFor, common } from "./contexts/common.js";
import { extend } from "./java/builtins.js";
import { attach } from "./java/realm.js";
import { reset } from "./java/strings.js";
import { className, declare, exceptionMessage, expect, fail, freeze, provide } from "./library.js";

/** Names of the globals that the realm of scripts has before any script. */
let usual;

/**
 * What the engine does: `ask(name, json)` for JSON, `random(count)` and `crypto(…)` for bytes, which return `[value, error]`;
 * `log(level, text)`, and `fraction()` for a random number below one.
 */
let engine;

/** Global object of the realm of scripts. */
let globals;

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

/** Takes the functions of the engine and the realm of scripts, and closes the library: `modules` are all modules that there are. */
export function start(given, modules, realm) {
  [engine, globals] = [given, realm];
  // The engine's own generator is part of its memory, and would give each run the same numbers.
  const { random } = { random: () => engine.fraction() };
  Math.random = globals.Math.random = random;
  attach(globals, host);
  extend(globals);
  expect(globals, Object.keys(common({ request: {}, client: {}, identity: null, session: null })));
  usual = new Set(Object.getOwnPropertyNames(globals));
  freeze(modules.map((module) => ({ ...module })));
}

/** Asks the node for something that scripts may have. */
function ask(name, input) {
  return JSON.parse(valueOf(engine.ask(name, JSON.stringify(input ?? null))));
}

/**
 * Does what is the same for each run of a script. `variables` are the names that `declared` found in it.
 *
 * Returns the function that begins a run: it defines the globals, and returns the function that turns the completion value
 * into the result, as JSON.
 */
export function prepare(context, setting, variables) {
  if (!Object.hasOwn(CONTEXTS, context)) throw new Error(`Scripts for ${context} do not run here`);
  const { nextGeneration, open } = CONTEXTS[context];
  const [same, names] = [JSON.parse(setting), nextGeneration ? [] : JSON.parse(variables)];
  if (same?.classes) classesFor(same.classes);
  return (input) => {
    reset({ nextGeneration });
    const run = open(Object.assign(JSON.parse(input), same), { ask, log: engine.log }, globals);
    provide(globals, run.globals);
    declare(globals, names);
    return (value) => JSON.stringify(run.result(value, globals) ?? null);
  };
}

/** Returns the names of the variables that a script has declared at its top level, as JSON. */
export function declared() {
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
