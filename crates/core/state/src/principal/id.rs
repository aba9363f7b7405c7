//! Identities of users and groups (ADR 67).
//!
//! The id of a document is its identity, and is never reused. The first holder of a name has the name as its id. Later
//! holders have the name followed by their number: `sam~~2`.

use super::syntax::{NewName, joined, reservation_key, split, unescaped, user_id};
use crate::views::Views;
use quorate_raft::{
    DocumentKey, FormatLevel, Kind, Precondition, RealmPath, Write,
    documents::{Change, DELETED_USER_PREFIX, SUBJECT_PREFIX},
};

/// Identity for a user or group that does not exist yet.
#[derive(Clone, Debug)]
pub struct PrincipalId {
    key: DocumentKey,
    name: String,
    spelled: String,
    conditions: Vec<Write>,
}

impl PrincipalId {
    /// Returns an identity that no user or group has had, for the next holder of `name`. The caller checks that the name
    /// has no present holder.
    pub fn next(views: &Views, realm: &RealmPath, kind: Kind, name: NewName<'_>) -> Self {
        let number = next_number(views, &DocumentKey::new(realm, kind, &user_id(name.as_str())));
        let mut id = Self::numbered(views, realm, kind, name, number);

        // Without this condition, another holder could be created and deleted before this one is stored.
        if views.format_level() >= FormatLevel::L6 {
            id.conditions.push(keep(tombstone_key(&id.key), Precondition::Absent));
        }
        id
    }

    /// Returns the identity `id` for a user whom an administrator restores, or moves here from another cluster. `None` if
    /// a user has that id, or if it is not formed from `name`.
    pub fn restored(views: &Views, realm: &RealmPath, name: NewName<'_>, id: &str) -> Option<Self> {
        let (first_name, number) = split(id).unwrap_or((id, 1));
        let restored = Self::numbered(views, realm, Kind::User, name, number);

        let is_supported = number == 1 || views.format_level() >= FormatLevel::L6;
        let is_of_name = user_id(first_name) == user_id(name.as_str()) && *restored.key.id == user_id(id);
        (is_supported && is_of_name && views.entry(&restored.key).is_none()).then_some(restored)
    }

    /// Returns the identity `id`, which need not be formed from `name`, for a user or group from an export. `None` if
    /// `id` is no valid id, or if an identity has had it. `is_same_user` allows the id of a deleted user.
    pub fn chosen(
        views: &Views,
        realm: &RealmPath,
        kind: Kind,
        name: NewName<'_>,
        id: &str,
        is_same_user: bool,
    ) -> Option<Self> {
        let (first_name, number) = split(id).unwrap_or((id, 1));
        let mut chosen = Self::numbered(views, realm, kind, NewName::parse(first_name).ok()?, number);
        if views.format_level() < FormatLevel::L6 || number == 0 || *chosen.key.id != user_id(id) {
            return None;
        }
        name.as_str().clone_into(&mut chosen.name);

        let tombstone = tombstone_key(&chosen.key);
        if !is_used(views, &chosen.key) {
            chosen.conditions.push(keep(tombstone, Precondition::Absent));
            return Some(chosen);
        }

        // An empty tombstone reserves the subject of a client.
        let was_user = views.entry(&tombstone).is_some_and(|entry| entry.json() != &serde_json::json!({}));
        (is_same_user && was_user && views.entry(&chosen.key).is_none()).then_some(chosen)
    }

    fn numbered(views: &Views, realm: &RealmPath, kind: Kind, name: NewName<'_>, number: u64) -> Self {
        let key = DocumentKey::new(realm, kind, &joined(&user_id(name.as_str()), number));

        // Every other way to get a name writes its reservation.
        let mut conditions = Vec::new();
        if kind == Kind::User && number == 1 && views.format_level() >= FormatLevel::L6 {
            let reservation = name_reservation(realm, name.as_str());
            let revision = views.entry(&reservation).map(|entry| entry.document.revision);
            conditions.push(keep(reservation, revision.map_or(Precondition::Absent, Precondition::Revision)));
        }

        Self { key, name: name.as_str().to_owned(), spelled: joined(name.as_str(), number), conditions }
    }

    /// Returns the key of the document.
    pub const fn key(&self) -> &DocumentKey {
        &self.key
    }

    /// Returns the name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the id in the letter case of the name. Tokens name their user by it.
    pub fn spelled(&self) -> String {
        self.spelled.clone()
    }

    /// Whether this is the first holder of the name, whose id is that name.
    pub fn is_first(&self) -> bool {
        self.spelled == self.name
    }

    /// Returns the conditions for the log entry that creates the document.
    pub fn conditions(&self) -> Vec<Write> {
        self.conditions.clone()
    }
}

/// Returns the normalized id in a universal id of any realm.
pub fn id_in_universal_id(text: &str) -> Option<String> {
    let (id, _) = text.strip_prefix("id=")?.split_once(",ou=")?;
    unescaped(id).map(|id| user_id(&id))
}

fn keep(key: DocumentKey, when: Precondition) -> Write {
    Write { key, when, change: Change::Keep }
}

/// Returns the key that the next holder of a name will have. `first` is the key of its first holder.
pub(super) fn next_key(views: &Views, first: &DocumentKey) -> DocumentKey {
    holder_key(first, next_number(views, first))
}

fn holder_key(first: &DocumentKey, number: u64) -> DocumentKey {
    DocumentKey::new(&first.realm, first.kind, &joined(&first.id, number))
}

/// Returns the number of a name's next holder. The number of reads is logarithmic in that of the earlier holders.
fn next_number(views: &Views, first: &DocumentKey) -> u64 {
    let is_used = |number: u64| is_used(views, &holder_key(first, number));

    // Nodes of release 0.4 take every id for a name.
    if views.format_level() < FormatLevel::L6 || !is_used(1) {
        return 1;
    }

    let mut used = 1_u64;
    let mut free = 2_u64;
    while is_used(free) && free < u64::MAX {
        used = free;
        free = free.saturating_mul(2);
    }

    while free - used > 1 {
        let middle = used + (free - used) / 2;
        if is_used(middle) {
            used = middle;
        } else {
            free = middle;
        }
    }
    free
}

/// Whether a user or group has or had this id. A user's id is its claim `sub`, so other subjects count too.
fn is_used(views: &Views, key: &DocumentKey) -> bool {
    let exists = |key: &DocumentKey| views.entry(key).is_some();

    match key.kind {
        Kind::Group => views.group(&key.realm, &key.id).is_some() || exists(&tombstone_key(key)),
        _ => {
            // A name that is another user's subject is rejected instead.
            let is_subject = || split(&key.id).is_some() && exists(&subject_key(&key.realm, &key.id));

            exists(key) || exists(&tombstone_key(key)) || is_subject() || was_agent(views, key)
        }
    }
}

/// Whether a deleted client or agent had a user's id as its name.
pub fn was_agent(views: &Views, user: &DocumentKey) -> bool {
    let Some(tombstone) = views.entry(&agent_tombstone_key(&user.realm, &user.id)) else { return false };

    // An empty one may only reserve the spellings of an existing agent's name.
    tombstone.json() != &serde_json::json!({}) || !is_spelling_of_agent(views, user)
}

/// Document kinds whose ids are names of clients and agents. They share one namespace per realm.
pub const AGENT_KINDS: [Kind; 3] = [Kind::OAuth2Client, Kind::IdentityGateway, Kind::Agent];

/// Whether a client or agent has a user's id as its name, in any letter case.
pub fn is_spelling_of_agent(views: &Views, user: &DocumentKey) -> bool {
    AGENT_KINDS.into_iter().any(|kind| {
        let rows = views.rows(&user.realm, kind);
        rows.since(&user.id).next().is_some_and(|row| row.folded == user.id)
    })
}

/// Returns the key of the document that records the deletion of a user or group.
pub fn tombstone_key(key: &DocumentKey) -> DocumentKey {
    match key.kind {
        Kind::Group => reservation_key(&key.realm, &format!("{DELETED_USER_PREFIX}group/"), &key.id),
        _ => reservation_key(&key.realm, DELETED_USER_PREFIX, &key.id),
    }
}

/// Returns the key of the document that records the deletion of a client or agent.
pub fn agent_tombstone_key(realm: &RealmPath, name: &str) -> DocumentKey {
    reservation_key(realm, &format!("{DELETED_USER_PREFIX}agent/"), name)
}

/// Returns the key of the document that reserves a value of the claim `sub`.
pub fn subject_key(realm: &RealmPath, subject: &str) -> DocumentKey {
    reservation_key(realm, SUBJECT_PREFIX, subject)
}

/// Returns the key of the document that a user writes to get a name in another way than as its first holder.
pub fn name_reservation(realm: &RealmPath, name: &str) -> DocumentKey {
    reservation_key(realm, &format!("{SUBJECT_PREFIX}name/"), name)
}

/// Returns the key of the document that records who has given up a name that is not in their id.
pub fn former_name_key(realm: &RealmPath, name: &str) -> DocumentKey {
    reservation_key(realm, &format!("{DELETED_USER_PREFIX}name/"), name)
}
