//! `WebAuthnRegistrationNode`: registers a passkey or security key.

use super::{
    Ceremony, declined,
    device::{self, Device},
    facts, new_challenge,
    question::{Common, CredentialRequest, Registration},
    report,
    response::CredentialResponse,
    storage::{POSTPONED, store},
};
use crate::journey::{
    node::{Node, NodeContext, Step},
    node_error::NodeError,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{identity::proof::Factor, state::principal::without_series};
use quorate_crypto::{
    authorities::Authorities,
    keys::Algorithm,
    secrets::sha256,
    webauthn::{Credential, VerificationError, attestation::Attested, authenticator::Flags, cose, register},
};
use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

/// Longest user handle, bytes (Web Authentication §5.4.3).
const MAX_HANDLE_BYTES: usize = 64;

/// Whether the authenticator shall prove its make.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum Attestation {
    #[default]
    None,
    Indirect,
    Direct,
}

/// Kind of authenticator.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
enum Attachment {
    #[default]
    Unspecified,
    Platform,
    CrossPlatform,
}

/// Beginning of a certificate in PEM.
const PEM: &str = "-----BEGIN ";

/// Whether the setting `trustStoreAlias` contains certificates. In AM it names a file with them.
pub fn has_authorities(trust_store: &str) -> bool {
    trust_store.contains(PEM)
}

/// `WebAuthnRegistrationNode`. `enforceRevocationCheck` and `validateFidoU2fAaguid` have no effect.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct WebAuthnRegistration {
    #[serde(flatten)]
    ceremony: Ceremony,
    relying_party_name: String,
    attestation_preference: Attestation,
    trust_store_alias: String,
    accepted_signing_algorithms: Vec<String>,
    authenticator_attachment: Attachment,
    exclude_credentials: bool,
    generate_recovery_codes: bool,
    store_attestation_data_in_transient_state: bool,
    postpone_device_profile_storage: bool,
    display_name_shared_state: String,
    max_saved_devices: usize,
    fido_certification_level: String,
}

impl Default for WebAuthnRegistration {
    fn default() -> Self {
        Self {
            ceremony: Ceremony::default(),
            relying_party_name: "ForgeRock".to_owned(),
            attestation_preference: Attestation::None,
            trust_store_alias: String::new(),
            accepted_signing_algorithms: ["ES256", "RS256"].map(str::to_owned).to_vec(),
            authenticator_attachment: Attachment::Unspecified,
            exclude_credentials: false,
            generate_recovery_codes: true,
            store_attestation_data_in_transient_state: false,
            postpone_device_profile_storage: false,
            display_name_shared_state: String::new(),
            max_saved_devices: 0,
            fido_certification_level: String::new(),
        }
    }
}

impl WebAuthnRegistration {
    /// Returns the accepted algorithms that this server can verify.
    fn algorithms(&self) -> Result<Vec<Algorithm>, NodeError> {
        let named = self.accepted_signing_algorithms.iter().filter_map(|name| Algorithm::parse(name));
        let known: Vec<_> = named.filter(|algorithm| Algorithm::ASYMMETRIC.contains(algorithm)).collect();
        if known.is_empty() {
            Err(NodeError::of("none of acceptedSigningAlgorithms can be verified here"))
        } else {
            Ok(known)
        }
    }

    /// Returns the CAs of the accepted manufacturers; `None` if all are accepted.
    fn authorities(&self) -> Result<Option<Authorities>, NodeError> {
        if !has_authorities(&self.trust_store_alias) {
            return Ok(None);
        }
        let each = self.trust_store_alias.match_indices(PEM).map(|(at, _)| &self.trust_store_alias[at..]);
        Authorities::parse(each)
            .map(Some)
            .ok_or_else(|| NodeError::of("trustStoreAlias has a certificate that is invalid"))
    }

    /// Returns what to ask the browser for. It passes on certificates only for `Direct`.
    fn attestation(&self) -> Attestation {
        if has_authorities(&self.trust_store_alias) { Attestation::Direct } else { self.attestation_preference }
    }

    /// Returns the user handle: the user's id, so that a resident key tells it. Long ones do not fit.
    fn handle(&self, id: &str) -> Result<String, NodeError> {
        let mut handle = URL_SAFE_NO_PAD.encode(id);
        if handle.len() > MAX_HANDLE_BYTES {
            handle = URL_SAFE_NO_PAD.encode(without_series(id));
        }

        match handle.len() <= MAX_HANDLE_BYTES {
            true => Ok(handle),
            false if self.ceremony.requires_resident_key => {
                Err(NodeError::of("the user name is too long for a resident key"))
            }
            false => Ok(URL_SAFE_NO_PAD.encode(sha256(id.as_bytes()))),
        }
    }

    /// Whether a user with this many devices may have no more. Devices that are stored later are counted then.
    fn is_exceeded(&self, devices: usize) -> bool {
        (1..=devices).contains(&self.max_saved_devices) && !self.postpone_device_profile_storage
    }

    fn selection(&self) -> Value {
        let mut selection = json!({"userVerification": self.ceremony.user_verification_requirement.name()});
        match self.authenticator_attachment {
            Attachment::Unspecified => {}
            Attachment::Platform => selection["authenticatorAttachment"] = "platform".into(),
            Attachment::CrossPlatform => selection["authenticatorAttachment"] = "cross-platform".into(),
        }
        if self.ceremony.requires_resident_key {
            selection["residentKey"] = "required".into();
            selection["requireResidentKey"] = true.into();
        }
        selection
    }

    fn ask(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if !matches!(self.fido_certification_level.as_str(), "" | "OFF") {
            return Err(NodeError::of(
                "fidoCertificationLevel needs metadata of manufacturers, which this server has not",
            ));
        }
        let name = visit.username()?;
        let user_id = self.handle(&visit.subject()?.id)?;
        let algorithms = self.algorithms()?.into_iter().map(cose::number).collect();
        let devices = visit.profile()?.map(|entry| device::stored(entry.json())).unwrap_or_default();
        if self.is_exceeded(devices.len()) {
            return Step::to("exceedDeviceLimit");
        }
        let display_name = visit.journey.state.text(&self.display_name_shared_state).unwrap_or(&name).to_owned();
        let challenge = new_challenge(&mut visit.journey.state);
        let common = Common {
            challenge: &challenge,
            relying_party: &self.ceremony.current_relying_party(visit.context),
            timeout: self.ceremony.milliseconds(),
            devices: if self.exclude_credentials { &devices } else { &[] },
        };
        let registration = Registration {
            relying_party_name: &visit.context.issuer_name(&self.relying_party_name),
            user_id: &user_id,
            user_name: &name,
            display_name: &display_name,
            attestation: match self.attestation() {
                Attestation::None => "none",
                Attestation::Indirect => "indirect",
                Attestation::Direct => "direct",
            },
            algorithms,
            selection: self.selection(),
        };
        Step::ask(CredentialRequest::register(&common, registration).callbacks(self.ceremony.as_script))
    }

    /// Checks the answer. Returns the credential, and the name that the user has given to the device.
    fn credential(
        &self,
        visit: &mut NodeContext<'_, '_>,
        done: &CredentialResponse,
        authorities: Option<&Authorities>,
    ) -> Result<(Credential, Option<String>), VerificationError> {
        let accepted = self.algorithms().map_err(|_| VerificationError::Key)?;
        let (is_attested, now) = (self.attestation() != Attestation::None, visit.context.now.unix_secs());
        self.ceremony.check(visit, |expected| {
            let answer = done.registered().ok_or(VerificationError::ClientData)?;
            let credential = register(expected, answer.client_data, &answer.attestation, &accepted, is_attested)?;
            match (authorities, &credential.attested) {
                (None, _) => Ok((credential, answer.name)),
                (Some(known), Attested::Certificates(chain)) if known.verify_chain(chain, now) => {
                    Ok((credential, answer.name))
                }
                (Some(_), _) => Err(VerificationError::Manufacturer),
            }
        })
    }

    async fn store(&self, visit: &mut NodeContext<'_, '_>, done: &CredentialResponse) -> Result<Step, NodeError> {
        let authorities = self.authorities()?;
        let (credential, name) = match self.credential(visit, done, authorities.as_ref()) {
            Ok(credential) => credential,
            Err(refused) => {
                report(visit, &refused);
                return Step::to("failure");
            }
        };
        if self.store_attestation_data_in_transient_state {
            let model = Uuid::from_bytes(credential.model).to_string();
            let attestation_type = match credential.attested {
                Attested::None => "NONE",
                Attested::SelfSigned => "SELF",
                Attested::Certificates(_) if authorities.is_some() => "CA",
                Attested::Certificates(_) => "BASIC",
            };
            let state = &mut visit.journey.state;
            state.put_transient("webauthnAttestationInfo", facts(credential.flags, done.attachment.as_deref()));
            state.put_transient("webauthnAttestationType", attestation_type);
            state.put_transient("webauthnDeviceAaguid", model);
        }
        let factor = Factor::Passkey { is_user_verified: credential.flags.has(Flags::VERIFIED) };
        let device = Device::new(credential, name, visit.context.now);
        if self.postpone_device_profile_storage {
            visit.journey.state.put_transient(POSTPONED, json!(device));
            return Step::to("success");
        }

        let step = store(visit, device, self.max_saved_devices, self.generate_recovery_codes).await?;
        // The new passkey has just answered a challenge.
        if matches!(&step, Step::Outcome(outcome) if outcome == "success") {
            visit.prove(factor);
        }
        Ok(step)
    }
}

impl Node for WebAuthnRegistration {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.check_verified()?;
        match self.ceremony.answer(visit) {
            None => self.ask(visit),
            Some(Ok(done)) => self.store(visit, &done).await,
            Some(Err(reason)) => declined(visit, reason),
        }
    }
}
