//! Nodes for things: devices, services and gateways that sign JWTs with keys of their own, as AM's IoT SDK and gateway do.
//!
//! | rule                                                                | implemented in            |
//! |---------------------------------------------------------------------|---------------------------|
//! | `IotAuthenticationNode`                                             | [`authentication`]        |
//! | `IotRegistrationNode`                                               | [`registration`]          |
//! | a JWT names this realm, has just been made, and will soon expire    | `JwtRequirements::check`  |
//! | a challenge belongs to one step, which is submitted once            | `take_challenge`          |
//! | a key proves only the thing that has registered it                  | `JwtRequirements::accept` |
//! | a session that is bound to a key needs signed requests from then on | `JwtRequirements::accept` |

pub mod authentication;
pub mod registration;

use crate::{
    Identities,
    journey::{callback::Callback, node::NodeContext},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::identity::{base_url::BaseUrl, caller::BOUND_TO, proof::Factor, software_statement};
use quorate_base::host;
use quorate_crypto::{
    jose::{
        RegisteredClaims,
        claims::{Audience, Claim},
        validity::SKEW,
    },
    thumbprint::Thumbprint,
};
use quorate_raft::{DurationMs, Kind, RealmPath, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

/// State key of the claims of the JWT, for scripts.
pub const CLAIMS: &str = "org.forgerock.am.iot.jwt.pop.verified_claims";

/// State key of the [`JwtRequirements`] for a registration later in the journey.
const TERMS: &str = "IotAuthenticationNode.terms";

/// Longest time until a JWT expires, seconds.
const MAX_LIFETIME: u64 = 24 * 60 * 60;

/// Reason why the response of a thing is rejected. The caller does not learn it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum RejectionReason {
    #[error("it is no signed JWT")]
    Unreadable,
    #[error("its times are missing, or it is not valid now")]
    Times,
    #[error("it is not for this realm")]
    Audience,
    #[error("it does not contain the challenge")]
    Challenge,
    #[error("it names no thing, or another one than before")]
    Subject,
    #[error("it names no key")]
    Key,
    #[error("there is no such thing with this key")]
    Unknown,
    #[error("it is not signed with the key that it names")]
    Signature,
    #[error("it was used before")]
    Used,
    #[error("no trusted CA has issued its certificate, or not for this thing")]
    Certificate,
    #[error(transparent)]
    Statement(#[from] software_statement::Rejected),
    #[error("the name cannot be that of a thing")]
    Name,
    #[error("the name belongs to an identity that is not a thing")]
    NoThing,
    #[error("there is no such thing, and the node creates none")]
    NotCreated,
    #[error("the thing has other keys, and the new one is not attested")]
    NewKey,
    #[error("an attribute cannot have the value of its claim")]
    Attribute,
}

/// Conditions for the JWTs of a journey. A node that registers things goes by those of the node that has tried to
/// authenticate them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct JwtRequirements {
    /// Accepted audiences besides the realm.
    audiences: Vec<String>,
    /// Whether the URLs of the realm's OAuth 2.0 endpoints are accepted, too.
    has_endpoints: bool,
    /// Whether the session can be used without the key.
    is_bearer: bool,
}

impl JwtRequirements {
    /// Returns the terms of the journey.
    fn of(visit: &NodeContext<'_, '_>) -> Self {
        visit.journey.state.get(TERMS).and_then(|terms| Self::deserialize(terms).ok()).unwrap_or_default()
    }

    /// Keeps the terms for later nodes.
    fn keep(&self, visit: &mut NodeContext<'_, '_>) {
        visit.journey.state.put_shared(TERMS, json!(self));
    }

    /// Whether all audiences are this realm.
    fn is_for(&self, visit: &NodeContext<'_, '_>, audience: Claim<Audience<'_>>) -> bool {
        let (app, realm) = (visit.context.app, visit.context.realm);
        let is_endpoint = |url: &str| {
            let issuer = url.strip_suffix("/access_token").unwrap_or(url);
            BaseUrl::has_issued(app, realm, issuer)
                || BaseUrl::has_issued(app, &RealmPath::root(), &format!("{}/oauth2", url.trim_end_matches('/')))
        };
        audience.all(|name| {
            name == realm.as_str()
                || self.audiences.iter().any(|known| known == name)
                || self.has_endpoints && is_endpoint(name)
        })
    }

    /// Checks audience and times. Returns when nobody accepts the JWT any more.
    fn check(&self, visit: &NodeContext<'_, '_>, claims: &RegisteredClaims<'_>) -> Result<Timestamp, RejectionReason> {
        let now = visit.context.now.unix_secs();
        let validity = claims.validity().ok_or(RejectionReason::Times)?;
        let issued = claims.iat.seconds().value().ok_or(RejectionReason::Times)?;
        let end = validity.end.ok_or(RejectionReason::Times)?;
        if !validity.contains(now) || issued > now + SKEW || end > now + MAX_LIFETIME + SKEW {
            return Err(RejectionReason::Times);
        }
        if !self.is_for(visit, claims.aud) {
            return Err(RejectionReason::Audience);
        }
        Ok(visit.context.now + DurationMs::from_secs((end + SKEW).saturating_sub(now)))
    }

    /// Makes the thing the one that has authenticated, with the key that it has proved to have.
    fn accept(&self, visit: &mut NodeContext<'_, '_>, name: &str, claims: Map<String, Value>, key: Option<Thumbprint>) {
        visit.identify(Identities::Users, name);
        visit.prove(Factor::MachineKey);
        visit.journey.state.put_transient(CLAIMS, claims);
        if let Some(key) = key.filter(|_| !self.is_bearer) {
            visit.journey.properties.insert(BOUND_TO.to_owned(), key.into());
        }
    }
}

fn place(visit: &NodeContext<'_, '_>) -> String {
    format!("{}.challenge", visit.id)
}

/// Returns a question with a new challenge.
fn challenge(visit: &mut NodeContext<'_, '_>, id: &str) -> Callback {
    let challenge = URL_SAFE_NO_PAD.encode(host::random::<16>());
    let place = place(visit);
    visit.journey.state.put_shared(&place, challenge.as_str());
    Callback::hidden_value(id, &challenge)
}

/// Ends the attempt. Returns its challenge.
fn take_challenge(visit: &mut NodeContext<'_, '_>) -> Option<String> {
    let place = place(visit);
    let challenge = visit.journey.state.text(&place).map(str::to_owned);
    visit.journey.state.remove(&place);
    challenge
}

/// Whether the journey is about somebody else already.
fn is_other(visit: &NodeContext<'_, '_>, id: &str) -> bool {
    visit.journey.subject.as_ref().is_some_and(|(kind, known)| *kind != Kind::User || known != id)
}

/// Tells operators why an answer did not count.
fn report(visit: &NodeContext<'_, '_>, refused: RejectionReason) {
    tracing::warn!(realm = %visit.context.realm, node = visit.id, cause = %refused, "JWT of a thing rejected");
}
