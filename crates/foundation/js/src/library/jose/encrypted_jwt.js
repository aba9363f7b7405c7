// AM's classes for encrypted and nested JSON Web Tokens (RFC 7519, section 7), with the algorithms of `encryption.js`.

import { decode } from "../java/base64.js";
import { fromUtf8 } from "../java/bytes.js";
import { enumOf } from "../java/enums.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";
import { JwtClaimsSet } from "./claims.js";
import { decrypt, encrypt } from "./encryption.js";
import { SignedJwt, isSigned } from "./jwt.js";

export const JweAlgorithm = enumOf("org.forgerock.json.jose.jwe.JweAlgorithm", ["DIRECT"]);
export const EncryptionMethod = enumOf("org.forgerock.json.jose.jwe.EncryptionMethod", ["A128CBC_HS256"]);

/** @param {string} message */
const reject = (message) => fail("org.forgerock.json.jose.exceptions.JweException", message);

/** @param {{ getEncoded(): number[] }} key */
function bytesOf(key) {
  const bytes = Array.from(key.getEncoded(), (byte) => byte & 255);
  return bytes.length === 32 ? bytes : reject("The encryption key must have 32 bytes");
}

/**
 * Encrypts the payload of a builder, whose header has the names of Java's constants.
 * @param {{ getEncoded(): number[] }} key
 * @param {Record<string, string>} header
 * @param {string} payload
 */
export function encryptWith(key, header, payload) {
  if (header.alg !== "DIRECT" || header.enc !== "A128CBC_HS256") {
    reject("Use JweAlgorithm.DIRECT with EncryptionMethod.A128CBC_HS256");
  }
  return encrypt(bytesOf(key), payload, header.cty, header);
}

export class EncryptedJwt extends JavaObject {
  static className = "org.forgerock.json.jose.jwe.EncryptedJwt";

  #compact;
  /** @type {string | undefined} */
  #payload;

  /** @param {unknown} compact */
  constructor(compact) {
    super();
    this.#compact = String(compact);
  }

  /** @param {EncryptedJwt} jwt */
  static payloadOf(jwt) {
    return jwt.#payload ?? reject("Call decrypt first");
  }

  /** @param {{ getEncoded(): number[] }} key */
  decrypt(key) {
    this.#payload = decrypt(bytesOf(key), this.#compact) ?? reject("Decryption failed");
  }

  getClaimsSet() {
    return new JwtClaimsSet(JSON.parse(EncryptedJwt.payloadOf(this)));
  }
}

export class SignedThenEncryptedJwt extends EncryptedJwt {
  static className = "org.forgerock.json.jose.jwe.SignedThenEncryptedJwt";

  /** @param {unknown} handler */
  verify(handler) {
    return new SignedJwt(EncryptedJwt.payloadOf(this)).verify(handler);
  }

  getClaimsSet() {
    return new SignedJwt(EncryptedJwt.payloadOf(this)).getClaimsSet();
  }
}

export class EncryptedThenSignedJwt extends EncryptedJwt {
  static className = "org.forgerock.json.jose.jws.EncryptedThenSignedJwt";

  #parts;

  /** @param {unknown} compact */
  constructor(compact) {
    const parts = String(compact).split(".");
    super(fromUtf8(decode(parts[1] ?? "") ?? reject("Not a signed JWT")));
    this.#parts = parts;
  }

  /** @param {unknown} handler */
  verify(handler) {
    return isSigned(handler, this.#parts);
  }
}
