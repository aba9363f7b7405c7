//! Interface between the log and the live state. [`ActorSet`] is implemented by actix actors in production, and by a plain
//! value in tests and the simulation.

use crate::{
    actors::Committed,
    apply::Effects,
    command::{Batch, Command},
    formats::FormatLevel,
    ids::LogPosition,
    roster::Roster,
    state::{Frozen, State},
    time::Timestamp,
};
use futures_util::future::BoxFuture;
use std::any::Any;

/// Holds the live state, and applies changes to it in log order, one call at a time.
///
/// It is used as a trait object, so that openraft is compiled once for all implementations.
pub trait ActorSet: Any + Send + Sync {
    /// Applies committed commands with [`apply`](crate::apply::apply).
    /// Afterwards, read views show the changes.
    fn apply(&self, batch: Vec<Committed<Command>>) -> BoxFuture<'_, Effects>;

    /// Returns the state between two calls of `apply`. This is cheap, because data are copied only on a later write.
    fn freeze(&self) -> BoxFuture<'_, Frozen>;

    /// Replaces the state, at the start and after a snapshot was received.
    fn install(&self, state: State) -> BoxFuture<'_, ()>;

    /// Returns the format level of the applied state. The cluster's may be higher, but never lower.
    fn level(&self) -> FormatLevel;

    /// Returns the roster of the applied state. Called between two calls of `apply`.
    fn roster(&self) -> Roster;
}

/// Log time. Entries have the timestamps of their leaders, and a new leader's may be behind the old one's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clock(Timestamp);

impl Clock {
    /// Creates a clock at `now`.
    pub const fn at(now: Timestamp) -> Self {
        Self(now)
    }

    /// Returns the current log time.
    pub const fn now(self) -> Timestamp {
        self.0
    }

    /// Returns the proposals of the entry at `index`, with their positions and times.
    pub fn commit(&mut self, index: u64, batch: Batch) -> impl Iterator<Item = Committed<Command>> + use<> {
        self.0 = self.0.max(batch.at);
        let at = self.0;
        (0u16..).zip(batch.proposals).map(move |(position, proposal)| Committed {
            log_position: LogPosition::new(index, position),
            at,
            id: proposal.id,
            deadline: proposal.deadline,
            command: proposal.command,
        })
    }
}
