//! Names and privileges of all groups, and the index from a name to its group.

use super::forkable::ForkableMap;
use crate::{groups::summary::GroupSummary, principal::syntax::user_id, privileges::Privileges};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use std::{collections::BTreeSet, sync::Arc};

/// The view. Only the actor of the documents changes it.
#[derive(Default)]
pub(crate) struct GroupView {
    summaries: ForkableMap<DocumentKey, GroupSummary>,
    /// Ids of the groups that claim a name other than their id. The id of the key is that name in normal form.
    /// Two groups claim one name only while a change is being published.
    claims: ForkableMap<DocumentKey, BTreeSet<Arc<str>>>,
}

fn name_key(realm: &RealmPath, name: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Group, &user_id(name))
}

/// Returns the key under which a group is in [`GroupView::claims`].
fn claim_of(group: &DocumentKey, summary: &GroupSummary) -> Option<DocumentKey> {
    (!summary.is_named_by_id).then(|| name_key(&group.realm, &summary.name))
}

impl GroupView {
    pub(super) fn fork(&self) -> Self {
        Self { summaries: self.summaries.fork(), claims: self.claims.fork() }
    }

    /// Returns a group.
    pub(super) fn get(&self, key: &DocumentKey) -> Option<GroupSummary> {
        self.summaries.get(key)
    }

    /// Returns the id of the group that has a name.
    pub(super) fn with_name(&self, realm: &RealmPath, name: &str) -> Option<Arc<str>> {
        let name = name_key(realm, name);
        if self.summaries.with(&name, |group| group.is_named_by_id) == Some(true) {
            return Some(name.id);
        }
        self.claims.with(&name, |ids| ids.first().cloned())?
    }

    /// Returns the names of a realm's groups for which SCIM has another name.
    pub(super) fn with_other_display_name(&self, realm: &RealmPath) -> BTreeSet<Arc<str>> {
        let summaries = self.summaries.snapshot();
        let found = summaries.iter().filter(|(key, group)| group.has_other_display_name && key.realm == *realm);

        found.map(|(_, group)| group.name.clone()).collect()
    }

    /// Returns the keys of all groups.
    pub fn keys(&self) -> Vec<DocumentKey> {
        self.summaries.snapshot().keys().cloned().collect()
    }

    /// Whether a realm has a group whose name is not its id.
    pub(super) fn has_renamed(&self, realm: &RealmPath) -> bool {
        self.claims.snapshot().keys().any(|name| name.realm == *realm)
    }

    /// Publishes changed groups (`None` for a deleted one) around `publish_members`.
    ///
    /// In between, a group has only the privileges of both versions, so that no former member gets a new one, and no new
    /// member a former one. It also claims both names, so that neither appears to be free.
    pub fn publish(
        &self,
        groups: std::collections::HashMap<DocumentKey, Option<GroupSummary>>,
        publish_members: impl FnOnce(),
    ) {
        for (key, next) in &groups {
            let privileges = next.as_ref().map_or(Privileges::NONE, |next| next.privileges);
            if let Some(former) = self.summaries.get(key) {
                let privileges = privileges.without(privileges.without(former.privileges));
                self.summaries.set(key.clone(), Some(GroupSummary { privileges, ..former }));
            }

            if let Some(name) = next.as_ref().and_then(|next| claim_of(key, next)) {
                self.set_claim(name, &key.id, true);
            }
        }

        publish_members();

        for (key, next) in groups {
            let claim = next.as_ref().and_then(|next| claim_of(&key, next));
            let former = self.summaries.set(key.clone(), next);

            let former_claim = former.and_then(|former| claim_of(&key, &former));
            if let Some(name) = former_claim.filter(|name| Some(name) != claim.as_ref()) {
                self.set_claim(name, &key.id, false);
            }
        }
    }

    fn set_claim(&self, name: DocumentKey, group: &Arc<str>, is_claimed: bool) {
        let mut ids = self.claims.get(&name).unwrap_or_default();

        if is_claimed {
            ids.insert(group.clone());
        } else {
            ids.remove(group);
        }

        self.claims.set(name, Some(ids).filter(|ids| !ids.is_empty()));
    }
}
