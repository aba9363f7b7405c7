//! Configuration and identities, stored as versioned JSON documents by realm, kind and id. Preconditions are checked
//! here, inside the log entry. So of two administrators who change the same document on two nodes, only one succeeds.

mod reports;

use crate::{
    actors::{ActorState, Committed},
    buckets::Buckets,
    codec,
    events::Report,
    formats::{self, FormatLevel},
    ids::{LogPosition, ProposalId, RealmPath},
    limits::{MAX_OUTCOMES, PROPOSAL_WINDOW_MS},
    outcome::{Outcome, Rejection},
    time::{DurationMs, Timestamp},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Id of the [`Kind::Settings`] document that is written when a realm's OAuth 2.0 provider is deleted. Its generation
/// ends all tokens of the realm.
pub const PROVIDER_DELETED: &str = "oauth-oidc-deleted";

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
}

/// A stored document.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// JSON text. It holds secrets only as hashes, as verifiers, or sealed (G5).
    pub body: Arc<[u8]>,
    /// Log position of the last write: the document's `_rev`.
    pub revision: LogPosition,
    /// Log position of the creation, or of the last write with `new_generation`. Everything that was issued in the name
    /// of this document under another generation stays invalid (G3), even if a client is enabled or created again.
    pub generation: LogPosition,
    /// Documents that must exist as long as this one does, and [weak references](is_weak_reference).
    pub references: Vec<DocumentKey>,
}

/// Whether the deletion of `target` removes its reference from `referrer`, instead of being rejected. APIs and workload
/// issuers grant something to what they reference, and usage describes it. Neither may pass to a later document with
/// the same id.
pub fn is_weak_reference(referrer: &DocumentKey, target: &DocumentKey) -> bool {
    matches!(referrer.kind, Kind::Api | Kind::WorkloadIssuer | Kind::ApiUsage) && target.kind != Kind::PolicySet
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

type Collection = BTreeMap<Arc<str>, Arc<Document>>;

/// All documents.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Documents {
    now: Timestamp,
    collections: BTreeMap<(RealmPath, Kind), Arc<Collection>>,
    /// First outcomes of proposals, kept until the given time: as long as a copy of a proposal can have an effect (R-6,
    /// ADR 9).
    outcomes: Buckets<(Outcome, Timestamp), ProposalId>,
    /// Reports of the current task.
    reports: Vec<Report>,
    // INVARIANT: the three below are derived from the ones above; `restore` rebuilds them.
    /// Pairs of a referenced document and the document that references it.
    referenced: BTreeSet<(DocumentKey, DocumentKey)>,
    /// Each realm's document, by its key in lower case.
    realm_names: BTreeSet<(DocumentKey, Arc<str>)>,
    /// Time at which each outcome is deleted.
    expirations: BTreeSet<(Timestamp, ProposalId)>,
}

impl ActorState for Documents {
    type Command = DocumentCommand;
    type Change = DocumentChange;

    fn apply(&mut self, committed: Committed<DocumentCommand>, changed: &mut Vec<DocumentChange>) -> Outcome {
        let Committed { log_position, at, id, command, .. } = committed;
        self.advance(at, changed);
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

    fn advance(&mut self, at: Timestamp, _: &mut Vec<DocumentChange>) {
        self.now = self.now.max(at);
        while let Some(&(when, id)) = self.expirations.first()
            && when <= self.now
        {
            self.expirations.pop_first();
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
            collections: self.collections.clone(),
            outcomes: self.outcomes.clone(),
            ..Self::default()
        }
    }

    fn take_reports(&mut self) -> Vec<Report> {
        std::mem::take(&mut self.reports)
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
        for write in writes {
            match self.decide(log_position, &write) {
                Ok(_) if write.change == Change::Keep => {}
                Ok(next) => {
                    let referrers = match next {
                        Some(_) => Vec::new(),
                        None => self.without_references_to(&write.key, log_position),
                    };
                    for (key, next) in referrers.into_iter().chain([(write.key, next)]) {
                        changed.push((key.clone(), next.clone()));
                        undo.push((key.clone(), self.get(&key).cloned()));
                        self.set(key, next);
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
                for (key, former) in undo {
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

    /// Returns the documents that reference `target`, as they are after its deletion.
    fn without_references_to(&self, target: &DocumentKey, log_position: LogPosition) -> Vec<DocumentChange> {
        let without = |key: &DocumentKey| {
            let mut document = Document { revision: log_position, ..Document::clone(self.get(key)?) };
            document.references.retain(|reference| reference != target);
            Some((key.clone(), Some(Arc::new(document))))
        };
        self.referrers(target).filter_map(without).collect()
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
                if let Some(dangling) = references.iter().find(|target| *target != key && self.get(target).is_none()) {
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
            Change::Keep => Ok(stored.cloned()),
            Change::Unpack => Err(Rejection::Protected(key.clone())),
            Change::Delete => {
                if stored.is_none() {
                    return Err(Rejection::Missing(key.clone()));
                }
                if key.kind == Kind::Realm {
                    return Err(Rejection::Protected(key.clone()));
                }
                match self.referrers(key).find(|by| !is_weak_reference(by, key)) {
                    Some(by) => Err(Rejection::Referenced { key: key.clone(), by: by.clone() }),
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

    /// Rejects a new realm whose path differs from an existing one only in case, because realm names ignore case.
    fn require_name(&self, key: &DocumentKey) -> Result<(), Rejection> {
        if key.kind != Kind::Realm || self.get(key).is_some() {
            return Ok(());
        }
        let (name, _) = realm_name(key);
        match self.realm_names.range((name.clone(), "".into())..).next() {
            Some((found, path)) if *found == name => {
                Err(Rejection::Exists(DocumentKey::new(&key.realm, key.kind, path)))
            }
            _ => Ok(()),
        }
    }

    /// Deletes a realm. Rejected while the realm has sub-realms: they must be deleted first, one by one, so that a
    /// mistake cannot delete a whole tree.
    fn delete_realm(
        &mut self,
        log_position: LogPosition,
        realm: &RealmPath,
        when: Precondition,
        changed: &mut Vec<DocumentChange>,
    ) -> Result<Outcome, Rejection> {
        let key = DocumentKey::new(&RealmPath::root(), Kind::Realm, realm.as_str());
        self.require(Precondition::Present, &key)?;
        self.require(when, &key)?;
        let below: Arc<str> = format!("{realm}/").into();
        let realms = self.collection(&RealmPath::root(), Kind::Realm);
        if let Some((child, _)) = realms.range(below.clone()..).next().filter(|(path, _)| path.starts_with(&*below)) {
            return Err(Rejection::Referenced { key, by: DocumentKey::new(&RealmPath::root(), Kind::Realm, child) });
        }
        self.reports.push(Report::Deleted(key.clone()));
        let mut doomed = vec![key];
        let own = self.collections.range((realm.clone(), FIRST_KIND)..).take_while(|((owner, _), _)| owner == realm);
        for ((_, kind), collection) in own {
            doomed.extend(collection.keys().map(|id| DocumentKey::new(realm, *kind, id)));
        }
        for key in doomed {
            changed.push((key.clone(), None));
            self.set(key, None);
        }
        Ok(Outcome::Written(vec![log_position]))
    }

    /// Returns the format level of the cluster.
    pub fn level(&self) -> FormatLevel {
        FormatLevel::of(self.get(formats::key()).map(|document| &**document))
    }

    /// Returns the document with this key.
    pub fn get(&self, key: &DocumentKey) -> Option<&Arc<Document>> {
        self.collections.get(&(key.realm.clone(), key.kind))?.get(&key.id)
    }

    /// Returns all documents of a kind in a realm, by id.
    pub fn collection(&self, realm: &RealmPath, kind: Kind) -> Arc<BTreeMap<Arc<str>, Arc<Document>>> {
        self.collections.get(&(realm.clone(), kind)).cloned().unwrap_or_default()
    }

    /// Returns every document, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = DocumentChange> {
        self.collections.iter().flat_map(|((realm, kind), collection)| {
            collection.iter().map(move |(id, document)| {
                (DocumentKey { realm: realm.clone(), kind: *kind, id: id.clone() }, Some(document.clone()))
            })
        })
    }

    /// Returns the outcomes kept for retries, and until when, sorted by proposal id.
    pub fn outcomes(&self) -> &Buckets<(Outcome, Timestamp), ProposalId> {
        &self.outcomes
    }

    fn referrers<'d>(&'d self, key: &DocumentKey) -> impl Iterator<Item = &'d DocumentKey> {
        // The smallest possible key, so that the range starts at the first entry for `key`.
        let least = DocumentKey { realm: RealmPath::from(""), kind: FIRST_KIND, id: "".into() };
        self.referenced
            .range((key.clone(), least)..)
            .take_while(move |(target, _)| target == key)
            .map(|(_, by)| by)
            .filter(move |by| *by != key)
    }

    /// Stores or deletes a document, and updates the indexes. All changes go through this function.
    fn set(&mut self, key: DocumentKey, next: Option<Arc<Document>>) {
        let place = (key.realm.clone(), key.kind);
        let collection = self.collections.entry(place.clone()).or_default();
        let former = match &next {
            Some(document) => Arc::make_mut(collection).insert(key.id.clone(), document.clone()),
            None => Arc::make_mut(collection).remove(&key.id),
        };
        if collection.is_empty() {
            self.collections.remove(&place);
        }
        match (key.kind, &next) {
            (Kind::Realm, Some(_)) => drop(self.realm_names.insert(realm_name(&key))),
            (Kind::Realm, None) => drop(self.realm_names.remove(&realm_name(&key))),
            _ => {}
        }
        for target in former.iter().flat_map(|document| &document.references) {
            self.referenced.remove(&(target.clone(), key.clone()));
        }
        for target in next.iter().flat_map(|document| &document.references) {
            self.referenced.insert((target.clone(), key.clone()));
        }
    }

    /// Turns a frozen copy into one that can be changed.
    #[must_use]
    pub fn thawed(mut self) -> Self {
        let references = |(key, document): DocumentChange| {
            let targets = document.map_or_else(Vec::new, |document| document.references.clone());
            targets.into_iter().map(move |target| (target, key.clone()))
        };
        self.referenced = self.iter().flat_map(references).collect();
        self.realm_names =
            self.iter().filter(|(key, _)| key.kind == Kind::Realm).map(|(key, _)| realm_name(&key)).collect();
        self.expirations = self.outcomes.iter().map(|(&id, &(_, forget))| (forget, id)).collect();
        self
    }

    /// Rebuilds the documents from the contents of a snapshot.
    pub(crate) fn restore(
        now: Timestamp,
        documents: impl IntoIterator<Item = (DocumentKey, Document)>,
        outcomes: impl IntoIterator<Item = (ProposalId, Outcome, Timestamp)>,
    ) -> Self {
        let mut restored = Self { now, ..Self::default() };
        for (key, document) in documents {
            restored.set(key, Some(Arc::new(document)));
        }
        for (id, outcome, forget) in outcomes {
            restored.remember(id, outcome, forget);
        }
        restored
    }
}

/// Kind that is sorted before all others.
const FIRST_KIND: Kind = Kind::Settings;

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
}
