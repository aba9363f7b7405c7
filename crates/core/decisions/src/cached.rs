//! Counts and records the decisions that are read from an API's [`OwnGrants`], exactly as if they were evaluated again.

use super::{count, listed, now, timed};
use quorate_app::{
    app::AppState,
    audit::{DecisionEvent, Full, Principal, Purpose, context},
    state::views::{DeclaredApi, OwnDecision, OwnGrants},
};
use quorate_raft::RealmPath;
use std::{sync::Arc, time::Instant};

/// A client's request for scopes whose decisions are known.
pub struct CachedDecision<'d> {
    /// Realm of the API.
    pub realm: &'d RealmPath,
    /// The API.
    pub api: &'d DeclaredApi,
    /// Subject of the client.
    pub subject: &'d str,
    /// What the API grants the client.
    pub grants: &'d OwnGrants,
    /// Kind of request.
    pub purpose: Purpose,
    /// Time at which the decision began.
    pub start: Instant,
}

impl CachedDecision<'_> {
    /// Records the decision on each of `scopes`.
    ///
    /// # Errors
    /// If an event cannot be recorded, and must not be lost.
    pub fn record(&self, app: &AppState, scopes: &[Arc<str>]) -> Result<(), Full> {
        let DeclaredApi { api, set, .. } = self.api;
        let duration = timed(self.start);

        for scope in scopes {
            let OwnDecision { actions, policies } = self.grants.decision(scope);
            count(actions);
            if !app.audit().wants(self.realm, &api.name) {
                continue;
            }

            let (policies, omitted) = listed(policies.clone());
            app.audit().record(DecisionEvent {
                at: now(app),
                purpose: self.purpose,
                realm: self.realm.clone(),
                set: (*api.name).to_owned(),
                version: set.version(),
                resource: api.resource(scope),
                actions: actions.clone(),
                advices: Vec::new(),
                policies,
                omitted,
                faults: Vec::new(),
                principal: Principal { user: None, sub: Some(self.subject.to_owned()) },
                duration,
                transaction: context::transaction(),
            })?;
        }
        Ok(())
    }
}
