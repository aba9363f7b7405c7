//! User names that are email addresses. Where users sign in by `mail`, such a name competes with the address.

use super::{normalized, stored_user};
use crate::{
    app::{user_change::UserChange, user_names},
    state::{
        login_names,
        principal::PRESENT_NAME,
        user_profile::{MAIL, STATUS, Status},
        views::{Object, Views},
    },
};
use quorate_raft::{DocumentKey, RealmPath, documents::StoredDocuments};
use serde_json::Value;
use std::sync::Arc;

/// Whether the users of a realm can sign in with their addresses.
pub(super) fn signs_in_by_mail(views: &Views, realm: &RealmPath) -> bool {
    login_names::attributes(views, realm).iter().any(|attribute| attribute == MAIL.name)
}

/// Returns a user's normalized name, if it can be an address. After a rename by SCIM, only the new name counts.
fn current(id: &str, user: &Value) -> Option<String> {
    let name = user[PRESENT_NAME].as_str().unwrap_or(id);
    (!user.is_null() && name.contains('@')).then(|| normalized(name))
}

/// Returns the id of another user whose name is a normalized address. Blocks on the disk.
pub(super) fn namesake(documents: &StoredDocuments, user: &DocumentKey, address: &str) -> Option<Arc<str>> {
    let has_name = |id: &str| current(id, &stored_user(documents, &user.realm, id)).as_deref() == Some(address);
    let mut candidates = documents.users_with(&user.realm, PRESENT_NAME, address).chain([Arc::from(address)]);

    candidates.find(|id| *id != user.id && has_name(id))
}

/// The change of a name that is an address before or after it.
#[derive(Clone)]
pub(super) struct NameChange {
    pub former: Option<String>,
    pub new: Option<String>,
    /// Whether the write leaves an existing user inactive. Such a write must not fail.
    pub is_deactivation: bool,
    former_members: Object,
}

impl NameChange {
    pub fn of(change: &UserChange) -> Option<Self> {
        let before = change.before();
        let former = current(&change.user.id, before);
        let new = current(&change.user.id, &change.after);

        (former != new).then(|| Self {
            former,
            new,
            is_deactivation: !before.is_null() && STATUS.get(&change.after) == Status::Inactive,
            former_members: user_names::members(before),
        })
    }

    /// Gives the proposed document of the user its former login name back.
    pub fn undo(&self, user: &mut Object) {
        user_names::restore(user, &self.former_members);
    }
}
