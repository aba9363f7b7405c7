//! The built-in client of `quorate login` (ADR 72).
//!
//! It is not stored, so no list, export or plan has it. A stored client with its id takes its place.

use super::{
    principal::user_id,
    views::{Entry, Views},
};
use crate::records::identities::AgentTombstone;
use quorate_policy::api::{READ_SCOPE, WRITE_SCOPE};
use quorate_raft::{Document, DocumentKey, FormatLevel, Kind, LogPosition, RealmPath};
use serde_json::json;
use std::sync::{Arc, LazyLock};

/// Id of the client.
pub const ID: &str = "quorate-cli";

/// Path of its redirect URI.
pub const CALLBACK_PATH: &str = "/callback";

/// Whether a name is the client's id, in any letter case.
pub fn is_name(name: &str) -> bool {
    user_id(name) == ID
}

/// Whether `id` stands for the built-in client in this realm. Nodes of release 0.4 do not know that client.
pub fn is_built_in(views: &Views, realm: &RealmPath, id: &str) -> bool {
    id == ID && views.format_level() >= FormatLevel::L6 && views.document(realm, Kind::OAuth2Client, id).is_none()
}

impl Views {
    /// Returns the document of a client that can hold tokens: a stored one, or the built-in one.
    pub fn client(&self, realm: &RealmPath, id: &str) -> Option<Arc<Entry>> {
        let stored = self.document(realm, Kind::OAuth2Client, id);

        stored.or_else(|| is_built_in(self, realm, id).then(|| built_in(self, realm)))
    }

    /// Like [`client`](Self::client), by the client's key.
    pub fn client_at(&self, key: &DocumentKey) -> Option<Arc<Entry>> {
        self.client(&key.realm, &key.id)
    }
}

fn built_in(views: &Views, realm: &RealmPath) -> Arc<Entry> {
    static FIRST: LazyLock<Arc<Entry>> = LazyLock::new(|| with_generation(LogPosition(0)));

    // Tokens that a stored client has ended must not return when that client is deleted (G3).
    match views.entry(&AgentTombstone::key(realm, ID)) {
        Some(tombstone) => with_generation(tombstone.document.revision),
        None => FIRST.clone(),
    }
}

fn with_generation(generation: LogPosition) -> Arc<Entry> {
    let settings = json!({
        "coreOAuth2ClientConfig": {
            "status": "Active",
            "clientType": "Public",
            "clientName": ["Quorate CLI"],
            "scopes": [READ_SCOPE, WRITE_SCOPE],
            "redirectionUris": [format!("http://127.0.0.1{CALLBACK_PATH}")],
            "loopbackInterfaceRedirection": true,
        },
        "advancedOAuth2ClientConfig": {
            "tokenEndpointAuthMethod": "none",
            "grantTypes": ["authorization_code", "refresh_token"],
            "responseTypes": ["code"],
        },
    });
    let body = settings.to_string().into_bytes().into();
    let document = Document { body, revision: generation, generation, references: Vec::new() };

    Arc::new(Entry::new(Arc::new(document)))
}
