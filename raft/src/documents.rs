//! Configuration and identities, stored as versioned JSON documents by realm, kind and id. Preconditions are checked
//! here, inside the log entry. So of two administrators who change the same document on two nodes, only one succeeds.

mod realm_deletion;
mod removals;
mod reports;
mod stored;
mod weak_references;

pub use stored::StoredDocuments;
pub use weak_references::DELETION_PREFIX;

use crate::{
    actors::{ActorState, Committed},
    buckets::Buckets,
    codec,
    events::Report,
    expiry::Allowance,
    formats::{self, FormatLevel},
    ids::{LogPosition, ProposalId, RealmPath},
    limits::{MAX_OUTCOMES, PROPOSAL_WINDOW_MS},
    outcome::{Outcome, Rejection},
    removal::Removal,
    roster::{self, Roster, RosterCommand},
    table,
    time::{DurationMs, Timestamp},
};
use imbl::OrdMap;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, sync::Arc};

/// Id of the [`Kind::Settings`] document that is written when a realm's OAuth 2.0 provider is deleted. Its generation
/// ends all tokens of the realm.
pub const PROVIDER_DELETED: &str = "oauth-oidc-deleted";

/// Prefix of the [`Kind::Settings`] documents that remember deleted users, by a digest of their id.
pub const DELETED_USER_PREFIX: &str = "deleted-user/";

/// Prefix of the [`Kind::Settings`] documents that reserve the subjects of imported users. They outlive the users.
pub const SUBJECT_PREFIX: &str = "subject/";

/// Prefix of the [`Kind::Settings`] documents that hold earlier versions of other documents.
pub const HISTORY_PREFIX: &str = "history/";

/// Prefix of the [`Kind::Settings`] documents that restrict access to APIs. They exist from format level 7.
pub const RESTRICTION_PREFIX: &str = "restriction/";

/// Estimated memory of a stored document: its share of filters, directories and sled's page table, in bytes.
pub const STORED_BYTES: u64 = 64;

/// Kind of a document. The order of the variants is part of the log format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Kind {
    /// Cluster-wide settings: base URL, bootstrap data. Stored in realm `/`.
    Settings,
    /// Signing and encryption keys, encrypted (G5). Those in realm `/` are the cluster's.
    Keys,
    /// A realm, stored in realm `/` with its path as id, independent of its parent.
    Realm,
    /// A realm's service, e.g. the OAuth 2.0 provider `oauth-oidc`.
    Service,
    /// A user.
    User,
    /// A group.
    Group,
    /// An OAuth 2.0 client.
    OAuth2Client,
    /// An Identity Gateway agent.
    IdentityGateway,
    /// A resource type of the policy engine.
    ResourceType,
    /// A policy set. AM's REST API calls it an application.
    PolicySet,
    /// A policy.
    Policy,
    /// An agent of any other type, named in its body. All agents of a realm share one namespace.
    Agent,
    /// A group from which agents inherit attributes. Id: `{type}/{name}`.
    AgentGroup,
    /// A script.
    Script,
    /// A journey (authentication tree).
    Tree,
    /// A node of a journey. Id: `{node type}/{uuid}`.
    Node,
    /// An authentication chain.
    Chain,
    /// An instance of an authentication module. Id: `{type}/{name}`.
    AuthenticationModule,
    /// A secret store. Id: `{type}/{name}`.
    SecretStore,
    /// Mapping of a label to secrets in a secret store. Id: `{store type}/{store}/{label}`.
    SecretMapping,
    /// Cluster-wide configuration of a service, including defaults for realms. Stored in realm `/`.
    GlobalService,
    /// A declared API. Its id is that of its policy set.
    Api,
    /// A platform whose tokens authenticate clients.
    WorkloadIssuer,
    /// Usage of the API with the same id.
    ApiUsage,
    /// Keyed digest of a client secret. Id: the salt of the secret's hash. Stored in realm `/`.
    SecretDigest,
    /// A team: its members, and the names and hosts that they may use.
    Team,
    /// A request for access to an API.
    AccessRequest,
}

impl Kind {
    /// Whether nodes write such documents for themselves. They are not configuration, and change no decision.
    pub const fn is_bookkeeping(self) -> bool {
        matches!(self, Self::ApiUsage | Self::SecretDigest)
    }
}

/// Key of a document.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct DocumentKey {
    /// Realm of the document.
    pub realm: RealmPath,
    /// Kind of the document.
    pub kind: Kind,
    /// Normalized id. Callers convert it to one case if ids of this kind ignore case.
    pub id: Arc<str>,
}

impl DocumentKey {
    /// Creates a key.
    pub fn new(realm: &RealmPath, kind: Kind, id: &str) -> Self {
        Self { realm: realm.clone(), kind, id: id.into() }
    }

    /// Returns the key of the document that exists while a restored cluster serves only administrators.
    pub fn of_closure() -> Self {
        Self::new(&RealmPath::root(), Kind::Settings, "closed")
    }

    /// Returns the key of the [`Roster`].
    pub fn of_roster() -> Self {
        Self::new(&RealmPath::root(), Kind::Settings, roster::DOCUMENT_ID)
    }

    /// Whether the document stays in memory. Those whose number grows with the users, and histories, are read from the
    /// state store when they are needed.
    pub fn is_resident(&self) -> bool {
        self.kind.is_resident(&self.id)
    }
}

impl Kind {
    /// Whether the document of this kind with `id` [stays in memory](DocumentKey::is_resident).
    pub fn is_resident(self, id: &str) -> bool {
        match self {
            Self::User | Self::Group => false,
            Self::Settings => {
                ![DELETED_USER_PREFIX, SUBJECT_PREFIX, HISTORY_PREFIX].iter().any(|prefix| id.starts_with(prefix))
            }
            _ => true,
        }
    }
}

/// A stored document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// JSON text. It holds secrets only as hashes, as verifiers, or sealed (G5).
    #[serde(with = "crate::codec::byte_string")]
    pub body: Arc<[u8]>,
    /// Log position of the last write: the document's `_rev`.
    pub revision: LogPosition,
    /// Log position of the creation, or of the last write with `new_generation`. Everything that was issued in the name
    /// of this document under another generation stays invalid (G3), even if a client is enabled or created again.
    pub generation: LogPosition,
    /// Documents that must exist as long as this one does, and [weak references](is_weak_reference).
    pub references: Vec<DocumentKey>,
}

/// Whether the deletion of `target` removes its reference from `referrer`, instead of being rejected. APIs, teams and
/// workload issuers grant something to what they reference, as clients do to their owners; usage and access requests
/// describe it. None of that may pass to a later document with the same id.
pub fn is_weak_reference(referrer: &DocumentKey, target: &DocumentKey) -> bool {
    match referrer.kind {
        Kind::Api | Kind::WorkloadIssuer | Kind::ApiUsage | Kind::Team | Kind::AccessRequest => {
            target.kind != Kind::PolicySet
        }
        // No client has such a reference below format level 5.
        Kind::OAuth2Client => matches!(target.kind, Kind::Team | Kind::Group | Kind::OAuth2Client),
        // A group references its subgroups, from format level 5 on.
        Kind::Group => target.kind == Kind::Group,
        _ => false,
    }
}

/// Condition for a write, about the stored document.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Precondition {
    /// No condition.
    Any,
    /// `If-None-Match: *`.
    Absent,
    /// The document exists (`If-Match: *`).
    Present,
    /// The document exists with this revision.
    Revision(LogPosition),
}

/// Change of a document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// Stores a JSON text.
    Put {
        /// JSON text.
        body: Arc<[u8]>,
        /// Documents that must exist now, and as long as this one does.
        references: Vec<DocumentKey>,
        /// Whether this write invalidates the tokens and sessions issued in the name of this document.
        new_generation: bool,
    },
    /// Deletes the document. Rejected for realms, and while another document references it.
    Delete,
    /// Changes nothing: only checks the condition for the other writes of the proposal, for example that a name is unused.
    Keep,
    /// Deletes the document, whose body is an encoded list of writes, and makes those writes in its place. So a proposal
    /// can change more than fits into it. The list cannot unpack further documents.
    Unpack,
}

/// Change of one document, under a condition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Write {
    /// Document to change.
    pub key: DocumentKey,
    /// Condition for the change.
    pub when: Precondition,
    /// Change to make.
    pub change: Change,
}

impl Write {
    /// Returns the write that stores a roster. In a running cluster, only a [`RosterCommand`] may make it.
    pub fn of_roster(roster: &Roster) -> Self {
        let change = Change::Put { body: roster.encode().into(), references: Vec::new(), new_generation: false };
        Self { key: DocumentKey::of_roster(), when: Precondition::Any, change }
    }
}

/// Command to create, update or delete documents: all of the writes or none. Each write sees the previous ones.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriteDocuments(pub Vec<Write>);

/// Command to delete a realm's document and every document in the realm, if the realm's document meets a condition.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveRealm {
    /// Realm to delete.
    pub realm: RealmPath,
    /// Condition for the realm's document, which must exist in any case.
    pub when: Precondition,
}

/// Changed document, for the publisher of read views: the new content, or `None` if it was deleted.
pub type DocumentChange = (DocumentKey, Option<Arc<Document>>);

/// All documents.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Documents {
    now: Timestamp,
    stored: StoredDocuments,
    /// First outcomes of proposals, kept until the given time: as long as a copy of a proposal can have an effect (R-6,
    /// ADR 9).
    outcomes: Buckets<(Outcome, Timestamp), ProposalId>,
    /// Reports of the current task.
    reports: Vec<Report>,
    /// The greatest removal of the current task.
    removal: Option<Removal>,
    // INVARIANT: the three below are derived from the ones above; `restore` rebuilds them.
    /// The documents that [stay in memory](DocumentKey::is_resident).
    resident: OrdMap<DocumentKey, Arc<Document>>,
    /// Each realm's document, by its key in lower case.
    realm_names: BTreeSet<(DocumentKey, Arc<str>)>,
    /// Time at which each outcome is deleted.
    expirations: BTreeSet<(Timestamp, ProposalId)>,
}

impl ActorState for Documents {
    type Command = DocumentCommand;
    type Change = DocumentChange;

    fn apply(&mut self, committed: Committed<DocumentCommand>, changed: &mut Vec<DocumentChange>) -> Outcome {
        let Committed { log_position, id, command, .. } = committed;
        if let Some((first, _)) = self.outcomes.get(&id) {
            return first.clone();
        }
        if self.outcomes.len() >= MAX_OUTCOMES {
            return Outcome::Rejected(Rejection::Full);
        }
        let mark = changed.len();
        let outcome = match command {
            DocumentCommand::Write(WriteDocuments(writes)) => {
                self.unpacked(writes).and_then(|writes| self.write_all(log_position, writes, changed))
            }
            DocumentCommand::DeleteRealm(realm) => {
                self.delete_realm(log_position, &realm, Precondition::Present, changed)
            }
            DocumentCommand::RemoveRealm(RemoveRealm { realm, when }) => {
                self.delete_realm(log_position, &realm, when, changed)
            }
            DocumentCommand::PurgeRealm(realm) => Ok(self.purge_realm(&realm, changed)),
            DocumentCommand::PurgeReferences(target) => Ok(self.purge_references(log_position, &target, changed)),
            DocumentCommand::Roster(command) => match self.roster().after(command, log_position.index(), self.now) {
                Some(next) => {
                    self.write_all(log_position, vec![Write::of_roster(&next)], changed).map(|_| Outcome::Done)
                }
                None => Err(Rejection::Protected(DocumentKey::of_roster())),
            },
            DocumentCommand::RaiseLevel(level) if level <= self.level() => Ok(Outcome::Done),
            DocumentCommand::RaiseLevel(level) => {
                self.write_all(log_position, vec![formats::store(level)], changed).map(|_| Outcome::Done)
            }
        }
        .unwrap_or_else(|rejection| {
            changed.truncate(mark);
            Outcome::Rejected(rejection)
        });
        self.remember(id, outcome.clone(), self.now + DurationMs(PROPOSAL_WINDOW_MS));
        outcome
    }

    fn advance(&mut self, at: Timestamp, mut allowance: Allowance, _: &mut Vec<DocumentChange>) {
        self.now = self.now.max(at);
        self.stored.compact();
        // No timely copy finds an outcome that is kept beyond its time (ADR 9).
        while let Some(id) = allowance.pop_due(&mut self.expirations, self.now) {
            self.outcomes.remove(&id);
        }
    }

    fn now(&self) -> Timestamp {
        self.now
    }

    fn next_expiration(&self) -> Option<Timestamp> {
        self.expirations.first().map(|&(when, _)| when)
    }

    fn frozen(&self) -> Self {
        Self {
            now: self.now,
            stored: self.stored.clone(),
            resident: self.resident.clone(),
            outcomes: self.outcomes.clone(),
            ..Self::default()
        }
    }

    fn take_reports(&mut self) -> Vec<Report> {
        std::mem::take(&mut self.reports)
    }

    fn take_removal(&mut self) -> Option<Removal> {
        self.removal.take()
    }
}

impl Documents {
    fn remember(&mut self, id: ProposalId, outcome: Outcome, forget: Timestamp) {
        self.expirations.insert((forget, id));
        self.outcomes.insert(id, (outcome, forget));
    }

    /// Replaces each [`Change::Unpack`] by the deletion of its document and the writes in it.
    fn unpacked(&self, writes: Vec<Write>) -> Result<Vec<Write>, Rejection> {
        let mut all = Vec::with_capacity(writes.len());
        for write in writes {
            if write.change != Change::Unpack {
                all.push(write);
                continue;
            }
            let packed = self.get(&write.key).ok_or_else(|| Rejection::Missing(write.key.clone()))?;
            let inner: Vec<Write> = codec::decode(&packed.body).map_err(|_| Rejection::Protected(write.key.clone()))?;
            all.push(Write { change: Change::Delete, ..write });
            all.extend(inner);
        }
        Ok(all)
    }

    /// Applies all writes in order, or none: after a rejection, the previous contents are restored in reverse order.
    fn write_all(
        &mut self,
        log_position: LogPosition,
        writes: Vec<Write>,
        changed: &mut Vec<DocumentChange>,
    ) -> Result<Outcome, Rejection> {
        let mut undo: Vec<DocumentChange> = Vec::with_capacity(writes.len());
        let mut rejected = None;
        let count = writes.len();
        let first_change = changed.len();
        let mut budget = self.reference_budget();
        for write in writes {
            match self.decide(log_position, &write) {
                Ok(next) => {
                    let referrers = if write.change == Change::Delete {
                        self.without_references_to(&write.key, log_position, &mut budget)
                    } else {
                        self.rest_of_deletion(&write.key, log_position)
                    };
                    let own = (write.change != Change::Keep).then_some((write.key, next));

                    for (key, next) in referrers.into_iter().chain(own) {
                        changed.push((key.clone(), next.clone()));
                        undo.push((key.clone(), self.set(key, next)));
                    }
                }
                Err(rejection) => {
                    rejected = Some(rejection);
                    break;
                }
            }
        }
        match rejected {
            None => {
                for ((key, former), (_, next)) in undo.into_iter().zip(changed.iter().skip(first_change)) {
                    self.note_removal(&key, former.as_deref(), next.as_deref());
                    let reports = self.reports_of(log_position, &key, former.as_deref());
                    self.reports.extend(reports);
                }
                Ok(Outcome::Written(vec![log_position; count]))
            }
            Some(rejection) => {
                for (key, former) in undo.into_iter().rev() {
                    self.set(key, former);
                }
                Err(rejection)
            }
        }
    }

    /// Returns the new document, or the reason for a rejection. Changes nothing.
    fn decide(&self, log_position: LogPosition, write: &Write) -> Result<Option<Arc<Document>>, Rejection> {
        let key = &write.key;
        let stored = self.get(key);
        self.require(write.when, key)?;
        match &write.change {
            Change::Put { body, references, new_generation } => {
                self.require_realm(&key.realm)?;
                self.require_name(key)?;
                // The members that a group already has exist, and reading thousands of them would be slow.
                let known: BTreeSet<&DocumentKey> = stored
                    .iter()
                    .flat_map(|former| &former.references)
                    .filter(|target| key.kind == Kind::Group && target.realm == key.realm)
                    .collect();
                let is_missing =
                    |target: &&DocumentKey| *target != key && !known.contains(target) && self.get(target).is_none();
                if let Some(dangling) = references.iter().find(is_missing) {
                    return Err(Rejection::Dangling(dangling.clone()));
                }
                let generation = match stored {
                    Some(document) if !new_generation => document.generation,
                    _ => log_position,
                };
                Ok(Some(Arc::new(Document {
                    body: body.clone(),
                    revision: log_position,
                    generation,
                    references: references.clone(),
                })))
            }
            Change::Keep => Ok(stored),
            Change::Unpack => Err(Rejection::Protected(key.clone())),
            Change::Delete => {
                if stored.is_none() {
                    return Err(Rejection::Missing(key.clone()));
                }
                if key.kind == Kind::Realm {
                    return Err(Rejection::Protected(key.clone()));
                }
                match self.referrers(key).find(|by| !is_weak_reference(by, key)) {
                    Some(by) => Err(Rejection::Referenced { key: key.clone(), by }),
                    None => Ok(None),
                }
            }
        }
    }

    /// Checks that a document meets a condition.
    fn require(&self, when: Precondition, key: &DocumentKey) -> Result<(), Rejection> {
        match (when, self.get(key)) {
            (Precondition::Any, _) | (Precondition::Absent, None) | (Precondition::Present, Some(_)) => Ok(()),
            (Precondition::Absent, Some(_)) => Err(Rejection::Exists(key.clone())),
            (Precondition::Present | Precondition::Revision(_), None) => Err(Rejection::Missing(key.clone())),
            (Precondition::Revision(expected), Some(document)) if document.revision == expected => Ok(()),
            (Precondition::Revision(_), Some(document)) => {
                Err(Rejection::Stale { key: key.clone(), found: document.revision })
            }
        }
    }

    /// Rejects writes into a deleted realm. Otherwise a write that raced with the deletion would appear again in a new
    /// realm of the same name.
    fn require_realm(&self, realm: &RealmPath) -> Result<(), Rejection> {
        let key = DocumentKey::new(&RealmPath::root(), Kind::Realm, realm.as_str());
        if *realm == RealmPath::root() || self.get(&key).is_some() { Ok(()) } else { Err(Rejection::Dangling(key)) }
    }

    /// Rejects a new realm whose path differs from an existing one only in case, because realm names ignore case; and
    /// one that would inherit the remaining documents of a deleted realm.
    fn require_name(&self, key: &DocumentKey) -> Result<(), Rejection> {
        if key.kind != Kind::Realm || self.get(key).is_some() {
            return Ok(());
        }
        if self.stored.count_in(&RealmPath(key.id.clone())) > 0 {
            return Err(Rejection::Exists(key.clone()));
        }
        let (name, _) = realm_name(key);
        match self.realm_names.range((name.clone(), "".into())..).next() {
            Some((found, path)) if *found == name => {
                Err(Rejection::Exists(DocumentKey::new(&key.realm, key.kind, path)))
            }
            _ => Ok(()),
        }
    }

    /// Returns the format level of the cluster.
    pub fn level(&self) -> FormatLevel {
        FormatLevel::of(self.get(formats::key()).as_deref())
    }

    /// Returns the members that may hold a read lease.
    pub fn roster(&self) -> Roster {
        Roster::decode(self.get(&DocumentKey::of_roster()).as_ref().map(|document| &*document.body))
    }

    /// Returns the document with this key.
    pub fn get(&self, key: &DocumentKey) -> Option<Arc<Document>> {
        if key.is_resident() { self.resident.get(key).cloned() } else { self.stored.get(key).map(Arc::new) }
    }

    /// Returns the stored form of all documents, with its indexes.
    pub fn stored(&self) -> &StoredDocuments {
        &self.stored
    }

    /// Begins an index on an attribute of a realm's users, unless it exists. No outcome depends on indexes.
    pub fn begin_index(&mut self, realm: &RealmPath, attribute: &str) {
        self.stored.begin_index(realm, attribute);
    }

    /// Adds some more users to an index that is not complete. The work is bounded.
    pub fn continue_index(&mut self) {
        self.stored.continue_index();
    }

    /// Returns the estimated memory of the documents that do not stay in memory, in bytes.
    pub fn stored_bytes(&self) -> u64 {
        let all: usize = self.stored.collections().map(|(.., count)| count).sum();
        (all - self.resident.len()) as u64 * STORED_BYTES
    }

    /// Returns the documents that [stay in memory](DocumentKey::is_resident), sorted by key.
    pub fn resident(&self) -> impl Iterator<Item = DocumentChange> {
        self.resident.iter().map(|(key, document)| (key.clone(), Some(document.clone())))
    }

    /// Reads every document, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = DocumentChange> {
        self.stored.encoded().map(|record| table::decode(&record)).map(|(key, document)| (key, Some(document)))
    }

    /// Returns the outcomes kept for retries, and until when, sorted by proposal id.
    pub fn outcomes(&self) -> &Buckets<(Outcome, Timestamp), ProposalId> {
        &self.outcomes
    }

    fn referrers(&self, key: &DocumentKey) -> impl Iterator<Item = DocumentKey> + use<> {
        self.stored.referrers(key).into_iter()
    }

    /// Stores or deletes a document, and returns the former one. All changes go through this function.
    fn set(&mut self, key: DocumentKey, next: Option<Arc<Document>>) -> Option<Arc<Document>> {
        let former = self.get(&key);
        self.stored.replace(&key, former.as_deref(), next.as_deref());
        match (key.kind, &next) {
            (Kind::Realm, Some(_)) => drop(self.realm_names.insert(realm_name(&key))),
            (Kind::Realm, None) => drop(self.realm_names.remove(&realm_name(&key))),
            _ => {}
        }
        match next {
            _ if !key.is_resident() => {}
            Some(document) => drop(self.resident.insert(key, document)),
            None => drop(self.resident.remove(&key)),
        }
        former
    }

    /// Drops the outcomes that are kept for retries. Only for a new cluster, which no earlier proposal can reach.
    pub fn forget_outcomes(&mut self) {
        self.outcomes = Buckets::default();
        self.expirations.clear();
    }

    /// Turns a frozen copy into one that can be changed.
    #[must_use]
    pub fn thawed(mut self) -> Self {
        self.realm_names = self.resident.keys().filter(|key| key.kind == Kind::Realm).map(realm_name).collect();
        self.expirations = self.outcomes.iter().map(|(&id, &(_, forget))| (forget, id)).collect();
        self
    }

    /// Rebuilds the documents from the contents of a snapshot.
    pub(crate) fn restore(
        now: Timestamp,
        stored: StoredDocuments,
        outcomes: impl IntoIterator<Item = (ProposalId, Outcome, Timestamp)>,
    ) -> Self {
        let resident = stored.resident().map(|(key, document)| (key, Arc::new(document))).collect();
        let mut restored = Self { now, stored, resident, ..Self::default() }.thawed();
        for (id, outcome, forget) in outcomes {
            restored.remember(id, outcome, forget);
        }
        restored
    }
}

/// Returns the item of `Documents::realm_names` for a realm's document.
fn realm_name(key: &DocumentKey) -> (DocumentKey, Arc<str>) {
    (DocumentKey::new(&key.realm, key.kind, &key.id.to_ascii_lowercase()), key.id.clone())
}

/// Commands for documents.
#[derive(Clone, Debug, PartialEq)]
pub enum DocumentCommand {
    /// See [`WriteDocuments`].
    Write(WriteDocuments),
    /// See [`Command::DeleteRealm`](crate::Command::DeleteRealm).
    DeleteRealm(RealmPath),
    /// See [`RemoveRealm`].
    RemoveRealm(RemoveRealm),
    /// See [`Command::RaiseLevel`](crate::Command::RaiseLevel).
    RaiseLevel(FormatLevel),
    /// See [`Command::PurgeRealm`](crate::Command::PurgeRealm).
    PurgeRealm(RealmPath),
    /// See [`RosterCommand`].
    Roster(RosterCommand),
    /// See [`Command::PurgeReferences`](crate::Command::PurgeReferences).
    PurgeReferences(DocumentKey),
}
