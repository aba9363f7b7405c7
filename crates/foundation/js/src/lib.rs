//! JavaScript engine for server-side scripts of AM. It knows nothing of tokens, realms or HTTP: a script gets `input`,
//! may ask its [`Host`] questions, and returns a result, all as JSON.
//!
//! ```text
//! Engine::run ── pool: a free process, or a new one ── socket ── worker: QuickJS ── library/run.js: globals of the script
//!      ▲                                                  │
//!      └──────────────── Host: HTTP, variables … ◄────────┘
//! ```
//!
//! Scripts that ask nothing and end at once go to a process several at a time: see `batches`.
//!
//! | a script that …                          | ends by                                                              |
//! |------------------------------------------|----------------------------------------------------------------------|
//! | computes or waits for too long           | the interrupt handler of the worker; then the pool kills the process |
//! | needs too much memory or stack           | an error of the engine                                               |
//! | crashes the engine                       | its process; the request fails, the node goes on                     |
//! | changes built-in objects or sets globals | nothing: each run has a fresh context, and the library is frozen     |
//! | wants files, sockets, the environment    | nothing: its process has none of them and may open none              |
//!
//! QuickJS is written in C, so it runs in processes of its own (`quorate script-worker`). They hold no key, no secret
//! and no connection but the one to their node. Policies in [Rego](worker::rego) run there, too.

mod batches;
mod pool;
mod process;
mod wire;
pub mod worker;

#[cfg(test)]
mod tests;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{future::Future, sync::Arc, time::Duration};

pub use pool::{Engine, MAX_WORKERS};
pub use process::{COMMAND, Launch};

/// Levels of scripts that run inside each other, when a script calls this server and that runs a script again.
pub const MAX_DEPTH: usize = 3;

/// Limits of one run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Time from start to end, with all waiting.
    pub time: Duration,
    /// Processor time.
    pub processor: Duration,
    /// Memory of the script, bytes.
    pub memory: usize,
    /// Questions to the host.
    pub questions: usize,
    /// Log lines.
    pub lines: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            time: Duration::from_secs(10),
            processor: Duration::from_secs(1),
            memory: 32 << 20,
            questions: 100,
            lines: 100,
        }
    }
}

/// Script to run.
#[derive(Clone, Debug)]
pub struct Job<'j> {
    /// Name in `library/contexts.js`: how the bindings are made and the result is found.
    pub context: &'j str,
    /// Source text.
    pub source: Arc<str>,
    /// Data for the bindings.
    pub input: Value,
    /// Further fields of the input, from the configuration. They take precedence over those of `input`.
    pub setting: Value,
    /// Limits.
    pub limits: Limits,
    /// Number of scripts that wait for this one.
    pub depth: usize,
}

/// Severity of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// `logger.error`
    Error,
    /// `logger.warning`, `logger.warn`
    Warning,
    /// `logger.message`, `logger.info`
    Info,
    /// `logger.debug`, `logger.trace`
    Debug,
}

/// Access of a script to the server, outside of its process.
pub trait Host {
    /// Answers a question, for example for the response to an HTTP request. The error becomes an exception in the script.
    fn ask(&self, name: &str, input: Value) -> impl Future<Output = Result<Value, String>>;

    /// Takes a log line.
    fn log(&self, level: Level, text: &str);
}

/// Reason why a script has no result.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Failure {
    /// The source does not compile, or the script threw something.
    #[error("{error}")]
    Threw {
        /// The exception.
        error: Thrown,
    },
    /// A limit was reached.
    #[error("the script was stopped: {0}")]
    Stopped(Limit),
    /// The process of the engine ended.
    #[error("the script crashed its engine")]
    Crashed,
    /// Too many scripts run.
    #[error("too many scripts run at the same time")]
    Busy,
    /// Too many scripts run inside each other.
    #[error("more than {MAX_DEPTH} scripts run inside each other")]
    TooDeep,
    /// The operating system started no process.
    #[error("no process for scripts can be started: {0}")]
    Unavailable(String),
}

/// Limit of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum Limit {
    /// [`Limits::time`]
    #[error("it took too long")]
    Time,
    /// [`Limits::processor`]
    #[error("it computed for too long")]
    Processor,
    /// [`Limits::memory`]
    #[error("it needed too much memory")]
    Memory,
}

/// Exception of a script.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Thrown {
    /// Name of the error, for example `TypeError`, or of the Java class.
    pub class: String,
    /// Message.
    pub message: String,
    /// Line in the script, from 1; 0 if unknown.
    pub line: u32,
    /// Column, from 1; 0 if unknown.
    pub column: u32,
}

impl std::fmt::Display for Thrown {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.class, self.message)?;
        match self.line {
            0 => Ok(()),
            line => write!(f, " (line {line}, column {})", self.column),
        }
    }
}
