//! The subject of a token that is about to be issued, and what policies see of it.
//!
//! | policies see                                                | of a user | of a client |
//! |-------------------------------------------------------------|-----------|-------------|
//! | claims `sub`, `subject`, `subject_type` and `client`        | yes       | yes         |
//! | `AuthenticatedUsers`, `Identity`, groups, profile and login | yes       | no          |

use crate::basis::Basis;
use quorate_app::{
    app::AppState,
    identity::login::Login,
    state::{agent_identity::client_subject, principal::name_of_user},
};
use quorate_decisions::DecisionSubject;
use quorate_policy::subject::Claims;
use quorate_raft::{RealmPath, grant_sets::Authorization};
use std::borrow::Cow;

/// Subject of a token. A user and a client may have the same name, so the name alone never selects a user.
#[derive(Clone, Copy, Debug)]
pub enum TokenSubject<'a> {
    /// A client, by its id.
    Client(&'a str),
    /// A user, by canonical name.
    User(&'a str, Login<'a>),
}

impl<'a> TokenSubject<'a> {
    /// Returns the user of an authorization.
    pub fn of(authorization: &'a Authorization, basis: &'a Basis) -> Self {
        Self::User(authorization.owner.as_str(), basis.login(authorization))
    }

    /// Returns the name of the user, or the id of the client.
    pub const fn name(self) -> &'a str {
        match self {
            Self::Client(name) | Self::User(name, _) => name,
        }
    }

    /// Returns the name of the user; `None` for a client.
    pub const fn user(self) -> Option<&'a str> {
        match self {
            Self::Client(_) => None,
            Self::User(name, _) => Some(name),
        }
    }

    /// Returns the login of the user; `None` for a client.
    pub const fn login(self) -> Option<Login<'a>> {
        match self {
            Self::Client(_) => None,
            Self::User(_, login) => Some(login),
        }
    }

    /// Returns the subject with another authentication level.
    #[must_use]
    pub const fn with_level(self, level: i32) -> Self {
        match self {
            Self::Client(_) => self,
            Self::User(name, login) => Self::User(name, login.with_level(level)),
        }
    }

    /// Returns the text by which policies name it. No other user or client of the realm has had it.
    pub fn identity(self, app: &AppState, realm: &RealmPath) -> Cow<'a, str> {
        match self {
            Self::Client(id) => client_subject(app.views(), realm, id),
            Self::User(id, _) => id.into(),
        }
    }

    /// Returns the claims that policies see when `client` requests a token for this subject.
    pub fn claims(self, app: &AppState, realm: &RealmPath, client: &str) -> Claims {
        let kind = if self.user().is_some() { "user" } else { "client" };
        let subject = self.identity(app, realm);
        let client = client_subject(app.views(), realm, client);

        let claims = [("sub", &*subject), ("subject", &*subject), ("subject_type", kind), ("client", &*client)];
        Claims::from_iter(claims.map(|(name, value)| (name.to_owned(), value.into())))
    }

    /// Returns the subject for policies, with these claims.
    pub fn for_policies(self, app: &AppState, realm: &RealmPath, claims: Claims) -> DecisionSubject {
        self.without_profile(app, realm, claims).with_profile(app)
    }

    /// Like [`for_policies`](Self::for_policies), for a decision whose response attributes are not used.
    pub(crate) fn without_profile(self, app: &AppState, realm: &RealmPath, claims: Claims) -> DecisionSubject {
        match self {
            Self::Client(_) => DecisionSubject::claims(claims),
            Self::User(name, login) => {
                let present_name = name_of_user(app.views(), realm, name);
                DecisionSubject::user(app, realm, name, login).with_script_name(&present_name).and_claims(Some(claims))
            }
        }
    }
}
