//! `IotAuthenticationNode`: a thing proves that it has one of its keys.
//!
//! | method                | the JWT has                                                              | counts once by       |
//! |-----------------------|--------------------------------------------------------------------------|----------------------|
//! | `PROOF_OF_POSSESSION` | `sub`, `aud`, `iat`, `exp`, `nonce`, `cnf.kid` (RFC 7800)                | the challenge        |
//! | `CLIENT_ASSERTION`    | `sub`, `iss`, `aud`, `iat`, `exp`, and `kid` in the header (RFC 7523 §3) | its hash, in the log |

use super::{JwtRequirements, RejectionReason, challenge, is_other, report, take_challenge};
use crate::{
    journey::{
        callback::Callback,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
    },
    things::{is_thing, keys},
};
use quorate_app::{app::Payer, state::principal::user_named};
use quorate_crypto::{
    jose::UnverifiedJwt,
    secrets::{HandleKind, hash},
    thumbprint::Thumbprint,
};
use quorate_raft::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value};

/// Way in which a thing authenticates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Method {
    /// It signs a challenge.
    #[default]
    ProofOfPossession,
    /// It signs a statement about itself.
    ClientAssertion,
}

/// `IotAuthenticationNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IotAuthentication {
    jwt_authentication_method: Method,
    issue_restricted_token: bool,
    additional_audience_values: Vec<String>,
}

impl Default for IotAuthentication {
    fn default() -> Self {
        Self {
            jwt_authentication_method: Method::ProofOfPossession,
            issue_restricted_token: true,
            additional_audience_values: Vec::new(),
        }
    }
}

/// Thing that has signed a JWT.
struct Signer {
    name: String,
    claims: Map<String, Value>,
    key: Thumbprint,
    /// When nobody accepts the JWT any more.
    until: Timestamp,
}

impl IotAuthentication {
    fn terms(&self) -> JwtRequirements {
        JwtRequirements {
            audiences: self.additional_audience_values.clone(),
            has_endpoints: self.jwt_authentication_method == Method::ClientAssertion,
            is_bearer: !self.issue_restricted_token,
        }
    }

    /// Returns the thing that has signed `whole`.
    fn signer(&self, visit: &mut NodeContext<'_, '_>, whole: &str) -> Result<Signer, RejectionReason> {
        let challenge = take_challenge(visit);
        let signed = UnverifiedJwt::parse(whole).ok_or(RejectionReason::Unreadable)?;
        let (claims, registered) = (signed.unverified_claims(), signed.registered_claims());
        let until = self.terms().check(visit, &registered)?;
        let name = registered.sub.value().ok_or(RejectionReason::Subject)?;
        let kid = match self.jwt_authentication_method {
            Method::ProofOfPossession => {
                if challenge.is_none() || signed.unverified_claim("nonce") != challenge.as_deref() {
                    return Err(RejectionReason::Challenge);
                }
                claims.get("cnf").and_then(|confirmation| confirmation.get("kid")?.as_str())
            }
            Method::ClientAssertion if registered.iss.value() != Some(name) => return Err(RejectionReason::Subject),
            Method::ClientAssertion => signed.kid(),
        };
        let kid = kid.ok_or(RejectionReason::Key)?;
        let views = visit.context.app.views();
        let key = user_named(views, visit.context.realm, name);
        let entry = views.entry(&key).filter(|entry| is_thing(entry.json())).ok_or(RejectionReason::Unknown)?;
        let named: Vec<_> = keys(entry.json()).into_iter().filter(|key| key.is_named(kid)).collect();
        if named.is_empty() {
            return Err(RejectionReason::Unknown);
        }
        let own = named.iter().find(|key| signed.is_signed_by(&key.public)).ok_or(RejectionReason::Signature)?;
        if is_other(visit, &key.id) {
            return Err(RejectionReason::Subject);
        }
        let name = entry.user_name(name).to_owned();
        Ok(Signer { name, claims: claims.clone(), key: own.public.thumbprint, until })
    }
}

impl Node for IotAuthentication {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let Some(answer) = visit.answers.first() else {
            self.terms().keep(visit);
            let question = match self.jwt_authentication_method {
                Method::ProofOfPossession => challenge(visit, "jwt-pop-authentication"),
                Method::ClientAssertion => Callback::hidden_value("client_assertion", ""),
            };
            return Step::ask(vec![question]);
        };
        let Signer { name, claims, key, until } = match self.signer(visit, answer.text()) {
            Ok(signer) => signer,
            Err(RejectionReason::Unknown) => return Step::to("register"),
            Err(refused) => {
                report(visit, refused);
                return Step::to("failure");
            }
        };
        if self.jwt_authentication_method == Method::ClientAssertion {
            // Without the realm: what is for the whole server counts in one of its realms. Without the signature, which
            // may be written in several ways.
            let message = answer.text().rsplit_once('.').map_or("", |(message, _)| message);
            let used = hash(HandleKind::ForeignJwt, &format!("thing {message}"));
            if !visit.context.app.consume(used, until, &Payer::anonymous(visit.context.request.from)).await? {
                report(visit, RejectionReason::Used);
                return Step::to("failure");
            }
        }
        self.terms().accept(visit, &name, claims, Some(key));
        Step::to("success")
    }
}
