//! Wraps the weak password hashes of imported users in Argon2id.
//!
//! A request that stores few users wraps their hashes itself. The leader wraps those of large imports and of earlier
//! releases, one at a time, so that logins keep their share of the threads.

use super::{rewrite, users::Search};
use crate::{
    app::{AppState, Payer, Purpose, WriteError},
    state::{consensus::Unavailable, credentials, user_profile::PASSWORD, views::Object},
};
use quorate_crypto::passwords::Overloaded;
use quorate_raft::{DocumentKey, FormatLevel};
use std::{sync::atomic::Ordering, time::Duration};
use tokio::time::sleep;

/// Interval at which the leader looks for work.
const INTERVAL: Duration = Duration::from_secs(2);

/// Maximum number of users in one log entry.
const BATCH: usize = 20;

/// Wraps the hash in the body of a user, if it is weak and all nodes can verify the result (G10).
///
/// # Errors
/// [`Overloaded`] if too many hashes wait.
pub async fn wrap_in(app: &AppState, user: &mut Object) -> Result<(), Overloaded> {
    if let Some(hash) = PASSWORD.hash(user).filter(|_| app.format_level() >= FormatLevel::L5)
        && let Some(wrapped) = app.passwords().wrap(hash).await?
    {
        PASSWORD.set_hash(user, wrapped);
    }
    Ok(())
}

/// Starts a search, unless it would find nothing. Whoever finds a user, or stops early, must call [`note_remaining`].
fn search(app: &AppState) -> Option<Search> {
    let is_free = app.views().is_free_of_weak_hashes.swap(true, Ordering::AcqRel);
    (!is_free).then(|| Search::new(app, credentials::has_weak_hash))
}

fn note_remaining(app: &AppState) {
    app.views().is_free_of_weak_hashes.store(false, Ordering::Release);
}

/// Returns some user who has a weak hash.
pub async fn example(app: &AppState) -> Option<DocumentKey> {
    let app = app.clone();
    // A task of its own ends the search also if the caller goes away.
    let found = actix::spawn(async move {
        let (user, _) = search(&app)?.next(&app, 1).await?.pop()?;
        note_remaining(&app);
        Some(user)
    });
    found.await.ok()?
}

/// Wraps the weak hashes of all users.
///
/// # Errors
/// Without a decision, or if too many hashes wait.
pub async fn wrap_all(app: &AppState) -> Result<(), WriteError> {
    let Some(mut search) = search(app) else { return Ok(()) };
    while let Some(users) = search.next(app, BATCH).await {
        // Another search confirms the result.
        note_remaining(app);
        let mut writes = Vec::new();
        for (key, user) in users {
            let Ok(mut body) = serde_json::from_slice::<Object>(&user.body) else { continue };
            wrap_in(app, &mut body).await.map_err(Unavailable::from)?;
            writes.push(rewrite(key, &user, &body.into()));
        }
        if let Err(error @ WriteError::Unavailable(_)) = app.write(writes, &Payer::Server, Purpose::Upkeep).await {
            return Err(error);
        }
    }
    Ok(())
}

/// Runs on every node, and acts on the leader.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    loop {
        sleep(INTERVAL).await;
        if leads()
            && app.format_level() >= FormatLevel::L5
            && let Err(error) = wrap_all(&app).await
        {
            tracing::debug!(%error, "wrapping weak password hashes is postponed");
        }
    }
}
