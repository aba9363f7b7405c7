//! The sources of a group's memberships, in the form of an export. An import restores them for a new group or member.
//! Otherwise, it changes only what administrators have given.

use super::{
    declared,
    sources::{MemberSources, Members},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// Member of a group in this form with the [`Listed`] users.
pub const MEMBER_SOURCES: &str = "memberSources";

/// Member of a group in this form with the [`Listed`] subgroups.
pub const SUBGROUP_SOURCES: &str = "subgroupSources";

/// Member of a group in this form with the attributes that SCIM has sent.
pub const SCIM_ATTRIBUTES: &str = "scim";

/// The names of a group's members for each kind of source. A member who is in no list is the administrators' alone.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub struct Listed {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    administrator: Vec<Arc<str>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    import: Vec<Arc<str>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    scim: Vec<Arc<str>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    upstream: Vec<Arc<str>>,
}

impl Listed {
    fn lists(&mut self) -> [(MemberSources, &mut Vec<Arc<str>>); 4] {
        [
            (MemberSources::IMPORT, &mut self.import),
            (MemberSources::ADMINISTRATOR, &mut self.administrator),
            (MemberSources::SCIM, &mut self.scim),
            (MemberSources::UPSTREAM, &mut self.upstream),
        ]
    }

    /// Lists members. A source that was not recorded counts as an import.
    pub fn of(members: impl IntoIterator<Item = (Arc<str>, MemberSources)>) -> Self {
        let mut listed = Self::default();

        for (name, sources) in members.into_iter().filter(|(_, sources)| *sources != MemberSources::ADMINISTRATOR) {
            let sources = if sources == MemberSources::UNKNOWN { MemberSources::IMPORT } else { sources };

            for (_, list) in listed.lists().into_iter().filter(|(kind, _)| sources.includes(*kind)) {
                list.push(name.clone());
            }
        }
        listed
    }

    /// Returns the sources of each listed member, by the `key` of its name. A name without a key is left out.
    pub fn by(mut self, key: impl Fn(&str) -> Option<Arc<str>>) -> Members {
        let mut all = Members::new();

        for (kind, names) in self.lists() {
            for key in names.iter().filter_map(|name| key(name)) {
                all.entry(key).and_modify(|sources| *sources = sources.with(kind)).or_insert(kind);
            }
        }
        all
    }
}

/// What a file says about one membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Statement {
    /// It does not have the member.
    Absent,
    /// It has the member, but no sources. It is the export of an earlier release, or of another product.
    WithoutSources,
    /// It has the member with these sources.
    With(MemberSources),
}

impl Statement {
    /// Returns the statement about one of the file's members. `listed` is `None` if the file has no sources.
    fn about(member: &str, listed: Option<&Members>) -> Self {
        listed.map_or(Self::WithoutSources, |listed| {
            Self::With(listed.get(member).copied().unwrap_or(MemberSources::ADMINISTRATOR))
        })
    }

    /// Returns the sources of a new membership; `None` if there is none.
    const fn when_new(self) -> Option<MemberSources> {
        match self {
            Self::Absent => None,
            Self::WithoutSources => Some(MemberSources::IMPORT),
            Self::With(sources) => Some(sources),
        }
    }

    /// Returns the sources of any other membership, which has the `present` ones.
    fn when_known(self, present: Option<MemberSources>) -> Option<MemberSources> {
        const ADMINISTRATOR: MemberSources = MemberSources::ADMINISTRATOR;

        match self {
            Self::WithoutSources => present,
            Self::With(stated) if stated.includes(ADMINISTRATOR) => {
                Some(present.map_or(ADMINISTRATOR, |present| present.with(ADMINISTRATOR)))
            }
            Self::With(_) if !present?.includes(ADMINISTRATOR) => present,
            Self::With(_) | Self::Absent => declared::foreign(present?),
        }
    }
}

/// Returns the sources of each membership after a file has `named` these members. A membership `is_new` if no other
/// system can have ended it since the export.
pub fn merged(
    present: &Members,
    named: &[Arc<str>],
    listed: Option<&Members>,
    is_new: &dyn Fn(&Arc<str>) -> bool,
) -> Members {
    let mut statements: BTreeMap<&Arc<str>, Statement> = present.keys().map(|id| (id, Statement::Absent)).collect();
    statements.extend(named.iter().map(|id| (id, Statement::about(id, listed))));

    let after = |(id, statement): (&Arc<str>, Statement)| {
        let sources = match present.get(id) {
            None if is_new(id) => statement.when_new(),
            present => statement.when_known(present.copied()),
        };
        Some((id.clone(), sources?))
    };
    statements.into_iter().filter_map(after).collect()
}
