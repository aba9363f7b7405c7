//! The `CryptoProvider` of `jsonwebtoken`. The library's own provider parses the key for every signature, which nearly
//! halves the rate of RSA and ECDSA signing. This one looks the key up in a cache first.
//!
//! A key that is not cached goes to the library's provider, so other users of `jsonwebtoken` in the process are not
//! affected. If one of them comes first and the library installs its provider, signatures are slower, but the same.

use super::cache::{Cache, Cached};
use crate::jose::algorithm::Algorithm;
use aws_lc_rs::{
    error::Unspecified,
    rand::SystemRandom,
    signature::{EcdsaKeyPair, Ed25519KeyPair, KeyPair as _, ParsedPublicKey, RsaKeyPair},
};
use jsonwebtoken::{
    Algorithm as LibraryAlgorithm, AlgorithmFamily, DecodingKey, EncodingKey,
    crypto::{CryptoProvider, JwtSigner, JwtVerifier, aws_lc::DEFAULT_PROVIDER},
    errors,
    signature::{self, Signer, Verifier},
};
use std::sync::{Arc, Once, OnceLock};

/// Private keys by [key type](Algorithm::key_type). A key ring has about a hundred at most.
pub(super) static PRIVATE_KEYS: Cache<KeyPair> = Cache::new(1024);

/// Public keys by algorithm: those of the key ring, and those of other parties that have been used.
pub(super) static PUBLIC_KEYS: Cache<ParsedPublicKey> = Cache::new(65_536);

/// All algorithms but `ES512`, which the library lacks.
const ALGORITHMS: [(Algorithm, LibraryAlgorithm); 12] = [
    (Algorithm::HS256, LibraryAlgorithm::HS256),
    (Algorithm::HS384, LibraryAlgorithm::HS384),
    (Algorithm::HS512, LibraryAlgorithm::HS512),
    (Algorithm::RS256, LibraryAlgorithm::RS256),
    (Algorithm::RS384, LibraryAlgorithm::RS384),
    (Algorithm::RS512, LibraryAlgorithm::RS512),
    (Algorithm::PS256, LibraryAlgorithm::PS256),
    (Algorithm::PS384, LibraryAlgorithm::PS384),
    (Algorithm::PS512, LibraryAlgorithm::PS512),
    (Algorithm::ES256, LibraryAlgorithm::ES256),
    (Algorithm::ES384, LibraryAlgorithm::ES384),
    (Algorithm::EdDSA, LibraryAlgorithm::EdDSA),
];

pub(super) fn to_library(algorithm: Algorithm) -> Option<LibraryAlgorithm> {
    ALGORITHMS.into_iter().find_map(|(ours, theirs)| (ours == algorithm).then_some(theirs))
}

pub(super) fn from_library(algorithm: LibraryAlgorithm) -> Option<Algorithm> {
    ALGORITHMS.into_iter().find_map(|(ours, theirs)| (theirs == algorithm).then_some(ours))
}

/// Installs the provider for the process. This must precede the first use of the library, which would install its own.
pub(crate) fn install() {
    static PROVIDER: OnceLock<CryptoProvider> = OnceLock::new();
    static INSTALL: Once = Once::new();
    INSTALL.call_once(|| {
        let key_utils = DEFAULT_PROVIDER.key_utils.clone();
        let provider = PROVIDER.get_or_init(|| CryptoProvider { signer_factory, verifier_factory, key_utils });
        if provider.install_default().is_err() {
            tracing::warn!("jsonwebtoken already has a crypto provider; signing keys are parsed for every signature");
        }
    });
}

/// Returns the algorithm if its keys are cached, and belong to `family`. HMAC secrets need no parsing.
fn cacheable(algorithm: LibraryAlgorithm, family: AlgorithmFamily) -> Option<Algorithm> {
    from_library(algorithm).filter(|_| family == algorithm.family() && family != AlgorithmFamily::Hmac)
}

fn signer_factory(algorithm: &LibraryAlgorithm, key: &EncodingKey) -> errors::Result<Box<dyn JwtSigner>> {
    match cacheable(*algorithm, key.family()).and_then(|ours| PRIVATE_KEYS.get(ours.key_type(), key.as_bytes())) {
        Some(cached) => Ok(Box::new(WithAlgorithm(cached, *algorithm))),
        None => (DEFAULT_PROVIDER.signer_factory)(algorithm, key),
    }
}

fn verifier_factory(algorithm: &LibraryAlgorithm, key: &DecodingKey) -> errors::Result<Box<dyn JwtVerifier>> {
    match cacheable(*algorithm, key.family()).and_then(|ours| PUBLIC_KEYS.get(ours, key.try_get_as_bytes().ok()?)) {
        Some(cached) => Ok(Box::new(WithAlgorithm(cached, *algorithm))),
        None => (DEFAULT_PROVIDER.verifier_factory)(algorithm, key),
    }
}

/// Parsed private key.
pub(super) enum KeyPair {
    Rsa(RsaKeyPair),
    Ecdsa(EcdsaKeyPair),
    Ed25519(Ed25519KeyPair),
}

impl KeyPair {
    /// Returns the public key: PKCS #1 for RSA, otherwise the point of the curve.
    pub(super) fn public_key(&self) -> &[u8] {
        match self {
            Self::Rsa(pair) => pair.public_key().as_ref(),
            Self::Ecdsa(pair) => pair.public_key().as_ref(),
            Self::Ed25519(pair) => pair.public_key().as_ref(),
        }
    }

    /// Signs `message`. Only an RSA key has a choice of algorithms.
    pub(super) fn sign(&self, algorithm: Algorithm, message: &[u8]) -> Result<Vec<u8>, Unspecified> {
        match self {
            Self::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(algorithm.rsa_encoding().ok_or(Unspecified)?, &SystemRandom::new(), message, &mut signature)?;
                Ok(signature)
            }
            Self::Ecdsa(pair) => Ok(pair.sign(&SystemRandom::new(), message)?.as_ref().to_vec()),
            Self::Ed25519(pair) => Ok(pair.try_sign(message)?.as_ref().to_vec()),
        }
    }
}

/// A cached key as the library's signer or verifier.
struct WithAlgorithm<K: 'static>(Arc<Cached<K>>, LibraryAlgorithm);

impl Signer<Vec<u8>> for WithAlgorithm<KeyPair> {
    fn try_sign(&self, message: &[u8]) -> Result<Vec<u8>, signature::Error> {
        let algorithm = from_library(self.1).ok_or_else(signature::Error::new)?;
        self.0.key.sign(algorithm, message).map_err(|_| signature::Error::new())
    }
}

impl JwtSigner for WithAlgorithm<KeyPair> {
    fn algorithm(&self) -> LibraryAlgorithm {
        self.1
    }
}

impl Verifier<Vec<u8>> for WithAlgorithm<ParsedPublicKey> {
    fn verify(&self, message: &[u8], signature: &Vec<u8>) -> Result<(), signature::Error> {
        self.0.key.verify_sig(message, signature).map_err(|_| signature::Error::new())
    }
}

impl JwtVerifier for WithAlgorithm<ParsedPublicKey> {
    fn algorithm(&self) -> LibraryAlgorithm {
        self.1
    }
}
