//! Delays the response to a write until gateways no longer reuse the permits that it may have ended (G18, ADR 76).
//!
//! Once a removal is settled, no node permits against it. A gateway counts from when it sent its check, so every earlier
//! permit expires within one duration of that moment.

use crate::{
    app::AppState,
    state::{consensus::Unavailable, permit_reuse, views::Views},
};
use quorate_raft::{Command, Kind, Precondition, Write, documents::Change};
use std::{cell::Cell, time::Duration};
use tokio::time::sleep;

/// Request header with which a command says that its reads decide whether it still has to write.
pub const INTENT_HEADER: &str = "x-quorate-intent";

/// The value of [`INTENT_HEADER`].
pub const INTENT_TO_WRITE: &str = "write";

/// What a response waits for: the pending changes of documents, and the permits of tokens that it has revoked.
#[derive(Clone, Copy, Default)]
pub struct Delay {
    of_tokens: Duration,
}

tokio::task_local! {
    static DELAY: Cell<Option<Delay>>;
}

/// Runs the handler of a request. Also returns the delay of its response, if it has one.
pub async fn observe<T>(handler: impl AsyncFnOnce() -> T) -> (T, Option<Delay>) {
    DELAY.scope(Cell::default(), async { (handler().await, DELAY.with(Cell::get)) }).await
}

/// Records that the current request has revoked a client's own token, or repeats that. Read `duration` after the write.
pub fn note_revocation(duration: Duration) {
    let extend = |delay: &Cell<Option<Delay>>| {
        let of_tokens = delay.get().unwrap_or_default().of_tokens.max(duration);
        delay.set(Some(Delay { of_tokens }));
    };

    // Outside of a request, there is no response to delay.
    DELAY.try_with(extend).unwrap_or_default();
}

/// Records that the current request changes the configuration, or may repeat such a change.
pub fn note_change(views: &Views) {
    if !views.is_fork() {
        note_revocation(Duration::ZERO);
    }
}

/// Records a command before it is proposed.
pub(super) fn note_proposal(views: &Views, command: &Command) {
    // A client that is created has no token yet, and logins can create one.
    let is_new_client = |write: &Write| write.key.kind == Kind::OAuth2Client && write.when == Precondition::Absent;
    let may_end_permits = |write: &Write| {
        write.change != Change::Keep && !is_new_client(write) && permit_reuse::may_end_permits(&write.key)
    };

    let is_change = match command {
        Command::WriteDocuments(writes) => writes.0.iter().any(may_end_permits),
        other => matches!(other, Command::DeleteRealm(_) | Command::RemoveRealm(_)),
    };
    if is_change {
        note_change(views);
    }
}

/// Waits until the permits have expired that a response must not precede.
///
/// # Errors
/// As [`AppState::settled`].
pub async fn wait(app: &AppState, delay: Delay) -> Result<(), Unavailable> {
    let changes = &app.views().pending_changes;
    let pending = changes.current();
    let duration = delay.of_tokens.max(pending.duration);
    if duration.is_zero() {
        return Ok(());
    }

    app.settled().await?;
    // The clock of a gateway may run more slowly.
    sleep(duration + duration / 10).await;

    changes.complete(pending);
    Ok(())
}

/// Waits for each change at once, so that later requests need not.
pub async fn run(app: AppState) {
    loop {
        app.views().pending_changes.any().await;

        if wait(&app, Delay::default()).await.is_err() {
            sleep(permit_reuse::MAX_DURATION).await;
        }
    }
}
