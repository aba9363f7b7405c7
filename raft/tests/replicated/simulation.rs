//! Simulation of the replicated core with faults, on one thread and in simulated time. Three real openraft nodes use
//! the real log store, state machine, order of applying and vote check, over disks that lose power and a network that
//! loses messages. `oracle` lists what must never happen. `groups` is a model of several such clusters, between which
//! realms move. `deposed_leader` and `outage` are fixed schedules that random ones rarely produce.
//!
//! ```text
//! cargo test -p quorate-raft --test replicated simulation              # new seeds each time, and old failures
//! SIM_SEED=17 cargo test -p quorate-raft --test replicated simulation  # one seed
//! SIM_SEEDS=5000 SIM_SECONDS=60 cargo test …                # more, and longer, simulated
//! ```
//! A seed determines all random numbers of the simulation and of openraft. The order of waiting tasks is tokio's
//! choice. With `RUSTFLAGS="--cfg tokio_unstable"`, the seed also determines that order, and one seed always gives the
//! same history.

mod clients;
mod deposed_leader;
mod groups;
mod network;
mod node;
mod oracle;
mod outage;
mod rng;
mod world;

use std::{
    collections::BTreeMap,
    hash::{BuildHasher, RandomState},
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    thread,
    time::Duration,
};

/// Seeds that failed in the past.
const OLD_FAILURES: [u64; 2] = [5_185_290_658_376, 7_322_920_674_249];

/// Default number of new seeds in a run: at most `SEEDS`, and no further ones after `BUDGET`.
const SEEDS: u64 = 200;
const BUDGET: Duration = Duration::from_secs(45);
const MINIMUM: usize = 12;
/// Default duration of the faults for each seed, in simulated seconds.
const SECONDS: u64 = 20;

fn number(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name} is a number")))
}

/// Prints the seed when a run panics.
struct Named(u64);

impl Drop for Named {
    fn drop(&mut self) {
        if thread::panicking() {
            println!("panic under seed {}", self.0);
        }
    }
}

/// G1–G4, G6, G9 hold, as checked by the oracle.
#[test]
fn nothing_that_was_said_becomes_untrue() {
    let seeds: Vec<u64> = match number("SIM_SEED") {
        Some(seed) => vec![seed],
        None => {
            let base = RandomState::new().hash_one("base") >> 20;
            OLD_FAILURES.into_iter().chain(base..base + number("SIM_SEEDS").unwrap_or(SEEDS)).collect()
        }
    };
    #[expect(clippy::disallowed_methods, reason = "what is measured here is how long the test takes")]
    let start = std::time::Instant::now();
    let limited = number("SIM_SEEDS").is_none();
    let chaos = Duration::from_secs(number("SIM_SECONDS").unwrap_or(SECONDS));
    let (next, tried, histories) = (AtomicUsize::new(0), AtomicUsize::new(0), AtomicU64::new(0));
    let failures = Mutex::new(Vec::new());
    let counts = Mutex::new(BTreeMap::<&str, u64>::new());
    thread::scope(|scope| {
        for _ in 0..thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                loop {
                    let place = next.fetch_add(1, Ordering::Relaxed);
                    let Some(&seed) = seeds.get(place) else { break };
                    if limited && place >= OLD_FAILURES.len() + MINIMUM && start.elapsed() > BUDGET {
                        break;
                    }
                    tried.fetch_add(1, Ordering::Relaxed);
                    let named = Named(seed);
                    let report = world::run(seed, chaos);
                    drop(named);
                    histories.fetch_xor(report.hash, Ordering::Relaxed);
                    for (what, count) in report.counts {
                        *counts.lock().unwrap_or_else(PoisonError::into_inner).entry(what).or_default() += count;
                    }
                    if let Some(story) = report.violation {
                        failures.lock().unwrap_or_else(PoisonError::into_inner).push((seed, story));
                        break;
                    }
                }
            });
        }
    });
    // Seeds and violations come first, because a log may be cut off within the traces.
    let failures = failures.into_inner().unwrap_or_else(PoisonError::into_inner);
    for (seed, story) in &failures {
        println!("SIM_SEED={seed}: {}", story.lines().next().unwrap_or_default());
    }
    for (seed, story) in &failures {
        println!("\n{story}replay: SIM_SEED={seed} cargo test -p quorate-raft --test replicated simulation\n");
    }

    let counts = counts.into_inner().unwrap_or_else(PoisonError::into_inner);
    let (tried, histories) = (tried.into_inner(), histories.into_inner());
    println!("{tried} seeds, {chaos:?} each, histories {histories:016x}: {counts:#?}");
    assert!(
        failures.is_empty(),
        "violations under seeds {:?}",
        failures.iter().map(|(seed, _)| seed).collect::<Vec<_>>()
    );
    // A simulation without faults proves nothing.
    if tried >= MINIMUM {
        for what in [
            "ambushes",
            "responses lost",
            "codes replayed",
            "transactions used",
            "transactions used before",
            "copies delivered",
            "clocks found wrong",
            "clocks that nobody could judge",
            "crashes",
            "deaths seen",
            "disks failed",
            "lives seen",
            "partitions",
            "proposals acknowledged",
            "proposals given up",
            "proposals untimely",
            "reads",
            "reads confirmed by heartbeats",
            "reads of followers confirmed by a vote",
            "reads of leaders confirmed by a vote",
            "revocations",
            "snapshots received",
            "vote checks failed",
            "writes that met another",
        ] {
            assert!(counts.get(what).is_some_and(|&count| count > 0), "nothing of: {what}");
        }
    }
}

/// If the seed also controls tokio, one seed always gives the same history.
#[cfg(tokio_unstable)]
#[test]
fn one_seed_is_one_history() {
    for seed in 1..6 {
        let run = || world::run(seed, Duration::from_secs(10)).hash;
        assert_eq!(run(), run(), "seed {seed}");
    }
}
