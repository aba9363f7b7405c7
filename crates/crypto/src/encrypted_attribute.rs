//! Encrypted secrets in configuration documents: `x-encrypted` contains the secret attribute `x`, encrypted with the
//! cluster's master key. It is bound to document and attribute, so it cannot be decrypted anywhere else.

use crate::keys::{KeyError, KeyRing};
use quorate_raft::DocumentKey;
use serde_json::{Map, Value};
use zeroize::Zeroizing;

/// Suffix of the names of encrypted attributes.
pub const SUFFIX: &str = "-encrypted";

/// Returns the name under which the encrypted attribute `name` is stored.
pub fn sealed_name(name: &str) -> String {
    format!("{name}{SUFFIX}")
}

/// Location of a secret.
#[derive(Clone, Copy, Debug)]
pub struct Place<'p> {
    /// Key of the document.
    pub key: &'p DocumentKey,
    /// Name of the attribute.
    pub attribute: &'p str,
}

impl Place<'_> {
    fn label(&self) -> String {
        let DocumentKey { realm, kind, id } = self.key;
        format!("configuration {kind:?} {realm} {id} {}", self.attribute)
    }

    /// Encrypts `secret` for this location.
    ///
    /// # Errors
    /// [`KeyError::Crypto`].
    pub fn seal(&self, keys: &KeyRing, secret: &str) -> Result<String, KeyError> {
        keys.seal(&self.label(), secret.as_bytes())
    }

    /// Decrypts a secret that was encrypted for this location.
    ///
    /// # Errors
    /// [`KeyError::Sealed`] if it was encrypted for another location or with another master key.
    pub fn open(&self, keys: &KeyRing, sealed: &str) -> Result<Zeroizing<String>, KeyError> {
        let opened = keys.open(&self.label(), sealed)?;
        let text = std::str::from_utf8(&opened).map_err(|_| KeyError::Sealed)?;
        Ok(Zeroizing::new(text.to_owned()))
    }
}

/// Decrypts the secret `attribute` of a document, which may be `section/name`; `None` if there is none.
///
/// # Errors
/// See [`Place::open`].
pub fn reveal(
    keys: &KeyRing,
    key: &DocumentKey,
    stored: &Map<String, Value>,
    attribute: &str,
) -> Result<Option<Zeroizing<String>>, KeyError> {
    let sealed = match attribute.split_once('/') {
        Some((section, name)) => stored.get(section).and_then(|section| section.get(sealed_name(name))),
        None => stored.get(&sealed_name(attribute)),
    };
    let sealed = sealed.and_then(Value::as_str);
    sealed.map(|sealed| Place { key, attribute }.open(keys, sealed)).transpose()
}
