// The state of a journey: `nodeState` for all scripts, `sharedState` and `transientState` for those of the first
// generation.
//
// What a script changes is compared with what it was given, also within maps and lists. The node gets the changes, as
// `{key, transient, value}` or `{key, transient, removed}`, and decides which of them the script may make.

import { HashMap, LinkedHashMap, LinkedHashSet } from "../java/collections.js";
import { toJava, toJson } from "../java/convert.js";
import { JavaObject } from "../java/object.js";
import { JsonValue } from "../java/json_value.js";

/** Bounds what a script may leave in the state. Between two steps, the node keeps less. */
const LIMITS = { depth: 32, size: 256 * 1024 };

const isMap = (value) => value instanceof HashMap;

/** Adds the members of an object to a map, also to maps within it. */
function merge(map, object) {
  for (const [key, value] of Object.entries(toJson(object, LIMITS))) {
    if (isMap(map.get(key)) && typeof value === "object" && !Array.isArray(value) && value !== null) {
      merge(map.get(key), value);
    } else {
      map.put(key, toJava(value));
    }
  }
}

export class NodeState extends JavaObject {
  static className = "org.forgerock.openam.auth.node.api.NodeState";

  #given;
  #shared;
  #transient;
  /** Keys that the script has read or written here: the outputs that a node declares do not bound them. */
  #used = new Set();

  /** Takes `{shared, secure, transient}`. Scripts see secure and transient values as one. */
  constructor({ shared = {}, secure = {}, transient = {} }) {
    super();
    this.#given = { shared, transient: { ...secure, ...transient } };
    this.#shared = toJava(shared);
    this.#transient = toJava(this.#given.transient);
  }

  static shared(state) {
    return state.#shared;
  }

  static transient(state) {
    return state.#transient;
  }

  /** Returns what the script has changed. */
  static changes(state) {
    const changes = [];
    for (const [map, given, transient] of [
      [state.#shared, state.#given.shared, false],
      [state.#transient, state.#given.transient, true],
    ]) {
      const now = toJson(map, LIMITS);
      const add = (key, change) => changes.push({ key, transient, declared: !state.#used.has(key), ...change });
      for (const key of Object.keys(now)) {
        if (JSON.stringify(now[key]) !== JSON.stringify(given[key])) add(key, { value: now[key] });
      }
      for (const key of Object.keys(given)) if (!Object.hasOwn(now, key)) add(key, { removed: true });
    }
    return changes;
  }

  #use(key) {
    const name = String(key);
    this.#used.add(name);
    return name;
  }

  /** Finds a value: among transient and secure values first. */
  #find(key) {
    const name = this.#use(key);
    return [this.#transient, this.#shared].find((map) => map.containsKey(name))?.get(name);
  }

  /** Returns what scripts get of a value. */
  shown(value) {
    return value === undefined ? null : new JsonValue(value);
  }

  get(key) {
    return this.shown(this.#find(key));
  }

  /** Returns the members that an object has in all kinds of state, as a copy; and other values like `get`. */
  getObject(key) {
    const name = this.#use(key);
    const maps = [this.#shared, this.#transient].map((map) => map.get(name)).filter(isMap);
    if (maps.length === 0 || !isMap(this.#find(key))) return this.get(key);
    const merged = new LinkedHashMap();
    for (const map of maps) merged.putAll(map);
    return this.shown(HashMap.freeze(merged));
  }

  isDefined(key) {
    return this.#find(key) !== undefined;
  }

  keys() {
    return new LinkedHashSet([...this.#shared.keySet(), ...this.#transient.keySet()]);
  }

  putShared(key, value) {
    this.#shared.put(this.#use(key), JsonValue.open(value));
    return this;
  }

  putTransient(key, value) {
    this.#transient.put(this.#use(key), JsonValue.open(value));
    return this;
  }

  mergeShared(object) {
    Object.keys(object).forEach((key) => this.#use(key));
    merge(this.#shared, object);
    return this;
  }

  mergeTransient(object) {
    Object.keys(object).forEach((key) => this.#use(key));
    merge(this.#transient, object);
    return this;
  }

  remove(key) {
    const name = this.#use(key);
    this.#shared.remove(name);
    this.#transient.remove(name);
  }
}

/** `nodeState` of next-generation scripts: values are what they are. */
export class NextNodeState extends NodeState {
  static className = "org.forgerock.openam.auth.node.api.NodeStateScriptWrapper";

  shown(value) {
    return value ?? null;
  }
}
