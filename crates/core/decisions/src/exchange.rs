//! Policies of a token exchange: for which audience, with which scopes, for how long, and who may act. Several back ends are
//! asked in the order that the realm sets, until one of them knows a rule. A refusal or a failure is final.
//!
//! | back end                     | file           |
//! |------------------------------|----------------|
//! | the realm's own policies     | [`policy_set`] |
//! | rules as a JSON document     | [`rules`]      |
//! | Open Policy Agent, over HTTP | [`opa`]        |
//! | a module in Rego             | [`rego`]       |

pub mod opa;
pub mod policy_set;
pub mod rego;
pub mod rules;

use crate::{DecisionSubject, trail::PolicyTrail};
use actix_web::HttpRequest;
use quorate_app::app::AppState;
use quorate_base::boxed;
use quorate_policy::exchange::{Error, RequestedExchange, Terms};
use quorate_raft::RealmPath;

/// Exchange that a client asks for.
pub struct Exchange<'e> {
    /// Application state.
    pub app: &'e AppState,
    /// The client's request.
    pub http: &'e HttpRequest,
    /// Realm of the tokens.
    pub realm: &'e RealmPath,
    /// Resources and audiences that the client names, and facts about the tokens.
    pub wanted: &'e RequestedExchange,
    /// The subject, as the realm's own policies see it.
    pub who: &'e DecisionSubject,
    /// Name of the subject.
    pub subject: &'e str,
    /// Takes the names of the policies that decide.
    pub trail: &'e PolicyTrail,
}

/// Back end that decides on exchanges.
pub trait Backend {
    /// Name in settings and records.
    const NAME: &'static str;

    /// Returns the terms of the new token.
    ///
    /// # Errors
    /// [`Error::NoMatch`] if no rule concerns the exchange; every other error is final.
    fn terms(&self, exchange: &Exchange<'_>) -> impl Future<Output = Result<Terms, Error>>;
}

/// One of the back ends.
#[derive(Debug)]
pub enum Policy {
    /// The realm's own policies.
    PolicySet(policy_set::PolicySet),
    /// Rules as a JSON document.
    Rules(rules::Document),
    /// Open Policy Agent.
    Opa(opa::Agent),
    /// A module in Rego.
    Rego(rego::RegoModule),
}

/// Back ends of a realm, in their order.
#[derive(Debug)]
pub struct Policies(pub Vec<Policy>);

impl Policies {
    /// Returns the terms of the new token.
    ///
    /// # Errors
    /// [`Error::NoMatch`] if no back end has a rule for the exchange.
    #[boxed(?Send)]
    pub async fn terms(&self, exchange: &Exchange<'_>) -> Result<Terms, Error> {
        for policy in &self.0 {
            let decided = match policy {
                Policy::PolicySet(set) => ask(set, exchange).await,
                Policy::Rules(rules) => ask(rules, exchange).await,
                Policy::Opa(agent) => ask(agent, exchange).await,
                Policy::Rego(module) => ask(module, exchange).await,
            };
            if decided != Err(Error::NoMatch) {
                return decided;
            }
        }
        Err(Error::NoMatch)
    }
}

async fn ask<B: Backend>(backend: &B, exchange: &Exchange<'_>) -> Result<Terms, Error> {
    let decided = backend.terms(exchange).await;
    if decided != Err(Error::NoMatch) {
        exchange.trail.note(B::NAME);
    }
    decided
}
