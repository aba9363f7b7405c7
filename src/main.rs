//! `quorate`: parses the command line and runs one command.

use clap::Parser;
use quorate::server::{
    cli::{self, Cli, Command},
    config::Config,
    operate, serve,
};
use quorate_base::exit::Exit;
use quorate_js::{self as javascript, worker};
use quorate_migrate::users::format_of_file;
use std::{
    panic::{self, AssertUnwindSafe, PanicHookInfo},
    process::ExitCode,
};

/// A million small records that come and go at different times: glibc's allocator keeps a third more for them.
#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// jemalloc looks through a thread's cache of free memory after every 64 KiB that the thread got: at every other request, which
/// is a twentieth of what requests cost. A megabyte is soon enough. A C string, found by its name.
#[cfg(feature = "jemalloc")]
#[allow(unsafe_code, reason = "jemalloc reads its options from a C symbol, and has no safe interface to set them")]
// SAFETY: no other strong symbol has this name; jemalloc's own definition is weak, so that a program can replace it. It
// expects a pointer to a string that ends with a zero byte, which this reference is.
#[unsafe(export_name = "_rjem_malloc_conf")]
pub static MALLOC_CONF: &[u8; 29] = b"tcache_gc_incr_bytes:1048576\0";

fn main() -> ExitCode {
    // Only a node starts this, with nothing else on the command line.
    if std::env::args().nth(1).as_deref() == Some(javascript::COMMAND) {
        return worker::run_process().map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS);
    }
    let command = Cli::parse().command;
    if matches!(command, Command::Serve(_)) {
        return run(command).into();
    }
    // `println!` panics when nobody reads any more, as behind `quorate cluster status | head -1`. That is no error.
    let report = panic::take_hook();
    panic::set_hook(Box::new(move |panic: &PanicHookInfo<'_>| {
        if !is_closed_pipe(panic.payload()) {
            report(panic);
        }
    }));
    match panic::catch_unwind(AssertUnwindSafe(|| run(command))) {
        Ok(exit) => exit.into(),
        Err(panic) if is_closed_pipe(&*panic) => Exit::Done.into(),
        Err(panic) => panic::resume_unwind(panic),
    }
}

/// Whether the standard library gave up printing because the reader has gone.
fn is_closed_pipe(panic: &(dyn std::any::Any + Send)) -> bool {
    let text = panic.downcast_ref::<String>();
    text.is_some_and(|text| text.starts_with("failed printing to std") && text.contains("Broken pipe"))
}

fn run(command: Command) -> Exit {
    match command {
        Command::Serve(args) => match Config::load(&args.sources()) {
            Ok(config) => serve(&config),
            Err(mistakes) => cli::config::report(&mistakes),
        },
        Command::Demo(args) => cli::demo::run(&args),
        Command::Cluster(command) => operate::run(&command),
        Command::Backups(command) => cli::backups::run(&command),
        Command::Config(command) => cli::config::run(&command),
        Command::Certs(command) => cli::certs::run(&command),
        Command::Doctor(doctor) => doctor.run(),
        Command::Keys(keys) => keys.run(),
        Command::ResetPassword(reset) => cli::reset_password::run(&reset),
        Command::Import(import) => quorate_migrate::import::run(&import),
        Command::Export(export) => quorate_commands::export::run(&export),
        Command::Plan(plan) => quorate_commands::plan::plan(&plan, format_of_file),
        Command::Apply(plan) => quorate_commands::plan::apply(&plan, format_of_file),
        Command::Drift(directory) => quorate_commands::plan::drift(&directory, format_of_file),
        Command::Validate(validate) => validate.run(|files| serve::temporary::run(|session| files.check(session))),
        Command::Schema => quorate_commands::validate::print_schema(),
        Command::Get(get) => get.run(),
        Command::Create(create) => create.run(),
        Command::Delete(delete) => delete.run(),
        Command::AccessRequest(request) => request.run(),
        Command::Api(api) => quorate_commands::api::run(&api),
        Command::Holds(holds) => holds.run(),
        Command::Login(login) => login.run(),
        Command::Logout(logout) => logout.run(),
        Command::Context(context) => context.run(),
        Command::Whoami(whoami) => whoami.run(),
        Command::Status(status) => status.run(),
        Command::Token(token) => token.run(),
        Command::Client(client) => client.run(),
        Command::User(user) => user.run(),
        Command::Mapping(mapping) => mapping.run(),
        Command::Esv(esv) => quorate_commands::esv::run(&esv),
        Command::Script(script) => cli::script::run(&script),
        Command::Completions(completions) => completions.run(),
        Command::Manual(manual) => manual.run(),
    }
}

fn serve(config: &Config) -> Exit {
    match serve::run(config) {
        Ok(()) => Exit::Done,
        Err(error) => {
            eprintln!("quorate: {error}");
            let mut cause = std::error::Error::source(&error);
            while let Some(error) = cause {
                eprintln!("  because {error}");
                cause = error.source();
            }
            Exit::Failed
        }
    }
}
