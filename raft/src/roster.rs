//! The roster: which members may hold a read lease (G16, ADR 62). It is stored as a document.
//!
//! ```text
//! no row ── Hold ──▶ listed ── Release ──▶ released ── Forget ──▶ no row
//! ```
//! A row keeps its duration, and is deleted only after its release is settled. So whichever state a node has applied, it
//! knows every member that may still permit from an earlier state, and for how long.

use crate::time::{DurationMs, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Id of the document, among the settings of the top-level realm.
pub const DOCUMENT_ID: &str = "leases";

/// First and longest time for which an unresponsive member is not listed again. It doubles with each release, until the
/// member has had none for the longest time.
const FIRST_BACKOFF: DurationMs = DurationMs::from_secs(10);
const LONGEST_BACKOFF: DurationMs = DurationMs::from_secs(600);

/// Change of the roster. The order of the variants is part of the log format (R-4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RosterCommand {
    /// Lists a member that has no row.
    Hold {
        /// Id of the member.
        node: u64,
        /// Duration of its leases.
        duration: DurationMs,
    },
    /// Releases a listed member.
    Release {
        /// Id of the member.
        node: u64,
        /// Why it is released.
        cause: ReleaseCause,
    },
    /// Deletes a row whose release is settled.
    Forget {
        /// Id of the member.
        node: u64,
        /// Index of the release.
        released: u64,
    },
    /// Releases all members, and rejects [`Hold`](Self::Hold) from now on.
    Disable,
    /// Undoes [`Disable`](Self::Disable).
    Enable,
}

/// Reason for a release. The order of the variants is part of the log format (R-4).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReleaseCause {
    /// The member shuts down.
    Shutdown,
    /// The member has served no check for a long time.
    Idle,
    /// The member was restarted with other settings.
    Settings,
    /// The member did not respond to the leader in time.
    Unresponsive,
    /// The member is removed from the cluster.
    Removed,
}

impl ReleaseCause {
    /// All causes.
    pub const ALL: [Self; 5] = [Self::Shutdown, Self::Idle, Self::Settings, Self::Unresponsive, Self::Removed];

    /// Returns a name for log fields and metric labels.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Shutdown => "shutdown",
            Self::Idle => "idle",
            Self::Settings => "settings",
            Self::Unresponsive => "unresponsive",
            Self::Removed => "removed",
        }
    }
}

/// Row of a member. The names of the fields are part of the stored format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    /// Longest time for which it permits from a state without a committed entry.
    pub duration: DurationMs,
    /// Index of its release; `None` while it is listed.
    pub released: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Backoff {
    length: DurationMs,
    until: Timestamp,
}

/// The roster. The names of the fields are part of the stored format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// Whether an operator has disabled leases for the whole cluster.
    pub disabled: bool,
    /// Rows by member.
    pub holders: BTreeMap<u64, Holder>,
    backoffs: BTreeMap<u64, Backoff>,
}

impl Roster {
    /// Reads the body of the document. A cluster without it has an empty roster.
    pub fn decode(body: Option<&[u8]>) -> Self {
        body.map_or_else(Self::default, |body| {
            serde_json::from_slice(body).unwrap_or_else(|error| unreachable!("only `encode` writes it: {error}"))
        })
    }

    /// Returns the body of the document.
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_else(|error| unreachable!("numbers and maps are valid JSON: {error}"))
    }

    /// Returns the duration of a member's leases, if it is listed.
    pub fn listed(&self, node: u64) -> Option<DurationMs> {
        self.holders.get(&node).filter(|holder| holder.released.is_none()).map(|holder| holder.duration)
    }

    /// Whether the member has to wait before it is listed again.
    pub fn is_backing_off(&self, node: u64, now: Timestamp) -> bool {
        self.backoffs.get(&node).is_some_and(|backoff| now < backoff.until)
    }

    /// Whether a [`RosterCommand::Hold`] of the member would be accepted.
    pub fn admits(&self, node: u64, now: Timestamp) -> bool {
        !self.disabled && !self.holders.contains_key(&node) && !self.is_backing_off(node, now)
    }

    /// Returns the roster after the command in the entry at `index`; `None` if it does not apply in this state.
    pub fn after(mut self, command: RosterCommand, index: u64, now: Timestamp) -> Option<Self> {
        self.backoffs.retain(|_, backoff| now < backoff.until + LONGEST_BACKOFF);
        match command {
            RosterCommand::Hold { node, duration } => {
                self.admits(node, now).then_some(())?;
                self.holders.insert(node, Holder { duration, released: None });
            }
            RosterCommand::Release { node, cause } => {
                self.holders.get_mut(&node).filter(|holder| holder.released.is_none())?.released = Some(index);
                let length = match (cause, self.backoffs.get(&node)) {
                    (ReleaseCause::Shutdown | ReleaseCause::Idle | ReleaseCause::Settings, _) => return Some(self),
                    (ReleaseCause::Unresponsive, Some(last)) => DurationMs(2 * last.length.0).min(LONGEST_BACKOFF),
                    // A member that is being removed must not come back meanwhile.
                    (ReleaseCause::Unresponsive | ReleaseCause::Removed, _) => FIRST_BACKOFF,
                };
                self.backoffs.insert(node, Backoff { length, until: now + length });
            }
            RosterCommand::Forget { node, released } => {
                self.holders.remove(&node).filter(|holder| holder.released == Some(released))?;
            }
            RosterCommand::Disable => {
                self.disabled = true;
                self.holders.values_mut().for_each(|holder| _ = holder.released.get_or_insert(index));
            }
            RosterCommand::Enable => self.disabled = false,
        }
        Some(self)
    }

    /// Returns the roster of a cluster that is restored from this one, and so has none of its members.
    #[must_use]
    pub fn after_restore(&self) -> Self {
        Self { disabled: self.disabled, ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::{RosterCommand::*, *};

    const HOLD: RosterCommand = Hold { node: 1, duration: DurationMs(2000) };

    fn at(seconds: u64) -> Timestamp {
        Timestamp(seconds * 1000)
    }

    /// Lists, releases and forgets member 1.
    fn cycle(roster: Roster, cause: ReleaseCause, now: Timestamp) -> Roster {
        let commands = [HOLD, Release { node: 1, cause }, Forget { node: 1, released: 2 }];
        (1..).zip(commands).try_fold(roster, |roster, (index, it)| roster.after(it, index, now)).expect("applies")
    }

    #[test]
    fn a_row_stays_as_it_is_until_its_release_is_forgotten() {
        let after = |roster: &Roster, command| roster.clone().after(command, 7, at(0));
        let shorter = Hold { node: 1, duration: DurationMs(500) };
        let listed = after(&Roster::default(), HOLD).unwrap();
        let released = after(&listed, Release { node: 1, cause: ReleaseCause::Idle }).unwrap();
        assert_eq!((listed.listed(1), released.listed(1)), (Some(DurationMs(2000)), None));
        for roster in [&listed, &released] {
            assert_eq!((after(roster, shorter), after(roster, Forget { node: 1, released: 6 })), (None, None));
        }
        assert_eq!(after(&released, Release { node: 1, cause: ReleaseCause::Unresponsive }), None);
        assert_eq!(after(&released, Forget { node: 1, released: 7 }), Some(Roster::default()));
    }

    #[test]
    fn the_backoff_of_an_unresponsive_member_doubles_and_ends_after_a_quiet_time() {
        let (mut roster, mut now) = (Roster::default(), 0);
        for (quiet, seconds) in [10, 20, 40, 80, 160, 320, 600, 600].map(|it| (0, it)).into_iter().chain([(600, 10)]) {
            now += quiet;
            roster = cycle(roster, ReleaseCause::Unresponsive, at(now));
            now += seconds;
            assert!(!roster.admits(1, at(now - 1)) && roster.admits(1, at(now)), "{seconds} s");
        }
        assert!(cycle(roster, ReleaseCause::Shutdown, at(now)).admits(1, at(now)));
    }

    #[test]
    fn disabling_releases_all_and_survives_a_restore() {
        let after = |roster: Roster, command, index| roster.after(command, index, at(0)).unwrap();
        let disabled = after(after(after(Roster::default(), HOLD, 1), Disable, 2), Disable, 3);
        assert_eq!(disabled.holders[&1].released, Some(2));
        let restored = disabled.after_restore();
        assert!(restored.holders.is_empty() && !restored.admits(1, at(0)));
        assert!(after(restored, Enable, 4).admits(1, at(0)));
    }

    #[test]
    fn the_stored_format_stays() {
        let stored = r#"{"disabled":false,"holders":{"1":{"duration":2000,"released":null}},"backoffs":{"1":{"length":10000,"until":10000}}}"#;
        let roster = cycle(Roster::default(), ReleaseCause::Unresponsive, at(0)).after(HOLD, 4, at(10)).unwrap();
        assert_eq!((roster.encode(), Roster::decode(Some(stored.as_bytes()))), (stored.into(), roster));
    }
}
