//! Fast verification of client secrets, also after a restart (ADR 44).
//!
//! A secret's argon2id hash stays authoritative. Once a node has seen a secret that matches it, the cluster also stores
//! an HMAC of both, under a key that is derived from the master key. Without that key, the digest does not help to guess
//! the secret. It is a document of its own, so that storing it changes neither the client's revision nor its history.

use super::agent_secret::{FORMER, StoredSecret};
use crate::{
    app::{AppState, Payer, Purpose, WriteError, delete, put},
    state::master_key,
};
use quorate_base::{telemetry::trace, text::hex};
use quorate_crypto::{passwords::Overloaded, secrets};
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, Precondition, RealmPath, Write};
use serde::Deserialize as _;
use serde_json::{Value, json};
use std::{collections::HashSet, time::Duration};
use tokio::time::{Instant, sleep};

/// Maximum number of documents in one log entry.
const BATCH: usize = 1000;

/// Intervals at which new digests are stored, and unused ones deleted.
const SAVE_EVERY: Duration = Duration::from_millis(200);
const DELETE_EVERY: Duration = Duration::from_secs(3600);

/// Time after a rotation of the master key in which clients replace the digests of the former key by using their secrets.
const FORMER_KEY_SECS: u64 = 24 * 3600;

/// Returns the id of the digest for a PHC string: its salt.
fn id_of(verifier: &str) -> &str {
    verifier.rsplit('$').nth(1).unwrap_or_default()
}

fn key(id: &str) -> DocumentKey {
    DocumentKey::new(&RealmPath::root(), Kind::SecretDigest, id)
}

/// Whether a stored digest shows that `secret` matches `verifier`. A mismatch proves nothing: the digest may be of
/// another master key, or of another Unicode form of the secret.
pub fn confirms(app: &AppState, verifier: &str, secret: &str) -> bool {
    let Some(entry) = app.views().entry(&key(id_of(verifier))).filter(|_| !app.passwords().is_trial()) else {
        return false;
    };
    let _span = trace::child_span!("check password", "internal");
    let stored = entry.json().get("digest").and_then(Value::as_str).unwrap_or_default();
    let is_stored = |digest: [u8; 32]| secrets::equal(stored.as_bytes(), hex::encode(&digest).as_bytes());
    let master = app.keys().master();
    if is_stored(master.secret_digest(verifier, secret)) {
        return true;
    }
    let is_of_former_key = master.former_secret_digest(verifier, secret).is_some_and(is_stored);
    if is_of_former_key {
        remember(app, verifier, secret);
    }
    is_of_former_key
}

fn digest(app: &AppState, verifier: &str, secret: &str) -> String {
    hex::encode(&app.keys().master().secret_digest(verifier, secret))
}

/// Queues the digest of a secret that is known to match `verifier`, for the next [`save`].
pub fn remember(app: &AppState, verifier: &str, secret: &str) {
    if app.format_level() >= FormatLevel::L4 {
        app.passwords().queue_digest(id_of(verifier), digest(app, verifier, secret));
    }
}

/// Whether `secret` matches the `verifier` of the client or agent with this document.
///
/// # Errors
/// If the secret has to be hashed, and too many others wait for that.
pub async fn verify(
    app: &AppState,
    (owner, revision): (&DocumentKey, LogPosition),
    verifier: Option<&str>,
    secret: &str,
) -> Result<bool, Overloaded> {
    if verifier.is_some_and(|verifier| confirms(app, verifier, secret)) {
        return Ok(true);
    }
    let matches = Box::pin(app.passwords().verify_client(owner, revision, verifier, secret)).await?;
    if let Some(verifier) = verifier.filter(|_| matches) {
        remember(app, verifier, secret);
    }
    Ok(matches)
}

/// Maintains the stored digests while the node runs.
pub async fn run(app: AppState, is_leader: impl Fn() -> bool) {
    let mut deleted = Instant::now();
    loop {
        sleep(SAVE_EVERY).await;
        let mut result = save(&app).await;
        if deleted.elapsed() >= DELETE_EVERY && is_leader() {
            deleted = Instant::now();
            result = result.and(delete_unused(&app).await);
        }
        if let Err(error) = result {
            tracing::debug!(%error, "the digests of client secrets were not updated");
        }
    }
}

/// Stores the queued digests.
///
/// # Errors
/// If the log did not accept them. The next use of each secret queues it again.
pub async fn save(app: &AppState) -> Result<(), WriteError> {
    let store = |(id, digest): (String, String)| {
        put(key(&id), Precondition::Any, &json!({"digest": digest}), Vec::new(), false)
    };
    write_in_batches(app, app.passwords().take_digests().into_iter().map(store).collect()).await
}

/// Deletes the digests of secrets that no client or agent has any more, and those of a former master key. A mistake costs
/// only one slow verification.
///
/// # Errors
/// If the log did not accept the deletion.
pub async fn delete_unused(app: &AppState) -> Result<(), WriteError> {
    let stored = app.rows(&RealmPath::root(), Kind::SecretDigest);
    let mut unused: HashSet<&str> = stored.iter().map(|row| &*row.id).collect();
    for ((_, kind), owners) in app.views().collections.pin().iter() {
        if matches!(kind, Kind::OAuth2Client | Kind::IdentityGateway | Kind::Agent) {
            for owner in owners.iter().map(|row| &row.entry) {
                let former = owner.json().get(FORMER).and_then(|former| StoredSecret::deserialize(former).ok());
                for secret in StoredSecret::of(owner.json()).into_iter().chain(former) {
                    unused.remove(id_of(&secret.verifier));
                }
            }
        }
    }
    if let Some((revision, rotation)) = master_key::rotation(app.views())?
        && rotation.started + FORMER_KEY_SECS < app.views().now().unix_secs()
    {
        unused.extend(stored.iter().filter(|row| row.entry.document.revision < revision).map(|row| &*row.id));
    }
    write_in_batches(app, unused.into_iter().map(|id| delete(key(id), Precondition::Any)).collect()).await
}

async fn write_in_batches(app: &AppState, writes: Vec<Write>) -> Result<(), WriteError> {
    for batch in writes.chunks(BATCH) {
        app.write(batch.to_vec(), &Payer::Server, Purpose::Upkeep).await?;
    }
    Ok(())
}
