//! A user's document before and after a write.

use super::denial::Denial;
use crate::state::{
    change_counts::{CHANGE_COUNTS, ChangeCounts},
    credentials::{self, RECOVERY_CODES, SECOND_FACTORS},
    user_profile::{ALIASES, MAIL, PASSWORD},
    views::{Entry, Object, Views},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, Write, documents::Change};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

/// The creation, change or deletion of a user.
pub(crate) struct UserChange {
    /// Index of the write in its proposal.
    pub position: usize,
    pub user: DocumentKey,
    before: Option<Arc<Entry>>,
    /// The proposed document; `null` for a deletion.
    pub after: Value,
}

impl UserChange {
    /// Returns the changes of users among `writes`.
    pub fn all(views: &Views, writes: &[Write]) -> Vec<Self> {
        writes.iter().enumerate().filter_map(|(position, write)| Self::of(views, position, write)).collect()
    }

    fn of(views: &Views, position: usize, write: &Write) -> Option<Self> {
        let after = match &write.change {
            _ if write.key.kind != Kind::User => return None,
            Change::Put { body, .. } => serde_json::from_slice(body).unwrap_or_default(),
            Change::Delete => Value::Null,
            Change::Keep | Change::Unpack => return None,
        };
        let before = if write.when == Precondition::Absent { None } else { views.entry(&write.key) };

        // The log will reject a write that was made from an earlier revision, and its writer may try again.
        if let (Precondition::Revision(expected), Some(stored)) = (write.when, &before)
            && expected < stored.document.revision
        {
            return None;
        }
        Some(Self { position, user: write.key.clone(), before, after })
    }

    /// Returns the stored document; `null` for a new user.
    pub fn before(&self) -> &Value {
        self.before.as_deref().map_or(&Value::Null, Entry::json)
    }

    /// Whether the user exists before and after the write.
    fn is_update(&self) -> bool {
        self.before.is_some() && !self.after.is_null()
    }

    /// Whether a second factor is added, removed or replaced, or a recovery code is added. The use of a factor, which
    /// advances a counter or spends a code, is no such change.
    pub fn alters_factors(&self) -> bool {
        let has_new_codes = !recovery_codes(&self.after).is_subset(&recovery_codes(self.before()));

        self.is_update() && (self.has_other_devices() || has_new_codes)
    }

    fn has_other_devices(&self) -> bool {
        device_ids(self.before()) != device_ids(&self.after)
    }

    /// Returns the counts that the user has after the write.
    fn counts(&self) -> ChangeCounts {
        let before = ChangeCounts::of(self.before());

        ChangeCounts {
            addresses: before.addresses.wrapping_add(self.alters_addresses().into()),
            factors: before.factors.wrapping_add(self.has_other_devices().into()),
        }
    }

    /// Whether an email address is added, removed or replaced.
    pub fn alters_addresses(&self) -> bool {
        self.is_update() && !MAIL.all(self.before()).eq(MAIL.all(&self.after))
    }

    /// Whether anything changes with which the user signs in or recovers the account.
    pub fn alters_credentials(&self) -> bool {
        let before = self.before();
        let has_other_password = PASSWORD.hash(before) != PASSWORD.hash(&self.after);
        let has_other_links = !ALIASES.all(before).eq(ALIASES.all(&self.after));

        self.alters_factors()
            || self.alters_addresses()
            || (self.is_update() && (has_other_password || has_other_links))
    }

    /// Checks a change by a writer who has proved nothing.
    pub fn check_keeps_credentials(&self) -> Result<(), Denial> {
        if credentials::has_device(self.before()) && self.alters_credentials() {
            return Err(Denial::FactorTooOld);
        }
        Ok(())
    }
}

/// Sets the [`ChangeCounts`] of the users whom `writes` change, whatever their writer has put there.
pub(super) fn count_changes(views: &Views, writes: &mut [Write]) {
    // Nodes of release 0.4 would bind journeys without the counts.
    if views.format_level() < FormatLevel::L6 {
        return;
    }

    for mut change in UserChange::all(views, writes).into_iter().filter(UserChange::is_update) {
        let counts = change.counts();
        if counts != ChangeCounts::of(&change.after)
            && let Some(user) = change.after.as_object_mut()
            && let Some(Write { change: Change::Put { body, .. }, .. }) = writes.get_mut(change.position)
        {
            user.insert(CHANGE_COUNTS.to_owned(), json!(counts));
            *body = change.after.to_string().into_bytes().into();
        }
    }
}

/// Changes the document that the write at `position` stores.
pub(super) fn edit_user(writes: &mut [Write], position: usize, edit: impl FnOnce(&mut Object)) {
    if let Some(Write { change: Change::Put { body, .. }, .. }) = writes.get_mut(position) {
        let mut user = serde_json::from_slice(body).unwrap_or_default();
        edit(&mut user);
        *body = Value::Object(user).to_string().into_bytes().into();
    }
}

fn devices(user: &Value) -> impl Iterator<Item = &Value> {
    SECOND_FACTORS.into_iter().flat_map(move |field| credentials::devices(user, field))
}

fn device_ids(user: &Value) -> Vec<&Value> {
    devices(user).map(|device| &device["id"]).collect()
}

fn recovery_codes(user: &Value) -> BTreeSet<&str> {
    let lists = devices(user).filter_map(|device| device[RECOVERY_CODES].as_array());
    lists.flatten().filter_map(Value::as_str).collect()
}
