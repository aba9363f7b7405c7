// Cryptography with the real host: `utils.crypto.subtle`, `jwtAssertion` and `jwtValidator`.

import { decode, encode } from "../java/base64.js";
import { fromUtf8, utf8 } from "../java/bytes.js";
import { JwtAssertion, JwtValidator } from "../jose/assertions.js";
import { Subtle } from "../utils.js";
import v from "./vectors.js";

export const nextGeneration = true;

const USUAL = { jwtType: "SIGNED", issuer: "me", audience: "you", signingKey: v.key, encryptionKey: v.jweKey };

export const globals = () => ({
  ...{ v, decode, encode, utf8, fromUtf8 },
  subtle: new Subtle(),
  data: utf8("data"),
  key: decode(v.key),
  rsa: utf8(JSON.stringify(v.jwk)),
  make: (more) => new JwtAssertion().generateJwt({ ...USUAL, jwsAlgorithm: "HS256", ...more }),
  check: (jwt, more) => new JwtValidator().validateJwtClaims({ ...USUAL, jwt, ...more })?.get("issuer") ?? null,
});

const fails = (call) => `try { ${call}; false } catch (e) { true }`;

const aes = (name, iv, expected) => [
  name,
  `var a = {name: "${name}", iv: key.slice(0, ${iv})}, e = subtle.encrypt(a, key, data);
   [encode(e), fromUtf8(subtle.decrypt(a, key, e))]`,
  [expected, "data"],
];

const jwt = (type) => [
  `a token that is ${type} needs its key, and all of its text`,
  `var t = {jwtType: "${type}"}, jwt = make(t);
   [check(jwt, t), check(jwt.slice(0, -8) + "AAAAAAAA", t), check(jwt, {...t, signingKey: v.jweKey})]`,
  ["me", null, null],
];

export default [
  aes("AES", 0, v.ecb),
  aes("AES-CBC", 16, v.cbc),
  aes("AES-GCM", 12, v.gcm),
  [
    "GCM covers additional data",
    fails("subtle.decrypt({name: 'AES-GCM', iv: key.slice(20), additionalData: [1]}, key, decode(v.gcm))"),
    true,
  ],
  ["no data is no ciphertext", fails("subtle.decrypt('AES', key, [])"), true],
  ["an object is no key", fails("subtle.sign('HMAC', {}, data)"), true],
  [
    "PBKDF2 (RFC 6070)",
    "encode(subtle.deriveKey({name: 'PBKDF2', hash: 'SHA-1', salt: utf8('salt'), iterations: 2}, 'password', 160))",
    "6mwBTcctb4zNHtkqzh1B8NjeiVc=",
  ],
  ["PBKDF2 is bounded", fails("subtle.deriveKey({name: 'PBKDF2', iterations: 1e9}, key, 256)"), true],
  ["RSA signs", "encode(subtle.sign('RSA', rsa, data))", v.rsaSigned],
  ["RSA verifies", "[data, key].map((d) => subtle.verify('RSA', rsa, d, decode(v.rsaSigned)))", [true, false]],
  ["OAEP", "fromUtf8(subtle.decrypt('RSA-OAEP', rsa, decode(v.oaep)))", "data"],
  ["RSA encrypts", "fromUtf8(subtle.decrypt('RSA', rsa, subtle.encrypt('RSA', decode(v.rsaPublic), data)))", "data"],
  [
    "ECDSA verifies",
    "[data, key].map((d) => subtle.verify('ECDSA', decode(v.ecPublic), d, decode(v.ecSigned)))",
    [true, false],
  ],
  [
    "a new pair of keys",
    `var k = subtle.generateKey({name: "ECDSA", namedCurve: "P-384"}), a = {name: "ECDSA", hash: "SHA-384"};
     subtle.verify(a, k.publicKey, data, subtle.sign(a, k.privateKey, data))`,
    true,
  ],
  ...["SIGNED", "SIGNED_THEN_ENCRYPTED", "ENCRYPTED_THEN_SIGNED"].map(jwt),
  ["a token from elsewhere", "check(v.jwe, {jwtType: 'SIGNED_THEN_ENCRYPTED'})", "me"],
  ["RS256", "check(make({jwsAlgorithm: 'RS256', privateKey: v.jwk}), {signingKey: v.rsaPublic})", "me"],
  [
    "a public key is no shared key",
    `var content = make().replace(/\\.[^.]*$/, ""), mac = subtle.sign("HMAC", decode(v.rsaPublic), utf8(content));
     check(content + "." + encode(mac, {urlSafe: true}), {signingKey: v.rsaPublic})`,
    null,
  ],
  ["no signature", "check('eyJhbGciOiJub25lIn0.' + make().split('.')[1] + '.')", null],
  [
    "other claims than expected",
    "[{issuer: 'x'}, {audience: 'x'}, {subject: 'x'}, {claims: {a: 1}}].map((more) => check(make(), more))",
    [null, null, null, null],
  ],
  ["expiry", "var old = make({validityMinutes: -1}); [check(old), check(old, {clockSkew: 600})]", [null, "me"]],
  ["a missing key is an error", fails("check(make(), {signingKey: ''})"), true],
];
