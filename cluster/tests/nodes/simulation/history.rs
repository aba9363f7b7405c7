//! Clients that issue, revoke and read tokens, and the check that their results are linearizable (G1, G2, G3).
//!
//! A token only moves forward: unknown, active, revoked. So a read is linearizable if its result is no earlier than any
//! result that was complete when it began, and no later than the writes that have begun.

use super::{actors::Actors, rng::Rng};
use crate::harness::{holds, issue, revoke};
use quorate_cluster::Node;
use quorate_raft::Outcome;
use std::sync::{Arc, Mutex};
use tokio::time::sleep;

/// Number of the newest tokens that each read checks.
const RECENT: usize = 24;

#[derive(Clone, Copy, Debug, Default)]
struct Token {
    is_issued: bool,
    is_being_revoked: bool,
    is_revoked: bool,
}

#[derive(Default)]
pub struct History {
    tokens: Vec<Token>,
    /// Highest log index that a read has seen.
    seen: u64,
    pub reads: usize,
    pub revocations: usize,
    pub failures: usize,
    pub violations: Vec<String>,
}

#[derive(Clone)]
pub struct Client {
    pub node: Node<Actors>,
    pub history: Arc<Mutex<History>>,
}

impl Client {
    fn record<T>(&self, change: impl FnOnce(&mut History) -> T) -> T {
        change(&mut self.history.lock().unwrap())
    }

    pub async fn issue(&self) -> Option<usize> {
        let number = self.record(|history| {
            history.tokens.push(Token::default());
            history.tokens.len() - 1
        });
        let is_issued = matches!(self.node.propose(issue(number as u64)).await, Ok(Outcome::Issued { .. }));
        self.record(|history| {
            history.tokens[number].is_issued |= is_issued;
            history.failures += usize::from(!is_issued);
        });
        is_issued.then_some(number)
    }

    async fn revoke(&self, number: usize) {
        self.record(|history| history.tokens[number].is_being_revoked = true);
        let outcome = self.node.propose(revoke(number as u64)).await;
        self.record(|history| match outcome {
            Ok(Outcome::Done) => {
                history.tokens[number].is_revoked = true;
                history.revocations += 1;
            }
            Ok(other) => history.violations.push(format!("revoking token {number} gave {other:?}")),
            Err(_) => history.failures += 1,
        });
    }

    /// Reads the newest `count` tokens. Returns whether the read barrier passed.
    pub async fn read(&self, count: usize) -> bool {
        let (seen, before): (_, Vec<_>) = self
            .record(|history| (history.seen, history.tokens.iter().copied().enumerate().rev().take(count).collect()));
        if self.node.read_barrier().await.is_err() {
            self.record(|history| history.failures += 1);
            return false;
        }
        let (id, applied, history) = (self.node.id(), self.node.health().applied, &mut *self.history.lock().unwrap());
        if applied < seen {
            history.violations.push(format!("node {id} read at entry {applied} after a read at {seen}"));
        }
        for (number, before) in before {
            let (is_active, now) = (holds(&self.node.actors().plain, number as u64), &mut history.tokens[number]);
            let is_wrong = if is_active { before.is_revoked } else { before.is_issued && !now.is_being_revoked };
            if is_wrong {
                history.violations.push(format!("node {id} reports active={is_active} for token {number}: {before:?}"));
            }
            now.is_issued |= is_active;
            now.is_revoked |= before.is_issued && !is_active;
        }
        history.seen = history.seen.max(applied);
        history.reads += 1;
        true
    }

    /// Reads and writes until the node stops.
    pub async fn work(self, mut rng: Rng) {
        let mut pauses = rng.fork();
        let reads = async {
            loop {
                self.read(RECENT).await;
                sleep(pauses.millis(5..200)).await;
            }
        };
        let writes = async {
            loop {
                let issued = self.issue().await;
                sleep(rng.millis(5..900)).await;
                if let Some(number) = issued.filter(|_| rng.per_mille(600)) {
                    self.revoke(number).await;
                }
            }
        };
        tokio::join!(reads, writes);
    }
}
