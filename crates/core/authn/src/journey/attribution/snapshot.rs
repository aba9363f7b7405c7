//! A copy of the results that belong to one user, taken before a node runs.

use crate::journey::{
    nodes::{binding, mail, oath, one_time, push, recovery, things, webauthn},
    objects::COLLECTED,
    state::{Journey, PendingCookie},
};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Keys of the state whose values belong to one user.
pub(super) const USER_KEYS: [&str; 16] = [
    mail::ADDRESS,
    one_time::PASSWORD,
    one_time::TIMESTAMP,
    oath::POSTPONED,
    push::UNTIL,
    recovery::NEW_CODES,
    "recoveryCodeDeviceName",
    binding::storage::POSTPONED,
    binding::verification::JWS,
    things::CLAIMS,
    webauthn::storage::POSTPONED,
    "webauthnAssertionInfo",
    "webauthnDeviceName",
    "webauthnDeviceUuid",
    "_id",
    "universalId",
];

/// Results before a node runs. What the node itself changes belongs to the user whom it names.
pub struct Snapshot {
    pub(super) values: [Option<Value>; USER_KEYS.len()],
    pub(super) collected: Map<String, Value>,
    pub(super) properties: BTreeMap<String, String>,
    pub(super) persistent: Vec<PendingCookie>,
}

impl Snapshot {
    pub(super) fn of(journey: &Journey) -> Self {
        Self {
            values: USER_KEYS.map(|key| journey.state.get(key).cloned()),
            collected: journey.state.members(COLLECTED),
            properties: journey.properties.clone(),
            persistent: journey.persistent.clone(),
        }
    }

    /// Returns the value that one of the [`USER_KEYS`] had.
    pub(super) fn value(&self, key: &str) -> Option<&Value> {
        self.values.get(USER_KEYS.iter().position(|known| *known == key)?)?.as_ref()
    }
}
