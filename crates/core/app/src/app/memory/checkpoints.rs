//! Quota of the checkpoints of backchannel journeys. They share a table of fixed size with the journeys that wait for a
//! link. A checkpoint names no client, so each node counts those that it has proposed.

use super::expiring::Charge;
use crate::{app::AppState, state::consensus::MemoryLimit};
use quorate_raft::{
    DocumentKey,
    journeys::Suspend,
    limits::{MAX_JOURNEYS, MAX_JOURNEYS_BYTES, SMALL_RECORD_BYTES},
};

/// Parts of the table for one client and for all clients, in bytes.
const CLIENT_BYTES: u64 = MAX_JOURNEYS_BYTES as u64 / 16;
const ALL_CLIENTS_BYTES: u64 = MAX_JOURNEYS_BYTES as u64 / 4;

/// Least size of a checkpoint, so that the same parts hold for the number of the table's entries.
const LEAST_BYTES: usize = MAX_JOURNEYS_BYTES / MAX_JOURNEYS;

#[derive(Clone, Copy, Hash)]
enum Checkpoints<'k> {
    Of(&'k DocumentKey),
    All,
}

impl AppState {
    /// Counts a checkpoint for its client.
    pub(super) fn charge_checkpoint(&self, client: &DocumentKey, stored: &Suspend) -> Result<Vec<Charge>, MemoryLimit> {
        let counts = &self.0.memory.expiring;
        let now = self.views().now();

        let accounts = [(Checkpoints::Of(client), CLIENT_BYTES), (Checkpoints::All, ALL_CLIENTS_BYTES)];
        let named = |account| ("checkpoints", account);
        if accounts.iter().any(|(account, most)| counts.bytes(named(*account), now) >= *most) {
            return Err(MemoryLimit::ClientRequests);
        }

        let count = (stored.state.len().max(LEAST_BYTES) as u64).div_ceil(SMALL_RECORD_BYTES);
        Ok(accounts.map(|(account, _)| counts.add_many(named(account), count, now, now + stored.life)).into())
    }
}
