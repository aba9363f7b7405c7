//! The user as the subject of decisions on tokens. Most token requests come without a session, so policies see the
//! user's current groups and profile, and a record of the login that the grant goes back to.

use super::{DecisionSubject, HOST, SERVICE, groups, profile};
use crate::{
    app::AppState,
    identity::{caller::Caller, methods::Methods, mfa},
    state::principal::{universal_id, user_key},
};
use quorate_policy::{
    circumstances::Environment,
    condition::identity::PRINCIPAL,
    subject::{Qualified, Session, Subject, UniversalId},
};
use quorate_raft::RealmPath;
use std::net::IpAddr;

/// What is known about a user's login.
#[derive(Clone, Copy, Debug)]
pub struct Login<'a> {
    /// Authentication level.
    pub level: i32,
    /// Time of the login, seconds since the epoch.
    pub time: u64,
    /// Address of the user.
    pub address: Option<IpAddr>,
    /// Journey that authenticated the user.
    pub journey: Option<&'a str>,
    /// Methods of the login; `None` if they were not recorded.
    pub methods: Option<Methods>,
    /// Authentication context class that the login has reached.
    pub class: Option<&'a str>,
    /// Client that the user has authorized on a consent page, or would have if it needed consent.
    pub authorized_client: Option<&'a str>,
    /// Whether it is known from a token that was exchanged. The request then does not come from the user.
    pub is_exchanged: bool,
}

impl<'a> Login<'a> {
    /// Creates a login of which nothing else is known.
    pub const fn new(level: i32, time: u64) -> Self {
        Self {
            level,
            time,
            address: None,
            journey: None,
            methods: None,
            class: None,
            authorized_client: None,
            is_exchanged: false,
        }
    }

    /// Returns the login of a session, as [`DecisionSubject::session`] shows it to policies.
    pub fn of(owner: &'a Caller, address: Option<IpAddr>) -> Self {
        let data = &owner.session.data;
        Self {
            address: address.or_else(|| data.properties.get(HOST)?.parse().ok()),
            journey: data.properties.get(SERVICE).map(|name| &**name),
            methods: Some(Methods::of(data)),
            ..Self::new(data.auth_level, mfa::auth_time(&owner.session).unix_secs())
        }
    }

    /// Whether the login is known to have a second factor.
    pub fn has_second_factor(&self) -> bool {
        self.methods.is_some_and(|methods| methods.contains(Methods::MFA))
    }
}

impl DecisionSubject {
    /// Creates the subject for the user `name` of `realm`, whom the caller knows to be authenticated.
    pub fn user(app: &AppState, realm: &RealmPath, name: &str, login: Login<'_>) -> Self {
        let key = user_key(app.views(), realm, name);
        let session = Session {
            auth_level: login.level.into(),
            services: login.journey.map(|name| Qualified::new(realm.as_str(), name)).into_iter().collect(),
            realms: vec![realm.to_string()],
            address: login.address,
            authenticated_at: i64::try_from(login.time.saturating_mul(1000)).unwrap_or(i64::MAX),
            has_second_factor: login.has_second_factor(),
            is_record: true,
            ..Session::new(UniversalId::new(universal_id(realm, &key)), groups(app, &key))
        };
        let profile = app.views().entry(&key).map(|entry| profile(entry.json()));
        let subject = Subject { session: Some(session), profile, ..Subject::default() };
        Self { subject, user: Some(key), ..Self::default() }
    }

    /// Sets the `username` that scripts of conditions get instead of the universal id.
    #[must_use]
    pub fn with_script_name(self, name: &str) -> Self {
        Self { script_name: Some(name.to_owned()), ..self }
    }

    /// Returns the environment in which `AMIdentityMembership` conditions check this subject's user.
    pub fn environment(&self) -> Environment {
        let user = self.subject.session.as_ref().map(|session| vec![session.user.as_str().to_owned()]);
        user.map(|user| (PRINCIPAL.to_owned(), user)).into_iter().collect()
    }
}
