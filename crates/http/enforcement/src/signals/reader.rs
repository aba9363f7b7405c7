//! Reading a stream: the events that it has not got yet, as security event tokens, and their acknowledgement. Push, poll
//! and the plain list all read through this file.
//!
//! | source        | requirement                                                 | implemented in   |
//! |---------------|-------------------------------------------------------------|------------------|
//! | RFC 8417 §2.2 | `iss`, `aud`, `iat`, `jti`, `txn`, `events`                 | [`Reader::sign`] |
//! | SSF §4.1      | typed `secevent+jwt`; neither `sub` nor `exp`               | [`Reader::sign`] |
//! | RFC 8935 §2   | an event has the same `jti` on every node, at every attempt | [`Item::jti`]    |
//! | G8            | a receiver that has lost events learns so before any other  | [`Reader::page`] |

use super::{
    event::{EventRenderer, EventType, RenderedEvent},
    management,
    receiver::{Receiver, no_stream},
    settings::StreamSettings,
};
use actix_web::web;
use quorate_app::{app::AppState, identity::issuers::RealmIssuers};
use quorate_crypto::{
    jose::SignatureAlgorithm,
    keys::{Algorithm, Purpose},
};
use quorate_raft::{
    RealmPath,
    events::{Fact, StreamId},
    signals::{Feed, Record, Status, Stream, StreamStep},
};
use quorate_tokens::error::{Code, Error, Result};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc, time::Duration};
use tokio::time::{Instant, sleep, timeout_at};

/// Longest time for which a request waits for an event.
pub const LONGEST_WAIT: Duration = Duration::from_secs(10);

/// Pause after events that were not for the stream, so that a busy realm does not keep idle streams busy.
const SKIP_PAUSE: Duration = Duration::from_millis(10);

/// Something to deliver.
#[derive(Clone)]
pub enum Item {
    /// Notice that events are missing, up to the one with this number.
    Loss(u64),
    Event(Arc<Record>),
}

impl Item {
    pub fn number(&self) -> u64 {
        match self {
            Self::Loss(number) => *number,
            Self::Event(record) => record.number,
        }
    }

    /// Returns the id of its token. The time is in it, because two clusters from one backup count alike.
    pub fn jti(&self, stream: StreamId) -> String {
        match self {
            Self::Loss(number) => format!("{stream}.{number}.lost"),
            Self::Event(record) => format!("{stream}.{}.{}", record.number, record.at.0),
        }
    }
}

/// Items that a receiver has acknowledged.
#[derive(Default)]
pub struct Acknowledged {
    /// Number of the event up to which it needs none.
    pub through: u64,
    pub events: BTreeSet<u64>,
}

impl Acknowledged {
    /// Adds the item with this `jti`, if it is one of the stream.
    pub fn add(&mut self, stream: StreamId, jti: &str) {
        let Some((number, rest)) = jti.strip_prefix(&format!("{stream}.")).and_then(|rest| rest.split_once('.')) else {
            return;
        };
        match (number.parse::<u64>(), rest) {
            (Ok(number), "lost") => self.through = self.through.max(number),
            (Ok(number), _) => drop(self.events.insert(number)),
            (Err(_), _) => {}
        }
    }
}

/// The next items of a stream.
pub struct Page {
    pub items: Vec<Item>,
    /// Number of the last event that was looked at.
    pub through: u64,
    /// Whether further items wait.
    pub has_more: bool,
}

/// A stream with its receiver and events, at one moment.
pub struct Reader {
    app: AppState,
    pub id: StreamId,
    pub stream: Arc<Stream>,
    pub settings: StreamSettings,
    pub feed: Arc<Feed>,
    receiver: Receiver,
}

impl Reader {
    /// Returns the stream as the views show it now.
    ///
    /// # Errors
    /// 404 if it is gone, or if its receiver may have no events now.
    pub fn of(app: &AppState, realm: &RealmPath, id: StreamId) -> Result<Self> {
        let feed = app.views().feed(realm).ok_or_else(no_stream)?;
        let stream = feed.streams().get(&id).ok_or_else(no_stream)?.clone();
        let receiver = Receiver::find(app, &stream.receiver).ok_or_else(no_stream)?;
        Ok(Self { app: app.clone(), id, settings: StreamSettings::of(&stream)?, stream, feed, receiver })
    }

    /// Returns the same stream as it is now.
    fn again(&self) -> Result<Self> {
        Self::of(&self.app, &self.stream.receiver.realm, self.id)
    }

    /// Whether the stream has to get this event, and has not acknowledged it.
    fn needs(&self, record: &Record) -> bool {
        let is_meant = match &record.fact {
            Fact::Verification { stream, .. } => *stream == self.id,
            fact => self.receiver.may_see(&self.app, fact) && self.settings.wants(EventType::of(fact)),
        };
        is_meant && !self.stream.acknowledged.contains(&record.number)
    }

    /// Whether the stream is unchanged, and its receiver may still have the item.
    pub fn still_needs(&self, item: &Item) -> bool {
        self.again().is_ok_and(|now| {
            now.stream.revision == self.stream.revision && !matches!(item, Item::Event(record) if !now.needs(record))
        })
    }

    /// Returns at most `most` items after the event with the number `from`; none unless the stream is enabled.
    fn page(&self, from: u64, most: usize) -> Page {
        if self.stream.status != Status::Enabled {
            return Page { items: Vec::new(), through: from, has_more: false };
        }
        let loss = (from < self.feed.dropped()).then(|| Item::Loss(self.feed.dropped()));
        let events = self.feed.after(from).filter(|record| self.needs(record)).cloned().map(Item::Event);
        let mut all = loss.into_iter().chain(events);
        let items: Vec<Item> = all.by_ref().take(most).collect();
        let has_more = all.next().is_some();
        let through = if has_more { items.last().map_or(from, Item::number) } else { self.feed.last().max(from) };
        Page { items, through, has_more }
    }

    /// Waits for items after the event with the number `from`, at most for `patience`. Returns them with the stream as it
    /// is then.
    ///
    /// # Errors
    /// As [`Self::of`].
    pub async fn next(&self, mut from: u64, most: usize, patience: Duration) -> Result<(Self, Page)> {
        let (deadline, mut changes) = (Instant::now() + patience, self.app.views().feeds.subscribe());
        loop {
            let reader = self.again()?;
            let page = reader.page(from.max(reader.stream.position), most);
            if !page.items.is_empty() || page.has_more || Instant::now() >= deadline {
                return Ok((reader, page));
            }
            from = page.through;
            let changed = async {
                sleep(SKIP_PAUSE).await;
                changes.changed().await
            };
            // After the deadline, there is one more look.
            let _ = timeout_at(deadline, changed).await;
        }
    }

    /// Records in the log what the receiver has taken, and moves on over events that are not for it.
    ///
    /// # Errors
    /// Without a decision; 404 if the stream is gone.
    pub async fn acknowledge(&self, Acknowledged { through, events }: Acknowledged) -> Result<()> {
        let mut through = through.max(self.stream.position);
        if through >= self.feed.dropped() {
            let is_settled = |record: &&Arc<Record>| events.contains(&record.number) || !self.needs(record);
            through = self.feed.after(through).take_while(is_settled).last().map_or(through, |record| record.number);
        }
        let also: Vec<u64> = events.into_iter().filter(|number| *number > through).collect();
        if through == self.stream.position && also.is_empty() {
            return Ok(());
        }
        let step = StreamStep::Acknowledge { through, also };
        management::done(management::propose(&self.app, &self.stream.receiver.realm, self.id, step).await?)
    }

    /// Returns an item in the format for the receiver.
    ///
    /// # Errors
    /// As [`EventRenderer::render`].
    pub fn render(&self, item: &Item) -> Result<RenderedEvent> {
        match item {
            Item::Loss(_) => Ok(RenderedEvent::loss(self.id)),
            Item::Event(record) => {
                EventRenderer { app: &self.app, receiver: &self.receiver, issuer: &self.settings.issuer }.render(record)
            }
        }
    }

    fn claims(&self, item: &Item) -> Result<Value> {
        let RenderedEvent { event_type, subject, members } = self.render(item)?;
        let at = match item {
            Item::Loss(_) => self.app.views().now(),
            Item::Event(record) => record.at,
        };
        Ok(json!({
            "iss": self.settings.issuer,
            "aud": self.receiver.id(),
            "iat": at.unix_secs(),
            "jti": item.jti(self.id),
            "txn": format!("{}.{}", item.number(), at.0),
            "sub_id": subject,
            "events": { event_type.uri(): members },
        }))
    }

    /// Returns the tokens of items. They are signed like the receiver's ID tokens if a key of the realm does that, and
    /// with RS256 otherwise; on another thread, because that takes long.
    ///
    /// # Errors
    /// `server_error` if there is no key.
    pub async fn sign(&self, items: &[Item]) -> Result<Vec<String>> {
        let algorithm = match self.receiver.client.as_ref().and_then(|client| client.id_token_algorithm) {
            Some(SignatureAlgorithm::Key(algorithm)) => algorithm,
            _ => Algorithm::RS256,
        };
        let (ring, all) = (
            self.app.ring_of(&self.stream.receiver.realm)?,
            items.iter().map(|item| self.claims(item)).collect::<Result<Vec<_>>>()?,
        );
        let (app, realm) = (self.app.clone(), self.stream.receiver.realm.clone());
        let signed = web::block(move || {
            let (key, issuers) = (ring.signer(Purpose::OpenId, algorithm)?, RealmIssuers::new(&app, &realm));
            all.iter()
                .map(|claims| Ok(key.sign_as(&issuers, "secevent+jwt", algorithm, claims)?))
                .collect::<Result<Vec<_>>>()
        });
        signed.await.map_err(|_| Error::of(Code::ServerError))?
    }
}
