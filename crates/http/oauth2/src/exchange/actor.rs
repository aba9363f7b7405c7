//! The one who acts in an exchange, and the names that mean it in `may_act` and in `allowedActors`.

use quorate_app::{
    app::AppState,
    state::{
        agent_identity::client_subject,
        principal::{original_name, user_id, without_series},
    },
};
use quorate_raft::{Kind, RealmPath};

/// User or client that acts for the subject.
#[derive(Clone, Copy)]
pub struct Actor<'a> {
    /// Name of the user, or id of the client.
    pub name: &'a str,
    /// Whether it is a user, and not a client.
    pub is_user: bool,
    app: &'a AppState,
    realm: &'a RealmPath,
}

impl<'a> Actor<'a> {
    /// Returns the user or client `name`.
    pub const fn named(app: &'a AppState, realm: &'a RealmPath, name: &'a str, is_user: bool) -> Self {
        Self { name, is_user, app, realm }
    }

    /// Returns the text by which policies name it.
    pub fn identity(&self) -> String {
        if self.is_user {
            return self.name.to_owned();
        }
        client_subject(self.app.views(), self.realm, self.name).into_owned()
    }

    /// Whether `name` means this actor. AM's forms `(usr!bob)` and `(age!orders)` tell users from clients. A plain name
    /// means the client if the realm has one, because the name of a user may differ from it in letter case alone.
    pub fn has_name(&self, name: &str) -> bool {
        let unwrapped = |start: &str| name.strip_prefix(start).and_then(|name| name.strip_suffix(')'));
        let id = user_id(self.name);
        let is_first_holder_of = |name: &str| original_name(name) == name && user_id(name) == without_series(&id);
        let is_own = |name: &str| user_id(name) == id || is_first_holder_of(name);
        match (unwrapped("(usr!"), unwrapped("(age!")) {
            (Some(user), _) => self.is_user && is_own(user),
            (_, Some(client)) => !self.is_user && client == self.name,
            _ if self.is_user => is_own(name) && self.app.document(self.realm, Kind::OAuth2Client, name).is_none(),
            _ => name == self.name,
        }
    }
}
