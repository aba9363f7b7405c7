//! Detects that a node was restarted from an old copy of its data directory (ADR 22).
//!
//! A copy looks like the directory after a crash, so only other nodes can tell the difference. Each node keeps in memory
//! a [`Mark`] for every peer: the newest vote and entry that the peer has on its disk. A leader takes it from the
//! responses of its followers. Followers take it from `Flushed` messages of the leader. The commit index would not do:
//! a leader may commit an entry that its followers have flushed and it has not, and then lose that entry in a crash.
//!
//! After a restart, a node
//! 1. requests its mark from each peer before it accepts raft messages of that peer, and leaves the cluster if its
//!    directory lacks something;
//! 2. neither stands for election nor votes while it is a quorum together with the peers that have not responded,
//!    because that quorum may have committed entries that the directory lacks. A peer whose port rejects connections is
//!    down and remembers nothing, so the node does not wait for it. The node may vote for its former leader at once;
//! 3. supports no candidate, including itself, whose log ends before an entry that a peer has applied.
//!
//! Rules 2 and 3 end when the node has caught up with a leader, or after
//! [`Timing::restart_wait`](crate::Timing::restart_wait): a host that is gone for good must not block a quorum forever.

use crate::{
    peers::Peer,
    shared::Shared,
    types::{Vote, VoteRequest},
    volumes::{REQUEST_TIMEOUT, ReportResult},
    wire::{
        Request,
        volumes::{Mark, Report, Volume},
    },
};
use futures_util::future::join_all;
use openraft::{ServerState, async_runtime::watch::WatchReceiver};
use std::{
    collections::{BTreeSet, HashMap, HashSet},
    future::pending,
    io,
    sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard, atomic::Ordering},
    time::Duration,
};
use tokio::time::{Instant, sleep, timeout};

/// How long a restarted node rejects raft messages of a peer that keeps calling but does not return the node's mark.
const RECOGNITION: Duration = Duration::from_secs(5);

/// Pause between two rounds of requests to peers that have not returned this node's mark.
const RETRY: Duration = Duration::from_millis(250);

/// Time without a leader after which a node logs that it waits for other nodes.
const WARN_AFTER: Duration = Duration::from_secs(3);

/// Shortest and longest interval between two `Flushed` messages to one follower.
const FLUSHED_PAUSE: Duration = Duration::from_millis(10);
const FLUSHED_REPEAT: Duration = Duration::from_secs(1);

/// Progress of the checks after a restart.
pub(crate) struct Restart {
    me: u64,
    /// Mark of the directory when the process started.
    held: Mark,
    checks: RwLock<Checks>,
}

#[derive(Default)]
struct Checks {
    /// Peers that remember nothing that the directory lacks.
    passed: HashSet<u64>,
    /// Peers whose port has rejected a connection.
    down: HashSet<u64>,
    /// When each peer first sent a raft message although it did not respond to requests.
    calling_since: HashMap<u64, Instant>,
    /// Highest index that a peer has reported as applied.
    applied: u64,
    /// Voters at the start: two sets during a membership change. `None` until the raft core has reported them.
    voters: Option<Vec<BTreeSet<u64>>>,
    /// Whether elections are no longer restricted.
    is_over: bool,
}

impl Checks {
    /// Returns the peers that have not responded, if they are a quorum together with node `me`. Else returns none.
    fn awaited(&self, me: u64) -> BTreeSet<u64> {
        let is_silent = |id: &u64| *id != me && !self.passed.contains(id) && !self.down.contains(id);
        let sets = || self.voters.iter().flatten();
        let is_quorum = sets().all(|set| 2 * set.iter().filter(|id| **id == me || is_silent(id)).count() > set.len());
        sets().flatten().copied().filter(|id| is_quorum && is_silent(id)).collect()
    }
}

impl Restart {
    /// Creates the state for node `me`, whose data directory had the mark `held` when the process started.
    pub fn new(me: u64, held: Mark) -> Self {
        let checks = Checks { is_over: held == Mark::nothing(), ..Checks::default() };
        Self { me, held, checks: RwLock::new(checks) }
    }

    /// Whether the process started without a vote and without a log.
    pub fn began_empty(&self) -> bool {
        self.held == Mark::nothing()
    }

    /// Whether `vote` is from this run of the process.
    pub fn has_voted_since_start(&self, vote: Vote) -> bool {
        vote.leader_id != self.held.vote.leader_id
    }

    /// Whether the candidate is the leader that this node followed before its restart, and its log ends in that term.
    /// It has only stepped down. Had it not, this node would follow it without waiting for other peers.
    fn is_from_former_leader(&self, request: &VoteRequest) -> bool {
        let (former, candidate) = (self.held.vote.leader_id, request.vote.leader_id.node_id);
        candidate != self.me
            && candidate == former.node_id
            && request.last_log_id.is_some_and(|last| last.leader_id == former)
    }

    /// Whether this node may send `request`, or respond to it. A leadership transfer is always allowed, because its
    /// candidate has the whole log of the current leader.
    pub fn allows_election(&self, request: &VoteRequest) -> bool {
        let checks = self.read();
        let is_long_enough = request.last_log_id.map_or(0, |id| id.index) >= checks.applied;
        let has_responses = || checks.voters.is_some() && checks.awaited(self.me).is_empty();
        checks.is_over
            || request.leadership_transfer
            || (is_long_enough && (has_responses() || self.is_from_former_leader(request)))
    }

    fn has_passed(&self, peer: u64) -> bool {
        self.began_empty() || self.read().passed.contains(&peer)
    }

    fn read(&self) -> RwLockReadGuard<'_, Checks> {
        self.checks.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Checks> {
        self.checks.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Shared {
    /// Whether this node takes part in the cluster, and `peer` has found nothing missing in its data directory.
    pub fn is_recognised_by(&self, peer: u64) -> bool {
        self.excluded().is_none() && self.restart.has_passed(peer)
    }

    /// Whether this node may handle raft messages of `from`. After a restart, it first requests its mark from `from`.
    pub async fn follows(&self, from: Option<u64>) -> bool {
        let Some(from) = from else { return false };
        if self.excluded().is_some() {
            return false;
        }
        if self.restart.has_passed(from) {
            return true;
        }
        let peer = match (self.peers.get(from), self.members()) {
            (Some(peer), _) => Some(peer),
            // The raft core has not started yet. A node that stopped before its first snapshot has no members either.
            (None, members) if members.is_empty() && self.restart.read().voters.is_none() => return false,
            (None, members) => members
                .iter()
                .find(|member| member.id == from)
                .map(|member| self.peers.register(from, &member.peer.addr)),
        };
        // A peer that joined while this node was down has no known address yet, and cannot be asked.
        let mut stops_asking = true;
        if let Some(peer) = peer {
            self.check_with(from, &peer).await;
            let since = *self.restart.write().calling_since.entry(from).or_insert_with(Instant::now);
            stops_asking = since.elapsed() >= RECOGNITION;
        }
        if stops_asking {
            self.restart.write().passed.insert(from);
        }
        self.is_recognised_by(from)
    }

    /// Requests this node's mark from the peer `id`, and compares it with the data directory.
    async fn check_with(&self, id: u64, peer: &Peer) {
        // Uses a new connection, so that the link's pause after a failed attempt does not delay the check.
        let request = async || match timeout(REQUEST_TIMEOUT, peer.news.dial()).await {
            Ok(Ok(connection)) => connection.call(&Request::Volume, REQUEST_TIMEOUT).await.into(),
            Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => {
                self.restart.write().down.insert(id);
                ReportResult::Nothing
            }
            Ok(Err(_)) | Err(_) => ReportResult::Nothing,
        };
        let mut result = request().await;
        if matches!(result, ReportResult::OlderBuild) {
            // An older build closes the connection on this request. So does a peer that stops at this moment.
            result = request().await;
        }
        if self.restart.has_passed(id) {
            return; // a concurrent check was faster, so the mark may include what this run has confirmed since
        }
        match result {
            ReportResult::Report(Report { mark: Some(mark), .. }) if mark.is_after(&self.restart.held) => {
                let (me, held) = (self.settings.node_id, self.restart.held);
                self.exclude(&format!(
                    "this node's data directory is outdated: it is an old copy, or the disk has lost writes. It has \
                     {held}, but this node has confirmed {mark} to node {id}. It takes no part in the cluster. Stop \
                     the node, move the directory away, start the node with an empty one, and run \
                     `quorate cluster replace {me}`"
                ));
            }
            ReportResult::Report(report) => {
                let mut checks = self.restart.write();
                checks.passed.insert(id);
                if report.volume == Volume::Member {
                    checks.applied = checks.applied.max(report.applied);
                }
            }
            ReportResult::OlderBuild => drop(self.restart.write().passed.insert(id)),
            ReportResult::Nothing => {}
        }
    }

    /// Checks the data directory with every member that has not returned this node's mark yet.
    async fn check_with_members(&self) {
        let mut members = self.members();
        members.retain(|member| member.id != self.settings.node_id && !self.restart.has_passed(member.id));
        let peers: Vec<_> =
            members.iter().map(|member| (member.id, self.peers.register(member.id, &member.peer.addr))).collect();
        join_all(peers.iter().map(|(id, peer)| self.check_with(*id, peer))).await;
    }

    /// Ends the restrictions on elections when this node has caught up, or has waited long enough.
    async fn end_restrictions(&self) {
        let (node, wait) = (self.settings.node_id, self.settings.timing.restart_wait);
        let is_decided_within = async |time| {
            let mut health = self.health.clone();
            timeout(time, health.wait_for(|health| health.ready || self.volumes.is_behind())).await.is_ok()
        };
        let awaited = || Some(self.restart.read().awaited(node)).filter(|peers| !peers.is_empty());
        if !is_decided_within(WARN_AFTER.min(wait)).await {
            if let Some(peers) = awaited() {
                tracing::warn!(
                    node,
                    ?peers,
                    seconds = wait.as_secs(),
                    "this node was restarted, and delays elections for a limited time: the peers that could confirm \
                     that its data directory is current do not respond. Check the network and their hosts"
                );
            }
            if !is_decided_within(wait.saturating_sub(WARN_AFTER)).await
                && let Some(peers) = awaited()
            {
                tracing::warn!(
                    node,
                    ?peers,
                    "this node now takes part in elections, although these peers have not confirmed that its data \
                     directory is current. If it was restored from a disk image, stop it now"
                );
            }
        }
        self.restart.write().is_over = true;
    }

    /// Keeps the follower `id` informed of what this leader has flushed.
    async fn report_flushes_to(&self, id: u64) {
        let mut progress = self.raft.watch_log_progress();
        loop {
            let flushed = progress.get();
            // Not before the check with this peer, which must see the mark of the previous run.
            if let Some(point) = flushed.as_ref().filter(|point| point.vote.leader_id.node_id == self.settings.node_id)
                && self.is_recognised_by(id)
                && let Some(peer) = self.peers.get(id)
            {
                let request = Request::Flushed(Mark { vote: point.vote, last: point.last_log_id });
                drop(peer.flushes.call_if_known(&request, REQUEST_TIMEOUT).await); // repeated in any case
            }
            sleep(FLUSHED_PAUSE).await;
            let _ = timeout(FLUSHED_REPEAT, progress.wait_until(|now| *now != flushed)).await;
        }
    }
}

/// Runs the checks of a restarted node. Peers that do not respond are asked again for as long as the node runs.
pub(crate) async fn check(shared: Arc<Shared>) {
    if shared.restart.began_empty() || shared.volumes.is_behind() {
        return;
    }
    let began = Instant::now();
    while shared.members().is_empty() && began.elapsed() < REQUEST_TIMEOUT {
        sleep(Duration::from_millis(5)).await; // the raft core has not started yet
    }
    let voters = shared.raft.metrics().borrow_watched().membership_config.membership().get_joint_config().clone();
    shared.restart.write().voters = Some(voters);
    let rounds = async {
        shared.check_with_members().await;
        // A single voter requests no votes, so only this keeps it from leading before it has asked its learners.
        shared.elections.awaits_peers.store(false, Ordering::Relaxed);
        while !shared.volumes.is_behind() {
            sleep(RETRY).await;
            shared.check_with_members().await;
        }
    };
    tokio::join!(rounds, shared.end_restrictions());
}

/// While this node leads, reports to all other members what it has flushed.
pub(crate) async fn report_flushes(shared: Arc<Shared>) {
    let mut metrics = shared.raft.server_metrics();
    loop {
        let followers: Vec<u64> = {
            let now = metrics.borrow_and_update();
            let members = now.membership_config.membership().nodes().map(|(id, _)| *id);
            members.filter(|id| now.state == ServerState::Leader && *id != shared.settings.node_id).collect()
        };
        let reports = async {
            join_all(followers.iter().map(|id| shared.report_flushes_to(*id))).await;
            pending::<()>().await;
        };
        tokio::select! {
            () = reports => {}
            changed = metrics.changed() => if changed.is_err() {
                return;
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::LogId;

    fn restarted(voters: &[&[u64]], passed: &[u64], down: &[u64]) -> Restart {
        let restart = Restart::new(1, Mark { vote: Vote::new(2, 1), last: None });
        {
            let mut checks = restart.write();
            checks.voters = Some(voters.iter().map(|ids| ids.iter().copied().collect()).collect());
            checks.passed.extend(passed);
            checks.down.extend(down);
        }
        restart
    }

    fn candidate(last: u64) -> VoteRequest {
        VoteRequest::new(Vote::new(3, 2), Some(LogId::new(Vote::new(2, 1).leader_id, last)))
    }

    #[test]
    fn elections_wait_while_this_node_and_the_silent_peers_are_a_quorum() {
        let allows = |voters, passed, down| restarted(voters, passed, down).allows_election(&candidate(9));
        assert!(allows(&[&[1]], &[], &[]));
        assert!(!allows(&[&[1, 2, 3]], &[2], &[]));
        assert!(allows(&[&[1, 2, 3]], &[2], &[3]));
        assert!(allows(&[&[1, 2, 3]], &[2, 3], &[]));
        assert!(!allows(&[&[1, 2, 3, 4, 5]], &[2, 3], &[]));
        assert!(allows(&[&[1, 2, 3, 4, 5]], &[2, 3, 4], &[]));
        assert!(!allows(&[&[1, 2, 3], &[1, 3, 4]], &[2, 4], &[]));
        assert!(allows(&[&[1, 2, 3], &[1, 2, 4]], &[2, 4], &[]));
    }

    #[test]
    fn a_candidate_needs_the_entries_that_a_peer_has_applied() {
        let restart = restarted(&[&[1, 2, 3]], &[2, 3], &[]);
        restart.write().applied = 9;
        assert!(!restart.allows_election(&candidate(8)));
        assert!(restart.allows_election(&candidate(9)));
        restart.write().is_over = true;
        assert!(restart.allows_election(&candidate(8)));
    }
}
