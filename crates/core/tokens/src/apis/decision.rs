//! Asks the policy set of an API which of its scopes a client may have for a subject.

use super::restrictions::TokenClients;
use crate::{
    error::{Code, Error, Result},
    token_subject::TokenSubject,
};
use actix_web::HttpRequest;
use quorate_app::{
    app::AppState,
    audit::Purpose,
    state::{
        consensus::Unavailable,
        views::{DeclaredApi, OwnGrants},
    },
};
use quorate_decisions::{
    DecisionSubject, NoDecision, Question,
    cached::CachedDecision,
    repeat::{Repetition, ScriptResults},
};
use quorate_policy::{
    api::SELF_REGISTERED,
    audience::GRANT,
    circumstances::Environment,
    condition::address::REQUEST_IP,
    decide::{Decided, Decision},
};
use quorate_raft::RealmPath;
use std::{
    net::IpAddr,
    sync::Arc,
    time::{Duration, Instant},
};

/// Question to the policies of an API.
#[derive(Clone, Copy)]
pub struct ApiQuestion<'q> {
    /// Application state.
    pub app: &'q AppState,
    /// Realm of the API.
    pub realm: &'q RealmPath,
    /// The API.
    pub api: &'q DeclaredApi,
    /// Id of the client.
    pub client: &'q str,
    /// Whether the client has registered itself.
    pub is_self_registered: bool,
    /// Subject of the token.
    pub subject: TokenSubject<'q>,
    /// Address that conditions see.
    pub address: Option<IpAddr>,
}

impl ApiQuestion<'_> {
    /// Returns the name of a restriction that denies every scope, whatever the policies say.
    pub fn restriction(&self) -> Option<Arc<str>> {
        TokenClients::new(self.client, self.subject).restriction(self.app.views(), self.realm, self.api)
    }

    /// Returns the subject and the environment that policies see. The profile is empty, because scopes do not
    /// depend on it.
    pub fn input(&self) -> (DecisionSubject, Environment) {
        let mut claims = self.subject.claims(self.app, self.realm, self.client);
        claims.extend(self.is_self_registered.then(|| (SELF_REGISTERED.to_owned(), "true".into())));
        let who = self.subject.without_profile(self.app, self.realm, claims);
        let mut environment = who.environment();
        environment.insert("clientId".to_owned(), vec![self.client.to_owned()]);
        if let Some(address) = self.address.map(|address| address.to_string()) {
            environment.extend([REQUEST_IP, "IP"].map(|key| (key.to_owned(), vec![address.clone()])));
        }
        (who, environment)
    }

    /// Returns the allowed ones among `scopes`, in their order, and the results of the scripts that ran. The decision is
    /// counted and recorded.
    ///
    /// # Errors
    /// 503 if the decision cannot be recorded or scripts cannot run; `server_error` if it takes too much work.
    pub async fn decide(&self, http: &HttpRequest, scopes: &[&str]) -> Result<(Vec<Arc<str>>, ScriptResults)> {
        self.decide_as(Purpose::Token, http, scopes).await
    }

    /// Returns all scopes that a token request would get. The decision is recorded as an explanation.
    ///
    /// # Errors
    /// As [`decide`](Self::decide).
    pub async fn would_get(&self, http: &HttpRequest) -> Result<Vec<Arc<str>>> {
        let all: Vec<&str> = self.api.api.scopes.keys().map(|scope| &**scope).collect();
        Ok(self.decide_as(Purpose::Explain, http, &all).await?.0)
    }

    async fn decide_as(
        &self,
        purpose: Purpose,
        http: &HttpRequest,
        scopes: &[&str],
    ) -> Result<(Vec<Arc<str>>, ScriptResults)> {
        if self.restriction().is_some() {
            return Ok(Default::default());
        }

        let declared = self.declared(scopes);
        if declared.is_empty() {
            return Ok(Default::default());
        }

        let start = Instant::now();
        let Some(grants) = self.own_grants() else {
            return Box::pin(self.ask_policies(purpose, http, declared)).await;
        };

        let Self { app, realm, api, .. } = *self;
        let subject = self.subject.identity(app, realm);
        let decision = CachedDecision { realm, api, subject: &subject, grants: &grants, purpose, start };
        decision.record(app, &declared).map_err(|_| Unavailable::Overloaded)?;

        Ok((grants.among(declared), ScriptResults::default()))
    }

    async fn ask_policies(
        &self,
        purpose: Purpose,
        http: &HttpRequest,
        declared: Vec<Arc<str>>,
    ) -> Result<(Vec<Arc<str>>, ScriptResults)> {
        let Self { app, realm, api, .. } = *self;
        let (who, environment) = self.input();
        let resources = self.resources(&declared);

        let (name, set) = (&*api.api.name, &*api.set);
        let question = Question { app, http, realm, name, set, who: &who, environment: &environment, purpose };
        match question.decide_repeatably(&resources).await {
            Ok((decisions, scripts)) => Ok((granted(declared, &decisions), scripts)),
            Err(NoDecision::Rejected(error)) => {
                tracing::warn!(%realm, api = name, %error, "the policies of an API cannot be evaluated");
                Err(Error::new(Code::ServerError, "The policies of the API cannot be evaluated. See the server's log."))
            }
            Err(NoDecision::Unrecorded(_)) => Err(Unavailable::Overloaded.into()),
            Err(NoDecision::Unavailable(unavailable)) => Err(unavailable.into()),
        }
    }

    /// Like [`decide`](Self::decide), for a token that exists: `scripts` stand in for running them. Nothing is allowed if
    /// the policies cannot be evaluated.
    pub fn repeat(&self, scopes: &[&str], scripts: &ScriptResults) -> Vec<Arc<str>> {
        if self.restriction().is_some() {
            return Vec::new();
        }

        let declared = self.declared(scopes);
        if let Some(grants) = self.own_grants() {
            return grants.among(declared);
        }

        let decided = self.evaluate(&declared, scripts).unwrap_or_default();
        granted(declared, decided.iter().map(|decided| &decided.decision))
    }

    /// Returns all scopes that a client has with a token of another issuer. Restrictions are not taken into account.
    pub fn foreign_scopes(&self) -> Arc<[Arc<str>]> {
        if let Some(grants) = self.own_grants() {
            return grants.scopes.clone();
        }

        let all: Vec<Arc<str>> = self.api.api.scopes.keys().cloned().collect();
        let ((who, environment), scripts) = (self.input(), &ScriptResults::default());
        let repetition = Repetition { app: self.app, realm: self.realm, who: &who, environment: &environment, scripts };
        let decided = repetition.decide_foreign(&self.api.set, &self.resources(&all)).unwrap_or_default();

        granted(all, decided.iter().map(|decided| &decided.decision)).into()
    }

    /// Returns when the first of the `allowed` scopes is lost because access rules expire, in seconds since the epoch,
    /// rounded down. A scope lasts as long as any rule or policy that grants it now. `None` if none is lost that way.
    pub fn end_of_rules(&self, allowed: &[Arc<str>], scripts: &ScriptResults) -> Option<u64> {
        if !self.api.has_expiring_rules {
            return None;
        }

        let (who, environment) = self.input();
        let repetition = Repetition { app: self.app, realm: self.realm, who: &who, environment: &environment, scripts };
        let now = self.app.views().now().unix_secs();
        let Ok(granting) = repetition.allowing(&self.api.set, &self.resources(allowed), GRANT) else {
            return Some(now);
        };

        let end_of_scope = |policies: &Vec<&str>| -> Option<u64> {
            // Without any policy, the last rule has expired since the decision.
            let mut last = now;
            for policy in policies {
                let end = self.api.api.rule_of(policy)?.expires?;
                last = last.max(u64::try_from(end.as_second()).unwrap_or_default());
            }
            Some(last)
        };
        granting.iter().filter_map(end_of_scope).min()
    }

    /// Returns for how long a client that acts for itself keeps `scopes`, unless something is written.
    /// `None` if that is unknown, because a hand-written policy has a condition.
    pub(super) fn time_without_change(&self, scopes: &[Arc<str>]) -> Option<Duration> {
        if self.own_grants().is_some() {
            return Some(Duration::MAX);
        }

        let now = self.app.views().now().unix_millis();
        let decided = self.evaluate(scopes, &ScriptResults::default())?;
        if !decided.iter().all(|decided| decided.decision.allows(GRANT)) {
            return None;
        }

        let mut shortest = Duration::MAX;
        for policy in decided.iter().flat_map(|decided| &decided.asked).filter(|policy| policy.condition.is_some()) {
            let end = self.api.api.rule_of(&policy.name)?.expires?.as_millisecond();

            // A rule that has expired grants nothing, now or later.
            if let Some(millis) = u64::try_from(end).ok().and_then(|end| end.checked_sub(now)) {
                shortest = shortest.min(Duration::from_millis(millis));
            }
        }
        Some(shortest)
    }

    /// Returns those of `scopes` that the API has, without duplicates. A policy with a wildcard grants no others.
    fn declared(&self, scopes: &[&str]) -> Vec<Arc<str>> {
        let mut declared: Vec<Arc<str>> = Vec::with_capacity(scopes.len());
        for (scope, _) in scopes.iter().filter_map(|scope| self.api.api.scopes.get_key_value(*scope)) {
            if !declared.contains(scope) {
                declared.push(scope.clone());
            }
        }
        declared
    }

    fn resources(&self, scopes: &[Arc<str>]) -> Vec<String> {
        scopes.iter().map(|scope| self.api.api.resource(scope)).collect()
    }

    fn evaluate(&self, scopes: &[Arc<str>], scripts: &ScriptResults) -> Option<Vec<Decided<'_>>> {
        let (who, environment) = self.input();
        let repetition = Repetition { app: self.app, realm: self.realm, who: &who, environment: &environment, scripts };
        repetition.decide(&self.api.set, &self.resources(scopes)).ok()
    }

    /// Returns what is granted if the client acts for itself and no policy about it has a condition. Then the result is
    /// the same for every request until the API or its policies change.
    fn own_grants(&self) -> Option<Arc<OwnGrants>> {
        if self.is_self_registered || !matches!(self.subject, TokenSubject::Client(id) if id == self.client) {
            return None;
        }
        self.api.own_grants(&self.subject.identity(self.app, self.realm), || self.unconditional_grants())
    }

    fn unconditional_grants(&self) -> Option<OwnGrants> {
        let all: Vec<Arc<str>> = self.api.api.scopes.keys().cloned().collect();
        let decided = self.evaluate(&all, &ScriptResults::default())?;
        let is_unconditional = |decided: &Decided<'_>| {
            decided.decision.faults.is_empty() && decided.asked.iter().all(|policy| policy.condition.is_none())
        };

        decided.iter().all(is_unconditional).then(|| OwnGrants::new(all.into_iter().zip(decided)))
    }
}

/// Returns the scopes whose decision, in the same order, allows them.
fn granted<'d>(scopes: Vec<Arc<str>>, decisions: impl IntoIterator<Item = &'d Decision>) -> Vec<Arc<str>> {
    scopes.into_iter().zip(decisions).filter(|(_, decision)| decision.allows(GRANT)).map(|(scope, _)| scope).collect()
}
