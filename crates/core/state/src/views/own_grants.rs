//! What an API grants a client for itself, where no condition is involved.

use quorate_policy::{
    audience::GRANT,
    decide::Decided,
    model::{Actions, Policy},
};
use std::sync::Arc;

/// The decision on one scope, as far as its audit event needs it.
#[derive(Debug)]
pub struct OwnDecision {
    /// Allowed and denied actions.
    pub actions: Actions,
    /// The policies that were evaluated.
    pub policies: Vec<Arc<Policy>>,
}

/// The decisions on all scopes of an API.
#[derive(Debug)]
pub struct OwnGrants {
    /// The granted scopes, sorted.
    pub scopes: Arc<[Arc<str>]>,
    /// Sorted by scope, and without the scopes that no policy is about.
    decisions: Box<[(Arc<str>, Arc<OwnDecision>)]>,
}

impl OwnGrants {
    /// Collects decisions that are sorted by their scopes.
    pub fn new<'d>(all: impl Iterator<Item = (Arc<str>, Decided<'d>)>) -> Self {
        let mut scopes = Vec::new();
        let mut decisions: Vec<(Arc<str>, Arc<OwnDecision>)> = Vec::new();

        for (scope, Decided { decision, asked }) in all.filter(|(_, decided)| !decided.asked.is_empty()) {
            if decision.allows(GRANT) {
                scopes.push(scope.clone());
            }

            // The scopes of one rule share their decision.
            let own = OwnDecision { actions: decision.actions, policies: asked.into_iter().cloned().collect() };
            let known = decisions.iter().map(|(_, known)| known).find(|known| known.is_same(&own)).cloned();
            decisions.push((scope, known.unwrap_or_else(|| Arc::new(own))));
        }

        Self { scopes: scopes.into(), decisions: decisions.into() }
    }

    /// Returns the granted ones among `scopes`.
    pub fn among(&self, mut scopes: Vec<Arc<str>>) -> Vec<Arc<str>> {
        scopes.retain(|scope| self.scopes.binary_search(scope).is_ok());
        scopes
    }

    /// Returns the decision on a scope.
    pub fn decision(&self, scope: &str) -> &OwnDecision {
        static EMPTY: OwnDecision = OwnDecision { actions: Actions::new(), policies: Vec::new() };

        let found = self.decisions.binary_search_by_key(&scope, |(known, _)| known);
        found.map_or(&EMPTY, |index| &self.decisions[index].1)
    }
}

impl OwnDecision {
    fn is_same(&self, other: &Self) -> bool {
        self.actions == other.actions
            && self.policies.iter().map(Arc::as_ptr).eq(other.policies.iter().map(Arc::as_ptr))
    }
}
