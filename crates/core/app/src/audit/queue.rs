//! Bounded queue of events, processed in batches by its own thread.
//!
//! | topic                                               | here                            |
//! |-----------------------------------------------------|---------------------------------|
//! | full queue: drop and count, or reject               | [`WhenFull`], [`Recorder`]      |
//! | a change is rejected before it is made, never after | [`Recorder::reserve`], [`QueuePermit`] |
//! | shutdown loses no recorded events                   | [`Recorder::settle`]            |
//!
//! Recording never blocks. It wakes the writer thread only for the first event after a pause, because waking a thread
//! costs more than the rest of recording. The writer then collects events for [`GATHER`] before it takes them, unless
//! half of the queue is used.

use metrics::counter;
use quorate_base::telemetry::label;
use std::{
    fmt, io, mem,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};

/// Time that events may wait for others, to be written together.
const GATHER: Duration = Duration::from_millis(5);

/// Behaviour when an event cannot be recorded because the queue is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhenFull {
    /// The request is answered, and the lost event is counted.
    Drop,
    /// The request is rejected with 503.
    Refuse,
}

/// Error for a full queue when the event must not be lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the audit event queue is full")]
pub struct Full;

/// Metric that counts events by outcome.
#[derive(Clone, Copy, Debug)]
pub(super) struct Counted(pub &'static str);

impl Counted {
    /// Counts events, by topic if they have one.
    pub fn add(self, topic: Option<&'static str>, outcome: &'static str, events: u64) {
        match topic {
            None => counter!(self.0, label::OUTCOME => outcome).increment(events),
            Some(topic) => counter!(self.0, label::TOPIC => topic, label::OUTCOME => outcome).increment(events),
        }
    }
}

/// Queue with the thread that processes it. When this is dropped, the thread writes the remaining events and ends.
pub(super) struct Recorder<E> {
    queue: Arc<Queue<E>>,
    when_full: WhenFull,
    counted: Counted,
}

impl<E> fmt::Debug for Recorder<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Recorder")
            .field("room", &self.queue.room)
            .field("when_full", &self.when_full)
            .finish_non_exhaustive()
    }
}

/// Reserved space for one event. Released when dropped.
pub struct QueuePermit<'q, E> {
    queue: &'q Queue<E>,
    used: bool,
}

impl<E> fmt::Debug for QueuePermit<'_, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("QueuePermit").finish_non_exhaustive()
    }
}

impl<E: Send + 'static> Recorder<E> {
    /// Starts a thread called `name` that passes batches of events to `write`.
    pub fn start(
        name: &str,
        room: usize,
        when_full: WhenFull,
        counted: Counted,
        mut write: impl FnMut(&mut Vec<E>) + Send + 'static,
    ) -> io::Result<Self> {
        let queue = Arc::new(Queue::new(room));
        let waiting = queue.clone();
        let run = move || {
            let mut events = Vec::new();
            while waiting.take(&mut events) {
                write(&mut events);
                events.clear();
            }
        };
        thread::Builder::new().name(name.into()).spawn(run)?;
        Ok(Self { queue, when_full, counted })
    }

    /// Records an event without waiting.
    ///
    /// # Errors
    /// [`Full`], if so configured.
    pub fn record(&self, event: E) -> Result<(), Full> {
        if self.queue.push(event) { Ok(()) } else { self.full(None) }
    }

    /// Reserves space for an event that is known later. `Ok(None)` means that the queue is full; this was counted, and
    /// the request continues.
    ///
    /// # Errors
    /// [`Full`], if so configured.
    pub fn reserve(&self, topic: &'static str) -> Result<Option<QueuePermit<'_, E>>, Full> {
        match self.queue.promise() {
            true => Ok(Some(QueuePermit { queue: &self.queue, used: false })),
            false => self.full(Some(topic)).map(|()| None),
        }
    }

    fn full(&self, topic: Option<&'static str>) -> Result<(), Full> {
        match self.when_full {
            WhenFull::Drop => {
                self.counted.add(topic, "dropped", 1);
                Ok(())
            }
            WhenFull::Refuse => {
                self.counted.add(topic, "refused", 1);
                Err(Full)
            }
        }
    }

    /// Waits until all earlier events are written, at most `patience`. Returns whether they are.
    pub fn settle(&self, patience: Duration) -> bool {
        self.queue.settle(patience)
    }
}

impl<E> Drop for Recorder<E> {
    fn drop(&mut self) {
        self.queue.close();
    }
}

impl<E> QueuePermit<'_, E> {
    /// Records the event. Never waits and never fails.
    pub fn record(mut self, event: E) {
        self.used = true;
        self.queue.keep_promise(event);
    }
}

impl<E> Drop for QueuePermit<'_, E> {
    fn drop(&mut self) {
        if !self.used {
            self.queue.lock().promised -= 1;
        }
    }
}

/// Queue with its condition variables.
struct Queue<E> {
    room: usize,
    waiting: Mutex<Waiting<E>>,
    /// Notifies the writer about events.
    came: Condvar,
    /// Notifies callers that wait for an empty queue.
    went: Condvar,
}

struct Waiting<E> {
    events: Vec<E>,
    /// Number of reserved places.
    promised: usize,
    writer: Writer,
    /// Whether the recorder was dropped, so that no more events will come.
    closed: bool,
}

/// State of the writer.
#[derive(PartialEq, Eq)]
enum Writer {
    /// Writes a batch, or has not started yet.
    Busy,
    /// Waits for the first event.
    Asleep,
    /// Waits for more events.
    Gathering,
}

impl<E> Queue<E> {
    /// Creates a queue with space for `room` events.
    fn new(room: usize) -> Self {
        let waiting = Waiting { events: Vec::new(), promised: 0, writer: Writer::Busy, closed: false };
        Self { room, waiting: Mutex::new(waiting), came: Condvar::new(), went: Condvar::new() }
    }

    /// Locks the queue. Code under the lock cannot panic, so a poisoned lock is safe to use.
    fn lock(&self) -> MutexGuard<'_, Waiting<E>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn is_half_full(&self, waiting: &Waiting<E>) -> bool {
        waiting.events.len() * 2 >= self.room
    }

    /// Appends an event; returns whether there was space.
    fn push(&self, event: E) -> bool {
        let waiting = self.lock();
        if self.is_full(&waiting) {
            return false;
        }
        self.append(waiting, event);
        true
    }

    fn is_full(&self, waiting: &Waiting<E>) -> bool {
        waiting.events.len() + waiting.promised >= self.room
    }

    /// Reserves space for an event; returns whether there was any.
    fn promise(&self) -> bool {
        let mut waiting = self.lock();
        let has_room = !self.is_full(&waiting);
        waiting.promised += usize::from(has_room);
        has_room
    }

    /// Appends an event for which space is reserved.
    fn keep_promise(&self, event: E) {
        let mut waiting = self.lock();
        waiting.promised -= 1;
        self.append(waiting, event);
    }

    fn append(&self, mut waiting: MutexGuard<'_, Waiting<E>>, event: E) {
        waiting.events.push(event);
        let wakes = match waiting.writer {
            Writer::Asleep => true,
            Writer::Gathering => self.is_half_full(&waiting),
            Writer::Busy => false,
        };
        if wakes {
            waiting.writer = Writer::Busy;
        }
        drop(waiting);
        if wakes {
            self.came.notify_one();
        }
    }

    /// Waits for events and moves all of them into `events`, which must be empty. Returns `false` when no more will
    /// come. Called by the writer.
    fn take(&self, events: &mut Vec<E>) -> bool {
        let mut waiting = self.lock();
        if waiting.events.is_empty() {
            self.went.notify_all();
        }
        while waiting.events.is_empty() {
            if waiting.closed {
                return false;
            }
            waiting.writer = Writer::Asleep;
            waiting = self.came.wait(waiting).unwrap_or_else(PoisonError::into_inner);
        }
        let since = Instant::now();
        while !waiting.closed && !self.is_half_full(&waiting) {
            let Some(left) = GATHER.checked_sub(since.elapsed()) else {
                break;
            };
            waiting.writer = Writer::Gathering;
            waiting = self.came.wait_timeout(waiting, left).unwrap_or_else(PoisonError::into_inner).0;
        }
        waiting.writer = Writer::Busy;
        mem::swap(&mut waiting.events, events);
        true
    }

    /// Waits until the writer has written everything, at most `patience`. Returns whether it has.
    fn settle(&self, patience: Duration) -> bool {
        let is_busy = |waiting: &mut Waiting<E>| waiting.writer != Writer::Asleep || !waiting.events.is_empty();
        let settled = self.went.wait_timeout_while(self.lock(), patience, is_busy);
        !settled.unwrap_or_else(PoisonError::into_inner).1.timed_out()
    }

    /// Marks the end of the events.
    fn close(&self) {
        self.lock().closed = true;
        self.came.notify_one();
    }
}
