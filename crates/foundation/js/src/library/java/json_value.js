// `org.forgerock.json.JsonValue`: a JSON value of Java objects, with its place in the document for error messages.

import { MEMBER } from "./beans.js";
import { ArrayList, Entry, HashMap, HashSet, LinkedHashMap, LinkedHashSet } from "./collections.js";
import { toJava } from "./convert.js";
import { kept, lambda, shown } from "./elements.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { string, text } from "./strings.js";

export class JsonValue extends JavaObject {
  static className = "org.forgerock.json.JsonValue";

  #value;
  #pointer;

  /** Wraps a Java object; arrays and objects of the script are copied to lists and maps. */
  constructor(value = null, pointer = "") {
    super();
    this.#value = kept(JsonValue.open(value));
    this.#pointer = pointer;
  }

  /** Returns the Java object in a JsonValue, and makes one of everything else. */
  static open(value) {
    return typeof value === "object" && value !== null && #value in value ? shown(value.#value) : toJava(value);
  }

  static json = (value) => new JsonValue(value);

  /** `object()`, or `object(field("a", 1), …)`. */
  static object = (...fields) => {
    const map = new LinkedHashMap();
    for (const field of fields) if (field !== null) map.put(field.getKey(), field.getValue());
    return map;
  };

  static array = (...items) => new ArrayList(items.map(JsonValue.open));
  static set = (...items) => new LinkedHashSet(items.map(JsonValue.open));
  static field = (name, value) => {
    const fields = new LinkedHashMap();
    fields.put(name, JsonValue.open(value));
    return new Entry(fields, shown(name));
  };
  static fieldIfNotNull = (name, value) =>
    value === null || value === undefined ? null : JsonValue.field(name, value);

  /** Prints JSON, so that `JSON.parse(value)` works. */
  [Symbol.toPrimitive]() {
    return JSON.stringify(this.#value);
  }

  toJSON() {
    return this.#value;
  }

  /** Returns the value if `test` accepts it or if it is null, and fails otherwise. */
  #as(type, test) {
    if (this.#value !== null && !test.call(this)) {
      fail("org.forgerock.json.JsonValueException", `${this.#pointer || "/"}: Expecting a ${type}`);
    }
    return shown(this.#value);
  }

  getObject() {
    return shown(this.#value);
  }

  getPointer() {
    return string(this.#pointer || "/");
  }

  isNull() {
    return this.#value === null;
  }

  isNotNull() {
    return this.#value !== null;
  }

  isString() {
    return typeof this.#value === "string";
  }

  isNumber() {
    return typeof this.#value === "number";
  }

  isBoolean() {
    return typeof this.#value === "boolean";
  }

  isMap() {
    return this.#value instanceof HashMap;
  }

  isList() {
    return this.#value instanceof ArrayList;
  }

  isSet() {
    return this.#value instanceof HashSet;
  }

  isCollection() {
    return this.isList() || this.isSet();
  }

  asString() {
    return this.#as("java.lang.String", this.isString);
  }

  asNumber() {
    return this.#as("java.lang.Number", this.isNumber);
  }

  asInteger() {
    const number = this.asNumber();
    return number === null ? null : Math.trunc(number);
  }

  asLong() {
    return this.asInteger();
  }

  asDouble() {
    return this.asNumber();
  }

  asBoolean() {
    return this.#as("java.lang.Boolean", this.isBoolean);
  }

  asMap() {
    return this.#as("java.util.Map", this.isMap);
  }

  asList() {
    return this.#as("java.util.List", this.isList);
  }

  asCollection() {
    return this.#as("java.util.Collection", this.isCollection);
  }

  /** Reads a member by its name, or an element by its number; what is not there is a JsonValue of null. */
  get(key) {
    const name = text(key) ?? key;
    const list = this.isList() && Number(name) >= 0 && Number(name) < this.#value.length;
    const found = this.isMap() ? this.#value.get(name) : list ? this.#value.get(Number(name)) : null;
    return new JsonValue(found, `${this.#pointer}/${name}`);
  }

  /** `value.name` is `value.get("name")`, if there is one. */
  [MEMBER](name) {
    return this.isDefined(name) ? this.get(name) : undefined;
  }

  isDefined(key) {
    return this.isMap() ? this.#value.containsKey(key) : this.isList() && Number(key) >= 0 && Number(key) < this.size();
  }

  contains(item) {
    return this.isMap() ? this.#value.containsValue(item) : this.isCollection() && this.#value.contains(item);
  }

  put(key, value) {
    if (this.isList()) {
      const index = Number(key);
      index === this.size() ? this.#value.add(JsonValue.open(value)) : this.#value.set(index, JsonValue.open(value));
    } else {
      this.required().asMap().put(key, JsonValue.open(value));
    }
    return this;
  }

  /** `add(item)` to a list, `add(name, item)` to an object. */
  add(...given) {
    if (given.length === 1) this.required().asCollection().add(JsonValue.open(given[0]));
    else this.put(...given);
    return this;
  }

  remove(key) {
    if (this.isMap()) this.#value.remove(key);
    else if (this.isDefined(key)) this.#value.remove(Number(key));
  }

  clear() {
    if (this.isMap() || this.isCollection()) this.#value.clear();
  }

  keys() {
    if (this.isMap()) return this.#value.keySet();
    return new LinkedHashSet(Array.from({ length: this.isList() ? this.size() : 0 }, (_, index) => String(index)));
  }

  size() {
    return this.isMap() || this.isCollection() ? this.#value.size() : 0;
  }

  iterator() {
    return new ArrayList([...this]).iterator();
  }

  /** Goes through the elements, or through the values of an object, each a JsonValue. */
  *[Symbol.iterator]() {
    for (const key of this.keys()) yield this.get(key);
  }

  forEach(action) {
    for (const item of this) lambda(action)(item);
  }

  required() {
    if (this.isNull()) fail("org.forgerock.json.JsonValueException", `${this.#pointer || "/"}: Expecting a value`);
    return this;
  }

  defaultTo(other) {
    return this.isNull() ? new JsonValue(other, this.#pointer) : this;
  }

  copy() {
    return new JsonValue(JSON.parse(String(this)), this.#pointer);
  }

  equals(other) {
    return other instanceof JsonValue && String(other) === String(this);
  }
}
