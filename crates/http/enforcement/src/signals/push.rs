//! Delivery by push (RFC 8935). The leader does it, and finds all of it in replicated state, so the next leader goes on
//! after the last acknowledgement.
//!
//! | rule                                                                       | implemented in |
//! |----------------------------------------------------------------------------|----------------|
//! | an event is sent once the former one of its subject was taken              | `round`        |
//! | the subjects of a round are served side by side                            | `AT_ONCE`      |
//! | RFC 8935 §2.3, §4: only an event that is invalid in itself is not repeated | `send`         |
//! | no address of this machine or of the local link, no redirects              | `WebClient`    |

use super::{
    reader::{Acknowledged, Item, Page, Reader},
    settings::{Destination, StreamSettings},
};
use futures_util::{StreamExt, stream};
use quorate_app::{app::AppState, state::principal::user_id};
use quorate_base::telemetry::{SIGNALS, label};
use quorate_raft::{
    LogPosition, RealmPath,
    events::{Fact, StreamId, Whose},
    signals::Status,
};
use quorate_tokens::error::Result;
use serde_json::Value;
use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};
use tokio::{
    task::{AbortHandle, JoinSet},
    time::sleep,
};

/// Time between two looks at the streams and the leadership.
const TICK: Duration = Duration::from_millis(100);
/// Maximum number of events between two acknowledgements in the log. A new leader may repeat as many.
const ROUND: usize = 512;
/// Maximum number of requests that a stream has in flight.
const AT_ONCE: usize = 32;
/// Time after which a stream without events of its own acknowledges those of others.
const IDLE: Duration = Duration::from_secs(10);
/// First and longest pause after a failure. It doubles while no event is taken.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// Result of an attempt to deliver an event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Delivery {
    Taken,
    /// The receiver has it, and calls it invalid.
    Rejected,
    Failed,
}

pub(super) fn count(delivery: Delivery, events: usize) {
    let outcome = match delivery {
        Delivery::Taken => "taken",
        Delivery::Rejected => "refused",
        Delivery::Failed => "failed",
    };
    metrics::counter!(SIGNALS, label::OUTCOME => outcome).increment(events as u64);
}

/// Tells operators that a receiver is being told of a loss.
pub(super) fn note_loss(reader: &Reader) {
    metrics::counter!(SIGNALS, label::OUTCOME => "lost").increment(1);
    let receiver = &reader.stream.receiver;
    tracing::warn!(
        realm = %receiver.realm, receiver = &*receiver.id, stream = %reader.id,
        "a stream has lost events; notifying its receiver. Speed up the receiver, or delete the stream"
    );
}

/// Pushes events whenever this node `leads`, until the future is dropped. Sleeps while there is no stream.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    let mut feeds = app.views().feeds.subscribe();
    // One job for each revision of a stream.
    let (mut jobs, mut started) = (JoinSet::new(), BTreeMap::<(StreamId, LogPosition), AbortHandle>::new());
    loop {
        if started.is_empty() && feeds.wait_for(|feeds| !feeds.is_empty()).await.is_err() {
            return;
        }
        let now = if leads() { feeds.borrow().clone() } else { BTreeMap::new() };
        let mut former = std::mem::take(&mut started);
        for (id, stream) in now.values().flat_map(|feed| feed.streams()) {
            let job = former.remove(&(*id, stream.revision)).unwrap_or_else(|| {
                let (app, realm, id) = (app.clone(), stream.receiver.realm.clone(), *id);
                let is_pushed =
                    stream.status == Status::Enabled && StreamSettings::of(stream).is_ok_and(|it| it.push.is_some());
                jobs.spawn_local(async move {
                    if is_pushed {
                        deliver(&app, &realm, id).await;
                    }
                })
            });
            started.insert((*id, stream.revision), job);
        }
        former.values().for_each(AbortHandle::abort);
        while jobs.try_join_next().is_some() {}
        drop(now);
        sleep(TICK).await;
    }
}

/// Pushes the events of a stream, until the future is dropped.
async fn deliver(app: &AppState, realm: &RealmPath, id: StreamId) {
    // The views of a new leader may still show what was deleted.
    while app.read_barrier().await.is_err() {
        sleep(FIRST_PAUSE).await;
    }
    let mut pause = FIRST_PAUSE;
    loop {
        let (has_moved, has_failed) = step(app, realm, id).await.unwrap_or_else(|error| {
            tracing::debug!(stream = %id, cause = error.description(), "event delivery for a stream is delayed");
            (false, true)
        });
        if has_moved {
            pause = FIRST_PAUSE;
        }
        if has_failed {
            sleep(pause).await;
            pause = (pause * 2).min(LONGEST_PAUSE);
        }
    }
}

/// Waits for events, sends them, and acknowledges those that were taken. Returns whether any was taken, and whether any
/// was not.
async fn step(app: &AppState, realm: &RealmPath, id: StreamId) -> Result<(bool, bool)> {
    let reader = Reader::of(app, realm, id)?;
    let (reader, Page { items, through, .. }) = reader.next(reader.stream.position, ROUND, IDLE).await?;
    let Some(destination) = &reader.settings.push else { return Ok((false, true)) };
    let sender = Sender {
        app,
        reader: &reader,
        destination,
        authorization: destination.authorization(app)?,
        failures: Cell::new(0),
        taken: RefCell::default(),
    };
    let mut events = items.as_slice();
    if let [loss @ Item::Loss(_), rest @ ..] = events {
        if !sender.pass(loss).await {
            return Ok((false, true));
        }
        note_loss(&reader);
        events = rest;
    }
    sender.round(events).await;
    let taken = sender.taken.take();
    let has_moved = !taken.is_empty();
    let open = events.iter().map(Item::number).find(|number| !taken.contains(number));
    let through = open.map_or(through, |open| open - 1);
    reader.acknowledge(Acknowledged { through, events: taken }).await?;
    Ok((has_moved || open.is_none(), open.is_some()))
}

/// Events that have to arrive in order: those of one user, or else of one client or agent, or of one policy set.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Subject<'e> {
    User(String),
    Application(&'e str),
    PolicySet(&'e str),
    Other,
}

impl<'e> Subject<'e> {
    fn of(item: &'e Item) -> Self {
        let Item::Event(record) = item else { return Self::Other };
        let whose = match &record.fact {
            Fact::TokenRevoked { user: Some(user), .. } | Fact::PasswordChanged(user) => {
                return Self::User(user_id(user.as_str()));
            }
            Fact::TokenRevoked { client, .. } => return Self::Application(client.as_str()),
            Fact::PolicyChanged { set, .. } | Fact::ApiDeleted { set, .. } => return Self::PolicySet(set),
            Fact::Verification { .. } => return Self::Other,
            Fact::TokensRevoked(whose) | Fact::SessionEnded { whose, .. } | Fact::SessionsEnded { whose, .. } => whose,
        };
        match whose {
            Whose::User(user) => Self::User(user_id(user.as_str())),
            Whose::Application(id) => Self::Application(id.as_str()),
            Whose::Realm => Self::Other,
        }
    }
}

/// Sends the events of one round.
struct Sender<'s> {
    app: &'s AppState,
    reader: &'s Reader,
    destination: &'s Destination,
    authorization: Option<String>,
    failures: Cell<usize>,
    /// Numbers of the items that the receiver has.
    taken: RefCell<BTreeSet<u64>>,
}

impl Sender<'_> {
    /// Sends the events of each subject up to the first that fails. After many failures, the receiver is left alone.
    async fn round(&self, events: &[Item]) {
        let mut by_subject: BTreeMap<Subject<'_>, Vec<&Item>> = BTreeMap::new();
        for event in events {
            by_subject.entry(Subject::of(event)).or_default().push(event);
        }
        let mut lines: Vec<Vec<&Item>> = by_subject.into_values().collect();
        lines.sort_by_key(|line| line.first().map(|oldest| oldest.number()));
        let sent = stream::iter(lines).for_each_concurrent(AT_ONCE, |line| async move {
            for event in line {
                if self.failures.get() >= AT_ONCE || !self.pass(event).await {
                    break;
                }
            }
        });
        sent.await;
    }

    /// Makes one attempt. Returns whether the receiver has the item.
    async fn pass(&self, item: &Item) -> bool {
        if !self.reader.still_needs(item) {
            return false;
        }
        let (delivery, cause) = self.send(item).await;
        count(delivery, 1);
        let (stream, receiver) = (self.reader.id, &*self.reader.stream.receiver.id);
        match delivery {
            Delivery::Taken => {}
            Delivery::Rejected => {
                tracing::warn!(
                    receiver, %stream, cause,
                    "a receiver rejected an event as invalid; it will not be retried"
                );
            }
            Delivery::Failed => {
                if self.failures.replace(self.failures.get() + 1) == 0 {
                    tracing::warn!(receiver, %stream, cause, "event delivery failed: check the receiver's endpoint");
                }
                return false;
            }
        }
        self.taken.borrow_mut().insert(item.number());
        true
    }

    /// Sends an item. Returns the result, and its cause for the log.
    async fn send(&self, item: &Item) -> (Delivery, String) {
        let token = match self.reader.sign(std::slice::from_ref(item)).await {
            Ok(tokens) => tokens.concat(),
            Err(error) => return (Delivery::Failed, format!("it cannot be signed: {}", error.description())),
        };
        if !self.app.site().may_call(&self.destination.url) {
            return (Delivery::Failed, "its address does not begin with https".into());
        }
        let (url, authorization) = (&self.destination.url, self.authorization.as_deref());
        let response = match self.app.web_client().notify(url, authorization, "application/secevent+jwt", token).await {
            Ok(response) => response,
            Err(error) => return (Delivery::Failed, error.to_string()),
        };
        let parsed = || serde_json::from_slice::<Value>(response.body()).unwrap_or_default();
        match response.status().as_u16() {
            200..300 => (Delivery::Taken, String::new()),
            // Keys, credentials and settings of the receiver can be put right, so other errors are no reason to give up.
            400 if parsed()["err"] == "invalid_request" => (Delivery::Rejected, "invalid_request".into()),
            400 if parsed()["err"] == "invalid_state" => (Delivery::Rejected, "invalid_state".into()),
            status => (Delivery::Failed, format!("it answered {status}")),
        }
    }
}
