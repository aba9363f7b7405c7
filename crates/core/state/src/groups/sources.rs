//! The sources of each membership (ADR 68).
//!
//! A document of a group has one digit of base 32 for each of its members, in the order of their ids. Nodes of release
//! 0.4 would keep those digits when they change the members, so sources are recorded from format level 6 on. Those of 0.5
//! read only hexadecimal digits, so an import is recorded as an administrator below level 7.

use super::{UPSTREAM, group_id, members};
use crate::{
    sources::Source,
    views::{Object, Views},
};
use quorate_raft::{Document, DocumentKey, FormatLevel, Kind, documents::StoredDocuments};
use serde::Deserialize;
use serde_json::Value;
use std::{collections::BTreeMap, sync::Arc};

/// Member of a stored group or segment with the sources of its users.
pub const MEMBER_SOURCES: &str = "_memberSources";

/// Member of a stored group with the sources of its subgroups, by their ids.
pub const SUBGROUP_SOURCES: &str = "_subgroupSources";

/// Base of the digits.
const RADIX: u32 = 32;

/// Ids of users or subgroups, each with its sources.
pub type Members = BTreeMap<Arc<str>, MemberSources>;

/// The kinds of sources that give one membership; at least one. A user's [`UPSTREAM`] names the providers and directories.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemberSources(u8);

impl MemberSources {
    /// An administrator, also by a file.
    pub const ADMINISTRATOR: Self = Self(1);
    /// A SCIM client.
    pub const SCIM: Self = Self(2);
    /// An identity provider or a directory.
    pub const UPSTREAM: Self = Self(4);
    /// The membership is older than the record of sources.
    pub const UNKNOWN: Self = Self(8);
    /// An import, until another source says anything about the membership. So it is never one of several.
    pub const IMPORT: Self = Self(16);

    const fn kind_of(source: &Source) -> Self {
        match source {
            Source::Scim(_) => Self::SCIM,
            Source::Provider(_) | Source::Directory(_) => Self::UPSTREAM,
            Source::Unknown => Self::UNKNOWN,
            Source::Import => Self::IMPORT,
            Source::Administrator | Source::User | Source::Lockout => Self::ADMINISTRATOR,
        }
    }

    /// Returns what is recorded of a source at the cluster's format level.
    pub fn recorded(views: &Views, source: &Source) -> Self {
        Self::at_level(views.format_level(), source)
    }

    pub(super) fn at_level(level: FormatLevel, source: &Source) -> Self {
        match source {
            _ if level < FormatLevel::L6 => Self::UNKNOWN,
            Source::Import if level < FormatLevel::L7 => Self::ADMINISTRATOR,
            _ => Self::kind_of(source),
        }
    }

    /// Whether one of `kinds` gives the membership.
    pub const fn includes(self, kinds: Self) -> bool {
        self.0 & kinds.0 != 0
    }

    /// Whether a source of this kind gives the membership.
    pub const fn has(self, source: &Source) -> bool {
        self.includes(Self::kind_of(source))
    }

    /// Returns the sources after one more has given the membership. An unknown source was an administrator or SCIM, so
    /// either replaces it. Any source replaces an import.
    #[must_use]
    pub const fn with(self, added: Self) -> Self {
        match added {
            Self::UNKNOWN | Self::IMPORT => self,
            _ if self.includes(Self::IMPORT) => added,
            Self::UPSTREAM => Self(self.0 | added.0),
            _ => Self((self.0 & !Self::UNKNOWN.0) | added.0),
        }
    }

    /// Returns the sources after `source` has withdrawn the membership; `None` if it ends. An administrator ends any, and
    /// any source ends an imported one.
    pub fn without(self, source: &Source) -> Option<Self> {
        match source {
            _ if self == Self::IMPORT => None,
            Source::Scim(_) => self.without_scim(),
            Source::Import => self.except(Self::ADMINISTRATOR.0 | Self::UNKNOWN.0),
            Source::Provider(_) | Source::Directory(_) if self != Self::UNKNOWN => self.except(Self::UPSTREAM.0),
            _ => None,
        }
    }

    /// Returns the sources that are no provider or directory; `None` if there are none.
    pub fn without_upstream(self) -> Option<Self> {
        self.except(Self::UPSTREAM.0)
    }

    pub(super) fn without_scim(self) -> Option<Self> {
        self.except(Self::SCIM.0 | Self::UNKNOWN.0 | Self::IMPORT.0)
    }

    fn except(self, bits: u8) -> Option<Self> {
        Some(Self(self.0 & !bits)).filter(|rest| rest.0 != 0)
    }

    fn digit(self) -> char {
        char::from_digit(self.0.into(), RADIX).unwrap_or('8')
    }

    fn of_digit(digit: char) -> Self {
        let bits = digit.to_digit(RADIX).and_then(|bits| u8::try_from(bits).ok());
        bits.filter(|bits| *bits != 0).map_or(Self::UNKNOWN, Self)
    }

    /// Replaces an unknown source by an upstream one if the user's document says that one has given the group.
    pub(super) fn resolved(self, documents: &StoredDocuments, user: &DocumentKey, group: &str) -> Self {
        let is_upstream = || {
            let body = documents.get(user).and_then(|user| serde_json::from_slice::<Object>(&user.body).ok());
            body.is_some_and(|body| !upstream_sources(&body, group).is_empty())
        };

        if self == Self::UNKNOWN && is_upstream() { Self::UPSTREAM } else { self }
    }
}

/// Returns the providers and directories that have given a group, according to a user's document.
pub fn upstream_sources<'u>(user: &'u Object, group: &str) -> Vec<&'u str> {
    let record = user.get(UPSTREAM).and_then(Value::as_object).into_iter().flatten();
    let has_group = |ids: &Value| ids.as_array().is_some_and(|ids| ids.iter().any(|id| id.as_str() == Some(group)));

    record.filter(|(_, ids)| has_group(ids)).map(|(source, _)| source.as_str()).collect()
}

/// Returns the users in one document of a group.
pub fn of_document(document: &Document) -> Members {
    #[derive(Default, Deserialize)]
    #[serde(default)]
    struct Fields {
        #[serde(rename = "_memberSources")]
        digits: String,
    }

    let Fields { digits } = serde_json::from_slice(&document.body).unwrap_or_default();
    paired(members(document), &digits)
}

/// Pairs sorted ids with the digits of their sources.
fn paired(ids: Vec<Arc<str>>, digits: &str) -> Members {
    let digits = if digits.len() == ids.len() { digits } else { "" };
    let sources = digits.chars().map(MemberSources::of_digit).chain(std::iter::repeat(MemberSources::UNKNOWN));

    ids.into_iter().zip(sources).collect()
}

/// Records the sources of a document's users in its body.
pub(super) fn record_members(body: &mut Object, members: &Members) {
    body.remove(MEMBER_SOURCES);

    if members.values().any(|sources| *sources != MemberSources::UNKNOWN) {
        let digits: String = members.values().map(|sources| sources.digit()).collect();
        body.insert(MEMBER_SOURCES.into(), digits.into());
    }
}

/// Returns the sources of a subgroup in a group's body.
pub(super) fn of_subgroup(body: &Object, id: &str) -> MemberSources {
    let digit = body.get(SUBGROUP_SOURCES).and_then(|record| record.get(id)?.as_str()?.chars().next());
    digit.map_or(MemberSources::UNKNOWN, MemberSources::of_digit)
}

/// Records the sources of a group's subgroups in its body.
pub(super) fn record_subgroups(body: &mut Object, subgroups: &Members) {
    let known = subgroups.iter().filter(|(_, sources)| **sources != MemberSources::UNKNOWN);
    let record: Object = known.map(|(id, sources)| (id.to_string(), sources.digit().to_string().into())).collect();

    body.remove(SUBGROUP_SOURCES);
    if !record.is_empty() {
        body.insert(SUBGROUP_SOURCES.into(), record.into());
    }
}

/// Returns the key of the group's document that has a user. Blocks on the disk.
pub(super) fn document_with(documents: &StoredDocuments, user: &DocumentKey, group: &str) -> Option<DocumentKey> {
    let is_of_group = |by: &DocumentKey| by.kind == Kind::Group && by.realm == user.realm && group_id(&by.id) == group;
    documents.referrers(user).into_iter().find(is_of_group)
}

/// Returns the sources of a user's direct membership; `None` if the user is not a member. Blocks on the disk.
pub fn of_member(documents: &StoredDocuments, user: &DocumentKey, group: &str) -> Option<MemberSources> {
    let document = documents.get(&document_with(documents, user, group)?)?;
    let recorded = *of_document(&document).get(&user.id)?;

    Some(recorded.resolved(documents, user, group))
}

/// Returns the sources of all direct memberships of a user, by the id of the group. Blocks on the disk.
pub fn of_user(documents: &StoredDocuments, user: &DocumentKey) -> BTreeMap<Arc<str>, MemberSources> {
    let referrers = documents.referrers(user).into_iter().filter(|by| by.kind == Kind::Group && by.realm == user.realm);
    let membership = |by: DocumentKey| {
        let group = group_id(&by.id);
        let recorded = *of_document(&documents.get(&by)?).get(&user.id)?;
        Some((Arc::from(group), recorded.resolved(documents, user, group)))
    };

    referrers.filter_map(membership).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_withdraws_only_its_own() {
        let scim = Source::Scim("entra".into());
        let provider = Source::Provider("okta".into());
        let both = MemberSources::UPSTREAM.with(MemberSources::SCIM);

        assert_eq!(both.without(&scim), Some(MemberSources::UPSTREAM));
        assert_eq!(both.without(&provider), Some(MemberSources::SCIM));
        assert_eq!(both.without(&Source::Import), Some(both));
        assert_eq!(both.without(&Source::Administrator), None);
    }

    #[test]
    fn an_older_membership_outlives_a_provider_that_gave_it_later() {
        let provider = Source::Provider("okta".into());
        let both = MemberSources::UNKNOWN.with(MemberSources::UPSTREAM);

        assert_eq!(both.without(&provider), Some(MemberSources::UNKNOWN));
        assert_eq!(MemberSources::UNKNOWN.without(&provider), None);
        assert_eq!(MemberSources::UNKNOWN.without(&Source::Scim("entra".into())), None);
    }

    #[test]
    fn an_import_is_recorded_from_level_7_on() {
        let digit_at = |level| MemberSources::at_level(level, &Source::Import).digit();

        assert_eq!([FormatLevel::L5, FormatLevel::L6, FormatLevel::L7].map(digit_at), ['8', '1', 'g']);
        assert_eq!(MemberSources::of_digit('g'), MemberSources::IMPORT);
    }

    #[test]
    fn digits_that_do_not_fit_the_members_are_ignored() {
        let ids = || vec![Arc::from("ann"), Arc::from("bob")];

        assert_eq!(
            Vec::from_iter(paired(ids(), "12").into_values()),
            [MemberSources::ADMINISTRATOR, MemberSources::SCIM]
        );
        assert_eq!(Vec::from_iter(paired(ids(), "1").into_values()), [MemberSources::UNKNOWN; 2]);
    }
}
