//! Per-worker queues, in which reads and proposals wait until they are sent to another node together.
//!
//! The *common* queue runs on the node's runtime, and serves any thread. But each hand-over between threads costs a
//! task switch, and a request through that queue needs two of them. So an HTTP worker can open its *own* queue: it then
//! sends what its requests need in one message, over its own connections, and receives the response itself.
//!
//! Both kinds run the same code, `read` and `propose`. A busy thread delays only its own queue.

use crate::{
    peers::{Peer, QUEUES, QueueLinks},
    propose::{self, Waiting},
    read::{self, Reads},
    shared::{Node, Shared},
};
use quorate_raft::ActorSet;
use std::{
    sync::{Arc, OnceLock},
    thread::{self, ThreadId},
};
use tokio::sync::mpsc;

/// Reads and proposals that wait together.
pub(crate) struct WorkerQueue {
    number: usize,
    pub reads: Reads,
    /// Bounded by `propose::Admission`.
    pub proposals: mpsc::UnboundedSender<Waiting>,
}

/// Proposals that have come into a worker queue.
pub(crate) type Proposed = mpsc::UnboundedReceiver<Waiting>;

impl WorkerQueue {
    fn new(number: usize) -> (Arc<Self>, Proposed) {
        let (proposals, proposed) = mpsc::unbounded_channel();
        (Arc::new(Self { number, reads: Reads::default(), proposals }), proposed)
    }

    /// Returns this queue's connections to `peer`.
    pub fn to<'p>(&self, peer: &'p Peer) -> &'p QueueLinks {
        &peer.queues[self.number]
    }
}

/// All worker queues of a node.
pub(crate) struct WorkerQueues {
    pub common: Arc<WorkerQueue>,
    own: [OnceLock<(ThreadId, Arc<WorkerQueue>)>; QUEUES - 1],
}

impl WorkerQueues {
    /// Creates the common queue, which the caller has to [`run`].
    pub fn new() -> (Self, Proposed) {
        let (common, proposed) = WorkerQueue::new(0);
        (Self { common, own: Default::default() }, proposed)
    }

    /// Returns the queue of the current thread. That is the common one, too, if the task of its own has ended.
    pub fn here(&self) -> &WorkerQueue {
        let here = thread::current().id();
        let mut own = self.own.iter().map_while(OnceLock::get);
        own.find(|(thread, queue)| *thread == here && !queue.proposals.is_closed())
            .map_or(&self.common, |(_, queue)| queue)
    }
}

impl<A: ActorSet> Node<A> {
    /// Lets the current thread carry its own reads and proposals to other nodes, which saves it task switches. The thread must
    /// run a current-thread runtime, and never block on these. Has no effect after the first few threads.
    pub fn open_worker_queue(&self) {
        if self.0.queues.here().number != 0 {
            return;
        }
        for (number, place) in (1..).zip(&self.0.queues.own) {
            let (queue, proposed) = WorkerQueue::new(number);
            if place.set((thread::current().id(), queue.clone())).is_ok() {
                tokio::spawn(self.0.stop.clone().run_until_cancelled_owned(run(self.0.clone(), queue, proposed)));
                return;
            }
        }
    }
}

/// Serves a worker queue. Does not end by itself.
pub(crate) async fn run<A: ActorSet>(shared: Arc<Shared<A>>, queue: Arc<WorkerQueue>, proposed: Proposed) {
    tokio::select! {
        () = read::run(&shared, &queue) => {}
        () = propose::run(&shared, &queue, proposed) => {}
    }
}
