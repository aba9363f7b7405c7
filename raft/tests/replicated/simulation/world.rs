//! Simulation of three nodes with their disks and clients, and of all faults.

use super::{
    clients::Clients,
    network::{FaultRates, Life, Network},
    node::{Clock, Node},
    oracle::Oracle,
    rng::Rng,
};
use openraft::{Config, SnapshotPolicy};
use quorate_raft::{
    Command,
    store::{
        Applied, Disks, Peer, Runtime,
        memory::{Faults, MemoryDisk},
    },
};
use std::{
    collections::BTreeMap,
    io,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicI64, AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep},
};

pub const IDS: [u64; 3] = [1, 2, 3];
const CLIENTS: usize = 5;

/// Largest error of a clock, in milliseconds, if no clock has to be right. Two clocks that are wrong in opposite
/// directions differ by twice as much, which is more than a proposal's window.
const SKEW: u64 = 120_000;

/// Largest error of a right clock; smallest error of a wrong one; and how much larger that may be, in either direction.
const DRIFT: u64 = 200;
const WRONG: u64 = 15_000;
const FURTHER: [u64; 3] = [365 * 86_400_000, 3_600_000, 60_000];

/// Result of a run.
pub struct Report {
    /// Trace of the violation, if there was one.
    pub violation: Option<String>,
    /// Number of events by name.
    pub counts: BTreeMap<&'static str, u64>,
    /// Hash of the history.
    pub hash: u64,
}

/// Parts of a node that survive a crash.
struct Slot {
    log: MemoryDisk,
    snap: MemoryDisk,
    faults: Faults,
    clock: Clock,
    epoch: u64,
    /// Whether its process is starting.
    starting: bool,
    /// Disk operation that will fail.
    fails_at: u64,
    /// Number of fsyncs per thousand that stall.
    stalls: Arc<AtomicU64>,
}

/// Nodes, network and clients of one run.
pub struct World {
    pub network: Arc<Network>,
    pub oracle: Arc<Oracle>,
    clients: Arc<Clients>,
    config: Arc<Config>,
    slots: Mutex<BTreeMap<u64, Slot>>,
    rng: Mutex<Rng>,
    /// The only node whose clock may be wrong. `None` if all clocks may be.
    odd: Option<u64>,
}

/// Runs the simulation for one seed.
pub fn run(seed: u64, chaos: Duration) -> Report {
    simulate(seed, async |world| world.live_through(chaos).await)
}

/// Runs `schedule` in a new world, in simulated time.
pub fn simulate(seed: u64, schedule: impl AsyncFnOnce(&Arc<World>)) -> Report {
    Runtime::seed(seed);
    let mut builder = tokio::runtime::Builder::new_current_thread();
    builder.enable_time().start_paused(true);
    #[cfg(tokio_unstable)]
    builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_le_bytes()));
    let runtime = builder.build().expect("a runtime");
    runtime.block_on(async move {
        let world = World::new(seed);
        schedule(&world).await;
        Report { violation: world.oracle.violation(), counts: world.oracle.counts(), hash: world.oracle.hash() }
    })
}

impl World {
    fn new(seed: u64) -> Arc<Self> {
        let mut rng = Rng::new(seed);
        let odd = rng.per_mille(700).then(|| rng.within(1..4));
        let oracle = Arc::new(Oracle::new(odd.is_some()));
        let (network, dying) = Network::new(rng.fork(), oracle.clone());
        let clients = Clients::new(network.clone(), oracle.clone());
        let config = Config {
            heartbeat_interval: 50,
            election_timeout_min: 200,
            election_timeout_max: 400,
            // Small, so that snapshots are built, sent and installed all the time.
            snapshot_policy: SnapshotPolicy::LogsSinceLast(120),
            max_in_snapshot_log_to_keep: 20,
            purge_batch_size: 8,
            max_payload_entries: 16,
            enable_pre_vote: Some(true),
            enable_leader_restore: Some(false),
            backoff: Some("20ms 50ms ...100ms".into()),
            ..Config::default()
        };
        let start = Instant::now();
        let slots = IDS.map(|id| {
            let stalls = Arc::new(AtomicU64::new(0));
            let faults = faults(rng.fork(), &stalls);
            let off = Arc::new(AtomicI64::new(clock_of(id, odd, &mut rng)));
            let clock = Clock { start, off };
            let (log, snap) = (MemoryDisk::new(&faults), MemoryDisk::new(&faults));
            (id, Slot { log, snap, faults, clock, epoch: 0, starting: false, fails_at: u64::MAX, stalls })
        });
        let world = Arc::new(Self {
            network,
            oracle,
            clients,
            config: Arc::new(config.validate().expect("a valid configuration")),
            slots: Mutex::new(slots.into()),
            rng: Mutex::new(rng),
            odd,
        });
        tokio::spawn(world.clone().ambush(dying));
        world
    }

    /// Crashes nodes that have just responded. Most restart before the others notice.
    async fn ambush(self: Arc<Self>, mut dying: mpsc::UnboundedReceiver<Life>) {
        while let Some(life) = dying.recv().await {
            if self.network.lives(life) {
                self.oracle.count("ambushes");
                self.crash(life.id);
                let after = self.roll(|rng| match rng.within(0..4) {
                    0 => rng.millis(0..1000),
                    _ => rng.millis(0..10),
                });
                let world = self.clone();
                tokio::spawn(async move {
                    sleep(after).await;
                    world.revive(life.id);
                });
            }
        }
    }

    fn slots(&self) -> MutexGuard<'_, BTreeMap<u64, Slot>> {
        self.slots.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn roll<T>(&self, roll: impl FnOnce(&mut Rng) -> T) -> T {
        roll(&mut self.rng.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Starts all nodes as a new cluster.
    pub async fn start_cluster(self: &Arc<Self>) {
        for id in IDS {
            self.clone().start(id).await;
        }
        let members: BTreeMap<u64, Peer> = IDS.into_iter().map(|id| (id, Peer::default())).collect();
        if let Some(node) = self.network.node(1) {
            node.note(node.raft.initialize(members).await);
        }
    }

    async fn live_through(self: &Arc<Self>, chaos: Duration) {
        self.start_cluster().await;
        let mut clients = Vec::new();
        for _ in 0..CLIENTS {
            clients.push(tokio::spawn(self.clients.clone().run(self.roll(Rng::fork))));
        }
        let end = Instant::now() + chaos;
        while Instant::now() < end && self.oracle.violation().is_none() {
            sleep(self.roll(|rng| rng.millis(100..1500))).await;
            self.inject_fault().await;
        }
        self.repair_all().await;
        self.clients.stop.store(true, Ordering::Relaxed);
        for client in clients {
            if client.await.is_err() {
                self.oracle.violated("a client panicked".into());
            }
        }
        if self.oracle.violation().is_some() {
            return;
        }
        self.verify().await;
        if self.roll(|rng| rng.per_mille(500)) {
            self.oracle.trace(|| "all power off at the end".into());
            IDS.into_iter().for_each(|id| self.crash(id));
            for id in IDS {
                self.clone().start(id).await;
            }
            self.verify().await;
        }
    }

    /// Starts a node on its disks.
    pub async fn start(self: Arc<Self>, id: u64) {
        let (disks, clock, life) = {
            let mut slots = self.slots();
            let Some(slot) = slots.get_mut(&id) else { return };
            if slot.starting || self.network.node(id).is_some() {
                return;
            }
            slot.starting = true;
            slot.epoch += 1;
            let disks = Disks { log: Arc::new(slot.log.clone()), snap: Arc::new(slot.snap.clone()) };
            (disks, slot.clock.clone(), Life { id, epoch: slot.epoch })
        };
        let started = Node::start(life, disks, clock, self.config.clone(), &self.network, &self.oracle).await;
        let mut slots = self.slots();
        let Some(slot) = slots.get_mut(&id) else { return };
        slot.starting = false;
        match started {
            Ok(node) => {
                self.oracle.trace(|| format!("node {id} starts, applied {:?}", node.applied.borrow().index()));
                self.network.join(node.clone());
                drop(slots);
                tokio::spawn(self.watch(node));
            }
            Err(_) if slot.faults.operations() > slot.fails_at => {
                self.oracle.count("disks failed");
                self.lose_power(slot);
                drop(slots);
                self.revive_later(id);
            }
            Err(error) => {
                drop(slots);
                self.oracle.violated(format!("node {id} cannot start: {error}"));
            }
        }
    }

    /// Crashes and restarts a node after its disk has failed.
    async fn watch(self: Arc<Self>, node: Arc<Node>) {
        let mut fatal = node.fatal.clone();
        let failed = fatal.wait_for(Option::is_some).await.is_ok();
        if failed && self.network.lives(node.life) {
            self.oracle.count("disks failed");
            self.oracle.trace(|| format!("the disk of node {} failed", node.life.id));
            self.crash(node.life.id);
            sleep(self.roll(|rng| rng.millis(100..2000))).await;
            self.revive(node.life.id);
        }
    }

    /// Crashes a node.
    pub fn crash(&self, id: u64) {
        let Some(node) = self.network.leave(id) else { return };
        if let Some(slot) = self.slots().get_mut(&id) {
            self.lose_power(slot);
        }
        self.oracle.count("crashes");
        self.oracle.trace(|| format!("node {id} dies"));
        // The node is disconnected and has no disks any more. This only cleans up.
        tokio::spawn(async move { drop(node.raft.shutdown().await) });
    }

    /// Simulates a power failure: of the writes that no fsync covered, only some of the first are kept.
    fn lose_power(&self, slot: &mut Slot) {
        slot.faults = faults(self.roll(Rng::fork), &slot.stalls);
        slot.fails_at = u64::MAX;
        let keep = |disk: &MemoryDisk| self.roll(|rng| rng.within(0..disk.unsynced() as u64 + 1)) as usize;
        let (log, snap) = (keep(&slot.log), keep(&slot.snap));
        slot.log = slot.log.crash(log, &slot.faults);
        slot.snap = slot.snap.crash(snap, &slot.faults);
    }

    /// Sets the error of a node's clock, in milliseconds.
    pub fn set_clock(&self, id: u64, off: i64) {
        if let Some(slot) = self.slots().get(&id) {
            slot.clock.off.store(off, Ordering::Relaxed);
            self.oracle.trace(|| format!("the clock of node {id} is off by {off} ms"));
        }
    }

    fn revive(self: &Arc<Self>, id: u64) {
        tokio::spawn(self.clone().start(id));
    }

    fn revive_later(self: &Arc<Self>, id: u64) {
        let (world, after) = (self.clone(), self.roll(|rng| rng.millis(50..4000)));
        tokio::spawn(async move {
            sleep(after).await;
            world.revive(id);
        });
    }

    /// Returns a node, usually the leader.
    async fn victim(&self) -> u64 {
        let leader = match self.network.nodes().first() {
            Some(node) => node.raft.current_leader().await,
            None => None,
        };
        self.roll(|rng| match leader {
            Some(leader) if rng.per_mille(500) => leader,
            _ => rng.within(1..4),
        })
    }

    async fn inject_fault(self: &Arc<Self>) {
        let victim = self.victim().await;
        match self.roll(|rng| rng.within(0..16)) {
            0..=2 => {
                self.crash(victim);
                self.revive_later(victim);
            }
            3 => {
                self.oracle.trace(|| "all power off".into());
                IDS.into_iter().for_each(|id| self.crash(id));
                IDS.into_iter().for_each(|id| self.revive_later(id));
            }
            4..=5 => {
                self.oracle.count("partitions");
                self.oracle.trace(|| format!("node {victim} is cut off"));
                for other in IDS {
                    self.network.cut(victim, other);
                    self.network.cut(other, victim);
                }
            }
            6..=7 => {
                let other = self.roll(|rng| rng.within(1..4));
                self.oracle.count("partitions");
                self.oracle.trace(|| format!("nothing gets from {victim} to {other}"));
                self.network.cut(victim, other);
            }
            8..=9 => self.network.heal(),
            10 => {
                let fault_rates = self.roll(|rng| FaultRates {
                    lost: rng.within(0..150),
                    doubled: rng.within(0..150),
                    late: rng.within(0..100),
                    ambushed: rng.within(0..10),
                });
                self.oracle.trace(|| format!("{fault_rates:?}"));
                self.network.set_fault_rates(fault_rates);
            }
            11 => {
                if let Some(slot) = self.slots().get_mut(&victim) {
                    slot.fails_at = slot.faults.operations() + self.roll(|rng| rng.within(0..40));
                    let full = self.roll(|rng| rng.per_mille(500));
                    let kind = if full { io::ErrorKind::StorageFull } else { io::ErrorKind::Other };
                    slot.faults.fail_at(slot.fails_at, kind);
                }
            }
            12 => {
                if let Some(slot) = self.slots().get(&victim) {
                    let stalls = self.roll(|rng| rng.within(0..300));
                    slot.stalls
                        .store(if slot.stalls.load(Ordering::Relaxed) > 0 { 0 } else { stalls }, Ordering::Relaxed);
                }
            }
            13 => {
                let victim = self.odd.unwrap_or(victim);
                self.set_clock(victim, self.roll(|rng| clock_of(victim, self.odd, rng)));
            }
            14 => {
                if let Some(node) = self.network.node(victim) {
                    drop(node.raft.trigger().snapshot().await);
                }
            }
            _ => {
                let to = self.roll(|rng| rng.within(1..4));
                if let Some(node) = self.network.node(victim) {
                    self.oracle.trace(|| format!("node {victim} hands over to {to}"));
                    drop(node.raft.trigger().transfer_leader(to).await);
                }
            }
        }
    }

    /// Repairs all faults.
    async fn repair_all(self: &Arc<Self>) {
        self.oracle.trace(|| "peace".into());
        self.network.heal();
        self.network.set_fault_rates(FaultRates::default());
        self.slots().values_mut().for_each(|slot| {
            slot.stalls.store(0, Ordering::Relaxed);
            slot.fails_at = u64::MAX;
            slot.faults.fail_at(u64::MAX, io::ErrorKind::Other);
        });
        IDS.into_iter().for_each(|id| self.revive(id));
        sleep(Duration::from_secs(2)).await;
    }

    /// Checks that the cluster works after all repairs, that all nodes have the same state, and that it matches the
    /// responses to clients.
    async fn verify(self: &Arc<Self>) {
        let mut rng = self.roll(Rng::fork);
        let deadline = Instant::now() + Duration::from_secs(30);
        while self.clients.propose(&mut rng, vec![Command::Tick]).await.is_none() {
            if Instant::now() > deadline {
                let states: Vec<String> = self.network.nodes().iter().map(|node| node.describe()).collect();
                return self.oracle.violated(format!("there is peace, and no leader: {states:#?}"));
            }
        }
        for id in IDS {
            while !self.clients.look_at_everything(&mut rng, id).await {
                if Instant::now() > deadline {
                    let states: Vec<String> = self.network.nodes().iter().map(|node| node.describe()).collect();
                    return self.oracle.violated(format!("there is peace, and no answer from node {id}: {states:#?}"));
                }
                sleep(Duration::from_millis(100)).await;
            }
        }
        let nodes = self.network.nodes();
        loop {
            let at: Vec<Option<u64>> = nodes.iter().map(|node| node.applied.borrow().index()).collect();
            if at.iter().all(|index| *index == at[0]) {
                break;
            }
            if Instant::now() > deadline {
                return self.oracle.violated(format!("there is peace, and the nodes stay at {at:?}"));
            }
            sleep(Duration::from_millis(50)).await;
        }
        if let [first, others @ ..] = nodes.as_slice() {
            for other in others {
                let same = first.actors.read(|one| other.actors.read(|two| one == two));
                // The last removal is an upper bound, which depends on the node's snapshots and groups of entries.
                let [one, two] = [first, other]
                    .map(|node| Applied { removals: Default::default(), ..node.applied.borrow().clone() });
                let applied = one == two;
                if !same || !applied {
                    let (one, two) = (first.life.id, other.life.id);
                    return self.oracle.violated(format!("nodes {one} and {two} hold different things"));
                }
            }
        }
    }
}

/// Returns the error of a node's clock in milliseconds, if only the clock of `odd` may be wrong.
fn clock_of(id: u64, odd: Option<u64>, rng: &mut Rng) -> i64 {
    let (least, more) = match odd {
        None => (0, SKEW),
        Some(odd) if odd == id && rng.per_mille(750) => (WRONG, rng.pick(&FURTHER).copied().unwrap_or(1)),
        Some(_) => (0, DRIFT),
    };
    let off = (least + rng.within(0..more)) as i64;
    if rng.per_mille(500) { off } else { -off }
}

/// Returns faults for a disk with latency that sometimes stalls.
fn faults(mut rng: Rng, stalls: &Arc<AtomicU64>) -> Faults {
    let faults = Faults::new();
    let stalls = stalls.clone();
    faults.latency(
        move || {
            if rng.per_mille(stalls.load(Ordering::Relaxed)) { rng.millis(100..900) } else { rng.millis(0..4) }
        },
    );
    faults
}
