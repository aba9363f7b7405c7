// `session`: the session of the user for whom a script runs, as AM's `SSOToken`.

import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";
import { string } from "../java/strings.js";

export class Session extends JavaObject {
  static className = "com.iplanet.sso.SSOToken";

  #known;

  /** Takes `{id, universalId, properties, secondsLeft, maxIdleMinutes, maxMinutes, authLevel}`. */
  constructor(known) {
    super();
    this.#known = known;
  }

  [Symbol.toPrimitive]() {
    return this.#known.id;
  }

  getProperty(name) {
    const value = this.#known.properties[String(name)];
    return value === undefined ? null : string(value);
  }

  setProperty() {
    fail("com.iplanet.sso.SSOException", "Scripts cannot change this session");
  }

  getTimeLeft() {
    return this.#known.secondsLeft;
  }

  getMaxIdleTime() {
    return this.#known.maxIdleMinutes;
  }

  getMaxSessionTime() {
    return this.#known.maxMinutes;
  }

  getAuthLevel() {
    return this.#known.authLevel;
  }

  /** Returns a name for the session. It opens nothing: scripts write it into logs and requests. */
  getTokenID() {
    return string(this.#known.id);
  }
}
