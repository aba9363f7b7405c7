//! Process that runs scripts, one after the other. It ends when its node closes the connection.
//!
//! | step                                                                       | where           |
//! |----------------------------------------------------------------------------|-----------------|
//! | give up files, sockets, privileges                                         | [`run_process`] |
//! | load the library once, and freeze it; compile each script once             | `library`       |
//! | lower a script's priority if it takes long, and stop it at its limits      | `watch`         |
//! | after each script, set all memory of the engine back to what it was before | `heap`          |

mod crypto;
mod heap;
mod library;
pub mod rego;
mod watch;

use crate::{
    Failure, Limits,
    wire::{self, Kind},
};
use library::{Library, Script};
use rustix::process::{Resource, Rlimit, setrlimit};
use std::{
    io,
    os::{fd::AsFd, unix::net::UnixStream},
    rc::Rc,
};
use watch::Watch;

/// Runs the process that [`Launch::Process`](crate::Launch::Process) starts: its standard input is the connection.
///
/// # Errors
/// If the connection breaks in the middle of a message.
pub fn run_process() -> io::Result<()> {
    let socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    // Nothing here needs another file, socket or process, whatever a script makes of the engine.
    for resource in [Resource::Nofile, Resource::Nproc, Resource::Core, Resource::Fsize] {
        setrlimit(resource, Rlimit { current: Some(0), maximum: Some(0) })?;
    }
    rustix::thread::set_no_new_privs(true)?;
    run(&Rc::new(Watch::new(socket, true)))
}

/// Runs scripts until the node closes the connection.
///
/// # Errors
/// If the connection breaks in the middle of a message, or the engine does not start.
pub fn serve(socket: UnixStream) -> io::Result<()> {
    run(&Rc::new(Watch::new(socket, false)))
}

fn run(watch: &Rc<Watch>) -> io::Result<()> {
    let mut programs = rego::RegoPrograms::default();
    let mut library = Library::load(watch)?;
    loop {
        let message = match watch.receive() {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return Ok(()),
            message => message?,
        };
        let [context, source, input, limits, setting] = std::array::from_fn(|index| message.part(index));
        let limits: Limits = serde_json::from_str(limits)?;
        let script = Script { context, setting, source };
        library.allow(limits.memory);
        watch.begin(limits);
        let ended = match message.kind {
            Kind::Run => library.prepared(script)?.and_then(|prepared| library.run(prepared, input)),
            Kind::Attempt => library.prepared(script)?.and_then(|prepared| {
                watch.keep_short();
                let ended = library.run(prepared, input);
                // The script may have caught the error of its question.
                watch.reached().map_or(ended, |limit| Err(Failure::Stopped(limit)))
            }),
            Kind::Compile => library.compile(source),
            Kind::Rego => watch.with_memory_limit(|| programs.run(source, input, limits.processor))?,
            _ => return Err(io::Error::other("the node sent no script")),
        };
        let is_last = watch.end();
        let last = if is_last { wire::LAST } else { "" };
        let sent = match &ended {
            Ok(result) => watch.send(Kind::Done, &[result, last]),
            Err(failure) => watch.send(Kind::Failed, &[&serde_json::to_string(failure)?, last]),
        };
        // Also before the end: after a failed allocation, the engine may be in no state to be freed.
        library.rewind()?;
        if is_last || sent.is_err() {
            return sent.and_then(|()| watch.flush());
        }
    }
}
