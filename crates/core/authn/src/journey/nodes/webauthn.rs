//! Nodes for passkeys and security keys (W3C Web Authentication). [`quorate_crypto::webauthn`] checks the answers.
//!
//! | rule                                                            | implemented in     |
//! |-----------------------------------------------------------------|--------------------|
//! | `WebAuthnRegistrationNode`                                      | [`registration`]   |
//! | `WebAuthnAuthenticationNode`                                    | [`authentication`] |
//! | `WebAuthnDeviceStorageNode`                                     | [`storage`]        |
//! | callbacks, as data or as a script                               | [`question`]       |
//! | responses of browsers and apps                                  | [`response`]       |
//! | devices in the user's document, and their counters              | [`device`]         |
//! | one challenge per attempt, which no second answer can use       | [`Ceremony`]       |
//! | only pages of this realm, or those that the node names, may ask | [`Ceremony`]       |
//!
//! Failures are not counted as those of other second factors are: nobody can guess a signature.

pub mod authentication;
pub mod device;
pub mod question;
pub mod registration;
pub mod response;
pub mod storage;

use crate::journey::{
    context::JourneyContext,
    node::{NodeContext, Step},
    node_error::NodeError,
    state::NodeState,
};
use base64::{Engine, engine::general_purpose::STANDARD as BASE64};
use quorate_app::identity::{base_url::BaseUrl, origin::outside, realms};
use quorate_base::{host, text::web::Origin};
use quorate_crypto::webauthn::{Expected, VerificationError, authenticator::Flags};
use response::{ClientError, CredentialResponse};
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// State key of the challenge.
const CHALLENGE: &str = "web-authn-challenge";

/// State key of what a browser has reported instead of an answer.
const CLIENT_ERROR: &str = "WebAuthenticationDOMException";

/// Longest wait for the user, seconds.
const MAX_TIMEOUT: u64 = 24 * 60 * 60;

/// Whether the authenticator must verify the user, by a PIN or a fingerprint.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum UserVerification {
    /// Required.
    Required,
    /// If it can.
    #[default]
    Preferred,
    /// Better not.
    Discouraged,
}

impl UserVerification {
    /// Returns the name in browsers.
    const fn name(self) -> &'static str {
        match self {
            Self::Required => "required",
            Self::Preferred => "preferred",
            Self::Discouraged => "discouraged",
        }
    }
}

/// Settings that both nodes have.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Ceremony {
    relying_party_domain: String,
    origins: Vec<String>,
    user_verification_requirement: UserVerification,
    timeout: u64,
    requires_resident_key: bool,
    as_script: bool,
}

impl Default for Ceremony {
    fn default() -> Self {
        Self {
            relying_party_domain: String::new(),
            origins: Vec::new(),
            user_verification_requirement: UserVerification::Preferred,
            timeout: 60,
            requires_resident_key: false,
            as_script: true,
        }
    }
}

/// Returns the host of a web page's origin; `None` for that of an app.
fn host_of(origin: &str) -> Option<&str> {
    origin.parse::<Origin>().ok()?;
    origin.split_once("://").map(|(_, authority)| realms::bare_host(authority))
}

/// Whether pages of `origin` may use the credentials of `domain`, according to browsers: its host is the domain or below
/// it, and nobody can change the page on its way.
fn is_below(domain: &str, origin: &str) -> bool {
    let Some(host) = host_of(origin) else { return false };
    let is_there = host.strip_suffix(domain).is_some_and(|rest| rest.is_empty() || rest.ends_with('.'));
    is_there && (origin.starts_with("https://") || host == "localhost" || host.ends_with(".localhost"))
}

impl Ceremony {
    /// Returns the id of the relying party for pages of `origin`; `None` if they may not ask. Without settings, only the
    /// realm's own addresses may: any caller can write any `Origin` into a header.
    fn relying_party(&self, context: &JourneyContext<'_>, origin: &str) -> Option<String> {
        let domain = Some(self.relying_party_domain.as_str()).filter(|domain| !domain.is_empty());
        let may_ask = match self.origins.as_slice() {
            [] => {
                BaseUrl::has_origin(context.app, context.realm, origin)
                    || domain.is_some_and(|domain| is_below(domain, origin))
            }
            named => named.iter().any(|named| named.trim_end_matches('/') == origin),
        };
        let host = || domain.or_else(|| host_of(origin)).map_or_else(|| own_host(context), str::to_owned);
        may_ask.then(host)
    }

    /// Returns the id of the relying party for the page that sends the request. A page that is opened has no `Origin`;
    /// its host tells.
    fn current_relying_party(&self, context: &JourneyContext<'_>) -> String {
        let header = context.request.headers.get("Origin").and_then(|origin| origin.to_str().ok());
        let opened = format!("https://{}", outside::host(context.app, &context.request.http));
        let named =
            [header, Some(&opened)].into_iter().flatten().find_map(|origin| self.relying_party(context, origin));
        named.unwrap_or_else(|| match self.relying_party_domain.as_str() {
            "" => own_host(context),
            domain => domain.to_owned(),
        })
    }

    /// Returns the time that the user has, milliseconds.
    fn milliseconds(&self) -> u64 {
        self.timeout.clamp(1, MAX_TIMEOUT) * 1000
    }

    /// Returns the client's answer, if there is one.
    fn answer(&self, visit: &NodeContext<'_, '_>) -> Option<Result<CredentialResponse, ClientError>> {
        visit
            .answers
            .get(question::callback_index(self.as_script))
            .map(|answer| CredentialResponse::read(answer.text()))
    }

    /// Checks an answer with the challenge of this attempt, which is consumed by that.
    fn check<T>(
        &self,
        visit: &mut NodeContext<'_, '_>,
        check: impl FnOnce(&Expected<'_>) -> Result<T, VerificationError>,
    ) -> Result<T, VerificationError> {
        let challenge = take_challenge(&mut visit.journey.state).ok_or(VerificationError::Challenge)?;
        let context = visit.context;
        check(&Expected {
            challenge: &challenge,
            relying_party: &|origin| self.relying_party(context, origin),
            needs_verification: self.user_verification_requirement == UserVerification::Required,
        })
    }
}

fn own_host(context: &JourneyContext<'_>) -> String {
    host_of(context.base_url().origin()).unwrap_or_default().to_owned()
}

/// Starts an attempt. Returns its challenge.
fn new_challenge(state: &mut NodeState) -> [u8; 32] {
    let challenge = host::random();
    state.put_shared(CHALLENGE, BASE64.encode(challenge));
    challenge
}

/// Ends the attempt. Returns its challenge.
fn take_challenge(state: &mut NodeState) -> Option<Vec<u8>> {
    let challenge = state.text(CHALLENGE).and_then(|challenge| BASE64.decode(challenge).ok());
    state.remove(CHALLENGE);
    challenge
}

/// Completes a node whose client has no answer.
fn declined(visit: &mut NodeContext<'_, '_>, declined: ClientError) -> Result<Step, NodeError> {
    take_challenge(&mut visit.journey.state);
    match declined {
        ClientError::Unsupported => Step::to("unsupported"),
        ClientError::Error(error) => {
            visit.journey.state.put_shared(CLIENT_ERROR, error);
            Step::to("error")
        }
    }
}

/// Describes the authenticator for scripts, with the flags' names in the specification.
fn facts(flags: Flags, attachment: Option<&str>) -> Value {
    let named = [
        ("UP", Flags::PRESENT),
        ("UV", Flags::VERIFIED),
        ("AT", Flags::CREDENTIAL),
        ("ED", Flags::EXTENSIONS),
        ("BE", Flags::BACKUP_ELIGIBLE),
        ("BS", Flags::BACKED_UP),
    ];
    let flags: Map<String, Value> =
        named.into_iter().map(|(name, flag)| (name.into(), flags.has(flag).into())).collect();
    json!({"flags": flags, "authenticatorAttachment": attachment})
}

/// Tells operators why an answer did not count. The caller learns only that it did not.
fn report(visit: &NodeContext<'_, '_>, refused: &dyn std::fmt::Display) {
    tracing::warn!(realm = %visit.context.realm, node = visit.id, cause = %refused, "passkey rejected");
}
