//! Adds a device to one of the lists in a user's document.

use super::{Amended, amend_as};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    guards::Writer,
};
use quorate_raft::DocumentKey;
use serde_json::{Value, json};

/// Maximum number of devices in a list.
const MAX_DEVICES: usize = 50;

/// Result of storing a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Added {
    /// It is stored.
    Stored,
    /// The user has too many.
    TooMany,
    /// The user does not exist, or has this device already.
    Rejected,
}

/// A user's devices of one kind.
pub(crate) struct DeviceList {
    /// Member of the user's document that has the list.
    pub member: &'static str,
    /// Field in which all devices of the list differ.
    pub unique_field: &'static str,
    /// Configured limit. [`MAX_DEVICES`] applies too.
    pub most: usize,
}

impl DeviceList {
    pub async fn add(
        &self,
        app: &AppState,
        writer: Writer<'_>,
        user: &DocumentKey,
        device: &Value,
    ) -> Result<Added, WriteError> {
        let added = amend_as(app, writer, user, Purpose::SignIn, |body| {
            let devices = body.entry(self.member).or_insert_with(|| json!([]));
            let Value::Array(devices) = devices else { return Amended::Kept(Added::Rejected) };

            if devices.iter().any(|known| known[self.unique_field] == device[self.unique_field]) {
                return Amended::Kept(Added::Rejected);
            }
            if devices.len() >= self.most.min(MAX_DEVICES) {
                return Amended::Kept(Added::TooMany);
            }

            devices.push(device.clone());
            Amended::Changed { value: Added::Stored, ends: false }
        });

        Ok(added.await?.unwrap_or(Added::Rejected))
    }
}
