//! Process that runs scripts, one after the other. It ends when its node closes the connection.
//!
//! | step                                                                  | where           |
//! |-----------------------------------------------------------------------|-----------------|
//! | give up files, sockets, privileges                                    | [`run_process`] |
//! | load the library once, and freeze it                                  | `modules`       |
//! | run each script in a fresh context                                    | `library`       |
//! | lower a script's priority if it takes long, and stop it at its limits | `watch`         |

mod crypto;
mod library;
mod modules;
pub mod rego;
#[cfg(target_os = "linux")]
mod seccomp;
mod watch;

use crate::{
    Failure, Limit, Limits,
    wire::{self, Kind},
};
use library::{Library, Script};
use rustix::process::{Resource, Rlimit, setrlimit};
use std::{
    io, mem,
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
    // The worker never starts a program, so this is only a second line of defense.
    #[cfg(target_os = "linux")]
    rustix::thread::set_no_new_privs(true)?;
    // Emulators and some sandboxes have no seccomp. The other limits still apply, and the node reports it: see
    // `missing_filter`.
    #[cfg(target_os = "linux")]
    drop(seccomp::restrict());
    run(&Rc::new(Watch::new(socket, true)))
}

/// Returns why workers would run without their system call filter on Linux. It tries the filter on a thread of its own.
pub fn missing_filter() -> Option<String> {
    #[cfg(target_os = "linux")]
    return std::thread::spawn(|| seccomp::restrict().err().map(|error| error.to_string()))
        .join()
        .unwrap_or_else(|_| Some("the attempt to install it has failed".to_owned()));
    #[cfg(not(target_os = "linux"))]
    None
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
        let script = Script { context, source, input, setting };
        watch.begin(limits);
        let ended = match message.kind {
            Kind::Run => library.variables(source).and_then(|variables| library.run(script, &variables)),
            Kind::Attempt => library.variables(source).and_then(|variables| {
                watch.keep_short();
                let ended = library.run(script, &variables);
                // The script may have caught the error of its question.
                watch.reached().map_or(ended, |limit| Err(Failure::Stopped(limit)))
            }),
            Kind::Compile => library.compile(source),
            Kind::Rego => watch.with_memory_limit(|| programs.run(source, input, limits.processor))?,
            _ => return Err(io::Error::other("the node sent no script")),
        };
        // After a failed allocation, the state of the engine cannot be trusted.
        let is_last = watch.end() || ended == Err(Failure::Stopped(Limit::Memory)) || !library.clean_up();
        let last = if is_last { wire::LAST } else { "" };
        let sent = match &ended {
            Ok(result) => watch.send(Kind::Done, &[result, last]),
            Err(failure) => watch.send(Kind::Failed, &[&serde_json::to_string(failure)?, last]),
        };
        if is_last {
            // QuickJS aborts the process if it is freed with leaked objects.
            mem::forget(library);
            return sent.and_then(|()| watch.flush());
        }
        sent?;
        library.prepare()?;
    }
}
