//! Lets the steps of a login go on while the removals of others are not settled yet (G16, ADR 62).
//!
//! A login that goes on reveals no more than a new token does. Its request still waits if it has removed access itself,
//! or has rejected a credential or session, which a removal may have ended.

use crate::state::views::Views;
use quorate_raft::{Command, Write, attempts::Count, removal::commands::Removes, sessions::Exceeded};
use std::cell::Cell;

/// What the current request has done so far.
#[derive(Default)]
struct Progress {
    is_login: Cell<bool>,
    has_rejected: Cell<bool>,
    may_have_removed: Cell<bool>,
}

tokio::task_local! {
    static PROGRESS: Progress;
}

/// Runs the handler of a request, whose proposals then do not wait. Also returns whether it [`is_exempt`].
pub async fn observe<T>(handler: impl AsyncFnOnce() -> T) -> (T, bool) {
    PROGRESS.scope(Progress::default(), async { (handler().await, is_exempt()) }).await
}

pub(super) fn is_observed() -> bool {
    PROGRESS.try_with(|_| ()).is_ok()
}

/// Whether the current request is a step of a login that need not wait, nor its requests to other servers.
pub fn is_exempt() -> bool {
    let is_exempt = |it: &Progress| it.is_login.get() && !it.has_rejected.get() && !it.may_have_removed.get();
    PROGRESS.try_with(is_exempt).unwrap_or(false)
}

/// Changes the progress of the current request. Outside of a request, nothing is exempt anyway.
fn note(change: impl FnOnce(&Progress)) {
    PROGRESS.try_with(change).unwrap_or_default();
}

/// Declares that the current request is a step of a login. A response with an error status waits nevertheless.
pub fn note_step() {
    note(|progress| progress.is_login.set(true));
}

/// Records that a credential, session, account or authorization was rejected.
pub fn note_rejection() {
    note(|progress| progress.has_rejected.set(true));
}

/// Records that the user has signed in, so the response does not report what was rejected before.
pub fn note_success() {
    note(|progress| progress.has_rejected.set(false));
}

/// Records a command before it is proposed.
pub(super) fn note_proposal(views: &Views, command: &Command) {
    note(|progress| progress.may_have_removed.set(progress.may_have_removed.get() || may_remove(views, command)));
}

/// Whether a command may be a removal. Its outcome does not say so.
fn may_remove(views: &Views, command: &Command) -> bool {
    match command {
        Command::StartSession(start) => {
            start.replaces.is_some() || start.quota.is_some_and(|quota| quota.exceeded != Exceeded::DenyAccess)
        }
        Command::UpdateSession(update) => views
            .session(&update.hash)
            .is_none_or(|session| update.changes.keys().any(|name| session.data.properties.contains_key(name))),
        Command::NoteFailure(failure) => failure.0.iter().any(|count| reaches_limit(views, count)),
        Command::WriteDocuments(writes) => writes.0.iter().any(|write| write_may_remove(views, write)),
        other => Removes::of(other) != Removes::Never,
    }
}

fn reaches_limit(views: &Views, count: &Count) -> bool {
    let failures = views.attempts(&count.key).map_or(0, |counter| counter.failures);
    failures.saturating_add(1) >= count.limit
}

/// Reads the stored document only if the result depends on it.
fn write_may_remove(views: &Views, write: &Write) -> bool {
    write.may_remove(None) && views.entry(&write.key).is_none_or(|entry| write.may_remove(Some(&entry.document)))
}
