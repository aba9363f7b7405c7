//! All replicated state: as one plain value, as a frozen copy, and as the parts of a snapshot.

mod parts;

pub use parts::{Part, StateBuilder};

use crate::{
    actor_set::ActorSet,
    actors::{ActorState, Committed, Decided, Reported, Task, run},
    apply::{Effects, Executor, apply},
    attempts::{AttemptCommand, Attempts},
    blacklist::{Blacklist, BlacklistCommand},
    command::Command,
    documents::{DocumentCommand, Documents},
    expiry::Expiry,
    formats::FormatLevel,
    grant_sets::{GrantCommand, GrantSets},
    journeys::{JourneyCommand, Journeys},
    limits::SHARDS,
    outcome::Outcome,
    roster::Roster,
    sessions::{SessionCommand, Sessions},
    signals::{SignalCommand, Signals},
    table::Table,
    time::Timestamp,
    transactions::{Transact, Transactions},
};
use futures_util::{FutureExt, future::BoxFuture};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// State that results from applying the log.
#[derive(Clone, Debug, PartialEq)]
pub struct State {
    /// Grant sets, by shard.
    pub grants: Vec<GrantSets>,
    /// Revoked client-based tokens.
    pub blacklist: Blacklist,
    /// Sessions.
    pub sessions: Sessions,
    /// Failed attempts.
    pub attempts: Attempts,
    /// Transactions that users have to confirm.
    pub transactions: Transactions,
    /// Suspended journeys.
    pub journeys: Journeys,
    /// Documents.
    pub documents: Documents,
    /// Streams and their events.
    pub signals: Signals,
}

impl Default for State {
    fn default() -> Self {
        Self {
            grants: (0..SHARDS).map(|_| GrantSets::default()).collect(),
            blacklist: Blacklist::default(),
            sessions: Sessions::default(),
            attempts: Attempts::default(),
            transactions: Transactions::default(),
            journeys: Journeys::default(),
            documents: Documents::default(),
            signals: Signals::default(),
        }
    }
}

impl State {
    /// Applies commands in log order, on the current thread.
    pub fn apply(&mut self, batch: Vec<Committed<Command>>) -> Effects {
        match apply(&Inline(Mutex::new(self)), batch).now_or_never() {
            Some(effects) => effects,
            None => unreachable!("`Inline` never waits"),
        }
    }

    /// Returns the time of the next expiration. The leader writes the time to the log then.
    pub fn next_expiration(&self) -> Option<Timestamp> {
        let grants = self.grants.iter().filter_map(GrantSets::next_expiration);
        let others = [
            self.blacklist.next_expiration(),
            self.sessions.next_expiration(),
            self.attempts.next_expiration(),
            self.transactions.next_expiration(),
            self.journeys.next_expiration(),
            self.documents.next_expiration(),
            self.signals.next_expiration(),
        ];
        grants.chain(others.into_iter().flatten()).min()
    }

    /// Returns the tables, in the order of a checkpoint.
    pub(crate) fn tables(&self) -> Vec<&Table> {
        let refresh = self.grants.iter().map(|shard| shard.refresh_tokens().table());
        [self.documents.stored().table(), self.blacklist.table()].into_iter().chain(refresh).collect()
    }

    /// Returns a copy for a snapshot. This is fast.
    pub fn freeze(&self) -> Frozen {
        Frozen(State {
            grants: self.grants.iter().map(GrantSets::frozen).collect(),
            blacklist: self.blacklist.frozen(),
            sessions: self.sessions.frozen(),
            attempts: self.attempts.frozen(),
            transactions: self.transactions.frozen(),
            journeys: self.journeys.frozen(),
            documents: self.documents.frozen(),
            signals: self.signals.frozen(),
        })
    }
}

/// Executor that runs each task at once, on the caller's thread.
struct Inline<'s>(Mutex<&'s mut State>);

impl<'s> Inline<'s> {
    fn state(&self) -> MutexGuard<'_, &'s mut State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Executor for Inline<'_> {
    async fn run_grants(&self, shard: usize, tasks: Vec<Task<GrantCommand>>) -> Decided {
        run(&mut self.state().grants[shard], tasks, &mut Vec::new())
    }

    async fn run_blacklist(&self, tasks: Vec<Task<BlacklistCommand>>) -> Decided {
        run(&mut self.state().blacklist, tasks, &mut Vec::new())
    }

    async fn run_sessions(&self, tasks: Vec<Task<SessionCommand>>) -> Decided {
        run(&mut self.state().sessions, tasks, &mut Vec::new())
    }

    async fn run_attempts(&self, tasks: Vec<Task<AttemptCommand>>) -> Decided {
        run(&mut self.state().attempts, tasks, &mut Vec::new())
    }

    async fn run_transactions(&self, tasks: Vec<Task<Transact>>) -> Decided {
        run(&mut self.state().transactions, tasks, &mut Vec::new())
    }

    async fn run_journeys(&self, tasks: Vec<Task<JourneyCommand>>) -> Decided {
        run(&mut self.state().journeys, tasks, &mut Vec::new())
    }

    async fn run_documents(&self, tasks: Vec<Task<DocumentCommand>>) -> Decided {
        run(&mut self.state().documents, tasks, &mut Vec::new())
    }

    async fn run_signals(
        &self,
        tasks: Vec<Task<SignalCommand>>,
        reports: Vec<Reported>,
        mut outcomes: Vec<Outcome>,
    ) -> Vec<Outcome> {
        self.state().signals.apply(tasks, reports, &mut outcomes);
        outcomes
    }

    fn signals_are_empty(&self) -> bool {
        let state = self.state();
        state.signals.feeds().is_empty() && state.signals.next_expiration().is_none()
    }

    fn expiry(&self) -> Expiry {
        self.state().documents.level().expiry()
    }
}

/// Frozen copy of the state, combined from the copies of the actors. Cheap to create and to keep.
#[derive(Clone, Debug)]
pub struct Frozen(State);

impl Frozen {
    /// Combines the frozen copies of the actors. They lack derived indexes, so they can only be written.
    pub const fn new(copies: State) -> Self {
        Self(copies)
    }

    pub(crate) fn tables(&self) -> Vec<&Table> {
        self.0.tables()
    }
}

/// State in one value behind a lock, for tests, the simulation and benchmarks.
#[derive(Default)]
pub struct PlainActors(pub Mutex<State>);

impl ActorSet for PlainActors {
    fn apply(&self, batch: Vec<Committed<Command>>) -> BoxFuture<'_, Effects> {
        Box::pin(async move { self.0.lock().unwrap_or_else(PoisonError::into_inner).apply(batch) })
    }

    fn freeze(&self) -> BoxFuture<'_, Frozen> {
        Box::pin(async move { self.0.lock().unwrap_or_else(PoisonError::into_inner).freeze() })
    }

    fn install(&self, state: State) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            *self.0.lock().unwrap_or_else(PoisonError::into_inner) = state;
        })
    }

    fn level(&self) -> FormatLevel {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).documents.level()
    }

    fn roster(&self) -> Roster {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).documents.roster()
    }
}
