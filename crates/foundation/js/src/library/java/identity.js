// `com.sun.identity.idm.IdType`: kinds of identities.

import { JavaObject } from "./object.js";
import { string } from "./strings.js";

export class IdType extends JavaObject {
  static className = "com.sun.identity.idm.IdType";

  #name;

  constructor(name) {
    super();
    this.#name = name;
  }

  [Symbol.toPrimitive]() {
    return `IdType: ${this.#name}`;
  }

  getName() {
    return string(this.#name);
  }

  static USER = new IdType("user");
  static GROUP = new IdType("group");
  static ROLE = new IdType("role");
  static AGENT = new IdType("agent");
  static AGENTONLY = new IdType("agentonly");
  static REALM = new IdType("realm");
}
