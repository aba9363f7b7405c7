//! Application state shared by request handlers: consensus, read views, passwords and keys.
//!
//! Rule (G2): a handler that makes a security decision calls [`AppState::read_barrier`] once, before it reads
//! views. The result, [`Consistent`](consistent::Consistent), is required to authenticate a caller. Only a permit may
//! be based on a [read lease](leased) instead (G16).

pub mod account_changes;
pub mod addresses;
pub mod client_documents;
pub mod closed;
pub mod consistent;
pub mod denial;
pub mod difference;
pub mod disk;
pub mod leased;
pub mod links;
pub mod login_limits;
pub mod memory;
pub mod pace;
mod payer;
pub mod published;
pub mod realm_purge;
pub mod reference_purge;
pub mod retained;
pub mod retries;
pub mod rings;
pub mod rules;
pub(crate) mod secret_members;
pub mod settling;
pub mod site;
pub mod staged;
pub mod staging_copy;
pub mod upstream_groups;
pub mod usage;
pub(crate) mod user_change;
pub(crate) mod user_names;

pub use crate::state::writes::{delete, put};
pub use payer::{Payer, Purpose};

use crate::{
    audit::Audit,
    state::{
        actors::{
            Actors,
            sessions::{ListSessions, Listed, PIECE, SessionSelection},
        },
        consensus::{Consensus, Isolation, Unavailable},
        master_key,
        records::Unreadable,
        views::{Entry, Ordered, Views},
    },
};
use account_changes::AccountChanges;
use actix::MailboxError;
use client_documents::ClientDocuments;
use denial::Denial;
use login_limits::LoginLimits;
use memory::MemoryLimits;
use quorate_base::{boxed, telemetry::log::LogFormat};
use quorate_crypto::{keys::KeyRing, passwords::Passwords};
use quorate_js::Engine;
use quorate_outbound::{ldap::Directories, mail::Mailer, web_client::WebClient};
use quorate_policy::PolicySetIndex;
use quorate_raft::{
    Command, FormatLevel, Kind, LogPosition, Outcome, RealmPath, Rejection, Session, Timestamp, TokenHash, Write,
    blacklist::Spend,
    documents::WriteDocuments,
    events::{Announce, Event, Revocation},
};
use retained::Retained;
pub use retries::AttemptError;
use retries::{Retries, RetryQueues};
use rules::EvaluationState;
use site::SiteSettings;
use staging_copy::StagingCopies;
use std::{
    hash::Hash,
    io,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use user_change::UserChange;

/// Application state, shared by all workers; cheap to clone.
#[derive(Clone)]
pub struct AppState(Arc<Parts>);

/// Parts of [`AppState`].
pub struct Parts {
    /// Commits commands to the log.
    pub consensus: Arc<dyn Consensus>,
    /// Owners of the replicated state.
    pub actors: Arc<Actors>,
    /// Read views of the replicated state.
    pub views: Arc<Views>,
    /// Hashes and verifies passwords and secrets.
    pub passwords: Passwords,
    /// Encrypts and decrypts private keys.
    pub keys: KeyRing,
    /// Audit recorder.
    pub audit: Audit,
    /// Rules for policy evaluation.
    pub rules: EvaluationState,
    /// Limits for failed attempts.
    pub login_limits: LoginLimits,
    /// Limits on the memory of the replicated state.
    pub memory: MemoryLimits,
    /// External appearance: base paths, hosts, cookies.
    pub site: SiteSettings,
    /// First half of `auditTrackingId`.
    pub audit_process: u128,
    /// Second half of `auditTrackingId`.
    pub audit_counter: AtomicU64,
    /// Queues for changes that lost a conflict.
    pub retry_queues: RetryQueues,
    /// Held during a step of [`reference_purge`] and the pause after it.
    pub purge_step: tokio::sync::Mutex<()>,
    /// Trials of configuration changes.
    pub staging_copies: StagingCopies,
    /// Engine for scripts.
    pub scripts: Engine,
    /// Fetches what clients publish.
    pub web_client: WebClient,
    /// Fetches and caches client ID metadata documents.
    pub client_documents: Arc<ClientDocuments>,
    /// Keeps the keys of workload issuers across writes of their documents.
    pub retained: Arc<Retained>,
    /// Sends mail.
    pub mailer: Mailer,
    /// Changes of accounts that wait for their mail.
    pub account_changes: AccountChanges,
    /// Asks LDAP directories.
    pub directories: Directories,
}

/// Reason why documents were not written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WriteError {
    /// Rejected by the log.
    #[error("refused: {}", .0.label())]
    Rejected(Rejection),
    /// Not proposed, because the writer may not make the change.
    #[error(transparent)]
    Denied(#[from] Denial),
    /// No decision.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

impl From<Unreadable> for WriteError {
    fn from(unreadable: Unreadable) -> Self {
        Unavailable::from(unreadable).into()
    }
}

impl AppState {
    /// Creates the state from its parts.
    pub fn new(parts: Parts) -> Self {
        Self(Arc::new(parts))
    }

    /// Creates a state with the same settings on other replicated data. Nothing that happens there is recorded.
    ///
    /// # Errors
    /// If the system cannot start a thread.
    pub fn over(
        &self,
        consensus: Arc<dyn Consensus>,
        actors: Arc<Actors>,
        views: Arc<Views>,
        passwords: Passwords,
    ) -> io::Result<Self> {
        let Parts { keys, rules, login_limits, site, audit_process, scripts, web_client, directories, .. } = &*self.0;
        Ok(Self::new(Parts {
            consensus,
            actors,
            views,
            passwords,
            keys: keys.clone(),
            audit: Audit::start(Default::default(), LogFormat::Text)?,
            rules: EvaluationState::new(&rules::RuleSettings { strict: rules.strict, ..Default::default() }),
            login_limits: login_limits.clone(),
            memory: MemoryLimits::unlimited(),
            site: site.clone(),
            audit_process: *audit_process,
            audit_counter: AtomicU64::new(1),
            retry_queues: RetryQueues::default(),
            purge_step: Default::default(),
            staging_copies: StagingCopies::default(),
            scripts: scripts.clone(),
            web_client: web_client.clone(),
            client_documents: self.0.client_documents.clone(),
            retained: self.0.retained.clone(),
            mailer: Mailer::mute(),
            account_changes: AccountChanges::default(),
            directories: directories.clone(),
        }))
    }

    /// Returns the actors of the replicated state.
    pub fn actors(&self) -> &Actors {
        &self.0.actors
    }

    /// Returns the engine for scripts.
    pub fn scripts(&self) -> &Engine {
        &self.0.scripts
    }

    /// Returns the client that fetches what clients publish.
    pub fn web_client(&self) -> &WebClient {
        &self.0.web_client
    }

    /// Returns the cache of client ID metadata documents.
    pub fn client_documents(&self) -> &ClientDocuments {
        &self.0.client_documents
    }

    /// Returns the values that outlive revisions of documents.
    pub fn retained(&self) -> &Retained {
        &self.0.retained
    }

    /// Returns what sends mail.
    pub fn mailer(&self) -> &Mailer {
        &self.0.mailer
    }

    /// Returns the changes of accounts that this node writes.
    pub fn account_changes(&self) -> &AccountChanges {
        &self.0.account_changes
    }

    /// Returns what asks LDAP directories.
    pub fn directories(&self) -> &Directories {
        &self.0.directories
    }

    /// Returns the trials.
    pub fn staging_copies(&self) -> &StagingCopies {
        &self.0.staging_copies
    }

    /// Returns the read views. See the rule in the module.
    pub fn views(&self) -> &Arc<Views> {
        &self.0.views
    }

    /// Returns the service for passwords and client secrets.
    pub fn passwords(&self) -> &Passwords {
        &self.0.passwords
    }

    /// Removes cached secrets of clients that were deleted or changed (G8).
    pub fn forget_secrets(&self) {
        let views = self.views();
        self.passwords().forget(|key| views.entry(key).map(|entry| entry.document.revision));
    }

    /// Returns the service that encrypts secrets, with the master key that this node's state names.
    pub fn keys(&self) -> &KeyRing {
        master_key::follow(self.views(), self.0.keys.master());
        &self.0.keys
    }

    /// Returns the audit recorder.
    pub fn audit(&self) -> &Audit {
        &self.0.audit
    }

    /// Returns the rules for policy evaluation.
    pub fn rules(&self) -> &EvaluationState {
        &self.0.rules
    }

    /// Returns the limits for failed attempts.
    pub fn login_limits(&self) -> &LoginLimits {
        &self.0.login_limits
    }

    /// Whether this node has applied the entry at `revision`. Before it returns false, it appends one more entry,
    /// because after a snapshot the views do not know their position.
    ///
    /// # Errors
    /// Without quorum.
    pub async fn has_reached(&self, revision: LogPosition) -> Result<bool, Unavailable> {
        if self.0.views.applied() >= revision {
            return Ok(true);
        }
        self.tick().await?;
        Ok(self.0.views.applied() >= revision)
    }

    /// Appends an entry that only advances log time.
    ///
    /// # Errors
    /// Without a decision.
    pub async fn tick(&self) -> Result<(), Unavailable> {
        self.propose(Command::Tick, &Payer::Server, Purpose::Upkeep).await.map(drop)
    }

    /// Returns the external appearance.
    pub fn site(&self) -> &SiteSettings {
        &self.0.site
    }

    /// Proposes a command to the log, within the [limits](memory) for its payer and purpose. Its changes are recorded in
    /// the audit once the log has accepted them.
    ///
    /// # Errors
    /// If there is no answer. A rejection is not an error but an [`Outcome::Rejected`]. [`Unavailable::Overloaded`]
    /// also if the change cannot be recorded and the settings require that.
    pub async fn propose(&self, command: Command, payer: &Payer, purpose: Purpose) -> Result<Outcome, Unavailable> {
        let pending = self.0.audit.observe(&self.0.views, &command).map_err(|_| Unavailable::Overloaded)?;
        let account_changes = self.0.account_changes.of(&self.0.views, &command);
        let (command, admitted) = self.apply_limits(command, payer, purpose)?;
        self.note_proposal(&command);
        let outcome = self.settle_limits(admitted, payer, self.0.consensus.propose(command).await)?;
        if let Some(pending) = pending {
            pending.record(&outcome);
        }
        if matches!(outcome, Outcome::Written(_)) {
            self.0.account_changes.publish(account_changes);
        }
        self.settled_after_proposal().await?;
        Ok(outcome)
    }

    /// Proposes a revocation, and tells the streams of its realm in the same entry. While the realm has none, the entry
    /// is one that every release can read (G10). If the first stream was opened meanwhile, a second entry tells it.
    ///
    /// # Errors
    /// As [`Self::propose`].
    pub async fn revoke(&self, revocation: Revocation, event: Event, payer: &Payer) -> Result<Outcome, Unavailable> {
        let has_streams = || self.0.views.feed(&event.realm).is_some();
        if !has_streams() {
            let outcome = self.propose(revocation.clone().into(), payer, Purpose::EndAccess).await?;
            if outcome != Outcome::Done || !has_streams() {
                return Ok(outcome);
            }
        }
        self.propose(Command::Announce(Box::new(Announce { revocation, event })), payer, Purpose::EndAccess).await
    }

    /// Records in the log that something was used that counts once, such as a signed statement. Returns false if it was
    /// used before, on whatever node, or if `until` has passed. Then the record disappears.
    ///
    /// # Errors
    /// Without a decision.
    pub async fn consume(&self, hash: TokenHash, until: Timestamp, payer: &Payer) -> Result<bool, Unavailable> {
        match self.propose(Command::Spend(Spend { hash, until }), payer, Purpose::SignIn).await? {
            Outcome::Done => Ok(true),
            Outcome::Rejected(Rejection::Replayed | Rejection::Expired) => Ok(false),
            Outcome::Rejected(_) => Err(Unavailable::Overloaded),
            Outcome::Issued { .. } | Outcome::Written(_) => Err(Unavailable::Unknown),
        }
    }

    /// See [`Consensus::cluster_status`].
    pub async fn cluster_status(&self) -> serde_json::Value {
        self.0.consensus.cluster_status().await
    }

    /// See [`Consensus::foreign_nodes`].
    pub async fn foreign_nodes(&self) -> Vec<String> {
        self.0.consensus.foreign_nodes().await
    }

    /// See [`Consensus::ask_others`].
    pub async fn ask_others(&self, question: serde_json::Value) -> Vec<(u64, serde_json::Value)> {
        self.0.consensus.ask_others(question).await
    }

    /// See [`Consensus::ask`].
    pub async fn ask(&self, node: u64, question: serde_json::Value, time_limit: Duration) -> Option<serde_json::Value> {
        self.0.consensus.ask(node, question, time_limit).await
    }

    /// See [`Consensus::isolation`].
    pub fn isolation(&self) -> Option<&Isolation> {
        self.0.consensus.isolation()
    }

    /// See [`Consensus::node_id`].
    pub fn node_id(&self) -> Option<u64> {
        self.0.consensus.node_id()
    }

    /// Returns the format level of the cluster. A feature whose data older nodes would misread must check it (ADR 35).
    pub fn format_level(&self) -> FormatLevel {
        self.0.views.format_level()
    }

    /// See [`Consensus::raise_format_level`].
    ///
    /// # Errors
    /// The reason why the level cannot be raised now.
    pub async fn raise_format_level(&self) -> Result<(), String> {
        self.0.consensus.raise_format_level().await
    }

    /// Writes all documents or none, by the server's own rules. A change for a caller needs [`write_as`](Self::write_as),
    /// and so does any change of an enrolled user's credentials. See [`addresses`] for email addresses.
    ///
    /// # Errors
    /// If a precondition or reference does not hold, if credentials would change, or without a decision.
    #[boxed]
    pub async fn write(
        &self,
        writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Vec<LogPosition>, WriteError> {
        UserChange::all(self.views(), &writes).iter().try_for_each(UserChange::check_keeps_credentials)?;
        self.write_with_links(writes, payer, purpose).await
    }

    /// Proposes writes that have passed all guards.
    async fn write_unguarded(
        &self,
        writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Vec<LogPosition>, WriteError> {
        closed::check_writes(self.views(), &writes)?;
        let deleted = reference_purge::before_write(self, &writes).await?;

        match self.propose(Command::WriteDocuments(WriteDocuments(writes)), payer, purpose).await? {
            Outcome::Written(revisions) => {
                reference_purge::after_write(self, &deleted).await;
                Ok(revisions)
            }
            Outcome::Rejected(rejection) => Err(WriteError::Rejected(rejection)),
            Outcome::Done | Outcome::Issued { .. } => unreachable!("documents are written or refused"),
        }
    }

    /// Returns the attempts for a change of `what` that reads before it writes.
    pub fn retries(&self, what: &(impl Hash + ?Sized)) -> Retries<'_> {
        self.0.retry_queues.retries(self, what)
    }

    /// Returns a document.
    pub fn document(&self, realm: &RealmPath, kind: Kind, id: &str) -> Option<Arc<Entry>> {
        self.0.views.document(realm, kind, id)
    }

    /// Returns all documents of a kind in a realm, sorted by id.
    pub fn rows(&self, realm: &RealmPath, kind: Kind) -> Ordered {
        self.0.views.rows(realm, kind)
    }

    /// Returns at most `most` valid sessions, without a scan over others.
    ///
    /// # Errors
    /// [`Unavailable::Overloaded`] if the owner's mailbox is full.
    pub async fn sessions_of(&self, whose: SessionSelection, most: usize) -> Result<Listed, Unavailable> {
        self.search_sessions(whose, most, |_| true).await
    }

    /// Returns at most `most` valid sessions that fit. Reads them in pieces, between which other work goes on.
    ///
    /// # Errors
    /// As [`Self::sessions_of`].
    pub async fn search_sessions(
        &self,
        whose: SessionSelection,
        most: usize,
        fits: impl Fn(&Session) -> bool,
    ) -> Result<Listed, Unavailable> {
        self.search_sessions_in_pieces(PIECE, whose, most, fits).await
    }

    /// Like [`Self::search_sessions`], in pieces of `limit` sessions.
    ///
    /// # Errors
    /// As [`Self::sessions_of`].
    pub async fn search_sessions_in_pieces(
        &self,
        limit: usize,
        whose: SessionSelection,
        most: usize,
        fits: impl Fn(&Session) -> bool,
    ) -> Result<Listed, Unavailable> {
        let (mut found, mut after) = (Vec::new(), None);
        loop {
            let piece = self.list_sessions(ListSessions { whose: whose.clone(), after, limit }).await?;
            after = piece
                .last()
                .filter(|_| piece.len() == limit)
                .map(|(hash, session)| (session.data.subject.clone(), *hash));
            let unexpired = piece.into_iter().filter(|(_, session)| session.expires() > self.0.views.log_time());
            found.extend(unexpired.filter(|(_, session)| fits(session)).take(most - found.len()));
            if after.is_none() || found.len() == most {
                return Ok(found);
            }
            // The owner may have answered before this task began to wait.
            tokio::task::yield_now().await;
        }
    }

    async fn list_sessions(&self, question: ListSessions) -> Result<Listed, Unavailable> {
        let owner = self.0.actors.sessions();
        if !owner.connected() {
            return Err(Unavailable::NoQuorum);
        }
        match tokio::time::timeout(Duration::from_secs(2), owner.send(question)).await {
            Ok(Ok(listed)) => Ok(listed),
            Ok(Err(MailboxError::Closed)) => Err(Unavailable::NoQuorum),
            Ok(Err(MailboxError::Timeout)) | Err(_) => Err(Unavailable::Overloaded),
        }
    }

    /// Returns a compiled policy set.
    pub fn policy_set(&self, realm: &RealmPath, name: &str) -> Option<Arc<PolicySetIndex>> {
        self.0.views.policy_set(realm, name)
    }

    /// Whether a realm exists.
    pub fn realm_exists(&self, realm: &RealmPath) -> bool {
        *realm == RealmPath::root() || self.document(&RealmPath::root(), Kind::Realm, realm.as_str()).is_some()
    }

    /// Returns the two halves of a new `auditTrackingId`.
    pub fn next_audit(&self) -> (u128, u64) {
        (self.0.audit_process, self.0.audit_counter.fetch_add(1, Ordering::Relaxed))
    }
}
