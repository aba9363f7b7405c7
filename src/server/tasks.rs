//! The owner of a node's background tasks: each has a name, and a point of the shutdown at which it stops.

use actix_web::rt::{self, task::JoinHandle};
use futures_util::{FutureExt, future::LocalBoxFuture};
use std::panic::AssertUnwindSafe;

/// Point of the shutdown at which a task stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stop {
    /// When the shutdown begins. For tasks that start new work.
    BeforeDrain,
    /// After the last request. For tasks that requests depend on, or that deliver their effects.
    AfterDrain,
}

/// Running tasks. Dropping this stops all of them, so none outlives a failed start.
#[derive(Default)]
pub struct Tasks(Vec<(Stop, JoinHandle<()>)>);

impl Tasks {
    /// Runs a task on this thread. If it panics, the log names it.
    pub fn spawn(&mut self, name: &'static str, stop: Stop, task: impl Future + 'static) {
        self.spawn_boxed(name, stop, task.map(drop).boxed_local());
    }

    /// Not generic, so that the runtime's code for a task is compiled once.
    fn spawn_boxed(&mut self, name: &'static str, stop: Stop, task: LocalBoxFuture<'static, ()>) {
        let handle = rt::spawn(async move {
            if AssertUnwindSafe(task).catch_unwind().await.is_err() {
                tracing::error!(task = name, "a background task panicked and no longer runs; restart this node");
            }
        });
        self.0.push((stop, handle));
    }

    /// Stops the tasks of one point of the shutdown.
    pub fn stop(&mut self, point: Stop) {
        for (_, handle) in self.0.extract_if(.., |(stop, _)| *stop == point) {
            handle.abort();
        }
    }
}

impl Drop for Tasks {
    fn drop(&mut self) {
        self.stop(Stop::BeforeDrain);
        self.stop(Stop::AfterDrain);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::sync::oneshot::{self, error::TryRecvError};

    /// Starts a task that never ends. The receiver is closed when it is stopped.
    fn endless(tasks: &mut Tasks, stop: Stop) -> oneshot::Receiver<()> {
        let (running, receiver) = oneshot::channel();
        tasks.spawn("endless", stop, async move {
            std::future::pending::<()>().await;
            drop(running);
        });
        receiver
    }

    #[actix_web::test]
    async fn tasks_stop_at_their_point_or_with_their_owner() {
        let mut tasks = Tasks::default();
        let (early, mut late) = (endless(&mut tasks, Stop::BeforeDrain), endless(&mut tasks, Stop::AfterDrain));
        tasks.stop(Stop::BeforeDrain);
        assert!(early.await.is_err());
        assert_eq!(late.try_recv(), Err(TryRecvError::Empty));
        drop(tasks);
        assert!(late.await.is_err());
    }
}
