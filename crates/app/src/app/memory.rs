//! Limits on the memory that requests can occupy on every node (G8, ADR 43, ADR 58). Every proposal passes them.
//!
//! | limit                                   | decided by                      | when it is reached                      |
//! |-----------------------------------------|---------------------------------|-----------------------------------------|
//! | quotas of a user, a client and a realm  | the node that gets the request  | that payer stores nothing new           |
//! | quota of a client in one shard          | the log                         | the same                                |
//! | budgets of [`anonymous`]                | the node that gets the request  | that kind of request is rejected        |
//! | budget of the whole state               | that node, by its applied state | see [`Need`]                            |
//!
//! A quota has a size, and also a share of the memory that all others leave. So no number of payers fills the budget before
//! each of them is rejected, while one that holds little is served as long as anything is free.

pub mod anonymous;
mod blacklisted;
mod payers;

use super::{AppState, need::Need};
use crate::{
    audit::context,
    state::{
        consensus::{MemoryLimit, Unavailable},
        privileges,
    },
};
use anonymous::{AnonymousBudgets, Pending};
use blacklisted::Blacklisted;
use payers::Payers;
use quorate_base::{
    telemetry::{self, label, log::LogLimiter},
    text::network::owner_of,
};
use quorate_raft::{
    ClientId, Command, DurationMs, FormatLevel, Outcome, OwnerId, RealmPath, Rejection, Timestamp,
    documents::STORED_BYTES, grant_sets::quota::Amount,
};
use std::sync::LazyLock;

/// Size that a payer may hold of what removing access needs, whatever is free: a few sessions of an administrator, or some
/// used assertions and revocations.
const GUARANTEED_BYTES: u64 = 32 << 10;

/// Less than any stored token takes.
const SMALLEST_TOKEN_BYTES: u64 = 32;

/// Shares of the memory that others leave, in sixteenths. They are also the default sizes, as shares of the budget.
const USER_SHARE: u64 = 1;
const CLIENT_SHARE: u64 = 8;
const DOCUMENTS_SHARE: u64 = 8;
const REALM_SHARE: u64 = 14;

/// Sizes of the quotas, in bytes. `None` stands for the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QuotaSettings {
    /// Sessions, access tokens and codes of a user.
    pub user_bytes: Option<u64>,
    /// Tokens and codes of a client.
    pub client_bytes: Option<u64>,
    /// Their number; `None` for no limit.
    pub client_tokens: Option<u64>,
    /// Everything in a realm.
    pub realm_bytes: Option<u64>,
}

#[derive(Clone, Copy)]
struct Quota {
    bytes: u64,
    /// The most that the payer may hold while nobody else holds anything. It shrinks with the free memory.
    alone: u64,
}

impl Quota {
    fn new(budget: u64, share: u64, bytes: Option<u64>) -> Self {
        let default = budget / 16 * share;
        Self { bytes: bytes.unwrap_or(default), alone: bytes.unwrap_or(0).max(default) }
    }

    /// Whether a payer that holds `own` bytes of `total` has reached the quota.
    fn is_reached(self, own: u64, total: u64, budget: u64) -> bool {
        let left_by_others = budget.saturating_sub(total.saturating_sub(own));
        own >= self.bytes || u128::from(own) * u128::from(budget) >= u128::from(self.alone) * u128::from(left_by_others)
    }
}

/// Limits of this node.
pub struct MemoryLimits {
    state_bytes: u64,
    user: Quota,
    client: Quota,
    client_tokens: u64,
    documents: Quota,
    realm: Quota,
    /// Size of the state below which no limit can be reached.
    ample_below: u64,
    anonymous: AnonymousBudgets,
    blacklisted: Blacklisted,
}

impl MemoryLimits {
    /// Creates the limits from the budget of the whole state.
    pub fn new(state_bytes: u64, settings: QuotaSettings) -> Self {
        let user = Quota::new(state_bytes, USER_SHARE, settings.user_bytes);
        let client = Quota::new(state_bytes, CLIENT_SHARE, settings.client_bytes);
        let realm = Quota::new(state_bytes, REALM_SHARE, settings.realm_bytes);
        let documents = Quota::new(
            state_bytes,
            DOCUMENTS_SHARE,
            settings.realm_bytes.map(|bytes| bytes / REALM_SHARE * DOCUMENTS_SHARE),
        );
        let client_tokens = settings.client_tokens.unwrap_or(u64::MAX);
        let lowest = [user.bytes, client.bytes, documents.bytes, client_tokens.saturating_mul(SMALLEST_TOKEN_BYTES)];
        Self {
            state_bytes,
            user,
            client,
            client_tokens,
            documents,
            realm,
            ample_below: lowest.into_iter().fold(state_bytes, u64::min),
            anonymous: AnonymousBudgets::new(state_bytes),
            blacklisted: Blacklisted::default(),
        }
    }

    /// Returns limits that are never reached, for copies of the state.
    pub fn unlimited() -> Self {
        Self::new(u64::MAX, QuotaSettings::default())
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

    /// Counts the record of a revocation against the user of the token, or else its client.
    pub(super) fn charge_revocation(
        &self,
        realm: &RealmPath,
        client: &ClientId,
        user: Option<&OwnerId>,
        until: Timestamp,
    ) {
        let payer = (realm, user.is_none().then_some(client), user.map(OwnerId::as_str));
        self.0.memory.blacklisted.add(payer, self.views().now(), until);
    }

    /// Checks that a client or its user has not filled the memory with revocations, which are never rejected themselves.
    ///
    /// # Errors
    /// The quota that is reached.
    pub fn check_revocations(
        &self,
        realm: &RealmPath,
        client: &ClientId,
        user: Option<&str>,
    ) -> Result<(), Unavailable> {
        let (limits, total) = (&self.0.memory, self.views().state_bytes());
        if total < limits.ample_below {
            return Ok(());
        }
        let own = limits.blacklisted.bytes((realm, user.is_none().then_some(client), user), self.views().now());
        let (quota, limit) = if user.is_some() {
            (limits.user, MemoryLimit::UserBytes)
        } else {
            (limits.client, MemoryLimit::ClientBytes)
        };
        match own > GUARANTEED_BYTES && quota.is_reached(own, total, limits.state_bytes) {
            true => Err(report(limit)),
            false => Ok(()),
        }
    }

    /// Returns the command to propose, with the client's quota, and the limit that the log has to enforce for it.
    ///
    /// # Errors
    /// The limit that rejects the command.
    pub(super) fn apply_limits(&self, command: Command) -> Result<(Command, Option<MemoryLimit>), Unavailable> {
        let (limits, has_quotas) = (&self.0.memory, self.format_level() >= FormatLevel::L4);
        let reached = self.reached_limit(&command);
        // A redemption still reaches the log, with a quota of nothing, because a replay has to revoke its grant.
        let is_left_to_log = has_quotas && matches!(command, Command::Redeem(_));
        if let Some(limit) = reached.filter(|_| !is_left_to_log) {
            return Err(report(limit));
        }
        if let Command::Spend(spend) | Command::IssueOnce(spend, _) = &command {
            self.charge_single_use(spend.until).map_err(report)?;
        }
        let quota =
            reached.map_or(Amount { tokens: limits.client_tokens, bytes: limits.client.bytes }, |_| Amount::default());
        Ok((if has_quotas { command.within(quota) } else { command }, reached))
    }

    /// Counts a used assertion, proof or login step against the caller, or else its address. Reads and revocations need
    /// them, so they have a reserve above the budget.
    fn charge_single_use(&self, until: Timestamp) -> Result<(), MemoryLimit> {
        let (limits, total, now) = (&self.0.memory, self.views().state_bytes(), self.views().now());
        let budget = limits.state_bytes.saturating_add(limits.state_bytes / 8);
        let context = context::current();
        let caller = context.as_ref().and_then(|context| Some(context.user()?.id.clone()));
        let address = context.and_then(|context| context.address()).filter(|_| caller.is_none());
        let payer = (caller, address.map(|client| owner_of(client.ip)));
        match limits.blacklisted.bytes(&payer, now) {
            _ if total >= budget => Err(MemoryLimit::State),
            own if own > GUARANTEED_BYTES && own >= limits.state_bytes.saturating_sub(total) => {
                Err(MemoryLimit::SingleUse)
            }
            _ => {
                limits.blacklisted.add(&payer, now, until);
                Ok(())
            }
        }
    }

    /// Returns the limit that a command would exceed.
    fn reached_limit(&self, command: &Command) -> Option<MemoryLimit> {
        let (views, limits) = (self.views(), &self.0.memory);
        let total = views.state_bytes();
        if total < limits.ample_below {
            return None;
        }
        let need = Need::of(views, command);
        if let Some(realm) = payers::realm_of_writes(command) {
            return self.limit_of_documents(need, realm, total);
        }
        let payers = Payers::of(command)?;
        if let (Need::AdministratorLogin, Some((subject, _))) = (need, &payers.subject)
            && (subject.realm == RealmPath::root() || views.charges.sessions_of(subject) < GUARANTEED_BYTES)
        {
            return None;
        }
        let is_reached = |quota: Quota, own| quota.is_reached(own, total, limits.state_bytes);
        let of_user = |(subject, name): &(_, _)| {
            views.charges.sessions_of(subject) + views.charges.tokens_of_user(payers.realm, name)
        };
        match payers.client.map(|client| views.charges.tokens_of_client(payers.realm, client)) {
            _ if total >= limits.state_bytes => Some(MemoryLimit::State),
            Some(held) if held.tokens >= limits.client_tokens => Some(MemoryLimit::ClientTokens),
            Some(held) if is_reached(limits.client, held.bytes) => Some(MemoryLimit::ClientBytes),
            _ if payers.subject.as_ref().is_some_and(|user| is_reached(limits.user, of_user(user))) => {
                Some(MemoryLimit::UserBytes)
            }
            _ => self.limit_of_realm(payers.realm, total),
        }
    }

    /// Returns the limit that a write of documents would exceed. The server's own writes have none, and neither have those
    /// of the top-level realm's administrators.
    fn limit_of_documents(&self, need: Need, realm: &RealmPath, total: u64) -> Option<MemoryLimit> {
        let (views, limits, context) = (self.views(), &self.0.memory, context::current()?);
        let session = context.user().and_then(|user| views.session(&user.session?));
        let administrator =
            session.as_ref().map(|it| &it.data.subject).filter(|it| privileges::is_administrator(views, it));
        let own = self.bytes_of_documents(realm);
        let is_reached = match need {
            _ if administrator.is_some_and(|subject| subject.realm == RealmPath::root()) => false,
            Need::Growth if total >= limits.state_bytes => return Some(MemoryLimit::State),
            Need::Growth => {
                limits.documents.is_reached(own, total, limits.state_bytes)
                    || self.limit_of_realm(realm, total).is_some()
            }
            // Many small changes must not add up without limit.
            Need::SmallChange => {
                administrator.is_none() && own >= limits.documents.bytes.saturating_add(limits.documents.bytes / 2)
            }
            Need::Removal | Need::AdministratorLogin | Need::Bounded => false,
        };
        is_reached.then_some(MemoryLimit::RealmBytes)
    }

    fn bytes_of_documents(&self, realm: &RealmPath) -> u64 {
        self.views().charges.documents_of(realm) + self.views().stored.current().count_in(realm) as u64 * STORED_BYTES
    }

    fn limit_of_realm(&self, realm: &RealmPath, total: u64) -> Option<MemoryLimit> {
        let (views, limits) = (self.views(), &self.0.memory);
        let bytes = |realm: &RealmPath| self.bytes_of_documents(realm) + views.charges.credentials_of(realm);
        // The administrator of a realm can create further ones below it, so they also have a quota together.
        let together =
            Quota::new(limits.state_bytes, REALM_SHARE + 1, Some(limits.realm.alone.max(limits.state_bytes / 16 * 15)));
        let tenant = realm.as_str().split('/').nth(1).filter(|name| !name.is_empty() && total >= together.bytes);
        let tenant = tenant.map(|name| RealmPath::from(&*format!("/{name}")));
        let of_tenant = |tenant: RealmPath| views.realms().iter().filter(|it| it.is_within(&tenant)).map(bytes).sum();
        let is_reached = limits.realm.is_reached(bytes(realm), total, limits.state_bytes)
            || tenant.is_some_and(|tenant| together.is_reached(of_tenant(tenant), total, limits.state_bytes));
        is_reached.then_some(MemoryLimit::RealmBytes)
    }
}

/// Turns a rejection by a quota into the error that names the limit. `reached` is from [`AppState::apply_limits`].
pub(super) fn check_outcome(outcome: Outcome, reached: Option<MemoryLimit>) -> Result<Outcome, Unavailable> {
    match outcome {
        Outcome::Rejected(Rejection::TokenQuota) => Err(report(reached.unwrap_or(MemoryLimit::ClientTokens))),
        Outcome::Rejected(Rejection::ByteQuota) => Err(report(MemoryLimit::ClientBytes)),
        outcome => Ok(outcome),
    }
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
