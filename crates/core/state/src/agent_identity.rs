//! Identities of clients and agents (ADR 67).
//!
//! The id of a client is part of the protocol, so a later client can have it again. Its subject is never reused: a client
//! that is created under the name of a deleted client or user has the subject `NAME~~NUMBER`. Users take their numbers
//! from the same sequence.

use super::{
    principal::{self, AGENT_KINDS, NewName, PrincipalId, original_name, user_id},
    views::{Entry, Subjects, Views},
};
use crate::{
    clock,
    records::identities::{AgentTombstone, UserTombstone},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, RealmPath, Write, documents::Change};
use serde::{Deserialize, Serialize};
use std::{borrow::Cow, sync::Arc};

/// Member of an agent's document with its [`Successor`]. The first holder of a name has none.
pub const IDENTITY: &str = "_identity";

/// Identity of a client or agent that is not the first holder of its name.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Successor {
    /// Its claim `sub`, and the name in its universal id.
    pub subject: String,
    /// Time of its creation, in milliseconds since 1970.
    pub created_at: u64,
}

impl Successor {
    /// Reads it from the document of a client or agent.
    pub fn of(agent: &Entry) -> Option<Self> {
        Self::deserialize(agent.json().get(IDENTITY)?).ok()
    }
}

/// Identity of a client or agent that is about to be created.
pub struct NewIdentity {
    /// `None` for the first holder of a name.
    pub successor: Option<Successor>,
    /// Writes for the log entry that creates the agent.
    pub writes: Vec<Write>,
}

impl NewIdentity {
    /// Returns an identity that no user, client or agent of the realm has had.
    pub fn next(views: &Views, realm: &RealmPath, name: NewName<'_>) -> Self {
        let absent = |key: DocumentKey| Write { key, when: Precondition::Absent, change: Change::Keep };
        let id = PrincipalId::next(views, realm, Kind::User, name);
        let mut writes = id.conditions();

        if id.is_name() {
            // Without this condition, another agent could be created and deleted before this one is stored.
            let tombstone = AgentTombstone::key(realm, name.as_str());
            if views.format_level() >= FormatLevel::L6 && views.entry(&tombstone).is_none() {
                writes.push(tombstone.require(Precondition::Absent));
            }
            return Self { successor: None, writes };
        }

        // The tombstone keeps users and later agents from this number.
        writes.push(absent(id.key().clone()));
        writes.push(UserTombstone::key(realm, &id.key().id).put(Precondition::Absent, &UserTombstone::Client {}));

        Self { successor: Some(Successor { subject: id.spelled(), created_at: clock::now().0 }), writes }
    }
}

/// Returns the subjects in the document of a client. They are read once per revision.
fn subjects(client: &Entry) -> &Subjects {
    client.subjects.get_or_init(|| {
        let of_successor = Successor::of(client).map(|successor| successor.subject);

        Box::new(Subjects { of_successor, stated: stated_subject(client.json()).map(str::to_owned) })
    })
}

/// Returns the subject of the client with this id.
pub fn client_subject<'i>(views: &Views, realm: &RealmPath, id: &'i str) -> Cow<'i, str> {
    let client = views.document(realm, Kind::OAuth2Client, id);

    client.and_then(|client| subjects(&client).of_successor.clone()).map_or(Cow::Borrowed(id), Cow::Owned)
}

/// Returns the `serviceAccountSubject` in a client's own document.
pub fn stated_subject(client: &serde_json::Value) -> Option<&str> {
    client["coreOpenIDClientConfig"]["serviceAccountSubject"].as_str().filter(|subject| !subject.is_empty())
}

/// Returns the subject that applications see in a client's own tokens. An administrator can keep that of an earlier
/// client with the same id. Rules and policies still see [`client_subject`], so those of the earlier client do not apply.
pub fn subject_in_tokens<'i>(views: &Views, realm: &RealmPath, id: &'i str) -> Cow<'i, str> {
    let Some(client) = views.document(realm, Kind::OAuth2Client, id) else { return Cow::Borrowed(id) };
    let Subjects { of_successor, stated } = subjects(&client);
    let kept = stated.as_ref().filter(|subject| original_name(subject) == id);

    kept.or(of_successor.as_ref()).cloned().map_or(Cow::Borrowed(id), Cow::Owned)
}

/// Returns the universal id with which a user, client or agent acts in `realm`.
pub fn universal_id(views: &Views, realm: &RealmPath, key: &DocumentKey) -> String {
    let agent = AGENT_KINDS.contains(&key.kind).then(|| views.entry(key)).flatten();

    match agent.and_then(|agent| Successor::of(&agent)) {
        Some(successor) => principal::universal_id(realm, &DocumentKey::new(&key.realm, key.kind, &successor.subject)),
        None => principal::universal_id(realm, key),
    }
}

/// Returns the id and the document of the client or agent with this name. Another letter case matches too.
pub fn named(views: &Views, realm: &RealmPath, name: &str) -> Option<(Arc<str>, Arc<Entry>)> {
    let exact = AGENT_KINDS.into_iter().find_map(|kind| views.document(realm, kind, name));
    if let Some(entry) = exact {
        return Some((name.into(), entry));
    }

    let folded = user_id(name);
    AGENT_KINDS.into_iter().find_map(|kind| {
        let rows = views.rows(realm, kind);
        let row = rows.since(&folded).next().filter(|row| *row.folded == *folded)?;
        Some((row.id.clone(), row.entry.clone()))
    })
}
