//! Keeps reads of the state store off the HTTP workers.
//!
//! Lookups in the views are synchronous. So a handler first awaits a `load`, which fills the cache on another thread.
//! A lookup without it is still correct, but blocks its worker, and is counted.

use quorate_base::{
    boxed,
    telemetry::{STORE_READS, label},
};
use std::any::Any;
use tokio::sync::Semaphore;

type AnyValue = Box<dyn Any + Send>;

/// Limit the threads that wait for the disk (G8). Administration has its own, so that it never delays a token or a check.
static READERS: Semaphore = Semaphore::const_new(32);
static ADMINISTRATIVE_READERS: Semaphore = Semaphore::const_new(4);

/// Runs a read of a few records on a thread that may block.
pub async fn offload<T: Send + 'static>(read: impl FnOnce() -> T + Send + 'static) -> T {
    offload_among(&READERS, read).await
}

/// As [`offload`], for listings and other reads that grow with a group, a user's grants or a page.
pub async fn offload_administrative<T: Send + 'static>(read: impl FnOnce() -> T + Send + 'static) -> T {
    offload_among(&ADMINISTRATIVE_READERS, read).await
}

async fn offload_among<T: Send + 'static>(readers: &'static Semaphore, read: impl FnOnce() -> T + Send + 'static) -> T {
    let value = run(readers, Box::new(move || Box::new(read()))).await;
    *value.downcast().expect("the result of this read")
}

/// Not generic, so that the runtime's code for a task is compiled once.
#[boxed]
async fn run(readers: &'static Semaphore, read: Box<dyn FnOnce() -> AnyValue + Send>) -> AnyValue {
    metrics::counter!(STORE_READS, label::OUTCOME => "offloaded").increment(1);
    let permit = readers.acquire().await;
    let task = tokio::task::spawn_blocking(move || {
        let _permit = permit;
        read()
    });
    match task.await.map_err(tokio::task::JoinError::try_into_panic) {
        Ok(value) => value,
        Err(Ok(panic)) => std::panic::resume_unwind(panic),
        // The runtime is shutting down, and will drop this future.
        Err(Err(_)) => std::future::pending().await,
    }
}

/// Counts a lookup that is about to block the worker of a request.
pub(super) fn count_if_blocking(is_cached: impl FnOnce() -> bool) {
    // The main thread has an event loop too, for background tasks.
    if actix::Arbiter::try_current().is_some() && std::thread::current().name() != Some("main") && !is_cached() {
        metrics::counter!(STORE_READS, label::OUTCOME => "blocking").increment(1);
    }
}
