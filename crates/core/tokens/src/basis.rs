//! The basis on which the scope of an authorization was granted. It is stored with the authorization, so that later
//! token requests can repeat the decision.

use crate::{
    error::{Code, Error},
    settings::{client::Client, plugins::Plugin, provider::TokenSettings},
};
use quorate_app::{
    app::AppState,
    identity::{
        earlier_release,
        login::{Login, LoginRecord},
        methods::Methods,
    },
};
use quorate_policy::api::split_scope;
use quorate_raft::{Kind, LogPosition, RealmPath, grant_sets::Authorization};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, net::IpAddr, sync::Arc};

/// Way in which scope was approved.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Approval {
    /// The user consented in a session.
    #[default]
    Consent,
    /// The user consented in a journey that the server ran, without a session.
    Journey,
    /// The user was not asked.
    Direct,
    /// The user was not asked: a token was exchanged.
    Exchange {
        /// Name of the actor.
        actor: Box<str>,
        /// Whether the actor is a user, and not a client.
        is_user: bool,
        /// Whether only a policy allowed the exchange.
        needs_permission: bool,
    },
}

/// Basis of an authorization. The default also stands for authorizations of releases that did not store one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Basis {
    /// Way in which the scope was approved.
    pub approval: Approval,
    /// Address of the user, if policies decide for the client.
    #[serde(skip_serializing_if = "Option::is_none")]
    address: Option<IpAddr>,
    /// Journey of the login, if policies decide for the client.
    #[serde(skip_serializing_if = "Option::is_none")]
    journey: Option<Box<str>>,
    /// Methods of the login. Releases before 0.4 did not store them.
    #[serde(skip_serializing_if = "Option::is_none")]
    amr: Option<Methods>,
    /// When this server verified the login, seconds since the epoch, if that differs from its time.
    #[serde(skip_serializing_if = "Option::is_none")]
    received: Option<u64>,
    /// After an exchange, the client that the user has authorized.
    #[serde(skip_serializing_if = "Option::is_none")]
    authorized_client: Option<Box<str>>,
    /// Scopes that were not in the client's profile, if a script validated the scope.
    #[serde(skip_serializing_if = "Option::is_none")]
    by_script: Option<Vec<Arc<str>>>,
    /// Declared APIs whose scopes the authorization has.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    apis: BTreeSet<Box<str>>,
    /// Description of the error, if APIs have denied all of their scopes that were requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    denial: Option<Box<str>>,
    /// Policy set that decided on the scope with the user's session, and the log position at that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    decided_by: Option<(Box<str>, LogPosition)>,
}

impl Basis {
    /// Creates the basis of an authorization of `client` for `scope`. It has only what the client's settings need.
    pub fn new(
        app: &AppState,
        realm: &RealmPath,
        (client, settings): (&Client, &TokenSettings),
        approval: Approval,
        login: Login<'_>,
        scope: &[Arc<str>],
    ) -> Self {
        let is_of_api =
            |scope: &str| split_scope(scope).is_some_and(|(name, _)| app.views().apis.named(realm, name).is_some());
        let apis = scope.iter().filter(|scope| is_of_api(scope)).filter_map(|scope| split_scope(scope));
        let apis: BTreeSet<Box<str>> = apis.map(|(name, _)| name.into()).collect();
        // A service may exchange any token for one of an API.
        let has_policies = !app.rows(realm, Kind::Api).is_empty()
            || !client.openid.accepted_classes.is_empty()
            || settings.scope_policy_set.is_some()
            || settings.modify_access == Plugin::Policy
            || client.exchange.may_act_policy_set.is_some();
        let unlisted =
            || scope.iter().filter(|scope| client.scope(scope).is_none() && !is_of_api(scope)).cloned().collect();
        let set = settings.scope_policy_set.as_deref().filter(|_| approval == Approval::Consent);
        Self {
            decided_by: set.map(|set| (set.into(), app.views().applied())),
            approval,
            apis,
            denial: None,
            address: login.address().filter(|_| has_policies),
            journey: login.journey().filter(|_| has_policies).map(Into::into),
            amr: login.methods(),
            received: login.received(),
            authorized_client: login.authorized_client().map(Into::into),
            by_script: matches!(settings.validate_scope, Plugin::Script(_)).then(unlisted),
        }
    }

    /// Creates the basis of an authorization that a trusted issuer has asserted.
    pub fn asserted(login: Login<'_>) -> Self {
        Self { amr: login.methods(), received: login.received(), ..Self::default() }
    }

    /// Records the `invalid_scope` that a client gets when it asks for the tokens of an approved request.
    #[must_use]
    pub fn with_denial(self, denial: Option<&Error>) -> Self {
        Self { denial: denial.map(|error| error.description().into()), ..self }
    }

    /// Returns the error that [`with_denial`](Self::with_denial) has recorded.
    pub fn denial(&self) -> Option<Error> {
        self.denial.as_deref().map(|description| Error::new(Code::InvalidScope, description.to_owned()))
    }

    /// Whether there is nothing to store.
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the login that the authorization goes back to.
    pub fn login<'a>(&'a self, authorization: &'a Authorization) -> Login<'a> {
        let methods = match self.approval {
            Approval::Journey => self.amr.map(earlier_release::backchannel_methods),
            Approval::Consent | Approval::Direct | Approval::Exchange { .. } => self.amr,
        };
        let authorized_client = match self.approval {
            Approval::Consent | Approval::Journey => Some(authorization.client.as_str()),
            Approval::Direct | Approval::Exchange { .. } => self.authorized_client.as_deref(),
        };
        let record = LoginRecord {
            level: authorization.auth_level,
            time: authorization.auth_time,
            methods,
            received: self.received,
        };

        Login::recorded(record)
            .with_address(self.address)
            .with_journey(self.journey.as_deref())
            .with_class(authorization.acr.as_deref())
            .with_authorized_client(authorized_client)
            .exchanged(matches!(self.approval, Approval::Exchange { .. }))
    }

    /// Whether the policy `name` of `set`, as it is now, was evaluated with the user's session when the user consented.
    pub fn has_evaluated(&self, app: &AppState, realm: &RealmPath, set: &str, name: &str) -> bool {
        let Some((_, position)) = self.decided_by.as_ref().filter(|(decided, _)| **decided == *set) else {
            return false;
        };
        app.document(realm, Kind::Policy, name).is_some_and(|policy| policy.document.revision <= *position)
    }

    /// Whether `scope` was authorized as that of a declared API that no longer exists.
    pub fn is_of_deleted_api(&self, app: &AppState, realm: &RealmPath, scope: &str) -> bool {
        let is_deleted = |name: &str| self.apis.contains(name) && app.views().apis.named(realm, name).is_none();
        split_scope(scope).is_some_and(|(name, _)| is_deleted(name))
    }

    /// Whether a script may have granted `scope` although the client's profile did not have it.
    pub fn may_be_by_script(&self, scope: &Arc<str>) -> bool {
        self.by_script.as_ref().is_none_or(|unlisted| unlisted.contains(scope))
    }
}
