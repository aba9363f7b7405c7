//! Transactional authorization: a policy requires a user to authenticate for one request, and then allows it once (ADR
//! 20).
//!
//! | step | requirement                                                | here                           |
//! |------|------------------------------------------------------------|--------------------------------|
//! | 1    | bound to realm, resource, subject, session and strategy    | [`Ask::opened`], [`Ask::what`] |
//! | 1    | a random UUID, 180 seconds                                 | [`new_id`], [`LIFE`]           |
//! | 2    | the same session authenticates; else 401                   | [`pending`], [`begin`]         |
//! | 3    | completed                                                  | [`complete`]                   |
//! | 4    | realm, resource and subject match: satisfied, and consumed | [`is_completed`], [`consume`]   |
//!
//! Every step is decided by the log (`raft::transactions`), not by the views of a node; the views only show which steps
//! are worth trying. An id is not a secret: it is useless without the session for which it was created.

use crate::{
    app::{AppState, Payer, Purpose},
    identity::caller::Caller,
    state::consensus::Unavailable,
};
use quorate_crypto::secrets::{HandleKind, hash, sha256};
use quorate_policy::circumstances::TransactionAsk;
use quorate_raft::{
    Command, DurationMs, Outcome, RealmPath, Rejection, TokenHash,
    limits::MAX_STRATEGY_BYTES,
    transactions::{Stage, Step, Transact, Transaction, TransactionData},
};
use std::sync::Arc;

/// Lifetime of a transaction. AM has no setting for it.
pub const LIFE: DurationMs = DurationMs::from_secs(180);

/// Creates a new id.
pub fn new_id() -> String {
    uuid::Uuid::new_v4().to_string()
}

/// Confirmation that a policy requires.
#[derive(Clone, Copy)]
pub struct Ask<'a> {
    /// Realm of the policy.
    pub realm: &'a RealmPath,
    /// Question of the policy's condition.
    pub condition: &'a TransactionAsk<'a>,
    /// Caller whose session is evaluated.
    pub owner: &'a Caller,
}

impl Ask<'_> {
    /// Returns a digest of what the user confirms. It includes the user's generation: when the generation advances,
    /// earlier confirmations become invalid (G3).
    pub fn what(&self) -> TokenHash {
        let TransactionAsk { resource, user, strategy, specifier, .. } = *self.condition;
        let mut message = Vec::new();
        for part in [self.realm.as_str(), resource, user.as_str(), strategy, specifier] {
            message.extend((part.len() as u64).to_be_bytes());
            message.extend(part.as_bytes());
        }
        message.extend(self.owner.session.data.generation.0.to_be_bytes());
        TokenHash(sha256(&message))
    }

    /// Returns the data of a new transaction; `None` if the strategy is too long.
    pub fn opened(&self) -> Option<Arc<TransactionData>> {
        let TransactionAsk { strategy, specifier, .. } = *self.condition;
        (strategy.len() + specifier.len() <= MAX_STRATEGY_BYTES).then(|| {
            Arc::new(TransactionData {
                realm: self.realm.clone(),
                subject: self.owner.session.data.subject.clone(),
                session: self.owner.hash,
                what: self.what(),
                strategy: strategy.into(),
                specifier: specifier.into(),
                life: LIFE,
            })
        })
    }
}

fn stored(app: &AppState, id: &str) -> Option<Arc<Transaction>> {
    app.views().transaction(&hash(HandleKind::Transaction, id))
}

/// Whether `id` is completed for `what`, and not consumed as far as this node knows.
pub fn is_completed(app: &AppState, id: &str, what: &TokenHash) -> bool {
    stored(app, id).is_some_and(|known| matches!(known.stage, Stage::Completed(_)) && known.data.what == *what)
}

/// Returns what `caller` has to confirm in `realm` for `id`, if nobody has begun it.
pub fn pending(app: &AppState, realm: &RealmPath, id: &str, caller: &Caller) -> Option<Arc<TransactionData>> {
    let known = stored(app, id).filter(|known| known.stage == Stage::Created)?;
    let data = &known.data;
    let is_theirs = data.realm == *realm && data.session == caller.hash && data.subject == caller.session.data.subject;
    is_theirs.then(|| data.clone())
}

/// Proposes a step; returns whether the log accepted it.
async fn done(app: &AppState, id: &str, step: Step) -> Result<bool, Unavailable> {
    let transact = Transact { hash: hash(HandleKind::Transaction, id), step };
    match app.propose(Command::Transact(transact), &Payer::Server, Purpose::Upkeep).await? {
        Outcome::Done | Outcome::Issued { .. } => Ok(true),
        Outcome::Rejected(Rejection::UnknownToken) => Ok(false),
        Outcome::Rejected(Rejection::Full) => Err(Unavailable::Overloaded),
        Outcome::Rejected(_) | Outcome::Written(_) => Err(Unavailable::Unknown),
    }
}

/// Creates a transaction.
///
/// # Errors
/// Without a decision, or if there are too many transactions.
pub async fn open(app: &AppState, id: &str, data: Arc<TransactionData>) -> Result<(), Unavailable> {
    done(app, id, Step::Open(data)).await.map(drop)
}

/// Begins a transaction; returns whether `caller` is the one who began it.
///
/// # Errors
/// Without a decision.
pub async fn begin(app: &AppState, id: &str, caller: &Caller) -> Result<bool, Unavailable> {
    done(app, id, Step::Begin(caller.hash)).await
}

/// Completes a transaction that `caller` has begun; returns whether it is now confirmed.
///
/// # Errors
/// Without a decision.
pub async fn complete(app: &AppState, id: &str, caller: &Caller) -> Result<bool, Unavailable> {
    done(app, id, Step::Complete(caller.hash)).await
}

/// Consumes a transaction. Returns true for exactly one of all concurrent attempts on all nodes (G4).
///
/// # Errors
/// Without a decision.
pub async fn consume(app: &AppState, id: &str, what: TokenHash) -> Result<bool, Unavailable> {
    done(app, id, Step::Use(what)).await
}
