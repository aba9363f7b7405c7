//! Connection of a worker to its node, and the limits of the script that runs.

use crate::{
    Limit, Limits,
    wire::{self, BATCH_BYTES, Kind, Message},
};
use rustix::{
    process::{Resource, Rlimit, getrlimit, setpriority_process, setrlimit},
    time::{ClockId, clock_gettime},
};
use std::{
    cell::{Cell, RefCell},
    io::{self, BufReader, Write},
    os::unix::net::UnixStream,
    time::{Duration, Instant},
};

/// Processor time after which an attempt is given up.
const SHORT: Duration = Duration::from_millis(2);

/// Share of the processors that a script gets. A process cannot raise it again, so it ends after a script that lowered it.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    /// That of any request. Nearly all scripts end with it.
    #[default]
    Usual,
    /// A tenth of a request's share.
    Low,
    /// A seventieth. With a tenth each, a dozen scripts would get a processor to themselves.
    Lower,
    /// Only what requests leave over, however many such scripts there are.
    Idle,
}

impl Priority {
    /// Returns the priority of a script that has used so much processor time.
    fn after(used: Duration) -> Self {
        match used.as_millis() {
            0..20 => Self::Usual,
            20..40 => Self::Low,
            40..200 => Self::Lower,
            _ => Self::Idle,
        }
    }

    /// Gives it to this process. If the system refuses, the limits still hold.
    fn take(self) {
        match self {
            Self::Usual => {}
            Self::Low => drop(setpriority_process(None, 10)),
            Self::Lower => drop(setpriority_process(None, 19)),
            Self::Idle => take_idle_priority(),
        }
    }
}

/// Lets this process run only when no other one wants to.
#[cfg(target_os = "linux")]
#[allow(unsafe_code, reason = "rustix has no wrapper for sched_setscheduler")]
fn take_idle_priority() {
    // SAFETY: `sched_param` contains only integers, so zeros are a valid value, and the only one that `SCHED_IDLE`
    // accepts. The call only reads it.
    unsafe { libc::sched_setscheduler(0, libc::SCHED_IDLE, &std::mem::zeroed()) };
}

/// Only Linux has a scheduling class below the lowest priority.
#[cfg(not(target_os = "linux"))]
fn take_idle_priority() {
    Priority::Lower.take();
}

/// Connection to the node, and limits of the current run.
pub struct Watch {
    socket: RefCell<BufReader<UnixStream>>,
    /// Messages that wait for those of the next scripts.
    unsent: RefCell<Vec<u8>>,
    /// Whether this process does nothing but run scripts.
    is_alone: bool,
    priority: Cell<Priority>,
    /// Seconds of processor time after which the system ends the process.
    last_second: Cell<u64>,
    limits: Cell<Limits>,
    is_attempt: Cell<bool>,
    began: Cell<Option<Instant>>,
    processor: Cell<Duration>,
    questions: Cell<usize>,
    lines: Cell<usize>,
    reached: Cell<Option<Limit>>,
}

/// Returns the processor time of this thread.
fn processor_time() -> Duration {
    let now = clock_gettime(ClockId::ThreadCPUTime);
    Duration::new(now.tv_sec.unsigned_abs(), u32::try_from(now.tv_nsec).unwrap_or_default())
}

impl Watch {
    /// Takes the connection. `is_alone` tells whether this process does nothing but run scripts.
    pub fn new(socket: UnixStream, is_alone: bool) -> Self {
        Self {
            socket: RefCell::new(BufReader::with_capacity(BATCH_BYTES, socket)),
            unsent: RefCell::default(),
            is_alone,
            priority: Cell::default(),
            last_second: Cell::default(),
            limits: Cell::default(),
            is_attempt: Cell::default(),
            began: Cell::default(),
            processor: Cell::default(),
            questions: Cell::default(),
            lines: Cell::default(),
            reached: Cell::default(),
        }
    }

    /// Begins a run.
    pub fn begin(&self, limits: Limits) {
        self.limits.set(limits);
        self.is_attempt.set(false);
        self.processor.set(processor_time());
        self.questions.set(0);
        self.lines.set(0);
        self.reached.set(None);
        self.began.set(Some(Instant::now()));
        // The engine asks nobody while it sorts or searches something large: then the system ends the process.
        let last_second = self.processor.get().as_secs() + limits.processor.as_secs() + 2;
        if self.is_alone && self.last_second.replace(last_second) != last_second {
            let _ = setrlimit(Resource::Cpu, Rlimit { current: Some(last_second), maximum: None });
        }
    }

    /// Restarts the clocks and counters of the current run.
    pub fn begin_again(&self) {
        self.begin(self.limits.get());
    }

    /// Makes the current run an attempt: it is stopped at its first question, or after [`SHORT`].
    pub fn keep_short(&self) {
        self.is_attempt.set(true);
        self.shorten(SHORT);
    }

    fn shorten(&self, processor: Duration) {
        self.limits.update(|limits| Limits { processor: limits.processor.min(processor), ..limits });
    }

    /// Returns the memory that the current run may use, bytes.
    pub fn memory_limit(&self) -> usize {
        self.limits.get().memory
    }

    /// Runs code that does not count its memory: the system refuses more than the limit, which ends the process. Only
    /// Linux counts a process's heap this way; elsewhere, `run` has no memory limit.
    pub fn with_memory_limit<T>(&self, run: impl FnOnce() -> T) -> io::Result<T> {
        if !self.is_alone || !cfg!(target_os = "linux") {
            return Ok(run());
        }
        let before = getrlimit(Resource::Data);
        let limit = (self.memory_limit() as u64).min(before.current.unwrap_or(u64::MAX));
        setrlimit(Resource::Data, Rlimit { current: Some(limit), ..before })?;
        let result = run();
        setrlimit(Resource::Data, before)?;
        Ok(result)
    }

    /// Ends a run. Returns whether the process has to end, too.
    pub fn end(&self) -> bool {
        self.began.set(None);
        self.priority.get() != Priority::Usual
    }

    /// Returns the limit at which the current run was stopped.
    pub fn reached(&self) -> Option<Limit> {
        self.reached.get()
    }

    /// Whether the current run has to stop. The engine asks every few thousand steps, also within regular expressions.
    pub fn is_over(&self) -> bool {
        let Some(began) = self.began.get() else { return false };
        let limits = self.limits.get();
        let used = processor_time().saturating_sub(self.processor.get());
        let priority = Priority::after(used).max(self.priority.get());
        if self.is_alone && self.priority.replace(priority) != priority {
            priority.take();
        }
        let reached = if began.elapsed() >= limits.time {
            Limit::Time
        } else if used >= limits.processor {
            Limit::Processor
        } else {
            return false;
        };
        self.reached.set(Some(reached));
        true
    }

    /// Waits for the next message of the node.
    pub fn receive(&self) -> io::Result<Message> {
        wire::read(&mut *self.socket.borrow_mut())
    }

    /// Sends a message to the node: at once, unless further scripts have arrived.
    pub fn send(&self, kind: Kind, parts: &[&str]) -> io::Result<()> {
        self.unsent.borrow_mut().extend(Message::encode(kind, parts)?);
        let may_wait = !self.socket.borrow().buffer().is_empty() && self.unsent.borrow().len() < BATCH_BYTES;
        if may_wait { Ok(()) } else { self.flush() }
    }

    /// Sends the messages that wait.
    pub fn flush(&self) -> io::Result<()> {
        self.socket.borrow_mut().get_mut().write_all(&self.unsent.take())
    }

    /// Asks the node, and waits for the answer.
    pub fn ask(&self, name: &str, input: &str) -> Result<String, String> {
        if self.is_attempt.get() {
            self.shorten(Duration::ZERO);
            self.reached.set(Some(Limit::Processor));
            return Err("the attempt is over".into());
        }
        let left = self.limits.get().questions.checked_sub(self.questions.get() + 1);
        left.ok_or("the script asks for too much")?;
        self.questions.set(self.questions.get() + 1);
        let broken = |error: io::Error| error.to_string();
        self.send(Kind::Ask, &[name, input]).map_err(broken)?;
        let answer = self.receive().map_err(broken)?;
        let text = answer.part(0).to_owned();
        if answer.kind == Kind::Answer { Ok(text) } else { Err(text) }
    }

    /// Sends a log line, unless there were too many.
    pub fn log(&self, level: &str, text: &str) {
        let lines = self.lines.get() + 1;
        if lines <= self.limits.get().lines {
            self.lines.set(lines);
            // A broken connection ends the process at its next message.
            let _ = self.send(Kind::Log, &[level, text]);
        }
    }
}
