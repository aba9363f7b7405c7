//! The compact serialization (RFC 7516 §7.1): header, encrypted key, initialization vector, ciphertext and tag.

use super::{algorithm::Encryption, content::ContentAlgorithm};
use crate::{jose::strict, key_error::KeyError};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Map, Value};

/// Encrypts `plaintext` with the content encryption key `key`, and returns the JWE. `header` is in base64url.
pub(super) fn encrypt(
    header: &str,
    algorithm: ContentAlgorithm,
    key: &[u8],
    encrypted_key: &[u8],
    plaintext: &[u8],
) -> Result<String, KeyError> {
    let [iv, ciphertext, tag] = algorithm.encrypt(key, header.as_bytes(), plaintext)?;
    let mut jwe = header.to_owned();
    for part in [encrypted_key, &iv, &ciphertext, &tag] {
        jwe.push('.');
        URL_SAFE_NO_PAD.encode_string(part, &mut jwe);
    }
    Ok(jwe)
}

/// A parsed JWE.
pub(crate) struct Jwe<'j> {
    /// The header in base64url, which the tag covers.
    pub(super) encoded_header: &'j str,
    pub(super) header: Map<String, Value>,
    pub(super) encryption: Encryption,
    pub(super) encrypted_key: Vec<u8>,
    /// Initialization vector, ciphertext and tag.
    content: [Vec<u8>; 3],
}

impl<'j> Jwe<'j> {
    /// Parses a JWE. Rejects `crit`, and `zip` (RFC 8725 §3.6).
    pub(crate) fn parse(jwe: &'j str) -> Option<Self> {
        let (encoded_header, rest) = jwe.split_once('.').filter(|_| jwe.len() <= strict::MAX_BYTES)?;
        let parts: Option<Vec<_>> = rest.splitn(5, '.').map(|part| URL_SAFE_NO_PAD.decode(part).ok()).collect();
        let [encrypted_key, content @ ..] = <[Vec<u8>; 4]>::try_from(parts?).ok()?;
        let header = strict::object(encoded_header)?;
        let text = |name: &str| header.get(name)?.as_str();
        let encryption = Encryption::parse(Some(text("alg")?), Some(text("enc")?))?;
        let is_supported = !["crit", "zip"].iter().any(|name| header.contains_key(*name));
        is_supported.then_some(Self { encoded_header, header, encryption, encrypted_key, content })
    }

    /// Decrypts the content with the content encryption key.
    pub(super) fn decrypt(&self, key: &[u8]) -> Option<Vec<u8>> {
        if self.encryption.key.is_direct() && !self.encrypted_key.is_empty() {
            return None;
        }
        let content = self.content.each_ref().map(Vec::as_slice);
        self.encryption.content.decrypt(key, self.encoded_header.as_bytes(), content)
    }
}

impl Encryption {
    /// Returns the algorithms in the header of a JWE.
    pub fn of_jwe(jwe: &str) -> Option<Self> {
        Jwe::parse(jwe).map(|jwe| jwe.encryption)
    }
}
