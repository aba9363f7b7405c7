// `javax.crypto.Cipher` with AES. The host encrypts; modes that it does not have fail there.

import { signed } from "./bytes.js";
import { fail } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { random, subtle } from "./realm.js";
import { Engine } from "./security.js";

/** The start of an encryption, so that equal texts do not look equal. */
export class IvParameterSpec extends JavaObject {
  static className = "javax.crypto.spec.IvParameterSpec";

  #bytes;

  constructor(bytes) {
    super();
    this.#bytes = [...bytes];
  }

  getIV() {
    return [...this.#bytes];
  }
}

/** The same for GCM, whose tag has 128 bits here. */
export class GCMParameterSpec extends IvParameterSpec {
  static className = "javax.crypto.spec.GCMParameterSpec";

  constructor(bits, bytes) {
    super(bytes);
    if (Number(bits) !== 128) fail("java.lang.IllegalArgumentException", "Use a tag of 128 bits");
  }
}

export class Cipher extends Engine {
  static className = "javax.crypto.Cipher";
  static ENCRYPT_MODE = 1;
  static DECRYPT_MODE = 2;

  #mode;
  #operation;
  #key;
  #iv;
  #additionalData = [];

  constructor(mode) {
    super();
    this.#mode = mode;
  }

  /** Takes `AES/CBC/PKCS5Padding` and the like; `AES` alone is `AES/ECB/PKCS5Padding`, as in Java. */
  static getInstance(transformation) {
    const [name, mode = "ECB", padding = "PKCS5Padding"] = String(transformation).toUpperCase().split("/");
    const padded = mode === "GCM" ? padding === "NOPADDING" : /^PKCS[57]PADDING$/i.test(padding);
    if (name !== "AES" || !["ECB", "CBC", "GCM"].includes(mode) || !padded) {
      fail("java.security.NoSuchAlgorithmException", `Cannot find any provider supporting ${transformation}`);
    }
    return new Cipher(mode);
  }

  init(operation, key, parameters) {
    this.#operation = operation === Cipher.DECRYPT_MODE ? "decrypt" : "encrypt";
    this.#key = key.getEncoded();
    this.#iv = parameters?.getIV();
    if (this.#iv === undefined && this.#mode !== "ECB") this.#iv = random(this.#mode === "GCM" ? 12 : 16).map(signed);
  }

  getIV() {
    return this.#iv ?? null;
  }

  updateAAD(bytes) {
    this.#additionalData = this.#additionalData.concat(bytes);
  }

  doFinal(last) {
    if (this.#key === undefined) fail("java.lang.IllegalStateException", "Cipher not initialized");
    const algorithm = { name: `AES-${this.#mode}`, iv: this.#iv, additionalData: this.#additionalData.splice(0) };
    return subtle(this.#operation, algorithm, this.#key, Engine.take(this, last));
  }
}
