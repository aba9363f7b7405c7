//! Second factors of an imported user. The former system required them, so they are required here in any realm (G13).

use quorate_app::state::credentials::{self, ENROLLMENT_REQUIRED, FACTOR_REQUIRED, OATH_DEVICES};
use quorate_authn::journey::nodes::oath::imported::{self, ImportedDevice};
use quorate_base::text::hex;
use quorate_crest::{Call, Error, Object};
use quorate_crypto::secrets::sha256;
use quorate_raft::{DocumentKey, FormatLevel};
use serde::Deserialize;
use serde_json::{Value, json};

/// Maximum number of devices of a user.
const MAX_DEVICES: usize = 16;

/// Member of a user with the id of each device that the last import had, by its fingerprint. The id is null for a device
/// that was not stored.
const IMPORTED_DEVICES: &str = "_importedDevices";

const REMOVED: &str = "an authenticator app of an earlier import is removed, because the source no longer has it";
const KEPT: &str =
    "it keeps the authenticator app of an earlier import, because the file does not list its credentials";

/// What an item has done to the second factors of a user.
#[derive(Default)]
pub(super) struct Applied {
    pub have_changed: bool,
    pub message: Option<&'static str>,
}

fn fingerprint(identity: &str) -> String {
    hex::encode(&sha256(identity.as_bytes())[..6])
}

/// The devices of an item.
pub(super) struct Factors {
    devices: Vec<ImportedDevice>,
    /// Tells whether they have changed at the source since the last import.
    fingerprint: String,
    /// Whether the item describes the whole user. Only then an empty list of devices withdraws those of earlier imports.
    is_complete: bool,
    is_listed: bool,
    /// Whether the user must enroll a factor if there is none; `None` if the item does not say.
    is_required: Option<bool>,
}

impl Factors {
    /// Removes the devices from an item, and validates them.
    pub fn take(call: &Call<'_>, item: &mut Object, is_complete: bool) -> Result<Self, Error> {
        let is_listed = item.contains_key(imported::MEMBER);
        let sent = item.remove(imported::MEMBER).unwrap_or_else(|| json!([]));
        // The parser's message could quote a secret.
        let devices = Vec::<ImportedDevice>::deserialize(&sent).map_err(|_| Error::invalid_value(imported::MEMBER))?;
        Error::at_most(imported::MEMBER, devices.len(), MAX_DEVICES, "devices")?;
        if !devices.is_empty() && call.app.format_level() < FormatLevel::L5 {
            return Err(Error::new(409, "Imported second factors need format level 5: finish the upgrade first"));
        }

        let as_flag = |flag: Value| flag.as_bool().ok_or_else(|| Error::invalid_value(imported::REQUIRED_MEMBER));
        let is_required = item.remove(imported::REQUIRED_MEMBER).map(as_flag).transpose()?;
        if is_required == Some(true) && call.app.format_level() < FormatLevel::L6 {
            return Err(Error::new(409, "A required enrollment needs format level 6: finish the upgrade first"));
        }

        let identities: Vec<_> = devices.iter().map(ImportedDevice::identity).collect();
        Ok(Self { devices, fingerprint: fingerprint(&identities.join(" ")), is_complete, is_listed, is_required })
    }

    /// Stores the devices in a user's document if they have changed at the source. They replace those of earlier
    /// imports, but not a factor that the user has enrolled here. A required enrollment stays until an item withdraws
    /// it explicitly.
    pub fn apply(&self, call: &Call<'_>, key: &DocumentKey, user: &mut Object) -> Result<Applied, Error> {
        if self.is_required == Some(true) {
            user.insert(ENROLLMENT_REQUIRED.into(), true.into());
        } else if self.is_required == Some(false) {
            user.remove(ENROLLMENT_REQUIRED);
        }

        let stored = credentials::devices(user, OATH_DEVICES).iter().cloned();
        let (earlier, mut next): (Vec<_>, Vec<_>) = stored.partition(imported::is_imported);
        if self.devices.is_empty() && !(self.is_complete && self.is_listed) {
            let message = (self.is_complete && !earlier.is_empty()).then_some(KEPT);
            return Ok(Applied { have_changed: false, message });
        }
        if user.get(FACTOR_REQUIRED).map_or(self.devices.is_empty(), |known| *known == *self.fingerprint) {
            return Ok(Applied::default());
        }

        let has_only_own = earlier.is_empty() && credentials::has_device(user);
        let known = user.get(IMPORTED_DEVICES).cloned().unwrap_or_default();
        let mut ids = Object::new();
        for device in &self.devices {
            let fingerprint = fingerprint(&device.identity());
            let stored = match known.get(&fingerprint) {
                // It keeps its counter, or stays deleted.
                Some(id) => earlier.iter().find(|stored| stored["id"] == *id).cloned(),
                None if has_only_own => None,
                None => Some(new_device(call, key, device)?),
            };
            ids.insert(fingerprint, stored.as_ref().map(|stored| stored["id"].clone()).unwrap_or_default());
            next.extend(stored);
        }

        let message = earlier.iter().any(|device| !next.contains(device)).then_some(REMOVED);
        if next.is_empty() {
            user.remove(OATH_DEVICES);
        } else {
            user.insert(OATH_DEVICES.into(), next.into());
        }
        user.insert(IMPORTED_DEVICES.into(), ids.into());
        user.insert(FACTOR_REQUIRED.into(), self.fingerprint.as_str().into());
        Ok(Applied { have_changed: true, message })
    }
}

fn new_device(call: &Call<'_>, key: &DocumentKey, device: &ImportedDevice) -> Result<Value, Error> {
    device.stored(call.app, key).map_err(|error| match error {
        imported::NotStored::Invalid(problem) => Error::bad_request(problem),
        imported::NotStored::Keys(_) => Error::plain(500),
    })
}
