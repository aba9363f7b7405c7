// Closes the realm of the library. All runs share it, so no script may change it or leave data in it.

/** Built-in objects that no global name leads to. */
const nameless = () => [
  (function* () {})(),
  (async function () {})(),
  (async function* () {})(),
  [][Symbol.iterator](),
  new Map()[Symbol.iterator](),
  new Set()[Symbol.iterator](),
  ""[Symbol.iterator](),
  "".matchAll(/x/g),
  [].values().drop(0),
  Iterator.concat(),
  Iterator.from({ next() {} }),
];

/** Takes away what compiles text: scripts reach the constructor of each function that they get. */
function removeCompilers() {
  for (const sample of [function () {}, function* () {}, async function () {}, async function* () {}]) {
    delete Object.getPrototypeOf(sample).constructor;
  }
  delete globalThis.Function;
  delete globalThis.eval;
}

/** Takes away the accessors that store a value in the realm itself, where freezing does not reach. */
function removeStackTraceSettings() {
  delete Error.prepareStackTrace;
  delete Error.stackTraceLimit;
}

/** Freezes all built-in objects of this realm, and everything that `roots` lead to. */
export function freeze(roots) {
  removeCompilers();
  removeStackTraceSettings();
  const found = new Set();
  const add = (value) => {
    if (typeof value === "function" || (typeof value === "object" && value !== null)) found.add(value);
  };
  add(globalThis);
  add(roots);
  nameless().forEach(add);
  // A Set is gone through in the order of insertion, also over what is added meanwhile.
  for (const object of found) {
    add(Object.getPrototypeOf(object));
    for (const key of Reflect.ownKeys(object)) {
      const property = Object.getOwnPropertyDescriptor(object, key);
      add(property.value);
      add(property.get);
      add(property.set);
    }
  }
  for (const object of found) Object.freeze(object);
}
