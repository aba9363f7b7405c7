//! Gives each script to a process, within the limits for all scripts of a node.

use crate::{
    Failure, Host, Job, Level, Limit, Limits, MAX_DEPTH,
    batches::Batches,
    process::{Ended, Launch, Talk, Workers},
    wire::Kind,
};
use serde_json::Value;
use std::{io, sync::Arc, thread, time::Duration};
use tokio::{
    runtime::Handle,
    sync::Semaphore,
    time::{error::Elapsed, timeout},
};

/// Time that a worker gets beyond a script's own limit to report that it was reached.
const GRACE: Duration = Duration::from_millis(500);

/// Time that a script gets to end after its request was given up.
const ABANDONED: Duration = Duration::from_millis(250);

/// Longest wait for a free process.
const QUEUE: Duration = Duration::from_secs(5);

/// Most scripts that run at the same time and were not called by another one. Each further level has half as many places of
/// its own, so that scripts that wait for others cannot take all of them.
pub const MAX_WORKERS: usize = 32;

/// Longest times for which a script keeps its turn: in a process that is ready, and in one that has to start.
const TURN: Duration = Duration::from_millis(10);
const FIRST_TURN: Duration = Duration::from_millis(150);

/// Runs scripts. Cheap to clone.
#[derive(Clone)]
pub struct Engine(Arc<Inner>);

struct Inner {
    workers: Arc<Workers>,
    batches: Arc<Batches>,
    /// Free places of each level, and their number.
    places: [(Semaphore, usize); MAX_DEPTH],
    /// Two for each processor. A script keeps one until its first message, so only scripts that wait or take long cause
    /// more processes.
    turns: Semaphore,
}

impl Engine {
    /// Creates the engine. No process starts before the first script.
    pub fn new(launch: Launch) -> Self {
        Self::with_workers(launch, MAX_WORKERS)
    }

    /// As [`new`](Self::new), with places for `count` scripts. A job with a higher limit of memory takes several.
    pub fn with_workers(launch: Launch, count: usize) -> Self {
        let places = std::array::from_fn(|depth| (count >> depth).max(1)).map(|count| (Semaphore::new(count), count));
        let (workers, processors) =
            (Arc::new(Workers::new(launch)), thread::available_parallelism().map_or(1, usize::from));
        let batches = Arc::new(Batches::new(workers.clone(), processors.min(count / 2).max(1)));
        Self(Arc::new(Inner { workers, batches, places, turns: Semaphore::new(2 * processors) }))
    }

    /// Runs a script. Returns its result.
    ///
    /// # Errors
    /// [`Failure`]. Nothing that the script did has an effect then, but for what its questions did.
    pub async fn run(&self, job: &Job<'_>, host: &impl Host) -> Result<Value, Failure> {
        if job.depth < MAX_DEPTH
            && let Some(result) = self.0.batches.attempt(job, host).await
        {
            return result;
        }
        Box::pin(self.give(Kind::Run, job, host)).await
    }

    /// Compiles a script without running it. Its input does not matter.
    ///
    /// # Errors
    /// [`Failure::Threw`] with the first syntax error, or another [`Failure`] if it is not known whether there is one.
    pub async fn compile(&self, job: &Job<'_>) -> Result<(), Failure> {
        self.give(Kind::Compile, job, &Nobody).await.map(drop)
    }

    /// Runs a program in Rego: see [`RegoPrograms::run`](crate::worker::rego::RegoPrograms::run). The limit of memory is that of
    /// the whole process.
    ///
    /// # Errors
    /// [`Failure`].
    pub async fn rego(&self, job: &Job<'_>) -> Result<Value, Failure> {
        self.give(Kind::Rego, job, &Nobody).await
    }

    async fn give(&self, kind: Kind, job: &Job<'_>, host: &impl Host) -> Result<Value, Failure> {
        let (places, count) = self.0.places.get(job.depth).ok_or(Failure::TooDeep)?;
        let needed = job.limits.memory.div_ceil(Limits::default().memory).clamp(1, *count);
        let _place = timeout(QUEUE, places.acquire_many(u32::try_from(needed).unwrap_or(1)))
            .await
            .ok()
            .and_then(Result::ok)
            .ok_or(Failure::Busy)?;
        let unavailable = |error: io::Error| Failure::Unavailable(error.to_string());
        let turn = self.0.turns.acquire().await.map_err(|_| Failure::Busy)?;
        let (worker, longest) = self.0.workers.take(TURN, FIRST_TURN).map_err(unavailable)?;
        let talk = job.message(kind).and_then(|message| Talk::begin(worker, message)).map_err(unavailable)?;
        let mut run = Run { engine: self, talk: Some(talk) };
        let ended = timeout(job.limits.time + GRACE, async {
            let talk = run.talk.as_mut().ok_or(io::ErrorKind::NotConnected)?;
            talk.first_word(longest).await?;
            drop(turn);
            talk.until_end(host).await
        })
        .await;
        if let Some(talk) = run.talk.take() {
            self.take_back(talk, &ended).await;
        }
        match ended {
            Ok(Ok(ended)) => ended.result,
            Ok(Err(error)) => {
                tracing::warn!(%error, "script engine exited while running a script");
                Err(Failure::Crashed)
            }
            Err(_) => Err(Failure::Stopped(Limit::Time)),
        }
    }

    /// Keeps the worker of a script that has ended in order.
    async fn take_back(&self, talk: Talk, ended: &Result<io::Result<Ended>, Elapsed>) {
        self.0.workers.take_back(talk, matches!(ended, Ok(Ok(Ended { is_last: false, .. })))).await;
    }

    /// Returns the process ids of the workers.
    pub fn process_ids(&self) -> Vec<u32> {
        self.0.workers.process_ids()
    }

    /// Ends workers that have been idle for a while. Call this regularly.
    pub fn tidy(&self) {
        self.0.workers.tidy();
    }
}

/// Script that runs for a request.
struct Run<'e> {
    engine: &'e Engine,
    /// `None` after its end.
    talk: Option<Talk>,
}

/// The request was given up. Its script gets a moment to end, without answers: a new process would cost as much as
/// hundreds of scripts, and any client could cause that by closing its connection.
impl Drop for Run<'_> {
    fn drop(&mut self) {
        let (Some(mut talk), Ok(runtime)) = (self.talk.take(), Handle::try_current()) else { return };
        let engine = self.engine.clone();
        runtime.spawn(async move {
            let ended = timeout(ABANDONED, talk.until_end(&Nobody)).await;
            engine.take_back(talk, &ended).await;
        });
    }
}

/// Host of scripts that do not run, or for which nobody waits.
struct Nobody;

impl Host for Nobody {
    async fn ask(&self, name: &str, _: Value) -> Result<Value, String> {
        Err(format!("Scripts cannot use {name} here"))
    }

    fn log(&self, _: Level, _: &str) {}
}
