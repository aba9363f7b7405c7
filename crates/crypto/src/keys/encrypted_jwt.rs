//! Encryption of data that only the cluster itself reads (RFC 7516, `dir` and `A256GCM`). The keys are derived from its
//! symmetric signing keys, so they rotate together.

use super::{Algorithm, KeyError, MAX_JWT_BYTES, SigningKey};
use crate::secrets;
use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};

/// Length of the authentication tag, in bytes.
const TAG_LEN: usize = 16;

/// `{"typ":"JWT","alg":"dir","enc":"A256GCM"}`, encoded (RFC 7516 §4): the header of journey states and
/// persistent cookies.
pub const HEADER_WITHOUT_KID: &str = "eyJ0eXAiOiJKV1QiLCJhbGciOiJkaXIiLCJlbmMiOiJBMjU2R0NNIn0";

/// Returns the cipher for a purpose.
pub(super) fn cipher(key: &SigningKey, label: &str) -> Result<RandomizedNonceKey, KeyError> {
    let derived = key.derived(label)?;
    Ok(RandomizedNonceKey::new(&AES_256_GCM, &*derived)?)
}

/// Encrypts a JWT as compact JWE (RFC 7516 §5.1) with direct encryption: the encrypted key is empty, and the header is
/// the additional authenticated data. `label` names the purpose; data encrypted for one purpose cannot be decrypted for
/// another.
///
/// # Errors
/// [`KeyError`] for an asymmetric key.
pub fn encrypt(key: &SigningKey, label: &str, jwt: String) -> Result<String, KeyError> {
    let mut text = jwt.into_bytes();
    let header = json!({ "typ": "JWT", "cty": "JWT", "alg": "dir", "enc": "A256GCM", "kid": key.kid });
    let header = URL_SAFE_NO_PAD.encode(header.to_string());
    let nonce = cipher(key, label)?.seal_in_place_append_tag(Aad::from(header.as_bytes()), &mut text)?;
    let (sealed, tag) = text.split_at_checked(text.len().saturating_sub(TAG_LEN)).ok_or(KeyError::Crypto)?;
    let [nonce, sealed, tag] = [nonce.as_ref(), sealed, tag].map(|bytes| URL_SAFE_NO_PAD.encode(bytes));
    Ok(format!("{header}..{nonce}.{sealed}.{tag}"))
}

/// Decrypts the output of [`encrypt`] (RFC 7516 §5.2). The header cannot choose other algorithms.
pub fn decrypt(ring: &[SigningKey], label: &str, jwe: &str) -> Option<String> {
    if jwe.len() > MAX_JWT_BYTES.saturating_mul(2) {
        return None;
    }
    let mut parts = jwe.split('.');
    let (header, empty, nonce, sealed, tag) =
        (parts.next()?, parts.next()?, parts.next()?, parts.next()?, parts.next()?);
    let decoded = |part: &str| URL_SAFE_NO_PAD.decode(part).ok();
    let said: Value = serde_json::from_slice(&decoded(header)?).ok()?;
    let kid = said["kid"].as_str()?;
    let ours =
        said["alg"] == "dir" && said["enc"] == "A256GCM" && said.get("crit").is_none() && said.get("zip").is_none();
    if !ours || !empty.is_empty() || parts.next().is_some() {
        return None;
    }
    let same =
        |key: &&SigningKey| key.algorithm == Algorithm::HS256 && secrets::equal(key.kid.as_bytes(), kid.as_bytes());
    let key = ring.iter().find(same)?;
    let nonce = decoded(nonce).filter(|nonce| nonce.len() == NONCE_LEN)?;
    let tag = decoded(tag).filter(|tag| tag.len() == TAG_LEN)?;
    let mut text = decoded(sealed)?;
    text.extend(tag);
    let nonce = Nonce::try_assume_unique_for_key(&nonce).ok()?;
    let length = cipher(key, label).ok()?.open_in_place(nonce, Aad::from(header.as_bytes()), &mut text).ok()?.len();
    text.truncate(length);
    String::from_utf8(text).ok()
}
