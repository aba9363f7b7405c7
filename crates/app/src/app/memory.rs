//! Limits on the memory that requests can occupy on every node (G8, ADR 43). Every proposal passes them.
//!
//! | limit                      | decided by                        | when it is reached                          |
//! |----------------------------|-----------------------------------|---------------------------------------------|
//! | quota of a client          | the log                           | the client gets no new tokens or codes      |
//! | budgets of [`anonymous`]   | the node that gets the request    | that kind of request is rejected            |
//! | budget of the whole state  | that node, by its applied state   | only reads, revocations and administration  |

pub mod anonymous;

use super::AppState;
use crate::{
    audit::context,
    state::{
        consensus::{MemoryLimit, Unavailable},
        privileges,
        views::Views,
    },
};
use anonymous::{AnonymousBudgets, Pending};
use quorate_base::telemetry::{self, label, log::LogLimiter};
use quorate_raft::{
    Command, DurationMs, FormatLevel, Outcome, Rejection, Write,
    documents::Change,
    grant_sets::{devices::DeviceStep, quota::Amount},
};
use std::sync::LazyLock;

/// Limits of this node.
pub struct MemoryLimits {
    state_bytes: u64,
    client: Amount,
    anonymous: AnonymousBudgets,
}

impl MemoryLimits {
    /// Creates the limits from the budget of the whole state, and the quota of each client.
    pub fn new(state_bytes: u64, client: Amount) -> Self {
        Self { state_bytes, client, anonymous: AnonymousBudgets::new(state_bytes) }
    }

    /// Returns limits that are never reached, for copies of the state.
    pub fn unlimited() -> Self {
        Self::new(u64::MAX, Amount { tokens: u64::MAX, bytes: u64::MAX })
    }
}

impl AppState {
    /// Returns the budget of the whole state, in bytes.
    pub fn state_budget(&self) -> u64 {
        self.0.memory.state_bytes
    }

    /// Reserves `bytes` for a record that the current request stores for `life`, although its caller is unknown.
    ///
    /// # Errors
    /// If the caller's address, or all such callers together, have reached their budget.
    pub fn reserve_anonymous(&self, kind: Pending, bytes: u64, life: DurationMs) -> Result<(), Unavailable> {
        let address = context::current().and_then(|context| context.address()).map(|client| client.ip);
        let is_reserved = self.0.memory.anonymous.reserve(kind, address, bytes, life);
        if is_reserved { Ok(()) } else { Err(report(MemoryLimit::Anonymous)) }
    }

    /// Whether the state has reached its budget.
    pub(super) fn is_state_full(&self) -> bool {
        self.views().state_bytes() >= self.state_budget()
    }

    /// Returns the command to propose, with the client's quota. Rejects it if the state `is_full`, unless it is essential.
    pub(super) fn apply_limits(&self, command: Command, is_full: bool) -> Result<Command, Unavailable> {
        let has_quotas = self.format_level() >= FormatLevel::L4;
        // A redemption still reaches the log, with a quota of nothing, because a replay has to revoke its grant.
        let is_left_to_log = has_quotas && matches!(command, Command::Redeem(_));
        if is_full && !is_left_to_log && !is_essential(self.views(), &command, self.state_budget()) {
            return Err(report(MemoryLimit::State));
        }
        let quota = if is_full { Amount::default() } else { self.0.memory.client };
        Ok(if has_quotas { command.within(quota) } else { command })
    }
}

/// Turns a rejection by a quota into the error that names the limit.
pub(super) fn check_outcome(outcome: Outcome, was_full: bool) -> Result<Outcome, Unavailable> {
    match outcome {
        Outcome::Rejected(Rejection::TokenQuota) if was_full => Err(report(MemoryLimit::State)),
        Outcome::Rejected(Rejection::TokenQuota) => Err(report(MemoryLimit::ClientTokens)),
        Outcome::Rejected(Rejection::ByteQuota) => Err(report(MemoryLimit::ClientBytes)),
        outcome => Ok(outcome),
    }
}

/// Whether a command is accepted although the state has reached its `budget`.
fn is_essential(views: &Views, command: &Command, budget: u64) -> bool {
    match command {
        Command::IssueAccess(_)
        | Command::IssueOnce(..)
        | Command::IssueCode(_)
        | Command::StartGrant(_)
        | Command::Redeem(_)
        | Command::RedeemCode(_)
        | Command::RedeemWithRefresh(_)
        | Command::Refresh(_)
        | Command::WithinQuota(..) => false,
        Command::Device(device) => !matches!(device.step, DeviceStep::Open(..)),
        Command::CreateSession(create) => privileges::is_administrator(views, &create.data.subject),
        Command::StartSession(start) => privileges::is_administrator(views, &start.data.subject),
        // Reads and revocations need these for client assertions and DPoP proofs, so they have a reserve.
        Command::Spend(_) => views.state_bytes() < budget.saturating_add(budget / 8),
        Command::WriteDocuments(writes) => !is_registration(views, &writes.0),
        // These end or change what exists, or have a fixed limit of their own.
        Command::Tick
        | Command::ComputeDigest
        | Command::RaiseLevel(_)
        | Command::RevokeAccess(_)
        | Command::RevokeGrant(_)
        | Command::BlacklistJti(_)
        | Command::Announce(_)
        | Command::TouchSession(_)
        | Command::UpdateSession(_)
        | Command::DestroySession(_)
        | Command::DestroySessionsOf(_)
        | Command::DeleteRealm(_)
        | Command::RemoveRealm(_)
        | Command::NoteFailure(_)
        | Command::ClearFailures(_)
        | Command::Transact(_)
        | Command::Suspend(_)
        | Command::Resume(_)
        | Command::Stream(_) => true,
    }
}

/// Whether a request without a session creates a document and deletes none, as the registration of a user or client does.
fn is_registration(views: &Views, writes: &[Write]) -> bool {
    let creates = |write: &Write| matches!(write.change, Change::Put { .. }) && views.entry(&write.key).is_none();
    context::current().is_some_and(|context| context.user().is_none_or(|user| user.session.is_none()))
        && writes.iter().any(creates)
        && !writes.iter().any(|write| write.change == Change::Delete)
}

/// Counts and logs a rejection.
fn report(limit: MemoryLimit) -> Unavailable {
    static LOGGED: LazyLock<LogLimiter> = LazyLock::new(LogLimiter::default);
    metrics::counter!(telemetry::MEMORY_REJECTIONS, label::REASON => limit.label()).increment(1);
    let context = context::current().filter(|_| limit.is_caused_by_caller());
    let caller = context.as_ref().and_then(|context| Some(&*context.user()?.id));
    if LOGGED.is_due((limit.label(), caller)).is_some() {
        let address = context.as_ref().and_then(|context| Some(context.address()?.ip.to_string()));
        tracing::warn!(
            limit = limit.label(),
            caller,
            address,
            "a memory limit rejects requests: see docs/operations/memory.md"
        );
    }
    limit.into()
}
