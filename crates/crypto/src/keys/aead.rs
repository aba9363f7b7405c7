//! Encryption of short data that only the cluster itself reads, such as references in tokens. The result is shorter
//! than a JWE.

use super::{Algorithm, KeyError, SigningKey, encrypted_jwt::cipher, signing_key};
use aws_lc_rs::aead::{Aad, NONCE_LEN, Nonce};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

/// Encrypts `data` with the active symmetric key: nonce ‖ ciphertext ‖ tag as base64url. `label` names the purpose;
/// data encrypted for one purpose cannot be decrypted for another.
///
/// # Errors
/// [`KeyError`] if the key ring has no symmetric key.
pub fn seal(ring: &[SigningKey], label: &str, data: &[u8]) -> Result<String, KeyError> {
    let mut sealed = data.to_vec();
    let cipher = cipher(signing_key(ring, Algorithm::HS256)?, label)?;
    let nonce = cipher.seal_in_place_append_tag(Aad::empty(), &mut sealed)?;
    let mut bytes = nonce.as_ref().to_vec();
    bytes.append(&mut sealed);
    Ok(URL_SAFE_NO_PAD.encode(bytes))
}

/// Decrypts the output of [`seal`] with any of the symmetric keys.
pub fn open(ring: &[SigningKey], label: &str, text: &str) -> Option<Vec<u8>> {
    let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
    let (nonce, sealed) = bytes.split_at_checked(NONCE_LEN)?;
    ring.iter().filter(|key| key.algorithm == Algorithm::HS256).find_map(|key| {
        let mut data = sealed.to_vec();
        let nonce = Nonce::try_assume_unique_for_key(nonce).ok()?;
        let length = cipher(key, label).ok()?.open_in_place(nonce, Aad::empty(), &mut data).ok()?.len();
        data.truncate(length);
        Some(data)
    })
}
