// Bean properties: `response.status` reads `getStatus()`, `cookie.secure` reads `isSecure()`, and
// `request.uri = x` calls `setUri(x)`, as Rhino lets scripts write it.
//
// The properties are not declared anywhere. `beans` ends the prototype chain of every Java object, so the engine
// asks it only for names that the object and its class do not have. Calls of methods never come here.

import { typeError } from "./realm.js";

const ACCESSOR = /^(get|is|set)([A-Z]|$)/;

/** The method that finds members of objects such as JSON values, which have more properties than getters. */
export const MEMBER = Symbol("member");

const capital = (name) => name.charAt(0).toUpperCase() + name.slice(1);

export const beans = new Proxy(Object.freeze(Object.create(null)), {
  get(_, name, object) {
    // An accessor that the class does not have is no property either: without this, `getX` would look for `getGetX`.
    if (typeof name !== "string" || ACCESSOR.test(name)) return undefined;
    const getter = object[`get${capital(name)}`] ?? object[`is${capital(name)}`];
    return typeof getter === "function" ? getter.call(object) : object[MEMBER]?.(name);
  },

  set(_, name, value, object) {
    const setter = typeof name === "string" && !ACCESSOR.test(name) ? object[`set${capital(name)}`] : undefined;
    if (typeof setter !== "function") {
      const type = object.constructor?.className;
      throw typeError(`Java class "${type}" has no public instance field or method named "${String(name)}".`);
    }
    setter.call(object, value);
    return true;
  },
});
