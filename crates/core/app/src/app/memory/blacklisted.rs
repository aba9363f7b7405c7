//! Quotas of the blacklist's entries: used assertions and proofs, and revocations. An entry is only a hash, so each node
//! counts those that it has proposed. A proposal that stores no new entry does not count.

use super::{FEW_RECORDS_BYTES, GUARANTEED_BYTES, expiring::Charge, groups::Group, quota::Quota, report};
use crate::{
    app::{AppState, Payer},
    state::consensus::{MemoryLimit, Unavailable},
};
use quorate_raft::{DocumentKey, DurationMs, GrantId, LogPosition, Timestamp, TokenHash, limits::PROPOSAL_WINDOW_MS};

/// What a revocation ends.
#[derive(Clone, Copy, Hash)]
pub(super) enum Revoked {
    /// A client-based token or session.
    Jti(TokenHash),
    /// A grant.
    Grant(GrantId),
}

/// What entries are counted for.
#[derive(Hash)]
pub(super) enum Account<'p> {
    /// Used assertions and proofs of a payer. Those of a client include those for its users.
    Used(&'p Payer),
    /// Used assertions and proofs of a group.
    UsedBy(&'p Group),
    /// Revocations of a payer, with the generation of its client. Those of a client for a user do not count for the user,
    /// who cannot prevent them.
    Revoked(&'p Payer, Option<LogPosition>),
    /// Revocations of a client, for itself and for all users.
    RevokedAt(&'p DocumentKey),
    /// Revocations of a group.
    RevokedBy(&'p Group),
    /// A revocation that was just proposed, and may be missing in the views.
    Proposed(Revoked),
}

/// A client or group may fill one in so many bytes of its quota with entries, however little is free. The part of a
/// creator's clients is small, because one user can be in many teams.
const LEAST_PART: u64 = 8;
const LEAST_PART_OF_CREATOR: u64 = 128;

/// Returns the size of entries that a client or group may hold, however little is free.
fn least_entries(quota: Quota, one_in: u64) -> u64 {
    (quota.bytes / one_in).max(2 * GUARANTEED_BYTES)
}

impl AppState {
    /// Returns the size of an account's entries.
    pub(super) fn blacklisted(&self, account: Account<'_>) -> u64 {
        self.0.memory.expiring.bytes(account, self.views().now())
    }

    /// Whether a group is full, and the entries in `account` have a part in that.
    fn fills_group(&self, account: Account<'_>, group: &Group) -> bool {
        let one_in = match group {
            Group::Clients(_) => LEAST_PART_OF_CREATOR,
            Group::Anonymous => LEAST_PART,
        };
        self.blacklisted(account) > least_entries(self.quota_of_group(group), one_in) && self.is_group_full(group)
    }

    /// Counts a used assertion, proof or login step, or the outcome of a refresh. Reads and revocations need them, so they
    /// may exceed the budget by an eighth.
    pub(super) fn charge_single_use(&self, payer: &Payer, until: Timestamp) -> Result<Vec<Charge>, MemoryLimit> {
        let limits = &self.0.memory;
        let total = self.views().state_bytes();
        if total >= limits.state_bytes.saturating_add(limits.state_bytes / 8) {
            return Err(MemoryLimit::State);
        }
        if *payer == Payer::Server {
            return Ok(Vec::new());
        }

        let client = match payer {
            Payer::ClientOfUser { client, .. } => Some(Payer::Client(client.clone())),
            _ => None,
        };
        let payers = || [Some(payer), client.as_ref()].into_iter().flatten();
        for payer in payers() {
            let own = self.blacklisted(Account::Used(payer));
            let allowance = match payer.charged_user() {
                Some(_) => self.allowance(limits.user, own),
                None => limits.state_bytes.saturating_sub(total),
            };
            if own > GUARANTEED_BYTES && own >= allowance {
                return Err(MemoryLimit::SingleUse);
            }
        }

        let groups = self.groups_of(payer);
        let has_many = || self.blacklisted(Account::Used(payer)) > FEW_RECORDS_BYTES;
        if groups.iter().any(|group| self.fills_group(Account::UsedBy(group), group)) && has_many() {
            return Err(MemoryLimit::SingleUse);
        }

        let now = self.views().now();
        let of_payers = payers().map(|payer| limits.expiring.add(Account::Used(payer), now, until));
        let of_groups = groups.iter().map(|group| limits.expiring.add(Account::UsedBy(group), now, until));
        Ok(of_payers.chain(of_groups).collect())
    }

    /// Counts the record of a revocation, unless it exists. It is never rejected here.
    pub(super) fn charge_revocation(&self, payer: &Payer, revoked: Revoked, until: Timestamp) {
        let views = self.views();
        let counts = &self.0.memory.expiring;
        let now = views.now();

        let is_stored = match &revoked {
            Revoked::Jti(jti) => views.blacklist.pin().contains_key(jti),
            Revoked::Grant(grant) => views.revoked.pin().contains_key(grant),
        };
        if is_stored || !counts.add_first(Account::Proposed(revoked), now, now + DurationMs(PROPOSAL_WINDOW_MS)) {
            return;
        }

        counts.add(self.revocations_of(payer), now, until);
        if let Some(client) = payer.charged_client() {
            counts.add(Account::RevokedAt(client), now, until);
        }
        for group in &self.groups_of(payer) {
            counts.add(Account::RevokedBy(group), now, until);
        }
    }

    /// Checks that a payer has not filled its quota with revocations, before it gets something that it can revoke. A
    /// client is stopped at half of its quota, so that it can still revoke what it has.
    ///
    /// # Errors
    /// The quota that is reached.
    pub fn check_revocations(&self, payer: &Payer) -> Result<(), Unavailable> {
        if self.is_ample() {
            return Ok(());
        }

        let limits = &self.0.memory;
        let own = self.blacklisted(self.revocations_of(payer));
        let (allowance, limit) = match payer {
            Payer::User(_) => (self.allowance(limits.user, own), MemoryLimit::UserBytes),
            Payer::ClientOfUser { .. } => (self.allowance(limits.user, own) / 2, MemoryLimit::RevocationsForUser),
            Payer::Client(_) => (self.allowance(limits.client, own) / 2, MemoryLimit::RevocationsOfClient),
            Payer::Server | Payer::Operator(_) | Payer::Administrator(_) | Payer::Anonymous(_) => return Ok(()),
        };
        if own > GUARANTEED_BYTES && own >= allowance { Err(report(limit, payer)) } else { Ok(()) }
    }

    /// Checks that a client may revoke a further token that is not stored. It could otherwise collect any number of them,
    /// and fill the memory by revoking them. Users and administrators end its access without this check.
    ///
    /// # Errors
    /// The quota that is reached.
    pub fn check_revocation_by_client(&self, payer: &Payer) -> Result<(), Unavailable> {
        let limits = &self.0.memory;
        let own = self.blacklisted(self.revocations_of(payer));
        let Some(client) = payer.charged_client().filter(|_| own > FEW_RECORDS_BYTES) else { return Ok(()) };

        if payer.charged_user().is_some() && own / 2 >= limits.user.bytes.max(GUARANTEED_BYTES) {
            return Err(report(MemoryLimit::RevocationsForUser, payer));
        }

        let of_client = self.blacklisted(Account::RevokedAt(client));
        let least = least_entries(limits.client, LEAST_PART);
        let is_client_full = of_client >= self.allowance(limits.client, of_client).max(least);
        let is_group_full = |group: &Group| self.fills_group(Account::RevokedBy(group), group);
        if is_client_full || self.groups_of(payer).iter().any(is_group_full) {
            return Err(report(MemoryLimit::RevocationsOfClient, payer));
        }
        Ok(())
    }

    fn revocations_of<'p>(&self, payer: &'p Payer) -> Account<'p> {
        let client = payer.charged_client().and_then(|client| self.views().entry(client));
        Account::Revoked(payer, client.map(|entry| entry.document.generation))
    }
}
