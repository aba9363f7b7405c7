//! Limits on the memory that requests can occupy on every node (G8, ADR 43, ADR 58, ADR 64). Every proposal passes them,
//! with its [`Payer`] and its [`Purpose`].
//!
//! | what is limited                                     | code          |
//! |-----------------------------------------------------|---------------|
//! | tokens, codes, requests of devices and sessions     | `credentials` |
//! | documents                                           | `objects`     |
//! | writes that exceed a quota because of their purpose | `reserve`     |
//! | used assertions and proofs, and revocations         | `blacklisted` |
//! | clients of one owner or registrar; all addresses    | `groups`      |
//! | checkpoints of backchannel journeys                 | `checkpoints` |
//! | records of callers that are not authenticated       | [`anonymous`] |
//!
//! The node that gets the request decides, by the state that it has applied. Only the quota of a client in one shard is
//! decided in the log.

pub mod anonymous;
mod blacklisted;
mod checkpoints;
mod credentials;
mod expiring;
mod groups;
mod objects;
mod quota;
mod realm_use;
mod reserve;

pub use realm_use::QuotaUse;

use super::{AppState, Payer, Purpose};
use crate::state::{
    consensus::{MemoryLimit, Unavailable},
    principal::universal_id,
};
use anonymous::{AnonymousBudgets, Pending};
use blacklisted::Revoked;
use expiring::{Charge, ExpiringCounts};
use quorate_base::telemetry::{self, log::LogLimiter};
use quorate_raft::{
    Command, DocumentKey, DurationMs, FormatLevel, Outcome, RealmPath, Rejection, Write,
    documents::STORED_BYTES,
    events::Revocation,
    grant_sets::{NewToken, devices::DeviceStep, quota::Amount, redemption::Redemption},
    limits::PROPOSAL_WINDOW_MS,
};
use quota::Quota;
use reserve::{Draw, Reserve};
use std::{net::IpAddr, sync::LazyLock};

/// Size that a payer may hold of what removing access needs, whatever is free: a few sessions of an administrator, or some
/// used assertions and revocations.
const GUARANTEED_BYTES: u64 = 32 << 10;

/// Size up to which a payer is served although it shares a quota that is full: two sessions, ten tokens, or twenty entries
/// of the blacklist.
const FEW_RECORDS_BYTES: u64 = 4 << 10;

/// Less than any stored token takes.
const SMALLEST_TOKEN_BYTES: u64 = 32;

/// Shares of the memory that others leave, in sixteenths. They are also the default sizes, as shares of the budget.
const USER_SHARE: u64 = 1;
const CLIENT_SHARE: u64 = 8;
const GROUP_SHARE: u64 = 10;
const DOCUMENTS_SHARE: u64 = 8;
const REALM_SHARE: u64 = 14;

/// Sizes of the quotas, in bytes. `None` stands for the default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QuotaSettings {
    /// Sessions, access tokens and codes of a user. Its objects get half as much.
    pub user_bytes: Option<u64>,
    /// Tokens and codes of a client. Its objects get half as much.
    pub client_bytes: Option<u64>,
    /// Number of a client's tokens and codes; `None` for no limit.
    pub client_tokens: Option<u64>,
    /// Everything in a realm.
    pub realm_bytes: Option<u64>,
}

/// Limits of this node.
pub struct MemoryLimits {
    state_bytes: u64,
    user: Quota,
    client: Quota,
    client_tokens: u64,
    group: Quota,
    documents: Quota,
    realm: Quota,
    /// Size of the state below which no limit of credentials or revocations can be reached.
    ample_below: u64,
    anonymous: AnonymousBudgets,
    expiring: ExpiringCounts,
    reserve: Reserve,
}

impl MemoryLimits {
    /// Creates the limits from the budget of the whole state.
    pub fn new(state_bytes: u64, settings: QuotaSettings) -> Self {
        let user = Quota::new(state_bytes, USER_SHARE, settings.user_bytes);
        let client = Quota::new(state_bytes, CLIENT_SHARE, settings.client_bytes);
        let realm = Quota::new(state_bytes, REALM_SHARE, settings.realm_bytes);
        let documents_bytes = settings.realm_bytes.map(|bytes| bytes / REALM_SHARE * DOCUMENTS_SHARE);
        let documents = Quota::new(state_bytes, DOCUMENTS_SHARE, documents_bytes);

        let group_in_realm = realm.bytes / REALM_SHARE * GROUP_SHARE;
        let group_of_large_clients = (settings.client_bytes.unwrap_or(0) / CLIENT_SHARE).saturating_mul(GROUP_SHARE);
        let group = Quota::new(state_bytes, GROUP_SHARE, Some(group_in_realm.max(group_of_large_clients)));

        let client_tokens = settings.client_tokens.unwrap_or(u64::MAX);
        let lowest =
            [user.bytes / 4, client.bytes / 4, documents.bytes, client_tokens.saturating_mul(SMALLEST_TOKEN_BYTES)];
        Self {
            state_bytes,
            user,
            client,
            client_tokens,
            group,
            documents,
            realm,
            ample_below: lowest.into_iter().fold(state_bytes / 4, u64::min),
            anonymous: AnonymousBudgets::new(state_bytes),
            expiring: ExpiringCounts::default(),
            reserve: Reserve::new(state_bytes),
        }
    }

    /// Returns limits that are never reached, for copies of the state.
    pub fn unlimited() -> Self {
        Self::new(u64::MAX, QuotaSettings::default())
    }
}

/// What the limits have decided about a command that may be proposed.
#[derive(Default)]
pub(super) struct Admitted {
    /// The limit that the log has to enforce.
    reached: Option<MemoryLimit>,
    /// What the command has taken from the reserve.
    draw: Option<Draw>,
    /// What was counted for a record that the log may already have.
    charges: Vec<Charge>,
}

impl AppState {
    /// Returns the budget of the whole state, in bytes.
    pub fn state_budget(&self) -> u64 {
        self.0.memory.state_bytes
    }

    /// Returns the part of this node's reserve that is in use, from 0 to 1.
    pub fn reserve_in_use(&self) -> f64 {
        self.0.memory.reserve.in_use()
    }

    /// Reserves `bytes` for a record that an unauthenticated caller stores for `life`.
    ///
    /// # Errors
    /// If the caller's address, or all such callers together, have reached their budget.
    pub fn reserve_anonymous(
        &self,
        kind: Pending,
        address: Option<IpAddr>,
        bytes: u64,
        life: DurationMs,
    ) -> Result<(), Unavailable> {
        let is_reserved = self.0.memory.anonymous.reserve(kind, address, bytes, life);
        if is_reserved { Ok(()) } else { Err(report(MemoryLimit::Anonymous, &Payer::anonymous(address))) }
    }

    /// Returns the command to propose, with the client's quota. Its result must be passed to [`Self::settle_limits`].
    ///
    /// # Errors
    /// The limit that rejects the command.
    pub(super) fn apply_limits(
        &self,
        command: Command,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<(Command, Admitted), Unavailable> {
        let limits = &self.0.memory;
        let has_quotas = self.format_level() >= FormatLevel::L4;

        let admitted = match self.admit(&command, payer, purpose) {
            Ok(admitted) => admitted,
            // A redemption still reaches the log, with a quota of nothing, because a replay has to revoke its grant.
            Err(limit) if has_quotas && matches!(command, Command::Redeem(_)) => {
                Admitted { reached: Some(limit), ..Admitted::default() }
            }
            Err(limit) => return Err(report(limit, payer)),
        };

        if stores_outcome(&command, admitted.reached.is_some()) {
            let until = self.views().now() + DurationMs(PROPOSAL_WINDOW_MS);
            self.charge_single_use(payer, until).map_err(|limit| report(admitted.reached.unwrap_or(limit), payer))?;
        }

        let quota = match admitted.reached {
            Some(_) => Amount::default(),
            None => Amount { tokens: limits.client_tokens, bytes: limits.client.bytes },
        };
        Ok((if has_quotas { command.within(quota) } else { command }, admitted))
    }

    /// Like [`Self::apply_limits`], for writes that take several log entries.
    pub(super) fn apply_limits_to_writes(
        &self,
        writes: &[Write],
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Admitted, Unavailable> {
        let draw = self.admit_writes(writes, payer, purpose).map_err(|limit| report(limit, payer))?;
        Ok(Admitted { draw, ..Admitted::default() })
    }

    /// Turns the log's rejection by a quota into the error that names the limit. Refunds a command that stored nothing.
    pub(super) fn settle_limits(
        &self,
        admitted: Admitted,
        payer: &Payer,
        result: Result<Outcome, Unavailable>,
    ) -> Result<Outcome, Unavailable> {
        let reached = admitted.reached;
        let has_stored_nothing = match &result {
            Ok(outcome) => {
                matches!(outcome, Outcome::Rejected(Rejection::Replayed | Rejection::Expired | Rejection::Full))
            }
            Err(error) => *error != Unavailable::Unknown,
        };
        if has_stored_nothing {
            for charge in &admitted.charges {
                self.0.memory.expiring.refund(charge, self.views().now());
            }
        }

        if !matches!(result, Ok(Outcome::Written(_)) | Err(Unavailable::Unknown)) {
            self.refund(admitted);
        }

        match result? {
            Outcome::Rejected(Rejection::TokenQuota) => {
                Err(report(reached.unwrap_or(MemoryLimit::ClientTokens), payer))
            }
            Outcome::Rejected(Rejection::ByteQuota) => Err(report(MemoryLimit::ClientBytes, payer)),
            outcome => Ok(outcome),
        }
    }

    /// Returns to the reserve what a command has taken from it.
    pub(super) fn refund(&self, admitted: Admitted) {
        if let Some(draw) = admitted.draw {
            self.0.memory.reserve.refund(draw);
        }
    }

    /// Applies the limits for what a command stores. No purpose exempts tokens or sessions.
    fn admit(&self, command: &Command, payer: &Payer, purpose: Purpose) -> Result<Admitted, MemoryLimit> {
        let mut admitted = Admitted::default();
        match command {
            Command::WriteDocuments(writes) => admitted.draw = self.admit_writes(&writes.0, payer, purpose)?,
            Command::IssueAccess(_) | Command::IssueCode(_) | Command::StartGrant(_) | Command::WithinQuota(..) => {
                self.admit_tokens(payer)?;
            }
            Command::RedeemCode(code) => self.admit_redemption(payer, &code.new_token)?,
            Command::RedeemWithRefresh(with) => self.admit_redemption(payer, &with.redeem.new_token)?,
            Command::Refresh(refresh) => self.admit_redemption(payer, &refresh.new_token)?,
            Command::Redeem(redeem) => match &redeem.redemption {
                Redemption::Code(code, _) => self.admit_redemption(payer, &code.new_token)?,
                Redemption::Refresh(refresh) => self.admit_redemption(payer, &refresh.new_token)?,
            },
            Command::IssueOnce(spend, _) => {
                self.admit_tokens(payer)?;
                admitted.charges = self.charge_single_use(payer, spend.until)?;
            }
            Command::Spend(spend) => admitted.charges = self.charge_single_use(payer, spend.until)?,
            Command::CreateSession(_) | Command::StartSession(_) | Command::UpdateSession(_) => {
                self.admit_session(payer)?;
            }
            Command::Device(device) => {
                if let DeviceStep::Open(_, request) = &device.step {
                    self.admit_device_request(payer, &request.realm)?;
                }
            }
            Command::RevokeGrant(it) => self.charge_revocation(payer, Revoked::Grant(it.grant), it.until),
            Command::BlacklistJti(it) => self.charge_revocation(payer, Revoked::Jti(it.jti), it.until),
            Command::Announce(announce) => match &announce.revocation {
                Revocation::Grant(it) => self.charge_revocation(payer, Revoked::Grant(it.grant), it.until),
                Revocation::Jti(it) => self.charge_revocation(payer, Revoked::Jti(it.jti), it.until),
            },
            Command::Suspend(suspend) => {
                if let Some(client) = payer.charged_client() {
                    admitted.charges = self.charge_checkpoint(client, suspend)?;
                }
            }
            // These parts of the state have fixed limits of their own.
            Command::Stream(_) | Command::Transact(_) | Command::NoteFailure(_) => {}
            // These add nothing.
            Command::Tick
            | Command::ComputeDigest
            | Command::RaiseLevel(_)
            | Command::Roster(_)
            | Command::Resume(_)
            | Command::RevokeAccess(_)
            | Command::TouchSession(_)
            | Command::DestroySession(_)
            | Command::DestroySessionsOf(_)
            | Command::DeleteRealm(_)
            | Command::RemoveRealm(_)
            | Command::PurgeRealm(_)
            | Command::PurgeReferences(_)
            | Command::DropRefreshTokens(_)
            | Command::ClearFailures(_) => {}
        }
        Ok(admitted)
    }

    /// Returns the most that a payer may hold of a quota now, if it holds `own` bytes.
    fn allowance(&self, quota: Quota, own: u64) -> u64 {
        quota.allowance(own, self.views().state_bytes())
    }

    /// Whether the state is too small for any limit of credentials or revocations.
    fn is_ample(&self) -> bool {
        self.views().state_bytes() < self.0.memory.ample_below
    }

    fn check_state(&self, growth: u64) -> Result<(), MemoryLimit> {
        let total = self.views().state_bytes().saturating_add(growth);
        if total < self.0.memory.state_bytes { Ok(()) } else { Err(MemoryLimit::State) }
    }

    fn bytes_of_documents(&self, realm: &RealmPath) -> u64 {
        self.views().charges.documents_of(realm) + self.views().stored.current().count_in(realm) as u64 * STORED_BYTES
    }

    fn bytes_of_realm(&self, realm: &RealmPath) -> u64 {
        self.bytes_of_documents(realm) + self.views().charges.credentials_of(realm)
    }

    fn check_realm(&self, realm: &RealmPath, growth: u64) -> Result<(), MemoryLimit> {
        self.check_realm_within(self.0.memory.realm, realm, growth)
    }

    fn check_realm_within(&self, quota: Quota, realm: &RealmPath, growth: u64) -> Result<(), MemoryLimit> {
        let views = self.views();
        let limits = &self.0.memory;
        let bytes = |realm: &RealmPath| self.bytes_of_realm(realm);
        let check = |quota: Quota, own: u64| {
            if own + growth < self.allowance(quota, own) { Ok(()) } else { Err(MemoryLimit::RealmBytes) }
        };
        check(quota, bytes(realm))?;

        // The administrator of a realm can create further ones below it, so they also have a quota together.
        let together_bytes = limits.realm.bytes.max(limits.state_bytes / 16 * (REALM_SHARE + 1));
        let tenant = realm.as_str().split('/').nth(1).filter(|name| !name.is_empty());
        let Some(tenant) = tenant.filter(|_| views.state_bytes() + growth >= together_bytes) else { return Ok(()) };

        let tenant = RealmPath::from(&*format!("/{tenant}"));
        let own = views.realms().iter().filter(|it| it.is_within(&tenant)).map(bytes).sum();
        check(Quota::new(limits.state_bytes, REALM_SHARE + 1, Some(together_bytes)), own)
    }
}

/// Whether the log remembers the outcome of a command for its copies: that of a refresh which stores no token.
fn stores_outcome(command: &Command, is_over_quota: bool) -> bool {
    let refresh = match command {
        Command::Refresh(refresh) => refresh,
        Command::Redeem(redeem) => match &redeem.redemption {
            Redemption::Refresh(refresh) => refresh,
            Redemption::Code(..) => return false,
        },
        _ => return false,
    };
    is_over_quota || matches!(refresh.new_token, NewToken::ClientBased { .. })
}

/// Counts and logs a rejection.
fn report(limit: MemoryLimit, payer: &Payer) -> Unavailable {
    static LOGGED: LazyLock<LogLimiter> = LazyLock::new(LogLimiter::default);
    telemetry::count_memory_rejection(limit.label());

    let cause = Some(payer).filter(|_| limit.is_caused_by_caller());
    if LOGGED.is_due((limit.label(), cause)).is_some() {
        let name = |key: &DocumentKey| universal_id(&key.realm, key);
        let address = if let Payer::Anonymous(address) = payer { address.map(|it| it.to_string()) } else { None };
        tracing::warn!(
            limit = limit.label(),
            caller = cause.and_then(Payer::party).map(name),
            user = cause.and_then(Payer::charged_user).map(name),
            address,
            "a memory limit rejects requests: see docs/operations/memory.md"
        );
    }
    limit.into()
}
