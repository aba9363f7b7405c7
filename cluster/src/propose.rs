//! Writes drafts to the log, and returns their outcomes.
//!
//! Waiting drafts are sent in batches: drafts that arrive while earlier ones are in flight go into the next batch. So a
//! single client never waits for others, and many clients share one log entry. One task per lane does this, and each
//! draft needs one channel.
//!
//! | where the leader is | what happens                                                                                  |
//! |---------------------|-----------------------------------------------------------------------------------------------|
//! | this node           | the batch gets a time stamp and is written, together with drafts of other nodes (`write`)     |
//! | another node        | one `Propose` sends the batch there; its answer is used after this node has applied the entry |
//! | unknown, or changed | the *same* drafts are retried for a while; a repeated id gets its first outcome (G4)          |
//!
//! No answer does not mean that nothing was written: see [`ProposeError`].
//!
//! A draft gets its deadline, in log time, before it is sent (ADR 9). If the log refuses it as untimely, this node's
//! estimate of log time was wrong, and is corrected by the log. If no other copy can have been written, a new draft
//! replaces the refused one. Otherwise the outcome of the other copies is unknown.

use crate::{
    Shared,
    peers::CallError,
    wire::{Answer, Request},
    worker_queue::{Lane, Proposed},
    write::Written,
};
use futures_util::{StreamExt, stream::FuturesUnordered};
use quorate_raft::{
    Command, Draft, FormatLevel, Outcome, Owners, ProposalId, Refusal, formats::Leveled, limits::MAX_DRAFT_BYTES,
};
use std::{sync::Arc, time::Duration};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, oneshot},
    time::{Instant, sleep, timeout_at},
};

/// Maximum number of drafts, and of bytes, in one batch.
pub(crate) const BATCH_DRAFTS: usize = 512;
pub(crate) const BATCH_BYTES: usize = 1 << 20;

/// Maximum number of batches in flight, in each lane. A draft that waits for a place misses an entry, so there are enough
/// for all batches of the entries that are under way.
const PIPELINE: usize = 16;

/// Timeout of a forwarded batch, after which it is sent again.
const FORWARD: Duration = Duration::from_secs(2);

/// First and longest pause between retries of a batch. The pause doubles each time.
const FIRST_PAUSE: Duration = Duration::from_millis(5);
const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// Maximum number of new drafts for a proposal that was refused because log time was estimated wrongly. One is enough,
/// unless the leader changes meanwhile.
const RECKONINGS: usize = 3;

/// Error of a proposal without an outcome. Refusals are outcomes, not errors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// Rejected before it left this process: too many proposals are in flight, or the node is shutting down. It can
    /// never commit. The caller may retry later.
    #[error("too many proposals are in flight")]
    Overloaded,
    /// The proposal is larger than the limit. It can never commit, and a retry does not help.
    #[error("the proposal is too large")]
    TooLarge,
    /// The command needs this format level, and the cluster is below it. It was not proposed.
    #[error("the proposal needs format level {0}: run `quorate cluster upgrade`")]
    NeedsLevel(FormatLevel),
    /// No leader accepted it in time. It can never commit. The caller may retry later.
    #[error("the cluster has no quorum")]
    NoQuorum,
    /// The proposal was sent or written, but there was no answer. It may still commit: never conclude that nothing
    /// happened.
    #[error("the outcome is unknown")]
    Unknown,
}

type Result<T> = std::result::Result<T, ProposeError>;

/// A draft that waits for its outcome.
pub(crate) struct Waiting {
    draft: Draft,
    bytes: usize,
    since: Instant,
    caller: Caller,
}

/// Channel to the waiting caller, and the permit that it holds until it gets an answer.
struct Caller {
    answer: oneshot::Sender<Result<Outcome>>,
    _room: OwnedSemaphorePermit,
}

/// Admission control: limits proposals in flight.
pub(crate) struct Proposals {
    room: Arc<Semaphore>,
    capacity: u32,
}

impl Proposals {
    /// Creates the admission control for `capacity` proposals, in all lanes together.
    pub fn new(capacity: usize) -> Self {
        let capacity = u32::try_from(capacity).unwrap_or(u32::MAX).max(1);
        let room = Arc::new(Semaphore::new(capacity as usize));
        Self { room, capacity }
    }

    async fn submit(&self, lane: &Lane, draft: Draft) -> Result<Outcome> {
        let room = self.room.clone().try_acquire_owned().map_err(|_| ProposeError::Overloaded)?;
        let bytes = crate::wire::encoded_len(&draft).map_err(|_| ProposeError::TooLarge)?;
        if bytes > MAX_DRAFT_BYTES {
            return Err(ProposeError::TooLarge);
        }
        let (answer, outcome) = oneshot::channel();
        let waiting = Waiting { draft, bytes, since: Instant::now(), caller: Caller { answer, _room: room } };
        lane.proposals.send(waiting).map_err(|_| ProposeError::Overloaded)?;
        outcome.await.unwrap_or(Err(ProposeError::Unknown))
    }

    /// Rejects new proposals, and waits until all proposals in flight have an answer, at most for `patience`.
    pub async fn drain(&self, patience: Duration) {
        let _ = tokio::time::timeout(patience, self.room.acquire_many(self.capacity)).await;
        self.room.close();
    }
}

impl<O: Owners> Shared<O> {
    /// Proposes `command` with a new id, and waits until it is applied on this node.
    pub async fn propose(&self, command: Command) -> Result<Outcome> {
        self.require_level(&command)?;
        self.propose_at_any_level(command).await
    }

    /// Rejects a command that some member may be unable to read (G10). So a feature that does not check the level itself
    /// fails alone, and does not stop older nodes.
    pub fn require_level(&self, command: &Command) -> Result<()> {
        match command.level() {
            needed if needed == FormatLevel::L1 || needed <= self.owners.level() => Ok(()),
            needed => Err(ProposeError::NeedsLevel(needed)),
        }
    }

    /// As [`propose`](Self::propose), without the check of the level. Only for the command that raises it.
    pub async fn propose_at_any_level(&self, command: Command) -> Result<Outcome> {
        for _ in 0..RECKONINGS {
            match self.submit(self.draft(command.clone())).await {
                Ok(Outcome::Refused(Refusal::Untimely)) => {
                    let (reading, applied) = (self.reading(), self.applied.borrow().at);
                    tracing::debug!(clock = ?reading.wall, log = ?applied, "proposal rejected as untimely; correcting the estimate of log time");
                    self.reckoning.correct(reading.steady, applied);
                }
                answer => return answer,
            }
        }
        Err(ProposeError::Unknown)
    }

    /// Returns a new draft, with a new id and a deadline.
    pub fn draft(&self, command: Command) -> Draft {
        let deadline = self.reckoning.deadline(self.reading(), self.applied.borrow().at);
        Draft { id: ProposalId((self.settings.random)()), deadline, command }
    }

    /// Proposes a draft that already has its id and deadline.
    pub async fn submit(&self, draft: Draft) -> Result<Outcome> {
        self.proposals.submit(self.lanes.here(), draft).await
    }

    /// Sends drafts to the leader `to`.
    async fn forward(&self, lane: &Lane, to: u64, drafts: &Arc<Vec<Draft>>) -> Written {
        let Some(peer) = self.peers.get(to) else { return Written::NotLeader(None) };
        let link = &lane.to(&peer).proposals;
        match link.call(&Request::Propose(drafts.clone()), FORWARD).await {
            Ok(Answer::Proposed { index, outcomes }) if outcomes.len() == drafts.len() => {
                Written::Done { index, outcomes }
            }
            Ok(Answer::NotLeader(leader)) => Written::NotLeader(leader),
            Ok(Answer::Refused(_)) | Err(CallError::NotSent(_)) => Written::NotLeader(None),
            Ok(_) | Err(CallError::Lost) => Written::Unknown,
            Err(CallError::Late) => {
                link.renew(); // there is time for few attempts, and this connection may be why
                Written::Unknown
            }
        }
    }

    /// Makes one attempt. Stops when the leader changes, because then an answer may never come.
    async fn attempt(&self, lane: &Lane, drafts: &Arc<Vec<Draft>>, bytes: usize) -> Written {
        let mut leader = self.leader.clone();
        let Some(at) = *leader.borrow_and_update() else { return Written::NotLeader(None) };
        let written = async {
            if at == self.settings.node_id {
                self.write(drafts.to_vec(), bytes).await
            } else {
                self.forward(lane, at, drafts).await
            }
        };
        tokio::select! {
            written = written => written,
            _ = leader.wait_for(|now| *now != Some(at)) => Written::Unknown,
        }
    }

    /// Retries one batch until it has an outcome, or until its deadline.
    async fn carry(&self, lane: &Lane, drafts: Vec<Draft>, bytes: usize, callers: Vec<Caller>, deadline: Instant) {
        let drafts = Arc::new(drafts);
        let (mut perhaps_written, mut pause) = (false, FIRST_PAUSE);
        loop {
            let attempt = timeout_at(deadline, self.attempt(lane, &drafts, bytes)).await;
            match attempt {
                Ok(Written::Done { index, outcomes }) => {
                    let is_applied = timeout_at(deadline, self.applied(index)).await.is_ok();
                    for (caller, outcome) in callers.into_iter().zip(outcomes) {
                        let answer = match outcome {
                            // Callers take the outcome as proof that this node's views show the entry (ADR 8).
                            _ if !is_applied => Err(ProposeError::Unknown),
                            // This copy had no effect; an earlier copy may have had one.
                            Outcome::Refused(Refusal::Untimely) if perhaps_written => Err(ProposeError::Unknown),
                            outcome => Ok(outcome),
                        };
                        let _ = caller.answer.send(answer); // the caller may have stopped waiting
                    }
                    return;
                }
                Ok(Written::NotLeader(_)) => {}
                Ok(Written::Unknown) | Err(_) => perhaps_written = true,
            }
            if Instant::now() + pause >= deadline {
                let error = if perhaps_written { ProposeError::Unknown } else { ProposeError::NoQuorum };
                callers.into_iter().for_each(|caller| drop(caller.answer.send(Err(error))));
                return;
            }
            self.settle(pause).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }

    /// Waits for `pause`, or until an unknown leader becomes known.
    pub async fn settle(&self, pause: Duration) {
        let mut leader = self.leader.clone();
        let unknown = leader.borrow_and_update().is_none();
        tokio::select! {
            () = sleep(pause) => {}
            _ = leader.changed(), if unknown => {}
        }
    }

    /// Waits until this node has applied the entry at `index`.
    pub async fn applied(&self, index: u64) {
        let mut applied = self.applied.clone();
        let _ = applied.wait_for(|applied| applied.index() >= Some(index)).await; // closed: the node is stopping
    }
}

/// Takes waiting drafts from the queue of `worker_queue`, and processes them in batches, several at a time.
pub(crate) async fn run<O: Owners>(shared: &Shared<O>, lane: &Lane, mut queue: Proposed) {
    let mut on_their_way = FuturesUnordered::new();
    let mut waiting = Vec::with_capacity(BATCH_DRAFTS);
    loop {
        tokio::select! {
            Some(()) = on_their_way.next() => {}
            taken = queue.recv_many(&mut waiting, BATCH_DRAFTS), if on_their_way.len() < PIPELINE => {
                if taken == 0 {
                    return;
                }
                let mut rest = waiting.drain(..).peekable();
                while let Some(oldest) = rest.peek().map(|first| first.since) {
                    let (mut drafts, mut callers, mut bytes) = (Vec::new(), Vec::new(), 0);
                    while let Some(next) = rest.next_if(|next| drafts.is_empty() || bytes + next.bytes <= BATCH_BYTES) {
                        bytes += next.bytes;
                        drafts.push(next.draft);
                        callers.push(next.caller);
                    }
                    on_their_way.push(shared.carry(lane, drafts, bytes, callers, oldest + shared.settings.timing.propose));
                }
            }
        }
    }
}
