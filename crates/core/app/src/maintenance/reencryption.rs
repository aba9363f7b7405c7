//! Encrypts the secrets in documents with the current master key.

use super::{
    rewrite,
    stored_secrets::{Ciphertext, body_with_secrets, ciphertexts, mentions},
    users::Search,
};
use crate::{
    app::{AppState, Payer, Purpose, WriteError, pace},
    state::credentials::OATH_DEVICES,
};
use quorate_crypto::keys::KeyError;
use quorate_raft::{Document, DocumentKey, Write};
use tokio::time::Instant;

/// Maximum number of users in one log entry.
const BATCH: usize = 50;

/// Reason why a pass has stopped.
#[derive(Debug, thiserror::Error)]
pub enum Interrupted {
    /// A secret could not be encrypted.
    #[error(transparent)]
    Keys(#[from] KeyError),
    /// The log gave no answer.
    #[error(transparent)]
    Write(#[from] WriteError),
}

/// Returns the write that encrypts a document's secrets of former keys again; `None` if it has none.
fn write_for(app: &AppState, key: DocumentKey, document: &Document) -> Result<Option<Write>, KeyError> {
    let Some(mut body) = body_with_secrets(document) else { return Ok(None) };
    let master = app.keys().master();

    let mut has_changed = false;
    for Ciphertext { labels, text } in ciphertexts(&key, &mut body) {
        for label in labels {
            if let Some(encrypted) = master.reencrypt(&label, text)? {
                *text = encrypted;
                has_changed = true;
            }
        }
    }

    Ok(has_changed.then(|| rewrite(key, document, &body)))
}

async fn store(app: &AppState, writes: Vec<Write>) -> Result<usize, WriteError> {
    let (count, started) = (writes.len(), Instant::now());
    if count > 0 {
        // The next pass finds a document that somebody has changed in the meantime.
        if let Err(error @ WriteError::Unavailable(_)) = app.write(writes, &Payer::Server, Purpose::Upkeep).await {
            return Err(error);
        }
        pace::after_step(started).await;
    }
    Ok(count)
}

/// Goes through all documents once. Returns how many had a secret of a former key: the work is done when a pass
/// finds none.
///
/// # Errors
/// See [`Interrupted`].
pub async fn pass(app: &AppState) -> Result<usize, Interrupted> {
    let collections: Vec<_> =
        app.views().collections.pin().iter().map(|(place, rows)| (place.clone(), rows.clone())).collect();
    let mut found = 0;
    for ((realm, kind), rows) in collections {
        for row in rows.iter() {
            let write = write_for(app, DocumentKey::new(&realm, kind, &row.id), &row.entry.document)?;
            found += store(app, write.into_iter().collect()).await?;
            tokio::task::consume_budget().await;
        }
    }
    let mut search = Search::new(app, |user| mentions(user, OATH_DEVICES));
    while let Some(users) = search.next(app, BATCH).await {
        let writes = users.into_iter().filter_map(|(key, user)| write_for(app, key, &user).transpose());
        found += store(app, writes.collect::<Result<_, _>>()?).await?;
    }
    Ok(found)
}
