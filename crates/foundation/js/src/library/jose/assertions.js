// `jwtAssertion` and `jwtValidator` of next-generation scripts: JSON Web Tokens with the script's own keys.

import { decode } from "../java/base64.js";
import { fromUtf8 } from "../java/bytes.js";
import { toJava, toJson } from "../java/convert.js";
import { fail } from "../java/exceptions.js";
import { JavaObject } from "../java/object.js";
import { SecretKeySpec } from "../java/security.js";
import { randomUuid } from "../java/util.js";
import { decrypt, encrypt } from "./encryption.js";
import { decodeJson, isSigned, sign } from "./jwt.js";
import { RsaJWK, SecretHmacSigningHandler, SecretRSASigningHandler } from "./keys.js";

const TYPES = ["SIGNED", "SIGNED_THEN_ENCRYPTED", "ENCRYPTED_THEN_SIGNED"];

const refuse = (message) => fail("java.lang.IllegalArgumentException", message);

function keyOf(data, name) {
  const bytes = decode(String(data[name] ?? ""));
  return bytes?.length > 0 ? bytes : fail("org.forgerock.secrets.NoSuchSecretException", `Set ${name}, in Base64`);
}

/** Reads the argument of both bindings. */
function read(given) {
  const data = toJson(given, { size: 256 * 1024 }) ?? {};
  if (!TYPES.includes(data.jwtType)) refuse(`Set jwtType to one of ${TYPES.join(", ")}`);
  const secret = data.jwtType === "SIGNED" ? undefined : keyOf(data, "encryptionKey");
  if (secret && secret.length !== 32) refuse("Set encryptionKey to 32 bytes, in Base64");
  const [iss, sub] = [data.issuer ?? data.accountId, data.subject ?? data.accountId];
  const named = Object.entries({ iss, sub, aud: data.audience, typ: data.type }).filter(([, value]) => value != null);
  return { data, secret, claims: { ...data.claims, ...Object.fromEntries(named) } };
}

/** Returns the handler for `signingKey`. A public key is never taken for a shared one (RFC 8725, section 3.1). */
function handlerOf(data) {
  const bytes = keyOf(data, "signingKey");
  const isDer = bytes[0] === 0x30 && (bytes[1] & 255) === 0x82 && bytes.length > 256;
  const isPublic = isDer || /"kty"|-----BEGIN/.test(fromUtf8(bytes));
  return new (isPublic ? SecretRSASigningHandler : SecretHmacSigningHandler)(new SecretKeySpec(bytes));
}

export class JwtAssertion extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.JwtAssertionScriptWrapper";

  generateJwt(given) {
    const { data, secret, claims } = read(given);
    const iat = Math.floor(Date.now() / 1000);
    const exp = iat + Math.floor(60 * (data.validityMinutes ?? 5));
    const payload = JSON.stringify({ ...claims, iat, exp, jti: data.jwtId ?? randomUuid() });
    const isRsa = String(data.jwsAlgorithm).startsWith("RS");
    const jwk = isRsa ? RsaJWK.parse(data.privateKey ?? refuse("Set privateKey to a JSON Web Key")) : undefined;
    const handler = jwk ? new SecretRSASigningHandler(jwk) : handlerOf(data);
    const header = { typ: "JWT", alg: data.jwsAlgorithm, kid: jwk?.getKeyId() ?? undefined };
    if (data.jwtType === "ENCRYPTED_THEN_SIGNED") {
      return sign(handler, { ...header, cty: "JWT" }, encrypt(secret, payload));
    }
    const signed = sign(handler, header, payload);
    return secret ? encrypt(secret, signed, "JWT") : signed;
  }
}

/** Returns the claims of a token; undefined if it is malformed, or not made with these keys. */
function opened({ jwt, jwtType }, handler, secret) {
  try {
    const parts = (jwtType === "SIGNED_THEN_ENCRYPTED" ? decrypt(secret, jwt) : jwt).split(".");
    if (!isSigned(handler, parts) || "crit" in decodeJson(parts[0])) return undefined;
    const payload = fromUtf8(decode(parts[1]));
    return JSON.parse(jwtType === "ENCRYPTED_THEN_SIGNED" ? decrypt(secret, payload) : payload);
  } catch {
    return undefined;
  }
}

export class JwtValidator extends JavaObject {
  static className = "org.forgerock.openam.scripting.bindings.JwtValidatorScriptWrapper";

  /** Returns the claims, the registered ones also by AM's names; null if the token is not valid. */
  validateJwtClaims(given) {
    const { data, secret, claims: expected } = read(given);
    const claims = opened(data, handlerOf(data), secret) ?? {};
    const { iss = null, sub = null, typ = null, jti = null, iat = 0, nbf = 0, exp } = claims;
    const audience = [claims.aud ?? []].flat();
    const [now, skew] = [Date.now() / 1000, Number(data.clockSkew ?? 0)];
    const isCurrent = [exp, iat, nbf].every(Number.isFinite) && now - skew < exp && Math.max(iat, nbf) <= now + skew;
    const fits = ([name, value]) =>
      name === "aud"
        ? [value].flat().some((wanted) => audience.includes(wanted))
        : JSON.stringify(claims[name]) === JSON.stringify(value);
    if (!isCurrent || !Object.entries(expected).every(fits)) return null;
    const times = { issuedAt: iat * 1000, expirationTime: exp * 1000 };
    return toJava({ ...claims, issuer: iss, subject: sub, audience, type: typ, jwtId: jti, ...times });
  }
}
