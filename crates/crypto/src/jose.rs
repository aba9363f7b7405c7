//! JWTs that others have signed, and their public keys.
//!
//! | source            | requirement                                                    | implemented in         |
//! |-------------------|----------------------------------------------------------------|------------------------|
//! | RFC 7515 §5.2     | a compact JWS with an object as payload                        | [`Signed::parse`]      |
//! | RFC 7515 §4.1.11  | an extension that must be understood is refused                | [`Signed::parse`]      |
//! | RFC 8725 §3.1     | whoever verifies names the algorithms; the header only chooses | [`Signed::verify`]     |
//! | RFC 8725 §3.10    | `jwk`, `jku`, `x5u` and `x5c` in a header provide no key       | [`Signed::verify`]     |
//! | RFC 7517 §4       | a key for another use, operation or algorithm does not count   | [`PublicKey::serves`]  |
//! | RFC 7517 §4.5     | with a key id, only keys with that id count                    | [`KeySet::candidates`] |
//! | RFC 7518 §6, 8037 | RSA of 2048 to 8192 bits, P-256, P-384, P-521, Ed25519         | [`PublicKey::parse`]   |
//! | RFC 7638          | thumbprint                                                     | [`PublicKey::parse`]   |

pub mod decryption;
pub mod encryption;
mod signature;
pub mod validity;

pub use signature::{Mac, SignatureAlgorithm};

use crate::{keys::Algorithm, thumbprint::Thumbprint};
use aws_lc_rs::{
    encoding::{AsDer, PublicKeyX509Der},
    rsa::PublicKeyComponents,
    signature::{ParsedPublicKey, VerificationAlgorithm},
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_base::text::json;
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::sync::OnceLock;

/// Maximum length of a JWS that is parsed, in bytes.
const MAX_BYTES: usize = 64 << 10;

/// Largest number of values in a header or payload.
const MAX_VALUES: usize = 4096;

/// Lengths of an RSA modulus, bytes.
const MODULUS: std::ops::RangeInclusive<usize> = 256..=1024;

/// Largest number of keys in a set.
pub const MAX_KEYS: usize = 100;

/// Largest number of keys that are tried for a signature without a key id.
const MAX_TRIED: usize = 10;

/// Signed object of somebody else, which nobody has verified yet.
pub struct Signed<'j> {
    /// Header (RFC 7515 §4).
    pub header: Map<String, Value>,
    claims: Map<String, Value>,
    /// Algorithm that the header names.
    pub algorithm: SignatureAlgorithm,
    message: &'j [u8],
    signature: Vec<u8>,
}

impl<'j> Signed<'j> {
    /// Parses a compact JWS; `None` if it is none, or ambiguous, or needs an extension.
    pub fn parse(jws: &'j str) -> Option<Self> {
        if jws.len() > MAX_BYTES {
            return None;
        }
        let (message, signature) = jws.rsplit_once('.')?;
        let (header, claims) = message.split_once('.')?;
        let object = |part: &str| json::object(&URL_SAFE_NO_PAD.decode(part).ok()?, MAX_VALUES);
        let (header, claims) = (object(header)?, object(claims)?);
        let text = |name: &str| header.get(name).is_none_or(Value::is_string);
        let is_plain = !["crit", "b64", "zip"].iter().any(|name| header.contains_key(*name));
        let algorithm = SignatureAlgorithm::parse(header.get("alg")?.as_str()?)?;
        let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
        (is_plain && text("kid") && text("typ") && text("cty")).then_some(Self {
            header,
            claims,
            algorithm,
            message: message.as_bytes(),
            signature,
        })
    }

    /// Returns a claim that is not verified, to find out whose keys to use.
    pub fn says(&self, claim: &str) -> Option<&str> {
        self.claims.get(claim)?.as_str()
    }

    /// Returns all claims, not verified: to refuse what could not be accepted anyway.
    pub fn unverified(&self) -> &Map<String, Value> {
        &self.claims
    }

    /// Returns the id of the key.
    pub fn kid(&self) -> Option<&str> {
        self.header.get("kid")?.as_str()
    }

    /// Returns the claims if one of `keys` has signed them with one of the algorithms `allowed`.
    pub fn verify(&self, keys: &KeySet, allowed: &[Algorithm]) -> Option<&Map<String, Value>> {
        let algorithm = self.algorithm.of_key().filter(|algorithm| allowed.contains(algorithm))?;
        let mut candidates = keys.candidates(self.kid(), algorithm).take(MAX_TRIED);
        candidates.any(|key| key.has_signed(algorithm, self.message, &self.signature)).then_some(&self.claims)
    }

    /// Whether `key` has signed it.
    pub fn is_signed_by(&self, key: &PublicKey) -> bool {
        self.algorithm.of_key().is_some_and(|algorithm| key.has_signed(algorithm, self.message, &self.signature))
    }

    /// Returns the claims if they were signed with `secret`.
    pub fn verify_with_secret(&self, secret: &[u8]) -> Option<&Map<String, Value>> {
        let SignatureAlgorithm::Secret(mac) = self.algorithm else { return None };
        mac.has_signed(secret, self.message, &self.signature).then_some(&self.claims)
    }
}

/// Returns a compact JWS of `claims`, signed with `secret`; `None` if the secret is too short.
pub fn sign_with_secret(mac: Mac, secret: &[u8], r#type: &str, claims: &impl Serialize) -> Option<String> {
    let header = json!({ "typ": r#type, "alg": mac.name() }).to_string();
    let message = [header, serde_json::to_string(claims).ok()?].map(|part| URL_SAFE_NO_PAD.encode(part)).join(".");
    let signature = URL_SAFE_NO_PAD.encode(mac.sign(secret, message.as_bytes())?);
    Some(format!("{message}.{signature}"))
}

/// Public key of somebody else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicKey {
    /// Key id.
    pub kid: Option<Box<str>>,
    /// Thumbprint (RFC 7638).
    pub thumbprint: Thumbprint,
    /// Certificate that was registered with it: the first of `x5c` (RFC 7517 §4.7).
    pub certificate: Option<Thumbprint>,
    /// Algorithm whose keys have this form: see [`Algorithm::of_key`].
    kind: Algorithm,
    /// Only algorithm for which the key may be used.
    only: Option<Box<str>>,
    for_signatures: bool,
    for_encryption: bool,
    /// `SubjectPublicKeyInfo`, or the point of an elliptic curve.
    bytes: Box<[u8]>,
    parsed: Parsed,
}

/// A key as the library has prepared it for the first algorithm that was used. For RSA, preparing takes as long as
/// verifying.
#[derive(Clone, Debug, Default)]
struct Parsed(OnceLock<Option<(Algorithm, ParsedPublicKey)>>);

/// Keys are the same whether they have been used or not.
impl PartialEq for Parsed {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Parsed {}

impl PublicKey {
    /// Parses a JWK. `None` for a symmetric or a private key, and for one that is invalid or of an unknown kind.
    pub fn parse(jwk: &Value) -> Option<Self> {
        let text = |name: &str| jwk.get(name)?.as_str();
        let bytes = |name: &str| URL_SAFE_NO_PAD.decode(text(name)?.trim_end_matches('=')).ok();
        if ["d", "k", "p", "q"].iter().any(|secret| jwk.get(secret).is_some()) {
            return None;
        }
        let (kind, key, canonical) = match text("kty")? {
            "RSA" => {
                // Some libraries write the zero byte that Java puts before a large number.
                let number = |name: &str| -> Option<Vec<u8>> {
                    Some(bytes(name)?.into_iter().skip_while(|byte| *byte == 0).collect())
                };
                let (n, e) = (number("n")?, number("e")?);
                if !MODULUS.contains(&n.len()) {
                    return None;
                }
                let names =
                    [("e", URL_SAFE_NO_PAD.encode(&e)), ("kty", "RSA".into()), ("n", URL_SAFE_NO_PAD.encode(&n))];
                let der: PublicKeyX509Der<'_> = PublicKeyComponents { n, e }.as_der().ok()?;
                (Algorithm::RS256, der.as_ref().to_vec(), canonical(&names))
            }
            "EC" => {
                let (kind, length) = match text("crv")? {
                    "P-256" => (Algorithm::ES256, 32),
                    "P-384" => (Algorithm::ES384, 48),
                    "P-521" => (Algorithm::ES512, 66),
                    _ => return None,
                };
                let (x, y) = (bytes("x")?, bytes("y")?);
                if x.len() != length || y.len() != length {
                    return None;
                }
                let point = [&[4], &*x, &*y].concat();
                let [x, y] = [x, y].map(|part| URL_SAFE_NO_PAD.encode(part));
                (kind, point, canonical(&[("crv", text("crv")?.into()), ("kty", "EC".into()), ("x", x), ("y", y)]))
            }
            "OKP" if text("crv")? == "Ed25519" => {
                let x = bytes("x")?;
                let names = [("crv", "Ed25519".into()), ("kty", "OKP".into()), ("x", URL_SAFE_NO_PAD.encode(&x))];
                (Algorithm::EdDSA, x, canonical(&names))
            }
            _ => return None,
        };
        let operations = jwk.get("key_ops").and_then(Value::as_array);
        let is_for = |purpose: &str, known: &[&str]| {
            text("use").is_none_or(|named| named == purpose)
                && operations.is_none_or(|names| names.iter().any(|name| known.iter().any(|it| name == it)))
        };
        let key = Self {
            kid: text("kid").map(Into::into),
            thumbprint: Thumbprint::of(canonical.as_bytes()),
            certificate: {
                let first = jwk.get("x5c").and_then(|chain| chain.get(0)?.as_str());
                first.and_then(|der| STANDARD.decode(der).ok()).map(|der| Thumbprint::of(&der))
            },
            kind,
            only: text("alg").map(Into::into),
            for_signatures: is_for("sig", &["verify"]),
            for_encryption: is_for("enc", &["encrypt", "wrapKey", "deriveKey", "deriveBits"]),
            bytes: key.into(),
            parsed: Parsed::default(),
        };
        key.is_valid().then_some(key)
    }

    /// Reads a key in DER (`SubjectPublicKeyInfo`), as certificates have it, for signatures or for encryption.
    pub fn of_info(info: &[u8], for_encryption: bool) -> Option<Self> {
        let kinds = [Algorithm::RS256, Algorithm::ES256, Algorithm::ES384, Algorithm::ES512, Algorithm::EdDSA];
        let thumbprint = Thumbprint::of(info);
        let key = |kind| Self {
            kid: None,
            thumbprint,
            certificate: None,
            kind,
            only: None,
            for_signatures: !for_encryption,
            for_encryption,
            bytes: info.into(),
            parsed: Parsed::default(),
        };
        kinds.into_iter().map(key).find(Self::is_valid)
    }

    fn is_valid(&self) -> bool {
        self.kind.verification().is_some_and(|by| ParsedPublicKey::new(by, &self.bytes).is_ok())
    }

    /// Whether the key may verify signatures with `algorithm`.
    pub fn serves(&self, algorithm: Algorithm) -> bool {
        self.kind == algorithm.of_key()
            && self.for_signatures
            && self.only.as_deref().is_none_or(|only| only == algorithm.name())
    }

    /// Whether `signature` is one of `message` with this key.
    pub fn has_signed(&self, algorithm: Algorithm, message: &[u8], signature: &[u8]) -> bool {
        let parse = || Some((algorithm, ParsedPublicKey::new(algorithm.verification()?, &self.bytes).ok()?));
        self.serves(algorithm)
            && match self.parsed.0.get_or_init(parse) {
                Some((first, key)) if *first == algorithm => key.verify_sig(message, signature).is_ok(),
                _ => self.fits(algorithm.verification(), message, signature),
            }
    }

    /// As [`has_signed`](Self::has_signed), for signatures outside of JOSE: those of elliptic curves are in DER.
    pub fn has_signed_in_der(&self, algorithm: Algorithm, message: &[u8], signature: &[u8]) -> bool {
        self.serves(algorithm) && self.fits(algorithm.verification_in_der(), message, signature)
    }

    fn fits(&self, by: Option<&'static dyn VerificationAlgorithm>, message: &[u8], signature: &[u8]) -> bool {
        let key = by.and_then(|by| ParsedPublicKey::new(by, &self.bytes).ok());
        key.is_some_and(|key| key.verify_sig(message, signature).is_ok())
    }
}

/// Returns the members of a public key that are worth keeping: no certificates, and nothing that is unknown here.
pub fn kept(jwk: &Value) -> Value {
    const KEPT: [&str; 9] = ["kty", "crv", "x", "y", "n", "e", "kid", "alg", "use"];
    let members = KEPT.iter().filter_map(|name| Some(((*name).to_owned(), jwk.get(name)?.clone())));
    members.collect::<Map<_, _>>().into()
}

/// Returns the text whose hash is the thumbprint (RFC 7638 §3.3). The values need no escaping.
fn canonical(members: &[(&str, String)]) -> String {
    let members: Vec<_> = members.iter().map(|(name, value)| format!("\"{name}\":\"{value}\"")).collect();
    format!("{{{}}}", members.join(","))
}

/// Keys of somebody else.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeySet(Vec<PublicKey>);

impl KeySet {
    /// Parses a JWK set (RFC 7517 §5). Keys that are no use here are left out; `None` if it is no set, or too large.
    pub fn parse(text: &[u8]) -> Option<Self> {
        let set = json::object(text, MAX_KEYS * 64)?;
        let keys = set.get("keys")?.as_array().filter(|keys| keys.len() <= MAX_KEYS)?;
        Some(Self(keys.iter().filter_map(PublicKey::parse).collect()))
    }

    /// Returns the set of these keys.
    pub fn of(keys: impl IntoIterator<Item = PublicKey>) -> Self {
        Self(keys.into_iter().collect())
    }

    /// Whether one of the keys was registered with this certificate.
    pub fn certify(&self, certificate: &Thumbprint) -> bool {
        self.0.iter().any(|key| key.certificate.as_ref() == Some(certificate))
    }

    /// Returns the keys that may have made a signature: all that serve its algorithm, or those with its key id.
    pub fn candidates(&self, kid: Option<&str>, algorithm: Algorithm) -> impl Iterator<Item = &PublicKey> {
        let is_named = move |key: &&PublicKey| {
            kid.is_none() || key.kid.is_none() && self.0.len() == 1 || key.kid.as_deref() == kid
        };
        self.0.iter().filter(move |key| key.serves(algorithm)).filter(is_named)
    }
}

/// Returns the DER of the first part of a PEM file, also if its lines were joined, or its frame was lost on the way.
pub fn pem(text: &str) -> Option<Vec<u8>> {
    let inside = match text.split_once("-----BEGIN ") {
        Some((_, rest)) => rest.split_once("-----")?.1.split("-----END").next().unwrap_or_default(),
        None => text,
    };
    let text: String = inside.chars().filter(|c| !c.is_whitespace()).collect();
    STANDARD.decode(text).ok().filter(|der| !der.is_empty())
}

#[cfg(test)]
mod tests;
