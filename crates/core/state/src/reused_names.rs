//! Names that more than one user or group has had. A file outlives the people in it, so its next apply would give a
//! leaver's access to a namesake (G17).
//!
//! The functions here block on the disk.

use super::{
    principal::{holder, pinned},
    references::has_had_other_holder,
    restores::is_registered_after_restore,
    views::Views,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};

/// A name that may mean an earlier holder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReusedName {
    /// The name as it was written.
    pub name: String,
    /// Its present holder.
    pub holder: DocumentKey,
    /// Whether the holder has registered after a restore, so that earlier holders may be unknown.
    pub follows_restore: bool,
}

impl ReusedName {
    /// Returns `name` if it has a holder, and another identity may have had it.
    pub fn find(views: &Views, realm: &RealmPath, kind: Kind, name: &str) -> Option<Self> {
        let holder = holder(views, realm, kind, name)?;

        has_had_other_holder(views, name, &holder).then(|| {
            let follows_restore = is_registered_after_restore(views, &holder);

            Self { name: name.to_owned(), holder, follows_restore }
        })
    }

    /// Returns the text that means only the present holder.
    pub fn pinned(&self) -> String {
        pinned(&self.holder.id)
    }
}
