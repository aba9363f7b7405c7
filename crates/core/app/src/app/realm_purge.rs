//! Removes the documents that remain of a deleted realm, in steps between which other requests are served (G8).

use super::{AppState, pace};
use crate::{
    app::{Payer, Purpose},
    state::consensus::Unavailable,
};
use quorate_raft::{Command, Kind, Outcome, RealmPath};
use std::time::Duration;
use tokio::time::Instant;

/// Time for which a request that deletes or creates a realm takes steps itself.
const IN_REQUEST: Duration = Duration::from_secs(3);

/// Whether a realm is deleted, and still has documents.
pub fn has_remains(app: &AppState, realm: &RealmPath) -> bool {
    *realm != RealmPath::root()
        && app.document(&RealmPath::root(), Kind::Realm, realm.as_str()).is_none()
        && app.views().stored.current().count_in(realm) > 0
}

/// Takes steps for a few seconds. Returns whether nothing remains.
///
/// # Errors
/// Without a decision.
pub async fn advance(app: &AppState, realm: &RealmPath) -> Result<bool, Unavailable> {
    let end = Instant::now() + IN_REQUEST;
    while has_remains(app, realm) {
        let started = Instant::now();
        if started >= end
            || app.propose(Command::PurgeRealm(realm.clone()), &Payer::Server, Purpose::Upkeep).await? != Outcome::Done
        {
            return Ok(false);
        }
        pace::after_step(started).await;
    }
    Ok(true)
}
