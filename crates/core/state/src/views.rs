//! Read views of the replicated state. Owners update them before they answer; any thread can read them without asking
//! an owner.

mod access_tokens;
mod apis;
mod by_owner;
mod charges;
mod devices;
mod disk_reads;
mod entry;
mod forkable;
mod groups;
mod invalidated;
mod lookup;
mod members;
mod ordered;
mod own_grants;
mod realm_names;
mod records;
mod refresh;
mod remembered;
mod renamed_users;
mod restrictions;
mod stored;
mod stored_rows;

use crate::{
    clock,
    groups::{summary::GroupSummary, unknown::UnknownGroups},
    permit_reuse::pending::PendingChanges,
    restrictions::RealmRestrictions,
};
pub use access_tokens::AccessTokens;
pub use apis::{Apis, DeclaredApi};
pub use by_owner::ByOwner;
pub use charges::Charges;
pub use devices::Devices;
pub use disk_reads::{offload, offload_administrative};
pub use entry::Entry;
pub(crate) use entry::Subjects;
pub use invalidated::InvalidatedSubjects;
pub use members::{Members, Scalar, Values};
pub use ordered::{Ordered, Row};
pub use own_grants::{OwnDecision, OwnGrants};
pub use realm_names::Names;
pub use refresh::RefreshView;
pub use remembered::Remembered;
pub use stored::StoredView;
pub use stored_rows::StoredRows;

use forkable::ForkableMap;
use groups::GroupView;
use lookup::{DocumentRef, LookupMap};
use papaya::HashMap;
use quorate_crypto::secrets::Presented;
use quorate_policy::PolicySetIndex;
use quorate_raft::{
    AccessToken, DocumentKey, DurationMs, FormatLevel, GrantId, Kind, LogPosition, RealmPath, Session, Timestamp,
    TokenHash,
    attempts::Counter,
    formats,
    grant_sets::{StoredCode, refresh::StoredRefresh},
    journeys::SuspendedJourney,
    signals::{Feed, Feeds},
    table::keys::normalized,
    transactions::Transaction,
};
use renamed_users::RenamedUsers;
use serde_json::Value;
use std::{
    collections::BTreeSet,
    hash::{BuildHasherDefault, Hasher},
    sync::{
        Arc, LazyLock, Mutex, OnceLock, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Instant,
};
use tokio::sync::watch;

/// Hasher for keys that are SHA-256 hashes already. Clients cannot choose keys that collide, because only hashes of
/// secrets are looked up.
#[derive(Default)]
pub struct Prefix(u64);

impl Hasher for Prefix {
    fn write(&mut self, bytes: &[u8]) {
        let mut head = [0; 8];
        for (to, from) in head.iter_mut().zip(bytes) {
            *to = *from;
        }
        self.0 = self.0.rotate_left(5) ^ u64::from_ne_bytes(head);
    }

    fn write_usize(&mut self, _: usize) {} // the length prefix of an array

    fn finish(&self) -> u64 {
        self.0
    }
}

/// View with hashes of secrets as keys.
pub type HashView<V> = HashMap<TokenHash, V, BuildHasherDefault<Prefix>>;

/// A JSON object.
pub type Object = serde_json::Map<String, Value>;

/// Returns the milliseconds since the process started, from a monotonic clock.
fn uptime() -> u64 {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    u64::try_from(START.elapsed().as_millis()).unwrap_or(u64::MAX)
}

/// Session that has ended.
#[derive(Clone, Debug)]
pub struct EndedSession {
    /// Key of the session.
    pub hash: TokenHash,
    /// The session as it was.
    pub session: Arc<Session>,
    /// Log time at which it had ended.
    pub at: Timestamp,
}

impl EndedSession {
    /// Whether the session ended because of its lifetime or idle time.
    pub fn timed_out(&self) -> bool {
        self.session.expires() <= self.at
    }
}

/// Callback for ended sessions.
type Watcher = Box<dyn Fn(&EndedSession) + Send + Sync>;

/// All read views. A record can stay in them after it has expired (`quorate_raft::expiry`), so compare its time with
/// [`log_time`](Self::log_time). A revocation that stays concerns only what has expired as well.
#[derive(Default)]
pub struct Views {
    /// Estimated memory of the replicated state.
    state_bytes: AtomicU64,
    /// What users, clients and realms hold of it.
    pub charges: Charges,
    /// Valid opaque access tokens, by the hash of their handle.
    pub access: AccessTokens,
    /// Authorization codes, valid or used.
    pub codes: HashView<Arc<StoredCode>>,
    /// Revoked grants.
    pub revoked: LookupMap<GrantId, Timestamp>,
    /// Refresh tokens, by the hash of their handle.
    pub refresh: RefreshView,
    /// Access tokens and codes by their user.
    pub by_owner: ByOwner,
    /// Requests of devices.
    pub devices: Devices,
    /// Revoked client-based tokens.
    pub blacklist: HashView<Timestamp>,
    /// Valid sessions.
    pub sessions: HashView<Arc<Session>>,
    /// Key and expiry of sessions that have replaced others, by the key of the first one.
    pub(super) successors: HashView<(TokenHash, Timestamp)>,
    /// Users whose stored sessions may have become invalid.
    pub invalidated: InvalidatedSubjects,
    /// Users whose refresh tokens may have become invalid.
    pub ended_grants: InvalidatedSubjects,
    /// Counters of failed attempts.
    pub attempts: HashView<Counter>,
    /// Transactions that users have to confirm or have confirmed.
    pub transactions: HashView<Arc<Transaction>>,
    /// Suspended journeys.
    pub journeys: HashView<Arc<SuspendedJourney>>,
    /// Documents that are read from the state store.
    pub stored: StoredView,
    /// Documents that stay in memory. A fork finds them in `collections` instead.
    pub(super) documents: LookupMap<DocumentKey, Arc<Entry>>,
    is_fork: bool,
    /// Realms by name and alias.
    pub realms: Names,
    /// Documents that stay in memory, by realm and kind, sorted by id.
    pub collections: LookupMap<(RealmPath, Kind), Ordered>,
    /// Names and privileges of all groups.
    pub(super) groups: GroupView,
    /// Names of the users whose id is not their name.
    pub(super) renamed_users: RenamedUsers,
    /// Compiled policy sets, by realm and name.
    pub(super) policy_sets: ForkableMap<(RealmPath, Arc<str>), Arc<PolicySetIndex>>,
    /// Declared APIs with their policy sets.
    pub apis: Apis,
    /// Restrictions of the realms that have any.
    restrictions: ForkableMap<RealmPath, Arc<RealmRestrictions>>,
    /// Changes in spite of which gateways may still reuse permits.
    pub pending_changes: PendingChanges,
    /// Streams and their events, by realm. Subscribers learn of each change.
    pub feeds: watch::Sender<Feeds>,
    /// Whether a search has found no user with a weak password hash, and none was stored since it began.
    pub is_free_of_weak_hashes: std::sync::atomic::AtomicBool,
    /// Whether a search has found no verified address that several users have, and none can arise any more.
    pub is_free_of_shared_addresses: std::sync::atomic::AtomicBool,
    /// Recent writes of SCIM clients that this node has not applied in full.
    pub scim_problems: super::scim_problems::ScimProblems,
    /// The last SCIM requests that this node has served.
    pub scim_requests: super::scim_requests::ScimRequests,
    log_time: AtomicU64,
    /// Time at which log time was reached, in milliseconds of [`uptime`].
    reached: AtomicU64,
    applied: AtomicU64,
    documents_epoch: Epoch,
    keys_epoch: Epoch,
    attempts_epoch: Epoch,
    ended: Ended,
}

/// Version counter, see [`Views::documents_epoch`]. Two [`Views`] of one process never have the same value, so that
/// data cached for one is never used for the other.
struct Epoch(AtomicU64);

impl Default for Epoch {
    fn default() -> Self {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        Self(AtomicU64::new(NEXT.fetch_add(1 << 40, Ordering::Relaxed)))
    }
}

/// Ended sessions, waiting for the log time of their end.
#[derive(Default)]
struct Ended {
    watch: OnceLock<Watcher>,
    gone: Mutex<Vec<(TokenHash, Arc<Session>)>>,
}

impl Views {
    /// Creates empty views, for a state store with this size of cache.
    pub fn with_cache(bytes: u64) -> Self {
        Self { stored: StoredView::new(bytes), ..Self::default() }
    }

    /// Returns independent views of the same documents, without tokens, sessions and charges. The work depends only on the
    /// number of realms. No actor may publish documents meanwhile.
    pub(super) fn fork(&self) -> Self {
        let fork = Self {
            is_fork: true,
            state_bytes: AtomicU64::new(self.state_bytes()),
            realms: self.realms.clone(),
            collections: self.collections.clone(),
            groups: self.groups.fork(),
            policy_sets: self.policy_sets.fork(),
            apis: self.apis.fork(),
            restrictions: self.restrictions.fork(),
            ..Self::default()
        };
        fork.stored.publish(&self.stored.current(), None);
        fork
    }

    /// Whether these are the views of a trial.
    pub const fn is_fork(&self) -> bool {
        self.is_fork
    }

    /// Returns the estimated memory of the replicated state, in bytes.
    pub fn state_bytes(&self) -> u64 {
        self.state_bytes.load(Ordering::Relaxed)
    }

    /// Records that a part of the state has changed its size.
    pub(super) fn resize(&self, before: u64, after: u64) {
        // The addition wraps too, so this subtracts if the part has shrunk.
        self.state_bytes.fetch_add(after.wrapping_sub(before), Ordering::Relaxed);
    }

    /// Returns the log time that the views have reached.
    pub fn log_time(&self) -> Timestamp {
        Timestamp(self.log_time.load(Ordering::Acquire))
    }

    /// Returns the current time for checks outside of the log: log time continued by the monotonic clock, or the host's
    /// clock if that is later. Anything that has expired in log time has also expired here.
    pub fn now(&self) -> Timestamp {
        let at = self.log_time();
        let since = uptime().saturating_sub(self.reached.load(Ordering::Acquire));
        clock::now().in_era_of(at).max(at + DurationMs(since))
    }

    /// Publishes log time. Called after the changes of that time.
    pub fn reach(&self, at: Timestamp) {
        if at > self.log_time() {
            self.reached.store(uptime(), Ordering::Release); // first: `now` is rather early than late
        }
        self.devices.log_time.fetch_max(at.0, Ordering::AcqRel);
        self.log_time.fetch_max(at.0, Ordering::AcqRel);
    }

    /// Returns the last applied log entry that the views show. After the installation of a snapshot, the value may lag
    /// behind until the next entry.
    pub fn applied(&self) -> LogPosition {
        LogPosition(self.applied.load(Ordering::Acquire))
    }

    /// Publishes the last applied entry. Called after its changes.
    pub(crate) fn has_applied(&self, log_position: LogPosition) {
        self.applied.fetch_max(log_position.0, Ordering::AcqRel);
    }

    /// Returns a version that changes with every change of documents or compiled policy sets, and with every new
    /// lockout after failed attempts. It changes after the whole change is published.
    ///
    /// If a caller reads documents, then gets a proposal decided (or passes a read barrier), and finds the same
    /// version, the documents were current at that decision (ADR 8).
    pub fn documents_epoch(&self) -> u64 {
        self.documents_epoch.0.load(Ordering::Acquire)
    }

    /// Increments [`documents_epoch`](Self::documents_epoch).
    pub(crate) fn documents_changed(&self) {
        self.documents_epoch.0.fetch_add(1, Ordering::AcqRel);
    }

    /// Returns a version that changes after the keys of the cluster or of a realm have changed, before that is acknowledged.
    pub fn keys_epoch(&self) -> u64 {
        self.keys_epoch.0.load(Ordering::Acquire)
    }

    /// Increments [`keys_epoch`](Self::keys_epoch).
    pub(crate) fn keys_changed(&self) {
        self.keys_epoch.0.fetch_add(1, Ordering::AcqRel);
    }

    /// Returns the access token for `hash`, unless it has expired in log time.
    pub fn access(&self, hash: &TokenHash) -> Option<Arc<AccessToken>> {
        let now = self.log_time();
        self.access.get(hash).filter(|token| token.expires > now)
    }

    /// Returns the authorization code for `hash`, in any state, as long as it has to be remembered.
    pub fn code(&self, hash: &TokenHash) -> Option<Arc<StoredCode>> {
        self.codes.pin().get(hash).filter(|code| code.forget > self.log_time()).cloned()
    }

    /// Returns the refresh token with this handle, unless it has expired in log time. Also loads its user.
    pub async fn refresh(&self, handle: Presented) -> Option<Arc<StoredRefresh>> {
        let (now, tokens) = (self.log_time(), self.refresh.shard(handle.hint));
        let owner = |token: &StoredRefresh| {
            DocumentKey::new(&token.authorization.realm, Kind::User, &normalized(token.authorization.owner.as_str()))
        };
        let token = if tokens.is_cached(&handle.hash) {
            let token = tokens.get(&handle.hash)?;
            self.stored.load(&owner(&token)).await;
            token
        } else {
            let users = self.stored.clone();
            offload(move || tokens.get(&handle.hash).inspect(|token| users.load_blocking(&owner(token)))).await?
        };
        token.expires.is_none_or(|expires| expires > now).then(|| Arc::new(token))
    }

    /// Reads a user into the cache, so that lookups of it do not block this thread.
    pub async fn load_user(&self, realm: &RealmPath, id: &str) {
        self.stored.load(&DocumentKey::new(realm, Kind::User, &normalized(id))).await;
    }

    /// Sets the callback for sessions that end. It runs on every node, once the views show the end. Only the first call
    /// has an effect.
    pub fn watch_sessions(&self, watch: impl Fn(&EndedSession) + Send + Sync + 'static) {
        drop(self.ended.watch.set(Box::new(watch)));
    }

    /// Records that a session has ended. The reason is determined later, when log time is known.
    pub(crate) fn session_ended(&self, hash: TokenHash, session: &Arc<Session>) {
        if self.ended.watch.get().is_some() {
            self.ended.gone.lock().unwrap_or_else(PoisonError::into_inner).push((hash, session.clone()));
        }
    }

    /// Calls the callback for sessions that ended until `at`.
    pub(crate) fn tell_ended(&self, at: Timestamp) {
        let Some(watch) = self.ended.watch.get() else {
            return;
        };
        let gone = std::mem::take(&mut *self.ended.gone.lock().unwrap_or_else(PoisonError::into_inner));
        gone.into_iter().for_each(|(hash, session)| watch(&EndedSession { hash, session, at }));
    }

    /// Forgets ended sessions after a snapshot was installed: they ended on another node.
    pub(crate) fn forget_ended(&self) {
        self.ended.gone.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    /// Returns the session for `hash`, unless it has expired in log time.
    pub fn session(&self, hash: &TokenHash) -> Option<Arc<Session>> {
        let now = self.log_time();
        self.sessions.pin().get(hash).filter(|session| session.expires() > now).cloned()
    }

    /// Returns the key of the live session that continues the one with the key `first`, after a re-authentication.
    pub fn successor(&self, first: &TokenHash) -> Option<TokenHash> {
        self.successors.pin().get(first).filter(|(_, expires)| *expires > self.log_time()).map(|(key, _)| *key)
    }

    /// Returns a version that changes with every change of [`attempts`](Self::attempts).
    pub fn attempts_epoch(&self) -> u64 {
        self.attempts_epoch.0.load(Ordering::Acquire)
    }

    /// Increments [`attempts_epoch`](Self::attempts_epoch).
    pub(crate) fn attempts_changed(&self) {
        self.attempts_epoch.0.fetch_add(1, Ordering::AcqRel);
    }

    /// Returns the counter of failed attempts for `key`, unless it has expired in log time.
    pub fn attempts(&self, key: &TokenHash) -> Option<Counter> {
        let now = self.log_time();
        self.attempts.pin().get(key).copied().filter(|counter| counter.until > now)
    }

    /// Returns the transaction for `hash`, at any stage, unless it has expired in log time.
    pub fn transaction(&self, hash: &TokenHash) -> Option<Arc<Transaction>> {
        let now = self.log_time();
        self.transactions.pin().get(hash).filter(|transaction| transaction.expires() > now).cloned()
    }

    /// Returns the suspended journey for `hash`, unless it has gone on or has expired in log time.
    pub fn suspended_journey(&self, hash: &TokenHash) -> Option<Arc<SuspendedJourney>> {
        let now = self.log_time();
        let waits = |journey: &&Arc<SuspendedJourney>| journey.resumed.is_none() && journey.expires() > now;
        self.journeys.pin().get(hash).filter(waits).cloned()
    }

    /// Whether a client-based token is revoked, by the hash of its `jti` or by its grant.
    pub fn is_revoked(&self, jti: &TokenHash, grant: &GrantId) -> bool {
        self.blacklist.pin().contains_key(jti) || self.revoked.pin().contains_key(grant)
    }

    /// Returns the streams and events of a realm, if it has streams.
    pub fn feed(&self, realm: &RealmPath) -> Option<Arc<Feed>> {
        self.feeds.borrow().get(realm).cloned()
    }

    /// Returns a document. Blocks on the disk unless it stays in memory or is [loaded](StoredView::load).
    pub fn document(&self, realm: &RealmPath, kind: Kind, id: &str) -> Option<Arc<Entry>> {
        match kind.is_resident(id) {
            true => self.resident(realm, kind, id),
            false => self.stored.get(&DocumentKey::new(realm, kind, id)),
        }
    }

    /// Like [`document`](Self::document), by its key.
    pub fn entry(&self, key: &DocumentKey) -> Option<Arc<Entry>> {
        if key.is_resident() { self.resident(&key.realm, key.kind, &key.id) } else { self.stored.get(key) }
    }

    fn resident(&self, realm: &RealmPath, kind: Kind, id: &str) -> Option<Arc<Entry>> {
        match self.is_fork {
            true => self.rows(realm, kind).get(&id.into()),
            false => self.documents.pin().get(&DocumentRef { realm, kind, id }).cloned(),
        }
    }

    /// Returns the format level of the cluster.
    pub fn format_level(&self) -> FormatLevel {
        let level_of = |entry: Option<&Arc<Entry>>| match entry {
            Some(entry) => *entry.typed(|_| FormatLevel::of(Some(&*entry.document))),
            None => FormatLevel::of(None),
        };

        match self.is_fork {
            true => level_of(self.entry(formats::key()).as_ref()),
            false => level_of(self.documents.pin().get(formats::key())),
        }
    }

    /// Returns all realms, starting with the top-level realm.
    pub fn realms(&self) -> Vec<RealmPath> {
        let below = self.rows(&RealmPath::root(), Kind::Realm);
        [RealmPath::root()].into_iter().chain(below.iter().map(|row| RealmPath(row.id.clone()))).collect()
    }

    /// Returns the documents of a kind in a realm that stay in memory. Costs only a lookup, see [`Ordered`].
    pub fn rows(&self, realm: &RealmPath, kind: Kind) -> Ordered {
        debug_assert!(!matches!(kind, Kind::User | Kind::Group), "use `stored_rows`");
        self.collections.pin().get(&(realm.clone(), kind)).cloned().unwrap_or_default()
    }

    /// Returns the users or the groups of a realm.
    pub fn stored_rows(&self, realm: &RealmPath, kind: Kind) -> StoredRows {
        StoredRows { documents: self.stored.current(), realm: realm.clone(), kind }
    }

    /// Returns the ids of a user's groups and of the groups that contain them, sorted. `user` is the user's id in normal
    /// form.
    pub fn groups_of(&self, realm: &RealmPath, user: &str) -> Arc<[Arc<str>]> {
        self.stored.groups_of(&DocumentKey::new(realm, Kind::User, user)).unwrap_or_default().all
    }

    /// Like [`groups_of`](Self::groups_of), for the user's [unknown](crate::groups::unknown) memberships. Another source may
    /// give the same groups.
    pub fn unknown_groups_of(&self, realm: &RealmPath, user: &str) -> Arc<[Arc<str>]> {
        let recorded = self.stored.groups_of(&DocumentKey::new(realm, Kind::User, user)).unwrap_or_default().unknown;

        recorded.iter().filter(|id| self.group(realm, id).is_some()).cloned().collect()
    }

    /// Returns the groups that list a user, and those that may do so after the user's next login.
    pub fn possible_direct_groups_of(&self, realm: &RealmPath, user: &str) -> Vec<Arc<str>> {
        let unknown = self.document(realm, Kind::User, user).map(|user| UnknownGroups::of(user.json()).ids());

        [self.direct_groups_of(realm, user), unknown.unwrap_or_default()].concat()
    }

    /// Like [`groups_of`](Self::groups_of), without the groups that only contain others.
    pub fn direct_groups_of(&self, realm: &RealmPath, user: &str) -> Arc<[Arc<str>]> {
        self.stored.groups_of(&DocumentKey::new(realm, Kind::User, user)).unwrap_or_default().direct
    }

    /// Returns name and privileges of a group.
    pub fn group(&self, realm: &RealmPath, id: &str) -> Option<GroupSummary> {
        self.groups.get(&DocumentKey::new(realm, Kind::Group, id))
    }

    /// Returns the id of the group that has this name now.
    pub fn group_with_name(&self, realm: &RealmPath, name: &str) -> Option<Arc<str>> {
        self.groups.with_name(realm, name)
    }

    /// Returns the names of a realm's groups that SCIM has renamed below format level 6, which changed no name here.
    pub fn groups_with_other_display_name(&self, realm: &RealmPath) -> BTreeSet<Arc<str>> {
        self.groups.with_other_display_name(realm)
    }

    /// Whether a realm has a group whose name is not its id.
    pub fn has_renamed_groups(&self, realm: &RealmPath) -> bool {
        self.groups.has_renamed(realm)
    }

    /// Returns the present names of many users, in normal form. Blocks on the disk.
    pub fn normal_user_names(&self, realm: &RealmPath, ids: &[Arc<str>]) -> Vec<Arc<str>> {
        self.renamed_users.names(|| self.stored.current(), realm, ids)
    }

    /// Returns a compiled policy set.
    pub fn policy_set(&self, realm: &RealmPath, name: &str) -> Option<Arc<PolicySetIndex>> {
        self.policy_sets.get(&(realm.clone(), set_id(name)))
    }
}

/// Returns the document id of a policy set. Names are case-insensitive.
pub fn set_id(name: &str) -> Arc<str> {
    name.to_lowercase().into()
}
