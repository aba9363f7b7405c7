//! The realm's own policies. Each resource and audience that the client names is a resource for them; what the new token
//! has is in their response attributes.

use super::{Backend, Exchange};
use crate::{NoDecision, Question};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::audit::Purpose;
use quorate_policy::{
    self as policy,
    exchange::{Error, Terms, attributes::Names},
};
use serde_json::Value;

/// Policy set, and the names of the response attributes.
#[derive(Debug)]
pub struct PolicySet {
    /// Name of the set.
    pub name: Box<str>,
    /// Names of the attributes.
    pub attributes: Names,
}

impl Backend for PolicySet {
    const NAME: &'static str = "policySet";

    async fn terms(&self, exchange: &Exchange<'_>) -> Result<Terms, Error> {
        let Exchange { app, http, realm, wanted, who, subject, trail } = *exchange;
        let set = app.policy_set(realm, &self.name);
        let set = set.ok_or_else(|| Error::Undecided(format!("there is no policy set {}", self.name)))?;
        let mut environment = who.environment();
        environment.insert("jwt".to_owned(), vec![unsigned(wanted.subject())]);
        let question = Question {
            app,
            http,
            realm,
            name: &self.name,
            set: &set,
            who,
            environment: &environment,
            purpose: Purpose::Token,
        };
        let mut rules = Vec::new();
        for resource in wanted.names() {
            // One request per resource: one that is not valid must not affect the others.
            let decisions = match trail.decide(question, resource).await {
                Ok(decisions) => decisions,
                Err(NoDecision::Rejected(error @ policy::Error::TooMuchWork)) => {
                    return Err(Error::Undecided(error.to_string()));
                }
                Err(NoDecision::Rejected(error)) => {
                    tracing::debug!(%error, "a resource of a token exchange cannot be evaluated");
                    continue;
                }
                Err(NoDecision::Unrecorded(_)) => return Err(Error::Undecided("the audit log is full".into())),
                Err(NoDecision::Unavailable(unavailable)) => return Err(Error::Undecided(unavailable.to_string())),
            };
            for (decision, by_policy) in decisions {
                // The decision also has the denials of policies with a fault, which are reported below.
                let mut applying = by_policy.keys().filter_map(|name| set.get(name));
                if applying.any(|policy| policy.action_values.values().any(|allowed| !allowed)) {
                    return Err(Error::Rejected("a policy forbids it".into()));
                }
                // It might have forbidden the exchange, or named fewer actors.
                if let Some((policy, fault)) = decision.faults.first_key_value() {
                    return Err(Error::Undecided(format!("the policy {policy} cannot be evaluated: {fault}")));
                }
                if !decision.advices.is_empty() {
                    return Err(Error::Rejected("a policy asks the subject to authenticate again".into()));
                }
                for attributes in by_policy.values().filter(|attributes| !attributes.is_empty()) {
                    rules.extend(self.attributes.rules(attributes, subject)?);
                }
            }
        }
        Terms::merge(&rules)
    }
}

/// Returns verified claims as an unsecured JWT (RFC 7519 §6): scripts of conditions can read it, but not use it.
fn unsigned(claims: &Value) -> String {
    let [header, claims] = [r#"{"alg":"none"}"#, &claims.to_string()].map(|part| URL_SAFE_NO_PAD.encode(part));
    format!("{header}.{claims}.")
}
