//! Encrypted secrets in configuration documents: `x-encrypted` contains the secret attribute `x`, encrypted with the
//! cluster's master key. It is bound to document and attribute, so it cannot be decrypted anywhere else.

use crate::keys::{KeyError, KeyRing};
use quorate_raft::DocumentKey;
use serde_json::{Map, Value};
use zeroize::Zeroizing;

/// Suffix of the names of encrypted attributes.
pub const SUFFIX: &str = "-encrypted";

/// Returns the name under which the encrypted attribute `name` is stored.
pub fn encrypted_name(name: &str) -> String {
    format!("{name}{SUFFIX}")
}

/// Returns the attribute to which a version of a secret for scripts is bound.
pub fn version_attribute(number: u64) -> String {
    format!("version {number}")
}

/// Location of an encrypted secret: a document and one of its attributes.
#[derive(Clone, Copy, Debug)]
pub struct EncryptedAttribute<'p> {
    /// Key of the document.
    pub key: &'p DocumentKey,
    /// Name of the attribute.
    pub attribute: &'p str,
}

impl EncryptedAttribute<'_> {
    /// Returns the label that binds a secret to this location.
    pub fn label(&self) -> String {
        let DocumentKey { realm, kind, id } = self.key;
        format!("configuration {kind:?} {realm} {id} {}", self.attribute)
    }

    /// Encrypts `secret` for this location.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn encrypt(&self, keys: &KeyRing, secret: &str) -> Result<String, KeyError> {
        keys.encrypt(&self.label(), secret.as_bytes())
    }

    /// Decrypts a secret that was encrypted for this location.
    ///
    /// # Errors
    /// [`KeyError::Undecryptable`] if it was encrypted for another location or with another master key.
    pub fn decrypt(&self, keys: &KeyRing, encrypted: &str) -> Result<Zeroizing<String>, KeyError> {
        let DocumentKey { realm, kind, id } = self.key;
        let attribute = self.attribute;
        let decrypted =
            keys.decrypt(&self.label(), encrypted, &format_args!("{attribute} of {kind:?} {id} in realm {realm}"))?;

        let text = std::str::from_utf8(&decrypted).map_err(|_| KeyError::Undecryptable)?;
        Ok(Zeroizing::new(text.to_owned()))
    }
}

/// Decrypts the secret `attribute` of a document, which may be `section/name`; `None` if there is none.
///
/// # Errors
/// See [`EncryptedAttribute::decrypt`].
pub fn decrypt_attribute(
    keys: &KeyRing,
    key: &DocumentKey,
    stored: &Map<String, Value>,
    attribute: &str,
) -> Result<Option<Zeroizing<String>>, KeyError> {
    let encrypted = match attribute.split_once('/') {
        Some((section, name)) => stored.get(section).and_then(|section| section.get(encrypted_name(name))),
        None => stored.get(&encrypted_name(attribute)),
    };
    let encrypted = encrypted.and_then(Value::as_str);
    encrypted.map(|encrypted| EncryptedAttribute { key, attribute }.decrypt(keys, encrypted)).transpose()
}
