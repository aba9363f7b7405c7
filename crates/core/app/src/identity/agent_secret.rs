//! Stored form of an agent's secret: its hash and, only if the agent uses it as a key, the secret itself, encrypted with
//! the master key (G5).

pub use crate::app::secret_members::{DECLARED_TYPE, FORMER, SECOND_SECRET, SINCE, has_type};
use quorate_crypto::keys::{KeyError, KeyRing};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use zeroize::Zeroizing;

/// Member of an agent's document with the hash of its secret.
pub const VERIFIER: &str = "_verifier";

/// Member with the encrypted secret, if it is a key.
pub const SEALED: &str = "_sealed";

/// Secret as it is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSecret {
    /// Hash, as PHC string.
    pub verifier: Box<str>,
    /// The secret itself, encrypted, if it is a key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed: Option<Box<str>>,
}

impl StoredSecret {
    /// Reads the hidden members of an agent's document; `None` if it has no secret.
    pub fn of(document: &Value) -> Option<Self> {
        let text = |name: &str| document.get(name).and_then(Value::as_str).map(Into::into);
        text(VERIFIER).map(|verifier| Self { verifier, sealed: text(SEALED) })
    }

    /// Returns the secret itself; `None` if only its hash is stored, or if it cannot be decrypted.
    pub fn open(&self, keys: &KeyRing) -> Option<Zeroizing<Vec<u8>>> {
        keys.decrypt(&label(&self.verifier), self.sealed.as_deref()?, &"secret of a client or agent").ok()
    }
}

/// Returns the label that binds an encrypted secret to its hash.
pub fn label(verifier: &str) -> String {
    format!("client secret {verifier}")
}

/// Encrypts a secret for the document that also has the hash `verifier`.
///
/// # Errors
/// [`KeyError::Crypto`].
pub fn seal(keys: &KeyRing, verifier: &str, secret: &str) -> Result<String, KeyError> {
    keys.encrypt(&label(verifier), secret.as_bytes())
}
