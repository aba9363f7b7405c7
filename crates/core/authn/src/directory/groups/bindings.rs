//! The groups that a directory's mappings mean (ADR 84). These rules begin at format level 7.
//!
//! A mapping is tied to the identifier of the group that first has its DN. So it follows a rename or a move, and gives
//! nothing to the members of a later group with that DN: their membership is unknown. A mapping whose group has never been readable compares DNs.

use super::{
    Memberships, memberships,
    ties::{id_of, known_ties},
};
use crate::{
    directory::{
        Source, source,
        tie::{EntryId, text_filter},
    },
    upstream_groups::GroupIds,
};
use ldap3::Scope;
use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, upstream_groups::present_ids},
    state::{
        dn::Dn,
        links::ENTRY_IDENTIFIERS,
        records::{
            Unreadable,
            authentication::{DirectoryGroup, DirectoryGroups},
        },
    },
};
use quorate_outbound::ldap::{Failure, Person, Query, Results};
use quorate_raft::{FormatLevel, Precondition, RealmPath};
use std::collections::{BTreeMap, BTreeSet};

/// Number of groups in one search. Each can match two entries, and servers return 500 or more.
const GROUPS_AT_ONCE: usize = 200;

const OBJECT_CLASS: &str = "objectClass";

/// Classes of groups that must have a member (RFC 4519 §3.5, §3.6).
const NEVER_EMPTY: [&str; 2] = ["groupOfNames", "groupOfUniqueNames"];

/// The ties of one node or module.
struct Bindings<'b> {
    app: &'b AppState,
    source: &'b Source,
    stored: Option<DirectoryGroups>,
    when: Precondition,
    /// One group for each mapped DN.
    record: DirectoryGroups,
}

fn dn_of(group: &DirectoryGroup) -> Dn {
    Dn::parse(&group.dn).unwrap_or_default()
}

/// Returns the alternatives of a filter that find a group, and the one that may have the DN in its mapping.
fn filter(mapped: &Dn, group: &DirectoryGroup) -> String {
    let by_name = mapped.leaf().map(|(attribute, value)| text_filter(attribute, value));

    id_of(group).map(|id| id.filter()).into_iter().chain(by_name).collect()
}

/// Updates a group from the `results` of a search with its [`filter`], and those of them `with_members`.
fn update(mapped: &Dn, group: &mut DirectoryGroup, results: &Results, with_members: &Results) {
    let id = id_of(group);
    let at_dn = results.entries.iter().find(|entry| Dn::parse(&entry.dn).as_ref() == Some(mapped));

    let found = match &id {
        Some(id) => results.entries.iter().find(|entry| EntryId::all_of(entry).contains(id)),
        None => at_dn,
    };
    let is_replaced = at_dn.is_some_and(|other| found.is_none_or(|entry| entry.dn != other.dn));

    let Some(entry) = found else {
        if results.gap.is_none() || is_replaced {
            *group = DirectoryGroup { is_missing: true, is_replaced, hides_members: false, ..group.clone() };
        }
        return;
    };

    let is_never_empty = |class: &String| NEVER_EMPTY.iter().any(|known| known.eq_ignore_ascii_case(class));
    let has_members = with_members.gap.is_some() || with_members.entries.iter().any(|other| other.dn == entry.dn);
    *group = DirectoryGroup {
        id: id.or_else(|| EntryId::all_of(entry).into_iter().next()).map(|id| id.to_string()),
        dn: Dn::parse(&entry.dn).unwrap_or_else(|| dn_of(group)).to_string(),
        is_missing: false,
        is_replaced,
        hides_members: !has_members && entry.values(OBJECT_CLASS).iter().any(is_never_empty),
    };
}

impl<'b> Bindings<'b> {
    fn read(app: &'b AppState, source: &'b Source) -> Result<Self, Unreadable> {
        let (stored, when) = app.views().get_for_update(&DirectoryGroups::key(&source.key))?;
        let known = known_ties(app, &source.key, stored.as_ref());

        let group = |dn: &Dn| {
            let dn = dn.to_string();
            let bound = known.groups.get(&dn).cloned();
            (dn.clone(), bound.unwrap_or(DirectoryGroup { dn, ..DirectoryGroup::default() }))
        };
        let record =
            DirectoryGroups { generation: known.generation, groups: source.mapped.values().map(group).collect() };

        Ok(Self { app, source, stored, when, record })
    }

    /// Like [`read`](Self::read); `None` if the source has nothing to tie.
    fn of(app: &'b AppState, source: &'b Source) -> Result<Option<Self>, Failure> {
        let is_needed = app.format_level() >= FormatLevel::L7 && !source.mapped.is_empty();

        is_needed
            .then(|| Self::read(app, source))
            .transpose()
            .map_err(|it| Failure::Misconfigured(it.to_string().into()))
    }

    /// Returns the source with the present DNs of its groups.
    fn source(&self) -> Source {
        let mut source = self.source.clone();
        let mut missing = BTreeSet::new();
        let mut not_found = BTreeSet::new();
        let mut hidden = BTreeSet::new();

        for (spelling, dn) in &mut source.mapped {
            let Some(group) = self.record.groups.get(&dn.to_string()) else { continue };
            let is_gone = group.is_missing && group.id.is_some();

            if is_gone || dn_of(group) != *dn {
                source.vacated.insert(spelling.clone(), dn.clone());
            }
            missing.extend(is_gone.then(|| spelling.clone()));
            not_found.extend(group.is_missing.then(|| spelling.clone()));
            hidden.extend(group.hides_members.then(|| spelling.clone()));
            *dn = dn_of(group);
        }

        source.mapped.retain(|spelling, _| !missing.contains(spelling));
        source.missing = source.mappings.apply(|spelling| missing.contains(spelling));
        source.not_found = source.mappings.apply(|spelling| not_found.contains(spelling));
        source.hidden = source.mappings.apply(|spelling| hidden.contains(spelling));
        source
    }

    /// Searches for the groups that `is_wanted` selects by the DN in their mapping and their last known one.
    async fn search(&mut self, is_wanted: impl Fn(&str, &Dn) -> bool) -> Result<(), Failure> {
        let mut by_domain: BTreeMap<Dn, Vec<(Dn, &mut DirectoryGroup)>> = BTreeMap::new();
        for (mapped, group) in self.record.groups.iter_mut().filter(|(mapped, group)| is_wanted(mapped, &dn_of(group)))
        {
            by_domain.entry(dn_of(group).domain()).or_default().push((Dn::parse(mapped).unwrap_or_default(), group));
        }

        let mut queries = Vec::new();
        for (domain, groups) in &by_domain {
            let query = |filter: String| Query {
                base: domain.to_string(),
                scope: Scope::Subtree,
                filter,
                attributes: ENTRY_IDENTIFIERS.into_iter().chain([OBJECT_CLASS]).map(str::to_owned).collect(),
            };

            for some in groups.chunks(GROUPS_AT_ONCE) {
                let any: String = some.iter().map(|(mapped, group)| filter(mapped, group)).collect();
                queries.extend([format!("(|{any})"), format!("(&(|{any})(|(member=*)(uniqueMember=*)))")].map(query));
            }
        }
        let results = self.app.directories().search(&self.source.directory, queries).await?;

        let chunks = by_domain.values_mut().flat_map(|groups| groups.chunks_mut(GROUPS_AT_ONCE));
        for (some, [results, with_members]) in chunks.zip(results.as_chunks().0) {
            some.iter_mut().for_each(|(mapped, group)| update(mapped, group, results, with_members));
        }
        Ok(())
    }

    async fn write(&self) -> Result<(), WriteError> {
        if self.stored.as_ref() == Some(&self.record) {
            return Ok(());
        }

        let write = DirectoryGroups::key(&self.source.key).put(self.when, &self.record);
        self.app.write(vec![write], &Payer::Server, Purpose::Upkeep).await.map(drop)
    }

    /// Stores the ties, and returns the [`source`](Self::source). If another write comes first, the next search stores them.
    async fn finish(self) -> Source {
        if let Err(error) = self.write().await {
            tracing::debug!(realm = %self.source.realm, source = self.source.name, %error, "the ties of groups were not stored");
        }
        self.source()
    }
}

/// Returns a source with the present DNs of all its groups.
pub(in crate::directory) async fn of_all(app: &AppState, source: &Source) -> Result<Source, Failure> {
    let Some(mut bindings) = Bindings::of(app, source)? else { return Ok(source.clone()) };

    bindings.search(|_, _| true).await?;
    Ok(bindings.finish().await)
}

/// Like [`of_all`], but writes nothing.
pub(in crate::directory) async fn tried(app: &AppState, source: &Source) -> Result<Source, Failure> {
    let Some(mut bindings) = Bindings::of(app, source)? else { return Ok(source.clone()) };

    bindings.search(|_, _| true).await?;
    Ok(bindings.source())
}

/// Returns the groups of a person, and the source with the present DNs of those that matter for it: the ones that it
/// has, and the ones that lead to its `possible` groups here.
pub(super) async fn with_memberships(
    app: &AppState,
    source: &Source,
    person: &Person,
    possible: &GroupIds,
) -> Result<(Source, Memberships), Failure> {
    let groups_in =
        async |source: &Source| memberships(app, source, &[person]).await.map(|mut all| all.pop().unwrap_or_default());
    let Some(mut bindings) = Bindings::of(app, source)? else { return Ok((source.clone(), groups_in(source).await?)) };

    let known = bindings.source();
    let own = groups_in(&known).await?;

    let has: BTreeSet<Dn> = own.groups.iter().filter_map(|group| Dn::parse(group)).collect();
    let is_possible = |spelling: &str| {
        !present_ids(app.views(), &source.realm, &source.mappings.apply(|other| other == spelling))
            .is_disjoint(possible)
    };
    let had: BTreeSet<String> =
        source.mapped.iter().filter(|(spelling, _)| is_possible(spelling)).map(|(_, dn)| dn.to_string()).collect();
    let is_at = |mapped: &str| Dn::parse(mapped).is_some_and(|dn| has.contains(&dn));
    bindings.search(|mapped, dn| had.contains(mapped) || is_at(mapped) || has.contains(dn)).await?;

    let present = bindings.finish().await;
    let own = if present.mapped == known.mapped { own } else { groups_in(&present).await? };
    Ok((present, own))
}

/// Returns each mapping of a realm whose members are unknown, as `DN (TYPE/ID: CAUSE)`.
pub fn problems(app: &AppState, realm: &RealmPath) -> Vec<String> {
    let cause = |group: &DirectoryGroup| match group {
        DirectoryGroup { is_replaced: true, .. } => Some("another group has this DN"),
        DirectoryGroup { is_missing: true, .. } => Some("the group was not found"),
        DirectoryGroup { hides_members: true, .. } => Some("no member can be read"),
        _ => None,
    };

    let mut problems = Vec::new();
    for source in source::keys(app, realm).iter().filter_map(|key| Source::stored(app, key).ok()) {
        let groups = Bindings::read(app, &source).map(|bindings| bindings.record.groups).unwrap_or_default();

        problems.extend(
            groups.iter().filter_map(|(dn, group)| Some(format!("{dn} ({}: {})", source.key.id, cause(group)?))),
        );
    }
    problems
}

/// Reason why a mapping was not tied anew.
#[derive(Debug, thiserror::Error)]
pub enum NotBound {
    /// The realm has no such node or module, or that has no such mapping.
    #[error("No node or module with this id maps this DN. Check both with `quorate mapping try`.")]
    NoMapping,
    /// The directory has no such group.
    #[error("The directory has no group with this DN, or the service account cannot read its identifier.")]
    NoGroup,
    /// The search has failed.
    #[error("The directory was not searched: {0}.")]
    Directory(#[from] Failure),
    /// The tie was not stored.
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// Ties a mapping to the group that has its DN now, and returns the identifier. `source` is `TYPE/ID`.
///
/// # Errors
/// See [`NotBound`].
pub async fn bind(app: &AppState, realm: &RealmPath, source: &str, dn: &str) -> Result<String, NotBound> {
    let key = source::keys(app, realm).into_iter().find(|key| *key.id == *source).ok_or(NotBound::NoMapping)?;
    let source = Source::stored(app, &key).map_err(|error| Failure::Misconfigured(error.to_string().into()))?;
    let mut bindings = Bindings::of(app, &source)?.ok_or(NotBound::NoMapping)?;

    let dn = Dn::parse(dn).ok_or(NotBound::NoMapping)?.to_string();
    let group = bindings.record.groups.get_mut(&dn).ok_or(NotBound::NoMapping)?;
    *group = DirectoryGroup { dn: dn.clone(), ..DirectoryGroup::default() };

    bindings.search(|mapped, _| mapped == dn).await?;
    let id = bindings.record.groups.get(&dn).and_then(|group| group.id.clone()).ok_or(NotBound::NoGroup)?;

    bindings.write().await?;
    Ok(id)
}
