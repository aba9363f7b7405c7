//! Record of an exchange: for whom, who acts, by which policy, and why it was refused. Clients get the same error for
//! every reason; audit events, the log and `explainExchange` have the reason.

use super::presented::Presented;
use crate::{client_auth, request::Request};
use quorate_app::audit::{authentication::FailureReason, context};
use quorate_decisions::trail::PolicyTrail;
use quorate_tokens::error::Error;
use serde_json::{Value, json};
use std::cell::OnceCell;

/// Facts about an exchange, collected while it is decided.
#[derive(Debug, Default)]
pub struct ExchangeRecord {
    /// Policies that have applied. The claim `may_act` counts as one.
    pub trail: PolicyTrail,
    /// Names of subject and actor.
    parties: OnceCell<(String, Option<String>)>,
    cause: OnceCell<&'static str>,
    /// Message of a policy back end.
    detail: OnceCell<String>,
}

impl ExchangeRecord {
    /// Creates the record of an exchange that is only explained.
    pub fn dry_run() -> Self {
        Self { trail: PolicyTrail::dry_run(), ..Self::default() }
    }

    /// Notes whose tokens the client has presented.
    pub fn parties(&self, subject: &Presented, actor: Option<&Presented>) {
        self.parties.get_or_init(|| (subject.sub.clone(), actor.map(|actor| actor.sub.clone())));
    }

    /// Notes the reason for a refusal, and returns the error for the client.
    pub fn reject(&self, cause: &'static str) -> Error {
        self.cause.get_or_init(|| cause);
        Error::invalid_request("Invalid token exchange.")
    }

    /// Notes the message of a policy back end.
    pub fn detail(&self, message: String) {
        self.detail.get_or_init(|| message);
    }

    fn reason(&self, error: &Error) -> String {
        let noted = self.detail.get().map(String::as_str).or(self.cause.get().copied());
        noted.unwrap_or(error.description()).to_owned()
    }

    /// Writes the record of an exchange by `client`, which got a token or an `error`.
    pub fn write(self, request: &Request<'_>, client: &str, error: Option<&Error>) {
        // Before the barrier, a refusal is not final.
        if let Some(cause) = self.cause.get().filter(|_| request.reads.are_confirmed()) {
            client_auth::report(request.app, &request.realm, request.http, client, (FailureReason::LoginFailed, cause));
        }
        context::decision(|| {
            let reason = error.map(|error| self.reason(error));
            let policies = Some(self.trail.names().join(", ")).filter(|names| !names.is_empty());
            let (subject, actor) = self.parties.into_inner().unzip();
            [("subject", subject), ("actor", actor.flatten()), ("policies", policies), ("reason", reason)]
        });
    }

    /// Returns the explanation of an exchange that would succeed, or end with `error`.
    pub fn explanation(self, error: Option<&Error>) -> Value {
        let reason = error.map(|error| self.reason(error));
        let (subject, actor) = self.parties.into_inner().unzip();
        json!({
            "allowed": error.is_none(),
            "error": error.map(|error| error.code().name()),
            "reason": reason,
            "subject": subject,
            "actor": actor,
            "policies": self.trail.names(),
            "decisions": self.trail.into_explanations(),
        })
    }
}
