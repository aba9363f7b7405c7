//! `DeviceBindingNode`: binds an app to the user.

use super::{Added, BoundDevice, Prompted, Refused, new_challenge, report, storage::POSTPONED, stored, take_challenge};
use crate::journey::{
    callback::Callback,
    node::{Node, Step, Visit},
    node_error::Fault,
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
    prompted: Prompted,
    authentication_type: String,
    max_saved_devices: usize,
    attestation: bool,
    postpone_device_profile_storage: bool,
    client_error_outcomes: Vec<String>,
}

impl Default for DeviceBinding {
    fn default() -> Self {
        Self {
            prompted: Prompted::default(),
            authentication_type: "BIOMETRIC_ALLOW_FALLBACK".to_owned(),
            max_saved_devices: 0,
            attestation: false,
            postpone_device_profile_storage: false,
            client_error_outcomes: ["Unsupported", "Abort", "Timeout"].map(str::to_owned).into(),
        }
    }
}

impl DeviceBinding {
    fn ask(&self, visit: &mut Visit<'_, '_>, key: &DocumentKey) -> Result<Step, Fault> {
        let challenge = new_challenge(visit, CHALLENGE);
        let texts = self.prompted.texts(visit);
        let user = (universal_id(visit.scene.realm, key), visit.username()?);
        Step::ask(vec![Callback::device_binding((&user.0, &user.1), &self.authentication_type, &challenge, &texts)])
    }

    /// Returns the app that has signed `whole` with a new key.
    fn device(
        &self,
        visit: &mut Visit<'_, '_>,
        key: &DocumentKey,
        whole: &str,
        named: (&str, &str),
    ) -> Result<BoundDevice, Refused> {
        let challenge = take_challenge(visit, CHALLENGE);
        let signed = UnverifiedJwt::parse(whole).ok_or(Refused::Unreadable)?;
        self.prompted.check(&signed, challenge.as_deref(), visit.scene.now)?;
        if signed.registered_claims().sub.value() != Some(universal_id(visit.scene.realm, key).as_str()) {
            return Err(Refused::Subject);
        }
        BoundDevice::of(&signed, named, visit.scene.now)
    }
}

impl Node for DeviceBinding {
    async fn visit(&self, visit: &mut Visit<'_, '_>) -> Result<Step, Fault> {
        if self.attestation {
            return Err(Fault::of("the attestation of phones cannot be checked here: switch attestation off"));
        }
        visit.check_known()?;
        let key = visit.subject()?;
        let entry = visit.scene.app.views().entry(&key);
        let entry = entry.filter(|entry| caller::standing(visit.scene.app.views(), &key, entry).active);
        let entry = entry.ok_or_else(|| Fault::of("the user does not exist, or is not active"))?;
        if (1..=stored(entry.json()).len()).contains(&self.max_saved_devices) {
            return Step::to("exceedDeviceLimit");
        }
        let answers = visit.answers;
        let said = |n: usize| answers.first().and_then(|answer| answer.values().get(n)?.as_str()).unwrap_or_default();
        let (jws, name, id, error) = (said(0), said(1), said(2), said(3));
        if jws.is_empty() || id.is_empty() {
            return match error {
                "" => self.ask(visit, &key),
                error => Prompted::client_error(error, &self.client_error_outcomes),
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
        match device.add(visit.scene.app, &key, self.max_saved_devices).await? {
            Added::Stored => Step::to("success"),
            Added::TooMany if self.max_saved_devices > 0 => Step::to("exceedDeviceLimit"),
            Added::TooMany | Added::Refused => {
                report(visit, Refused::Device);
                Step::to("failure")
            }
        }
    }
}
