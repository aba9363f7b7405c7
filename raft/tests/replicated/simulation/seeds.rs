//! Seeds for the simulations of `raft` and `cluster`.
//!
//! | variable        | meaning                                | default                  |
//! |-----------------|----------------------------------------|--------------------------|
//! | `TEST_SEED`     | the first seed                         | 0                        |
//! | `TEST_SEEDS`    | the number of seeds for each test      | the test's own number    |
//! | `TEST_SEARCH=1` | each test uses its number for a search | its number for every run |

use std::{env, thread};

/// Returns the number in an environment variable, if it is set.
pub fn number(name: &str) -> Option<u64> {
    let text = env::var(name).ok()?;

    Some(text.parse().unwrap_or_else(|_| panic!("{name} must be a decimal number")))
}

/// Chooses the number of cases for a test.
pub fn cases<T>(by_default: T, in_search: T) -> T {
    if number("TEST_SEARCH") == Some(1) { in_search } else { by_default }
}

/// Returns the seeds of a test: `by_default` of them, or `in_search` during a search.
pub fn seeds(by_default: u64, in_search: u64) -> impl Iterator<Item = u64> {
    let first = number("TEST_SEED").unwrap_or(0);
    let count = number("TEST_SEEDS").unwrap_or(cases(by_default, in_search));

    (0..count).map(move |offset| first.wrapping_add(offset))
}

/// Prints the command that replays a seed, if the test fails while this value exists.
pub struct Replay(pub u64);

impl Drop for Replay {
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }

        let seed = self.0;
        let target = env!("CARGO_CRATE_NAME");
        let thread = thread::current();
        let test = thread.name().unwrap_or("simulation");
        let seconds = env::var("SIM_SECONDS").map(|value| format!("SIM_SECONDS={value} ")).unwrap_or_default();

        println!("replay: {seconds}TEST_SEED={seed} TEST_SEEDS=1 cargo test --workspace --test {target} {test}");
    }
}
