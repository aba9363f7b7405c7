// Interfaces of `java.util`, which scripts name to ask for a type, and for their static methods.

import { ArrayList, Collections, HashMap, HashSet, LinkedHashMap } from "./collections.js";

/** `java.util.List`: `List.of("a", "b")`, `x instanceof java.util.List`. */
export class List {
  static className = "java.util.List";
  static of = (...items) => Collections.unmodifiableList(items);
  static [Symbol.hasInstance](value) {
    return value instanceof ArrayList;
  }
}

export class Set {
  static className = "java.util.Set";
  static of = (...items) => Collections.unmodifiableSet(items);
  static [Symbol.hasInstance](value) {
    return value instanceof HashSet;
  }
}

export class Map {
  static className = "java.util.Map";

  /** `Map.of("a", 1, "b", 2)`. */
  static of = (...given) => {
    const map = new LinkedHashMap();
    for (let i = 0; i + 1 < given.length; i += 2) map.put(given[i], given[i + 1]);
    return Collections.unmodifiableMap(map);
  };
  static [Symbol.hasInstance](value) {
    return value instanceof HashMap;
  }
}

export class Collection {
  static className = "java.util.Collection";
  static [Symbol.hasInstance](value) {
    return value instanceof ArrayList || value instanceof HashSet;
  }
}
