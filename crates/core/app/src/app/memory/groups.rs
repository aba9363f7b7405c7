//! Quotas of payers that one party can multiply. They have a quota together, which is larger than that of one member, so
//! one member does not stop the others. One user can be in several teams, so a group also has only a share of its realm.

use super::{
    FEW_RECORDS_BYTES,
    blacklisted::Account,
    quota::{Quota, party_share},
};
use crate::{
    app::{AppState, Payer},
    state::{consensus::MemoryLimit, holders::Creator},
};
use quorate_raft::{Kind, RealmPath};

/// Payers with a common quota.
#[derive(Hash)]
pub(super) enum Group {
    /// The clients of an owner or registrar.
    Clients(Creator),
    /// All addresses of callers that are not authenticated.
    Anonymous,
}

impl AppState {
    pub(super) fn groups_of(&self, payer: &Payer) -> Vec<Group> {
        match payer.charged_client() {
            Some(client) => self.views().charges.creators_of(client).into_iter().map(Group::Clients).collect(),
            None if matches!(payer, Payer::Anonymous(_)) => vec![Group::Anonymous],
            None => Vec::new(),
        }
    }

    /// A user's clients get as much as one client, so they do not fill the quota of the client that has registered them.
    pub(super) fn quota_of_group(&self, group: &Group) -> Quota {
        match group {
            Group::Clients(Creator::Registrar(registrar)) if registrar.kind == Kind::User => self.0.memory.client,
            Group::Clients(_) | Group::Anonymous => self.0.memory.group,
        }
    }

    /// Whether a group's tokens, codes, pending requests and entries of the blacklist have reached its quota, or its share
    /// of the realm.
    pub(super) fn is_group_full(&self, group: &Group) -> bool {
        let charges = &self.views().charges;
        let entries = self.blacklisted(Account::UsedBy(group)) + self.blacklisted(Account::RevokedBy(group));
        let Group::Clients(creator) = group else { return self.fills_quota_of(group, entries) };

        let realm = creator.realm();
        let is_full_with = |credentials: u64| {
            self.fills_quota_of(group, credentials + entries) || self.fills_share_of(realm, credentials, entries)
        };

        // The credentials of the whole realm are an upper bound, and take less time to add up.
        if !is_full_with(charges.credentials_of(realm)) {
            return false;
        }
        is_full_with(charges.credentials_of_creator(creator))
    }

    fn fills_quota_of(&self, group: &Group, bytes: u64) -> bool {
        bytes >= self.allowance(self.quota_of_group(group), bytes)
    }

    /// Whether a group has reached its share of a realm. The realm's size includes `credentials`, but not `entries`.
    fn fills_share_of(&self, realm: &RealmPath, credentials: u64, entries: u64) -> bool {
        let of_realm = self.bytes_of_realm(realm);
        let allowance = self.allowance(self.0.memory.realm, of_realm + entries);

        let share = party_share(allowance, of_realm.saturating_sub(credentials));
        credentials + entries >= share.max(FEW_RECORDS_BYTES)
    }

    /// Checks the groups of a client that stores a credential for itself. Those for a user are limited by the user's
    /// quota instead, so other clients do not keep a user from this one.
    pub(super) fn check_groups(&self, payer: &Payer) -> Result<(), MemoryLimit> {
        let is_full = matches!(payer, Payer::Client(_))
            && !self.is_ample()
            && self.groups_of(payer).iter().any(|group| self.is_group_full(group));
        if is_full { Err(MemoryLimit::ClientsOfCreator) } else { Ok(()) }
    }
}
