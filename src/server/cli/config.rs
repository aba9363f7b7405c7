//! `quorate config validate | print`.

use super::{ConfigCommand, Exit};
use crate::server::config::{Config, Invalid, tls::outdated};

/// Checks or prints the configuration that `serve` with the same flags would run with.
pub fn run(command: &ConfigCommand) -> Exit {
    let outcome = match command {
        ConfigCommand::Validate(serve) => Config::load(&serve.sources()).and_then(|config| match outdated(&config) {
            outdated if outdated.is_empty() => Ok("configuration is valid\n".to_owned()),
            outdated => Err(outdated),
        }),
        ConfigCommand::Print(serve) => Config::print(&serve.sources()),
    };
    match outcome {
        Ok(text) => {
            print!("{text}");
            Exit::Done
        }
        Err(mistakes) => report(&mistakes),
    }
}

/// Prints all mistakes to standard error, one per line.
pub fn report(mistakes: &[Invalid]) -> Exit {
    let plural = if mistakes.len() == 1 { "" } else { "s" };
    eprintln!("{} error{plural} in the configuration:", mistakes.len());
    for mistake in mistakes {
        eprintln!("  {mistake}");
    }
    Exit::Misused
}
