//! Groups within groups (ADR 61). The members of a subgroup count as members of the groups above it in access rules,
//! policies and claims. Privileges and ownership need a direct membership, so nesting never gives administrative rights.

use super::ids::{EVERYBODY, group_id, referenced};
use crate::records::identities::GroupNestingGuard;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write, documents::StoredDocuments};
use std::{collections::BTreeSet, sync::Arc};

/// Maximum number of groups in a chain, each of which contains the next.
pub const MAX_DEPTH: usize = 10;

/// Maximum number of subgroups of a group.
pub const MAX_SUBGROUPS: usize = 1000;

/// Reason why a group cannot have a subgroup.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NestingError {
    /// It does not exist.
    #[error("Identity {0} of type group not found.")]
    Unknown(Arc<str>),
    /// It is the group itself, or contains it.
    #[error("The group {0} cannot be a subgroup, because the group would then contain itself.")]
    Cycle(Arc<str>),
    /// A chain would be too long.
    #[error("Groups cannot be nested more than {MAX_DEPTH} deep.")]
    TooDeep,
    /// There would be too many.
    #[error("A group cannot have more than {MAX_SUBGROUPS} subgroups.")]
    TooMany,
}

type Ids = BTreeSet<Arc<str>>;

/// Returns the groups that contain one of these directly.
pub fn parents(documents: &StoredDocuments, realm: &RealmPath, groups: &Ids) -> Ids {
    let referrers = groups.iter().flat_map(|id| documents.referrers(&DocumentKey::new(realm, Kind::Group, id)));
    referrers.filter(|by| by.kind == Kind::Group && by.realm == *realm).map(|by| by.id).collect()
}

/// Returns these groups and all that contain them, sorted.
pub fn with_ancestors(documents: &StoredDocuments, realm: &RealmPath, direct: &[Arc<str>]) -> Arc<[Arc<str>]> {
    let mut all: Ids = direct.iter().cloned().collect();
    let mut level = all.clone();
    while !level.is_empty() {
        level = parents(documents, realm, &level).into_iter().filter(|id| all.insert(id.clone())).collect();
    }
    all.into_iter().collect()
}

/// Checks a change of a group's subgroups from `former` to `next`. Returns the write that must accompany it, if it adds
/// any: of two concurrent changes, which could form a cycle together, only one succeeds. Blocks on the disk.
///
/// # Errors
/// See [`NestingError`].
pub fn check(
    documents: &StoredDocuments,
    group: &DocumentKey,
    former: &[Arc<str>],
    next: &[Arc<str>],
) -> Result<Option<Write>, NestingError> {
    if next.len() > MAX_SUBGROUPS {
        return Err(NestingError::TooMany);
    }
    let (realm, added) = (&group.realm, next.iter().filter(|id| !former.contains(id)).cloned().collect::<Ids>());
    if added.is_empty() {
        return Ok(None);
    }
    let (mut level, mut depth) = (Ids::from([group.id.clone()]), 0);
    while !level.is_empty() && depth <= MAX_DEPTH {
        if let Some(id) = level.intersection(&added).next() {
            return Err(NestingError::Cycle(id.clone()));
        }
        (level, depth) = (parents(documents, realm, &level), depth + 1);
    }
    let mut level = added;
    while !level.is_empty() && depth <= MAX_DEPTH {
        let mut below = Ids::new();
        for id in level {
            let is_group = *id != *EVERYBODY && *group_id(&id) == *id;
            let document = documents.get(&DocumentKey::new(realm, Kind::Group, &id)).filter(|_| is_group);
            below.extend(referenced(&document.ok_or(NestingError::Unknown(id))?, Kind::Group));
        }
        (level, depth) = (below, depth + 1);
    }
    if depth > MAX_DEPTH {
        return Err(NestingError::TooDeep);
    }
    let key = GroupNestingGuard::key(realm);
    let when = documents.get(&key).map_or(Precondition::Absent, |guard| Precondition::Revision(guard.revision));
    Ok(Some(key.put(when, &GroupNestingGuard {})))
}
