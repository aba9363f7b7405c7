//! Login in a browser. The realm's journey runs there, with its second factors and identity providers.

use super::{
    device,
    loopback::{self, Start},
};
use crate::admin::{Session, contexts::Proof};
use std::error::Error;

/// Logs in with a loopback redirect, or with the device grant if the options or the client's settings call for it.
pub(super) fn log_in(session: &mut Session, options: &super::Login) -> Result<Proof, Box<dyn Error>> {
    let client = &options.client;
    let scope = options.scope();
    let realm = session.realm().to_owned();

    let mut loopback_problem = None;
    if !options.device {
        match loopback::start(session, options)? {
            Start::Accepted(pending) => return pending.finish(session, options),
            Start::Rejected(problem) => loopback_problem = Some(problem),
        }
    }

    let started = device::start(session, options)?;
    if started.is_ok() {
        return device::finish(session, options, &started);
    }

    let (problem, grant) = match loopback_problem {
        Some(problem) => (problem, "a loopback redirect or the device grant"),
        None => (started.message(), "the device grant"),
    };
    Err(format!(
        "no login in a browser can start: {problem}. An administrator of realm {realm} can declare the public client \
         `{client}` with {grant}, and the scope {scope}; or use --user"
    )
    .into())
}
