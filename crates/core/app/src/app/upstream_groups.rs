//! Writes the memberships that an identity provider or a directory decides (ADR 61).
//!
//! The user's document records which groups each source has given. A source takes away only what it has given, and only
//! once no other source gives it. Its complete response also replaces what an import has given.

use super::{AppState, Payer, Purpose, WriteError, put};
use crate::state::{
    groups::{self, EVERYBODY, UPSTREAM, edit::GroupEdit, sources::MemberSources, unknown::UnknownGroups},
    links,
    members::{ENDED_SOURCES, UPSTREAM_GROUPS},
    principal::renumbered,
    sources::Source,
    user_profile::Document,
    views::{Object, Views, offload},
};
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath, Rejection, Write};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Maximum number of groups that one log entry changes.
const GROUPS_AT_ONCE: usize = 4;

/// Ids of groups.
pub type GroupIds = BTreeSet<String>;

/// What a source has said about a user's groups.
#[derive(Clone, Debug, Default)]
pub struct Response {
    /// The groups that it gives.
    pub groups: GroupIds,
    /// The groups about which it is complete: the user lacks those of them that it does not give.
    pub covered: GroupIds,
    /// The groups whose counterparts a directory no longer has. Their members are unknown.
    pub missing: GroupIds,
    /// The groups in which the user may be, because it is in a group that has got the DN of their counterpart.
    pub unknown: GroupIds,
    /// The groups whose members a directory has not shown. A user without an earlier response may be in them.
    pub unreadable: GroupIds,
}

/// The groups that a user is to have from one source.
#[derive(Clone)]
pub enum Goal {
    /// The groups of this response, and no others.
    Exactly(Response),
    /// Of those that the source has given, only the ones that this function returns for the user's present document.
    AtMost(Arc<dyn Fn(&Value) -> GroupIds + Send + Sync>),
    /// Those that the source has given, except this one. Nor is that membership unknown.
    Without(Arc<str>),
}

impl Goal {
    /// Returns the goal for a source that gives nothing any more.
    pub fn none() -> Self {
        Self::AtMost(Arc::new(|_: &Value| GroupIds::new()))
    }
}

/// Returns the ids that mapped groups have, which may have been created only after a restore.
pub fn present_ids(views: &Views, realm: &RealmPath, mapped: &GroupIds) -> GroupIds {
    let keys = mapped.iter().map(|id| DocumentKey::new(realm, Kind::Group, id));
    keys.map(|key| renumbered(views, key).id.to_string()).collect()
}

/// Returns what each source has given to a user.
pub fn record(user: &impl Document) -> BTreeMap<String, GroupIds> {
    UPSTREAM_GROUPS.read_or_default(user)
}

/// Returns the sources whose link has ended, but not all of their memberships.
pub fn ended_sources(user: &impl Document) -> BTreeSet<Source> {
    ENDED_SOURCES.read_or_default(user)
}

pub(super) fn set_ended_sources(user: &mut Object, sources: &BTreeSet<Source>) {
    if sources.is_empty() {
        user.remove(ENDED_SOURCES.name);
    } else {
        user.insert(ENDED_SOURCES.name.to_owned(), json!(sources));
    }
}

/// Returns the groups that only an import has given to a user, and that a response contradicts. Blocks on the disk.
fn contradicted_imports(views: &Views, user: &DocumentKey, response: &Response) -> GroupIds {
    let own = views.direct_groups_of(&user.realm, &user.id);
    let given = present_ids(views, &user.realm, &response.groups);
    let is_imported = |group: &str| {
        own.iter().any(|id| **id == *group)
            && groups::sources::of_member(&views.stored.current(), user, group) == Some(MemberSources::IMPORT)
    };

    let mut contradicted = present_ids(views, &user.realm, &response.covered);
    contradicted.retain(|group| !given.contains(group) && is_imported(group));
    contradicted
}

/// One log entry that brings a user's groups closer to a goal.
struct Step<'s> {
    views: &'s Views,
    user: &'s DocumentKey,
    source: &'s Source,
    /// The groups that the source has given after this step.
    given: GroupIds,
    /// The writes of each changed group.
    edits: Vec<Vec<Write>>,
}

impl Step<'_> {
    fn is_full(&self) -> bool {
        self.edits.len() >= GROUPS_AT_ONCE
    }

    fn open(&self, group: &str) -> Option<GroupEdit> {
        GroupEdit::open(self.views, &DocumentKey::new(&self.user.realm, Kind::Group, group))
            .filter(|_| group != EVERYBODY)
    }

    fn withdraw(&mut self, group: &str, is_given_by_other: bool) {
        self.given.remove(group);

        if !is_given_by_other
            && let Some(mut edit) = self.open(group)
            && edit.remove(&self.user.id, self.source)
        {
            self.edits.push(edit.writes());
        }
    }

    fn give(&mut self, group: &str) {
        let sources = groups::sources::of_member(&self.views.stored.current(), self.user, group);
        if sources.is_some_and(|sources| sources.has(self.source)) {
            self.given.insert(group.to_owned());
            return;
        }

        let added = self.open(group).and_then(|mut edit| Some((edit.add(&self.user.id, self.source).ok()?, edit)));
        match added {
            Some((true, edit)) => {
                self.given.insert(group.to_owned());
                self.edits.push(edit.writes());
            }
            // Below format level 6, an existing member gets no further source.
            Some((false, _)) => {}
            None => tracing::warn!(
                realm = %self.user.realm, source = %self.source, group, "a mapped group does not exist, or is full"
            ),
        }
    }
}

/// Whether `source` may give groups to a user. A login can be overtaken by the end of its link.
fn may_give(views: &Views, key: &DocumentKey, user: &Value, source: &Source) -> bool {
    match source {
        _ if ended_sources(user).contains(source) => false,
        Source::Provider(name) => !links::accounts_at(views, &key.realm, user, name).is_empty(),
        _ => true,
    }
}

/// Returns the next log entry, which starts with the user; `None` if nothing is left to do. Removals come first.
fn next_entry(views: &Views, key: &DocumentKey, source: &Source, goal: &Goal) -> Option<Vec<Write>> {
    let entry = views.entry(key)?;
    let stored = entry.json().as_object()?;
    let mut given_by = record(stored);
    let former = given_by.remove(&source.to_string());

    let (kept, response) = match goal {
        _ if !may_give(views, key, entry.json(), source) => (GroupIds::new(), None),
        Goal::Exactly(response) => (response.groups.clone(), Some(response)),
        Goal::AtMost(allowed) => (allowed(entry.json()), None),
        Goal::Without(group) => (former.iter().flatten().filter(|id| **id != **group).cloned().collect(), None),
    };

    let kept = present_ids(views, &key.realm, &kept);
    let added = response.map(|_| &kept);

    let mut step = Step { views, user: key, source, given: former.clone().unwrap_or_default(), edits: Vec::new() };
    for group in former.iter().flat_map(|former| former.difference(&kept)) {
        if !step.is_full() {
            step.withdraw(group, given_by.values().any(|others| others.contains(group)));
        }
    }
    for group in response.iter().flat_map(|response| contradicted_imports(views, key, response)) {
        if !step.is_full() && former.as_ref().is_none_or(|former| !former.contains(&group)) {
            step.withdraw(&group, false);
        }
    }
    for group in added.into_iter().flatten() {
        if !step.is_full() {
            step.give(group);
        }
    }

    let mut user = stored.clone();
    UnknownGroups::edit(&mut user, |unknown| match (goal, response) {
        (_, Some(response)) if matches!(source, Source::Directory(_)) => {
            let mut record = unknown.0.remove(source).unwrap_or_default();
            let missing = present_ids(views, &key.realm, &response.missing);
            let covered = present_ids(views, &key.realm, &response.covered);

            // They restrict until all groups of the response are given.
            record.groups.retain(|group| step.is_full() || !(covered.contains(group) || step.given.contains(group)));
            record
                .groups
                .extend(former.iter().flatten().filter(|id| missing.contains(*id) && !kept.contains(*id)).cloned());
            record.groups.extend(present_ids(views, &key.realm, &response.unknown).difference(&kept).cloned());
            if former.is_none() {
                record.groups.extend(&present_ids(views, &key.realm, &response.unreadable) - &kept);
            }
            unknown.0.extend((!record.groups.is_empty()).then(|| (source.clone(), record)));
        }
        (_, Some(_)) if !step.is_full() => drop(unknown.0.remove(source)),
        (Goal::Without(group), _) => {
            let may_have = former.iter().chain(unknown.0.get(source).map(|record| &record.groups));
            if may_have.flatten().any(|id| **id == **group) {
                unknown.0.entry(source.clone()).or_default().end(group);
            }
        }
        _ => {}
    });
    if step.given.is_empty() {
        let mut ended = ended_sources(stored);
        ended.remove(source);
        set_ended_sources(&mut user, &ended);
    }
    if former.is_some() || added.is_some() {
        given_by.insert(source.to_string(), step.given);
        user.insert(UPSTREAM.to_owned(), json!(given_by));
    }
    if step.edits.is_empty() && user == *stored {
        return None;
    }

    let when = Precondition::Revision(entry.document.revision);
    let own = put(key.clone(), when, &Value::Object(user), entry.document.references.clone(), false);
    Some([own].into_iter().chain(step.edits.into_iter().flatten()).collect())
}

/// A write of a user by [`AppState::change_upstream_groups`].
pub struct Revised {
    pub(super) when: Precondition,
    pub(super) revision: LogPosition,
}

impl AppState {
    /// Changes the groups that a user has from `source`, in log entries of bounded size. Writes nothing if the goal is met.
    ///
    /// # Errors
    /// Without a decision. The user may then have groups that the source no longer gives.
    pub async fn change_upstream_groups(
        &self,
        user: &DocumentKey,
        source: &Source,
        goal: &Goal,
    ) -> Result<Vec<Revised>, WriteError> {
        let payer = Payer::subject(user);
        let purpose = if matches!(goal, Goal::Exactly(_)) { Purpose::SignIn } else { Purpose::EndAccess };
        let plan = || {
            let views = self.views().clone();
            let user = user.clone();
            let source = source.clone();
            let goal = goal.clone();
            offload(move || next_entry(&views, &user, &source, &goal))
        };

        let mut revised = Vec::new();
        loop {
            let mut retries = self.retries(&(&user.realm, Kind::Group));
            loop {
                retries.next().await?;
                let Some(writes) = plan().await else { return Ok(revised) };
                let when = writes.first().map_or(Precondition::Any, |own| own.when);

                match self.write_with_reservations(writes, &payer, purpose).await {
                    Err(WriteError::Rejected(Rejection::Stale { .. } | Rejection::Missing(_))) => {}
                    written => {
                        revised.extend(written?.first().map(|&revision| Revised { when, revision }));
                        break;
                    }
                }
            }
        }
    }
}
