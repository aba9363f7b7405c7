//! `WebAuthnAuthenticationNode`: verifies a passkey or security key.

use super::{
    Ceremony, declined,
    device::{self, Counted, Device},
    facts, new_challenge,
    question::{Common, CredentialRequest, callback_index},
    report,
    response::CredentialResponse,
    take_challenge,
};
use crate::{
    journey::{
        callback::Callback,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
    },
    lockout::Counter,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    identity::proof::Factor,
    state::principal::{renumbered, user_key},
};
use quorate_crypto::webauthn::{Assertion, VerificationError, authenticate, authenticator::Flags};
use quorate_raft::DocumentKey;
use serde::Deserialize;

/// `WebAuthnAuthenticationNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct WebAuthnAuthentication {
    #[serde(flatten)]
    ceremony: Ceremony,
    is_recovery_code_allowed: bool,
    detect_sign_count_mismatch: bool,
}

/// Whom a valid answer belongs to.
struct Recognized {
    user: DocumentKey,
    device: Device,
    assertion: Assertion,
}

/// Returns the user's id in a user handle.
fn user_in(handle: &str) -> Option<String> {
    String::from_utf8(URL_SAFE_NO_PAD.decode(handle.trim_end_matches('=')).ok()?).ok()
}

impl WebAuthnAuthentication {
    fn ask(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        // With a resident key, the device knows the user, and the browser lets them choose.
        let devices = match self.ceremony.requires_resident_key {
            true => Vec::new(),
            false => visit.profile()?.map(|entry| device::stored(entry.json())).unwrap_or_default(),
        };
        if devices.is_empty() && !self.ceremony.requires_resident_key {
            return Step::to("noDevice");
        }
        let challenge = new_challenge(&mut visit.journey.state);
        let common = Common {
            challenge: &challenge,
            relying_party: &self.ceremony.current_relying_party(visit.context),
            timeout: self.ceremony.milliseconds(),
            devices: &devices,
        };
        let question = CredentialRequest::authenticate(&common, self.ceremony.user_verification_requirement.name());
        let mut callbacks = question.callbacks(self.ceremony.as_script);
        callbacks.extend(self.is_recovery_code_allowed.then(|| Callback::exit_option("Use Recovery Code")));
        Step::ask(callbacks)
    }

    /// Returns the user who answers: the one that the journey knows, or with a resident key the one that the device
    /// names. `None` if these differ, or nobody is named.
    fn user(&self, visit: &NodeContext<'_, '_>, handle: Option<&str>) -> Result<Option<DocumentKey>, NodeError> {
        if !self.ceremony.requires_resident_key {
            return Ok(Some(visit.subject()?));
        }
        let Some(id) = handle.and_then(user_in) else { return Ok(None) };
        let key = user_key(visit.context.app.views(), visit.context.realm, &id);
        // A long handle lacks the series of a restore. It only selects the user whose keys verify the signature.
        let key = renumbered(visit.context.app.views(), key);
        let is_other = visit.journey.subject.is_some() && visit.subject()? != key;
        Ok((!is_other).then_some(key))
    }

    /// Checks the answer against the user's device that it names.
    fn assertion(
        &self,
        visit: &mut NodeContext<'_, '_>,
        done: &CredentialResponse,
    ) -> Result<Result<Recognized, VerificationError>, NodeError> {
        let signed = done.signed();
        let user = self.user(visit, signed.as_ref().and_then(|signed| signed.user))?;
        let profile = user.as_ref().and_then(|key| visit.context.app.views().entry(key));
        let devices = profile.map(|entry| device::stored(entry.json())).unwrap_or_default();
        Ok(self.ceremony.check(visit, |expected| {
            let signed = signed.ok_or(VerificationError::ClientData)?;
            let user = user.ok_or(VerificationError::Unknown)?;
            let device = devices.into_iter().find(|device| device.credential_id == signed.credential);
            let device = device.ok_or(VerificationError::Unknown)?;
            let (data, signature) = (&signed.authenticator_data, &signed.signature);
            let assertion = authenticate(expected, signed.client_data, data, signature, &device.key, device.algorithm)?;
            Ok(Recognized { user, device, assertion })
        }))
    }

    async fn verify(&self, visit: &mut NodeContext<'_, '_>, done: &CredentialResponse) -> Result<Step, NodeError> {
        let Recognized { user, device, assertion } = match self.assertion(visit, done)? {
            Ok(recognized) => recognized,
            Err(refused) => {
                report(visit, &refused);
                visit.journey.failed_factor = Some(Counter::Passkey);
                return Step::to("failure");
            }
        };
        let Some(counted) = device.used(visit.context.app, &user, assertion.counter, visit.context.now).await? else {
            report(visit, &"the device was removed at the same time");
            return Step::to("failure");
        };
        if visit.journey.subject.is_none() {
            visit.identify_user(&user);
        }
        visit.note_key();
        visit.prove(Factor::Passkey { is_user_verified: assertion.flags.has(Flags::VERIFIED) });
        let state = &mut visit.journey.state;
        state.put_shared("webauthnDeviceUuid", device.id);
        state.put_shared("webauthnDeviceName", device.device_name);
        state.put_transient("webauthnAssertionInfo", facts(assertion.flags, done.attachment.as_deref()));
        match counted {
            Counted::Right => Step::to("success"),
            Counted::Mismatch => {
                let (realm, node) = (visit.context.realm, visit.id);
                tracing::warn!(
                    %realm, node,
                    "passkey signature counter did not increase; the authenticator may be cloned"
                );
                Step::to(if self.detect_sign_count_mismatch { "successSignCountMismatch" } else { "success" })
            }
        }
    }
}

impl Node for WebAuthnAuthentication {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let recovery = visit.answers.get(callback_index(self.ceremony.as_script) + 1);
        if self.is_recovery_code_allowed && recovery.is_some_and(|answer| answer.choice() == 0) {
            take_challenge(&mut visit.journey.state);
            return Step::to("recoveryCode");
        }
        match self.ceremony.answer(visit) {
            None => self.ask(visit),
            Some(Ok(done)) => self.verify(visit, &done).await,
            Some(Err(reason)) => declined(visit, reason),
        }
    }
}
