//! The time at which a realm was created. It separates the realm's audit events from those of a deleted realm with its path.

use super::views::Views;
use crate::{
    clock,
    records::{Unreadable, realms::RealmCreation},
};
use quorate_raft::{Precondition, RealmPath, Write};

/// Returns the write for the log entry that creates a realm.
pub fn record(realm: &RealmPath) -> Write {
    RealmCreation::key(realm).put(Precondition::Any, &RealmCreation { at: clock::now().0 })
}

/// Returns the time in milliseconds since 1970; `None` for the top-level realm, and for those created before release 0.5.
pub fn time(views: &Views, realm: &RealmPath) -> Result<Option<u64>, Unreadable> {
    Ok(views.cached(&RealmCreation::key(realm))?.map(|creation| creation.at))
}
