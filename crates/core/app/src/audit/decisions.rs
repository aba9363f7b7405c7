//! Audit record of policy decisions: one structured event per decision.
//!
//! | topic                                 | here                                                  |
//! |---------------------------------------|-------------------------------------------------------|
//! | complete or a sample, per policy set  | [`DecisionLogSettings`], [`Share`]                               |
//! | full queue: drop and count, or reject | [`WhenFull`], [`Audit::record`](super::Audit::record) |
//! | metric of dropped events              | [`telemetry::DECISION_EVENTS`]                        |
//! | contains no user names                | [`Event::subject`]                                    |
//! | version of the policy set             | [`Event::version`]                                    |
//! | low cost, never blocks a request      | `queue`, `event`                                      |
//!
//! Events are written to the log with the target [`TARGET`]. The log filter applies to them, and they have the format
//! of other log lines.

mod event;

pub use event::{Event, Principal, Purpose, TARGET};

use super::{WhenFull, queue::Counted, sample::Share};
use quorate_base::telemetry::{self, log::LogFormat};
use quorate_raft::RealmPath;
use std::{
    collections::BTreeMap,
    io::{self, Write},
};

/// Size from which buffered lines are written to the log, in bytes. The last line may exceed it.
const PIECE: usize = 64 << 10;

/// Metric that counts recorded decisions.
pub(super) const COUNTED: Counted = Counted(telemetry::DECISION_EVENTS);

/// Settings for recording decisions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecisionLogSettings {
    /// Share for policy sets without their own setting.
    pub share: Share,
    /// Share by realm and policy set, with the name in lower case.
    pub sets: BTreeMap<(String, String), Share>,
    /// Behaviour when the queue is full.
    pub when_full: WhenFull,
    /// Capacity of the queue, in events.
    pub queue: usize,
}

impl Default for DecisionLogSettings {
    fn default() -> Self {
        Self { share: Share::ALL, sets: BTreeMap::new(), when_full: WhenFull::Drop, queue: 8192 }
    }
}

/// Parses `{realm}:{policy set}={share}`, as in `/alpha:oauth2Scopes=all`, for [`DecisionLogSettings::sets`].
///
/// # Errors
/// Description of the mistake.
pub fn named_set(text: &str) -> Result<((String, String), Share), String> {
    let wrong = || format!("`{text}` is not REALM:SET=SHARE");
    let (place, share) = text.rsplit_once('=').ok_or_else(wrong)?;
    let (realm, set) = place.split_once(':').ok_or_else(wrong)?;
    if !realm.starts_with('/') || set.is_empty() {
        return Err(wrong());
    }
    let share = share.parse().map_err(|error| format!("`{text}`: {error}"))?;
    Ok(((realm.to_owned(), set.to_lowercase()), share))
}

impl DecisionLogSettings {
    /// Returns the share of decisions about `set` to record.
    pub(super) fn share_of(&self, realm: &RealmPath, set: &str) -> Share {
        match self.sets.is_empty() {
            true => self.share,
            false => *self.sets.get(&(realm.as_str().to_owned(), set.to_lowercase())).unwrap_or(&self.share),
        }
    }
}

/// Returns a writer to the log with lines in the given `format`.
pub(super) fn to_log(format: LogFormat) -> impl FnMut(&mut Vec<Event>) + Send + 'static {
    let mut lines = Vec::with_capacity(PIECE);
    move |events| log(events, format, &mut lines)
}

/// Writes events to standard error in large pieces, if the log filter allows it.
fn log(events: &mut Vec<Event>, format: LogFormat, lines: &mut Vec<u8>) {
    if !tracing::enabled!(target: TARGET, tracing::Level::INFO) {
        return;
    }
    let send = |lines: &mut Vec<u8>| {
        // If the log cannot be written, there is no place to report that.
        drop(io::stderr().lock().write_all(lines));
        lines.clear();
    };
    for event in events.drain(..) {
        event.write(format, lines);
        if lines.len() >= PIECE {
            send(lines);
        }
    }
    if !lines.is_empty() {
        send(lines);
    }
}

#[cfg(test)]
mod tests {
    use super::{event::tests::event, *};
    use crate::audit::{Audit, Full};
    use std::{sync::mpsc::channel, time::Duration};

    fn settings(decisions: DecisionLogSettings) -> crate::audit::AuditSettings {
        crate::audit::AuditSettings { decisions, ..Default::default() }
    }

    #[test]
    fn exceptions_are_read() {
        let (place, share) = named_set("/alpha:My Set=10%").expect("a set");
        assert_eq!((place, share), (("/alpha".to_owned(), "my set".to_owned()), "10%".parse().expect("a share")));
        for wrong in ["", "alpha:x=all", "/alpha=all", "/alpha:=all", "/alpha:x", "/alpha:x=some"] {
            assert!(named_set(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_share_of_decisions_is_recorded_set_by_set() {
        let sets = ["/:all=all", "/:none=none"].map(|text| named_set(text).expect("a set"));
        let share = "25%".parse().expect("a share");
        let audit = Audit::to(
            settings(DecisionLogSettings { share, sets: sets.into(), ..DecisionLogSettings::default() }),
            drop,
        );
        let audit = audit.expect("a thread");
        let root = RealmPath::root();
        let count = |set: &str| (0..10_000).filter(|_| audit.wants(&root, set)).count();
        assert_eq!((count("ALL"), count("none")), (10_000, 0));
        let quarter = count("other");
        assert!((2200..2800).contains(&quarter), "{quarter}");
    }

    /// A blocked writer never delays a decision. Lost events are counted, or the decision is rejected.
    #[test]
    fn a_full_queue_drops_or_refuses() {
        for (when_full, expected) in [(WhenFull::Drop, Ok(())), (WhenFull::Refuse, Err(Full))] {
            let (free, wait) = channel::<()>();
            let (told, heard) = channel();
            let audit = Audit::to(
                settings(DecisionLogSettings { queue: 2, when_full, ..DecisionLogSettings::default() }),
                move |event| {
                    told.send(event.resource).expect("somebody listens");
                    wait.recv().unwrap_or_default();
                },
            )
            .expect("a thread");
            audit.record(event("a")).expect("room");
            assert_eq!(heard.recv().as_deref(), Ok("a"), "the writer holds it");
            audit.record(event("b")).expect("room");
            audit.record(event("c")).expect("room");
            assert_eq!(audit.record(event("lost")), expected);
            drop(free);
            assert_eq!((heard.recv().as_deref(), heard.recv().as_deref()), (Ok("b"), Ok("c")));
            audit.record(event("d")).expect("room again");
            assert_eq!(heard.recv().as_deref(), Ok("d"));
            assert!(audit.settle(Duration::from_secs(10)), "all is written");
        }
    }

    /// Recorded events are written even after the recorder is dropped.
    #[test]
    fn the_last_events_are_written() {
        let (told, heard) = channel();
        let audit = Audit::to(settings(DecisionLogSettings::default()), move |event| {
            told.send(event.resource).unwrap_or_default()
        });
        let audit = audit.expect("a thread");
        for n in 0..100 {
            audit.record(event(&n.to_string())).expect("room");
        }
        drop(audit);
        let expected: Vec<String> = (0..100).map(|n| n.to_string()).collect();
        assert_eq!(heard.iter().collect::<Vec<_>>(), expected);
    }
}
