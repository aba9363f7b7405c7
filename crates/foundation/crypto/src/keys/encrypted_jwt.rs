//! Keys for the encrypted JWTs that only this cluster reads. They are derived from its symmetric signing keys, so both
//! rotate together.

use super::signing::{MAX_JWT_BYTES, SigningKey};
use crate::{
    jose::{algorithm::Algorithm, jwe::direct},
    key_error::KeyError,
};

/// Encrypts a signed JWT. `label` names the purpose; a JWT encrypted for one purpose cannot be decrypted for another.
///
/// # Errors
/// [`KeyError`] for an asymmetric key.
pub fn encrypt(key: &SigningKey, label: &str, jwt: &str) -> Result<String, KeyError> {
    direct::encrypt_nested(&*key.derived(label)?, &key.kid, jwt)
}

/// Decrypts the output of [`encrypt`].
pub fn decrypt(ring: &[SigningKey], label: &str, jwe: &str) -> Option<String> {
    if jwe.len() > MAX_JWT_BYTES.saturating_mul(2) {
        return None;
    }
    direct::decrypt_nested(jwe, |kid| {
        ring.iter().find(|key| key.algorithm == Algorithm::HS256 && key.has_kid(kid))?.derived(label).ok()
    })
}
