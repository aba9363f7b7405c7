//! The record of a cluster's restores (ADR 67).
//!
//! A restored cluster does not know which ids were given out after its backup. So each restore draws a random series of
//! numbers, from which all realms number their new users, groups and clients.

use crate::{
    principal::syntax::{LOWEST_SERIES, SERIES_LENGTH},
    records::cluster::{RESTORES, Restores},
    views::Views,
};
use std::{iter, sync::Arc};

impl Restores {
    /// Returns the record; `None` if the cluster was never restored.
    pub fn of(views: &Views) -> Option<Arc<Self>> {
        // Even if it cannot be read, names must not become ids again.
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
