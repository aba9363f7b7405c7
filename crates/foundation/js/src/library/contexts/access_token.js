// `accessToken`, and scripts that change it before it is issued.
//
// | what a script does                      | result                                                                |
// |-----------------------------------------|-----------------------------------------------------------------------|
// | `setField`, `removeField`, `setFields`  | `fields`: the node decides which of them a token may have             |
// | changes `getScope()`, calls `setScope`  | `scope`                                                               |
// | `setExpiryTime`                         | `expires`, milliseconds: the node takes it if it is earlier           |
// | `setMayAct`, `setAct`                   | `mayAct`, `act`                                                       |
// | `addExtraData`, `addExtraJsonData`      | `response`: members of the token response                             |
// | other setters                           | no effect; `ignored` has their names, for a warning in the log        |

import { ArrayList, HashSet, LinkedHashMap } from "../java/collections.js";
import { toJava, toJson } from "../java/convert.js";
import { lambda } from "../java/elements.js";
import { JavaObject } from "../java/object.js";
import { string } from "../java/strings.js";
import { common } from "./common.js";

const nullable = (value) => (value === null || value === undefined ? null : string(String(value)));

export class AccessToken extends JavaObject {
  static className = "org.forgerock.oauth2.core.AccessToken";

  #token;
  #scope;
  #fields = new Map();
  #response = new Map();
  #changes = {};
  #ignored = new Set();

  /** Takes what the node knows of the token: `{clientId, owner, realm, scope, expires, …}`. */
  constructor(token) {
    super();
    this.#token = token;
    this.#scope = new HashSet(token.scope);
  }

  /** Returns what the script has changed, as plain JSON. */
  static changes(token) {
    const values = (map) => {
      const plain = Object.create(null);
      map.forEach((value, name) => (plain[name] = toJson(value)));
      return plain;
    };
    return {
      ...token.#changes,
      scope: toJson([...token.#scope].map(String)),
      fields: values(token.#fields),
      response: values(token.#response),
      ignored: [...token.#ignored],
    };
  }

  toMap() {
    return toJava({ access_token: this.#token.id, scope: this.#token.scope, token_type: "Bearer", ...this.#expiresIn });
  }

  get #expiresIn() {
    return { expires_in: Math.floor((this.#token.expires - Date.now()) / 1000) };
  }

  getTokenInfo() {
    return this.toMap();
  }

  getCustomFields() {
    const map = new LinkedHashMap();
    for (const [name, value] of this.#fields) map.put(name, value);
    return map;
  }

  getField(name) {
    const key = String(name);
    const value = this.#fields.has(key) ? this.#fields.get(key) : this.#token.claims?.[key];
    return value === undefined ? null : toJava(value);
  }

  /** Null removes a field; undefined changes nothing. */
  setField(name, value) {
    if (value === null) this.#fields.set(String(name), null);
    else if (value !== undefined) this.#fields.set(String(name), value);
  }

  setFields(fields) {
    for (const name of fields instanceof LinkedHashMap ? fields.keySet() : Object.keys(fields)) {
      this.setField(name, fields[name]);
    }
  }

  removeField(name) {
    this.#fields.set(String(name), null);
  }

  /** Returns the token's own scope: changes of the set are changes of the token. */
  getScope() {
    return this.#scope;
  }

  setScope(scope) {
    this.#scope = scope instanceof HashSet ? scope : new HashSet(scope ?? []);
  }

  removeScopes() {
    this.#scope = new HashSet();
  }

  getAudience() {
    return new ArrayList([this.#token.clientId]);
  }

  getExpiryTime() {
    return this.#changes.expires ?? this.#token.expires;
  }

  setExpiryTime(milliseconds) {
    this.#changes.expires = Number(milliseconds);
  }

  isExpired() {
    return false;
  }

  getAuthTimeSeconds() {
    return this.#token.authTime;
  }

  getMayAct() {
    return toJava(this.#changes.mayAct ?? null);
  }

  setMayAct(value) {
    this.#changes.mayAct = toJson(value);
  }

  getAct() {
    return toJava(this.#changes.act ?? null);
  }

  setAct(value) {
    this.#changes.act = toJson(value);
  }

  addExtraData(name, value) {
    this.#response.set(String(name), typeof value === "function" ? lambda(value)() : value);
  }

  addExtraJsonData(name, value) {
    this.addExtraData(name, value);
  }

  static ignore(token, name) {
    token.#ignored.add(name);
  }

  static member(token, name) {
    return token.#token[name];
  }
}

/** Members that scripts may read. Their setters exist, but a script cannot change whose token this is. */
const MEMBERS = {
  ClientId: "clientId",
  ResourceOwnerId: "owner",
  Realm: "realm",
  AuditTrackingId: "auditTrackingId",
  AuthGrantId: "authGrantId",
  TokenId: "id",
  TokenName: "tokenName",
  TokenType: "tokenType",
  GrantType: "grantType",
  Nonce: "nonce",
  Claims: "claimsParameter",
  AuthLevel: "authLevel",
  ConfirmationKey: "confirmationKey",
  Permissions: "permissions",
};

for (const [name, member] of Object.entries(MEMBERS)) {
  const methods = {
    [`get${name}`]() {
      return nullable(AccessToken.member(this, member));
    },
    [`set${name}`]() {
      AccessToken.ignore(this, `set${name}`);
    },
    [`remove${name}`]() {
      AccessToken.ignore(this, `remove${name}`);
    },
  };
  for (const [name, value] of Object.entries(methods)) {
    Object.defineProperty(AccessToken.prototype, name, { value, configurable: true, writable: true });
  }
}
for (const name of ["setId", "setAuthTime", "removeAuthTime"]) {
  const value = function () {
    AccessToken.ignore(this, name);
  };
  Object.defineProperty(AccessToken.prototype, name, { value, configurable: true, writable: true });
}

const modification = (nextGeneration) => ({
  nextGeneration,
  open(input, host) {
    const token = new AccessToken(input.token);
    const globals = common(input, host, { nextGeneration });
    globals.accessToken = () => token;
    globals.scopes = () => new HashSet(input.token.scope);
    return { globals, result: () => AccessToken.changes(token) };
  },
});

export const accessToken = modification(false);
export const accessTokenNext = modification(true);
