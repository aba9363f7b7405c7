//! `quorate demo`: starts three real nodes on this machine and runs the main use case.
//!
//! | topic                                   | where   |
//! |-----------------------------------------|---------|
//! | child processes, their ports and files  | `nodes` |
//! | HTTP requests, checks and output        | `talk`  |
//! | steps and expected results              | `story` |
//! | an application to sign in to            | `shop`  |
//!
//! The child processes run this executable, so the demo shows the behaviour of `quorate serve`. They end together with
//! the demo, also on Ctrl-C, SIGTERM, SIGHUP and panic, and their data are removed.

mod client;
mod nodes;
mod shop;
mod story;
mod talk;

use std::cell::Cell;
use std::io;
use std::time::{Duration, Instant};

use tokio::signal::unix::{SignalKind, signal};

use self::nodes::Nodes;
use self::talk::Talk;
use super::{Demo, Exit};
use quorate_outbound::web_client::NoResponse;

/// Maximum time for a node to become ready.
const READY_WITHIN: Duration = Duration::from_secs(60);

/// Error that stops the demo.
#[derive(Debug, thiserror::Error)]
enum Broken {
    #[error("{what}")]
    System {
        what: String,
        #[source]
        cause: io::Error,
    },
    #[error("{request}")]
    Request {
        request: String,
        #[source]
        cause: NoResponse,
    },
    #[error("{0}")]
    Step(String),
}

impl Broken {
    fn system(what: impl Into<String>) -> impl FnOnce(io::Error) -> Self {
        let what = what.into();
        move |cause| Self::System { what, cause }
    }
}

/// Runs the demo until it is complete (`--exit`) or stopped.
pub fn run(args: &Demo) -> Exit {
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            eprintln!("no runtime: {error}");
            return Exit::Failed;
        }
    };
    match runtime.block_on(until_stopped(args)) {
        Ok(true) => Exit::Done,
        Ok(false) => Exit::Failed,
        Err(broken) => {
            eprintln!("quorate demo: {}", with_causes(&broken));
            Exit::Failed
        }
    }
}

fn with_causes(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text.push_str(&format!(": {error}"));
        cause = error.source();
    }
    text
}

/// Returns `Ok(true)` if every step succeeded.
async fn until_stopped(args: &Demo) -> Result<bool, Broken> {
    let no_signals = || Broken::system("signals");
    let mut interrupt = signal(SignalKind::interrupt()).map_err(no_signals())?;
    let mut terminate = signal(SignalKind::terminate()).map_err(no_signals())?;
    let mut hangup = signal(SignalKind::hangup()).map_err(no_signals())?;
    let walked = Cell::new(false);
    tokio::select! {
        outcome = show(args, &walked) => outcome,
        _ = interrupt.recv() => Ok(walked.get()),
        _ = terminate.recv() => Ok(walked.get()),
        _ = hangup.recv() => Ok(walked.get()),
    }
}

/// Runs all steps, and sets `walked` if all of them succeeded. A demo that is stopped earlier has failed.
async fn show(args: &Demo, walked: &Cell<bool>) -> Result<bool, Broken> {
    let began = Instant::now();
    let mut talk = Talk::new(args.verbose);
    let mut nodes = Nodes::prepare(args.port_base)?;

    talk.heading("Three nodes on this machine");
    for id in 1..=3 {
        nodes.start(id)?;
    }
    let outcome = walk(&mut talk, &mut nodes, args.scripts).await;
    if let Err(broken) = &outcome {
        talk.check(&with_causes(broken), false);
    }
    let held = talk.all_held();
    walked.set(held);
    talk.summary(began.elapsed());
    if !held {
        for (id, tail) in nodes.log_tails() {
            talk.say(&format!("Last log lines of node {id}:\n{tail}"));
        }
    }
    // After an aborted demo, there is no reason to keep the nodes running.
    if args.exit || outcome.is_err() {
        return Ok(held);
    }

    let file = nodes.dir().join("demo.env");
    quorate_base::secret::write_private(&file, &talk.exports()).map_err(Broken::system(file.display().to_string()))?;
    talk.heading("Still up");
    for node in nodes.all() {
        talk.note(&format!("node {}  http://{}/am  log {}", node.id, node.http, node.log.display()));
    }
    let (url, password) = story::open_shop(&mut talk, &nodes).await?;
    talk.note(&format!("to repeat the requests above:  set -a; . {}", file.display()));
    talk.say_unmasked(&format!("\nTry an example application at {url}"));
    talk.say_unmasked(&format!("Sign in as {} with the password {password}", story::USER));
    talk.say("Ctrl-C stops the nodes and removes their data.");
    std::future::pending().await
}

async fn walk(talk: &mut Talk, nodes: &mut Nodes, scripts: bool) -> Result<(), Broken> {
    for id in 1..=3 {
        let took = nodes.ready(talk, id, READY_WITHIN).await?;
        talk.check(
            &format!("node {id} is ready on http://{}/am after {} ms", nodes.node(id)?.http, took.as_millis()),
            true,
        );
    }
    let ports: Vec<String> = nodes.all().iter().map(|node| node.http.port().to_string()).collect();
    talk.step(&format!("Three nodes run on 127.0.0.1, ports {}", ports.join(", ")));
    story::tell(talk, nodes, scripts).await
}
