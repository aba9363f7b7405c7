//! The APIs and clients of a realm that have owners.

use super::Ownable;
use crate::deletions::UnfinishedDeletions;
use quorate_app::{
    app::AppState,
    state::{owners, views::Entry},
};
use quorate_policy::api::Owner;
use quorate_raft::{DocumentKey, RealmPath};
use std::sync::Arc;

/// An API or a client that has owners.
pub(super) struct Owned {
    pub kind: Ownable,
    pub id: Arc<str>,
    pub entry: Arc<Entry>,
    pub owners: Vec<Owner>,
}

impl Owned {
    pub fn all(app: &AppState, realm: &RealmPath) -> Vec<Self> {
        let deletions = UnfinishedDeletions::of(app.views());
        let mut all = Vec::new();
        for kind in [Ownable::Api, Ownable::Client] {
            let rows = app.rows(realm, kind.document_kind());
            // Each owner is a reference, so most clients are ruled out without being parsed.
            for row in rows.iter().filter(|row| !row.entry.document.references.is_empty()) {
                let entry = deletions.apply(&row.entry);
                let owners = owners::of(&entry);
                if !owners.is_empty() {
                    all.push(Self { kind, id: row.id.clone(), entry, owners });
                }
            }
        }
        all
    }

    /// Returns its kind and name, such as `API stock`.
    pub fn label(&self) -> String {
        format!("{} {}", self.kind.noun(), self.id)
    }

    pub fn has_owner(&self, realm: &RealmPath, key: &DocumentKey) -> bool {
        self.owners.iter().any(|owner| owners::key(realm, owner) == *key)
    }
}
