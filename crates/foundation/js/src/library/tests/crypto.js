// Digests, ciphers and JSON Web Tokens: that the right bytes reach the host, and come back.
//
// The host of these tests does no cryptography. Its results tell what it was asked, or add the bytes up.

import { fromUtf8, utf8 } from "../java/bytes.js";
import { attach } from "../java/realm.js";

const sum = (...bytes) => [bytes.flatMap((part) => Array.from(part)).reduce((total, byte) => total + byte, 0) % 251];

function subtle(operation, algorithm, ...given) {
  const iv = algorithm.iv ? `/${algorithm.iv.length}` : "";
  if (operation === "sign") return sum(...given);
  if (operation === "verify") return sum(given[0], given[1])[0] === given[2][0];
  return utf8(`${operation} ${algorithm.name}${iv} ${given.map((bytes) => fromUtf8(Array.from(bytes))).join(" ")}`);
}

export const globals = (script) => {
  attach(script, { subtle, random: (count) => new Uint8Array(count).fill(7) });
  return { text: fromUtf8 };
};

const jwt = (more) => `var fr = JavaImporter(
    org.forgerock.json.jose.builders, org.forgerock.json.jose.jws, org.forgerock.json.jose.jws.handlers,
    org.forgerock.json.jose.jwt, org.forgerock.secrets, org.forgerock.secrets.keys, javax.crypto.spec,
  );
  var key = new fr.SigningKey(new fr.SecretBuilder().secretKey(new fr.SecretKeySpec([1, 2], "Hmac")));
  var handler = new fr.SecretHmacSigningHandler(key);
  var claims = new fr.JwtClaimsSet();
  claims.setIssuer("me");
  claims.setExpirationTime(new Date(5000));
  var token = new fr.JwtBuilderFactory().jws(handler).headers().alg(fr.JwsAlgorithm.HS256).done().claims(claims).build();
  var read = new fr.JwtBuilderFactory().reconstruct(token, fr.SignedJwt);
  ${more}`;

export default [
  [
    "a digest of all parts",
    "var d = java.security.MessageDigest.getInstance('SHA1'); d.update([97, 98]); text(d.digest([99]))",
    "digest SHA-1 abc",
  ],
  [
    "a cipher",
    `var k = new javax.crypto.spec.SecretKeySpec([107], 'AES');
     var c = javax.crypto.Cipher.getInstance('AES/CBC/PKCS5Padding');
     c.init(javax.crypto.Cipher.ENCRYPT_MODE, k, new javax.crypto.spec.IvParameterSpec([1, 2])); text(c.doFinal([97]))`,
    "encrypt AES-CBC/2 k a",
  ],
  [
    "HMAC",
    `var m = javax.crypto.Mac.getInstance('HmacSHA256');
     m.init(new javax.crypto.spec.SecretKeySpec([1])); m.doFinal([2, 3])`,
    [6],
  ],
  ["random bytes", "var a = [0, 0]; new java.security.SecureRandom().nextBytes(a); a", [7, 7]],
  ["a signed token has three parts", jwt("token.split('.').length"), 3],
  ["a signed token is verified", jwt("read.verify(handler)"), true],
  ["a changed token is refused", jwt("new fr.SignedJwt(token.replace(/..$/, 'AA')).verify(handler)"), false],
  ["claims come back", jwt("[read.claimsSet.issuer, read.getClaimsSet().getExpirationTime().getTime()]"), ["me", 5000]],
  [
    "the key decides which algorithms may verify",
    jwt(`var rsa = new fr.SecretRSASigningHandler(org.forgerock.json.jose.jwk.RsaJWK.parse("{}"));
         try { read.verify(rsa); } catch (e) { e.message; }`),
    "org.forgerock.json.jose.exceptions.JwsSigningException: The key does not fit the algorithm HS256",
  ],
];
