//! Devices in a user's document. The members are AM's, but for `id` and `recovery`, which all kinds of devices have here.
//!
//! Changes are decided in the log, on the document's revision: of two answers with the same counter, one is the first.

use crate::{
    journey::nodes::recovery::RecoveryCodes,
    profile::{
        Amended, WEBAUTHN_DEVICES, amend, device_id,
        device_list::{Added, DeviceList},
    },
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    guards::Writer,
};
use quorate_base::host;
use quorate_crypto::{keys::Algorithm, webauthn::Credential};
use quorate_raft::{DocumentKey, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use uuid::Uuid;

/// Name of a device that the user has not named.
const UNNAMED: &str = "New Security Key";

/// Stored device.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Device {
    /// Id in the REST API.
    pub id: String,
    /// Name for its user.
    pub device_name: String,
    /// Credential id in base64url.
    pub credential_id: String,
    /// Algorithm of its signatures.
    pub algorithm: Algorithm,
    /// Public key, as JWK.
    pub key: Value,
    sign_count: u32,
    created_date: u64,
    last_access_date: u64,
    recovery: RecoveryCodes,
}

/// Result of comparing a counter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counted {
    /// It has grown, or the authenticator does not count.
    Right,
    /// It has not grown: two devices may have the same key.
    Mismatch,
}

/// Returns the devices in a user's document, without those that only newer versions can read.
pub fn stored(body: &Value) -> Vec<Device> {
    let devices = body.get(WEBAUTHN_DEVICES).and_then(Value::as_array);
    devices.into_iter().flatten().filter_map(|device| Device::deserialize(device).ok()).collect()
}

impl Device {
    /// Creates a device for a new credential.
    pub fn new(credential: Credential, name: Option<String>, now: Timestamp) -> Self {
        Self {
            id: Uuid::from_u128(host::random_id()).to_string(),
            device_name: name.filter(|name| !name.is_empty()).unwrap_or_else(|| UNNAMED.to_owned()),
            credential_id: URL_SAFE_NO_PAD.encode(&credential.id),
            algorithm: credential.algorithm,
            key: credential.key,
            sign_count: credential.counter,
            created_date: now.unix_millis(),
            last_access_date: now.unix_millis(),
            recovery: RecoveryCodes::default(),
        }
    }

    /// Creates recovery codes, and returns them.
    pub fn renew_recovery(&mut self) -> Vec<String> {
        self.recovery.renew()
    }

    /// Adds the device to a user who has fewer than `most`.
    ///
    /// # Errors
    /// If the change was not written.
    pub async fn add(
        &self,
        app: &AppState,
        writer: Writer<'_>,
        key: &DocumentKey,
        most: usize,
    ) -> Result<Added, WriteError> {
        let list = DeviceList { member: WEBAUTHN_DEVICES, unique_field: "credentialId", most };

        list.add(app, writer, key, &json!(self)).await
    }

    /// Notes a signature with this counter. Returns `None` if the user has the device no more.
    ///
    /// # Errors
    /// If the change was not written.
    pub async fn used(
        &self,
        app: &AppState,
        key: &DocumentKey,
        counter: u32,
        now: Timestamp,
    ) -> Result<Option<Counted>, WriteError> {
        let used = amend(app, key, Purpose::SignIn, |body| {
            let devices = body.get_mut(WEBAUTHN_DEVICES).and_then(Value::as_array_mut).into_iter().flatten();
            let stored = devices.into_iter().find(|known| device_id(known) == Some(&self.id));
            let device = stored.and_then(|stored| Some((Self::deserialize(&*stored).ok()?, stored)));
            let Some((mut device, stored)) = device else { return Amended::Kept(None) };
            let counted = device.count(counter);
            device.last_access_date = device.last_access_date.max(now.unix_millis());
            *stored = json!(device);
            Amended::Changed { value: Some(counted), ends: false }
        });
        Ok(used.await?.flatten())
    }

    fn count(&mut self, counter: u32) -> Counted {
        let is_right = counter > self.sign_count || counter == 0 && self.sign_count == 0;
        self.sign_count = self.sign_count.max(counter);
        if is_right { Counted::Right } else { Counted::Mismatch }
    }
}
