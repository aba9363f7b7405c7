//! Memberships that an identity provider or a directory has neither confirmed nor ended (ADR 68). They grant nothing, and still restrict.
//!
//! From format level 7 on, a user's document has the facts from which they follow, until the source's next complete
//! response. It also has the result for the present mappings, so that a decision reads no provider.

use crate::{members::UNKNOWN_GROUPS, sources::Source, user_profile::Document};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Member of a stored user with its [`UnknownGroups`].
pub const MEMBER: &str = UNKNOWN_GROUPS.name;

/// The values of a provider's claim for groups. The default stands for a claim that could never be read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reported {
    /// Name of the claim.
    pub claim: String,
    /// Its values.
    pub values: BTreeSet<String>,
}

/// A user's record for one provider or directory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OfSource {
    /// What the provider has last reported; `None` while that is still confirmed, and for a directory.
    pub unconfirmed: Option<Reported>,
    /// Ids of the groups from which an administrator or the provider's SCIM client has removed the user since.
    pub ended: BTreeSet<String>,
    /// Ids of the groups that the user may be in.
    pub groups: BTreeSet<String>,
}

impl OfSource {
    /// Records that the user is not in a group, whatever the provider has reported.
    pub fn end(&mut self, group: &str) {
        self.groups.remove(group);
        self.ended.insert(group.to_owned());
    }
}

/// A user's records, by their sources.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct UnknownGroups(pub BTreeMap<Source, OfSource>);

impl UnknownGroups {
    /// Reads those of a user.
    pub fn of(user: &impl Document) -> Self {
        UNKNOWN_GROUPS.read_or_default(user)
    }

    /// Changes those of a user, and returns whether they differ.
    pub fn edit(user: &mut Map<String, Value>, change: impl FnOnce(&mut Self)) -> bool {
        let former = Self::of(&*user);
        let mut next = former.clone();
        change(&mut next);

        if next.0.is_empty() {
            user.remove(MEMBER);
        } else {
            user.insert(MEMBER.to_owned(), json!(next));
        }
        next != former
    }

    /// Returns the ids of the groups that the user may be in, sorted.
    pub fn ids(&self) -> Arc<[Arc<str>]> {
        let all: BTreeSet<&str> = self.0.values().flat_map(|record| &record.groups).map(String::as_str).collect();

        all.into_iter().map(Arc::from).collect()
    }
}
