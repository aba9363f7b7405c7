//! The user or client that has made a request. Every release stores its universal id.

use quorate_app::{
    identity::caller::account_state,
    state::{
        agent_identity,
        owners::Memberships,
        principal,
        privileges::{self, Endpoint, Right},
        views::Views,
    },
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use quorate_rest::ownership::Ownable;

/// The author of a request.
pub(super) struct Author(pub DocumentKey);

impl Author {
    /// Looks among those who can make a request: the users of the realm and of those above it, and the realm's clients.
    pub fn find(views: &Views, realm: &RealmPath, universal_id: &str) -> Option<Self> {
        let mut realms = views.realms().into_iter().filter(|above| realm.is_within(above));
        let user = realms.find_map(|realm| {
            let name = principal::named_user(&realm, universal_id)?;
            Some(principal::user_key(views, &realm, &name))
        });

        let client = || {
            let rows = views.rows(realm, Kind::OAuth2Client);
            let mut keys = rows.iter().map(|row| Ownable::Client.key(realm, &row.id));
            keys.find(|key| agent_identity::universal_id(views, realm, key) == universal_id)
        };
        user.or_else(client).map(Self)
    }

    /// Whether it exists and is active. A lockout after failed logins does not count, because anybody can cause one.
    pub fn is_active(&self, views: &Views) -> bool {
        views.entry(&self.0).is_some_and(|entry| account_state(views, &self.0, &entry).active)
    }

    /// Whether it owns a client of the realm, or has the privilege to change all clients.
    pub fn manages(&self, views: &Views, realm: &RealmPath, client: &str) -> bool {
        let is_privileged = self.0.kind == Kind::User
            && privileges::of_user(views, &self.0.realm, &self.0.id).grant(Endpoint::Agents, Right::Modify);
        if is_privileged || principal::is_administrator(&self.0) {
            return true;
        }

        let client = views.entry(&Ownable::Client.key(realm, client));
        client.is_some_and(|client| Memberships::of(views, &self.0).own(&client))
    }
}
