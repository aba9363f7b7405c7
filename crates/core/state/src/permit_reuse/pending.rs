//! The changes that this node has applied, and in spite of which gateways may still reuse permits.

use quorate_raft::RealmPath;
use std::{collections::BTreeMap, time::Duration};
use tokio::sync::watch;

/// The realms whose permits a change may end.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Realms {
    /// Only this realm.
    Only(RealmPath),
    /// This realm and all below it.
    Within(RealmPath),
}

impl Realms {
    /// Returns all realms.
    pub fn all() -> Self {
        Self::Within(RealmPath::root())
    }

    fn overlaps(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Only(one), Self::Only(other)) => one == other,
            (Self::Only(realm), Self::Within(top)) | (Self::Within(top), Self::Only(realm)) => realm.is_within(top),
            (Self::Within(one), Self::Within(other)) => one.is_within(other) || other.is_within(one),
        }
    }
}

/// The pending changes of a node.
#[derive(Default)]
pub struct PendingChanges(watch::Sender<Changes>);

#[derive(Default)]
struct Changes {
    /// Sequence number of the last change.
    last: u64,
    /// That of the last pending change, by the realms and the duration of the permits that it may have ended.
    pending: BTreeMap<(Realms, Duration), u64>,
}

/// What was pending for some realms at one time.
#[derive(Clone, Copy)]
pub struct Pending {
    last: u64,
    /// Longest duration of the permits. It is zero if no change was pending.
    pub duration: Duration,
}

impl PendingChanges {
    /// Adds a change that may end permits of this duration. Call it before the views show the change.
    pub(crate) fn add(&self, realms: Realms, duration: Duration) {
        if duration.is_zero() {
            return;
        }

        self.0.send_modify(|changes| {
            changes.last += 1;
            changes.pending.insert((realms, duration), changes.last);
        });
    }

    /// Returns what is pending now in any of these realms.
    pub fn in_realms(&self, wanted: &[Realms]) -> Pending {
        let changes = self.0.borrow();
        let found = changes.pending.keys().filter(|(realms, _)| wanted.iter().any(|it| it.overlaps(realms)));

        Pending { last: changes.last, duration: found.map(|(_, duration)| *duration).max().unwrap_or_default() }
    }

    /// Waits until a change is pending.
    pub async fn any(&self) {
        // `self` keeps the channel open.
        drop(self.0.subscribe().wait_for(|changes| !changes.pending.is_empty()).await);
    }

    /// Records that the changes up to `awaited` have been settled for its duration.
    pub fn complete(&self, awaited: Pending) {
        self.0.send_modify(|changes| {
            changes.pending.retain(|(_, duration), number| *number > awaited.last || *duration > awaited.duration);
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHORT: Duration = Duration::from_millis(20);
    const LONG: Duration = Duration::from_millis(500);

    fn only(realm: &str) -> Realms {
        Realms::Only(realm.into())
    }

    #[test]
    fn only_a_change_during_a_wait_stays_pending() {
        let changes = PendingChanges::default();
        changes.add(only("/alpha"), LONG);
        let awaited = changes.in_realms(&[Realms::all()]);

        changes.add(only("/alpha"), SHORT);
        changes.complete(awaited);
        assert_eq!(changes.in_realms(&[only("/alpha")]).duration, SHORT);
    }

    #[test]
    fn a_short_wait_in_one_realm_leaves_a_long_one_pending_in_another() {
        let changes = PendingChanges::default();
        changes.add(only("/"), LONG);
        changes.add(only("/alpha"), SHORT);

        changes.complete(changes.in_realms(&[only("/alpha")]));
        let durations = ["/", "/alpha"].map(|realm| changes.in_realms(&[only(realm)]).duration);
        assert_eq!(durations, [LONG, Duration::ZERO]);
    }
}
