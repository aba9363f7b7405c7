//! Simulation of the replicated core with faults, on one thread and in simulated time. Three real openraft nodes use
//! the real log store, state machine, order of applying and vote check, over disks that lose power and a network that
//! loses messages. `oracle` lists what must never happen. `deposed_leader` and `outage` are fixed schedules that random
//! ones rarely produce.
//!
//! ```sh
//! cargo test --workspace --test replicated simulation                            # fixed seeds, and old failures
//! TEST_SEED=17 TEST_SEEDS=1 cargo test --workspace --test replicated simulation  # one seed
//! TEST_SEEDS=5000 SIM_SECONDS=60 cargo test …                                    # more seeds, and longer faults
//! ```
//! A seed determines all random numbers of the simulation, of openraft and of tokio. The last needs
//! `--cfg tokio_unstable`, which `.cargo/config.toml` sets. `seeds` describes the variables.

mod clients;
mod deposed_leader;
mod network;
mod node;
mod oracle;
mod outage;
mod rng;
pub mod seeds;
mod world;

use seeds::{Replay, number, seeds};
use std::{collections::BTreeMap, time::Duration};

/// Seeds that failed in the past.
const OLD_FAILURES: [u64; 2] = [5_185_290_658_376, 7_322_920_674_249];

/// Number of arbitrary seeds that together produce every kind of event. The default seeds also do.
const MINIMUM: usize = 12;
/// Default duration of the faults for each seed, in simulated seconds.
const SECONDS: u64 = 20;

/// G1–G4, G6, G9 hold, as checked by the oracle.
#[test]
fn nothing_that_was_said_becomes_untrue() {
    let has_default_count = number("TEST_SEEDS").is_none();
    let has_default_seeds = has_default_count && number("TEST_SEED").unwrap_or(0) == 0;
    let chaos = Duration::from_secs(number("SIM_SECONDS").unwrap_or(SECONDS));

    let mut seeds: Vec<u64> = seeds(3, 200).collect();
    if has_default_count {
        seeds.extend(OLD_FAILURES);
    }

    let mut counts = BTreeMap::<&str, u64>::new();
    for &seed in &seeds {
        let _replay = Replay(seed);
        let report = world::run(seed, chaos);
        if let Some(story) = report.violation {
            panic!("seed {seed}, SIM_SECONDS={}: {story}", chaos.as_secs());
        }

        for (what, count) in report.counts {
            *counts.entry(what).or_default() += count;
        }
    }
    println!("{} seeds, {chaos:?} each: {counts:#?}", seeds.len());

    // A simulation without faults proves nothing.
    if has_default_seeds || seeds.len() >= MINIMUM {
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
    for seed in seeds(1, 5) {
        let _replay = Replay(seed);
        let run = || world::run(seed, Duration::from_secs(10)).hash;
        assert_eq!(run(), run(), "seed {seed}");
    }
}
