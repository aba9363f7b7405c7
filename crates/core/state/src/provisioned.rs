//! Users whom a SCIM client has created or adopted, and how an identity provider finds them.

pub mod profile;

use super::{
    administrative_clients::administrative_scopes,
    authentication::Security,
    inheritance,
    layers::{AUTHENTICATION, Layers},
    managers::Manager,
    principal::PRESENT_NAME,
    user_profile::Document,
    views::{Object, Views, offload},
};
use quorate_policy::api::{SCIM_PRIVILEGED_SCOPE, SCIM_SCOPE};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Path of the top-level realm's SCIM endpoints, below the context path.
pub const SCIM_PATH: &str = "/scim/v2";

/// Indexed member of a user with its `externalId`.
pub const EXTERNAL_ID: &str = crate::members::EXTERNAL_ID.name;

/// Member of a user with the only `externalId` that it can get, or `false` if it can get none.
pub const FIXED_EXTERNAL_ID: &str = crate::members::FIXED_EXTERNAL_ID.name;

/// Member of a user that is `true` if SCIM has adopted it by its name while it had a link. No login replaces that link,
/// because the name may have passed to another person.
pub const HAD_LINK: &str = crate::members::HAD_LINK.name;

/// Entry of `scimPasswordClients` that stands for all clients.
const ALL_CLIENTS: &str = "*";

/// Attribute of SCIM by which a user is found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Identifier {
    /// `externalId`, compared exactly.
    ExternalId,
    /// The present `userName`, in any letter case.
    UserName,
}

/// How an identity provider finds the users of its SCIM client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lookup {
    /// Id of the client.
    pub client: String,
    /// Attribute that equals the claim.
    pub by: Identifier,
    /// Claim with the value; empty for the id of the account.
    pub claim: String,
}

impl Lookup {
    /// Reads a provider's settings; `None` if they name no client.
    pub fn of(provider: &Value) -> Option<Self> {
        let text = |name: &str| provider[name].as_str().unwrap_or_default().to_owned();

        let client = Some(text("scimClient")).filter(|client| !client.is_empty())?;
        let by = if text("scimAttribute") == "userName" { Identifier::UserName } else { Identifier::ExternalId };
        Some(Self { client, by, claim: text("scimClaim") })
    }
}

/// Result of a search for a provisioned user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Provisioned {
    /// No user of the client has the value.
    Nobody,
    /// The only user of the client with the value. It may be inactive.
    User(DocumentKey),
    /// Several users of the client have the value.
    Ambiguous,
}

/// Whether a SCIM client has created or adopted a user.
pub fn is_provisioned(user: &impl Document) -> bool {
    matches!(Manager::of(user), Manager::Scim(_))
}

/// Returns the SCIM client that created or adopted a user. Release 0.4 did not record it.
pub fn client_of(user: &Value) -> Option<Arc<str>> {
    match Manager::of(user) {
        Manager::Scim(client) if !client.is_empty() => Some(client),
        _ => None,
    }
}

/// Whether release 0.4 has provisioned a user, and no client is recorded yet.
pub fn lacks_client(user: &Value) -> bool {
    is_provisioned(user) && client_of(user).is_none()
}

/// Whether a write replaces or removes a user's `externalId`. The user's sessions may then be another person's.
pub fn ends_external_id(before: &Object, after: &Object) -> bool {
    before.get(EXTERNAL_ID).is_some_and(|former| former.is_string() && after.get(EXTERNAL_ID) != Some(former))
}

fn has_scope(client: &Value) -> bool {
    administrative_scopes(client).any(|scope| [SCIM_SCOPE, SCIM_PRIVILEGED_SCOPE].contains(&scope))
}

/// Whether a realm has this client, and it has a scope of SCIM.
pub fn is_client(views: &Views, realm: &RealmPath, id: &str) -> bool {
    views.document(realm, Kind::OAuth2Client, id).is_some_and(|client| client.glance(has_scope))
}

/// Like [`is_client`], but the client must also be active.
pub fn is_active_client(views: &Views, realm: &RealmPath, id: &str) -> bool {
    views.document(realm, Kind::OAuth2Client, id).is_some_and(|client| {
        let group = inheritance::group(views, &client);

        client.glance(has_scope) && inheritance::account_state(&client, group.as_deref()).active
    })
}

/// Returns the ids of a realm's clients that have a scope of SCIM.
pub fn clients(views: &Views, realm: &RealmPath) -> Vec<Arc<str>> {
    let all = views.rows(realm, Kind::OAuth2Client);
    all.iter().filter(|row| row.entry.glance(has_scope)).map(|row| row.id.clone()).collect()
}

fn password_clients(views: &Views, realm: &RealmPath) -> Vec<String> {
    Layers::of(views, realm, AUTHENTICATION).get(&Security::scim_password_clients())
}

/// Whether every SCIM client of a realm can set passwords, as in release 0.4.
pub fn may_all_set_passwords(views: &Views, realm: &RealmPath) -> bool {
    password_clients(views, realm).iter().any(|listed| listed == ALL_CLIENTS)
}

/// Whether a SCIM client can set passwords.
pub fn may_set_passwords(views: &Views, realm: &RealmPath, client: &str) -> bool {
    password_clients(views, realm).iter().any(|listed| listed == ALL_CLIENTS || listed == client)
}

/// Finds a user of the SCIM client `client`. A user without a recorded client counts if the realm has no other one.
pub async fn find(views: &Views, realm: &RealmPath, client: &str, by: Identifier, value: &str) -> Provisioned {
    let rows = views.stored_rows(realm, Kind::User);
    let wanted = value.to_owned();
    let mut users = offload(move || {
        let index = if by == Identifier::ExternalId { EXTERNAL_ID } else { PRESENT_NAME };
        let found = rows.ids_with(index, &wanted).filter_map(|id| rows.get(&id));

        // The index ignores letter case.
        found.filter(|row| by == Identifier::UserName || row.entry.json()[EXTERNAL_ID] == *wanted).collect::<Vec<_>>()
    })
    .await;

    users.retain(|row| match client_of(row.entry.json()) {
        Some(recorded) => *recorded == *client,
        None => is_provisioned(row.entry.json()) && clients(views, realm) == [Arc::<str>::from(client)],
    });
    match users.as_slice() {
        [] => Provisioned::Nobody,
        [user] => Provisioned::User(DocumentKey::new(realm, Kind::User, &user.id)),
        _ => Provisioned::Ambiguous,
    }
}
