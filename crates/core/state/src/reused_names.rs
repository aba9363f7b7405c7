//! Names that more than one user or group has had. A file outlives the people in it, so its next apply would give a
//! leaver's access to a namesake (G17).
//!
//! The functions here block on the disk.

use super::{
    principal::{holder, pinned},
    references::has_had_other_holder,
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
}

impl ReusedName {
    /// Returns `name` if it has a holder, and another identity has had it.
    pub fn find(views: &Views, realm: &RealmPath, kind: Kind, name: &str) -> Option<Self> {
        let holder = holder(views, realm, kind, name)?;

        has_had_other_holder(views, name, &holder).then(|| Self { name: name.to_owned(), holder })
    }

    /// Returns the text that means only the present holder.
    pub fn pinned(&self) -> String {
        pinned(&self.holder.id)
    }
}
