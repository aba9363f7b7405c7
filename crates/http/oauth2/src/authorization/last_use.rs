//! When a user last authorized a client that nobody has vouched for. Unused ones are deleted.
//!
//! The time is a document of its own, so that writing it changes neither the client's revision nor its history.

use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, put},
    state::views::Entry,
};
use quorate_raft::{DocumentKey, DurationMs, Kind, Precondition, RealmPath, Timestamp, Write};
use quorate_tokens::settings::{client::Client, provider::Provider};
use serde_json::json;

/// Beginning of the ids of these documents, before the client's id.
pub const FOLDER: &str = "client-use/";

/// Part of the lifetime for which a recorded time is not written again.
const PRECISION: u64 = 10;

/// Returns the key of a client's document.
pub fn key(realm: &RealmPath, client: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Settings, &format!("{FOLDER}{client}"))
}

/// Returns the write that records a use at this moment.
pub fn mark(app: &AppState, realm: &RealmPath, client: &str) -> Write {
    put(key(realm, client), Precondition::Any, &json!({"at": app.views().now().0}), Vec::new(), false)
}

/// Returns the latest time at which the client may have been used; `None` if the document cannot be read.
pub fn latest(recorded: &Entry, lifetime: DurationMs) -> Option<Timestamp> {
    Some(Timestamp(recorded.json()["at"].as_u64()?.saturating_add(lifetime.0 / PRECISION)))
}

/// Records that a user authorizes a client, if it can expire.
pub(super) async fn record(
    app: &AppState,
    realm: &RealmPath,
    provider: &Provider,
    (id, client): (&str, &Client),
) -> Result<(), WriteError> {
    let Some(lifetime) = provider.registration.unused_lifetime.filter(|_| client.is_unknown) else { return Ok(()) };
    let recorded = app.views().entry(&key(realm, id)).and_then(|entry| latest(&entry, lifetime));
    if recorded.is_none_or(|latest| latest < app.views().now()) {
        app.write(vec![mark(app, realm, id)], &Payer::Server, Purpose::Upkeep).await?;
    }
    Ok(())
}
