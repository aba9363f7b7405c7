// `java.util.HashMap` and its relatives. They keep the order of insertion, so that runs are repeatable.
//
// Scripts read entries with `map.get("key")` and as `map.key`, and go through them with `for (key in map)`. Methods win
// over entries of the same name: keys may come from a request, and one called `get` must not take the method away.

import { compare, kept, lambda, same, shown } from "./elements.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { ArrayList } from "./lists.js";
import { LinkedHashSet } from "./sets.js";

/**
 * Shows entries as properties, through a Proxy around the object.
 *
 * The constructor returns the Proxy, so the private fields of classes that extend this one are on the Proxy itself,
 * and their methods work on it as on any object.
 */
export class Properties extends JavaObject {
  #entries;

  constructor(entries) {
    super();
    this.#entries = entries;
    return new Proxy(this, Properties.#traps);
  }

  static #traps = {
    get(object, name, map) {
      const entry = typeof name === "string" && !(name in object) ? object.#entries.get(name) : undefined;
      return entry === undefined ? Reflect.get(object, name, map) : shown(entry);
    },
    set(object, name, value, map) {
      map.put(name, value);
      return true;
    },
    has: (object, name) => object.#entries.has(name) || name in object,
    deleteProperty: () => false,
    ownKeys: (object) => [...new Set([...object.#entries.keys()].map(String))],
    getOwnPropertyDescriptor(object, name) {
      if (!object.#entries.has(name)) return undefined;
      return { value: shown(object.#entries.get(name)), writable: true, enumerable: true, configurable: true };
    },
    defineProperty: () => false,
    preventExtensions: () => false,
    setPrototypeOf: () => false,
  };
}

export class HashMap extends Properties {
  static className = "java.util.HashMap";

  // Calls of own methods go through the Proxy. What runs often uses the entries themselves.
  #entries;
  #unmodifiable = false;

  /** Copies a map or the members of an object; a number is a capacity, which means nothing here. */
  constructor(source = 0) {
    const entries = new.target.storage();
    if (typeof source !== "number") HashMap.#fill(entries, source);
    super(entries);
    this.#entries = entries;
  }

  /** Adds the entries of a map, or the members of an object. */
  static #fill(entries, source) {
    if (source === null || source === undefined) fail("java.lang.NullPointerException");
    if (source instanceof HashMap) {
      for (const key of source.keySet()) entries.set(kept(key), kept(source.get(key)));
    } else {
      for (const key of Object.keys(source)) entries.set(key, kept(source[key]));
    }
  }

  /** Makes what holds the entries. */
  static storage() {
    return new Map();
  }

  /** Makes a map refuse changes from now on. */
  static freeze(map) {
    map.#unmodifiable = true;
    return map;
  }

  get #changed() {
    if (this.#unmodifiable) fail("java.lang.UnsupportedOperationException");
    return this.#entries;
  }

  [Symbol.toPrimitive]() {
    return `{${this.entrySet().toArray().join(", ")}}`;
  }

  toJSON() {
    const object = {};
    for (const key of this.keySet()) {
      Object.defineProperty(object, String(key), { value: this.get(key), enumerable: true, configurable: true });
    }
    return object;
  }

  size() {
    return this.#entries.size;
  }

  isEmpty() {
    return this.#entries.size === 0;
  }

  get(key) {
    return shown(this.#entries.get(kept(key)) ?? null);
  }

  getOrDefault(key, other) {
    return this.containsKey(key) ? this.get(key) : shown(kept(other));
  }

  containsKey(key) {
    return this.#entries.has(kept(key));
  }

  containsValue(value) {
    return this.values().contains(value);
  }

  put(key, value) {
    const [entries, name] = [this.#changed, kept(key)];
    const before = entries.get(name) ?? null;
    entries.set(name, kept(value));
    return shown(before);
  }

  putIfAbsent(key, value) {
    const before = this.get(key);
    if (before === null) this.put(key, value);
    return before;
  }

  computeIfAbsent(key, compute) {
    if (this.get(key) === null) this.put(key, lambda(compute)(shown(key)));
    return this.get(key);
  }

  putAll(source) {
    HashMap.#fill(this.#changed, source);
  }

  remove(key) {
    const before = this.get(key);
    this.#changed.delete(kept(key));
    return before;
  }

  clear() {
    this.#changed.clear();
  }

  /** Returns a copy of the keys; everything that goes through the map follows its order. */
  keySet() {
    return new LinkedHashSet([...this.#entries.keys()]);
  }

  values() {
    return new ArrayList(Array.from(this.keySet(), (key) => this.get(key)));
  }

  entrySet() {
    return new LinkedHashSet(Array.from(this.keySet(), (key) => new Entry(this, key)));
  }

  forEach(action) {
    const act = lambda(action);
    for (const key of this.keySet()) act(key, this.get(key));
  }

  equals(other) {
    if (!(other instanceof HashMap) || other.size() !== this.size()) return false;
    return [...this.keySet()].every((key) => other.containsKey(key) && same(this.get(key), other.get(key)));
  }
}

export class LinkedHashMap extends HashMap {
  static className = "java.util.LinkedHashMap";
}

/** A map sorted by its keys; the first argument may be a comparator. */
export class TreeMap extends HashMap {
  static className = "java.util.TreeMap";

  #compare = compare;

  constructor(source = 0) {
    const comparator = typeof source === "function" ? source : undefined;
    super(comparator ? 0 : source);
    if (comparator) this.#compare = lambda(comparator);
  }

  keySet() {
    return new LinkedHashSet(super.keySet().toArray().sort(this.#compare));
  }

  firstKey() {
    return this.isEmpty() ? fail("java.util.NoSuchElementException") : this.keySet().toArray()[0];
  }
}

/** Entries by names whose case does not matter; each keeps the spelling that came first. */
export class CaseInsensitiveEntries extends Map {
  #spellings = new Map();

  #spelling(name) {
    return this.#spellings.get(String(name).toLowerCase()) ?? name;
  }

  get(name) {
    return super.get(this.#spelling(name));
  }

  has(name) {
    return super.has(this.#spelling(name));
  }

  set(name, value) {
    const spelling = this.#spelling(name);
    this.#spellings.set(String(name).toLowerCase(), spelling);
    return super.set(spelling, value);
  }

  delete(name) {
    const found = super.delete(this.#spelling(name));
    this.#spellings.delete(String(name).toLowerCase());
    return found;
  }

  clear() {
    super.clear();
    this.#spellings.clear();
  }
}

/** A map of header names: `headers.get("Content-Type")` and `headers["content-type"]` are the same entry. */
export class CaseInsensitiveMap extends LinkedHashMap {
  static storage() {
    return new CaseInsensitiveEntries();
  }
}

/** An entry of a map: `setValue` writes to the map. */
export class Entry extends JavaObject {
  static className = "java.util.Map$Entry";

  #map;
  #key;

  constructor(map, key) {
    super();
    this.#map = map;
    this.#key = key;
  }

  [Symbol.toPrimitive]() {
    return `${this.#key}=${this.#map.get(this.#key)}`;
  }

  getKey() {
    return this.#key;
  }

  getValue() {
    return this.#map.get(this.#key);
  }

  setValue(value) {
    return this.#map.put(this.#key, value);
  }
}
