//! The part of a master key rotation that concerns streams, which are no documents.

use super::{management::propose, settings::StreamSettings};
use quorate_app::{
    app::{AppState, WriteError},
    maintenance::reencryption::Interrupted,
};
use quorate_raft::signals::StreamStep;

/// Encrypts the `Authorization` headers of receivers with the current master key. Returns how many had a former key.
///
/// # Errors
/// See [`Interrupted`].
pub async fn reencrypt(app: &AppState) -> Result<usize, Interrupted> {
    let (feeds, mut found) = (app.views().feeds.borrow().clone(), 0);
    for (realm, feed) in &feeds {
        for (id, stream) in feed.streams() {
            let Ok(mut settings) = StreamSettings::of(stream) else { continue };
            let Some(destination) = &mut settings.push else { continue };
            if destination.reencrypt(app)? {
                found += 1;
                let (revision, status) = (stream.revision, stream.status);
                let step = StreamStep::Change { revision, status, settings: settings.stored() };
                propose(app, realm, *id, step).await.map_err(WriteError::Unavailable)?;
            }
        }
    }
    Ok(found)
}
