//! Encryption of short data that only the cluster itself reads, such as references in tokens, with AES-256-GCM. The
//! result is shorter than a JWE.

use super::signing::{SigningKey, signing_key};
use crate::{jose::algorithm::Algorithm, key_error::KeyError};
use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

fn cipher(key: &SigningKey, label: &str) -> Result<RandomizedNonceKey, KeyError> {
    Ok(RandomizedNonceKey::new(&AES_256_GCM, &*key.derived(label)?)?)
}

/// Encrypts `data` with the active symmetric key: nonce ‖ ciphertext ‖ tag as base64url. `label` names the purpose;
/// data encrypted for one purpose cannot be decrypted for another.
///
/// # Errors
/// [`KeyError`] if the key ring has no symmetric key.
pub fn encrypt(ring: &[SigningKey], label: &str, data: &[u8]) -> Result<String, KeyError> {
    let mut encrypted = data.to_vec();
    let cipher = cipher(signing_key(ring, Algorithm::HS256)?, label)?;
    let nonce = cipher.seal_in_place_append_tag(Aad::empty(), &mut encrypted)?;
    let mut bytes = nonce.as_ref().to_vec();
    bytes.append(&mut encrypted);
    Ok(URL_SAFE_NO_PAD.encode(bytes))
}

/// Decrypts the output of [`encrypt`] with any of the symmetric keys.
pub fn decrypt(ring: &[SigningKey], label: &str, text: &str) -> Option<Vec<u8>> {
    let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
    let (nonce, encrypted) = bytes.split_at_checked(NONCE_LEN)?;
    ring.iter().filter(|key| key.algorithm == Algorithm::HS256).find_map(|key| {
        let mut data = encrypted.to_vec();
        let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
        let length = cipher(key, label).ok()?.open_in_place(nonce, Aad::empty(), &mut data).ok()?.len();
        data.truncate(length);
        Some(data)
    })
}
