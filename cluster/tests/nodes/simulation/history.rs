//! Clients that issue, revoke and read tokens, and the check that their results are linearizable (G1, G2, G3).
//!
//! A token only moves forward: unknown, active, revoked. So a read is linearizable if its result is no earlier than any
//! result that was complete when it began, and no later than the writes that have begun.
//!
//! A check by a lease gives only permits. None is for a token whose revocation was reported before the check began, or was
//! committed a lease duration before (G16).

use super::rng::Rng;
use crate::harness::{active, issue, revoke};
use quorate_cluster::Node;
use quorate_raft::{
    Command, DocumentKey, DurationMs, Kind, LogPosition, Outcome, RealmPath, TokenHash,
    sessions::{Exceeded, Quota, SessionData, StartSession},
};
use std::{
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::time::sleep;

/// Number of the newest tokens that each read checks.
const RECENT: usize = 24;

/// Duration of the leases in the simulation.
pub const LEASE: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, Default)]
struct Token {
    is_issued: bool,
    is_being_revoked: bool,
    /// Time by which its revocation was committed.
    committed: Option<Duration>,
    /// Whether a client has been told so.
    is_revoked: bool,
}

#[derive(Debug, Default)]
pub struct History {
    tokens: Vec<Token>,
    /// Highest log index that a read has seen.
    seen: u64,
    /// True time.
    pub now: Duration,
    pub reads: usize,
    /// Checks that have used a lease.
    pub leased: usize,
    pub revocations: usize,
    pub failures: usize,
    pub violations: Vec<String>,
}

#[derive(Clone)]
pub struct Client {
    pub node: Node,
    pub history: Arc<Mutex<History>>,
    /// Duration of the node's lease, by its settings.
    pub lease: Duration,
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

    /// Revokes a token, and returns whether that was acknowledged.
    pub async fn revoke(&self, number: usize) -> bool {
        self.record(|history| history.tokens[number].is_being_revoked = true);
        match self.node.propose(revoke(number as u64)).await {
            Ok(Outcome::Done) => self.record(|history| history.tokens[number].committed = Some(history.now)),
            Ok(other) => {
                self.record(|history| history.violations.push(format!("revoking token {number} gave {other:?}")))
            }
            Err(_) => return self.fail(),
        }
        if self.node.settled().await.is_err() {
            return self.fail();
        }
        self.record(|history| {
            history.tokens[number].is_revoked = true;
            history.revocations += 1;
        });
        true
    }

    /// Starts the session `number` of a user who may have one, and returns whether that was acknowledged.
    pub async fn sign_in(&self, user: &str, number: u8) -> bool {
        let data = SessionData {
            realm: RealmPath::root(),
            subject: DocumentKey::new(&RealmPath::root(), Kind::User, user),
            generation: LogPosition::default(),
            name: user.into(),
            universal_id: user.into(),
            auth_level: 0,
            max_life: DurationMs::from_secs(3600),
            max_idle: DurationMs::from_secs(3600),
            properties: Default::default(),
        };
        let quota = Some(Quota { limit: 1, exceeded: Exceeded::DestroyOldest });
        let start = StartSession { hash: TokenHash([number; 32]), data: data.into(), quota, replaces: None };

        let outcome = self.node.propose(Command::StartSession(start)).await;
        matches!(outcome, Ok(Outcome::Issued { .. })) && self.node.settled().await.is_ok()
    }

    fn fail(&self) -> bool {
        self.record(|history| history.failures += 1);
        false
    }

    fn newest(&self, count: usize) -> Vec<(usize, Token)> {
        self.record(|history| history.tokens.iter().copied().enumerate().rev().take(count).collect())
    }

    fn is_active(&self, number: usize) -> bool {
        active(&self.node, number as u64)
    }

    /// Reads the newest `count` tokens. Returns whether there was a result.
    pub async fn read(&self, count: usize) -> bool {
        self.read_slowly(count, Duration::ZERO).await
    }

    /// Like [`read`](Self::read), with `delay` between the barrier and the reading. A denial or a repeated revocation
    /// does the same: it reports a revocation that it has only read.
    pub async fn read_slowly(&self, count: usize, delay: Duration) -> bool {
        let (seen, before) = (self.record(|history| history.seen), self.newest(count));
        if self.node.read_barrier().await.is_err() {
            return self.fail();
        }
        let (id, applied) = (self.node.id(), self.node.health().applied);
        if !delay.is_zero() {
            sleep(delay).await;
        }
        let read: Vec<_> =
            before.into_iter().map(|(number, before)| (number, before, self.is_active(number))).collect();
        if self.node.settled().await.is_err() {
            return self.fail();
        }
        let history = &mut *self.history.lock().unwrap();
        if applied < seen {
            history.violations.push(format!("node {id} read at entry {applied} after a read at {seen}"));
        }
        for (number, before, is_active) in read {
            let now = &mut history.tokens[number];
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

    /// Checks the newest tokens by this node's lease, with `delay` between the steps. Returns whether it had one.
    pub async fn check(&self, delay: Duration) -> bool {
        let (began, before) = (self.record(|history| history.now), self.newest(RECENT));
        let Some(lease) = self.node.lease() else { return false };
        if !delay.is_zero() {
            sleep(delay).await;
        }
        let permits: Vec<_> = before.into_iter().filter(|(number, _)| self.is_active(*number)).collect();
        if !self.node.confirm(lease) {
            return false;
        }
        let (id, history) = (self.node.id(), &mut *self.history.lock().unwrap());
        for (number, before) in permits {
            if before.is_revoked || before.committed.is_some_and(|committed| committed + self.lease <= began) {
                history.violations.push(format!("node {id} permits token {number} by its lease: {before:?}"));
            }
        }
        history.leased += 1;
        true
    }

    /// Checks tokens until the node stops.
    pub async fn keep_checking(self, mut rng: Rng) {
        loop {
            let delay = if rng.per_mille(20) { rng.millis(0..300) } else { Duration::ZERO };
            self.check(delay).await;
            sleep(rng.millis(5..30)).await;
        }
    }

    /// Reads and writes until the node stops.
    pub async fn work(self, mut rng: Rng) {
        let mut pauses = rng.fork();
        let reads = async {
            loop {
                self.read_slowly(RECENT, pauses.millis(0..100).saturating_sub(Duration::from_millis(70))).await;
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
