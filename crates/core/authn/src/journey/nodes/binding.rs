//! Nodes for apps that are bound to a user: the app makes a key on the phone, and signs challenges with it.
//!
//! | rule                                                             | implemented in                 |
//! |------------------------------------------------------------------|--------------------------------|
//! | `DeviceBindingNode`                                              | [`registration`]               |
//! | `DeviceSigningVerifierNode`                                      | [`verification`]               |
//! | `DeviceBindingStorageNode`                                       | [`storage`]                    |
//! | the JWS has the challenge, and comes from one of the node's apps | `PromptSettings::check`        |
//! | what a client says instead of an answer                          | `PromptSettings::client_error` |
//! | bound apps in the user's document                                | `BoundDevice`                  |

pub mod registration;
pub mod storage;
pub mod verification;

use crate::{
    journey::{
        callback::PhonePrompt,
        node::{NodeContext, Step},
        node_error::NodeError,
    },
    profile::{
        Amended, BOUND_DEVICES, amend, device_id,
        device_list::{Added, DeviceList},
    },
};
use base64::{Engine, engine::general_purpose::STANDARD as BASE64};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    guards::Writer,
};
use quorate_base::host;
use quorate_crypto::jose::{PublicKey, UnverifiedJwt, jwk::stored_fields};
use quorate_raft::{DocumentKey, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// Longest name of a device, and longest id, characters.
const MAX_NAME: usize = 255;

/// Name of a device that the app has not named.
const UNNAMED: &str = "New Device";

/// Reason why the response of an app is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum RejectionReason {
    #[error("it is no signed JWT")]
    Unreadable,
    #[error("it has no usable key, or no id for it")]
    Key,
    #[error("challenge, app or time are wrong")]
    Claim,
    #[error("it is not signed with the key")]
    Signature,
    #[error("it is about another user")]
    Subject,
    #[error("there is no such user")]
    User,
    #[error("the user is not active")]
    Inactive,
    #[error("it was used before")]
    Used,
    #[error("the user has this key already, or too many")]
    Device,
}

/// Settings that both nodes have.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PromptSettings {
    application_ids: Vec<String>,
    title: Map<String, Value>,
    subtitle: Map<String, Value>,
    description: Map<String, Value>,
    /// Seconds.
    timeout: u64,
}

impl Default for PromptSettings {
    fn default() -> Self {
        Self {
            application_ids: Vec::new(),
            title: Map::new(),
            subtitle: Map::new(),
            description: Map::new(),
            timeout: 60,
        }
    }
}

impl PromptSettings {
    /// Returns what the phone shows when it asks for a fingerprint or a PIN.
    fn texts(&self, visit: &NodeContext<'_, '_>) -> PhonePrompt {
        let say = |texts, default| visit.context.request.localized(texts, default).to_owned();
        PhonePrompt {
            title: say(&self.title, "Authentication required"),
            subtitle: say(&self.subtitle, "Cryptography device binding"),
            description: say(&self.description, "Please complete with biometric to proceed"),
            timeout: self.timeout,
        }
    }

    /// Checks challenge, app and time.
    fn check(
        &self,
        signed: &UnverifiedJwt<'_>,
        challenge: Option<&str>,
        now: Timestamp,
    ) -> Result<(), RejectionReason> {
        let now = now.unix_secs();
        let claims = signed.registered_claims();
        let validity = claims.validity().ok_or(RejectionReason::Claim)?;
        let is_current = validity.end.is_some() && validity.contains(now);
        let is_app = claims.iss.value().is_some_and(|app| self.application_ids.iter().any(|known| known == app));
        let is_answer = challenge.is_some() && signed.unverified_claim("challenge") == challenge;
        (is_current && is_app && is_answer).then_some(()).ok_or(RejectionReason::Claim)
    }

    /// Completes a node whose client reports an error. Only those that the node lists have outcomes.
    fn client_error(error: &str, known: &[String]) -> Result<Step, NodeError> {
        let known = known.iter().find(|known| *known == error);
        known.map_or_else(|| Step::to("failure"), |error| Ok(Step::Outcome(error.clone().into())))
    }
}

/// Starts an attempt. Returns its challenge.
fn new_challenge(visit: &mut NodeContext<'_, '_>, place: &str) -> String {
    let challenge = BASE64.encode(host::random::<32>());
    visit.journey.state.put_shared(place, challenge.as_str());
    challenge
}

/// Ends the attempt. Returns its challenge.
fn take_challenge(visit: &mut NodeContext<'_, '_>, place: &str) -> Option<String> {
    let challenge = visit.journey.state.text(place).map(str::to_owned);
    visit.journey.state.remove(place);
    challenge
}

/// Tells operators why an answer did not count. The caller learns only that it did not.
fn report(visit: &NodeContext<'_, '_>, refused: RejectionReason) {
    tracing::warn!(realm = %visit.context.realm, node = visit.id, cause = %refused, "device binding JWT rejected");
}

/// Stored app. The members are AM's.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct BoundDevice {
    /// Id of the key. Apps delete their registration by it.
    id: String,
    device_id: String,
    device_name: String,
    /// Public key, as JWK.
    key: Value,
    created_date: u64,
    last_access_date: u64,
}

/// Returns the bound apps in a user's document, without those that only newer versions can read.
fn stored(body: &Value) -> Vec<BoundDevice> {
    let devices = body.get(BOUND_DEVICES).and_then(Value::as_array);
    devices.into_iter().flatten().filter_map(|device| BoundDevice::deserialize(device).ok()).collect()
}

impl BoundDevice {
    /// Reads the key in the header of a JWS that it has signed.
    fn of(signed: &UnverifiedJwt<'_>, (id, name): (&str, &str), now: Timestamp) -> Result<Self, RejectionReason> {
        let jwk = signed.header.get("jwk").ok_or(RejectionReason::Key)?;
        let key = PublicKey::parse(jwk).ok_or(RejectionReason::Key)?;
        let kid = key.kid.as_deref().filter(|kid| signed.kid().is_none_or(|named| named == *kid));
        let kid = kid.filter(|kid| !kid.is_empty() && is_plain(kid)).ok_or(RejectionReason::Key)?;
        if !is_plain(id) {
            return Err(RejectionReason::Device);
        }
        if !signed.is_signed_by(&key) {
            return Err(RejectionReason::Signature);
        }
        let name: String = name.trim().chars().filter(|c| !c.is_control()).take(MAX_NAME).collect();
        Ok(Self {
            id: kid.to_owned(),
            device_id: id.to_owned(),
            device_name: if name.is_empty() { UNNAMED.to_owned() } else { name },
            key: stored_fields(jwk),
            created_date: now.unix_millis(),
            last_access_date: now.unix_millis(),
        })
    }

    /// Adds the app to a user who has fewer than `most`; zero means any number.
    async fn add(
        &self,
        app: &AppState,
        writer: Writer<'_>,
        key: &DocumentKey,
        most: usize,
    ) -> Result<Added, WriteError> {
        let most = if most == 0 { usize::MAX } else { most };
        let list = DeviceList { member: BOUND_DEVICES, unique_field: "id", most };

        list.add(app, writer, key, &json!(self)).await
    }

    /// Notes that the app has signed something. Returns whether the user still has it.
    async fn used(&self, app: &AppState, key: &DocumentKey, now: Timestamp) -> Result<bool, WriteError> {
        let used = amend(app, key, Purpose::SignIn, |body| {
            let devices = body.get_mut(BOUND_DEVICES).and_then(Value::as_array_mut).into_iter().flatten();
            let Some(device) = devices.into_iter().find(|known| device_id(known) == Some(&self.id)) else {
                return Amended::Kept(false);
            };
            device["lastAccessDate"] = now.unix_millis().into();
            Amended::Changed { value: true, ends: false }
        });
        Ok(used.await?.unwrap_or_default())
    }
}

fn is_plain(text: &str) -> bool {
    text.len() <= MAX_NAME && !text.chars().any(char::is_control)
}
