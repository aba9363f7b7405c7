// `java.util.HashSet` and its relatives. They keep the order of insertion, so that runs are repeatable.

import { Collection } from "./collection.js";
import { compare, items, kept, lambda, shown } from "./elements.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";

export class HashSet extends Collection(JavaObject) {
  static className = "java.util.HashSet";

  #items = new Set();
  #unmodifiable = false;

  /** Copies a collection or an array; a number is a capacity, which means nothing here. */
  constructor(source = 0) {
    super();
    if (typeof source !== "number") {
      for (const item of items(source)) this.#items.add(kept(item));
    }
  }

  /** Makes a set refuse changes from now on. */
  static freeze(set) {
    set.#unmodifiable = true;
    return set;
  }

  get #changed() {
    if (this.#unmodifiable) fail("java.lang.UnsupportedOperationException");
    return this.#items;
  }

  size() {
    return this.#items.size;
  }

  contains(item) {
    return this.#items.has(kept(item));
  }

  add(item) {
    const items = this.#changed;
    const before = items.size;
    return items.add(kept(item)).size > before;
  }

  remove(item) {
    return this.#changed.delete(kept(item));
  }

  /** Removes an element for an iterator. */
  removeAt(_, item) {
    this.remove(item);
  }

  clear() {
    this.#changed.clear();
  }

  toArray() {
    const array = [];
    for (const item of this.#items) array.push(shown(item));
    return array;
  }

  equals(other) {
    return other instanceof HashSet && other.size() === this.size() && this.containsAll(other);
  }
}

export class LinkedHashSet extends HashSet {
  static className = "java.util.LinkedHashSet";
}

/** A sorted set; the first argument may be a comparator. */
export class TreeSet extends HashSet {
  static className = "java.util.TreeSet";

  #compare = compare;

  constructor(source = 0) {
    const comparator = typeof source === "function" ? source : undefined;
    super(comparator ? 0 : source);
    if (comparator) this.#compare = lambda(comparator);
  }

  toArray() {
    return super.toArray().sort(this.#compare);
  }

  first() {
    if (this.isEmpty()) fail("java.util.NoSuchElementException");
    return this.toArray()[0];
  }

  last() {
    if (this.isEmpty()) fail("java.util.NoSuchElementException");
    return this.toArray()[this.size() - 1];
  }
}
