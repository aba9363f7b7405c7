//! Keys that are derived from the cluster's symmetric keys instead of being stored: those for `ES384`, `ES512` and
//! `EdDSA`. Every node derives the same ones, and clusters that were set up before these algorithms existed have them
//! too. They rotate together with the symmetric keys. The key with which others encrypt for this server is derived as well.

use super::{Algorithm, KeyError, Material, Purpose, SigningKey, parsed};
use crate::{jose::decryption::DecryptionKey, secrets};
use aws_lc_rs::{
    agreement::{self, ECDH_P384, ECDH_P521},
    hmac,
    signature::{
        ECDSA_P384_SHA384_FIXED_SIGNING, ECDSA_P521_SHA512_FIXED_SIGNING, EcdsaKeyPair, EcdsaSigningAlgorithm,
        Ed25519KeyPair, KeyPair,
    },
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use zeroize::Zeroizing;

/// Derived keys: purpose, algorithm, and the name that makes each differ from the others.
const KEYS: [(Purpose, Algorithm, &str); 5] = [
    (Purpose::OpenId, Algorithm::ES384, "ES384"),
    (Purpose::OpenId, Algorithm::ES512, "ES512"),
    (Purpose::OpenId, Algorithm::EdDSA, "EdDSA"),
    (Purpose::ClientBasedTokens, Algorithm::ES384, "client-based ES384"),
    (Purpose::ClientBasedTokens, Algorithm::ES512, "client-based ES512"),
];

/// Returns the keys that belong to a symmetric key.
///
/// # Errors
/// [`KeyError`] for an asymmetric key.
pub fn keys(from: &SigningKey) -> Result<Vec<(Purpose, SigningKey)>, KeyError> {
    KEYS.into_iter().map(|(purpose, algorithm, name)| Ok((purpose, key(from, algorithm, name)?))).collect()
}

/// Returns the decryption key that belongs to a symmetric key.
///
/// # Errors
/// [`KeyError`] for an asymmetric key.
pub fn decryption_key(from: &SigningKey) -> Result<DecryptionKey, KeyError> {
    let mut scalar = from.derived("decryption key")?;
    scalar[0] &= 0x7f;
    DecryptionKey::new(&*scalar)
}

/// Returns the key for `HS384` or `HS512`, which must be at least as long as the hash (RFC 7518 §3.2).
///
/// # Errors
/// [`KeyError`] for an asymmetric key.
pub fn mac_key(from: &SigningKey, algorithm: Algorithm) -> Result<hmac::Key, KeyError> {
    let mac = if algorithm == Algorithm::HS384 { hmac::HMAC_SHA384 } else { hmac::HMAC_SHA512 };
    Ok(hmac::Key::new(mac, &secret(from, algorithm.name())?))
}

fn secret(from: &SigningKey, name: &str) -> Result<Zeroizing<Vec<u8>>, KeyError> {
    let mut secret = Zeroizing::new(Vec::with_capacity(96));
    for part in 0..3 {
        secret.extend_from_slice(&*from.derived(&format!("{name} signing key, part {part}"))?);
    }
    Ok(secret)
}

fn key(from: &SigningKey, algorithm: Algorithm, name: &str) -> Result<SigningKey, KeyError> {
    let mut secret = secret(from, name)?;
    let key = match algorithm {
        Algorithm::ES384 => ecdsa(algorithm, &ECDSA_P384_SHA384_FIXED_SIGNING, &ECDH_P384, secret.get_mut(..48), 0x7f)?,
        Algorithm::ES512 => ecdsa(algorithm, &ECDSA_P521_SHA512_FIXED_SIGNING, &ECDH_P521, secret.get_mut(..66), 0)?,
        Algorithm::EdDSA => {
            let seed = secret.get(..32).unwrap_or_default();
            let pair = Ed25519KeyPair::from_seed_unchecked(seed).map_err(|_| KeyError::Crypto)?;
            let public = parsed(algorithm, pair.public_key().as_ref())?;
            Material::Ed(Box::new(pair), public)
        }
        _ => return Err(KeyError::Missing),
    };
    let public = match &key {
        Material::Ec(pair, _) => pair.public_key().as_ref(),
        Material::Ed(pair, _) => pair.public_key().as_ref(),
        Material::Hmac(_) | Material::Rsa(..) => return Err(KeyError::Missing),
    };
    // The id is a hash of the public key, so it is the same on every node.
    let kid = URL_SAFE_NO_PAD.encode(secrets::sha256(public));
    Ok(SigningKey { algorithm, kid, alias: from.alias.clone(), made: from.made, key })
}

/// Creates a key pair from a random scalar. `mask` clears bits of the first byte, so that the scalar is always smaller
/// than the order of the curve.
fn ecdsa(
    algorithm: Algorithm,
    signing: &'static EcdsaSigningAlgorithm,
    curve: &'static agreement::Algorithm,
    scalar: Option<&mut [u8]>,
    mask: u8,
) -> Result<Material, KeyError> {
    let scalar = scalar.ok_or(KeyError::Crypto)?;
    if let Some(first) = scalar.first_mut() {
        *first &= mask;
    }
    let private = agreement::PrivateKey::from_private_key(curve, scalar).map_err(|_| KeyError::Crypto)?;
    let public = private.compute_public_key()?;
    let pair = EcdsaKeyPair::from_private_key_and_public_key(signing, scalar, public.as_ref());
    Ok(Material::Ec(pair.map_err(|_| KeyError::Crypto)?, parsed(algorithm, public.as_ref())?))
}
