//! Keep-alive messages for systemd's watchdog (`WatchdogSec`), which restarts a node that no longer sends them.
//!
//! Each message follows a response from every part that serves requests: the main thread, the workers of all ports, the
//! threads that accept connections, the actors, and the Raft core. None of them needs another node for that, so a node
//! without a quorum is not restarted. The log's writer is monitored by the crate `cluster` (ADR 58).

use super::{actor_thread::ActorThread, port_probe::PortProbe};
use quorate_cluster::Node;
use std::{
    pin::pin,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::{
    runtime::Handle,
    time::{Instant, sleep, timeout},
};

/// Number of messages within the watchdog's timeout.
const MESSAGES_PER_TIMEOUT: u32 = 10;

/// The runtimes of the threads that serve the ports.
#[derive(Clone, Default)]
pub(super) struct Workers(Arc<Mutex<Vec<Handle>>>);

impl Workers {
    fn runtimes(&self) -> MutexGuard<'_, Vec<Handle>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds the calling thread.
    pub fn add_current(&self) {
        self.runtimes().extend(Handle::try_current().ok());
    }

    /// Returns when each of them has run a task. One that has ended cancels the task, and its server replaces it.
    async fn respond(&self) {
        let tasks: Vec<_> = self.runtimes().iter().map(|runtime| runtime.spawn(async {})).collect();
        for task in tasks {
            drop(task.await);
        }
    }
}

/// The parts of a node that the watchdog checks, apart from the Raft core.
pub(super) struct Parts {
    pub workers: Workers,
    pub ports: Vec<PortProbe>,
    pub actors: Vec<ActorThread>,
}

/// The watchdog of the service manager.
pub(super) struct Watchdog {
    timeout: Duration,
    node: Node,
    parts: Parts,
    /// Sends a message.
    keep_alive: fn(),
}

impl Watchdog {
    /// Returns the watchdog, if `WATCHDOG_USEC` and `WATCHDOG_PID` enable it for this process.
    pub fn of_process(node: Node, parts: Parts, keep_alive: fn()) -> Option<Self> {
        let timeout = sd_notify::watchdog_enabled().filter(|timeout| !timeout.is_zero())?;
        Some(Self { timeout, node, parts, keep_alive })
    }

    /// Sends messages while the node responds.
    pub async fn run(&self) {
        let mut ports = self.parts.ports.clone();
        loop {
            self.wait_for("a worker of a port", self.parts.workers.respond()).await;
            for port in &mut ports {
                self.wait_for("the thread that accepts connections", port.accepts()).await;
            }
            for thread in &self.parts.actors {
                self.wait_for("a thread that applies the log", thread.progress()).await;
            }
            self.wait_for("the Raft core", self.node.ping_core()).await;
            (self.keep_alive)();

            sleep(self.interval()).await;
        }
    }

    fn interval(&self) -> Duration {
        self.timeout / MESSAGES_PER_TIMEOUT
    }

    /// Waits for the response of a part, and logs its name before the watchdog kills the process.
    async fn wait_for(&self, part: &'static str, response: impl Future<Output = ()>) {
        let mut response = pin!(response);
        let mut since = Instant::now();
        let mut has_logged = false;

        while timeout(self.interval(), response.as_mut()).await.is_err() {
            if self.node.is_installing_snapshot() {
                // The others may have to wait for it, and after a restart it would only begin again.
                (self.keep_alive)();
                since = Instant::now();
            } else if !has_logged && since.elapsed() >= self.timeout / 2 {
                has_logged = true;
                tracing::error!(part, "a part of this node does not respond; systemd's watchdog will restart the node");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix::Arbiter;
    use std::sync::mpsc;
    use tokio::sync::oneshot;

    #[actix_web::test]
    async fn one_blocked_worker_delays_the_response_and_an_ended_one_does_not() {
        let workers = Workers::default();
        let arbiters = [Arbiter::new(), Arbiter::new()];
        for arbiter in &arbiters {
            let (added, is_added) = oneshot::channel();
            let workers = workers.clone();
            arbiter.spawn_fn(move || {
                workers.add_current();
                added.send(()).unwrap();
            });
            is_added.await.unwrap();
        }
        workers.respond().await;

        let (blocked, is_blocked) = oneshot::channel();
        let (release, released) = mpsc::channel::<()>();
        arbiters[1].spawn_fn(move || {
            blocked.send(()).unwrap();
            released.recv().unwrap();
        });
        is_blocked.await.unwrap();
        assert!(timeout(Duration::from_millis(200), workers.respond()).await.is_err());

        release.send(()).unwrap();
        workers.respond().await;

        for arbiter in arbiters {
            arbiter.stop();
            arbiter.join().unwrap();
        }
        workers.respond().await;
    }
}
