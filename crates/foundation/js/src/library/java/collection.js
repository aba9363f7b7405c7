// The methods that sets and lists share, and their iterator.

import { items, kept, lambda } from "./elements.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { hashCode, string } from "./strings.js";

/** Extends `Base`, a class with `toArray`, `size`, `add`, `removeAt` and `clear`. */
export const Collection = (Base) =>
  class extends Base {
    /** Reads a copy, so that scripts may change the collection while they go through it. */
    [Symbol.iterator]() {
      return this.toArray()[Symbol.iterator]();
    }

    [Symbol.toPrimitive]() {
      return `[${this.toArray().map(String).join(", ")}]`;
    }

    toString() {
      return string(this[Symbol.toPrimitive]());
    }

    toJSON() {
      return this.toArray();
    }

    iterator() {
      return new Iterator(this);
    }

    isEmpty() {
      return this.size() === 0;
    }

    addAll(source) {
      const before = this.size();
      for (const item of [...items(source)]) this.add(item);
      return this.size() > before;
    }

    containsAll(source) {
      return [...items(source)].every((item) => this.contains(item));
    }

    removeAll(source) {
      const unwanted = new Set([...items(source)].map(kept));
      return this.removeIf((item) => unwanted.has(kept(item)));
    }

    retainAll(source) {
      const wanted = new Set([...items(source)].map(kept));
      return this.removeIf((item) => !wanted.has(kept(item)));
    }

    /** Removes the elements that a function chooses. */
    removeIf(choose) {
      const all = this.toArray();
      const chosen = lambda(choose);
      const left = all.filter((item) => !chosen(item));
      if (left.length === all.length) return false;
      this.clear();
      for (const item of left) this.add(item);
      return true;
    }

    forEach(action) {
      const act = lambda(action);
      this.toArray().forEach((item, index) => act(item, index, this));
    }

    hashCode() {
      return hashCode(this[Symbol.toPrimitive]());
    }
  };

/** `java.util.Iterator` over a copy of the elements. */
export class Iterator extends JavaObject {
  static className = "java.util.Iterator";

  #source;
  #items;
  #next = 0;
  #removed = 0;
  #removable = false;

  constructor(source) {
    super();
    this.#source = source;
    this.#items = source.toArray();
  }

  hasNext() {
    return this.#next < this.#items.length;
  }

  next() {
    if (!this.hasNext()) fail("java.util.NoSuchElementException");
    this.#removable = true;
    return this.#items[this.#next++];
  }

  /** Removes the element that `next` returned last. */
  remove() {
    if (!this.#removable) fail("java.lang.IllegalStateException");
    this.#removable = false;
    const last = this.#next - 1;
    this.#source.removeAt(last - this.#removed++, this.#items[last]);
  }
}
