//! The snapshot format: writes a frozen state as parts, and builds a state from them.

use super::{Frozen, State};
use crate::{
    actor_set::Clock,
    actors::ActorState,
    attempts::{Attempts, Counter},
    blacklist,
    blacklist::Blacklist,
    codec::{self, CodecError},
    documents::{Document, DocumentKey, Documents, StoredDocuments},
    formats::{FormatLevel, Leveled},
    grant_sets::{
        AccessToken, Contents, GrantSets, RefreshTokens, StoredCode, Template, devices::StoredDevice,
        refresh::StoredRefresh,
    },
    ids::{GrantId, ProposalId},
    journeys::{Journeys, SuspendedJourney},
    limits::SHARDS,
    live_tokens::TokenId,
    outcome::Outcome,
    sessions::{Session, Sessions},
    signals::{Signals, Stored},
    table::{Checkpoint, StateStore, Table},
    time::Timestamp,
    token::TokenHash,
    transactions::{Transaction, Transactions},
};
use bytes::Bytes;

use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, sync::Arc};

/// Part of a snapshot. The same state gives the same parts on every node (G9).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part(pub Vec<u8>);

impl Part {
    /// Returns the format level that a node needs to read this part.
    ///
    /// # Errors
    /// Fails if this build cannot read it.
    pub fn level(&self) -> Result<FormatLevel, CodecError> {
        codec::decode::<Content>(&self.0).map(|content| content.level())
    }

    /// Returns the documents in this part.
    ///
    /// # Errors
    /// Fails if this build cannot read it.
    pub fn documents(&self) -> Result<Vec<(DocumentKey, Document)>, CodecError> {
        Ok(if let Content::Documents(documents) = codec::decode(&self.0)? { documents } else { Vec::new() })
    }

    /// Whether this part is [`Content::Documents`] or [`Content::Refresh`], by its tag.
    fn has_only_table_records(&self) -> bool {
        matches!(self.0[..], [codec::VERSION, 6 | 15, ..])
    }
}

/// Target size of a part: small enough for one record of the store, unless a single item is larger.
const PART_BYTES: usize = 4096;

/// Content of a part. The order of the variants is part of the snapshot format.
#[derive(Debug, Serialize, Deserialize)]
enum Content {
    /// A shard's log time and its revoked grants.
    Shard(u8, Timestamp, Vec<(GrantId, Timestamp)>),
    /// Templates used by the access and ended parts of the shard that follow: number and content.
    Templates(u8, Vec<(u32, Template)>),
    Access(u8, Vec<(TokenHash, StoredAccess)>),
    Codes(u8, Vec<(TokenHash, StoredCode)>),
    Blacklist(Timestamp, Vec<(TokenHash, Timestamp)>),
    Sessions(Timestamp, Vec<(TokenHash, Session)>),
    Documents(Vec<(DocumentKey, Document)>),
    /// Log time of the documents, and outcomes of retries, each with the time of its deletion.
    Outcomes(Timestamp, Vec<(ProposalId, Outcome, Timestamp)>),
    /// Log time of the whole state. Actors that got no commands for a while are behind it.
    Clock(Timestamp),
    /// Ended tokens of a shard, and until when each is kept.
    Ended(u8, Vec<(TokenHash, StoredAccess, Timestamp)>),
    /// Ended sessions, and until when each is kept.
    EndedSessions(Vec<(TokenHash, Session, Timestamp)>),
    /// Items that were used once: hash, proposal id, and until when the record is kept.
    Spent(Vec<(TokenHash, ProposalId, Timestamp)>),
    /// Outcomes of copies of session commands, each with the time of its deletion.
    SessionOutcomes(Vec<(ProposalId, Outcome, Timestamp)>),
    /// Log time of the failed attempts, and their counters.
    Attempts(Timestamp, Vec<(TokenHash, Counter)>),
    /// Log time of the transactions, and transactions.
    Transactions(Timestamp, Vec<(TokenHash, Transaction)>),
    /// Refresh tokens of a shard.
    Refresh(u8, Vec<(TokenHash, StoredRefresh)>),
    /// Requests of devices in a shard.
    Devices(u8, Vec<(TokenHash, StoredDevice)>),
    /// Outcomes of copies of a shard's refreshes, each with the time of its deletion.
    GrantOutcomes(u8, Vec<(ProposalId, Outcome, Timestamp)>),
    /// Log time of the suspended journeys, and journeys. Only written if there are any.
    Journeys(Timestamp, Vec<(TokenHash, SuspendedJourney)>),
    /// Streams, their events, and outcomes of copies of their commands. Only written if there are any.
    Signals(Vec<Stored>),
    /// Format level, from level 3 on. It comes first, so that a build that does not support the level reads no further.
    Level(FormatLevel),
}

/// A part may only be written for state that commands of its level have created.
#[deny(clippy::wildcard_enum_match_arm, clippy::match_wildcard_for_single_variants)]
impl Leveled for Content {
    fn level(&self) -> FormatLevel {
        let of_outcomes = |outcomes: &[(ProposalId, Outcome, Timestamp)]| {
            outcomes.iter().map(|(_, outcome, _)| outcome.level()).max().unwrap_or(FormatLevel::L1)
        };
        match self {
            Self::Shard(..)
            | Self::Templates(..)
            | Self::Access(..)
            | Self::Codes(..)
            | Self::Blacklist(..)
            | Self::Sessions(..)
            | Self::Clock(_)
            | Self::Ended(..)
            | Self::EndedSessions(_)
            | Self::Spent(_)
            | Self::Attempts(..)
            | Self::Transactions(..) => FormatLevel::L1,
            Self::Documents(documents) => {
                documents.iter().map(|(key, _)| key.kind.level()).max().unwrap_or(FormatLevel::L1)
            }
            Self::Outcomes(_, outcomes) | Self::SessionOutcomes(outcomes) => of_outcomes(outcomes),
            Self::Refresh(..) | Self::Devices(..) | Self::Journeys(..) | Self::Signals(_) => FormatLevel::L2,
            Self::GrantOutcomes(_, outcomes) => FormatLevel::L2.max(of_outcomes(outcomes)),
            Self::Level(level) => FormatLevel::L3.max(*level),
        }
    }
}

/// Access token with the number of its template.
#[derive(Debug, Serialize, Deserialize)]
struct StoredAccess {
    template: u32,
    grant: GrantId,
    issued: Timestamp,
    expires: Timestamp,
    auth_time: u64,
    audit_counter: u64,
}

/// Groups items into parts of about [`PART_BYTES`].
fn pack<T: Serialize>(
    items: impl Iterator<Item = T>,
    estimate: usize,
    mut content: impl FnMut(Vec<T>) -> Content,
    out: &mut dyn FnMut(Part) -> std::io::Result<()>,
) -> std::io::Result<()> {
    let per_part = (PART_BYTES / estimate).max(1);
    let mut group = Vec::with_capacity(per_part);
    for item in items {
        group.push(item);
        if group.len() == per_part {
            out(Part(codec::encode(&content(std::mem::take(&mut group)))?))?;
        }
    }
    if !group.is_empty() {
        out(Part(codec::encode(&content(group))?))?;
    }
    Ok(())
}

/// As [`pack`], for items that a table holds encoded. They are copied into `empty`, whose last field is their list.
fn pack_encoded(
    items: impl Iterator<Item = Bytes>,
    per_part: u8,
    empty: &Content,
    out: &mut dyn FnMut(Part) -> std::io::Result<()>,
) -> std::io::Result<()> {
    let (head, mut items) = (codec::encode(empty)?, items.peekable());
    while items.peek().is_some() {
        let mut part = Vec::with_capacity(PART_BYTES);
        part.extend_from_slice(&head);
        for item in items.by_ref().take(per_part.into()) {
            part[head.len() - 1] += 1; // the length of a short list is one byte
            part.extend_from_slice(&item[1..]); // without the version
        }
        out(Part(part))?;
    }
    Ok(())
}

impl Frozen {
    /// Writes the snapshot taken at log time `clock`, part by part, in an order that [`StateBuilder`] can read. Runs in
    /// parallel with the actors.
    ///
    /// # Errors
    /// Errors of `out`. Encoding itself does not fail on states that `apply` can reach.
    pub fn write(&self, clock: Clock, out: &mut dyn FnMut(Part) -> std::io::Result<()>) -> std::io::Result<()> {
        let Self(state) = self;
        let level = state.documents.level();
        if level >= FormatLevel::L3 {
            out(Part(codec::encode(&Content::Level(level))?))?;
        }
        out(Part(codec::encode(&Content::Clock(clock.now()))?))?;
        for (number, shard) in (0u8..).zip(&state.grants) {
            let revoked = shard.revoked().iter().map(|(&grant, &until)| (grant, until)).collect();
            out(Part(codec::encode(&Content::Shard(number, shard.now(), revoked))?))?;
            // Numbered in the order of first use by sorted hash, which is the same on every replica. A shard stores equal
            // templates once, so their addresses tell them apart.
            let (mut numbers, mut templates) = (BTreeMap::new(), Vec::new());
            let ended = shard.ended().iter().map(|(_, (token, _))| token);
            for token in shard.access().iter().map(|(_, token)| token).chain(ended) {
                numbers.entry(Arc::as_ptr(&token.template)).or_insert_with(|| {
                    templates.push(&*token.template);
                    templates.len() as u32 - 1
                });
            }
            pack((0..).zip(templates.into_iter().cloned()), 400, |group| Content::Templates(number, group), out)?;
            let stored = |(hash, token): (&TokenHash, &Arc<AccessToken>)| {
                let stored = StoredAccess {
                    template: *numbers.get(&Arc::as_ptr(&token.template))?,
                    grant: token.id.grant,
                    issued: token.issued,
                    expires: token.expires,
                    auth_time: token.auth_time,
                    audit_counter: token.audit_counter,
                };
                Some((*hash, stored))
            };
            pack(shard.access().iter().filter_map(stored), 96, |group| Content::Access(number, group), out)?;
            let ended = shard.ended().iter().filter_map(|(hash, (token, forget))| {
                let (hash, token) = stored((hash, token))?;
                Some((hash, token, *forget))
            });
            pack(ended, 104, |group| Content::Ended(number, group), out)?;
            let codes = shard.codes().iter().map(|(hash, code)| (*hash, (**code).clone()));
            pack(codes, 512, |group| Content::Codes(number, group), out)?;

            pack_encoded(shard.refresh_tokens().encoded(), 8, &Content::Refresh(number, Vec::new()), out)?;
            let devices = shard.devices().iter().map(|(hash, device)| (*hash, (**device).clone()));
            pack(devices, 512, |group| Content::Devices(number, group), out)?;
            pack(shard.outcomes(), 40, |group| Content::GrantOutcomes(number, group), out)?;
        }
        let entries = state.blacklist.entries().iter().map(|(&jti, &until)| (jti, until));
        out(Part(codec::encode(&Content::Blacklist(state.blacklist.now(), Vec::new()))?))?;
        pack(entries, 40, |group| Content::Blacklist(state.blacklist.now(), group), out)?;
        let spent = state.blacklist.spent().iter().map(|(&hash, &(by, forget))| (hash, by, forget));
        pack(spent, 56, Content::Spent, out)?;
        let sessions = state.sessions.live().iter().map(|(hash, session)| (*hash, (**session).clone()));
        out(Part(codec::encode(&Content::Sessions(state.sessions.now(), Vec::new()))?))?;
        pack(sessions, 512, |group| Content::Sessions(state.sessions.now(), group), out)?;
        let ended = state.sessions.ended().iter();
        let ended = ended.map(|(hash, (session, forget))| (*hash, (**session).clone(), *forget));
        pack(ended, 512, Content::EndedSessions, out)?;
        let outcomes = state.sessions.outcomes().iter();
        let outcomes = outcomes.map(|(id, (outcome, forget))| (*id, outcome.clone(), *forget));
        pack(outcomes, 40, Content::SessionOutcomes, out)?;
        let now = state.attempts.now();
        out(Part(codec::encode(&Content::Attempts(now, Vec::new()))?))?;
        let counters = state.attempts.counters().iter().map(|(&key, &counter)| (key, counter));
        pack(counters, 48, |group| Content::Attempts(now, group), out)?;
        let now = state.transactions.now();
        out(Part(codec::encode(&Content::Transactions(now, Vec::new()))?))?;
        let transactions = state.transactions.all().iter().map(|(hash, transaction)| (*hash, (**transaction).clone()));
        pack(transactions, 256, |group| Content::Transactions(now, group), out)?;
        let now = state.journeys.now();
        let journeys = state.journeys.all().iter().map(|(hash, journey)| (*hash, (**journey).clone()));
        pack(journeys, 2048, |group| Content::Journeys(now, group), out)?;
        pack(state.signals.stored_streams(), PART_BYTES, Content::Signals, out)?;
        pack(state.signals.stored_events(), 128, Content::Signals, out)?;
        pack_encoded(state.documents.stored().encoded(), 4, &Content::Documents(Vec::new()), out)?;
        let now = state.documents.now();
        out(Part(codec::encode(&Content::Outcomes(now, Vec::new()))?))?;
        let outcomes = state.documents.outcomes().iter();
        let outcomes = outcomes.map(|(id, (outcome, forget))| (*id, outcome.clone(), *forget));
        pack(outcomes, 40, |group| Content::Outcomes(now, group), out)
    }
}

/// Builds a [`State`] from the parts of a snapshot. The default builder keeps all of it in memory.
#[derive(Default)]
pub struct StateBuilder {
    /// Whether the tables are complete, so that their records in the parts are ignored.
    has_tables: bool,
    clock: Clock,
    shards: BTreeMap<u8, ShardParts>,
    blacklist: (Timestamp, Table),
    spent: Vec<(TokenHash, ProposalId, Timestamp)>,
    sessions: (Timestamp, Vec<(TokenHash, Session)>),
    ended_sessions: Vec<(TokenHash, Session, Timestamp)>,
    session_outcomes: Vec<(ProposalId, Outcome, Timestamp)>,
    attempts: (Timestamp, Vec<(TokenHash, Counter)>),
    transactions: (Timestamp, Vec<(TokenHash, Transaction)>),
    journeys: (Timestamp, Vec<(TokenHash, SuspendedJourney)>),
    documents: StoredDocuments,
    outcomes: (Timestamp, Vec<(ProposalId, Outcome, Timestamp)>),
    signals: Signals,
}

#[derive(Default)]
struct ShardParts {
    templates: BTreeMap<u32, Arc<Template>>,
    contents: Contents,
}

impl ShardParts {
    /// Returns the token with its template.
    fn token(&self, (hash, stored): (TokenHash, StoredAccess)) -> Result<Arc<AccessToken>, CodecError> {
        let StoredAccess { template, grant, issued, expires, auth_time, audit_counter } = stored;
        let template =
            self.templates.get(&template).ok_or_else(|| broken("a token refers to a missing template"))?.clone();
        Ok(Arc::new(AccessToken { id: TokenId { grant, hash }, template, issued, expires, auth_time, audit_counter }))
    }
}

fn broken(what: &str) -> CodecError {
    CodecError::Malformed(what.into())
}

impl StateBuilder {
    /// Creates a builder that fills new tables in `store`.
    pub fn new(store: &StateStore) -> Self {
        Self::default().with_tables(std::iter::repeat_with(|| Table::new(store)))
    }

    /// Completes a builder [without tables](Self::without_tables) with the checkpoint of the same snapshot.
    pub(crate) fn with_checkpoint(self, checkpoint: &Checkpoint) -> Self {
        self.with_tables(checkpoint.tables().into_iter())
    }

    /// Creates a builder that drops the records of tables, so that the snapshot need not fit into memory.
    pub fn without_tables() -> Self {
        Self { has_tables: true, ..Self::default() }
    }

    fn with_tables(mut self, mut tables: impl Iterator<Item = Table>) -> Self {
        let mut next =
            || tables.next().unwrap_or_else(|| unreachable!("a checkpoint has the tables of `State::tables`"));
        self.documents = StoredDocuments::open(next());
        self.blacklist.1 = next();
        for shard in 0..SHARDS {
            self.shards.entry(shard).or_default().contents.refresh = RefreshTokens::open(next());
        }
        self
    }

    /// Adds the next part. Parts must be added in the order in which they were written.
    ///
    /// # Errors
    /// Fails if this build cannot read the part, or if it does not match the previous ones.
    pub fn push(&mut self, part: &Part) -> Result<(), CodecError> {
        if self.has_tables && part.has_only_table_records() {
            return Ok(());
        }
        match codec::decode::<Content>(&part.0)? {
            Content::Shard(n, ..)
            | Content::Templates(n, _)
            | Content::Access(n, _)
            | Content::Ended(n, _)
            | Content::Codes(n, _)
            | Content::Refresh(n, _)
            | Content::Devices(n, _)
            | Content::GrantOutcomes(n, _)
                if n >= SHARDS =>
            {
                return Err(broken("shard number out of range"));
            }
            Content::Shard(n, now, revoked) => {
                let shard = self.shards.entry(n).or_default();
                shard.contents.now = now;
                shard.contents.revoked = revoked;
            }
            Content::Templates(n, templates) => {
                let shard = self.shards.entry(n).or_default();
                shard.templates.extend(templates.into_iter().map(|(n, t)| (n, Arc::new(t))));
            }
            Content::Access(n, tokens) => {
                let shard = self.shards.entry(n).or_default();
                let tokens = tokens.into_iter().map(|stored| shard.token(stored)).collect::<Result<Vec<_>, _>>()?;
                shard.contents.access.extend(tokens);
            }
            Content::Ended(n, tokens) => {
                let shard = self.shards.entry(n).or_default();
                for (hash, stored, forget) in tokens {
                    let token = shard.token((hash, stored))?;
                    shard.contents.ended.push((token, forget));
                }
            }
            Content::Codes(n, codes) => self.shards.entry(n).or_default().contents.codes.extend(codes),
            Content::Refresh(n, refresh) => {
                let tokens = &mut self.shards.entry(n).or_default().contents.refresh;
                refresh.iter().for_each(|(handle, token)| tokens.replace(handle, None, Some(token)));
            }
            Content::Devices(n, devices) => self.shards.entry(n).or_default().contents.devices.extend(devices),
            Content::GrantOutcomes(n, outcomes) => self.shards.entry(n).or_default().contents.outcomes.extend(outcomes),
            Content::Blacklist(now, entries) => {
                self.blacklist.0 = now;
                if !self.has_tables {
                    entries.into_iter().for_each(|(jti, until)| blacklist::store(&mut self.blacklist.1, jti, until));
                }
            }
            Content::Spent(spent) => self.spent.extend(spent),
            Content::Sessions(now, sessions) => {
                self.sessions.0 = now;
                self.sessions.1.extend(sessions);
            }
            Content::EndedSessions(sessions) => self.ended_sessions.extend(sessions),
            Content::SessionOutcomes(outcomes) => self.session_outcomes.extend(outcomes),
            Content::Attempts(now, counters) => {
                self.attempts.0 = now;
                self.attempts.1.extend(counters);
            }
            Content::Transactions(now, transactions) => {
                self.transactions.0 = now;
                self.transactions.1.extend(transactions);
            }
            Content::Journeys(now, journeys) => {
                self.journeys.0 = now;
                self.journeys.1.extend(journeys);
            }
            Content::Signals(items) => {
                for stored in items {
                    self.signals
                        .restore(stored)
                        .ok_or_else(|| broken("a stream or an event refers to a missing feed"))?;
                }
            }
            Content::Documents(documents) => {
                documents.iter().for_each(|(key, document)| self.documents.replace(key, None, Some(document)));
            }
            // Decoding has checked it. The state has the level in its documents.
            Content::Level(_) => {}
            Content::Clock(now) => self.clock = Clock::at(now),
            Content::Outcomes(now, outcomes) => {
                self.outcomes.0 = now;
                self.outcomes.1.extend(outcomes);
            }
        }
        Ok(())
    }

    /// Returns the state with all derived indexes, and its log time.
    pub fn finish(mut self) -> (State, Clock) {
        let grants =
            (0..SHARDS).map(|n| GrantSets::restore(self.shards.remove(&n).unwrap_or_default().contents)).collect();
        let state = State {
            grants,
            blacklist: Blacklist::restore(self.blacklist.0, self.blacklist.1, self.spent),
            sessions: Sessions::restore(self.sessions.0, self.sessions.1, self.ended_sessions, self.session_outcomes),
            attempts: Attempts::restore(self.attempts.0, self.attempts.1),
            transactions: Transactions::restore(self.transactions.0, self.transactions.1),
            journeys: Journeys::restore(self.journeys.0, self.journeys.1),
            documents: Documents::restore(self.outcomes.0, self.documents, self.outcomes.1),
            signals: self.signals,
        };
        (state, self.clock)
    }
}
