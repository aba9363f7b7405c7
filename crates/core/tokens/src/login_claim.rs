//! The record of a user's login in a token. Tokens that are derived from it inherit the record, through any chain of
//! exchanges.

use crate::settings::provider::Provider;
use quorate_app::{
    app::AppState,
    identity::{
        login::{Login, LoginRecord},
        methods::Methods,
        mfa,
    },
    state::{authentication::MfaPolicy, managers::logins, principal::user_key},
};
use quorate_raft::{FormatLevel, Kind, RealmPath};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;

/// What a token does not say about the login in other claims.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LoginClaim {
    #[serde(skip_serializing_if = "Option::is_none")]
    ip: Option<IpAddr>,
    #[serde(skip_serializing_if = "Option::is_none")]
    journey: Option<Box<str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    amr: Option<Methods>,
    #[serde(skip_serializing_if = "Option::is_none")]
    acr: Option<Box<str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<Box<str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    received: Option<u64>,
}

impl LoginClaim {
    /// Records a login.
    pub fn of(login: Login<'_>) -> Self {
        Self {
            ip: login.address(),
            journey: login.journey().map(Into::into),
            amr: login.methods(),
            acr: login.class().map(Into::into),
            client: login.authorized_client().map(Into::into),
            received: login.received(),
        }
    }

    /// Records the login for an access token of `user`, if a later decision may need it: with APIs, MFA or a class.
    /// Nodes of earlier releases would take the record for a script's claim.
    pub fn for_token(app: &AppState, realm: &RealmPath, user: &str, login: Login<'_>) -> Option<Self> {
        let views = app.views();
        let has_max_age = || {
            Provider::of(app, realm).max_grant_age.is_some()
                || logins::grant_lifetime(views, &user_key(views, realm, user)).is_some()
        };
        let is_needed = login.class().is_some()
            || login.has_second_factor()
            || (login.received().is_some() && has_max_age())
            || !views.rows(realm, Kind::Api).is_empty()
            || mfa::policy(views, realm) != MfaPolicy::Off
            || mfa::is_required(views, &user_key(views, realm, user));
        (is_needed && app.format_level() >= FormatLevel::L5).then(|| Self::of(login))
    }

    /// Returns `login` with what the record adds.
    pub fn over<'a>(&'a self, login: Login<'a>) -> Login<'a> {
        let record =
            LoginRecord { level: login.level(), time: login.time(), methods: self.amr, received: self.received };

        Login::recorded(record)
            .with_address(self.ip.or(login.address()))
            .with_journey(self.journey.as_deref().or(login.journey()))
            .with_class(self.acr.as_deref())
            .with_authorized_client(self.client.as_deref())
            .exchanged(login.is_exchanged())
    }
}
