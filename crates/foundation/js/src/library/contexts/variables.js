// `systemEnv` and `secrets`: values that administrators set for scripts.

import { toJava } from "../java/convert.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";
import { string, text } from "../java/strings.js";
import { utf8 } from "../java/bytes.js";

export class SystemEnv extends JavaObject {
  static className = "org.forgerock.openam.scripting.api.PrefixedScriptPropertyResolver";

  #host;

  constructor(host) {
    super();
    this.#host = host;
  }

  /** Returns null if there is neither a value nor a default. `type` is a name, or a Java class such as `Integer`. */
  getProperty(name, otherwise = null, type = "string") {
    const typeName = text(type) ?? String(type.className ?? type);
    const { value, error } = this.#host.ask("property", { name: String(name), type: typeName });
    if (error) fail("java.lang.IllegalArgumentException", error);
    return value === null ? otherwise : toJava(value);
  }
}

export class Secrets extends JavaObject {
  static className = "org.forgerock.openam.scripting.api.secrets.ScriptedSecrets";

  #host;

  constructor(host) {
    super();
    this.#host = host;
  }

  getGenericSecret(id) {
    const { value } = this.#host.ask("secret", { id: String(id) });
    if (value === null) fail("org.forgerock.secrets.NoSuchSecretException", `No secret ${id}`);
    return new Secret(value);
  }
}

export class Secret extends JavaObject {
  static className = "org.forgerock.openam.scripting.api.secrets.Secret";

  #text;

  constructor(text) {
    super();
    this.#text = text;
  }

  [Symbol.toPrimitive]() {
    return "Secret";
  }

  getAsUtf8() {
    return string(this.#text);
  }

  getAsBytes() {
    return utf8(this.#text);
  }
}
