//! `DeviceBindingNode`: binds an app to the user.

use super::{
    Added, BoundDevice, PromptSettings, RejectionReason, new_challenge, report, storage::POSTPONED, stored,
    take_challenge,
};
use crate::journey::{
    callback::Callback,
    node::{Node, NodeContext, Step},
    node_error::NodeError,
};
use quorate_app::{identity::caller, state::principal::universal_id};
use quorate_crypto::jose::UnverifiedJwt;
use quorate_raft::DocumentKey;
use serde::Deserialize;
use serde_json::json;

/// State key of the challenge.
const CHALLENGE: &str = "DeviceBindingNode.CHALLENGE";

/// `DeviceBindingNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DeviceBinding {
    #[serde(flatten)]
    prompted: PromptSettings,
    authentication_type: String,
    max_saved_devices: usize,
    attestation: bool,
    postpone_device_profile_storage: bool,
    client_error_outcomes: Vec<String>,
}

impl Default for DeviceBinding {
    fn default() -> Self {
        Self {
            prompted: PromptSettings::default(),
            authentication_type: "BIOMETRIC_ALLOW_FALLBACK".to_owned(),
            max_saved_devices: 0,
            attestation: false,
            postpone_device_profile_storage: false,
            client_error_outcomes: ["Unsupported", "Abort", "Timeout"].map(str::to_owned).into(),
        }
    }
}

impl DeviceBinding {
    fn ask(&self, visit: &mut NodeContext<'_, '_>, key: &DocumentKey) -> Result<Step, NodeError> {
        let challenge = new_challenge(visit, CHALLENGE);
        let texts = self.prompted.texts(visit);
        let user = (universal_id(visit.context.realm, key), visit.username()?);
        Step::ask(vec![Callback::device_binding((&user.0, &user.1), &self.authentication_type, &challenge, &texts)])
    }

    /// Returns the app that has signed `whole` with a new key.
    fn device(
        &self,
        visit: &mut NodeContext<'_, '_>,
        key: &DocumentKey,
        whole: &str,
        named: (&str, &str),
    ) -> Result<BoundDevice, RejectionReason> {
        let challenge = take_challenge(visit, CHALLENGE);
        let signed = UnverifiedJwt::parse(whole).ok_or(RejectionReason::Unreadable)?;
        self.prompted.check(&signed, challenge.as_deref(), visit.context.now)?;
        if signed.registered_claims().sub.value() != Some(universal_id(visit.context.realm, key).as_str()) {
            return Err(RejectionReason::Subject);
        }
        BoundDevice::of(&signed, named, visit.context.now)
    }
}

impl Node for DeviceBinding {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if self.attestation {
            return Err(NodeError::of("the attestation of phones cannot be checked here: switch attestation off"));
        }
        visit.check_verified()?;
        let key = visit.subject()?;
        let entry = visit.context.app.views().entry(&key);
        let entry = entry.filter(|entry| caller::account_state(visit.context.app.views(), &key, entry).active);
        let entry = entry.ok_or_else(|| NodeError::of("the user does not exist, or is not active"))?;
        if (1..=stored(entry.json()).len()).contains(&self.max_saved_devices) {
            return Step::to("exceedDeviceLimit");
        }
        let answers = visit.answers;
        let input = |n: usize| answers.first().and_then(|answer| answer.values().get(n)?.as_str()).unwrap_or_default();
        let (jws, name, id, error) = (input(0), input(1), input(2), input(3));
        if jws.is_empty() || id.is_empty() {
            return match error {
                "" => self.ask(visit, &key),
                error => PromptSettings::client_error(error, &self.client_error_outcomes),
            };
        }
        let device = match self.device(visit, &key, jws, (id, name)) {
            Ok(device) => device,
            Err(refused) => {
                report(visit, refused);
                return Step::to("failure");
            }
        };
        if self.postpone_device_profile_storage {
            visit.journey.state.put_transient(POSTPONED, json!(device));
            return Step::to("success");
        }
        match device.add(visit.context.app, visit.writer(), &key, self.max_saved_devices).await? {
            Added::Stored => Step::to("success"),
            Added::TooMany if self.max_saved_devices > 0 => Step::to("exceedDeviceLimit"),
            Added::TooMany | Added::Rejected => {
                report(visit, RejectionReason::Device);
                Step::to("failure")
            }
        }
    }
}
