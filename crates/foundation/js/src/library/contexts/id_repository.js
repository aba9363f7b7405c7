// `idRepository`: users of the realm. What a script writes is a wish: the node decides on it after the run, and until
// then the script reads what it has written.

import { HashSet } from "../java/collections.js";
import { items } from "../java/elements.js";
import { JavaObject } from "../java/object.js";
import { text } from "../java/strings.js";
import { Identity } from "./identity.js";

/** Returns the values that a script hands over: a collection, an array or a single one. */
export const valuesOf = (given) => (text(given) === undefined ? Array.from(items(given), String) : [text(given)]);

export class User extends Identity {
  static className = "org.forgerock.openam.scripting.api.identity.ScriptedIdentity";

  #exists;
  #written;
  /** Attributes that are set and not stored yet. */
  #changed = new Map();

  /** `written` are the stored changes of this user, by attribute. */
  constructor(name, known, host, written) {
    super(known ?? { name, universalId: name, realm: "", type: "user" }, host);
    this.#exists = known !== null;
    this.#written = written;
  }

  exists() {
    return this.#exists;
  }

  isExists() {
    return this.#exists;
  }

  getAttribute(name) {
    const key = String(name).toLowerCase();
    const changed = this.#changed.get(key) ?? this.#written.get(key);
    if (changed) return new HashSet(changed.values);
    return this.#exists ? super.getAttribute(name) : new HashSet();
  }

  setAttribute(name, values) {
    this.#changed.set(String(name).toLowerCase(), { name: String(name), values: valuesOf(values) });
  }

  addAttribute(name, values) {
    this.setAttribute(name, [...this.getAttribute(name), ...valuesOf(values)]);
  }

  store() {
    for (const [key, change] of this.#changed) this.#written.set(key, change);
    this.#changed.clear();
  }
}

export class IdRepository extends JavaObject {
  static className = "org.forgerock.openam.scripting.api.ScriptedIdentityRepository";

  #host;
  /** What the node answered for a name. */
  #known = new Map();
  /** Changes by universal id. */
  #written = new Map();

  constructor(host) {
    super();
    this.#host = host;
  }

  /** Returns the stored changes: `[{universalId, attributes: {name: [value, …]}}]`. */
  static changes(repository) {
    const attributes = (written) => Object.fromEntries([...written.values()].map(({ name, values }) => [name, values]));
    const all = [...repository.#written].map(([universalId, written]) => ({
      universalId,
      attributes: attributes(written),
    }));
    return all.filter(({ attributes }) => Object.keys(attributes).length > 0);
  }

  /** Finds a user by name or universal id. There is always a result: `exists()` says whether there is a user. */
  getIdentity(given) {
    const name = String(given);
    if (!this.#known.has(name)) this.#known.set(name, this.#host.ask("user", { name }));
    const known = this.#known.get(name);
    const id = known?.universalId ?? name;
    if (!this.#written.has(id)) this.#written.set(id, new Map());
    return new User(name, known, this.#host, this.#written.get(id));
  }

  // The methods of the first generation store at once.

  getAttribute(user, attribute) {
    return this.getIdentity(user).getAttribute(attribute);
  }

  setAttribute(user, attribute, values) {
    const identity = this.getIdentity(user);
    identity.setAttribute(attribute, values);
    identity.store();
  }

  addAttribute(user, attribute, values) {
    const identity = this.getIdentity(user);
    identity.addAttribute(attribute, values);
    identity.store();
  }
}
