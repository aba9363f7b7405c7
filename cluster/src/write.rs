//! The leader's side of proposals: writes log entries, each with all proposals that have arrived meanwhile, from any node.
//!
//! Each entry costs every node a flush, some task switches and two messages, whatever its size. So proposals wait while an
//! entry is in flight, until it is applied or as many have come as it holds. A single proposal does not wait for others.
//! Under load, an entry takes longer, and the next one contains more proposals; and while one is flushed, the processors
//! work on another.
//!
//! In a cluster with fast disks and busy processors, that is not enough: many small entries would take their time from
//! the requests. So the writer then lets other threads go first. On an idle machine there are none, and nobody waits.

use crate::{
    propose::{BATCH_BYTES, BATCH_PROPOSALS},
    shared::Shared,
};
use futures_util::{StreamExt, stream::FuturesUnordered};
use openraft::errors::{ClientWriteError, RaftError};
use quorate_raft::{Batch, Outcome, Proposal};
use std::{collections::VecDeque, sync::Arc, time::Duration};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, sleep_until, timeout},
};

/// Most entries in flight, unless they are stuck: one that is applied, one that is flushed, one that waits for the disk.
const IN_FLIGHT: usize = 3;

/// After this time, an entry probably waits for a quorum, and the next entries no longer wait for it.
const STUCK: Duration = Duration::from_millis(50);

/// Other threads get turns before an entry, until so many of them have brought no submission, or the time is over. A
/// request takes several threads on its way here, and so several turns.
const FRUITLESS_TURNS: usize = 3;
const TURNS_TIME: Duration = Duration::from_millis(3);

/// Timeout of an entry. It may still be committed later, but callers no longer wait for it.
const COMMIT: Duration = Duration::from_secs(5);

/// Result of writing proposals to the log.
#[derive(Clone)]
pub(crate) enum Written {
    /// Committed and applied by the leader.
    Done { index: u64, outcomes: Vec<Outcome> },
    /// Certainly not written.
    NotLeader(Option<u64>),
    /// Perhaps written.
    Unknown,
}

/// Batch of proposals, with the caller that waits for their outcomes.
pub(crate) struct Submission {
    proposals: Vec<Proposal>,
    bytes: usize,
    reply: oneshot::Sender<Written>,
}

/// Queue for the log. Its length is limited indirectly: each node limits its proposals in flight, and each connection
/// its requests.
pub(crate) type WriteQueue = mpsc::UnboundedSender<Submission>;

impl Shared {
    /// Writes proposals with a timestamp, if this node is the leader. `bytes` is the encoded size of `proposals`. If
    /// the caller stops waiting, proposals that are not in flight yet are dropped.
    pub async fn write(&self, proposals: Vec<Proposal>, bytes: usize) -> Written {
        let (reply, written) = oneshot::channel();
        match self.write_queue.send(Submission { proposals, bytes, reply }) {
            Ok(()) => written.await.unwrap_or(Written::Unknown),
            Err(_) => Written::NotLeader(None), // stopping
        }
    }

    /// Writes one entry, and sends the outcomes to the callers.
    async fn write_entry(&self, taken: Vec<Submission>) {
        let (mut proposals, mut waiting) = (Vec::new(), Vec::with_capacity(taken.len()));
        for submission in taken {
            waiting.push((submission.proposals.len(), submission.reply));
            proposals.extend(submission.proposals);
        }
        let expected = proposals.len();
        let batch = Batch { at: self.timestamp().await, proposals };
        let failed = match timeout(COMMIT, self.raft.client_write(batch)).await {
            Ok(Ok(response)) if response.data.0.len() == expected => {
                let index = response.log_id.index;
                let mut outcomes = response.data.0.into_iter();
                for (count, reply) in waiting {
                    let outcomes = outcomes.by_ref().take(count).collect();
                    let _ = reply.send(Written::Done { index, outcomes }); // the caller may have stopped waiting
                }
                return;
            }
            Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward)))) => {
                Written::NotLeader(forward.leader_id)
            }
            Ok(Ok(_) | Err(_)) | Err(_) => Written::Unknown,
        };
        for (_, reply) in waiting {
            let _ = reply.send(failed.clone());
        }
    }
}

/// Writes submitted proposals, in entries as large as allowed.
pub(crate) async fn run(shared: Arc<Shared>, mut queue: mpsc::UnboundedReceiver<Submission>) {
    let mut in_flight = FuturesUnordered::new();
    let mut waiting = Waiting::default();
    // Proposals in the last entry, and in the largest of the recent ones; that is less with each further entry.
    let (mut last, mut recent) = (0, 0);
    let mut stuck = Instant::now();
    loop {
        let is_due = in_flight.is_empty() || (in_flight.len() < IN_FLIGHT && waiting.proposals >= last);
        if waiting.proposals == 0 || !is_due {
            tokio::select! {
                biased;
                Some(()) = in_flight.next() => continue,
                () = sleep_until(stuck), if waiting.proposals > 0 => {}
                submission = queue.recv() => {
                    let Some(submission) = submission else { return };
                    waiting.push(submission);
                    continue;
                }
            }
        }
        if recent > 1 && !shared.is_alone() {
            yield_to_other_threads(&queue).await;
        }
        while let Ok(submission) = queue.try_recv() {
            waiting.push(submission);
        }
        let (taken, proposals) = waiting.take_entry();
        if proposals > 0 {
            (last, recent, stuck) = (proposals, proposals.max(recent * 7 / 8), Instant::now() + STUCK);
            in_flight.push(shared.write_entry(taken));
        }
    }
}

/// Gives the processor to the tasks and threads that wait for it, as long as that brings more submissions.
async fn yield_to_other_threads(queue: &mpsc::UnboundedReceiver<Submission>) {
    let (until, mut fruitless) = (Instant::now() + TURNS_TIME, 0);
    while fruitless < FRUITLESS_TURNS && Instant::now() < until {
        let before = queue.len();
        // Responses to other nodes leave before this thread pauses, and their proposals are read afterwards.
        tokio::task::yield_now().await;
        std::thread::yield_now();
        tokio::task::yield_now().await;
        fruitless += usize::from(queue.len() == before);
    }
}

/// Submissions that wait for an entry, the oldest first, and the number of their proposals.
#[derive(Default)]
struct Waiting {
    submissions: VecDeque<Submission>,
    proposals: usize,
}

impl Waiting {
    fn push(&mut self, submission: Submission) {
        self.proposals += submission.proposals.len();
        self.submissions.push_back(submission);
    }

    /// Takes as many submissions as one entry may hold. Returns them, and the number of their proposals. Leaves out
    /// those whose callers have stopped waiting.
    fn take_entry(&mut self) -> (Vec<Submission>, usize) {
        let (mut taken, mut proposals, mut bytes) = (Vec::new(), 0, 0);
        while let Some(submission) = self.submissions.pop_front() {
            let (more, size) = (proposals + submission.proposals.len(), bytes + submission.bytes);
            if !taken.is_empty() && (more > BATCH_PROPOSALS || size > BATCH_BYTES) {
                self.submissions.push_front(submission);
                break;
            }
            self.proposals -= submission.proposals.len();
            if !submission.reply.is_closed() {
                (proposals, bytes) = (more, size);
                taken.push(submission);
            }
        }
        (taken, proposals)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_raft::{Command, ProposalId, Timestamp};

    fn submission(count: usize, bytes: usize) -> (Submission, oneshot::Receiver<Written>) {
        let (reply, written) = oneshot::channel();
        let proposals = (0..count)
            .map(|n| Proposal { id: ProposalId(n as u128), deadline: Timestamp(1), command: Command::Tick })
            .collect();
        (Submission { proposals, bytes, reply }, written)
    }

    /// Returns the submissions and proposals that one entry takes, and those that are left. Each item is a number of
    /// proposals and their size.
    fn taken(submitted: &[(usize, usize)]) -> ((usize, usize), (usize, usize)) {
        let (mut waiting, mut callers) = (Waiting::default(), Vec::new());
        for &(count, bytes) in submitted {
            let (submission, caller) = submission(count, bytes);
            callers.push(caller);
            waiting.push(submission);
        }
        let (taken, proposals) = waiting.take_entry();
        ((taken.len(), proposals), (waiting.submissions.len(), waiting.proposals))
    }

    #[test]
    fn an_entry_takes_waiting_submissions_up_to_its_limits() {
        assert_eq!(taken(&[(1, 10)]), ((1, 1), (0, 0)));
        assert_eq!(taken(&[(1, 10), (20, 200), (3, 30)]), ((3, 24), (0, 0)));
        assert_eq!(taken(&[(BATCH_PROPOSALS - 1, 10), (1, 10), (1, 10)]), ((2, BATCH_PROPOSALS), (1, 1)));
        assert_eq!(taken(&[(1, BATCH_BYTES), (2, 1), (3, 1)]), ((1, 1), (2, 5)));
        // A submission that fills an entry is written alone.
        assert_eq!(taken(&[(1, BATCH_BYTES + 1), (2, 1)]), ((1, 1), (1, 2)));
    }

    #[test]
    fn abandoned_submissions_are_not_written() {
        let mut waiting = Waiting::default();
        let (second, _waits) = submission(2, 10);
        for submission in [submission(1, 10).0, second, submission(4, 10).0] {
            waiting.push(submission);
        }
        let (taken, proposals) = waiting.take_entry();
        assert_eq!((taken.len(), proposals, waiting.proposals), (1, 2, 0));
    }
}
