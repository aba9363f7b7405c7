//! Pauses between the steps of large administrative work (G8).
//!
//! The leader acknowledges an entry once it has applied it. Without a pause, a follower that is a little slower falls
//! further behind with every step, and its requests wait at the read barrier.

use std::time::Duration;
use tokio::time::{Instant, sleep};

/// Length of the pause, as a multiple of the step before it.
const FACTOR: u32 = 3;

/// A step that took longer than this was slow for another reason, such as an election.
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// Waits after a step that began at `started`.
pub async fn after_step(started: Instant) {
    sleep((started.elapsed() * FACTOR).min(LONGEST_PAUSE)).await;
}
