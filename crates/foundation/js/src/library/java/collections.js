// The collections of `java.util` in one place, with the helper classes `Collections` and `Arrays`.

import { compare, items, lambda } from "./elements.js";
import { ArrayList, LinkedList } from "./lists.js";
import { CaseInsensitiveMap, Entry, HashMap, LinkedHashMap, TreeMap } from "./maps.js";
import { JavaObject } from "./object.js";
import { HashSet, LinkedHashSet, TreeSet } from "./sets.js";

export {
  ArrayList,
  CaseInsensitiveMap,
  Entry,
  HashMap,
  HashSet,
  LinkedHashMap,
  LinkedHashSet,
  LinkedList,
  TreeMap,
  TreeSet,
};

/** Returns copies that refuse changes, where Java returns views. */
const unmodifiable = {
  list: (source) => Object.freeze(new ArrayList(source)),
  set: (source) => HashSet.freeze(new LinkedHashSet(source)),
  map: (source) => HashMap.freeze(new LinkedHashMap(source)),
};

export class Collections extends JavaObject {
  static className = "java.util.Collections";

  static emptyList = () => unmodifiable.list([]);
  static emptySet = () => unmodifiable.set([]);
  static emptyMap = () => unmodifiable.map({});
  static singleton = (item) => unmodifiable.set([item]);
  static singletonList = (item) => unmodifiable.list([item]);
  static singletonMap = (key, value) => {
    const map = new LinkedHashMap();
    map.put(key, value);
    return HashMap.freeze(map);
  };
  static unmodifiableCollection = unmodifiable.list;
  static unmodifiableList = unmodifiable.list;
  static unmodifiableSet = unmodifiable.set;
  static unmodifiableMap = unmodifiable.map;
  static sort = (list, comparator) => void list.sort(comparator);
  static reverse = (list) => void list.reverse();
  static min = (source, by = compare) => [...items(source)].sort(lambda(by))[0];
  static max = (source, by = compare) => [...items(source)].sort(lambda(by)).pop();
  static addAll = (target, ...added) => target.addAll(added);
}

/** Elements that `Arrays.copyOf` makes. */
const LONGEST = 1 << 20;

export class Arrays extends JavaObject {
  static className = "java.util.Arrays";

  /** `asList(a, b)`, and `asList(array)`. */
  static asList = (...given) => new ArrayList(given.length === 1 && Array.isArray(given[0]) ? given[0] : given);
  /** Copies an array to another length; what is missing is 0, as in arrays of bytes. */
  static copyOf = (array, length) => Array.from({ length: Math.min(length, LONGEST) }, (_, index) => array[index] ?? 0);
  static copyOfRange = (array, begin, end) => Arrays.copyOf(array.slice(begin), end - begin);
  static toString = (array) => (array === undefined ? "[JavaClass java.util.Arrays]" : `[${[...array].join(", ")}]`);
}
