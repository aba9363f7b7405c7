//! Short scripts, several in a row.
//!
//! Most scripts ask nothing and end within a fraction of a millisecond. Switching to their process and back costs more than
//! that, because each side finds its caches cold. So all scripts that wait go to a process in one message, and their results
//! come back in one.
//!
//! Such a run is only an attempt: the worker stops a script that asks a question or computes for long. A script that has
//! asked nothing has had no effect, so its caller runs it again, in a process of its own. So do the callers of all scripts
//! whose results are lost in a crash, or late.

use crate::{
    Failure, Host, Job, Level,
    process::{Ended, Talk, Workers},
    wire::{BATCH_BYTES, Kind},
};
use serde_json::Value;
use std::{
    collections::{HashMap, VecDeque},
    hash::{BuildHasher, RandomState},
    io,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, oneshot},
    time::timeout,
};

/// Most scripts in a batch, and most that wait for one. With larger batches, node and worker take turns instead of working
/// at the same time.
const BATCH: usize = 12;
const WAITING: usize = 1024;

/// Longest times for a batch: in a process that is ready, and in one that has to start.
const PATIENCE: Duration = Duration::from_millis(250);
const FIRST_PATIENCE: Duration = Duration::from_secs(1);

/// Time for which a script gets no further attempt after one that failed.
const PAUSE: Duration = Duration::from_secs(2);

/// Most text in the log lines of an attempt, bytes. They are held back until it has succeeded.
const LOGGED: usize = 16 << 10;

/// Scripts that wait for their attempt.
pub struct Batches {
    workers: Arc<Workers>,
    /// One for each batch under way.
    permits: Arc<Semaphore>,
    hasher: RandomState,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    waiting: VecDeque<Waiting>,
    /// Hashes of scripts whose attempt failed, and when.
    long: HashMap<u64, Instant>,
}

struct Waiting {
    script: u64,
    message: Vec<u8>,
    finished: oneshot::Sender<(Result<Value, Failure>, LogBuffer)>,
}

impl Batches {
    /// Creates an empty queue, from which up to `at_once` batches are under way.
    pub fn new(workers: Arc<Workers>, at_once: usize) -> Self {
        Self {
            workers,
            permits: Arc::new(Semaphore::new(at_once)),
            hasher: RandomState::new(),
            state: Mutex::default(),
        }
    }

    /// Returns the result of a script, if it is a short one. After `None`, it has had no effect.
    pub async fn attempt(self: &Arc<Self>, job: &Job<'_>, host: &impl Host) -> Option<Result<Value, Failure>> {
        let script = self.hasher.hash_one(&job.source);
        if self.state().is_long(script) {
            return None;
        }
        let message = job.message(Kind::Attempt).ok().filter(|message| message.len() <= BATCH_BYTES)?;
        let (finished, result) = oneshot::channel();
        {
            let mut state = self.state();
            if state.waiting.len() >= WAITING {
                return None;
            }
            state.waiting.push_back(Waiting { script, message, finished });
            if let Ok(permit) = self.permits.clone().try_acquire_owned() {
                // A task, because any request in the batch may be given up.
                tokio::spawn(self.clone().work(permit));
            }
        }
        let (result, lines) = timeout(FIRST_PATIENCE, result).await.ok()?.ok()?;
        lines.pass_to(host);
        Some(result)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs batches until no script waits.
    async fn work(self: Arc<Self>, permit: OwnedSemaphorePermit) {
        loop {
            let mut batch = {
                let mut state = self.state();
                let batch = state.next_batch();
                if batch.is_empty() {
                    // Under the lock: a script that comes next must find the permit.
                    return drop(permit);
                }
                batch
            };
            if let Err(error) = self.run(&mut batch).await {
                tracing::debug!(%error, "a batch of scripts did not finish");
            }
            // Nobody knows which of the rest is to blame.
            batch.into_iter().for_each(|waiting| self.state().failed(waiting.script));
        }
    }

    /// Gives a batch to a worker, and takes each script out of it when it has ended.
    async fn run(&self, batch: &mut VecDeque<Waiting>) -> io::Result<()> {
        let (worker, patience) = self.workers.take(PATIENCE, FIRST_PATIENCE)?;
        let messages: Vec<&[u8]> = batch.iter().map(|waiting| waiting.message.as_slice()).collect();
        let mut talk = Talk::begin(worker, messages.concat())?;
        let ended = timeout(patience, async {
            loop {
                let lines = LogBuffer::default();
                let Ended { result, is_last } = talk.until_end(&lines).await?;
                if let Some(waiting) = batch.pop_front() {
                    match result {
                        Err(Failure::Stopped(_)) => self.state().failed(waiting.script),
                        _ if lines.are_too_many() => self.state().failed(waiting.script),
                        result => drop(waiting.finished.send((result, lines))), // the request may have been given up
                    }
                }
                if is_last || batch.is_empty() {
                    return io::Result::Ok(is_last);
                }
            }
        })
        .await;
        self.workers.take_back(talk, matches!(ended, Ok(Ok(false)))).await;
        ended?.map(drop)
    }
}

impl State {
    fn is_long(&self, script: u64) -> bool {
        self.long.get(&script).is_some_and(|failed| failed.elapsed() < PAUSE)
    }

    fn failed(&mut self, script: u64) {
        self.long.retain(|_, failed| failed.elapsed() < PAUSE);
        self.long.insert(script, Instant::now());
    }

    /// Takes the scripts for a batch. Those that have turned out to be long meanwhile go back to their callers.
    fn next_batch(&mut self) -> VecDeque<Waiting> {
        let (mut batch, mut room) = (VecDeque::new(), BATCH_BYTES);
        while batch.len() < BATCH && self.waiting.front().is_some_and(|next| next.message.len() <= room) {
            let next = self.waiting.pop_front();
            if let Some(next) = next.filter(|next| !next.finished.is_closed() && !self.is_long(next.script)) {
                room -= next.message.len();
                batch.push_back(next);
            }
        }
        batch
    }
}

/// Log lines of an attempt, and their size.
#[derive(Default)]
struct LogBuffer(Mutex<(Vec<(Level, String)>, usize)>);

impl LogBuffer {
    fn are_too_many(&self) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).1 > LOGGED
    }

    fn pass_to(self, host: &impl Host) {
        let (lines, _) = self.0.into_inner().unwrap_or_else(PoisonError::into_inner);
        lines.into_iter().for_each(|(level, text)| host.log(level, &text));
    }
}

impl Host for LogBuffer {
    async fn ask(&self, name: &str, _: Value) -> Result<Value, String> {
        Err(format!("Scripts cannot use {name} here"))
    }

    fn log(&self, level: Level, text: &str) {
        let (lines, bytes) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *bytes += text.len() + 1;
        if *bytes <= LOGGED {
            lines.push((level, text.to_owned()));
        }
    }
}
