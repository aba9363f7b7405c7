//! The claim `may_act` (RFC 8693 §4.4): a script says who may act for the subject of a token when it is issued.

use super::{input, run, script_error};
use crate::{
    exchange::{may_act::is_valid, may_act_policy},
    request::Request,
};
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{client::Client, plugins::Plugin},
    token_subject::TokenSubject,
};
use serde_json::Value;

/// Contexts of scripts for this purpose.
pub const CONTEXTS: [&str; 2] = ["OAUTH2_MAY_ACT", "OAUTH2_MAY_ACT_NEXT_GEN"];

/// Returns the claim for a token that is about to be issued; `None` if nobody may act for its subject. Without a script,
/// the client's policy set or else its settings name those who may. `token` makes the description of the token
/// for the script.
///
/// # Errors
/// `server_error` if the script fails.
pub async fn decide(
    request: &Request<'_>,
    client: (&str, &Client),
    subject: TokenSubject<'_>,
    plugin: &Plugin,
    token: impl FnOnce() -> Value,
) -> Result<Option<Value>> {
    let Some(id) = request.script_of(plugin) else {
        return match &client.1.exchange.may_act_policy_set {
            Some(set) => Box::pin(may_act_policy::decide(request, set, client.0, subject)).await,
            None => Ok(client.1.may_act.clone()),
        };
    };
    let mut input = input(request, client.0, subject.user());
    input.insert("token".into(), token());
    let failed = || Error::new(Code::ServerError, "Error running may_act script");
    let result = run(request, client, &CONTEXTS, id, input).await.map_err(|error| script_error(&error, failed()))?;
    if let Some(ignored) = result["ignored"].as_array().filter(|names| !names.is_empty()) {
        tracing::warn!(
            target: "scripts", script = id, realm = %request.realm, ?ignored,
            "ignoring protected fields set by a script"
        );
    }
    let may_act = result.get("mayAct").filter(|value| !value.is_null());
    let valid = may_act.filter(|value| is_valid(value));
    if may_act.is_some() && valid.is_none() {
        tracing::error!(
            target: "scripts", script = id, realm = %request.realm,
            "may_act names no client; omitting the claim"
        );
    }
    Ok(valid.cloned())
}
