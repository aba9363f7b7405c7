//! Keys that are derived from the cluster's symmetric keys instead of being stored: those for `ES384`, `ES512` and
//! `EdDSA`, and the key with which other parties encrypt for this server. Every node derives the same ones, and
//! clusters that were set up before these algorithms existed have them too. They rotate with the symmetric keys.

use super::signing::{Material, SigningKey};
use crate::{
    jose::{algorithm::Algorithm, jwe::DecryptionKey},
    key_error::KeyError,
    secrets,
};
use aws_lc_rs::{
    agreement::{self, ECDH_P384, ECDH_P521},
    pkcs8::Document,
    signature::{
        ECDSA_P384_SHA384_FIXED_SIGNING, ECDSA_P521_SHA512_FIXED_SIGNING, EcdsaKeyPair, EcdsaSigningAlgorithm,
        Ed25519KeyPair,
    },
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

/// Returns the decryption key that belongs to a symmetric key.
///
/// # Errors
/// [`KeyError`] for an asymmetric key.
pub(super) fn decryption_key(from: &SigningKey) -> Result<DecryptionKey, KeyError> {
    let mut scalar = from.derived("decryption key")?;
    scalar[0] &= 0x7f;
    DecryptionKey::new(&*scalar)
}

/// Returns the signing key `name` that belongs to a symmetric key.
///
/// # Errors
/// [`KeyError`] for an asymmetric key.
pub(super) fn signing_key(from: &SigningKey, algorithm: Algorithm, name: &str) -> Result<SigningKey, KeyError> {
    let mut seed = from.derived_seed(name)?;
    let pkcs8 = match algorithm {
        Algorithm::ES384 => ecdsa(&ECDSA_P384_SHA384_FIXED_SIGNING, &ECDH_P384, seed.get_mut(..48), 0x7f)?,
        Algorithm::ES512 => ecdsa(&ECDSA_P521_SHA512_FIXED_SIGNING, &ECDH_P521, seed.get_mut(..66), 0)?,
        Algorithm::EdDSA => {
            let pair = Ed25519KeyPair::from_seed_unchecked(seed.get(..32).unwrap_or_default());
            pair.map_err(|_| KeyError::Crypto)?.to_pkcs8v1()?
        }
        _ => return Err(KeyError::Missing),
    };
    let material = Material::parse(algorithm, pkcs8.as_ref())?;
    // The id is a hash of the public key, so it is the same on every node.
    let kid = URL_SAFE_NO_PAD.encode(secrets::sha256(material.public_key().ok_or(KeyError::Missing)?));
    let kid = format!("{}{kid}", super::key_id::prefix_of(&from.kid));
    Ok(SigningKey { algorithm, kid, alias: from.alias.clone(), created: from.created, material })
}

/// Creates a private key in PKCS #8 from a random scalar. `mask` clears bits of the first byte, so that the scalar is
/// always smaller than the order of the curve.
fn ecdsa(
    signing: &'static EcdsaSigningAlgorithm,
    curve: &'static agreement::Algorithm,
    scalar: Option<&mut [u8]>,
    mask: u8,
) -> Result<Document, KeyError> {
    let scalar = scalar.ok_or(KeyError::Crypto)?;
    if let Some(first) = scalar.first_mut() {
        *first &= mask;
    }
    let private = agreement::PrivateKey::from_private_key(curve, scalar).map_err(|_| KeyError::Crypto)?;
    let public = private.compute_public_key()?;
    let pair = EcdsaKeyPair::from_private_key_and_public_key(signing, scalar, public.as_ref());
    Ok(pair.map_err(|_| KeyError::Crypto)?.to_pkcs8v1()?)
}
