//! Processes that run scripts, as their node sees them: their start and end, and the messages of a run.

use crate::{
    Failure, Host, Level,
    wire::{self, Kind, Message},
    worker,
};
use bytes::{Buf, Bytes, BytesMut};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    env,
    io::{self, Write},
    os::{fd::OwnedFd, unix::net::UnixStream as Socket},
    path::PathBuf,
    process::{Child, Command, Stdio},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::{Duration, Instant},
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::UnixStream,
    task::spawn_blocking,
    time::timeout,
};

/// Argument of this program that makes it run scripts.
pub const COMMAND: &str = "script-worker";

/// Stack of a thread that runs scripts, bytes.
const THREAD_STACK: usize = 4 << 20;

/// Room for messages that is made before each read, bytes.
const READ: usize = 4 << 10;

/// Time after which an idle process ends.
const IDLE: Duration = Duration::from_secs(60);

/// Way to run scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Launch {
    /// In processes of their own.
    Process,
    /// On threads of this process: for tests, whose program has no such command.
    Thread,
}

/// Returns the path of this program. On Linux, it is the running program even if an upgrade has replaced its file.
fn this_program() -> io::Result<PathBuf> {
    if cfg!(target_os = "linux") { Ok("/proc/self/exe".into()) } else { env::current_exe() }
}

/// A worker that is doing nothing.
pub struct Worker {
    socket: Socket,
    process: Option<Running>,
    since: Instant,
}

/// A process, which ends with this value.
struct Running(Child, ProcessIds);

/// Ids of all running workers.
type ProcessIds = Arc<Mutex<BTreeSet<u32>>>;

impl Drop for Running {
    fn drop(&mut self) {
        self.1.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.0.id());
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Source of workers: started when they are needed, used again, ended when they are idle or break a limit.
pub struct Workers {
    launch: Launch,
    idle: Mutex<Vec<Worker>>,
    running: ProcessIds,
}

impl Workers {
    /// Starts no process yet.
    pub fn new(launch: Launch) -> Self {
        Self { launch, idle: Mutex::default(), running: ProcessIds::default() }
    }

    /// Returns the ids of all workers that are processes.
    pub fn process_ids(&self) -> Vec<u32> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner).iter().copied().collect()
    }

    /// Returns a worker with the first of two times if one is idle, else starts one and returns it with the second.
    pub fn take(&self, if_idle: Duration, if_new: Duration) -> io::Result<(Worker, Duration)> {
        match self.idle() {
            Some(worker) => Ok((worker, if_idle)),
            None => Ok((self.start()?, if_new)),
        }
    }

    fn start(&self) -> io::Result<Worker> {
        let (socket, theirs) = Socket::pair()?;
        let process = match self.launch {
            Launch::Thread => {
                let serve = move || {
                    if let Err(error) = worker::serve(theirs) {
                        tracing::debug!(%error, "a script engine ended");
                    }
                };
                thread::Builder::new().name("scripts".into()).stack_size(THREAD_STACK).spawn(serve)?;
                None
            }
            Launch::Process => {
                let mut command = Command::new(this_program()?);
                command.arg(COMMAND).env_clear().current_dir("/");
                command.stdin(Stdio::from(OwnedFd::from(theirs))).stdout(Stdio::null()).stderr(Stdio::null());
                let child = command.spawn()?;
                self.running.lock().unwrap_or_else(PoisonError::into_inner).insert(child.id());
                Some(Running(child, self.running.clone()))
            }
        };
        socket.set_nonblocking(true)?;
        Ok(Worker { socket, process, since: Instant::now() })
    }

    /// Takes the worker that was used last, so that the others end after a while.
    fn idle(&self) -> Option<Worker> {
        let worker = self.locked().pop();
        self.tidy();
        worker
    }

    /// Keeps a worker for the next script if it `is_ready`, or ends it.
    pub async fn take_back(&self, talk: Talk, is_ready: bool) {
        if !is_ready {
            // On another thread: a process of low priority may take long to end.
            drop(spawn_blocking(move || drop(talk)).await);
        } else if let Ok(socket) = talk.socket.into_std() {
            self.locked().push(Worker { socket, process: talk.process, since: Instant::now() });
        }
    }

    /// Ends workers that have been idle for a while.
    pub fn tidy(&self) {
        let old: Vec<Worker> = self.locked().extract_if(.., |worker| worker.since.elapsed() > IDLE).collect();
        drop(old);
    }

    fn locked(&self) -> MutexGuard<'_, Vec<Worker>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A worker that runs a script. Whoever stops waiting for it leaves it in a state from which another can go on. Dropped,
/// the worker ends: it would answer a question of the next script.
pub struct Talk {
    socket: UnixStream,
    process: Option<Running>,
    unsent: Bytes,
    unread: BytesMut,
}

/// End of a script.
pub struct Ended {
    /// Its result.
    pub result: Result<Value, Failure>,
    /// Whether the worker ends, too.
    pub is_last: bool,
}

impl Talk {
    /// Gives scripts to a worker.
    pub fn begin(worker: Worker, messages: Vec<u8>) -> io::Result<Self> {
        let mut unsent = Bytes::from(messages);
        // At once: the runtime would first ask the system whether the socket has room. Errors recur with the rest.
        unsent.advance((&worker.socket).write(&unsent).unwrap_or_default());
        let socket = UnixStream::from_std(worker.socket)?;
        Ok(Self { socket, process: worker.process, unsent, unread: BytesMut::new() })
    }

    /// Waits until the script says something, at most for `patience`.
    pub async fn first_word(&mut self, patience: Duration) -> io::Result<()> {
        self.socket.write_all_buf(&mut self.unsent).await?;
        timeout(patience, self.socket.readable()).await.unwrap_or(Ok(()))
    }

    /// Answers the questions of the script until it ends.
    pub async fn until_end(&mut self, host: &impl Host) -> io::Result<Ended> {
        loop {
            self.socket.write_all_buf(&mut self.unsent).await?;
            let message = self.receive().await?;
            let ended = |result| Ok(Ended { result, is_last: message.part(1) == wire::LAST });
            match message.kind {
                Kind::Ask => {
                    // This stays the answer if the caller stops waiting.
                    self.unsent = Message::encode(Kind::Error, &["The request has ended"])?.into();
                    let answer = match host.ask(message.part(0), serde_json::from_str(message.part(1))?).await {
                        Ok(answer) => Message::encode(Kind::Answer, &[&serde_json::to_string(&answer)?]),
                        Err(error) => Message::encode(Kind::Error, &[&error]),
                    };
                    self.unsent = answer?.into();
                }
                Kind::Log => host.log(Level::parse(message.part(0)), message.part(1)),
                Kind::Done => return ended(Ok(serde_json::from_str(message.part(0))?)),
                Kind::Failed => return ended(Err(serde_json::from_str(message.part(0))?)),
                Kind::Run | Kind::Attempt | Kind::Compile | Kind::Rego | Kind::Answer | Kind::Error => {
                    return Err(io::Error::other("the worker sent no result"));
                }
            }
        }
    }

    async fn receive(&mut self) -> io::Result<Message> {
        loop {
            if let Some((head, rest)) = self.unread.split_first_chunk()
                && let Some(whole) = rest.get(..Message::size(*head)?)
            {
                let (message, length) = (Message::decode(whole), head.len() + whole.len());
                self.unread.advance(length);
                return message;
            }
            self.unread.reserve(READ);
            if self.socket.read_buf(&mut self.unread).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }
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
