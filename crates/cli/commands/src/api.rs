//! `quorate api`: commands that help to write the file of an API, that inspect declared APIs, and that withdraw access.
//!
//! Each prints its result on standard output, and what the reader has to check on standard error.

mod client_access;
mod file_text;
mod inspect;
pub(crate) mod openapi;
mod propose;
mod usage;
mod withdraw;

use crate::{admin::Access, in_realm::InRealm, transfer::report::printable};
use clap::Subcommand;
pub use client_access::ClientAccess;
pub use inspect::{Explain, Named};
pub use openapi::{FromOpenApi, Settings, WEAKER_THAN_DOCUMENT, declaration_from_openapi};
pub use propose::Propose;
use quorate_base::exit::Exit;
pub use withdraw::Withdraw;

/// `quorate api`
#[derive(Clone, Debug, Subcommand)]
pub enum ApiCommand {
    /// List the APIs that you own or may read
    List(InRealm),
    /// List all APIs of the realm with their teams and scopes
    Catalog(InRealm),
    /// Show the rules of all APIs that name your clients, and what these clients were denied
    Access(ClientAccess),
    /// Show an API with its scopes, access rules and routes
    Show(Named),
    /// Say which scopes a client gets, or whether a request passes the gateway, and why
    #[command(after_long_help = "Exit status: 0 allowed, 3 denied, 1 failed, 2 wrong usage.")]
    Explain(Explain),
    /// Show who got tokens for an API, who called it, and who was denied
    Usage(Named),
    /// Show the hosts and paths of requests that gateways checked, and that belong to no API
    Unmatched(InRealm),
    /// Write the file of an API from its OpenAPI document, or update its routes
    ///
    /// Reads OpenAPI 3.0, 3.1 or Swagger 2, in JSON or YAML, and writes scopes, hosts, base path and a route for each
    /// operation. What routes cannot express is denied or requires more, and is reported on standard error. No reference to
    /// another file or URL is followed.
    ///
    /// With --update, the routes of an existing file follow the document, and the difference is printed. Its rules, tests,
    /// comments and `deny` routes stay, and so does what it adds to a route, such as `when` or `mfa`.
    #[command(
        after_long_help = "Exit status: 0 written or up to date, 3 --check has found a difference, 1 failed (with --strict: or something is reported), 2 wrong usage."
    )]
    FromOpenapi(FromOpenApi),
    /// Propose access rules for the callers that an API has denied, as a diff of its file
    ///
    /// Uses the denials that the cluster has recorded, also those of `enforcement: report`. It changes nothing: review the
    /// diff, and apply it with `patch -p0`.
    #[command(after_long_help = "Exit status: 0 no rule is proposed, 3 some are, 1 failed, 2 wrong usage.")]
    Propose(Propose),
    /// Remove access rules at once, also while the files cannot be applied
    Withdraw(Withdraw),
}

/// Runs `quorate api`.
pub fn run(command: &ApiCommand) -> Exit {
    let result = match command {
        ApiCommand::List(options) => Ok(options.run(Access::Read, inspect::list)),
        ApiCommand::Catalog(options) => Ok(options.run(Access::Read, inspect::catalog)),
        ApiCommand::Access(access) => Ok(access.options.run(Access::Read, |realm| client_access::show(realm, access))),
        ApiCommand::Show(api) => Ok(api.options.run(Access::Read, |realm| inspect::show(realm, api))),
        ApiCommand::Explain(explain) => {
            Ok(explain.api.options.run(Access::Read, |realm| inspect::explain(realm, explain)))
        }
        ApiCommand::Usage(api) => Ok(api.options.run(Access::Read, |realm| usage::of_api(realm, api))),
        ApiCommand::Unmatched(options) => Ok(options.run(Access::Read, usage::unmatched)),
        ApiCommand::FromOpenapi(options) => openapi::run(options),
        ApiCommand::Propose(options) => propose::run(options),
        ApiCommand::Withdraw(rules) => Ok(rules.api.options.run(Access::Write, |realm| withdraw::run(realm, rules))),
    };
    result.unwrap_or_else(|error| {
        eprintln!("quorate: {}", printable(&error));
        Exit::Failed
    })
}
