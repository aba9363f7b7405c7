// Classes of AM's OAuth 2.0 provider that scripts construct, read or throw.

import { HashSet, LinkedHashMap } from "./collections.js";
import { enumOf } from "./enums.js";
import { exceptionClass } from "./exceptions.js";
import { JavaObject } from "./object.js";
import { string, text } from "./strings.js";

const nullable = (value) => (value === null || value === undefined ? null : string(String(value)));

/** A claim that a client asks for; `values` are those that it accepts. */
export class Claim extends JavaObject {
  static className = "org.forgerock.openidconnect.Claim";

  #name;
  #locale;
  #values;
  #essential;

  /** `new Claim(name)`, or `new Claim(name, locale, values, essential)`. */
  constructor(name, locale = null, values = [], essential = false) {
    super();
    // Names such as `given_name#de` carry the locale.
    const [plain, tag] = String(name).split("#");
    this.#name = plain;
    this.#locale = text(locale) ?? tag ?? null;
    this.#values = new HashSet(values ?? []);
    this.#essential = Boolean(essential);
  }

  [Symbol.toPrimitive]() {
    return String(this.getNameWithLocale());
  }

  toJSON() {
    return { name: this.#name, locale: this.#locale, values: this.#values, essential: this.#essential };
  }

  getName() {
    return string(this.#name);
  }

  getLocale() {
    return nullable(this.#locale);
  }

  getNameWithLocale() {
    return string(this.#locale ? `${this.#name}#${this.#locale}` : this.#name);
  }

  getValues() {
    return this.#values;
  }

  isEssential() {
    return this.#essential;
  }
}

/** What a claims script returns: claims by name, and the names of claims by scope. */
export class UserInfoClaims extends JavaObject {
  static className = "org.forgerock.oauth2.core.UserInfoClaims";

  #values;
  #compositeScopes;

  constructor(values = new LinkedHashMap(), compositeScopes = new LinkedHashMap()) {
    super();
    this.#values = values;
    this.#compositeScopes = compositeScopes;
  }

  toJSON() {
    return { values: this.#values, compositeScopes: this.#compositeScopes };
  }

  getValues() {
    return this.#values;
  }

  getCompositeScopes() {
    return this.#compositeScopes;
  }
}

const TRUST = [
  ...["issuer", "resourceOwnerIdentityClaim", "consentedScopesClaim", "allowedSubjects"],
  ...["jwkSet", "jwksUri", "jwksCacheTimeout", "jwksCacheMissCacheTime"],
];

/** What a script for JWT issuers returns: whom the provider trusts, and where its keys are. */
export class TrustedJwtIssuerConfig extends JavaObject {
  static className = "org.forgerock.oauth2.core.TrustedJwtIssuerConfig";

  #config;

  /** Takes the values in the order of `TRUST`. */
  constructor(...given) {
    super();
    this.#config = Object.fromEntries(TRUST.map((name, index) => [name, given[index] ?? null]));
  }

  toJSON() {
    return this.#config;
  }
}

export const GrantType = enumOf("org.forgerock.oauth2.core.GrantType", [
  "AUTHORIZATION_CODE",
  "IMPLICIT",
  "PASSWORD",
  "CLIENT_CREDENTIALS",
  "REFRESH_TOKEN",
  "DEVICE_CODE",
  "JWT_BEARER",
  "SAML2_BEARER",
  "TOKEN_EXCHANGE",
  "BACK_CHANNEL_REQUEST",
]);

const EXCEPTIONS = "org.forgerock.oauth2.core.exceptions";

export const OAuth2Exception = exceptionClass(`${EXCEPTIONS}.OAuth2Exception`);

/** The exceptions that end a request with an OAuth error of the same name. */
export const exceptions = [
  "AccessDeniedException",
  "InvalidClientException",
  "InvalidGrantException",
  "InvalidRequestException",
  "InvalidScopeException",
  "NotFoundException",
  "ServerException",
  "UnauthorizedClientException",
].map((name) => exceptionClass(`${EXCEPTIONS}.${name}`, OAuth2Exception));
