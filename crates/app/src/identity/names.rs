//! Unique names of users, clients and agents.
//!
//! Tokens identify their subject by the plain name, so a client named like a user could pass for that user, and vice
//! versa. Clients and agents share one namespace.

use crate::{
    app::put,
    state::{
        principal::user_id,
        user_profile::{self, Document},
        views::Views,
    },
};
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write, documents::Change};
use serde_json::json;

/// Document kinds whose ids are names of clients and agents. They share one namespace per realm.
pub const AGENT_KINDS: [Kind; 3] = [Kind::OAuth2Client, Kind::IdentityGateway, Kind::Agent];

/// Kinds of subjects that tokens identify by their plain name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Named {
    /// User.
    User,
    /// Client or agent of this kind.
    Agent(Kind),
}

/// Returns the keys of other subjects' documents that must not exist if `name` is to be used.
pub fn rivals(realm: &RealmPath, name: &str, wanted: Named) -> Vec<DocumentKey> {
    let folded = user_id(name);
    let agents = |id: &str| AGENT_KINDS.map(|kind| DocumentKey::new(realm, kind, id));
    match wanted {
        // User names ignore letter case. A client could have either of the two spellings that a token may contain.
        Named::User if folded == name => agents(name).into(),
        Named::User => [agents(name), agents(&folded)].concat(),
        Named::Agent(own) => {
            let others = agents(name).into_iter().filter(|key| key.kind != own);
            others.chain([DocumentKey::new(realm, Kind::User, &folded)]).collect()
        }
    }
}

/// Checks early whether another subject of the realm has this name, on this node's state. The log makes the final
/// decision, by [`absent`].
pub fn is_taken(views: &Views, realm: &RealmPath, name: &str, wanted: Named) -> bool {
    rivals(realm, name, wanted).iter().any(|key| views.entry(key).is_some())
}

/// Returns a condition for other writes: there is no document with this key.
pub fn absent(key: &DocumentKey) -> Write {
    Write { key: key.clone(), when: Precondition::Absent, change: Change::Keep }
}

/// Prefix of the documents that remember deleted users, by a digest of their id.
const DELETED: &str = "deleted-user/";

fn tombstone_key(user: &DocumentKey) -> DocumentKey {
    let digest = hex::encode(&sha256(user_id(&user.id).as_bytes()));
    DocumentKey::new(&user.realm, Kind::Settings, &format!("{DELETED}{digest}"))
}

/// Whether a document remembers a deleted user.
pub fn is_tombstone(key: &DocumentKey) -> bool {
    key.kind == Kind::Settings && key.id.starts_with(DELETED)
}

/// Returns the write that accompanies the deletion of a user.
pub fn tombstone(user: &DocumentKey, profile: &impl Document) -> Write {
    let body = json!({ "thing": user_profile::THING_TYPE.stored(profile).is_some() });
    put(tombstone_key(user), Precondition::Any, &body, Vec::new(), false)
}

/// Whether self-registration must reject a name because a deleted user had it. The name is the claim `sub`, which is
/// never reassigned (OpenID Connect Core §2). A thing may register again under the name of a deleted thing.
pub fn is_retired(views: &Views, user: &DocumentKey, is_thing: bool) -> bool {
    views.entry(&tombstone_key(user)).is_some_and(|tombstone| !is_thing || tombstone.json()["thing"] != true)
}
