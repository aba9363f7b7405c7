//! Public keys of other parties, as JSON Web Keys (RFC 7517).
//!
//! | source            | requirement                                               | implemented in          |
//! |-------------------|-----------------------------------------------------------|-------------------------|
//! | RFC 7517 §4       | a key for another use, operation or algorithm is not used | [`PublicKey::supports`] |
//! | RFC 7517 §4.5     | with a key id, only keys with that id are used            | [`KeySet::candidates`]  |
//! | RFC 7518 §6, 8037 | RSA of 2048 to 8192 bits, P-256, P-384, P-521, Ed25519    | [`PublicKey::parse`]    |
//! | RFC 7638          | thumbprint                                                | [`PublicKey::parse`]    |
//!
//! The library's `Jwk` is used to write keys and compute thumbprints, but not to parse: it ignores private fields
//! instead of rejecting them, and loses the `alg` of keys for `ES512` and `ECDH-ES`.

mod parameters;

pub(crate) use parameters::KeyParameters;

use super::{algorithm::Algorithm, jws::VerificationKey};
use crate::thumbprint::Thumbprint;
use aws_lc_rs::{
    encoding::{AsDer, PublicKeyX509Der},
    rsa::PublicKeyComponents,
    signature::ParsedPublicKey,
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_base::text::json;
use serde_json::{Map, Value};

/// Accepted lengths of an RSA modulus, in bytes.
const MODULUS: std::ops::RangeInclusive<usize> = 256..=1024;

/// Maximum number of keys in a set.
pub const MAX_KEYS: usize = 100;

/// Public key of another party.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicKey {
    /// Key id.
    pub kid: Option<Box<str>>,
    /// Thumbprint (RFC 7638).
    pub thumbprint: Thumbprint,
    /// Certificate that was registered with it: the first of `x5c` (RFC 7517 §4.7).
    pub certificate: Option<Thumbprint>,
    /// The only algorithm for which the key may be used.
    alg: Option<Box<str>>,
    pub(super) for_signatures: bool,
    pub(super) for_encryption: bool,
    /// `SubjectPublicKeyInfo`, or the point of an elliptic curve.
    pub(super) key: VerificationKey,
}

/// Whether a JWK has private or symmetric key material. Some libraries write `null` for the members that a key lacks.
pub fn has_private_member(jwk: &Value) -> bool {
    ["d", "p", "q", "dp", "dq", "qi", "oth", "k", "priv"].iter().any(|member| !jwk[member].is_null())
}

impl PublicKey {
    /// Parses a JWK. `None` for a symmetric or private key, an invalid key, or an unknown key type.
    pub fn parse(jwk: &Value) -> Option<Self> {
        let text = |name: &str| jwk.get(name)?.as_str();
        if has_private_member(jwk) {
            return None;
        }
        let (key_type, key, parameters) = key_material(jwk)?;
        let operations = jwk.get("key_ops").and_then(Value::as_array);
        let is_for = |purpose: &str, known: &[&str]| {
            text("use").is_none_or(|named| named == purpose)
                && operations.is_none_or(|names| names.iter().any(|name| known.iter().any(|it| name == it)))
        };
        let certificate = jwk.get("x5c").and_then(|chain| STANDARD.decode(chain.get(0)?.as_str()?).ok());
        Some(Self {
            kid: text("kid").map(Into::into),
            thumbprint: parameters.thumbprint()?,
            certificate: certificate.map(|der| Thumbprint::of(&der)),
            alg: text("alg").map(Into::into),
            for_signatures: is_for("sig", &["verify"]),
            for_encryption: is_for("enc", &["encrypt", "wrapKey", "deriveKey", "deriveBits"]),
            key: validated(key_type, &key)?,
        })
    }

    /// Parses a `SubjectPublicKeyInfo` in DER, as in certificates, for signatures or for encryption.
    pub fn from_spki(spki: &[u8], for_encryption: bool) -> Option<Self> {
        let key_types = [Algorithm::RS256, Algorithm::ES256, Algorithm::ES384, Algorithm::ES512, Algorithm::EdDSA];
        Some(Self {
            kid: None,
            thumbprint: Thumbprint::of(spki),
            certificate: None,
            alg: None,
            for_signatures: !for_encryption,
            for_encryption,
            key: key_types.into_iter().find_map(|key_type| validated(key_type, spki))?,
        })
    }

    /// Whether the key's `alg`, if it has one, is `name`.
    pub(super) fn allows_alg(&self, name: &str) -> bool {
        self.alg.as_deref().is_none_or(|alg| alg == name)
    }

    /// Whether the key may verify signatures with `algorithm`.
    pub fn supports(&self, algorithm: Algorithm) -> bool {
        self.key.key_type() == algorithm.key_type() && self.for_signatures && self.allows_alg(algorithm.name())
    }

    /// Whether the signature of a JWS, in base64url, is valid for `signing_input`.
    pub(super) fn verify(&self, algorithm: Algorithm, signing_input: &[u8], signature: &str) -> bool {
        self.supports(algorithm) && self.key.verify(algorithm, signing_input, signature)
    }

    /// Verifies a signature that is not part of a JWS, such as WebAuthn's: ECDSA signatures are in DER.
    pub(crate) fn verify_der(&self, algorithm: Algorithm, message: &[u8], signature: &[u8]) -> bool {
        let verification = algorithm.verification_in_der().filter(|_| self.supports(algorithm));
        let key = verification.and_then(|verification| ParsedPublicKey::new(verification, self.key.as_bytes()).ok());
        key.is_some_and(|key| key.verify_sig(message, signature).is_ok())
    }
}

/// Returns the type, the encoding and the canonical parameters of the key in a JWK.
fn key_material(jwk: &Value) -> Option<(Algorithm, Vec<u8>, KeyParameters)> {
    let text = |name: &str| jwk.get(name)?.as_str();
    let bytes =
        |name: &str| URL_SAFE_NO_PAD.decode(text(name)?.trim_end_matches('=').replace('+', "-").replace('/', "_")).ok();
    // Some libraries drop leading zero bytes, and others add the one that Java puts before a large number.
    let number =
        |name: &str| -> Option<Vec<u8>> { Some(bytes(name)?.into_iter().skip_while(|byte| *byte == 0).collect()) };
    let point = |length: usize| {
        let padded = |name: &str| {
            let digits = number(name)?;
            Some([vec![0; length.checked_sub(digits.len())?], digits].concat())
        };
        Some([vec![4], padded("x")?, padded("y")?].concat())
    };
    let (key_type, key) = match (text("kty")?, text("crv")) {
        ("RSA", _) => {
            let key = PublicKeyComponents { n: number("n").filter(|n| MODULUS.contains(&n.len()))?, e: number("e")? };
            let der: PublicKeyX509Der<'_> = key.as_der().ok()?;
            return Some((Algorithm::RS256, der.as_ref().to_vec(), KeyParameters::rsa(&key)));
        }
        ("EC", Some("P-256")) => (Algorithm::ES256, point(32)?),
        ("EC", Some("P-384")) => (Algorithm::ES384, point(48)?),
        ("EC", Some("P-521")) => (Algorithm::ES512, point(66)?),
        ("OKP", Some("Ed25519")) => (Algorithm::EdDSA, bytes("x")?),
        _ => return None,
    };
    let parameters = KeyParameters::of(key_type, &key)?;
    Some((key_type, key, parameters))
}

/// Returns the key if it is a valid one of its type; for example, a point must be on its curve.
fn validated(key_type: Algorithm, key: &[u8]) -> Option<VerificationKey> {
    ParsedPublicKey::new(key_type.verification()?, key).ok()?;
    Some(VerificationKey::from_public_key(key_type, key))
}

/// Returns the fields of a public JWK that are stored: no certificates, and no unknown fields.
pub fn stored_fields(jwk: &Value) -> Value {
    const STORED: [&str; 9] = ["kty", "crv", "x", "y", "n", "e", "kid", "alg", "use"];
    let fields = STORED.iter().filter_map(|name| Some(((*name).to_owned(), jwk.get(name)?.clone())));
    fields.collect::<Map<_, _>>().into()
}

/// Public keys of another party.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeySet(pub(super) Vec<PublicKey>);

impl KeySet {
    /// Parses a JWK set (RFC 7517 §5), and skips unusable keys. `None` if it is not a set, or is too large.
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
    pub fn has_certificate(&self, certificate: &Thumbprint) -> bool {
        self.0.iter().any(|key| key.certificate.as_ref() == Some(certificate))
    }

    /// Returns the keys that may have made a signature: all that support its algorithm, or those with its key id.
    pub fn candidates(&self, kid: Option<&str>, algorithm: Algorithm) -> impl Iterator<Item = &PublicKey> {
        let is_named = move |key: &&PublicKey| {
            kid.is_none() || key.kid.is_none() && self.0.len() == 1 || key.kid.as_deref() == kid
        };
        self.0.iter().filter(move |key| key.supports(algorithm)).filter(is_named)
    }
}
