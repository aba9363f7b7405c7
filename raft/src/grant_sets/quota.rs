//! Quotas on what one client may hold in one shard (G8, ADR 43).
//!
//! A client's own tokens are all in one shard, and so are its grants for one user. The command carries the quota, so
//! replicas with different settings still decide alike. Usage is derived from the records, and is in no snapshot.
//!
//! Sizes are estimates of a record's memory, with its indexes and its read view. They decide outcomes, so changing one
//! needs a new format level (G10).

use super::{
    Authorization, IssueAccess, IssueCode, StartGrant, Template,
    devices::{Device, DeviceRequest},
    redemption::Redeem,
    refresh::StoredRefresh,
};
use crate::{
    blacklist::Spend,
    ids::{ClientId, RealmPath},
    outcome::Rejection,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, btree_map::Entry},
    sync::Arc,
};

/// Sizes of records without their texts, and the overhead of each text, in bytes.
const ACCESS_TOKEN: u64 = 350;
const TEMPLATE: u64 = 250;
const GRANT: u64 = 600;
const TEXT: u64 = 40;

/// Number and estimated size of stored tokens and codes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Amount {
    /// Number of tokens and codes.
    pub tokens: u64,
    /// Their size, in bytes.
    pub bytes: u64,
}

/// Command that stores tokens or codes. The order of the variants is part of the log format.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Issuance {
    /// As [`Command::IssueAccess`](crate::Command::IssueAccess).
    Access(IssueAccess),
    /// As [`Command::IssueOnce`](crate::Command::IssueOnce).
    Once(Spend, IssueAccess),
    /// As [`Command::IssueCode`](crate::Command::IssueCode).
    Code(IssueCode),
    /// As [`Command::StartGrant`](crate::Command::StartGrant).
    Grant(Box<StartGrant>),
    /// As [`Command::Redeem`](crate::Command::Redeem).
    Redeem(Box<Redeem>),
    /// As [`Command::Device`](crate::Command::Device).
    Device(Device),
}

/// What a quota applies to. Anyone can request device codes for a public client, so they do not count against its
/// tokens.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Account {
    Tokens(ClientId, RealmPath),
    DeviceCodes(ClientId, RealmPath),
}

/// Record that counts against a quota.
pub(super) trait Charged {
    fn account(&self) -> Account;
    fn amount(&self) -> Amount;
}

fn size_of_texts<'t>(texts: impl IntoIterator<Item = &'t str>, scope: &'t [Arc<str>]) -> u64 {
    texts.into_iter().chain(scope.iter().map(|scope| &**scope)).map(|text| TEXT + text.len() as u64).sum()
}

/// Access tokens with the same template.
pub(super) struct AccessTokens<'t> {
    pub template: &'t Template,
    pub count: u64,
    /// Whether no other token has this template, so that it counts too.
    pub owns_template: bool,
}

impl Template {
    pub(super) fn account(&self) -> Account {
        Account::Tokens(self.client.clone(), self.realm.clone())
    }
}

impl Charged for AccessTokens<'_> {
    fn account(&self) -> Account {
        self.template.account()
    }

    fn amount(&self) -> Amount {
        let Template { realm, client, owner, scope, grant_type, issuer, extra, .. } = self.template;
        let texts = [realm.as_str(), client.as_str(), owner.as_str(), grant_type, issuer, extra];
        let template = if self.owns_template { TEMPLATE + size_of_texts(texts, scope) } else { 0 };
        Amount { tokens: self.count, bytes: self.count * ACCESS_TOKEN + template }
    }
}

/// Stands for the code that holds it.
impl Charged for Authorization {
    fn account(&self) -> Account {
        Account::Tokens(self.client.clone(), self.realm.clone())
    }

    fn amount(&self) -> Amount {
        let Self { realm, client, owner, scope, issuer, redirect_uri, nonce, details, acr, .. } = self;
        let texts = [realm.as_str(), client.as_str(), owner.as_str(), issuer, redirect_uri];
        let optional = [nonce, details, acr].into_iter().filter_map(Option::as_deref);
        Amount { tokens: 1, bytes: GRANT + size_of_texts(texts.into_iter().chain(optional), scope) }
    }
}

/// A refresh token is on disk. The memory for finding it is about a sixteenth of that of a code.
impl Charged for StoredRefresh {
    fn account(&self) -> Account {
        self.authorization.account()
    }

    fn amount(&self) -> Amount {
        Amount { tokens: 1, bytes: self.authorization.amount().bytes / 16 }
    }
}

impl Charged for (Account, Amount) {
    fn account(&self) -> Account {
        self.0.clone()
    }

    fn amount(&self) -> Amount {
        self.1
    }
}

impl DeviceRequest {
    /// Returns the estimated memory of the stored request, in bytes.
    pub fn bytes(&self) -> u64 {
        GRANT + size_of_texts([self.realm.as_str(), self.client.as_str(), &self.details], &[])
    }
}

impl Charged for DeviceRequest {
    fn account(&self) -> Account {
        Account::DeviceCodes(self.client.clone(), self.realm.clone())
    }

    fn amount(&self) -> Amount {
        Amount { tokens: 1, bytes: self.bytes() }
    }
}

/// What the clients hold in one shard.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Usage {
    accounts: BTreeMap<Account, Amount>,
    bytes: u64,
}

impl Usage {
    pub fn add(&mut self, record: &impl Charged) {
        let (amount, used) = (record.amount(), self.accounts.entry(record.account()).or_default());
        used.tokens += amount.tokens;
        used.bytes += amount.bytes;
        self.bytes += amount.bytes;
    }

    pub fn remove(&mut self, record: &impl Charged) {
        let Entry::Occupied(mut entry) = self.accounts.entry(record.account()) else { return };
        let (amount, used) = (record.amount(), entry.get_mut());
        used.tokens -= amount.tokens;
        used.bytes -= amount.bytes;
        self.bytes -= amount.bytes;
        if used.tokens == 0 {
            entry.remove();
        }
    }

    /// Rejects further records for an account that has reached `quota`.
    pub fn check(&self, account: &Account, quota: Amount) -> Result<(), Rejection> {
        match self.accounts.get(account).copied().unwrap_or_default() {
            used if used.tokens >= quota.tokens => Err(Rejection::TokenQuota),
            used if used.bytes >= quota.bytes => Err(Rejection::ByteQuota),
            _ => Ok(()),
        }
    }

    /// Returns the size of the records of all clients.
    pub const fn bytes(&self) -> u64 {
        self.bytes
    }
}
