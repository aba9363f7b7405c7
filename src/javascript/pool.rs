//! Processes that run scripts: started when they are needed, used again, ended when they are idle or break a limit.

use super::{
    Failure, Host, Job, Level, Limit, MAX_DEPTH,
    wire::{self, Kind, Message},
    worker,
};
use serde_json::Value;
use std::{
    io,
    os::{fd::OwnedFd, unix::net::UnixStream as Socket},
    process::{Child, Command, Stdio},
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::UnixStream,
    sync::Semaphore,
    time::timeout,
};

/// Argument of this program that makes it run scripts.
pub const COMMAND: &str = "script-worker";

/// Time after which an idle process ends.
const IDLE: Duration = Duration::from_secs(60);

/// Time that a worker gets beyond a script's own limit to report that it was reached.
const GRACE: Duration = Duration::from_millis(500);

/// Longest wait for a free process.
const QUEUE: Duration = Duration::from_secs(5);

/// Scripts that run at the same time and were not called by another one. Each further level has half as many places of
/// its own, so that scripts that wait for others cannot take all of them.
const PLACES: usize = 32;

/// Longest times for which a script keeps its turn: in a process that is ready, and in one that has to start.
const TURN: Duration = Duration::from_millis(10);
const FIRST_TURN: Duration = Duration::from_millis(150);

/// Stack of a thread that runs scripts, bytes.
const THREAD_STACK: usize = 4 << 20;

/// Way to run scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Launch {
    /// In processes of their own.
    Process,
    /// On threads of this process: for tests, whose program has no such command.
    Thread,
}

/// Runs scripts. Cheap to clone.
#[derive(Clone)]
pub struct Engine(Arc<Inner>);

struct Inner {
    launch: Launch,
    idle: Mutex<Vec<Worker>>,
    places: [Semaphore; MAX_DEPTH],
    /// Two for each processor. A script keeps one until its first message, so short scripts share a few processes whose
    /// memory is in the caches. Only scripts that wait or take long cause more processes.
    turns: Semaphore,
}

/// A worker that is doing nothing.
struct Worker {
    socket: Socket,
    process: Option<Running>,
    since: Instant,
}

/// A process, which ends with this value.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Worker {
    fn start(launch: Launch) -> io::Result<Self> {
        let (socket, theirs) = Socket::pair()?;
        let process = match launch {
            Launch::Thread => {
                let serve = move || {
                    if let Err(error) = worker::serve(theirs) {
                        tracing::debug!(%error, "a script engine ended");
                    }
                };
                thread::Builder::new().name("scripts".into()).stack_size(THREAD_STACK).spawn(serve)?;
                None
            }
            // This very program, even if its file was replaced meanwhile.
            Launch::Process => {
                let mut command = Command::new("/proc/self/exe");
                command.arg(COMMAND).env_clear().current_dir("/");
                command.stdin(Stdio::from(OwnedFd::from(theirs))).stdout(Stdio::null()).stderr(Stdio::null());
                Some(Running(command.spawn()?))
            }
        };
        socket.set_nonblocking(true)?;
        Ok(Self { socket, process, since: Instant::now() })
    }
}

impl Engine {
    /// Creates the engine. No process starts before the first script.
    pub fn new(launch: Launch) -> Self {
        let places = std::array::from_fn(|depth| Semaphore::new(PLACES >> depth));
        let turns = Semaphore::new(2 * thread::available_parallelism().map_or(1, usize::from));
        Self(Arc::new(Inner { launch, idle: Mutex::default(), places, turns }))
    }

    /// Runs a script. Returns its result.
    ///
    /// # Errors
    /// [`Failure`]. Nothing that the script did has an effect then, but for what its questions did.
    pub async fn run(&self, job: &Job<'_>, host: &impl Host) -> Result<Value, Failure> {
        self.give(Kind::Run, job, host).await
    }

    /// Compiles a script without running it. Its input does not matter.
    ///
    /// # Errors
    /// [`Failure::Threw`] with the first syntax error, or another [`Failure`] if it is not known whether there is one.
    pub async fn compile(&self, job: &Job<'_>) -> Result<(), Failure> {
        self.give(Kind::Compile, job, &Nobody).await.map(drop)
    }

    /// Runs a program in Rego: see [`RegoPrograms::run`](worker::rego::RegoPrograms::run). The limit of memory is that of
    /// the whole process.
    ///
    /// # Errors
    /// [`Failure`].
    pub async fn rego(&self, job: &Job<'_>) -> Result<Value, Failure> {
        self.give(Kind::Rego, job, &Nobody).await
    }

    async fn give(&self, kind: Kind, job: &Job<'_>, host: &impl Host) -> Result<Value, Failure> {
        let places = self.0.places.get(job.depth).ok_or(Failure::TooDeep)?;
        let _place = timeout(QUEUE, places.acquire()).await.ok().and_then(Result::ok).ok_or(Failure::Busy)?;
        let unavailable = |error: io::Error| Failure::Unavailable(error.to_string());
        let turn = self.0.turns.acquire().await.map_err(|_| Failure::Busy)?;
        let (worker, longest) = match self.idle() {
            Some(worker) => (worker, TURN),
            None => (Worker::start(self.0.launch).map_err(unavailable)?, FIRST_TURN),
        };
        // Dropped in the middle of a run, the worker ends: it would answer a question of the next one.
        let mut socket = UnixStream::from_std(worker.socket).map_err(unavailable)?;
        let run = async {
            send(&mut socket, kind, job).await?;
            let _ = timeout(longest, socket.readable()).await;
            drop(turn);
            talk(&mut socket, host).await
        };
        let ended = match timeout(job.limits.time + GRACE, run).await {
            Ok(Ok(Ended { result, is_last: true })) => return result,
            Ok(Ok(Ended { result, .. })) => result,
            Ok(Err(error)) => {
                tracing::warn!(%error, "a script engine ended in the middle of a script");
                return Err(Failure::Crashed);
            }
            Err(_) => return Err(Failure::Stopped(Limit::Time)),
        };
        if let Ok(socket) = socket.into_std() {
            let worker = Worker { socket, process: worker.process, since: Instant::now() };
            self.idle_workers(|idle| idle.push(worker));
        }
        ended
    }

    fn idle_workers<T>(&self, what: impl FnOnce(&mut Vec<Worker>) -> T) -> T {
        what(&mut self.0.idle.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Takes the worker that was used last, so that the others end after a while.
    fn idle(&self) -> Option<Worker> {
        let worker = self.idle_workers(Vec::pop);
        self.tidy();
        worker
    }

    /// Ends workers that have been idle for a while. Call this regularly.
    pub fn tidy(&self) {
        let old: Vec<Worker> =
            self.idle_workers(|idle| idle.extract_if(.., |worker| worker.since.elapsed() > IDLE).collect());
        drop(old);
    }
}

/// Host of scripts that do not run.
struct Nobody;

impl Host for Nobody {
    async fn ask(&self, name: &str, _: Value) -> Result<Value, String> {
        Err(format!("Scripts cannot use {name} here"))
    }

    fn log(&self, _: Level, _: &str) {}
}

/// End of a script.
struct Ended {
    result: Result<Value, Failure>,
    /// Whether the worker ends, too.
    is_last: bool,
}

/// Gives a script to a worker.
async fn send(socket: &mut UnixStream, kind: Kind, job: &Job<'_>) -> io::Result<()> {
    let input = job.input.to_string();
    let limits = serde_json::to_string(&job.limits)?;
    socket.write_all(&Message::encode(kind, &[job.context, &job.source, &input, &limits])?).await
}

/// Answers the questions of a script until it ends.
async fn talk(socket: &mut UnixStream, host: &impl Host) -> io::Result<Ended> {
    loop {
        let message = receive(socket).await?;
        let ended = |result| Ok(Ended { result, is_last: message.part(1) == wire::LAST });
        match message.kind {
            Kind::Ask => {
                let input = serde_json::from_str(message.part(1))?;
                let answer = match host.ask(message.part(0), input).await {
                    Ok(answer) => Message::encode(Kind::Answer, &[&answer.to_string()]),
                    Err(error) => Message::encode(Kind::Refusal, &[&error]),
                };
                socket.write_all(&answer?).await?;
            }
            Kind::Log => host.log(Level::parse(message.part(0)), message.part(1)),
            Kind::Done => return ended(Ok(serde_json::from_str(message.part(0))?)),
            Kind::Failed => return ended(Err(serde_json::from_str(message.part(0))?)),
            Kind::Run | Kind::Compile | Kind::Rego | Kind::Answer | Kind::Refusal => {
                return Err(io::Error::other("the worker sent no result"));
            }
        }
    }
}

async fn receive(socket: &mut UnixStream) -> io::Result<Message> {
    let mut head = [0; 4];
    socket.read_exact(&mut head).await?;
    let mut bytes = vec![0; Message::size(head)?];
    socket.read_exact(&mut bytes).await?;
    Message::decode(&bytes)
}

impl Level {
    /// Returns the name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
            Self::Info => "info",
            Self::Debug => "debug",
        }
    }

    fn parse(name: &str) -> Self {
        match name {
            "error" => Self::Error,
            "warn" => Self::Warning,
            "info" => Self::Info,
            _ => Self::Debug,
        }
    }
}
