// `java.util.ArrayList` and `LinkedList`: arrays of JavaScript with the methods of Java lists. So `list[0]`,
// `list.length`, `for (i in list)` and `list.map(…)` cost nothing. The elements are what scripts see of them.

import { Collection } from "./collection.js";
import { compare, items, kept, lambda, same, shown } from "./elements.js";
import { fail } from "./exceptions.js";

export class ArrayList extends Collection(Array) {
  static className = "java.util.ArrayList";

  /** Lets `map`, `filter` and the like return arrays. */
  static get [Symbol.species]() {
    return Array;
  }

  /** Copies a collection or an array; a number is a capacity, which means nothing here. */
  constructor(source = 0) {
    super();
    if (typeof source !== "number") {
      for (const item of items(source)) this[this.length] = shown(kept(item));
    }
  }

  get empty() {
    return this.isEmpty();
  }

  #changes() {
    if (!Object.isExtensible(this)) fail("java.lang.UnsupportedOperationException");
  }

  /** Returns an index, which must be below `end`. */
  #index(index, end = this.length) {
    const number = Math.trunc(Number(index));
    if (!(number >= 0 && number < end)) {
      fail("java.lang.IndexOutOfBoundsException", `Index: ${index}, Size: ${this.length}`);
    }
    return number;
  }

  size() {
    return this.length;
  }

  get(index) {
    return shown(this[this.#index(index)]);
  }

  set(index, item) {
    this.#changes();
    const before = this.get(index);
    this[this.#index(index)] = shown(kept(item));
    return before;
  }

  /** `add(item)` at the end, or `add(index, item)`. */
  add(...given) {
    this.#changes();
    if (given.length === 1) {
      this[this.length] = shown(kept(given[0]));
      return true;
    }
    return void this.splice(this.#index(given[0], this.length + 1), 0, shown(kept(given[1])));
  }

  /** Removes the element at a number and returns it; or finds an element, and returns whether it was there. */
  remove(item) {
    this.#changes();
    if (typeof item === "number") return shown(this.splice(this.#index(item), 1)[0]);
    const index = this.indexOf(item);
    if (index >= 0) this.splice(index, 1);
    return index >= 0;
  }

  /** Removes an element for an iterator. */
  removeAt(index) {
    this.remove(index);
  }

  clear() {
    this.#changes();
    this.length = 0;
  }

  contains(item) {
    return this.indexOf(item) >= 0;
  }

  includes(item) {
    return this.contains(item);
  }

  indexOf(item) {
    return this.findIndex((element) => same(element, item));
  }

  lastIndexOf(item) {
    return this.findLastIndex((element) => same(element, item));
  }

  subList(begin, end) {
    return new ArrayList(this.slice(this.#index(begin, this.length + 1), this.#index(end, this.length + 1)));
  }

  sort(comparator = null) {
    this.#changes();
    return super.sort(comparator === null ? compare : lambda(comparator));
  }

  toArray() {
    return Array.from({ length: this.length }, (_, index) => shown(this[index]));
  }

  equals(other) {
    return other instanceof ArrayList && other.length === this.length && this.every((item, i) => same(item, other[i]));
  }
}

export class LinkedList extends ArrayList {
  static className = "java.util.LinkedList";

  getFirst() {
    return this.isEmpty() ? fail("java.util.NoSuchElementException") : this.get(0);
  }

  getLast() {
    return this.isEmpty() ? fail("java.util.NoSuchElementException") : this.get(this.length - 1);
  }

  addFirst(item) {
    this.add(0, item);
  }

  addLast(item) {
    this.add(item);
  }

  removeFirst() {
    return this.isEmpty() ? fail("java.util.NoSuchElementException") : this.remove(0);
  }

  removeLast() {
    return this.isEmpty() ? fail("java.util.NoSuchElementException") : this.remove(this.length - 1);
  }

  peek() {
    return this.isEmpty() ? null : this.get(0);
  }

  poll() {
    return this.isEmpty() ? null : this.remove(0);
  }

  offer(item) {
    return this.add(item);
  }

  push(item) {
    this.addFirst(item);
  }

  pop() {
    return this.removeFirst();
  }
}
