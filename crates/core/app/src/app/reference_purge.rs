//! Removes the references of APIs to a deleted document, in steps between which other requests are served (G8).

use super::{AppState, Payer, Purpose, pace};
use crate::state::{consensus::Unavailable, records::cluster::UnfinishedDeletion, views::Views};
use quorate_raft::{Command, DocumentKey, Outcome, RealmPath, Write, documents::Change};
use std::time::Duration;
use tokio::{
    sync::MutexGuard,
    time::{Instant, timeout_at},
};

/// Time for which a request that deletes a document takes steps itself. The leader takes the rest.
pub const IN_REQUEST: Duration = Duration::from_secs(3);

/// Returns the deleted documents that APIs still reference.
/// An unreadable record is logged and stays, so that it does not hold up the others.
pub fn unfinished(views: &Views) -> Vec<DocumentKey> {
    let records = views.list::<UnfinishedDeletion>(&RealmPath::root());

    records.iter().filter_map(|(key, row)| row.entry.record(key).ok()).map(|deletion| deletion.0.clone()).collect()
}

/// Waits for the steps and pauses of other deletions, so that all of them share one pace. `None` after `end`.
async fn turn(app: &AppState, end: Option<Instant>) -> Option<MutexGuard<'_, ()>> {
    match end {
        Some(end) => timeout_at(end, app.0.purge_step.lock()).await.ok(),
        None => Some(app.0.purge_step.lock().await),
    }
}

/// Takes steps until no reference to a deleted document remains, or until `end`.
///
/// # Errors
/// Without a decision.
pub async fn advance(app: &AppState, deleted: &DocumentKey, end: Option<Instant>) -> Result<(), Unavailable> {
    let record = deleted.of_deletion();

    while app.views().entry(&record).is_some() && end.is_none_or(|end| Instant::now() < end) {
        let Some(_turn) = turn(app, end).await else { break };

        let started = Instant::now();
        let step = app.propose(Command::PurgeReferences(deleted.clone()), &Payer::Server, Purpose::Upkeep);
        if Box::pin(step).await? != Outcome::Done {
            return Err(Unavailable::Overloaded);
        }
        pace::after_step(started).await;
    }
    Ok(())
}

/// Finishes the deletions of the keys that `writes` use again. Returns the keys that they delete.
pub(super) async fn before_write(app: &AppState, writes: &[Write]) -> Result<Vec<DocumentKey>, Unavailable> {
    let mut deleted = Vec::new();
    for write in writes {
        if write.change == Change::Delete {
            deleted.push(write.key.clone());
        } else {
            advance(app, &write.key, None).await?;
        }
    }
    Ok(deleted)
}

/// Takes steps for a few seconds. A failure is no error, because the deletions are in effect.
pub(super) async fn after_write(app: &AppState, deleted: &[DocumentKey]) {
    let end = Instant::now() + IN_REQUEST;
    for key in deleted {
        advance(app, key, Some(end)).await.ok();
    }
}
