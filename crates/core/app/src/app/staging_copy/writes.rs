//! Writes of a trial, and what they amount to.

use crate::{
    app::{AppState, Purpose, WriteError, difference::DocumentDifference},
    state::{
        apis::StoredApi,
        groups::declared,
        holds, host_claims,
        principal::is_reservation,
        records::{
            Record,
            apis::HostClaims,
            changes::{ApplyStamp, EditedDocument, VersionHistory},
            restrictions::StoredRestriction,
        },
        writes::unchanged,
    },
};
use quorate_raft::{Document, DocumentKey, Documents, Kind, Precondition, Rejection, Write, documents::Change};
use std::{
    collections::{BTreeMap, BTreeSet, HashSet},
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
};

/// Accepted writes of a trial, in their order, and the documents before the first.
pub struct StagingWrites {
    base: Documents,
    accepted: Mutex<Vec<Write>>,
    /// Written documents of hosts. They are not in `accepted`, because a commit merges them.
    hosts: Mutex<BTreeSet<DocumentKey>>,
    /// Number of writes before the latest request.
    latest: AtomicUsize,
}

impl StagingWrites {
    pub(super) fn on(base: Documents) -> Self {
        Self { base, accepted: Mutex::default(), hosts: Mutex::default(), latest: AtomicUsize::new(0) }
    }

    fn accepted(&self) -> MutexGuard<'_, Vec<Write>> {
        self.accepted.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn hosts(&self) -> MutexGuard<'_, BTreeSet<DocumentKey>> {
        self.hosts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn add(&self, writes: Vec<Write>) {
        let (of_hosts, others): (Vec<_>, Vec<_>) = writes.into_iter().partition(|write| HostClaims::is_at(&write.key));

        self.accepted().extend(others);
        self.hosts().extend(of_hosts.into_iter().map(|write| write.key));
    }

    /// Returns the documents that `writes` have changed, compared with the beginning of the trial. Histories are left out:
    /// they change with their documents.
    fn changed(&self, copy: &AppState, writes: &[Write]) -> BTreeMap<DocumentKey, DocumentDifference> {
        let keys: BTreeSet<&DocumentKey> = writes.iter().map(|write| &write.key).collect();
        let changed = keys.into_iter().filter(|key| !VersionHistory::is_at(key)).filter_map(|key| {
            let (before, after) = (self.base.get(key), copy.views().entry(key).map(|entry| entry.document.clone()));
            let [former, current] = [before.as_ref(), after.as_ref()].map(|document| document.map(|it| &*it.body));
            let difference = DocumentDifference::between(copy, key, former, current);
            let [former, current] = [before.as_ref(), after.as_ref()].map(|document| document.map(|it| &it.references));
            let has_other_sources = declared::sources_differ(key, before.as_deref(), after.as_deref());
            (former != current || has_other_sources || !difference.is_none()).then(|| (key.clone(), difference))
        });
        changed.collect()
    }

    /// Returns a document as it was at the beginning of the trial.
    pub fn original(&self, key: &DocumentKey) -> Option<Arc<Document>> {
        self.base.get(key)
    }

    /// Notes that a request begins that may write.
    pub fn begin_request(&self) {
        self.latest.store(self.accepted().len(), Ordering::Release);
    }

    /// Returns the documents that the latest such request has changed.
    pub fn of_latest(&self, copy: &AppState) -> BTreeMap<DocumentKey, DocumentDifference> {
        let accepted = self.accepted();
        let mut changed = self.changed(copy, accepted.get(self.latest.load(Ordering::Acquire)..).unwrap_or_default());
        changed.retain(|key, _| !EditedDocument::is_at(key) && !is_reservation(key));
        changed
    }

    /// Returns what a commit is for. One that removes an access rule, holds a removal, writes a restriction, or deletes or
    /// renews a client, may use the memory that is reserved for that.
    pub fn purpose(&self, copy: &AppState) -> Purpose {
        let ends_access = |key: &DocumentKey| {
            let Some(former) = self.base.get(key) else { return false };
            let Some(next) = copy.views().entry(key) else { return true };
            let former_body = serde_json::from_slice(&former.body).unwrap_or_default();
            if next.glance(|body| holds::adds_removal(&former_body, body)) {
                return true;
            }
            if key.kind == Kind::OAuth2Client {
                return former.generation != next.document.generation;
            }

            let versions = StoredApi::read(&former).ok().zip(StoredApi::read(&next.document).ok());
            versions.is_some_and(|(former, next)| former.api.access.iter().any(|rule| !next.api.access.contains(rule)))
        };

        let accepted = self.accepted();
        let keys = accepted.iter().map(|write| &write.key);
        if keys.clone().any(StoredRestriction::is_at) {
            return Purpose::EndAccess;
        }
        Purpose::of_edit(keys.filter(|key| matches!(key.kind, Kind::Api | Kind::OAuth2Client)).any(ends_access))
    }

    /// Returns the writes that merge the trial's claims to hosts with those that `cluster` has now.
    ///
    /// # Errors
    /// If others have claimed or released some of the same requests since the trial began.
    pub fn of_hosts(&self, copy: &AppState, cluster: &AppState) -> Result<Vec<Write>, WriteError> {
        let mut writes = Vec::new();

        for key in self.hosts().iter() {
            let conflict = || WriteError::Rejected(Rejection::Exists(key.clone()));
            let tried = copy.views().entry(key).map(|entry| entry.document.clone());
            let stored = cluster.views().entry(key).map(|entry| entry.document.clone());

            let host = HostClaims::key(&key.realm, HostClaims::name_in(key).ok_or_else(conflict)?);
            let base = host_claims::read(&host, self.base.get(key).as_deref())?;
            let own = host_claims::read(&host, tried.as_deref())?;
            let current = host_claims::read(&host, stored.as_deref())?;

            let merged = host_claims::merge(&base, &own, &current).ok_or_else(conflict)?;
            if merged != current {
                writes.push(host_claims::write(&host, unchanged(stored.as_deref()), merged));
            }
        }
        Ok(writes)
    }

    /// Returns the other writes that do to the cluster what the trial did to `copy`. They are rejected if one of their
    /// documents was changed since the trial began.
    pub fn for_cluster(&self, copy: &AppState) -> Vec<Write> {
        let accepted = self.accepted();
        let changed = self.changed(copy, &accepted);
        let histories: HashSet<DocumentKey> = changed.keys().map(|key| VersionHistory::key(key).untyped()).collect();
        let is_needed = |write: &&Write| {
            write.change == Change::Keep || changed.contains_key(&write.key) || histories.contains(&write.key)
        };
        let mut guarded = HashSet::new();

        // A deletion changes the revisions of the documents that refer to its target, so those are checked before any write.
        let is_deleted = |key: &DocumentKey| changed.contains_key(key) && copy.views().entry(key).is_none();
        let mut checks = Vec::new();
        for key in changed.keys() {
            let Some(document) = self.base.get(key) else { continue };
            if key.kind != Kind::Group && !document.references.iter().any(is_deleted) {
                continue;
            }

            checks.push(Write {
                key: key.clone(),
                when: Precondition::Revision(document.revision),
                change: Change::Keep,
            });
            guarded.insert(key);
        }

        // The order stays, because each write was accepted with the references that those before it had made.
        let writes = accepted.iter().filter(is_needed).map(|write| {
            let is_guarded = guarded.insert(&write.key) && !ApplyStamp::is_at(&write.key);
            let when = if is_guarded { unchanged(self.base.get(&write.key).as_deref()) } else { Precondition::Any };
            Write { when, ..write.clone() }
        });
        checks.into_iter().chain(writes).collect()
    }
}
