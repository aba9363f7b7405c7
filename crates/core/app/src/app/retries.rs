//! Retries of changes that read before they write, for optimistic concurrency. The log decides conflicts. A change that
//! has lost once waits in a queue with others of this node, so that none loses again and again.

use crate::{app::AppState, state::consensus::Unavailable};
use std::{
    hash::{BuildHasher, Hash, RandomState},
    time::Duration,
};
use tokio::{
    sync::{Mutex, MutexGuard},
    time::{Instant, timeout},
};

/// Maximum duration of all attempts of a change.
const PATIENCE: Duration = Duration::from_secs(5);

/// Maximum time that a change waits in its queue. Then it continues without: the queue affects only performance, not
/// correctness.
const TURN: Duration = Duration::from_secs(1);

/// Queues of waiting changes, selected by what they change.
#[derive(Default)]
pub struct RetryQueues {
    lines: [Mutex<()>; 32],
    hasher: RandomState,
}

/// Attempts of one change.
pub struct Retries<'d> {
    app: &'d AppState,
    line: &'d Mutex<()>,
    turn: Option<MutexGuard<'d, ()>>,
    /// Deadline; `None` before the first attempt.
    until: Option<Instant>,
}

impl RetryQueues {
    /// Returns the attempts for a change of `what`.
    pub fn retries<'d>(&'d self, app: &'d AppState, what: &(impl Hash + ?Sized)) -> Retries<'d> {
        let [first, ..] = &self.lines;
        let place = self.hasher.hash_one(what) % self.lines.len() as u64;
        let line = usize::try_from(place).ok().and_then(|place| self.lines.get(place)).unwrap_or(first);
        Retries { app, line, turn: None, until: None }
    }
}

/// An error of one attempt.
pub trait AttemptError: From<Unavailable> {
    /// Whether another write came first, so that a new attempt can succeed.
    fn is_conflict(&self) -> bool;
}

impl Retries<'_> {
    /// Repeats `attempt` until it ends without a conflict.
    ///
    /// A mismatch with the caller's `If-Match` is final. A change whose errors do not tell it from a conflict, or that
    /// retries only for certain documents, calls [`Self::next`] in its own loop.
    ///
    /// # Errors
    /// Any other error of `attempt`, or one of [`Self::next`].
    pub async fn run<T, E: AttemptError>(mut self, mut attempt: impl AsyncFnMut() -> Result<T, E>) -> Result<T, E> {
        loop {
            self.next().await?;

            match attempt().await {
                Err(error) if error.is_conflict() => {}
                result => return result,
            }
        }
    }

    /// Starts the next attempt. From the second one on, it passes a read barrier, so that the views show the
    /// conflicting write.
    ///
    /// # Errors
    /// [`Unavailable::Overloaded`] if conflicts last too long; any error of the barrier without quorum.
    pub async fn next(&mut self) -> Result<(), Unavailable> {
        let Some(until) = self.until else {
            self.until = Some(Instant::now() + PATIENCE);
            return Ok(());
        };
        if Instant::now() >= until {
            return Err(Unavailable::Overloaded);
        }
        if self.turn.is_none() {
            self.turn = timeout(TURN, self.line.lock()).await.ok();
        }
        self.app.read_barrier().await.map(drop)
    }
}
