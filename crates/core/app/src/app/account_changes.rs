//! Changes of a user's credentials and addresses, of which the user is told by mail.
//!
//! They are found by comparing documents when a write is proposed, so no way of changing an account is left out.

use crate::state::{
    credentials::{self, IMPORTED, IMPORTED_PASSWORD, SECOND_FACTORS},
    email,
    layers::{cluster_key, realm_key},
    user_profile::{self, MAIL},
    views::{Entry, Views},
};
use quorate_raft::{Command, DocumentKey, Kind, Write, documents::Change};
use serde_json::Value;
use std::{collections::BTreeSet, sync::Arc};
use tokio::sync::broadcast;

/// Maximum number of changes that wait for their mail.
const QUEUE: usize = 1024;

/// What has happened to an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Changed {
    /// Its password was replaced.
    Password,
    /// A second factor was added or removed.
    Factor,
    /// An email address was added or removed.
    Address,
    /// It has reached the limit of wrong codes.
    CodesBlocked,
}

/// A change of one account.
#[derive(Clone, Debug)]
pub struct AccountChange {
    /// The user.
    pub user: DocumentKey,
    /// The profile before the change. Its addresses get the mail, because an attacker may have chosen the new ones.
    pub before: Arc<Entry>,
    /// What has happened.
    pub changed: Changed,
}

/// The changes that this node has written.
pub struct AccountChanges(broadcast::Sender<AccountChange>);

impl Default for AccountChanges {
    fn default() -> Self {
        Self(broadcast::Sender::new(QUEUE))
    }
}

impl AccountChanges {
    /// Returns a receiver of all later changes.
    pub fn subscribe(&self) -> broadcast::Receiver<AccountChange> {
        self.0.subscribe()
    }

    /// Returns what a command would change in realms that can send mail.
    pub(super) fn of(&self, views: &Views, command: &Command) -> Vec<AccountChange> {
        let Command::WriteDocuments(writes) = command else { return Vec::new() };
        let is_told = |write: &&Write| {
            write.key.kind == Kind::User && self.0.receiver_count() > 0 && has_mail_service(views, &write.key)
        };
        writes.0.iter().filter(is_told).filter_map(|write| of_write(views, write)).flatten().collect()
    }

    /// Passes on the changes of a command that the log has accepted.
    pub(super) fn publish(&self, changes: Vec<AccountChange>) {
        changes.into_iter().for_each(|change| drop(self.0.send(change)));
    }
}

fn has_mail_service(views: &Views, user: &DocumentKey) -> bool {
    [realm_key(&user.realm, "email"), cluster_key("email")].iter().any(|key| views.entry(key).is_some())
}

fn factors(user: &Value) -> BTreeSet<&str> {
    let devices = SECOND_FACTORS.iter().flat_map(|field| credentials::devices(user, field));
    devices.filter_map(|device| device["id"].as_str()).collect()
}

fn of_write(views: &Views, write: &Write) -> Option<Vec<AccountChange>> {
    let Change::Put { body, new_generation, .. } = &write.change else { return None };
    let entry = views.entry(&write.key)?;
    let (before, after): (_, &Value) = (entry.json(), &serde_json::from_slice(body).ok()?);
    let addresses = |user: &Value| -> BTreeSet<String> { MAIL.all(user).map(str::to_lowercase).collect() };
    // A hash is also replaced by a stronger one of the same password. That starts no new generation.
    let has_new_password = *new_generation
        && user_profile::PASSWORD.hash(before).is_some_and(|hash| user_profile::PASSWORD.hash(after) != Some(hash));
    // The system from which an import comes has told the user.
    let all = [
        (Changed::Password, has_new_password && after.get(IMPORTED_PASSWORD).is_none()),
        (Changed::Factor, factors(before) != factors(after)),
        (Changed::Address, addresses(before) != addresses(after) && before.get(IMPORTED) == after.get(IMPORTED)),
        (Changed::CodesBlocked, credentials::is_any_code_blocked(after) && !credentials::is_any_code_blocked(before)),
    ];
    email::verified(before).next()?;
    let change = |(changed, _)| AccountChange { user: write.key.clone(), before: entry.clone(), changed };
    Some(all.into_iter().filter(|(_, has_happened)| *has_happened).map(change).collect())
}
