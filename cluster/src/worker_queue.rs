//! Lanes: where reads and proposals wait until they go to another node together.
//!
//! The *common* lane runs on the node's runtime, and serves any thread. But each hand-over between threads costs a task
//! switch, and a request through that lane needs two of them. So a thread with many requests can open a lane of its
//! *own*: it then sends what its requests need in one message, over its own connections, and gets the answer itself.
//!
//! Both kinds run the same code, `read` and `propose`. A thread that is busy delays only its own lane.

use crate::{
    Node, Shared,
    peers::{LaneLinks, Peer},
    propose::{self, Waiting},
    read::{self, Reads},
};
use quorate_raft::Owners;
use std::{
    sync::{Arc, OnceLock},
    thread::{self, ThreadId},
};
use tokio::sync::mpsc;

/// Number of lanes, the common one included. More threads share that one, because each lane has its own connections and
/// messages, and the leader serves those of all nodes.
pub(crate) const LANES: usize = 5;

/// Reads and proposals that wait together.
pub(crate) struct Lane {
    number: usize,
    pub reads: Reads,
    /// Bounded by `propose::Proposals`.
    pub proposals: mpsc::UnboundedSender<Waiting>,
}

/// Proposals that have come into a lane.
pub(crate) type Proposed = mpsc::UnboundedReceiver<Waiting>;

impl Lane {
    fn new(number: usize) -> (Arc<Self>, Proposed) {
        let (proposals, proposed) = mpsc::unbounded_channel();
        (Arc::new(Self { number, reads: Reads::default(), proposals }), proposed)
    }

    /// Returns this lane's connections to `peer`.
    pub fn to<'p>(&self, peer: &'p Peer) -> &'p LaneLinks {
        &peer.lanes[self.number]
    }
}

/// All lanes of a node.
pub(crate) struct Lanes {
    pub common: Arc<Lane>,
    own: [OnceLock<(ThreadId, Arc<Lane>)>; LANES - 1],
}

impl Lanes {
    /// Creates the common lane, which the caller has to [`run`].
    pub fn new() -> (Self, Proposed) {
        let (common, proposed) = Lane::new(0);
        (Self { common, own: Default::default() }, proposed)
    }

    /// Returns the lane of the current thread. That is the common one, too, if the task of its own has ended.
    pub fn here(&self) -> &Lane {
        let here = thread::current().id();
        let mut own = self.own.iter().map_while(OnceLock::get);
        own.find(|(thread, lane)| *thread == here && !lane.proposals.is_closed()).map_or(&self.common, |(_, lane)| lane)
    }
}

impl<O: Owners> Node<O> {
    /// Lets the current thread carry its own reads and proposals to other nodes, which saves it task switches. The thread must
    /// run a current-thread runtime, and never block on these. Has no effect after the first few threads.
    pub fn open_lane(&self) {
        if self.0.lanes.here().number != 0 {
            return;
        }
        for (number, place) in (1..).zip(&self.0.lanes.own) {
            let (lane, proposed) = Lane::new(number);
            if place.set((thread::current().id(), lane.clone())).is_ok() {
                tokio::spawn(self.0.stop.clone().run_until_cancelled_owned(run(self.0.clone(), lane, proposed)));
                return;
            }
        }
    }
}

/// Serves a lane. Does not end by itself.
pub(crate) async fn run<O: Owners>(shared: Arc<Shared<O>>, lane: Arc<Lane>, proposed: Proposed) {
    tokio::select! {
        () = read::run(&shared, &lane) => {}
        () = propose::run(&shared, &lane, proposed) => {}
    }
}
