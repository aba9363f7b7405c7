//! A restored cluster that is closed serves only administrators, so that they can first withdraw access again.
//!
//! A restore ends all sessions and tokens. So it is enough that nobody else gets new ones, and that the endpoints which
//! need neither do not respond.

use crate::state::{consensus::Unavailable, privileges, views::Views};
use quorate_raft::{DocumentKey, Kind, Write, documents::Change};
use std::sync::LazyLock;

tokio::task_local! {
    static IN_JOURNEY: ();
}

/// Whether the cluster is closed.
pub fn is_closed(views: &Views) -> bool {
    static KEY: LazyLock<DocumentKey> = LazyLock::new(DocumentKey::of_closure);

    views.entry(&KEY).is_some()
}

/// Checks that a user or agent may sign in.
///
/// # Errors
/// If the cluster is closed, and it is no administrator.
pub fn check_subject(views: &Views, subject: &DocumentKey) -> Result<(), Unavailable> {
    if is_closed(views) && !privileges::may_use_reserve(views, subject) {
        return Err(Unavailable::Closed);
    }
    Ok(())
}

/// Runs the nodes or modules of a journey. Anybody can start one, so in a closed cluster it creates no user, and changes
/// only administrators.
pub fn in_journey<F: Future>(steps: F) -> impl Future<Output = F::Output> {
    IN_JOURNEY.scope((), steps)
}

/// Applies the restriction of [`in_journey`].
pub(super) fn check_writes(views: &Views, writes: &[Write]) -> Result<(), Unavailable> {
    if IN_JOURNEY.try_with(|()| ()).is_err() {
        return Ok(());
    }

    let mut of_users = writes.iter().filter(|write| write.key.kind == Kind::User && write.change != Change::Keep);
    of_users.try_for_each(|write| check_subject(views, &write.key))
}
