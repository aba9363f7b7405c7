// `identity`: the user or client whom a script is about, as AM's `AMIdentity`.

import { ArrayList, HashSet, LinkedHashMap } from "../java/collections.js";
import { fail } from "../java/exceptions.js";
import { IdType } from "../java/identity.js";
import { JavaObject } from "../java/object.js";
import { string, text } from "../java/strings.js";

export class Identity extends JavaObject {
  static className = "com.sun.identity.idm.AMIdentity";

  #known;
  #host;
  #attributes;

  /** Takes `{name, universalId, realm, type}`. Attributes are asked for when a script first reads one. */
  constructor(known, host) {
    super();
    this.#known = known;
    this.#host = host;
  }

  [Symbol.toPrimitive]() {
    return `AMIdentity object: ${this.#known.universalId}`;
  }

  get #values() {
    this.#attributes ??= this.#host.ask("attributes", { universalId: this.#known.universalId }) ?? {};
    return this.#attributes;
  }

  getName() {
    return string(this.#known.name);
  }

  getUniversalId() {
    return string(this.#known.universalId);
  }

  /** Returns the distinguished name of the realm, as AM does. */
  getRealm() {
    return string(this.#known.realm);
  }

  getType() {
    return string(`IdType: ${this.#known.type}`);
  }

  isExists() {
    return true;
  }

  isActive() {
    return this.#known.active !== false;
  }

  /** Returns the values, an empty set if there are none. Names are found whatever their case. */
  getAttribute(name) {
    const wanted = String(name).toLowerCase();
    const found = Object.keys(this.#values).find((name) => name.toLowerCase() === wanted);
    return new HashSet(found === undefined ? [] : this.#values[found]);
  }

  /** Returns a list of the values: the method of next-generation scripts. */
  getAttributeValues(name) {
    return new ArrayList(this.getAttribute(name));
  }

  getAttributes(names) {
    const map = new LinkedHashMap();
    for (const name of names ?? Object.keys(this.#values)) map.put(name, this.getAttribute(name));
    return map;
  }

  getMemberships(type) {
    if (type !== IdType.GROUP && text(type) !== "GROUP") fail("java.lang.IllegalArgumentException", "Only IdType.GROUP");
    return this.#groups({ unknown: false });
  }

  /** Returns the groups that the user may be in. They grant nothing, and still restrict. AM has no such method. */
  getUnknownMemberships() {
    return this.#groups({ unknown: true });
  }

  #groups({ unknown }) {
    const groups = this.#host.ask(unknown ? "unknownGroups" : "groups", { universalId: this.#known.universalId }) ?? [];
    return new HashSet(groups.map((group) => new Identity(group, this.#host)));
  }
}
