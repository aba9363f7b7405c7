//! No write replaces a member that cannot be read.

use super::{OF_POLICIES, OF_USERS, owned::OF_OWNED};
use crate::{
    unreadable::Unreadable,
    views::{Object, Views},
};
use quorate_raft::{Kind, Write, documents::Change};

/// Checks that a write leaves each unreadable member as it is. Its writer has taken it for empty.
///
/// # Errors
/// If it does not. The document can still be deleted.
pub fn check_kept(views: &Views, write: &Write) -> Result<(), Unreadable> {
    let declared = match write.key.kind {
        Kind::User => OF_USERS,
        Kind::Api | Kind::OAuth2Client => OF_OWNED,
        Kind::Policy => OF_POLICIES,
        _ => return Ok(()),
    };
    let Change::Put { body, .. } = &write.change else { return Ok(()) };
    let Some(stored) = views.entry(&write.key) else { return Ok(()) };

    stored.glance(|stored| {
        for member in declared.iter().filter(|member| !member.is_readable_in(stored)) {
            let next: Object = serde_json::from_slice(body).unwrap_or_default();

            if next.get(member.name) != stored.get(member.name) {
                return Err(Unreadable::logged(&write.key));
            }
        }
        Ok(())
    })
}
