//! Neither an owner nor a file can restore a client secret that an administrator has replaced (ADR 73).

use quorate_app::{
    identity::agent_secret::has_type,
    state::{
        holds::{self, FORMER_SECRET_LIFETIME, Holds, OF_CLIENTS, REPLACED_VERIFIERS},
        privileges::{Endpoint, Right},
    },
};
use quorate_crest::{Call, Error, files, reused_names, warnings};
use quorate_crypto::passwords::Queue;
use quorate_raft::{DurationMs, FormatLevel};
use quorate_tokens::settings::client_secret::{self, Secrets};
use serde_json::Value;

/// Maximum number of replaced secrets that a client remembers. Each costs a slow hash when an owner sets a new one.
const MAX_REPLACED: usize = 10;

fn may_modify_all_clients(call: &Call<'_>) -> bool {
    call.may(Endpoint::Agents, Right::Modify)
}

/// Whether an administrator writes a client that has holds.
fn overrules_owner(call: &Call<'_>, client: &Value) -> bool {
    may_modify_all_clients(call)
        && !files::is_complete(call)
        && holds::are_recorded(client)
        && call.app.format_level() >= FormatLevel::L6
}

/// Whether an administrator edits a client with a type by hand. Its file may be a team's even if it has no owners.
fn overrules_file(call: &Call<'_>, client: &Value) -> bool {
    may_modify_all_clients(call) && !files::is_complete(call) && !reused_names::is_of_file(call) && has_type(client)
}

/// Returns the time for which a secret stays valid that an update to `next` replaces.
pub(super) fn overlap(call: &Call<'_>, next: &Value) -> DurationMs {
    if overrules_owner(call, next) && Holds::of(OF_CLIENTS, next, call.app.format_level()).is_overlap_of_owner() {
        let text = "the former secret has ended at once, because an owner may have set formerSecretLifetime: \
                    use secret?_action=rotate for an overlap";
        warnings::warn(call.request, text.to_owned());
        return DurationMs::from_secs(0);
    }
    client_secret::lifetime_of_former(next)
}

/// Checks the overlap of an owner's or a file's rotation against a hold of `formerSecretLifetime`.
pub(super) fn check_overlap(call: &Call<'_>, client: &Value, seconds: u64) -> Result<(), Error> {
    if may_modify_all_clients(call) && !files::is_complete(call) {
        return Ok(());
    }

    let holds = Holds::of(OF_CLIENTS, client, call.app.format_level());
    let checked = holds.check(&FORMER_SECRET_LIFETIME, &seconds.to_string());
    checked.map_err(|loosened| {
        Error::new(403, format!("{loosened} It also limits keepFormerSeconds, and a second secret."))
    })
}

/// Checks that the new secret of an owner or a file is none that an administrator has replaced.
pub(super) async fn check_new(call: &Call<'_>, client: &Value, secret: &str) -> Result<(), Error> {
    let is_read_only_plan = call.app.isolation().is_some();
    if is_read_only_plan || (may_modify_all_clients(call) && !reused_names::is_of_file(call)) {
        return Ok(());
    }

    for verifier in holds::replaced_verifiers(client) {
        if fits(call, verifier, secret).await? {
            let message = "Not allowed userpassword: an administrator has replaced this secret; choose a new one.";
            return Err(Error::new(403, message).at("userpassword"));
        }
    }
    Ok(())
}

/// Whether `verifier` is the hash of `secret`, also in a trial of files.
pub(super) async fn fits(call: &Call<'_>, verifier: &str, secret: &str) -> Result<bool, Error> {
    let passwords = call.app.passwords();

    Ok(passwords.is_unchanged(Some(verifier), secret).await?
        || passwords.verify_in(Queue::Administrators, Some(verifier), secret).await?)
}

/// Gives `next` the replaced secrets of `former`, and those that an administrator replaces or ends with this write.
pub(super) fn record(call: &Call<'_>, former: &Value, next: &mut Value) {
    let mut verifiers: Vec<String> = holds::replaced_verifiers(former).map(str::to_owned).collect();

    if overrules_owner(call, next) || overrules_file(call, next) {
        let before = Secrets::compile(former);
        let after = Secrets::compile(next);
        let now = call.app.views().now();

        let ended = before.former.filter(|it| now < it.until && after.former.as_ref() != Some(it));
        let replaced = before.current.filter(|it| after.current.as_ref().is_none_or(|new| new.verifier != it.verifier));
        for secret in ended.map(|it| it.secret).into_iter().chain(replaced) {
            verifiers.retain(|known| **known != *secret.verifier);
            verifiers.push(secret.verifier.to_string());
        }
    }

    let latest = verifiers.split_off(verifiers.len().saturating_sub(MAX_REPLACED));
    if !latest.is_empty() {
        next[REPLACED_VERIFIERS] = latest.into();
    }
}
