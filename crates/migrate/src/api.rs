//! `quorate api`: commands that help to write the file of an API.
//!
//! Each prints its result on standard output, and what the reader has to check on standard error.

mod file_text;
mod openapi;
mod propose;

use crate::transfer::report::printable;
use clap::Subcommand;
pub use openapi::FromOpenApi;
pub use propose::Propose;
use quorate_base::exit::Exit;

/// `quorate api`
#[derive(Clone, Debug, Subcommand)]
pub enum ApiCommand {
    /// Write the file of an API from its OpenAPI document
    ///
    /// Reads OpenAPI 3.0, 3.1 or Swagger 2, in JSON or YAML, and writes scopes, hosts, base path and a route for each
    /// operation. What routes cannot express is reported on standard error. No reference to another file or URL is followed.
    #[command(
        after_long_help = "Exit status: 0 written, 1 failed (with --strict: or something is reported), 2 wrong usage."
    )]
    FromOpenapi(FromOpenApi),
    /// Propose access rules for the callers that an API has denied, as a diff of its file
    ///
    /// Uses the denials that the cluster has recorded, also those of `enforcement: report`. It changes nothing: review the
    /// diff, and apply it with `patch -p0`.
    #[command(after_long_help = "Exit status: 0 no rule is proposed, 3 some are, 1 failed, 2 wrong usage.")]
    Propose(Propose),
}

/// Runs `quorate api`.
pub fn run(command: &ApiCommand) -> Exit {
    let result = match command {
        ApiCommand::FromOpenapi(options) => openapi::run(options),
        ApiCommand::Propose(options) => propose::run(options),
    };
    result.unwrap_or_else(|error| {
        eprintln!("quorate: {}", printable(&error));
        Exit::Failed
    })
}
