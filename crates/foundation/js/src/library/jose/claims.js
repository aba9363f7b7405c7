// `org.forgerock.json.jose.jwt.JwtClaimsSet`: the claims of a JSON Web Token (RFC 7519, section 4.1).

import { ArrayList } from "../java/collections.js";
import { toJava, toJson } from "../java/convert.js";
import { JsonValue } from "../java/json_value.js";
import { JavaObject } from "../java/object.js";
import { JavaDate } from "../java/util.js";

const seconds = (date) => Math.floor(Number(date) / 1000);

export class JwtClaimsSet extends JavaObject {
  static className = "org.forgerock.json.jose.jwt.JwtClaimsSet";

  /** Plain JSON values by name. */
  #claims = {};

  constructor(claims = {}) {
    super();
    this.setClaims(claims);
  }

  toJSON() {
    return this.#claims;
  }

  /** Returns the claims as JSON text. */
  build() {
    return JSON.stringify(this.#claims);
  }

  [Symbol.toPrimitive]() {
    return this.build();
  }

  setClaim(name, value) {
    this.#claims = { ...this.#claims, [String(name)]: toJson(value) };
  }

  setClaims(claims) {
    this.#claims = { ...this.#claims, ...toJson(claims) };
  }

  get(name) {
    return this.toJsonValue().get(name);
  }

  toJsonValue() {
    return new JsonValue(this.#claims);
  }

  getClaim(name) {
    return toJava(this.#claims[String(name)] ?? null);
  }

  #date(name) {
    const time = this.#claims[name];
    return typeof time === "number" ? new JavaDate(time * 1000) : null;
  }

  setIssuer(issuer) {
    this.setClaim("iss", String(issuer));
  }

  getIssuer() {
    return this.getClaim("iss");
  }

  setSubject(subject) {
    this.setClaim("sub", String(subject));
  }

  getSubject() {
    return this.getClaim("sub");
  }

  addAudience(audience) {
    this.setClaim("aud", [...this.getAudience(), String(audience)]);
  }

  getAudience() {
    return new ArrayList([this.#claims.aud ?? []].flat());
  }

  setJwtId(id) {
    this.setClaim("jti", String(id));
  }

  getJwtId() {
    return this.getClaim("jti");
  }

  setIssuedAtTime(date) {
    this.setClaim("iat", seconds(date));
  }

  getIssuedAtTime() {
    return this.#date("iat");
  }

  setExpirationTime(date) {
    this.setClaim("exp", seconds(date));
  }

  getExpirationTime() {
    return this.#date("exp");
  }

  setNotBeforeTime(date) {
    this.setClaim("nbf", seconds(date));
  }

  getNotBeforeTime() {
    return this.#date("nbf");
  }
}
