//! Secrets with versions, as AM's hosted service has them.
//!
//! | rule                                                             | implemented in                              |
//! |------------------------------------------------------------------|---------------------------------------------|
//! | scripts get the newest enabled version                           | [`Secret::active`]                          |
//! | the newest version can be neither disabled nor destroyed         | [`Secret::set_status`], [`Secret::destroy`] |
//! | a destroyed version has no value and stays in the list           | [`Secret::destroy`]                         |
//! | at most [`MOST_VERSIONS`] are kept; a new one removes the oldest | [`Secret::add`]                             |
//! | values are encrypted, bound to realm, name and version           | [`version_attribute`]                       |

use super::{Invalid, MAX_VALUE_BYTES, VariableInfo};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_crypto::{
    encrypted_attribute::{EncryptedAttribute, version_attribute},
    keys::{KeyError, KeyRing},
};
use quorate_raft::DocumentKey;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// Maximum number of versions of a secret.
pub const MOST_VERSIONS: usize = 10;

/// Form of the values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Encoding {
    /// Any text.
    #[default]
    Generic,
    /// Keys and certificates in PEM.
    Pem,
    /// HMAC key in base64.
    Base64Hmac,
    /// AES key in base64.
    Base64Aes,
}

impl Encoding {
    /// All encodings.
    pub const ALL: [Self; 4] = [Self::Generic, Self::Pem, Self::Base64Hmac, Self::Base64Aes];

    /// Returns the name in requests.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Generic => "generic",
            Self::Pem => "pem",
            Self::Base64Hmac => "base64hmac",
            Self::Base64Aes => "base64aes",
        }
    }

    /// Returns the encoding with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.name() == name)
    }

    fn fits(self, value: &str) -> bool {
        let key = || STANDARD.decode(value.trim_end()).map(Zeroizing::new).ok();
        match self {
            Self::Generic => true,
            Self::Pem => value.contains("-----BEGIN ") && value.contains("-----END "),
            Self::Base64Hmac => key().is_some_and(|key| !key.is_empty()),
            Self::Base64Aes => key().is_some_and(|key| matches!(key.len(), 16 | 24 | 32)),
        }
    }
}

/// Status of a version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Status {
    /// Scripts may use it.
    Enabled,
    /// Scripts must not use it.
    Disabled,
    /// Its value was deleted.
    Destroyed,
}

impl Status {
    /// Returns the name in requests.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Enabled => "ENABLED",
            Self::Disabled => "DISABLED",
            Self::Destroyed => "DESTROYED",
        }
    }
}

/// Version of a secret.
#[derive(Clone, Serialize, Deserialize)]
pub struct Version {
    /// Number, from 1.
    pub number: u64,
    /// Time of creation, in milliseconds since 1970.
    pub created: u64,
    /// Status.
    pub status: Status,
    /// Encrypted value; `None` once it is destroyed.
    sealed: Option<String>,
}

/// Secret: only scripts can read its value.
#[derive(Clone, Serialize, Deserialize)]
pub struct Secret {
    /// Form of the values.
    pub encoding: Encoding,
    /// Whether configuration may refer to it. Kept for other tools; scripts can always read it.
    pub in_placeholders: bool,
    /// Whether scripts of other realms can read it, if it is in the top-level realm.
    #[serde(default = "shared_in_earlier_releases")]
    pub is_shared: bool,
    /// Purpose and last change.
    pub about: VariableInfo,
    /// INVARIANT: ascending by number, and not empty.
    versions: Vec<Version>,
}

/// Reason why a version was not added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejected {
    /// The value is not allowed.
    #[error(transparent)]
    Invalid(#[from] Invalid),
    /// The value cannot be encrypted.
    #[error(transparent)]
    Keys(#[from] KeyError),
}

impl Secret {
    /// Creates a secret with its first version.
    ///
    /// # Errors
    /// See [`Rejected`].
    pub fn new(
        (encoding, in_placeholders): (Encoding, bool),
        about: VariableInfo,
        value: &str,
        (keys, key): (&KeyRing, &DocumentKey),
    ) -> Result<Self, Rejected> {
        let created = about.changed;
        let mut secret =
            Self { encoding, in_placeholders, is_shared: false, about: about.checked()?, versions: Vec::new() };
        secret.add(value, created, (keys, key))?;
        Ok(secret)
    }

    /// Adds a version, which is used from now on.
    ///
    /// # Errors
    /// See [`Rejected`].
    pub fn add(
        &mut self,
        value: &str,
        created: u64,
        (keys, key): (&KeyRing, &DocumentKey),
    ) -> Result<&Version, Rejected> {
        if value.len() > MAX_VALUE_BYTES {
            return Err(Invalid::LongValue.into());
        }
        if !self.encoding.fits(value) {
            return Err(Invalid::Encoding(self.encoding).into());
        }
        let number = self.versions.last().map_or(1, |last| last.number + 1);
        let sealed = EncryptedAttribute { key, attribute: &version_attribute(number) }.encrypt(keys, value)?;
        if self.versions.len() >= MOST_VERSIONS {
            self.versions.remove(0);
        }
        self.versions.push(Version { number, created, status: Status::Enabled, sealed: Some(sealed) });
        self.versions.last().ok_or(Rejected::Keys(KeyError::Crypto))
    }

    /// Returns the versions, the newest first.
    pub fn versions(&self) -> impl Iterator<Item = &Version> {
        self.versions.iter().rev()
    }

    /// Returns the version that scripts get.
    pub fn active(&self) -> Option<&Version> {
        self.versions().find(|version| version.status == Status::Enabled)
    }

    /// Enables or disables a version; `None` if it does not exist.
    ///
    /// # Errors
    /// [`Invalid::DisabledLatest`] or [`Invalid::Destroyed`].
    pub fn set_status(&mut self, number: u64, enabled: bool) -> Result<Option<&Version>, Invalid> {
        let Some((version, is_latest)) = self.version(number) else {
            return Ok(None);
        };
        match version.status {
            Status::Destroyed => return Err(Invalid::Destroyed),
            _ if is_latest && !enabled => return Err(Invalid::DisabledLatest),
            _ => version.status = if enabled { Status::Enabled } else { Status::Disabled },
        }
        Ok(Some(version))
    }

    /// Deletes the value of a version; `None` if the version does not exist.
    ///
    /// # Errors
    /// [`Invalid::DestroyedLatest`].
    pub fn destroy(&mut self, number: u64) -> Result<Option<&Version>, Invalid> {
        match self.version(number) {
            None => Ok(None),
            Some((_, true)) => Err(Invalid::DestroyedLatest),
            Some((version, false)) => {
                (version.status, version.sealed) = (Status::Destroyed, None);
                Ok(Some(version))
            }
        }
    }

    /// Returns a version, and whether it is the newest.
    fn version(&mut self, number: u64) -> Option<(&mut Version, bool)> {
        let latest = self.versions.last()?.number;
        self.versions.iter_mut().find(|version| version.number == number).map(|version| (version, number == latest))
    }

    /// Decrypts the value that scripts get; `None` if no version is enabled. `key` is the key of the document.
    ///
    /// # Errors
    /// [`KeyError::Undecryptable`] if this node has another master key than the one that encrypted it.
    pub fn value(&self, keys: &KeyRing, key: &DocumentKey) -> Result<Option<Zeroizing<String>>, KeyError> {
        let active = self.active().and_then(|version| Some((version.number, version.sealed.as_deref()?)));
        active
            .map(|(number, sealed)| {
                EncryptedAttribute { key, attribute: &version_attribute(number) }.decrypt(keys, sealed)
            })
            .transpose()
    }
}

const fn shared_in_earlier_releases() -> bool {
    true
}
