//! Keeps each name with one group (ADR 67).
//!
//! Two creations under one name conflict, because both get the same id. A rename requires that this id is still unused.
//! It also writes a guard document of the realm, whose revision is a condition of every creation and rename.

use super::{CREATED, EVERYBODY, timestamp};
use crate::{
    principal::{NewName, PrincipalId, user_id},
    records::{Record, identities::GroupNamesGuard},
    references,
    views::{Object, Views},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, RealmPath, Write, documents::Change};
use serde_json::Value;

/// Member of a renamed group with its present name.
const RENAMED: &str = "_name";

/// Another group has the name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Another group has this name")]
pub struct NameTaken;

/// Returns the condition that no group of the realm is renamed from now on. Call it before looking up a name.
fn no_rename(views: &Views, realm: &RealmPath) -> Write {
    let key = GroupNamesGuard::key(realm);
    let when = views.entry(&key).map_or(Precondition::Absent, |guard| Precondition::Revision(guard.document.revision));

    key.require(when)
}

/// Whether a group has this name.
pub fn is_taken(views: &Views, realm: &RealmPath, name: &str) -> bool {
    user_id(name) == EVERYBODY || views.group_with_name(realm, name).is_some()
}

/// A group that is about to be created.
#[derive(Clone, Debug)]
pub struct NewGroup {
    /// Key of its own document, which must be written with [`Precondition::Absent`].
    pub key: DocumentKey,
    /// Body of that document.
    pub body: Object,
    /// Conditions for the same log entry. If one fails, plan again.
    pub conditions: Vec<Write>,
}

impl NewGroup {
    /// Chooses an identity that no group has had. Blocks on the disk.
    ///
    /// # Errors
    /// [`NameTaken`].
    pub fn plan(views: &Views, realm: &RealmPath, name: NewName<'_>) -> Result<Self, NameTaken> {
        // In this order: a group that gets the name after the check below fails one of the conditions.
        let guard = no_rename(views, realm);
        let id = PrincipalId::next(views, realm, Kind::Group, name);
        if is_taken(views, realm, name.as_str()) {
            return Err(NameTaken);
        }

        let mut conditions = id.conditions();
        conditions.push(guard);

        Ok(Self { key: id.key().clone(), body: new_body(name), conditions })
    }

    /// Like [`plan`](Self::plan), for an exported group that keeps its `id` if no group has had that.
    ///
    /// # Errors
    /// [`NameTaken`].
    pub fn plan_as(views: &Views, realm: &RealmPath, name: NewName<'_>, id: &str) -> Result<Self, NameTaken> {
        let next = Self::plan(views, realm, name)?;
        let chosen = PrincipalId::chosen(views, realm, Kind::Group, name, id, false);
        let Some(chosen) = chosen.filter(|chosen| *chosen.key() != next.key) else { return Ok(next) };

        // It gets its name as by a rename.
        let guarded = |write: Write| if GroupNamesGuard::is_at(&write.key) { as_rename(&write) } else { write };
        let mut conditions: Vec<Write> = next.conditions.into_iter().map(guarded).collect();
        conditions.push(Write { key: next.key, when: Precondition::Absent, change: Change::Keep });
        conditions.extend(chosen.conditions());

        let mut body = next.body;
        body.insert(RENAMED.to_owned(), name.as_str().into());
        Ok(Self { key: chosen.key().clone(), body, conditions })
    }
}

fn new_body(name: NewName<'_>) -> Object {
    Object::from_iter([
        ("username".to_owned(), Value::from(name.as_str())),
        ("cn".to_owned(), Value::from([name.as_str()])),
        (CREATED.to_owned(), Value::from(timestamp())),
    ])
}

/// Turns the condition of [`no_rename`] into a write of the guard.
fn as_rename(condition: &Write) -> Write {
    GroupNamesGuard::key(&condition.key.realm).put(condition.when, &GroupNamesGuard {})
}

/// Gives a group another name in its `body`, and returns the writes that must accompany that. If one is rejected, call it again. Blocks on the disk.
///
/// # Errors
/// [`NameTaken`].
pub fn rename(
    views: &Views,
    group: &DocumentKey,
    body: &mut Object,
    name: NewName<'_>,
) -> Result<Vec<Write>, NameTaken> {
    // Nodes of release 0.4 do not follow renames, and all nodes must issue the same claims.
    if views.format_level() < FormatLevel::L6 {
        return Ok(Vec::new());
    }

    let realm = &group.realm;
    let guard = no_rename(views, realm);
    let next_holder = PrincipalId::next(views, realm, Kind::Group, name);

    let is_own = views.group_with_name(realm, name.as_str()).is_some_and(|holder| holder == group.id);
    if is_taken(views, realm, name.as_str()) && !is_own {
        return Err(NameTaken);
    }

    body.insert(RENAMED.to_owned(), name.as_str().into());

    let not_created = Write { key: next_holder.key().clone(), when: Precondition::Absent, change: Change::Keep };

    let mut writes = vec![as_rename(&guard), not_created];
    writes.extend(next_holder.conditions());
    writes.extend((!is_own).then(|| references::take_pending(group, next_holder.key())));
    Ok(writes)
}
