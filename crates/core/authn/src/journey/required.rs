//! Steps that the realm adds to every tree, chain and module: a missing factor, an enrolment, and the change of a
//! temporary password (G13, ADR 46). [`rules`] decides which are due; this module runs them with the ordinary nodes.
//!
//! They follow the service. A second factor can also interrupt a tree, before a node that changes credentials.

pub mod password;
pub mod rules;
pub mod step;

use super::{
    callback::{Callback, CallbackResponse},
    context::JourneyContext,
    node::{NodeContext, Step},
    node_error::NodeError,
    nodes::{NodeConfig, oath, providers::second_factor, recovery},
    prompt::Prompt,
    state::{Inputs, Journey},
};
use crate::lockout::Counted;
use quorate_app::state::credentials::{self, OATH_DEVICES, WEBAUTHN_DEVICES};
use serde_json::{Value, json};
use step::{Enrolment, RequiredStep};

/// Prompt of the choice among a user's factors. Pages translate this and the following texts.
pub const CHOOSE_FACTOR: &str = "Choose a second factor";
/// Prompt of the choice of a first factor.
pub const CHOOSE_ENROLMENT: &str = "Set up a second factor to continue";
/// Option for an authenticator app.
pub const AUTHENTICATOR_APP: &str = "Authenticator app";
/// Option for a passkey.
pub const PASSKEY: &str = "Passkey";

/// Node id under which the steps keep their state.
const NODE_ID: &str = "required";

/// Runs the journey's required steps. Returns the callbacks to answer, or `None` once they are passed.
///
/// # Errors
/// If a step cannot run, or after too many wrong codes.
pub async fn run(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    mut answers: Vec<CallbackResponse>,
) -> Result<Option<Prompt>, NodeError> {
    // Every cycle of steps contains one that asks.
    while let Some(step) = journey.required_step {
        let answers = std::mem::take(&mut answers);
        let mut visit = NodeContext { context, journey, id: NODE_ID, answers: &answers };
        match visit_step(&mut visit, step).await? {
            Step::Outcome(_) if journey.counted_failure == Some(Counted::Locked) => {
                return Err(NodeError::of("wrong codes have locked the account"));
            }
            Step::Outcome(outcome) => journey.required_step = next(journey, step, &outcome)?,
            Step::Ask(prompt) => {
                journey.asked = prompt.callbacks.iter().map(Callback::asked).collect();
                let is_interruption = !journey.at.is_empty();
                journey.state.pause(&if is_interruption {
                    Inputs::All
                } else {
                    Inputs::keys([recovery::NEW_CODES, "successUrl"])
                });
                return Ok(Some(prompt));
            }
            Step::Enter(_) | Step::Suspend(_) => return Err(NodeError::of("a required step cannot leave the journey")),
        }
    }
    Ok(None)
}

async fn visit_step(visit: &mut NodeContext<'_, '_>, step: RequiredStep) -> Result<Step, NodeError> {
    let profile = visit.profile()?;
    let user = profile.as_deref().map_or(&Value::Null, |entry| entry.json());
    let apps = credentials::devices(user, OATH_DEVICES);
    // The nodes need a name, which a journey that found its user in another way may lack.
    if let Some(entry) = &profile {
        let key = visit.subject()?;
        visit.journey.state.put_shared("username", entry.user_name(&key.id));
    }
    let (node_type, config) = match step {
        RequiredStep::ChooseFactor => {
            return match (apps.is_empty(), credentials::devices(user, WEBAUTHN_DEVICES).is_empty()) {
                (false, false) => choose(visit, CHOOSE_FACTOR),
                (false, true) => Step::to(AUTHENTICATOR_APP),
                (true, false) => Step::to(PASSKEY),
                (true, true) => match second_factor::provider_of(visit, user) {
                    Some(provider) => Box::pin(second_factor::verify(visit, user, &provider)).await,
                    None => Err(match second_factor::provider_names(visit.context, user).as_slice() {
                        [] => NodeError::of(
                            "the user's only second factor is a bound app: use a journey that verifies it",
                        ),
                        disabled => second_factor::unavailable(visit, disabled),
                    }),
                },
            };
        }
        RequiredStep::ChooseEnrolment => return choose(visit, CHOOSE_ENROLMENT),
        RequiredStep::ChangePassword => return password::change(visit).await,
        RequiredStep::VerifyPassword => return password::verify(visit).await,
        RequiredStep::VerifyCode => {
            // Only a stored device counts here.
            visit.journey.state.remove(oath::POSTPONED);
            let basis = apps.first().and_then(|app| app.pointer("/algorithm/basis"));
            ("OathTokenVerifierNode", json!({"algorithm": basis, "isRecoveryCodeAllowed": true, "totpTimeSteps": 1}))
        }
        RequiredStep::VerifyPasskey => {
            ("WebAuthnAuthenticationNode", json!({"asScript": false, "isRecoveryCodeAllowed": true}))
        }
        RequiredStep::VerifyRecoveryCode => ("RecoveryCodeCollectorDecisionNode", json!({})),
        RequiredStep::Enrol(Enrolment::Totp) => ("OathRegistrationNode", json!({"postponeDeviceProfileStorage": true})),
        RequiredStep::Enrol(Enrolment::Passkey) => {
            ("WebAuthnRegistrationNode", json!({"asScript": false, "excludeCredentials": true}))
        }
        RequiredStep::ConfirmCode => ("OathTokenVerifierNode", json!({})),
        RequiredStep::ShowRecoveryCodes => ("RecoveryCodeDisplayNode", json!({})),
    };
    let result = NodeConfig::parse(node_type, &config).visit(visit).await?;
    if let Step::Outcome(outcome) = &result {
        // A new passkey has just answered a challenge.
        let passed =
            if step == RequiredStep::Enrol(Enrolment::Passkey) { "WebAuthnAuthenticationNode" } else { node_type };
        visit.journey.note_outcome(passed, outcome);
    }
    Ok(result)
}

fn choose(visit: &NodeContext<'_, '_>, prompt: &str) -> Result<Step, NodeError> {
    let options = [AUTHENTICATOR_APP, PASSKEY];
    match visit.answers.first().and_then(|answer| options.get(answer.choice())) {
        Some(chosen) => Step::to(chosen),
        None => Step::ask(vec![Callback::choice(prompt, &options.map(str::to_owned), 0)]),
    }
}

/// Returns the step that follows an outcome. Wrong codes are limited by their nodes.
fn next(journey: &mut Journey, step: RequiredStep, outcome: &str) -> Result<Option<RequiredStep>, NodeError> {
    use RequiredStep::*;
    Ok(Some(match (step, outcome) {
        (_, "notRegisteredOutcome" | "noDevice") => {
            return Err(NodeError::of("the user's second factor cannot be read"));
        }
        (ChooseFactor, second_factor::VERIFIED) => return Ok(None),
        (ChooseFactor, PASSKEY) => VerifyPasskey,
        (ChooseFactor, _) | (VerifyCode, "failureOutcome") => VerifyCode,
        (VerifyCode, "successOutcome")
        | (VerifyPasskey, "success")
        | (VerifyRecoveryCode, "true")
        | (ShowRecoveryCodes | ChangePassword | VerifyPassword, _) => return Ok(None),
        (VerifyPasskey, "failure") => ChooseFactor,
        (VerifyCode | VerifyPasskey | VerifyRecoveryCode, _) => VerifyRecoveryCode,
        (ChooseEnrolment, PASSKEY) => Enrol(Enrolment::Passkey),
        (ChooseEnrolment, _) => Enrol(Enrolment::Totp),
        (ConfirmCode, "successOutcome") | (Enrol(Enrolment::Passkey), "success") => {
            journey.enrolment = None;
            ShowRecoveryCodes
        }
        (Enrol(Enrolment::Totp) | ConfirmCode, _) => ConfirmCode,
        // The user has cancelled. If the realm requires a factor, the choice comes again.
        (Enrol(Enrolment::Passkey), _) => {
            journey.enrolment = None;
            return Ok(None);
        }
    }))
}
