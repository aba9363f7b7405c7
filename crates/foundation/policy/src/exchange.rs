//! Policies of a token exchange (RFC 8693): they decide for which audience a client may exchange a token, with which
//! scopes, for how long and who may act with the new token.
//!
//! Every back end returns the rules that match a request. [`Terms::merge`] makes the terms of one token out of them.
//!
//! | requirement                                          | implemented in     |
//! |------------------------------------------------------|--------------------|
//! | rules as a JSON document                             | [`rules`]          |
//! | policies of a policy set, with response attributes   | [`attributes`]     |
//! | Open Policy Agent: request and response              | [`opa`]            |
//! | wrong members of a rule are errors, never ignored    | [`Rule::parse`]    |
//! | a policy cannot change whose token it is             | `protected_claims` |
//! | only "no rule matches" lets the next back end answer | [`Error::NoMatch`] |
//! | a scope is valid only where each audience grants it  | [`Terms::scopes`]  |

use crate::{
    condition::scope::is_scope,
    error::excerpt,
    members::{Members, WrongType},
    protected_claims::is_protected_from_policies,
};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

pub mod attributes;
pub mod opa;
pub mod rules;

/// Maximum number of resources and audiences in one request.
pub const MAX_WANTED: usize = 100;

/// Maximum length of a resource or audience, in bytes.
pub const MAX_NAME: usize = 2048;

/// Request of a client, as far as policies see it. Never contains a token.
#[derive(Debug, Clone, PartialEq)]
pub struct RequestedExchange {
    resources: Vec<String>,
    audiences: Vec<String>,
    about: Map<String, Value>,
}

impl RequestedExchange {
    /// Creates a request from the parameters `resource`, which are any text, and `audience`. `about` has further facts
    /// for back ends that use them: `client`, `realm`, `scopes`, and the claims `subject` and `actor`.
    ///
    /// # Errors
    /// For empty or long names, and for more than [`MAX_WANTED`].
    pub fn new(resources: Vec<String>, audiences: Vec<String>, about: Map<String, Value>) -> Result<Self, Malformed> {
        if resources.len() + audiences.len() > MAX_WANTED {
            return Err(Malformed(format!("more than {MAX_WANTED} resources and audiences")));
        }
        if resources.iter().chain(&audiences).any(|name| name.is_empty() || name.len() > MAX_NAME) {
            return Err(Malformed(format!("a resource or audience is empty or has more than {MAX_NAME} bytes")));
        }
        Ok(Self { resources, audiences, about })
    }

    /// Returns the claims of the subject's token.
    pub fn subject(&self) -> &Value {
        self.about.get("subject").unwrap_or(&Value::Null)
    }

    /// Returns all resources and audiences.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.resources.iter().chain(&self.audiences).map(String::as_str)
    }
}

/// Reason why a back end returns no terms.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// No rule concerns the request. The next back end may decide.
    #[error("no rule matches")]
    NoMatch,
    /// The policy forbids the exchange. Final.
    #[error("{0}")]
    Rejected(String),
    /// The policy cannot be evaluated now, or is wrong. Final: another back end might allow what this one forbids.
    /// The message is for the log.
    #[error("{0}")]
    Undecided(String),
}

/// Error in a rule. Names the member, but contains no values of it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Malformed(String);

impl From<WrongType> for Malformed {
    fn from(wrong: WrongType) -> Self {
        Self(wrong.to_string())
    }
}

/// Rule that matches a request: what it says about the new token.
#[derive(Debug, Clone, PartialEq)]
pub struct Rule {
    audience: String,
    scopes: BTreeSet<String>,
    lifetime: Option<u32>,
    actors: Option<BTreeSet<String>>,
    claims: Map<String, Value>,
}

/// Members of a rule. `patterns` says when it matches, which is decided elsewhere.
const MEMBERS: [&str; 6] = ["patterns", "audience", "scopes", "expirationSeconds", "allowedActors", "additionalClaims"];

impl Rule {
    /// Parses a rule, whether it comes from an administrator or from a policy engine.
    ///
    /// # Errors
    /// For an unknown member, because it may be a misspelt restriction; for `null`, a wrong type, a missing audience, and
    /// a protected claim.
    pub fn parse(rule: &Value) -> Result<Self, Malformed> {
        let members = Members::of(rule, "rule")?;
        if let Some(stranger) = members.stranger(&[&MEMBERS]) {
            return Err(Malformed(format!("Unrecognized member '{}'", excerpt(stranger))));
        }
        // An absent list of actors allows everybody, and `null` is what a failed lookup leaves behind.
        if let Some((name, _)) = members.0.iter().find(|(_, value)| value.is_null()) {
            return Err(Malformed(format!("Member '{name}' must not be null")));
        }
        let audience = members.text("audience")?.filter(|audience| !audience.trim().is_empty());
        let audience =
            audience.ok_or(WrongType { member: "audience", expected: "a string that is not empty" })?.to_owned();

        let scopes = members.texts("scopes")?.unwrap_or_default();
        if !scopes.iter().all(|scope| is_scope(scope)) {
            return Err(WrongType { member: "scopes", expected: "an array of scopes" }.into());
        }
        let seconds = members.integer("expirationSeconds")?.map(u32::try_from).transpose();
        let lifetime =
            seconds.map_err(|_| WrongType { member: "expirationSeconds", expected: "from 0 to 4294967295" })?;
        let actors = members.texts("allowedActors")?.map(BTreeSet::from_iter);
        let claims = match members.value("additionalClaims") {
            None => Map::new(),
            Some(claims) => Members::of(claims, "additionalClaims")?.0.clone(),
        };
        if let Some(name) = claims.keys().find(|name| is_protected_from_policies(name)) {
            return Err(Malformed(format!("Member 'additionalClaims' must not contain '{name}'")));
        }
        Ok(Self { audience, scopes: scopes.into_iter().collect(), lifetime, actors, claims })
    }

    /// Parses the answer of a policy engine: an array of the rules that match. `None` is an undefined answer, and means
    /// that no rule matches.
    ///
    /// # Errors
    /// [`Error::NoMatch`] without rules, [`Error::Undecided`] for a wrong one.
    pub fn parse_all(answer: Option<&Value>) -> Result<Vec<Self>, Error> {
        let Some(answer) = answer else { return Err(Error::NoMatch) };
        let rules = answer.as_array().ok_or_else(|| Error::Undecided("the answer is not an array of rules".into()))?;
        let rule = |(at, rule)| Self::parse(rule).map_err(|error| Error::Undecided(format!("rule {at}: {error}")));
        let rules: Vec<Self> = rules.iter().enumerate().map(rule).collect::<Result<_, _>>()?;
        if rules.is_empty() { Err(Error::NoMatch) } else { Ok(rules) }
    }
}

/// Terms of one new token: what all matching rules together allow.
#[derive(Debug, Clone, PartialEq)]
pub struct Terms {
    audiences: BTreeSet<String>,
    scopes: BTreeSet<String>,
    lifetime: Option<u32>,
    actors: Option<BTreeSet<String>>,
    claims: Map<String, Value>,
}

impl Terms {
    /// Merges the rules that match a request. Their order has no influence.
    ///
    /// # Errors
    /// [`Error::NoMatch`] without rules, [`Error::Rejected`] if rules give a claim different values.
    pub fn merge<'a>(rules: impl IntoIterator<Item = &'a Rule>) -> Result<Self, Error> {
        let mut scopes = BTreeMap::<&str, BTreeSet<&String>>::new();
        let (mut lifetime, mut actors, mut claims) = (None::<u32>, None::<BTreeSet<String>>, Map::new());
        for rule in rules {
            scopes.entry(&rule.audience).or_default().extend(&rule.scopes);
            lifetime = lifetime.into_iter().chain(rule.lifetime).min();
            actors = match (actors, &rule.actors) {
                (Some(both), Some(own)) => Some(&both & own),
                (one, other) => one.or_else(|| other.clone()),
            };
            for (name, value) in &rule.claims {
                if claims.get(name).is_some_and(|other| other != value) {
                    return Err(Error::Rejected(format!("rules disagree about the claim '{}'", excerpt(name))));
                }
                claims.insert(name.clone(), value.clone());
            }
        }
        let shared = scopes.values().cloned().reduce(|one, other| &one & &other).ok_or(Error::NoMatch)?;
        let scopes_of_all = shared.into_iter().cloned().collect();
        let audiences = scopes.into_keys().map(str::to_owned).collect();
        Ok(Self { audiences, scopes: scopes_of_all, lifetime, actors, claims })
    }

    /// Audiences of the token: those of all rules. Never empty.
    pub fn audiences(&self) -> &BTreeSet<String> {
        &self.audiences
    }

    /// Scopes that every audience grants; empty if the token has none. A rule without scopes grants none: a scope meant
    /// for one audience must not be valid at another whose rule does not mention it.
    pub fn scopes(&self) -> &BTreeSet<String> {
        &self.scopes
    }

    /// Shortest lifetime that a rule sets, in seconds. `None` stands for the default of the realm.
    pub fn lifetime(&self) -> Option<u32> {
        self.lifetime
    }

    /// Whether every rule allows the actor to act with the token. `is_called` tells whether a name means the actor.
    pub fn allows_actor(&self, is_called: impl Fn(&str) -> bool) -> bool {
        self.actors.as_ref().is_none_or(|actors| actors.iter().any(|name| is_called(name)))
    }

    /// Additional claims. None of them is protected.
    pub fn claims(&self) -> &Map<String, Value> {
        &self.claims
    }
}

#[cfg(test)]
mod tests;
