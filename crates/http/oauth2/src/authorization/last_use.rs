//! When a user last authorized a client that nobody has vouched for. Unused ones are deleted.
//!
//! The time is a document of its own, so that writing it changes neither the client's revision nor its history.

use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError},
    state::records::registration::ClientUse,
};
use quorate_raft::{DurationMs, Precondition, RealmPath, Timestamp, Write};
use quorate_tokens::settings::{client::Client, provider::Provider};

/// Part of the lifetime for which a recorded time is not written again.
const PRECISION: u64 = 10;

/// Returns the write that records a use at this moment.
pub fn mark(app: &AppState, realm: &RealmPath, client: &str) -> Write {
    ClientUse::key(realm, client).put(Precondition::Any, &ClientUse { at: app.views().now().0 })
}

/// Returns the latest time at which the client may have been used.
pub fn latest(recorded: &ClientUse, lifetime: DurationMs) -> Timestamp {
    Timestamp(recorded.at.saturating_add(lifetime.0 / PRECISION))
}

/// Records that a user authorizes a client, if it can expire.
pub(super) async fn record(
    app: &AppState,
    realm: &RealmPath,
    provider: &Provider,
    (id, client): (&str, &Client),
) -> Result<(), WriteError> {
    let Some(lifetime) = provider.registration.unused_lifetime.filter(|_| client.is_unknown) else { return Ok(()) };
    let recorded = app.views().cached(&ClientUse::key(realm, id))?.map(|used| latest(&used, lifetime));
    if recorded.is_none_or(|latest| latest < app.views().now()) {
        app.write(vec![mark(app, realm, id)], &Payer::Server, Purpose::Upkeep).await?;
    }
    Ok(())
}
