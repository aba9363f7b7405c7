//! The vote check (G2) and membership changes rely on things that openraft does, but does not promise. These tests fail if
//! a new version changes them. One real node runs on a slow disk, and its peers accept everything at once.

#![cfg(test)]

use openraft::{
    Config, EntryPayload, OptionalSend, Raft, RaftNetworkFactory, RaftNetworkV2, ServerState,
    async_runtime::WatchReceiver as _,
    errors::{
        ChangeMembershipError, ClientWriteError, RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable,
    },
    network::RPCOption,
    raft::{AppendEntriesRequest, AppendResult, SnapshotResponse, VoteRequest, VoteResponse},
};
use quorate_raft::{
    state::PlainActors,
    store::{
        Disks, LogId, Machine, Peer, Saved, Snapshot, SnapshotHandle, TypeConfig, Vote,
        memory::{Faults, MemoryDisk},
        open_on,
    },
};
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    sync::{
        Arc, Mutex, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

type Node = Raft<TypeConfig, Machine>;

/// Peers that record the node's state at the moment of each message.
#[derive(Clone)]
struct Peers {
    node: Arc<OnceLock<Node>>,
    saved: Saved,
    /// For each message of the leader, whether its vote was saved.
    was_saved: Arc<Mutex<Vec<bool>>>,
    /// For each membership entry, the membership in the metrics when it was first sent.
    reported: Arc<Mutex<BTreeMap<LogId, Option<LogId>>>>,
    /// While this is set, the peers vote and accept heartbeats, but get no entries.
    loses_entries: Arc<AtomicBool>,
}

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Self;

    async fn new_client(&mut self, _: u64, _: &Peer) -> Self {
        self.clone()
    }
}

impl RaftNetworkV2<TypeConfig> for Peers {
    type SnapshotData = SnapshotHandle;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        if self.loses_entries.load(Ordering::SeqCst) && !request.entries.is_empty() {
            return Err(Unreachable::new(&io::Error::other("lost")).into());
        }

        self.was_saved
            .lock()
            .unwrap()
            .push(self.saved.vote().is_some_and(|vote| vote.leader_id == request.vote.leader_id));
        let reported = *self.node.get().unwrap().server_metrics().borrow_watched().membership_config.log_id();
        for entry in request.entries.iter().filter(|entry| matches!(entry.payload, EntryPayload::Membership(_))) {
            self.reported.lock().unwrap().entry(entry.log_id).or_insert(reported);
        }
        Ok(Ok(request.last_log_id()))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        _: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RPCError<TypeConfig>> {
        Ok(VoteResponse::new(request.vote, None, true))
    }

    async fn full_snapshot(
        &mut self,
        _: Vote,
        _: Snapshot,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        unreachable!("the log is never purged")
    }
}

async fn start() -> (Node, Peers) {
    let faults = Faults::new();
    let disks = Disks { log: Arc::new(MemoryDisk::new(&faults)), snap: Arc::new(MemoryDisk::new(&faults)) };
    let opened = open_on(disks, Arc::<PlainActors>::default()).await.unwrap();
    faults.latency(|| Duration::from_millis(20));
    let peers = Peers {
        node: Arc::default(),
        saved: opened.log.saved(),
        was_saved: Arc::default(),
        reported: Arc::default(),
        loses_entries: Arc::default(),
    };
    let node = Raft::new(1, Arc::new(Config::default()), peers.clone(), opened.log, opened.machine).await.unwrap();
    (peers.node.get_or_init(|| node).clone(), peers)
}

async fn start_leader() -> (Node, Peers) {
    let (node, peers) = start().await;
    node.initialize(BTreeMap::from_iter((1..=5u64).map(|id| (id, Peer::default())))).await.unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(node.metrics().borrow_watched().state, ServerState::Leader);
    (node, peers)
}

#[tokio::test(start_paused = true)]
async fn a_vote_is_saved_before_it_counts() {
    let (voter, peers) = start().await;
    assert!(voter.vote(VoteRequest::new(Vote::new(3, 2), None)).await.unwrap().vote_granted);
    assert_eq!(peers.saved.vote(), Some(Vote::new(3, 2)));

    let vote = Vote::new_committed(4, 3);
    let heartbeat = AppendEntriesRequest { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
    assert!(voter.append_entries(heartbeat).await.unwrap().is_ok());
    assert_eq!(peers.saved.vote(), Some(vote));

    let (_leader, peers) = start_leader().await;
    let was_saved = peers.was_saved.lock().unwrap();
    assert!(!was_saved.is_empty() && !was_saved.contains(&false), "{was_saved:?}");
}

#[tokio::test(start_paused = true)]
async fn metrics_are_at_most_one_membership_change_behind() {
    let (leader, peers) = start_leader().await;
    for voters in [[1, 2, 3], [1, 4, 5]].into_iter().cycle().take(10) {
        leader.change_membership(BTreeSet::from(voters), true).await.unwrap();
    }
    let reported = peers.reported.lock().unwrap();
    assert!(reported.len() >= 20, "{reported:?}");
    for (previous, (entry, in_metrics)) in reported.keys().zip(reported.iter().skip(1)) {
        assert!(*in_metrics >= Some(*previous), "{entry} was sent while the metrics had {in_metrics:?}");
    }
}

/// Otherwise two leaders could commit memberships whose quorums do not overlap.
#[tokio::test(start_paused = true)]
async fn a_new_leader_changes_no_membership_before_it_has_committed_an_entry() {
    let (leader, peers) = start_leader().await;
    let former = peers.saved.vote().unwrap();
    peers.loses_entries.store(true, Ordering::SeqCst);

    let vote = Vote::new(former.leader_id.term + 1, 2);
    let last_log_id = Some(LogId::new(vote.leader_id, 0));
    let deposing = VoteRequest { vote, last_log_id, leadership_transfer_from: Some(former) };
    assert!(leader.vote(deposing).await.unwrap().vote_granted);
    leader.trigger().elect(false).await.unwrap();
    leader.wait(Some(Duration::from_secs(1))).state(ServerState::Leader, "elected again").await.unwrap();
    tokio::time::sleep(Duration::from_secs(1)).await;

    let change = leader.change_membership(BTreeSet::from([1, 2, 3]), true);
    let error = tokio::time::timeout(Duration::from_secs(1), change).await.unwrap().unwrap_err();

    let RaftError::APIError(ClientWriteError::ChangeMembershipError(cause)) = error else { panic!("{error}") };
    assert!(matches!(cause, ChangeMembershipError::UncommittedLeaderLog(_)), "{cause}");
}
