//! Scopes of the request: `OAuth2Scope`.
//!
//! | topic                               | here            |
//! |-------------------------------------|-----------------|
//! | all elements of `environment.scope` | [`OAuth2Scope`] |
//! | syntax of a scope, RFC 6749 §3.3    | `is_scope`      |

use super::{ConditionInput, Outcome};
use crate::{
    error::{Error, excerpt},
    fault::Fault,
    members::Members,
    subject::within_limit,
    trace::{Comparison, Observer},
};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// `OAuth2Scope`: the environment contains every listed scope. Claims are not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OAuth2Scope {
    required_scopes: Vec<String>,
}

impl OAuth2Scope {
    pub(super) fn parse(members: &Members<'_>) -> Result<Self, Error> {
        members.only(&[&["type", "requiredScopes"]])?;
        let scopes = members.texts("requiredScopes")?.filter(|scopes| !scopes.is_empty());
        let required_scopes = scopes.ok_or(Error::PropertyMissing("requiredScopes"))?;
        within_limit("requiredScopes", required_scopes.len())?;
        match required_scopes.iter().find(|scope| !is_scope(scope)) {
            Some(scope) => Err(Error::InvalidScope(excerpt(scope))),
            None => Ok(Self { required_scopes }),
        }
    }

    pub(super) fn kind(&self) -> &'static str {
        "OAuth2Scope"
    }

    pub(super) fn members(&self) -> Value {
        json!({"requiredScopes": self.required_scopes})
    }

    pub(super) fn evaluate(&self, scene: &ConditionInput<'_>, observer: &mut impl Observer) -> Result<Outcome, Fault> {
        let sent = scene.circumstances.values("scope");
        observer.compared(|| Comparison::new("environment.scope", json!(self.required_scopes), json!(sent)));
        let scopes: BTreeSet<&str> = sent.into_iter().flatten().flat_map(|text| text.split_whitespace()).collect();
        let satisfied = self.required_scopes.iter().all(|scope| scopes.contains(scope.as_str()));
        match scopes.iter().find(|scope| !satisfied && !is_scope(scope)) {
            Some(malformed) => Err(Fault::environment("scope", malformed)),
            None => Ok(Outcome::plain(satisfied)),
        }
    }
}

/// Whether this is one scope: printable ASCII without space, quote and backslash.
pub(crate) fn is_scope(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| matches!(byte, 0x21 | 0x23..=0x5b | 0x5d..=0x7e))
}
