//! Simulated time for tests that use real sockets or threads.

use std::{sync::mpsc, time::Duration};

/// Real time after which Tokio advances the clock by itself, so that a test that waits for a timer ends.
const REAL_TIME_LIMIT: Duration = Duration::from_secs(120);

/// Stops the clock of the current Tokio runtime, which timeouts, rate limits and caches read.
///
/// After `tokio::time::pause` alone, the clock jumps to the next timer whenever the runtime is idle, even if a response
/// is on its way. This clock moves only in [`advance`](Self::advance).
#[must_use = "the clock runs again when this is dropped"]
pub struct ManualClock {
    _blocking_task: mpsc::Sender<()>,
}

impl ManualClock {
    /// Stops the clock until the result is dropped.
    pub fn stop() -> Self {
        tokio::time::pause();

        // Tokio does not advance a paused clock while a blocking task runs.
        let (sender, receiver) = mpsc::channel();
        tokio::task::spawn_blocking(move || receiver.recv_timeout(REAL_TIME_LIMIT));

        Self { _blocking_task: sender }
    }

    /// Advances the clock. Tokio rounds the deadline of a timer up to the next millisecond.
    pub async fn advance(&self, duration: Duration) {
        tokio::time::advance(duration).await;
    }
}

impl Drop for ManualClock {
    fn drop(&mut self) {
        tokio::time::resume();
    }
}
