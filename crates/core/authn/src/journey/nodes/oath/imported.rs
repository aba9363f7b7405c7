//! Authenticator apps that users have set up with another system.

use super::{Algorithm, Basis, Device, Digest, Length, MAX_SECRET_BYTES, RecoveryCodes};
use quorate_app::{app::AppState, state::credentials::oath_label};
use quorate_base::{host, text::base32};
use quorate_crypto::keys::KeyError;
use quorate_raft::DocumentKey;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use zeroize::Zeroizing;

/// Member of an imported user with the list of devices.
pub const MEMBER: &str = "oathDevices";

/// Member of an imported user that is `true` if the user must have a second factor, and enrolls one if there is none.
pub const REQUIRED_MEMBER: &str = "secondFactorRequired";

/// Start of the id of an imported device.
const ID_PREFIX: &str = "imported-";

/// Shortest secret, bytes. RFC 4226 §4 asks for 16, but many systems have issued 10.
const MIN_SECRET_BYTES: usize = 10;

/// A device as an import sends it.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ImportedDevice {
    /// Shared secret, in Base32.
    pub secret: String,
    /// Kind of one-time password.
    pub basis: Basis,
    /// Hash function.
    pub digest: Digest,
    /// Number of digits.
    pub length: Length,
    /// Length of a time step, seconds.
    pub interval: u64,
    /// Next counter of an HOTP device.
    pub counter: u64,
}

/// Reason why a device cannot be stored.
#[derive(Debug, thiserror::Error)]
pub enum NotStored {
    /// The device is not valid.
    #[error("{0}")]
    Invalid(&'static str),
    /// The secret cannot be encrypted.
    #[error(transparent)]
    Keys(#[from] KeyError),
}

/// Whether a stored device comes from an import.
pub fn is_imported(device: &Value) -> bool {
    device["id"].as_str().is_some_and(|id| id.starts_with(ID_PREFIX))
}

impl ImportedDevice {
    /// Returns a TOTP device with the usual parameters of authenticator apps.
    pub fn totp(secret: String) -> Self {
        Self { secret, basis: Basis::Totp, digest: Digest::Sha1, length: Length::Six, interval: 30, counter: 0 }
    }

    /// Returns the secret if the device is valid.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn check(&self) -> Result<Zeroizing<Vec<u8>>, &'static str> {
        if !(1..=3600).contains(&self.interval) {
            return Err("The interval of an OATH device must be 1 to 3600 seconds");
        }
        let secret = base32::decode(&self.secret).map(Zeroizing::new);
        let secret = secret.filter(|secret| (MIN_SECRET_BYTES..=MAX_SECRET_BYTES).contains(&secret.len()));
        secret.ok_or("The secret of an OATH device must be 10 to 64 bytes, in Base32")
    }

    /// Returns a text that differs between devices. It contains the secret, and not the counter, which use changes.
    pub fn identity(&self) -> String {
        json!([self.secret, self.basis, self.digest, self.length, self.interval]).to_string()
    }

    /// Returns the device as the document of the user at `key` stores it.
    ///
    /// # Errors
    /// See [`NotStored`].
    pub fn stored(&self, app: &AppState, key: &DocumentKey) -> Result<Value, NotStored> {
        let Self { basis, digest, length, interval, counter, .. } = *self;
        let (secret, id) =
            (self.check().map_err(NotStored::Invalid)?, format!("{ID_PREFIX}{:032x}", host::random_id()));
        let sealed = app.keys().encrypt(&oath_label(key, &id), &secret)?;
        let algorithm = Algorithm { basis, digest, length, interval, offset: -1, checksum: false };
        let next = if basis == Basis::Hotp { counter } else { 0 };
        Ok(json!(Device { id, algorithm, sealed, next, drift: 0, recovery: RecoveryCodes::default() }))
    }
}
