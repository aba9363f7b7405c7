//! Simulated hosts. Each process has a runtime with a paused clock, and one thread steps them all in turn.

use super::{
    actors::Actors,
    history::{Client, History, LEASE},
    network::{Network, Sockets},
    rng::Rng,
    seeds::Replay,
};
use futures_util::FutureExt;
use quorate_cluster::{Health, Node, Operation, Peer, Security, Settings, start_simulated};
use quorate_raft::{
    Timestamp,
    store::{
        self, Disks,
        memory::{Faults, MemoryDisk},
    },
};
use std::{
    collections::BTreeMap,
    sync::{
        Arc, Mutex, MutexGuard, OnceLock,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};
use tokio::{
    runtime::{Builder, Runtime},
    task::JoinHandle,
    time::{Instant, advance, sleep_until},
};

/// Resolution of the simulation, and the shortest delay of a packet.
const STEP: Duration = Duration::from_millis(5);

/// Time within which a connected quorum must serve, and a node that cannot serve must not be ready.
pub const IN_TIME: Duration = Duration::from_secs(6);

/// Number of the first host that runs no node.
pub const OTHER_HOST: u64 = 100;

/// True time at which the simulation begins, in milliseconds since 1970.
const BEGIN: u64 = 1_800_000_000_000;

struct Process {
    runtime: Runtime,
    /// Time on the runtime's clock up to which it should have run.
    due: Instant,
    is_paused: bool,
    /// Speed of its clocks, where 1 is right.
    rate: f64,
    /// Time for which the host was suspended. The runtime's clock has missed it, as `CLOCK_MONOTONIC` does.
    suspended: Arc<Mutex<Duration>>,
    is_suspended: bool,
    client: Arc<OnceLock<Client>>,
}

pub struct World {
    pub rng: Rng,
    pub now: Duration,
    pub history: Arc<Mutex<History>>,
    founders: u64,
    adjust: fn(&mut Settings),
    has_load: bool,
    has_checks: bool,
    network: Arc<Mutex<Network>>,
    faults: Faults,
    disks: BTreeMap<u64, [MemoryDisk; 2]>,
    /// Error of each host's wall clock, in milliseconds.
    clock_errors: BTreeMap<u64, Arc<AtomicI64>>,
    processes: BTreeMap<u64, Process>,
    _replay: Replay,
}

pub fn peer(id: u64) -> Peer {
    Peer { addr: id.to_string(), http: String::new() }
}

impl World {
    /// Starts a cluster on a LAN, and waits until it is ready.
    pub fn start(seed: u64, founders: u64, adjust: fn(&mut Settings)) -> Self {
        let mut world = Self::empty(seed, founders, adjust);
        (1..=founders).for_each(|id| world.boot(id));
        world.expect_ready(&world.ids());
        world
    }

    /// Creates a LAN on which no node runs yet.
    pub fn empty(seed: u64, founders: u64, adjust: fn(&mut Settings)) -> Self {
        println!("seed {seed}");
        store::Runtime::seed(seed);
        let world = Self {
            rng: Rng::new(seed),
            now: Duration::ZERO,
            history: Arc::default(),
            founders,
            adjust,
            has_load: false,
            has_checks: false,
            network: Arc::default(),
            faults: Faults::new(),
            disks: BTreeMap::new(),
            clock_errors: BTreeMap::new(),
            processes: BTreeMap::new(),
            _replay: Replay(seed),
        };
        world.set_flush(Duration::from_millis(1));
        world
    }

    pub fn network(&self) -> MutexGuard<'_, Network> {
        self.network.lock().unwrap()
    }

    /// Opens the port of a host without a running node, so that a test can send and receive messages itself.
    pub fn sockets(&self, host: u64) -> Arc<Sockets> {
        Sockets::listen(&self.network, host)
    }

    pub fn set_flush(&self, time: Duration) {
        self.faults.latency(move || time);
    }

    /// Drops the packets between two groups, in both directions.
    pub fn cut(&self, some: &[u64], others: &[u64]) {
        self.network().lost.extend(some.iter().flat_map(|a| others.iter().flat_map(move |b| [(*a, *b), (*b, *a)])));
    }

    /// Lets a node's actors hang, or continue.
    pub fn set_hanging(&self, id: u64, hangs: bool) {
        self.node(id).actors::<Actors>().unwrap().hangs.send_replace(hangs);
    }

    /// Lets a node's actors take `time` after they have shown an entry.
    pub fn set_lingering(&self, id: u64, time: Duration) {
        self.node(id).actors::<Actors>().unwrap().lingers.send_replace(time);
    }

    pub fn set_clock_rate(&mut self, id: u64, rate: f64) {
        self.processes.get_mut(&id).unwrap().rate = rate;
    }

    /// Sets a host's wall clock ahead of the true time, or behind it. This outlasts a restart.
    pub fn set_clock_error(&mut self, id: u64, milliseconds: i64) {
        self.clock_errors.entry(id).or_default().store(milliseconds, Ordering::Relaxed);
    }

    pub fn true_time(&self) -> Timestamp {
        Timestamp(BEGIN + self.now.as_millis() as u64)
    }

    /// Ends all partitions, pauses and hangs.
    pub fn heal(&mut self) {
        self.ids().into_iter().for_each(|id| self.set_hanging(id, false));
        self.network().lost.clear();
        self.network().cannot_connect.clear();
        self.resume();
    }

    /// Ends all pauses and suspends.
    pub fn resume(&mut self) {
        for process in self.processes.values_mut().filter(|process| process.is_paused) {
            (process.is_paused, process.is_suspended) = (false, false);
            process.runtime.block_on(async { advance(process.due.saturating_duration_since(Instant::now())).await });
        }
    }

    pub fn pause(&mut self, id: u64) {
        self.processes.get_mut(&id).unwrap().is_paused = true;
    }

    /// Brings the clock of a paused process up to date, without running its tasks.
    pub fn advance_paused_clock(&self, id: u64) {
        let process = &self.processes[&id];
        let _clock = process.runtime.enter();

        // The first poll moves the clock.
        advance(process.due.saturating_duration_since(Instant::now())).now_or_never();
    }

    pub fn suspend(&mut self, id: u64) {
        self.pause(id);
        self.processes.get_mut(&id).unwrap().is_suspended = true;
    }

    /// Returns a copy of the disks of a host whose process has ended.
    pub fn image(&mut self, id: u64) -> [MemoryDisk; 2] {
        let disks = self.disks.get_mut(&id).unwrap();
        let image = disks.each_ref().map(|disk| disk.crash(0, &self.faults));
        *disks = disks.each_ref().map(|disk| disk.crash(0, &self.faults));
        image
    }

    pub fn restore_image(&mut self, id: u64, image: [MemoryDisk; 2]) {
        self.disks.insert(id, image);
    }

    /// Ends a process. Its disks lose a random part of what was not flushed.
    pub fn kill(&mut self, id: u64) {
        for disk in self.disks.get_mut(&id).unwrap() {
            *disk = disk.crash(self.rng.within(0..disk.unsynced() as u64 + 1) as usize, &self.faults);
        }
        self.processes.remove(&id);
        self.network().close_port(id);
    }

    /// Starts a process on the host's disks, and waits until its store is open.
    pub fn boot(&mut self, id: u64) {
        self.boot_as(id, id);
    }

    /// Like [`boot`](Self::boot), for a process whose id is not the number of its host. Other methods take the host.
    pub fn boot_as(&mut self, id: u64, node_id: u64) {
        let mut builder = Builder::new_current_thread();
        #[cfg(tokio_unstable)]
        builder.rng_seed(tokio::runtime::RngSeed::from_bytes(&self.rng.next().to_le_bytes()));
        let runtime = builder.enable_time().start_paused(true).build().unwrap();
        let (due, booted) = (runtime.block_on(async { Instant::now() }), self.now);

        let suspended = Arc::<Mutex<Duration>>::default();
        let uptime = Arc::new({
            let suspended = suspended.clone();
            move || due.elapsed() + *suspended.lock().unwrap()
        });
        let clock = Arc::new({
            let uptime = uptime.clone();
            let error = self.clock_errors.entry(id).or_default().clone();
            move || {
                let time = BEGIN + (booted + uptime()).as_millis() as u64;
                Timestamp(time.saturating_add_signed(error.load(Ordering::Relaxed)))
            }
        });
        let ids = Mutex::new(self.rng.fork());
        let random = Arc::new(move || ids.lock().unwrap().id());
        let (no_dir, no_port) = ("/dev/null/simulation".into(), ([127, 0, 0, 1], 0).into());
        let mut settings =
            Settings::new(node_id, no_dir, no_port, peer(id), Security::PlaintextLoopback, clock, random);
        settings.bootstrap = (id <= self.founders).then(|| (1..=self.founders).map(|id| (id, peer(id).addr)).collect());
        (settings.uptime, settings.lease_duration) = (uptime, Some(LEASE));
        let actors = Arc::<Actors>::default();
        let expiring = actors.clone();
        settings.next_expiration = Arc::new(move || expiring.plain.0.lock().unwrap().next_expiration());
        (self.adjust)(&mut settings);

        let [log, snap] =
            self.disks.entry(id).or_insert_with(|| [(); 2].map(|()| MemoryDisk::new(&self.faults))).clone();
        let disks = Disks { log: Arc::new(log), snap: Arc::new(snap) };
        let (sockets, history) = (Sockets::listen(&self.network, id), self.history.clone());
        let lease = settings.lease_duration.unwrap_or(LEASE);
        let client = Arc::<OnceLock<Client>>::default();
        let started = client.clone();
        runtime.spawn(async move {
            let node = start_simulated(settings, actors, sockets, disks).await.unwrap();
            let Client { node, history, .. } = started.get_or_init(|| Client { node, history, lease });
            let fatal = node.fatal().await;
            history.lock().unwrap().violations.push(format!("node {id} stopped: {fatal}"));
        });
        let process = Process {
            runtime,
            due,
            is_paused: false,
            rate: 1.0,
            suspended,
            is_suspended: false,
            client: client.clone(),
        };
        self.processes.insert(id, process);
        self.expect("the node starts", IN_TIME, |_| client.get().is_some());
        if self.has_load {
            self.load(id);
        }
        if self.has_checks {
            self.check_at(id);
        }
    }

    /// Runs checks on all nodes, also on those that start later, and waits until each has a lease. Without checks, no
    /// node asks for one.
    pub fn check_at_all(&mut self) {
        let first = self.ids()[0];
        assert!(self.admin(first, Operation::Upgrade));
        self.has_checks = true;
        self.ids().into_iter().for_each(|id| self.check_at(id));
        self.expect_leases(&self.ids(), LEASE);
    }

    fn check_at(&mut self, id: u64) {
        let rng = self.rng.fork();
        self.spawn(id, |client| client.keep_checking(rng));
    }

    #[track_caller]
    pub fn expect_leases(&mut self, ids: &[u64], limit: Duration) {
        self.expect("leases", limit, |world| ids.iter().all(|id| world.has_lease(*id)));
    }

    pub fn has_lease(&self, id: u64) -> bool {
        self.inspect(id, Node::has_lease)
    }

    /// Runs clients on all nodes, also on those that start later.
    pub fn load_all(&mut self) {
        self.has_load = true;
        self.ids().into_iter().for_each(|id| self.load(id));
    }

    pub fn load(&mut self, id: u64) {
        let rng = self.rng.fork();
        self.spawn(id, |client| client.work(rng));
    }

    pub fn spawn<F>(&self, id: u64, work: impl FnOnce(Client) -> F) -> JoinHandle<F::Output>
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        let process = &self.processes[&id];
        // The box keeps the runtime's code for a task from being compiled for each caller.
        process.runtime.spawn(work(process.client.get().unwrap().clone()).boxed())
    }

    /// Runs `work` on a node to its end.
    #[track_caller]
    pub fn call<F>(&mut self, id: u64, work: impl FnOnce(Client) -> F) -> F::Output
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        let task = self.spawn(id, work);
        self.join(task)
    }

    /// Runs until `task` has ended, and returns its result.
    #[track_caller]
    pub fn join<T>(&mut self, task: JoinHandle<T>) -> T {
        self.expect("the call returns", Duration::from_secs(60), |_| task.is_finished());
        task.now_or_never().unwrap().unwrap()
    }

    /// Runs an operation through a node, and returns whether it succeeded.
    pub fn admin(&mut self, id: u64, operation: Operation) -> bool {
        self.call(id, async |client| client.node.admin(operation).await.is_ok())
    }

    pub fn ids(&self) -> Vec<u64> {
        self.processes.keys().copied().collect()
    }

    fn node(&self, id: u64) -> &Node {
        &self.processes[&id].client.get().unwrap().node
    }

    pub fn inspect<T>(&self, id: u64, read: impl FnOnce(&Node) -> T) -> T {
        let _clock = self.processes[&id].runtime.enter();
        read(self.node(id))
    }

    pub fn health(&self, id: u64) -> Health {
        self.inspect(id, Node::health)
    }

    /// Returns the leader, and the other running nodes.
    #[track_caller]
    pub fn roles(&mut self) -> (u64, Vec<u64>) {
        let leader = |world: &Self| {
            world.ids().into_iter().map(|id| world.health(id)).find(|it| it.ready && it.leader == Some(it.id))
        };
        self.expect("a leader", IN_TIME, |world| leader(world).is_some());
        let leader = leader(self).unwrap().id;
        (leader, self.ids().into_iter().filter(|id| *id != leader).collect())
    }

    fn step(&mut self) {
        self.now += STEP;
        self.network().advance(self.now, STEP);
        self.history.lock().unwrap().now = self.now;
        for process in self.processes.values_mut() {
            if process.is_suspended {
                *process.suspended.lock().unwrap() += STEP;
                continue;
            }
            process.due += STEP.mul_f64(process.rate);
            if !process.is_paused {
                process.runtime.block_on(async { sleep_until(process.due).await });
            }
        }
        let violations = &self.history.lock().unwrap().violations;
        assert!(violations.is_empty(), "at {:?}: {violations:#?}", self.now);
    }

    pub fn run(&mut self, time: Duration) {
        (0..time.as_millis() / STEP.as_millis()).for_each(|_| self.step());
    }

    /// Runs until `condition` holds, and fails if that takes longer than `limit`.
    #[track_caller]
    pub fn expect(&mut self, what: &str, limit: Duration, condition: impl Fn(&Self) -> bool) {
        let deadline = self.now + limit;
        while !condition(self) {
            assert!(self.now < deadline, "not within {limit:?}: {what}\n{}", self.describe());
            self.step();
        }
    }

    fn describe(&self) -> String {
        let line = |Health { id, reason, leader, term, last_log, applied, .. }| {
            format!("node {id}: {reason:?}, leader {leader:?}, term {term}, log {last_log}, applied {applied}\n")
        };
        self.ids().into_iter().map(|id| line(self.health(id))).collect()
    }

    #[track_caller]
    pub fn expect_ready(&mut self, ids: &[u64]) {
        self.expect("ready", IN_TIME, |world| ids.iter().all(|id| world.health(*id).ready));
    }

    /// The liveness check: each of these nodes completes a write and a read of all tokens within `limit`.
    #[track_caller]
    pub fn expect_service(&mut self, ids: &[u64], limit: Duration) {
        let serve = async |client: Client| {
            tokio::join!(async { while client.issue().await.is_none() {} }, async {
                while !client.read(usize::MAX).await {}
            });
        };
        let tasks: Vec<_> = ids.iter().map(|id| self.spawn(*id, serve)).collect();
        self.expect(&format!("{ids:?} serve"), limit, |_| tasks.iter().all(JoinHandle::is_finished));
        tasks.into_iter().for_each(|task| task.now_or_never().unwrap().unwrap());
    }
}
