//! The record of a cluster's restores (ADR 67).
//!
//! A restored cluster does not know which ids were given out after its backup. So each restore draws a random series of
//! numbers, from which all realms number their new users, groups and clients.

use crate::{
    managers::Manager,
    principal::syntax::{LOWEST_SERIES, SERIES_LENGTH, series_and_ordinal},
    records::cluster::{RESTORES, Restores},
    views::Views,
};
use quorate_raft::DocumentKey;
use std::{iter, sync::Arc};

/// Whether a user has registered after a restore, and so may have taken the name of a user whom the restore has lost.
/// Blocks on the disk.
pub(crate) fn is_registered_after_restore(views: &Views, user: &DocumentKey) -> bool {
    let (series, _) = series_and_ordinal(&user.id);

    series != 0 && views.entry(user).is_some_and(|entry| entry.glance(|user| Manager::of(user).has_chosen_name()))
}

impl Restores {
    /// Returns the record; `None` if the cluster was never restored.
    pub fn of(views: &Views) -> Option<Arc<Self>> {
        // With an unreadable record, the node is not ready. For requests that still arrive, names must not become ids again.
        views.cached(&RESTORES).unwrap_or_else(|_| Some(Arc::new(Self { series: vec![LOWEST_SERIES] })))
    }

    /// Adds a restore, whose series is chosen by a `random` number.
    pub fn add(&mut self, random: u64) {
        let number = LOWEST_SERIES + random % (9 * LOWEST_SERIES);
        self.series.push(number - number % SERIES_LENGTH);
    }

    /// Returns the beginning of the series for new identities.
    pub(crate) fn current_series(&self) -> u64 {
        self.series.last().copied().unwrap_or_default()
    }

    /// Returns the beginning of each series. The one before the first restore begins at 0.
    pub(crate) fn all_series(&self) -> impl Iterator<Item = u64> {
        iter::once(0).chain(self.series.iter().copied())
    }
}
