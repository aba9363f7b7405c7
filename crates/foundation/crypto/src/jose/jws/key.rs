//! Keys that sign and verify a JWS. Each has the library's form of the key, and keeps its parsed form in the cache of
//! the provider. A key supports only the algorithms of its type (RFC 8725 §3.1).

use super::{
    cache::Cached,
    provider::{self, KeyPair, PRIVATE_KEYS, PUBLIC_KEYS},
};
use crate::{jose::algorithm::Algorithm, key_error::KeyError};
use aws_lc_rs::signature::{
    ECDSA_P256_SHA256_FIXED_SIGNING, ECDSA_P384_SHA384_FIXED_SIGNING, ECDSA_P521_SHA512_FIXED_SIGNING, EcdsaKeyPair,
    Ed25519KeyPair, ParsedPublicKey, RsaKeyPair,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::{DecodingKey, EncodingKey, crypto};
use std::{
    fmt,
    sync::{Arc, OnceLock},
};
use x509_parser::asn1_rs::{Any, FromDer};

/// Private key or HMAC secret.
pub(crate) struct SignatureKey {
    key_type: Algorithm,
    encoding: EncodingKey,
    /// `None` for a secret.
    parsed: Option<Arc<Cached<KeyPair>>>,
}

impl SignatureKey {
    pub(crate) fn from_secret(secret: &[u8]) -> Result<Self, KeyError> {
        provider::install();
        let encoding = EncodingKey::from_secret(secret).map_err(|_| KeyError::Crypto)?;
        Ok(Self { key_type: Algorithm::HS256, encoding, parsed: None })
    }

    /// Parses a private key of a [key type](Algorithm::key_type).
    pub(crate) fn from_pkcs8(key_type: Algorithm, pkcs8: &[u8]) -> Result<Self, KeyError> {
        provider::install();
        let ecdsa =
            |curve| (EcdsaKeyPair::from_pkcs8(curve, pkcs8).map(KeyPair::Ecdsa), EncodingKey::from_ec_der(pkcs8));
        let (pair, encoding) = match key_type {
            Algorithm::RS256 => {
                let encoding = EncodingKey::from_rsa_der(pkcs1(pkcs8).ok_or(KeyError::Crypto)?);
                (RsaKeyPair::from_pkcs8(pkcs8).map(KeyPair::Rsa), encoding)
            }
            Algorithm::ES256 => ecdsa(&ECDSA_P256_SHA256_FIXED_SIGNING),
            Algorithm::ES384 => ecdsa(&ECDSA_P384_SHA384_FIXED_SIGNING),
            Algorithm::ES512 => ecdsa(&ECDSA_P521_SHA512_FIXED_SIGNING),
            Algorithm::EdDSA => {
                (Ed25519KeyPair::from_pkcs8(pkcs8).map(KeyPair::Ed25519), EncodingKey::from_ed_der(pkcs8))
            }
            _ => return Err(KeyError::Missing),
        };
        let parsed = PRIVATE_KEYS.insert(key_type, encoding.as_bytes(), pair.map_err(|_| KeyError::Crypto)?);
        Ok(Self { key_type, encoding, parsed: Some(parsed) })
    }

    /// Returns the public key: PKCS #1 for RSA, otherwise the point of the curve. `None` for a secret.
    pub(crate) fn public_key(&self) -> Option<&[u8]> {
        self.parsed.as_ref().map(|parsed| parsed.key.public_key())
    }

    /// Returns the key that verifies this key's signatures.
    pub(crate) fn verification_key(&self) -> Result<VerificationKey, KeyError> {
        match self.public_key() {
            Some(public) => Ok(VerificationKey::from_public_key(self.key_type, public)),
            None => VerificationKey::from_secret(self.encoding.as_bytes()),
        }
    }

    /// Returns the library's form of the key, if the key supports `algorithm`.
    pub(super) fn encoding_key(&self, algorithm: Algorithm) -> Result<&EncodingKey, KeyError> {
        (algorithm.key_type() == self.key_type).then_some(&self.encoding).ok_or(KeyError::Missing)
    }

    /// Returns the signature of `signing_input`, in base64url.
    pub(crate) fn sign(&self, algorithm: Algorithm, signing_input: &[u8]) -> Result<String, KeyError> {
        let encoding = self.encoding_key(algorithm)?;
        match provider::to_library(algorithm) {
            Some(known) => crypto::sign(signing_input, encoding, known).map_err(|_| KeyError::Crypto),
            // ES512
            None => {
                let parsed = self.parsed.as_ref().ok_or(KeyError::Missing)?;
                Ok(URL_SAFE_NO_PAD.encode(parsed.key.sign(algorithm, signing_input)?))
            }
        }
    }
}

/// Returns an RSA key in PKCS #1, which the library expects: the third field of PKCS #8 (RFC 5208 §5).
fn pkcs1(pkcs8: &[u8]) -> Option<&[u8]> {
    let (_, info) = Any::from_der(pkcs8).ok()?;
    let (rest, _version) = Any::from_der(info.data).ok()?;
    let (rest, _algorithm) = Any::from_der(rest).ok()?;
    Any::from_der(rest).ok().map(|(_, key)| key.data)
}

/// Public key or HMAC secret.
#[derive(Clone)]
pub(crate) struct VerificationKey {
    key_type: Algorithm,
    decoding: DecodingKey,
    /// The public key as parsed on first use: for each of [`Algorithm::RSA`], or only in the first slot.
    parsed: [OnceLock<Option<Arc<Cached<ParsedPublicKey>>>>; Algorithm::RSA.len()],
}

impl VerificationKey {
    pub(super) fn from_secret(secret: &[u8]) -> Result<Self, KeyError> {
        Ok(Self::new(Algorithm::HS256, DecodingKey::from_secret(secret).map_err(|_| KeyError::Crypto)?))
    }

    /// Wraps a public key: `SubjectPublicKeyInfo`, PKCS #1, or the point of a curve. An invalid key verifies nothing.
    pub(crate) fn from_public_key(key_type: Algorithm, key: &[u8]) -> Self {
        let decoding = match key_type {
            Algorithm::RS256 => DecodingKey::from_rsa_der(key),
            Algorithm::EdDSA => DecodingKey::from_ed_der(key),
            _ => DecodingKey::from_ec_der(key),
        };
        Self::new(key_type, decoding)
    }

    fn new(key_type: Algorithm, decoding: DecodingKey) -> Self {
        provider::install();
        Self { key_type, decoding, parsed: Default::default() }
    }

    /// Returns the [key type](Algorithm::key_type).
    pub(crate) const fn key_type(&self) -> Algorithm {
        self.key_type
    }

    /// Returns the key as it was passed to the constructor.
    pub(crate) fn as_bytes(&self) -> &[u8] {
        self.decoding.try_get_as_bytes().unwrap_or_default()
    }

    /// Returns the public key as parsed for `algorithm`, and caches it. `None` if it does not support the algorithm.
    fn parsed(&self, algorithm: Algorithm) -> Option<&ParsedPublicKey> {
        let verification = algorithm.verification().filter(|_| algorithm.key_type() == self.key_type)?;
        let slot = Algorithm::RSA.iter().position(|rsa| *rsa == algorithm).unwrap_or(0);
        let parsed = self.parsed.get(slot)?.get_or_init(|| {
            let key = ParsedPublicKey::new(verification, self.as_bytes()).ok()?;
            Some(PUBLIC_KEYS.insert(algorithm, self.as_bytes(), key))
        });
        parsed.as_ref().map(|parsed| &parsed.key)
    }

    /// Returns the library's form of the key, if the key supports `algorithm`.
    pub(super) fn decoding_key(&self, algorithm: Algorithm) -> Option<&DecodingKey> {
        let is_supported = match self.key_type {
            Algorithm::HS256 => algorithm.key_type() == Algorithm::HS256,
            _ => self.parsed(algorithm).is_some(),
        };
        is_supported.then_some(&self.decoding)
    }

    /// Whether `signature`, in base64url, is valid for `signing_input`.
    pub(crate) fn verify(&self, algorithm: Algorithm, signing_input: &[u8], signature: &str) -> bool {
        match provider::to_library(algorithm) {
            Some(known) => self
                .decoding_key(algorithm)
                .is_some_and(|key| crypto::verify(signature, signing_input, key, known).unwrap_or(false)),
            // ES512
            None => self
                .parsed(algorithm)
                .zip(URL_SAFE_NO_PAD.decode(signature).ok())
                .is_some_and(|(key, signature)| key.verify_sig(signing_input, &signature).is_ok()),
        }
    }
}

/// Keys are equal whether or not they have been parsed.
impl PartialEq for VerificationKey {
    fn eq(&self, other: &Self) -> bool {
        self.key_type == other.key_type && crate::secrets::equal(self.as_bytes(), other.as_bytes())
    }
}

impl Eq for VerificationKey {}

impl fmt::Debug for VerificationKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("VerificationKey").field("key_type", &self.key_type).finish_non_exhaustive()
    }
}
