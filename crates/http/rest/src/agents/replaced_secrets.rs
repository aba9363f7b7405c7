//! Neither an owner nor a file can restore a client secret that an administrator has replaced (ADR 73).
//!
//! A client remembers the secrets that it has had, also beyond its deletion. An administrator's suspension marks an incident:
//! all of them then count as replaced, whoever has ended them. At other times, only a client with owners holds a secret
//! that an administrator replaces. Any other client returns to the secret in its file.
//!
//! A suspension likewise bars the keys and certificates that have ended.

use quorate_app::state::{
    holds::{self, FORMER_SECRET_LIFETIME, Holds, OF_CLIENTS},
    members::owned::{ENDED_KEYS, ENDED_VERIFIERS, REPLACED_KEYS, REPLACED_VERIFIERS},
    privileges::{Endpoint, Right},
    records::identities::PastSecrets,
};
use quorate_crest::{Call, Error, files, reused_names, warnings};
use quorate_crypto::passwords::Queue;
use quorate_files::clients::keys;
use quorate_raft::{DurationMs, FormatLevel, Precondition, Write};
use quorate_tokens::settings::client_secret::{self, Secrets};
use serde_json::Value;

/// Maximum number of replaced secrets that a client remembers. Each costs a slow hash when an owner sets a new one.
const MAX_REPLACED: usize = 20;

/// Maximum number of other past secrets. It is lower, so that they do not displace those of an earlier incident.
const MAX_ENDED: usize = 5;

/// Like [`MAX_REPLACED`], for keys. A client can have many at once, and they are cheap to compare.
const MAX_REPLACED_KEYS: usize = 200;

/// Like [`MAX_ENDED`], for keys.
const MAX_ENDED_KEYS: usize = 50;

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

/// Whether an administrator writes without a file.
fn is_by_hand(call: &Call<'_>) -> bool {
    may_modify_all_clients(call) && !files::is_complete(call) && !reused_names::is_of_file(call)
}

/// Whether the caller can set a replaced secret or key again.
fn may_restore(call: &Call<'_>) -> bool {
    may_modify_all_clients(call) && !reused_names::is_of_file(call)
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

/// Returns the hash of a secret that a client gets. One that it has had keeps its hash, so that it no longer counts as past.
///
/// # Errors
/// 403 if an owner or a file restores a replaced secret; 503 if too many secrets wait to be hashed.
pub(super) async fn hash_new(
    call: &Call<'_>,
    past: &PastSecrets,
    client: &Value,
    secret: &str,
) -> Result<String, Error> {
    check_new(call, past, secret).await?;

    if call.app.isolation().is_none() {
        let second = Secrets::compile(client).former.map(|former| former.secret.verifier.to_string());
        let replaced = past.replaced.iter().filter(|_| may_restore(call));

        for verifier in second.iter().chain(&past.ended).chain(replaced) {
            if fits(call, verifier, secret).await? {
                return Ok(verifier.clone());
            }
        }
    }

    Ok(call.app.passwords().hash_in(Queue::Administrators, secret).await?)
}

/// Checks that the new secret of an owner or a file is none that an administrator has replaced.
async fn check_new(call: &Call<'_>, past: &PastSecrets, secret: &str) -> Result<(), Error> {
    let is_read_only_plan = call.app.isolation().is_some();
    if is_read_only_plan || may_restore(call) {
        return Ok(());
    }

    for verifier in &past.replaced {
        if fits(call, verifier, secret).await? {
            let message = "Not allowed userpassword: an administrator has replaced this secret; choose a new one.";
            return Err(Error::new(403, message).at("userpassword"));
        }
    }
    Ok(())
}

/// Adds the keys that a write ends to `past`. Both documents include inherited values.
///
/// # Errors
/// 403 if an owner or a file restores a replaced key.
pub(super) fn note_keys(call: &Call<'_>, past: &mut PastSecrets, former: &Value, next: &Value) -> Result<(), Error> {
    if call.app.format_level() < FormatLevel::L8 {
        return Ok(());
    }

    let before = keys::fingerprints(former);
    let after = keys::fingerprints(next);

    let is_restored = |key: &String| !before.contains(key) && past.replaced_keys.contains(key);
    if after.iter().any(is_restored) && !may_restore(call) {
        let message = "Not allowed keys: a key, certificate or URL had ended when an administrator suspended this \
                       client, so it may have leaked; use a new one, or have the hold replacedSecrets released.";
        return Err(Error::new(403, message).at("keys"));
    }

    past.ended_keys.retain(|key| !after.contains(key));
    append(&mut past.ended_keys, before.into_iter().filter(|key| !after.contains(key)), MAX_ENDED_KEYS);
    Ok(())
}

/// Whether `verifier` is the hash of `secret`, also in a trial of files.
pub(super) async fn fits(call: &Call<'_>, verifier: &str, secret: &str) -> Result<bool, Error> {
    let passwords = call.app.passwords();

    Ok(passwords.is_unchanged(Some(verifier), secret).await?
        || passwords.verify_in(Queue::Administrators, Some(verifier), secret).await?)
}

/// Returns the past secrets of a stored client.
pub(super) fn of_client(client: &Value) -> PastSecrets {
    PastSecrets {
        replaced: REPLACED_VERIFIERS.read_or_default(client),
        ended: ENDED_VERIFIERS.read_or_default(client),
        replaced_keys: REPLACED_KEYS.read_or_default(client),
        ended_keys: ENDED_KEYS.read_or_default(client),
    }
}

/// Returns the past secrets with which a new client starts.
pub(super) fn of_name(call: &Call<'_>, name: &str) -> Result<PastSecrets, Error> {
    let stored = call.app.views().get(&PastSecrets::key(call.realm, name))?;

    Ok(stored.map(|past| PastSecrets::clone(&past)).unwrap_or_default())
}

/// Returns the write that leaves the secrets of a deleted client to the next one with its name.
pub(super) fn on_deletion(call: &Call<'_>, name: &str, client: &Value) -> Option<Write> {
    let key = PastSecrets::key(call.realm, name);
    let mut past = of_client(client);
    append(&mut past.ended, verifiers(&Secrets::compile(client)), MAX_ENDED);
    append(&mut past.ended_keys, keys::fingerprints(client), MAX_ENDED_KEYS);

    let is_needed = past != PastSecrets::default() || call.app.views().entry(&key).is_some();
    (is_needed && call.app.format_level() >= FormatLevel::L8).then(|| key.put(Precondition::Any, &past))
}

/// Gives `next` the `past` secrets, and those of `former` that this write replaces or ends. `is_suspended` tells whether
/// the client is inactive before or after it.
pub(super) fn record(call: &Call<'_>, mut past: PastSecrets, former: &Value, next: &mut Value, is_suspended: bool) {
    let before = Secrets::compile(former);
    let after = Secrets::compile(next);

    if call.app.format_level() >= FormatLevel::L8 {
        let remaining = verifiers(&after);
        let ended = verifiers(&before).into_iter().filter(|verifier| !remaining.contains(verifier));

        past.ended.retain(|verifier| !remaining.contains(verifier));
        append(&mut past.ended, ended, MAX_ENDED);
    }

    if is_suspended && is_by_hand(call) {
        append(&mut past.replaced, past.ended.drain(..), MAX_REPLACED);
        append(&mut past.replaced_keys, past.ended_keys.drain(..), MAX_REPLACED_KEYS);
    }

    if overrules_owner(call, next) {
        let now = call.app.views().now();
        let former = before.former.filter(|it| now < it.until && after.former.as_ref() != Some(it));
        let current = before.current.filter(|it| after.current.as_ref().is_none_or(|new| new.verifier != it.verifier));

        append(&mut past.replaced, verifiers(&Secrets { current, former }), MAX_REPLACED);
    }

    // Only an administrator can have made a replaced secret the current one again.
    past.replaced.retain(|verifier| after.current.as_ref().is_none_or(|current| *current.verifier != **verifier));

    store(next, REPLACED_VERIFIERS.name, past.replaced);
    store(next, ENDED_VERIFIERS.name, past.ended);
    store(next, REPLACED_KEYS.name, past.replaced_keys);
    store(next, ENDED_KEYS.name, past.ended_keys);
}

/// Returns the hashes of a client's secrets, oldest first.
fn verifiers(secrets: &Secrets) -> Vec<String> {
    let second = secrets.former.iter().map(|former| &former.secret);

    second.chain(&secrets.current).map(|secret| secret.verifier.to_string()).collect()
}

/// Adds hashes to a list, and drops the oldest beyond the `limit`.
fn append(list: &mut Vec<String>, verifiers: impl IntoIterator<Item = String>, limit: usize) {
    for verifier in verifiers {
        list.retain(|known| *known != verifier);
        list.push(verifier);
    }

    list.drain(..list.len().saturating_sub(limit));
}

fn store(client: &mut Value, member: &str, verifiers: Vec<String>) {
    let Some(client) = client.as_object_mut() else { return };

    if verifiers.is_empty() {
        client.remove(member);
    } else {
        client.insert(member.to_owned(), verifiers.into());
    }
}
