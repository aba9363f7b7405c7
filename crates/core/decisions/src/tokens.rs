//! The user as the subject of decisions on tokens. Most token requests come without a session, so policies see the
//! user's current groups and profile, and a record of the login that the grant goes back to.

use super::{DecisionSubject, memberships, profile};
use quorate_app::{
    app::AppState,
    identity::login::Login,
    state::principal::{universal_id, user_key},
};
use quorate_policy::{
    circumstances::Environment,
    condition::identity::PRINCIPAL,
    subject::{Memberships, Profile, Qualified, Session, Subject, UniversalId},
};
use quorate_raft::RealmPath;

impl DecisionSubject {
    /// Creates the subject for the user `name` of `realm`, whom the caller knows to be authenticated. Its profile is
    /// empty until [`with_profile`](Self::with_profile).
    pub fn user(app: &AppState, realm: &RealmPath, name: &str, login: Login<'_>) -> Self {
        let key = user_key(app.views(), realm, name);
        let Memberships { groups, unknown_groups, aliases } = memberships(app, &key);
        let session = Session {
            unknown_groups,
            aliases,
            auth_level: login.level().into(),
            services: login.journey().map(|name| Qualified::new(realm.as_str(), name)).into_iter().collect(),
            realms: vec![realm.to_string()],
            address: login.address(),
            authenticated_at: i64::try_from(login.time().saturating_mul(1000)).unwrap_or(i64::MAX),
            has_second_factor: login.has_second_factor(),
            is_record: true,
            ..Session::new(UniversalId::new(universal_id(realm, &key)), groups)
        };
        let profile = app.views().entry(&key).map(|_| Profile::new());
        let subject = Subject { session: Some(session), profile, ..Subject::default() };
        Self { subject, user: Some(key), ..Self::default() }
    }

    /// Adds the user's attributes, which policies can return. No subject or condition of a policy compares them.
    #[must_use]
    pub fn with_profile(mut self, app: &AppState) -> Self {
        if let Some(user) = &self.user {
            self.subject.profile = app.views().entry(user).map(|entry| profile(entry.json()));
        }
        self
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
