//! Delays the response to a write until gateways no longer reuse the permits that it may have ended (G18, ADR 76).
//!
//! Once a removal is settled, no node permits against it. A gateway counts from when it sent its check, so every earlier
//! permit expires within one duration of that moment.

pub use crate::state::permit_reuse::Realms;

use crate::{
    app::AppState,
    state::{consensus::Unavailable, permit_reuse, views::Views},
};
use quorate_raft::{
    Command, Kind, Precondition, Write,
    documents::{Change, RemoveRealm},
};
use std::{cell::RefCell, time::Duration};
use tokio::time::sleep;

/// Request header with which a command says that its reads decide whether it still has to write.
pub const INTENT_HEADER: &str = "x-quorate-intent";

/// The value of [`INTENT_HEADER`].
pub const INTENT_TO_WRITE: &str = "write";

/// What a response waits for.
#[derive(Default)]
pub struct Delay {
    /// The pending changes of these realms.
    realms: Vec<Realms>,
    /// The permits for the tokens that it has revoked.
    of_tokens: Duration,
}

tokio::task_local! {
    static DELAY: RefCell<Option<Delay>>;
}

/// Runs the handler of a request. Also returns the delay of its response, if it has one.
pub async fn observe<T>(handler: impl AsyncFnOnce() -> T) -> (T, Option<Delay>) {
    DELAY.scope(RefCell::default(), async { (handler().await, DELAY.with(RefCell::take)) }).await
}

fn extend_delay(realms: Realms, of_tokens: Duration) {
    let extend = |delay: &mut Delay| {
        delay.of_tokens = delay.of_tokens.max(of_tokens);
        if !delay.realms.contains(&realms) {
            delay.realms.push(realms);
        }
    };

    // Outside of a request, there is no response to delay.
    DELAY.try_with(|delay| extend(delay.borrow_mut().get_or_insert_default())).unwrap_or_default();
}

/// Records that the current request has revoked a client's own token, or repeats that. Call it after the write.
pub fn note_revocation(views: &Views, realms: Realms) {
    let duration = permit_reuse::longest(views, &realms);

    extend_delay(realms, duration);
}

/// Records that the current request changes the configuration, or may repeat such a change.
pub fn note_change(views: &Views, realms: Realms) {
    if !views.is_fork() {
        extend_delay(realms, Duration::ZERO);
    }
}

/// Records a command before it is proposed.
pub(super) fn note_proposal(views: &Views, command: &Command) {
    // A client that is created has no token yet, and logins can create one.
    let creates_client = |write: &Write| write.key.kind == Kind::OAuth2Client && write.when == Precondition::Absent;

    match command {
        Command::WriteDocuments(writes) => {
            let changes = writes.0.iter().filter(|write| write.change != Change::Keep && !creates_client(write));
            for realms in changes.filter_map(|write| permit_reuse::dependents(&write.key)) {
                note_change(views, realms);
            }
        }
        Command::DeleteRealm(realm) | Command::RemoveRealm(RemoveRealm { realm, .. }) => {
            note_change(views, Realms::Only(realm.clone()));
        }
        _ => {}
    }
}

/// Waits until the permits have expired that a response must not precede.
///
/// # Errors
/// As [`AppState::settled`].
pub async fn wait(app: &AppState, delay: Delay) -> Result<(), Unavailable> {
    let changes = &app.views().pending_changes;
    let pending = changes.in_realms(&delay.realms);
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

        let delay = Delay { realms: vec![Realms::all()], ..Delay::default() };
        if wait(&app, delay).await.is_err() {
            sleep(permit_reuse::MAX_DURATION).await;
        }
    }
}
