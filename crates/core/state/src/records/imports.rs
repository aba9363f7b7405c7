//! What imports remember, to tell a change at the source from a change that was made here (ADR 47).

use crate::records::key::Key;
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_raft::{DocumentKey, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::Value;

fn digest(text: &str) -> String {
    hex::encode(&sha256(text.as_bytes()))
}

/// A client as the last import saw it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedClient {
    /// Id of the client.
    pub id: String,
    /// Digest of the hash of the imported secret.
    pub verifier: Option<String>,
    /// What the command wants to know at the next import. The server does not read it.
    pub source: Value,
}

impl ImportedClient {
    /// Returns its key.
    pub fn key(realm: &RealmPath, id: &str) -> Key<Self> {
        Key::new(realm, &digest(id))
    }
}

/// A page of the members that imports have given to the groups with one name.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ImportedMembers {
    /// Digests of their names, of equal length and without separators.
    pub members: String,
    /// In the first page: whether imported memberships have the source `import`. Needs format level 7.
    #[serde(default, rename = "hasSource", skip_serializing_if = "std::ops::Not::not")]
    pub has_source: bool,
}

impl ImportedMembers {
    /// Returns the key of a page. `group` is the key of the first group with the name.
    pub fn key(group: &DocumentKey, page: usize) -> Key<Self> {
        Key::new(&group.realm, &format!("{}/{page}", digest(&group.id)))
    }
}

/// What the last import that knew the source's rules for logins has found.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ImportedLoginRules {
    /// Whether a rule can close an account.
    pub restricts_logins: bool,
}

impl ImportedLoginRules {
    /// Returns its key.
    pub fn key(realm: &RealmPath) -> Key<Self> {
        Key::new(realm, "")
    }
}
