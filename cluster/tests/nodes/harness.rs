//! Real nodes in one process, over loopback TCP and on real disks. Each node has its own runtime with one worker. So a
//! test can freeze a node (like `SIGSTOP`) or end it abruptly (like `SIGKILL`).

use crate::simulation::actors::Actors;
use futures_util::StreamExt;
use quorate_cluster::{
    AdminError, Health, Limits, Node, Operation, Peer, ProposeError, Security, Settings, StartError,
    wire::{self, Frames, Hello, Purpose, Request, admin::AdminResponse, volumes::Step},
};
use quorate_raft::{
    ClientId, Command, DurationMs, GrantId, LogPosition, Outcome, OwnerId, RealmPath, Timestamp, TokenHash,
    grant_sets::{IssueAccess, NewAccess, RevokeAccess, Template},
    limits::SHARDS,
    state::PlainActors,
};
use std::{
    collections::{BTreeMap, HashMap},
    fs,
    future::Future,
    io,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
    time::{Duration, SystemTime},
};
use tempfile::TempDir;
use tokio::{io::AsyncWriteExt, net::TcpStream, runtime::Runtime, time::Instant};
use tokio_util::codec::FramedRead;

// The tests of whole processes start nodes on ports from the same range.
#[path = "../../../tests/harness/ports.rs"]
mod ports;
use ports::free_port;

/// Timeout for a condition, long enough for a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(20);

/// Node and its runtime.
struct Running {
    node: Node,
    runtime: Option<Runtime>,
}

impl Drop for Running {
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}

/// Cluster of test nodes.
pub struct Cluster {
    dir: TempDir,
    addrs: BTreeMap<u64, String>,
    running: HashMap<u64, Running>,
    /// Changes the settings that every node starts with.
    pub adjust: fn(&mut Settings),
    pub security: fn(&TempDir, u64) -> Security,
}

/// Returns `count` free addresses.
pub fn free_addrs(count: usize) -> Vec<String> {
    (0..count).map(|_| format!("127.0.0.1:{}", free_port())).collect()
}

pub fn plaintext(_: &TempDir, _: u64) -> Security {
    Security::PlaintextLoopback
}

impl Cluster {
    /// Starts nodes 1 to `count` together.
    pub async fn of(count: u64) -> Self {
        Self::with(count, plaintext, |_| {}).await
    }

    pub async fn with(count: u64, security: fn(&TempDir, u64) -> Security, adjust: fn(&mut Settings)) -> Self {
        let mut cluster = Self::empty(count, security, adjust);
        for id in 1..=count {
            cluster.start(id).await.expect("starts");
        }
        for id in 1..=count {
            cluster.until(id, "ready", |health| health.ready).await;
        }
        cluster
    }

    /// Creates a cluster whose nodes are not started yet.
    pub fn empty(count: u64, security: fn(&TempDir, u64) -> Security, adjust: fn(&mut Settings)) -> Self {
        let addrs = (1..=count).zip(free_addrs(count as usize)).collect();
        let dir = tempfile::tempdir().expect("a directory");
        Self { dir, addrs, running: HashMap::new(), adjust, security }
    }

    pub fn dir(&self) -> &TempDir {
        &self.dir
    }

    pub fn addr(&self, id: u64) -> String {
        self.addrs[&id].clone()
    }

    pub fn data_dir(&self, id: u64) -> PathBuf {
        self.dir.path().join(id.to_string())
    }

    /// Returns the settings of node `id`.
    pub fn settings(&self, id: u64) -> Settings {
        let addr = self.addr(id);
        let listen: SocketAddr = addr.parse().expect("an address");
        let me = Peer { addr, http: format!("http://node-{id}") };
        let rng = AtomicU64::new(1);
        let random = Arc::new(move || {
            let salt = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).expect("after 1970").as_nanos();
            salt << 64 | u128::from(id) << 48 | u128::from(rng.fetch_add(1, Ordering::Relaxed))
        });
        let security = (self.security)(&self.dir, id);
        let mut settings = Settings::new(id, self.data_dir(id), listen, me, security, Arc::new(now), random);
        settings.bootstrap = Some(self.addrs.clone());
        (self.adjust)(&mut settings);
        settings
    }

    /// Starts node `id`, like a new process.
    pub async fn start(&mut self, id: u64) -> Result<(), StartError> {
        let settings = self.settings(id);
        self.start_with(settings).await
    }

    pub async fn start_with(&mut self, mut settings: Settings) -> Result<(), StartError> {
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");
        let actors = Arc::new(PlainActors::default());
        let id = settings.node_id;
        let seen = actors.clone();
        settings.next_expiration = Arc::new(move || seen.0.lock().expect("whole").next_expiration());
        let started = runtime.spawn(quorate_cluster::start(settings, actors)).await.expect("no panic");
        match started {
            Ok(node) => {
                self.running.insert(id, Running { node, runtime: Some(runtime) });
                Ok(())
            }
            Err(e) => {
                runtime.shutdown_background();
                Err(e)
            }
        }
    }

    /// Returns the settings for a further node, with a new address.
    pub fn newcomer(&mut self, id: u64) -> Settings {
        let addr = free_addrs(1).remove(0);
        self.addrs.insert(id, addr);
        let mut settings = self.settings(id);
        settings.bootstrap = None;
        settings
    }

    pub fn node(&self, id: u64) -> &Node {
        &self.running[&id].node
    }

    pub fn ids(&self) -> Vec<u64> {
        let mut ids: Vec<u64> = self.running.keys().copied().collect();
        ids.sort_unstable();
        ids
    }

    /// Runs `work` on the node's runtime.
    pub fn on<F>(&self, id: u64, work: impl FnOnce(Node) -> F) -> tokio::task::JoinHandle<F::Output>
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        let running = &self.running[&id];
        running.runtime.as_ref().expect("runs").spawn(work(running.node.clone()))
    }

    /// Stops node `id` like `SIGTERM`.
    pub async fn stop(&mut self, id: u64) {
        self.on(id, |node| async move { node.shutdown().await }).await.expect("no panic");
        self.running.remove(&id);
    }

    /// Ends node `id` abruptly, like `SIGKILL`.
    pub fn kill(&mut self, id: u64) {
        self.running.remove(&id);
    }

    /// Starts a node whose previous run may still hold the directory for a moment.
    pub async fn restart(&mut self, id: u64) {
        let deadline = Instant::now() + TIMEOUT;
        while let Err(e) = self.start(id).await {
            assert!(Instant::now() < deadline, "node {id} does not start: {e:?}");
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    /// Freezes node `id` until the returned value is dropped.
    pub fn freeze(&self, id: u64) -> Frozen {
        let (thaw, frozen) = mpsc::channel::<()>();
        self.on(id, |_| async move {
            let _ = frozen.recv(); // ends when the sender is dropped
        });
        Frozen(Some(thaw))
    }

    pub async fn until(&self, id: u64, what: &str, condition: impl Fn(&Health) -> bool) -> Health {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let health = self.node(id).health();
            if condition(&health) {
                return health;
            }
            assert!(Instant::now() < deadline, "node {id} is not {what}: {health:?}");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Waits until all nodes know the same leader, and returns it.
    pub async fn leader(&self) -> u64 {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let known: Vec<_> = self.running.values().map(|running| running.node.leader()).collect();
            if let Some(Some(leader)) = known.first()
                && known.iter().all(|other| other == &Some(*leader))
                && self.running.contains_key(leader)
            {
                return *leader;
            }
            assert!(Instant::now() < deadline, "no leader: {known:?}");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Returns a node that is not the leader.
    pub async fn follower(&self) -> u64 {
        let leader = self.leader().await;
        self.ids().into_iter().find(|id| *id != leader).expect("a follower")
    }

    /// Checks on every running node, after a read barrier, whether token `n` is active as `expected`.
    pub async fn assert_everywhere(&self, n: u64, expected: bool) {
        for id in self.ids() {
            self.node(id).read_barrier().await.expect("a quorum");
            assert_eq!(active(self.node(id), n), expected, "token {n} on node {id}");
        }
    }
}

/// Keeps a node frozen until it is dropped.
pub struct Frozen(Option<mpsc::Sender<()>>);

impl Drop for Frozen {
    fn drop(&mut self) {
        drop(self.0.take());
    }
}

/// Connection to a peer port on which a test sends the messages itself.
pub struct RawPeer(FramedRead<TcpStream, Frames<wire::PeerResponse>>);

impl RawPeer {
    /// Connects to `addr` as the node `from`, or as an operator.
    pub async fn connect(addr: &str, from: Option<u64>, purpose: Purpose) -> Self {
        let stream = TcpStream::connect(addr).await.expect("connects");
        let mut peer = Self(FramedRead::new(stream, Frames::new(wire::MAX_FRAME)));
        let welcome = peer.call(&Request::Hello(Hello { cluster: None, from, to: None, purpose })).await;
        assert!(matches!(welcome, wire::PeerResponse::Welcome(_)), "{welcome:?}");
        peer
    }

    pub async fn call(&mut self, request: &Request) -> wire::PeerResponse {
        self.0.get_mut().write_all(&wire::frame(0, request).expect("fits")).await.expect("sends");
        self.0.next().await.expect("a response").expect("decodes").1
    }
}

pub fn now() -> Timestamp {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).expect("after 1970");
    Timestamp(since.as_millis() as u64)
}

fn hash(n: u64) -> TokenHash {
    let mut bytes = [0; 32];
    bytes[..8].copy_from_slice(&n.to_be_bytes());
    TokenHash(bytes)
}

fn hint(n: u64) -> u8 {
    (n % u64::from(SHARDS)) as u8
}

/// Returns the command that issues token `n`.
pub fn issue(n: u64) -> Command {
    issue_for(n, DurationMs::from_secs(3600))
}

pub fn issue_for(n: u64, ttl: DurationMs) -> Command {
    let template = Template {
        realm: RealmPath::root(),
        client: ClientId::from("client"),
        client_generation: LogPosition::default(),
        owner: OwnerId::from("client"),
        owner_generation: None,
        scope: vec!["read".into()],
        grant_type: "client_credentials".into(),
        issuer: "http://localhost/am/oauth2".into(),
        audit_process: 7,
        extra: "".into(),
    };
    let mut grant = [0; 20];
    grant[..8].copy_from_slice(&n.to_be_bytes());
    let access = NewAccess { hash: hash(n), template: template.into(), auth_time: 0, audit_counter: n, ttl };
    Command::IssueAccess(IssueAccess { hint: hint(n), grant: GrantId(grant), access })
}

/// Returns the command that revokes token `n`.
pub fn revoke(n: u64) -> Command {
    Command::RevokeAccess(RevokeAccess {
        hint: hint(n),
        hash: hash(n),
        client: ClientId::from("client"),
        realm: RealmPath::root(),
    })
}

/// Returns the state of a real or simulated node.
pub fn plain(node: &Node) -> &PlainActors {
    match node.actors::<Actors>() {
        Some(simulated) => &simulated.plain,
        None => node.actors().expect("plain actors"),
    }
}

/// Whether token `n` is active in the state of `node`.
pub fn active(node: &Node, n: u64) -> bool {
    let state = plain(node).0.lock().expect("whole");
    state.grants[usize::from(hint(n))].access().get(&hash(n)).is_some()
}

/// Issues token `n` on `node`, and panics if this fails.
pub async fn must_issue(node: &Node, n: u64) {
    let outcome = node.propose(issue(n)).await;
    assert!(matches!(outcome, Ok(Outcome::Issued { .. })), "token {n}: {outcome:?}");
}

/// Issues tokens, starting with number `first`, until `node` has applied the entry at `index`. Returns the next number.
pub async fn fill(node: &Node, first: u64, index: u64) -> u64 {
    let mut next = first;
    while node.health().applied < index {
        must_issue(node, next).await;
        next += 1;
    }
    next
}

/// Sets limits so low that a few hundred entries cause a snapshot and a purge.
pub fn small_log(settings: &mut Settings) {
    settings.limits = Limits { snapshot_after: 16 << 10, keep_entries: 16, ..settings.limits };
}

pub fn is_unavailable(outcome: &Result<Outcome, ProposeError>) -> bool {
    matches!(outcome, Err(ProposeError::NoQuorum | ProposeError::Unknown))
}

pub fn others(cluster: &Cluster, but: &[u64]) -> Vec<u64> {
    cluster.ids().into_iter().filter(|id| !but.contains(id)).collect()
}

/// Takes one step to replace node `id`, through node `at`.
pub async fn step(cluster: &Cluster, at: u64, id: u64) -> Result<Step, AdminError> {
    match cluster.node(at).admin(Operation::Replace { id, peer: None }).await {
        Ok(AdminResponse::Replacing(step)) => Ok(step),
        Ok(other) => panic!("{other:?}"),
        Err(error) => Err(error),
    }
}

pub async fn replace(cluster: &Cluster, at: u64, id: u64) -> Vec<Step> {
    let (mut steps, begun) = (Vec::new(), Instant::now());
    loop {
        assert!(begun.elapsed() < TIMEOUT * 2, "{steps:?}");
        match step(cluster, at, id).await {
            Ok(step @ (Step::Promoted | Step::Complete)) => {
                steps.push(step);
                return steps;
            }
            Ok(step) => steps.push(step),
            Err(error @ AdminError::Rejected(_)) => panic!("{error} after {steps:?}"),
            Err(_) => {} // the leader changed
        }
    }
}

pub fn empty(cluster: &Cluster, id: u64) {
    fs::remove_dir_all(cluster.data_dir(id)).expect("the directory goes");
}

pub fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let to = to.join(entry.file_name());
        if entry.file_type()?.is_dir() { copy(&entry.path(), &to)? } else { fs::copy(entry.path(), &to).map(drop)? }
    }
    Ok(())
}
