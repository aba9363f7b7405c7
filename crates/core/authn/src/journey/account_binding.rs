//! Binds a journey to the state of its user's account (G14). After a change of the password, the status, an email address
//! or a second factor, and after a deletion, the journey neither writes to the user nor succeeds. Its own writes do not
//! count.

use crate::profile::device_id;
use quorate_app::{
    identity::caller::account_state,
    state::{
        change_counts::ChangeCounts,
        credentials, user_profile,
        views::{Entry, Views},
    },
};
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_raft::DocumentKey;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// State of an account when the journey named it. All parts are digests, so that the length of an `authId` does not
/// reveal whether the account exists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountBinding {
    user: String,
    generation: String,
    /// Email addresses and second factors, and how often they have changed.
    details: String,
    /// Whether the journey has verified the password that is stored with this account.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_password: bool,
    /// Whether it has verified a second factor of this account, or an SSH key that is stored in a node.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_key: bool,
}

fn digest(value: &Value) -> String {
    hex::encode(&sha256(value.to_string().as_bytes())[..12])
}

fn details(user: &Value) -> Value {
    let devices = credentials::SECOND_FACTORS.iter().flat_map(|field| credentials::devices(user, field));
    let values: Vec<&str> = devices.filter_map(device_id).chain(user_profile::MAIL.all(user)).collect();
    let counts = ChangeCounts::of(user);

    // Until the first counted change, the digest is that of release 0.4, whose journeys and links must still work.
    if counts == ChangeCounts::default() { json!(values) } else { json!([values, counts]) }
}

impl AccountBinding {
    /// Binds to an account as `entry` describes it; `None` if it does not exist.
    pub fn new(views: &Views, key: &DocumentKey, entry: Option<&Entry>) -> Self {
        Self {
            user: digest(&json!(key)),
            generation: digest(&json!(entry.map(|entry| account_state(views, key, entry).generation))),
            details: digest(&json!(entry.map(Entry::json).map(details))),
            has_password: false,
            has_key: false,
        }
    }

    /// Binds to an account as it is now.
    pub fn current(views: &Views, key: &DocumentKey) -> Self {
        Self::new(views, key, views.entry(key).as_deref())
    }

    /// Whether both are about the same name.
    pub fn is_same_user(&self, other: &Self) -> bool {
        self.user == other.user
    }

    /// Whether both describe the same state of the same account.
    pub fn matches(&self, other: &Self) -> bool {
        self.is_same_user(other) && self.generation == other.generation && self.details == other.details
    }

    /// Whether the account existed.
    pub fn exists(&self) -> bool {
        self.generation != digest(&Value::Null)
    }

    /// Accepts what a node may have changed: addresses, factors, and the creation of the account.
    pub fn accept_details(&mut self, now: Self) {
        if !self.exists() {
            self.generation = now.generation;
        }
        self.details = now.details;
    }

    /// Accepts the generation that a write of this journey has started.
    pub fn accept_generation(&mut self, now: Self) {
        self.generation = now.generation;
    }
}
