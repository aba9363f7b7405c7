//! Policy decisions for REST, AuthZEN and token issuance. The library [`quorate_policy`] decides. This module provides
//! the data of subjects from the session store, performs side effects, and counts and records every decision.
//!
//! | topic                                                 | here                                                       |
//! |-------------------------------------------------------|------------------------------------------------------------|
//! | data of the evaluated subject                         | [`DecisionSubject`]                                                    |
//! | input of conditions                                   | `session`, [`Question`]                                    |
//! | a policy that cannot be evaluated is logged           | `tell`                                                     |
//! | read your writes; side effects                        | [`Question::decide`], `effects`                            |
//! | transactions that users have to confirm               | `services`, `effects`                                      |
//! | scripts of conditions                                 | `scripts`                                                  |
//! | strict mode, in which such a policy is an error       | [`rules::EvaluationState::strict`](quorate_app::app::rules::EvaluationState::strict) |
//! | limit for dry runs                                    | [`DryRuns`](quorate_app::app::rules::DryRuns)                    |
//!
//! A decision reads the local views. It is as current as the request for which it is made (G2).

pub mod cached;
mod effects;
pub mod exchange;
pub mod for_scripts;
pub mod repeat;
mod restrictions;
mod scripts;
mod services;
pub mod tokens;
pub mod trail;

use self::{
    repeat::ScriptResults,
    services::{RequestServices, Transactions},
};
use actix_web::HttpRequest;
use metrics::{Counter, Histogram, counter, histogram};
use quorate_app::{
    app::{AppState, consistent::Consistent},
    audit::{DecisionEvent as Event, Full, Principal, Purpose, context},
    identity::{caller::Caller, mfa},
    state::{
        consensus::Unavailable,
        principal::{self, IdKind, IdParts, universal_id, user_id},
        user_profile::USERNAME,
    },
};
use quorate_base::telemetry::{self, label, log::LogLimiter};
use quorate_policy::{
    self as policy, PolicySetIndex,
    circumstances::{Circumstances, Environment},
    condition::identity::PRINCIPAL,
    decide::{self, AttributesByPolicy, Decided, Decision, Request},
    explain::{self, Explanation},
    fault::Fault,
    model::{Actions, Policy},
    subject::{Claims, Memberships, Profile, Qualified, Session, Subject, UniversalId},
    tree,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::{
    net::IpAddr,
    sync::{Arc, LazyLock},
    time::{Duration, Instant},
};

/// Session property: client address at login.
const HOST: &str = "Host";
/// Session property: journey that authenticated the session.
const SERVICE: &str = "Service";

/// Subject of a decision, with its session.
#[derive(Clone, Debug, Default)]
pub struct DecisionSubject {
    subject: Subject,
    owner: Option<Caller>,
    /// Key of the user, if there is no `owner`.
    user: Option<DocumentKey>,
    /// Value of `username` in scripts, unless it is the first principal.
    script_name: Option<String>,
}

impl DecisionSubject {
    /// Creates the subject of a session, with data from the session store and the user's document. `address` is the
    /// client's current address, if known; otherwise the address at login is used.
    pub fn session(app: &AppState, owner: &Caller, address: Option<IpAddr>) -> Self {
        let data = &owner.session.data;
        let mut subject = Subject { session: Some(session(app, owner, address)), ..Subject::default() };
        subject.profile = app.views().entry(&data.subject).map(|entry| profile(entry.json()));
        Self { subject, owner: Some(owner.clone()), ..Self::default() }
    }

    /// Creates a subject with claims only.
    pub fn claims(claims: Claims) -> Self {
        Self { subject: Subject::claims(claims), ..Self::default() }
    }

    /// Creates the subject that a request presents; `None` if the token belongs to no valid session.
    pub async fn presented(state: Consistent<'_>, sso_token: Option<&str>, claims: Option<Claims>) -> Option<Self> {
        let who = match sso_token {
            None => Self::default(),
            Some(token) => {
                state.load_session(token).await;
                Self::session(&state, &state.lookup_session(token)?, None)
            }
        };
        Some(who.and_claims(claims))
    }

    /// Adds claims to the subject.
    #[must_use]
    pub fn and_claims(mut self, claims: Option<Claims>) -> Self {
        self.subject.claims = claims;
        self
    }

    /// Adds claims to those that the subject has, and replaces those with the same names.
    #[must_use]
    pub fn with_more_claims(mut self, claims: Claims) -> Self {
        self.subject.claims.get_or_insert_default().extend(claims);
        self
    }

    /// Removes the attributes that policies could return. No subject or condition of a policy compares them.
    #[must_use]
    pub fn with_empty_profile(mut self) -> Self {
        self.subject.profile.iter_mut().for_each(Profile::clear);
        self
    }

    fn principal(&self) -> Principal {
        let Subject { session, claims, .. } = &self.subject;
        let sub = claims.as_ref().and_then(|claims| claims.get("sub")).and_then(Value::as_str);
        let user = session.as_ref().map(|session| session.user.as_str().to_owned());
        Principal { user, sub: sub.map(str::to_owned) }
    }
}

/// Returns the session data that conditions may read.
fn session(app: &AppState, owner: &Caller, address: Option<IpAddr>) -> Session {
    let data = &owner.session.data;
    let realm = data.realm.to_string();
    let millis = |stamp: quorate_raft::Timestamp| i64::try_from(stamp.0).unwrap_or(i64::MAX);
    let service = data.properties.get(SERVICE).map(|name| Qualified::new(realm.clone(), &**name));
    let started_at = data.properties.get(HOST).and_then(|host| host.parse().ok());
    let Memberships { groups, unknown_groups, aliases } = memberships(app, &data.subject);
    Session {
        user: UniversalId::new(&*data.universal_id),
        groups,
        unknown_groups,
        aliases,
        auth_level: data.auth_level.into(),
        modules: Vec::new(),
        services: service.into_iter().collect(),
        realms: vec![realm],
        address: address.or(started_at),
        authenticated_at: millis(mfa::auth_time(&owner.session)),
        has_second_factor: mfa::is_multi_factor(data),
        properties: data.properties.iter().map(|(name, value)| (name.to_string(), value.to_string())).collect(),
        is_record: false,
    }
}

/// Returns the universal ids of a user's groups, which belong to the user's own realm.
fn memberships(app: &AppState, user: &DocumentKey) -> Memberships {
    if user.kind != Kind::User {
        return Memberships::default();
    }

    let groups = app.views().groups_of(&user.realm, &user.id);
    let unknown_groups = app.views().unknown_groups_of(&user.realm, &user.id);

    let universal = |ids: &[Arc<str>]| {
        let keys = ids.iter().map(|id| DocumentKey { realm: user.realm.clone(), kind: Kind::Group, id: id.clone() });
        keys.map(|group| UniversalId::new(universal_id(&user.realm, &group))).collect()
    };
    Memberships {
        groups: universal(&groups),
        unknown_groups: universal(&unknown_groups),
        aliases: principal::aliases(app.views(), user, groups.iter().chain(unknown_groups.iter())),
    }
}

/// Returns the groups of the user with this universal id. Other identities have none.
fn groups_by_id(app: &AppState, realm: &RealmPath, id: &UniversalId) -> Result<Memberships, Fault> {
    let unreadable = || Fault::environment(PRINCIPAL, id.as_str());
    let parts = IdParts::parse(id.as_str()).ok_or_else(unreadable)?;
    if parts.kind.ok_or_else(unreadable)? != IdKind::User {
        return Ok(Memberships::default());
    }

    // An id is still foreign here only before the upgrade is finalized.
    let own_realm = parts.realm.filter(|_| !id.is_foreign()).and_then(|path| app.views().realms.path(&path));
    let own_realm = own_realm.filter(|own| app.site().right_extends(realm, own)).ok_or_else(unreadable)?;

    Ok(memberships(app, &DocumentKey::new(&own_realm, Kind::User, &user_id(&parts.name))))
}

/// Returns the profile attributes that a policy may return: strings and lists of strings, without secrets.
fn profile(user: &Value) -> Profile {
    let secret = |name: &str| name.starts_with('_') || name.to_lowercase().contains("password");
    let texts = |value: &Value| match value {
        Value::String(text) => Some(vec![text.clone()]),
        Value::Array(values) => values.iter().map(|value| value.as_str().map(str::to_owned)).collect(),
        _ => None,
    };
    let shown = |(name, value): (&String, &Value)| match name == USERNAME.name {
        true => Some((name.clone(), vec![principal::user_name(user).to_owned()])),
        false => Some((name.clone(), texts(value)?)),
    };
    let attributes = user.as_object().into_iter().flatten();
    attributes.filter(|(name, _)| !secret(name)).filter_map(shown).collect()
}

/// Returns the current time in epoch milliseconds, by the clock that also ends tokens.
fn now(app: &AppState) -> i64 {
    app.views().now().unix_millis().cast_signed()
}

/// Reason why there is no decision.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoDecision {
    /// The request is invalid.
    #[error(transparent)]
    Rejected(#[from] policy::Error),
    /// The decision could not be recorded.
    #[error(transparent)]
    Unrecorded(#[from] Full),
    /// A side effect could not be committed (G7).
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

/// Maximum number of policies listed in an event, sorted by name. Keeps the size of events independent of the policy
/// set.
const MAX_NAMED: usize = 100;

/// Counters for decisions that deny an action, contain no action, or only allow. Looked up once, because they are used
/// often.
static DENIED: LazyLock<Counter> = LazyLock::new(|| decisions("deny"));
static SILENT: LazyLock<Counter> = LazyLock::new(|| decisions("none"));
static ALLOWED: LazyLock<Counter> = LazyLock::new(|| decisions("allow"));

fn decisions(outcome: &'static str) -> Counter {
    counter!(telemetry::POLICY_DECISIONS, label::OUTCOME => outcome)
}

/// Counts a decision with these actions.
fn count(actions: &Actions) {
    let outcome = match actions.values().any(|&allowed| !allowed) {
        true => &DENIED,
        false if actions.is_empty() => &SILENT,
        false => &ALLOWED,
    };
    outcome.increment(1);
}

/// Returns the time that a decision has taken, and records it in the metrics.
fn timed(start: Instant) -> Duration {
    static SECONDS: LazyLock<Histogram> = LazyLock::new(|| histogram!(telemetry::POLICY_SECONDS));

    let duration = start.elapsed();
    SECONDS.record(duration);
    duration
}

/// Returns the policies that an event lists, and the number of the others.
fn listed(mut policies: Vec<Arc<Policy>>) -> (Vec<Arc<Policy>>, usize) {
    let omitted = policies.len().saturating_sub(MAX_NAMED);
    if omitted > 0 {
        policies.sort_unstable_by(|a, b| a.name.cmp(&b.name));
        policies.truncate(MAX_NAMED);
    }

    (policies, omitted)
}

/// Question to a policy set.
#[derive(Clone, Copy)]
pub struct Question<'q> {
    /// Application state: session store and audit.
    pub app: &'q AppState,
    /// HTTP request that needs the decision.
    pub http: &'q HttpRequest,
    /// Realm of the policies.
    pub realm: &'q RealmPath,
    /// Name of the policy set as requested.
    pub name: &'q str,
    /// Policy set.
    pub set: &'q PolicySetIndex,
    /// Subject.
    pub who: &'q DecisionSubject,
    /// Environment of the request.
    pub environment: &'q Environment,
    /// Kind of request.
    pub purpose: Purpose,
}

impl Question<'_> {
    fn circumstances<'a>(&'a self, asked: &'a RequestServices<'_>) -> Circumstances<'a> {
        let told = Circumstances::new(self.realm.as_str(), self.environment, now(self.app));
        Circumstances { services: asked, ..told }
    }

    fn request<'r>(&'r self, resources: &'r [String], asked: &'r RequestServices<'_>) -> Request<'r> {
        Request { resources, subject: &self.who.subject, circumstances: self.circumstances(asked) }
    }

    /// Decides each resource and performs the side effects. When this returns, new transactions and the use of
    /// completed ones are committed to the log. If another request, on any node, has used a confirmation in the
    /// meantime, the decision takes that into account.
    ///
    /// # Errors
    /// [`NoDecision`]: nothing was allowed.
    pub async fn decide(&self, resources: &[String]) -> Result<Vec<Decision>, NoDecision> {
        let decide = |asked: &RequestServices<'_>| {
            let start = Instant::now();
            let decided = decide::decide_and_tell(self.set, &self.request(resources, asked))?;
            Ok((decided, timed(start)))
        };
        let (mut decided, duration) = self.settled(decide).await?;
        self.deny_if_restricted(decided.iter_mut().map(|decided| &mut decided.decision));
        let decisions = self.told(decided, duration)?;
        decisions.iter().try_for_each(|decision| self.judge(decision))?;
        self.carry_out(&decisions);
        Ok(decisions)
    }

    /// Like [`decide`](Self::decide), for a token that is being issued. No user is present to confirm a transaction, so
    /// policies that require one cannot be evaluated.
    ///
    /// # Errors
    /// Same as [`decide`](Self::decide).
    pub async fn decide_for_token(&self, resources: &[String]) -> Result<Vec<Decision>, NoDecision> {
        Ok(self.decide_repeatably(resources).await?.0)
    }

    /// Like [`decide_for_token`](Self::decide_for_token). Also returns what [`repeat`] needs of the scripts that ran.
    ///
    /// # Errors
    /// Same as [`decide`](Self::decide).
    pub async fn decide_repeatably(&self, resources: &[String]) -> Result<(Vec<Decision>, ScriptResults), NoDecision> {
        let mut services = RequestServices::new(self, Transactions::Unsupported);
        let decisions = self.unsettled(resources, &mut services).await?;
        self.carry_out(&decisions);
        Ok((decisions, services.script_results()))
    }

    /// Like [`decide_for_token`](Self::decide_for_token), but without side effects. Also returns the response attributes
    /// of each policy that applies to a resource.
    ///
    /// # Errors
    /// Same as [`decide`](Self::decide).
    async fn decide_by_policy(&self, resources: &[String]) -> Result<Vec<(Decision, AttributesByPolicy)>, NoDecision> {
        let decide = |asked: &RequestServices<'_>| {
            let start = Instant::now();
            let decided = decide::decide_by_policy(self.set, &self.request(resources, asked))?;
            Ok((decided, timed(start)))
        };
        let mut asked = RequestServices::new(self, Transactions::Unsupported);
        let (decided, duration) = self.with_scripts(&mut asked, decide).await?;
        let (decided, attributes): (Vec<_>, Vec<_>) = decided.into_iter().unzip();
        let decisions = self.told(decided, duration)?;
        Ok(decisions.into_iter().zip(attributes).collect())
    }

    /// In strict mode, rejects a decision if a policy could not be evaluated. Scopes of tokens are decided with only
    /// the denials of that policy instead.
    fn judge(&self, decision: &Decision) -> Result<(), policy::Error> {
        match self.purpose {
            Purpose::Evaluate | Purpose::EvaluateTree | Purpose::AuthZen
                if self.app.rules().strict && !decision.faults.is_empty() =>
            {
                Err(policy::Error::PolicyFaulty)
            }
            _ => Ok(()),
        }
    }

    /// Decides without side effects, but for what scripts of conditions do to other servers.
    ///
    /// # Errors
    /// Same as [`decide`](Self::decide).
    pub async fn try_out(&self, resources: &[String]) -> Result<Vec<Decision>, NoDecision> {
        self.unsettled(resources, &mut RequestServices::new(self, Transactions::DryRun)).await
    }

    async fn unsettled(
        &self,
        resources: &[String],
        services: &mut RequestServices<'_>,
    ) -> Result<Vec<Decision>, NoDecision> {
        let decide = |asked: &RequestServices<'_>| {
            let start = Instant::now();
            let decided = decide::decide_and_tell(self.set, &self.request(resources, asked))?;
            Ok((decided, timed(start)))
        };
        let (decided, duration) = self.with_scripts(services, decide).await?;
        self.told(decided, duration)
    }

    /// Counts and records decisions.
    fn told(&self, decided: Vec<Decided<'_>>, duration: Duration) -> Result<Vec<Decision>, NoDecision> {
        self.warn(decided.iter().map(|decided| &decided.decision));
        let told = |Decided { decision, asked }| {
            self.tell(&decision, duration, || asked.into_iter().cloned().collect())?;
            Ok(decision)
        };
        decided.into_iter().map(told).collect()
    }

    /// Decides a resource together with the policy patterns at, below and above it.
    ///
    /// # Errors
    /// Same as [`decide`](Self::decide).
    pub async fn tree(&self, resource: &str) -> Result<Vec<Decision>, NoDecision> {
        let decide = |asked: &RequestServices<'_>| {
            let start = Instant::now();
            let rows = tree::evaluate_tree(self.set, resource, &self.who.subject, &self.circumstances(asked))?;
            Ok((rows, timed(start)))
        };
        let (mut rows, duration) = self.settled(decide).await?;
        self.deny_if_restricted(rows.iter_mut());
        self.warn(rows.first());
        if let Some(first) = rows.first() {
            self.tell(first, duration, || self.asked(first))?;
            self.judge(first)?;
        }
        self.carry_out(&rows);
        Ok(rows)
    }

    /// Decides without side effects and returns explanations.
    ///
    /// # Errors
    /// Same as [`decide`](Self::decide).
    pub async fn explain(&self, resources: &[String]) -> Result<Vec<Explanation>, NoDecision> {
        self.explained(resources, Transactions::DryRun, explain::MAX_SHOWN).await
    }

    /// Explains what [`decide_for_token`](Self::decide_for_token) would decide, with at most `shown` policies for
    /// each resource.
    ///
    /// # Errors
    /// Same as [`decide`](Self::decide).
    pub async fn explain_for_token(&self, resources: &[String], shown: usize) -> Result<Vec<Explanation>, NoDecision> {
        self.explained(resources, Transactions::Unsupported, shown).await
    }

    async fn explained(
        &self,
        resources: &[String],
        transactions: Transactions,
        shown: usize,
    ) -> Result<Vec<Explanation>, NoDecision> {
        let explain = |asked: &RequestServices<'_>| {
            let start = Instant::now();
            let explanations = explain::explain_showing(self.set, &self.request(resources, asked), shown)?;
            Ok((explanations, timed(start)))
        };
        let mut asked = RequestServices::new(self, transactions);
        let (explanations, duration) = self.with_scripts(&mut asked, explain).await?;
        self.warn(explanations.iter().map(|explanation| &explanation.decision));
        for Explanation { decision, .. } in &explanations {
            self.tell(decision, duration, || self.asked(decision))?;
        }
        Ok(explanations)
    }

    /// Returns the policies that were evaluated for a decision.
    fn asked(&self, decision: &Decision) -> Vec<Arc<Policy>> {
        decide::asked(self.set, &decision.resource, &self.who.subject)
    }

    /// Logs that policies could not be evaluated: one line per request, and repeated lines only rarely, so that clients
    /// cannot flood the log. Events list all of these policies.
    fn warn<'d>(&self, decisions: impl IntoIterator<Item = &'d Decision>) {
        static TOLD: LazyLock<LogLimiter> = LazyLock::new(LogLimiter::default);
        let mut faults = decisions.into_iter().flat_map(|decision| &decision.faults);
        if let Some((policy, fault)) = faults.next()
            && TOLD.is_due((self.realm.as_str(), self.name, policy)).is_some()
        {
            let others = faults.count();
            tracing::warn!(
                realm = %self.realm,
                set = self.name,
                policy,
                %fault,
                others,
                "a policy could not be evaluated and grants nothing; its denials apply"
            );
        }
    }

    /// Counts and records a decision; `asked` returns the evaluated policies.
    fn tell(
        &self,
        decision: &Decision,
        duration: Duration,
        asked: impl FnOnce() -> Vec<Arc<Policy>>,
    ) -> Result<(), Full> {
        count(&decision.actions);
        if !self.app.audit().wants(self.realm, self.name) {
            return Ok(());
        }
        let (policies, omitted) = listed(asked());
        self.app.audit().record(Event {
            at: now(self.app),
            purpose: self.purpose,
            realm: self.realm.clone(),
            set: self.name.to_owned(),
            version: self.set.version(),
            resource: decision.resource.clone(),
            actions: decision.actions.clone(),
            advices: decision.advices.keys().cloned().collect(),
            policies,
            omitted,
            faults: decision.faults.keys().take(MAX_NAMED).cloned().collect(),
            principal: self.who.principal(),
            duration,
            transaction: context::transaction(),
        })
    }
}
