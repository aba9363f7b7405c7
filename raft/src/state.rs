//! All replicated state: as one plain value, as a frozen copy, and as the parts of a snapshot.

use crate::{
    actor_set::{ActorSet, Clock},
    actors::{ActorState, Committed, Decided, Reported, Task, run},
    apply::{Executor, apply},
    attempts::{AttemptCommand, Attempts, Counter},
    blacklist::{Blacklist, BlacklistCommand},
    codec::{self, CodecError},
    command::Command,
    documents::{Document, DocumentCommand, DocumentKey, Documents},
    formats::{FormatLevel, Leveled},
    grant_sets::{
        AccessToken, Contents, GrantCommand, GrantSets, StoredCode, Template, devices::StoredDevice,
        refresh::StoredRefresh,
    },
    ids::{GrantId, ProposalId},
    journeys::{JourneyCommand, Journeys, SuspendedJourney},
    limits::SHARDS,
    live_tokens::TokenId,
    outcome::Outcome,
    sessions::{Session, SessionCommand, Sessions},
    signals::{SignalCommand, Signals, Stored},
    time::Timestamp,
    token::TokenHash,
    transactions::{Transact, Transaction, Transactions},
};
use futures_util::FutureExt;
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

/// State that results from applying the log.
#[derive(Clone, Debug, PartialEq)]
pub struct State {
    /// Grant sets, by shard.
    pub grants: Vec<GrantSets>,
    /// Revoked client-based tokens.
    pub blacklist: Blacklist,
    /// Sessions.
    pub sessions: Sessions,
    /// Failed attempts.
    pub attempts: Attempts,
    /// Transactions that users have to confirm.
    pub transactions: Transactions,
    /// Suspended journeys.
    pub journeys: Journeys,
    /// Documents.
    pub documents: Documents,
    /// Streams and their events.
    pub signals: Signals,
}

impl Default for State {
    fn default() -> Self {
        Self {
            grants: (0..SHARDS).map(|_| GrantSets::default()).collect(),
            blacklist: Blacklist::default(),
            sessions: Sessions::default(),
            attempts: Attempts::default(),
            transactions: Transactions::default(),
            journeys: Journeys::default(),
            documents: Documents::default(),
            signals: Signals::default(),
        }
    }
}

impl State {
    /// Applies commands in log order, on the current thread.
    pub fn apply(&mut self, batch: Vec<Committed<Command>>) -> Vec<Outcome> {
        match apply(&Inline(Mutex::new(self)), batch).now_or_never() {
            Some(outcomes) => outcomes,
            None => unreachable!("`Inline` never waits"),
        }
    }

    /// Returns the time of the next expiration. The leader writes the time to the log then.
    pub fn next_expiration(&self) -> Option<Timestamp> {
        let grants = self.grants.iter().filter_map(GrantSets::next_expiration);
        let others = [
            self.blacklist.next_expiration(),
            self.sessions.next_expiration(),
            self.attempts.next_expiration(),
            self.transactions.next_expiration(),
            self.journeys.next_expiration(),
            self.documents.next_expiration(),
            self.signals.next_expiration(),
        ];
        grants.chain(others.into_iter().flatten()).min()
    }

    /// Returns a copy for a snapshot. This is fast.
    pub fn freeze(&self) -> Frozen {
        Frozen(State {
            grants: self.grants.iter().map(GrantSets::frozen).collect(),
            blacklist: self.blacklist.frozen(),
            sessions: self.sessions.frozen(),
            attempts: self.attempts.frozen(),
            transactions: self.transactions.frozen(),
            journeys: self.journeys.frozen(),
            documents: self.documents.frozen(),
            signals: self.signals.frozen(),
        })
    }
}

/// Executor that runs each task at once, on the caller's thread.
struct Inline<'s>(Mutex<&'s mut State>);

impl<'s> Inline<'s> {
    fn state(&self) -> MutexGuard<'_, &'s mut State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Executor for Inline<'_> {
    async fn run_grants(&self, shard: usize, tasks: Vec<Task<GrantCommand>>) -> Decided {
        run(&mut self.state().grants[shard], tasks, &mut Vec::new())
    }

    async fn run_blacklist(&self, tasks: Vec<Task<BlacklistCommand>>) -> Decided {
        run(&mut self.state().blacklist, tasks, &mut Vec::new())
    }

    async fn run_sessions(&self, tasks: Vec<Task<SessionCommand>>) -> Decided {
        run(&mut self.state().sessions, tasks, &mut Vec::new())
    }

    async fn run_attempts(&self, tasks: Vec<Task<AttemptCommand>>) -> Decided {
        run(&mut self.state().attempts, tasks, &mut Vec::new())
    }

    async fn run_transactions(&self, tasks: Vec<Task<Transact>>) -> Decided {
        run(&mut self.state().transactions, tasks, &mut Vec::new())
    }

    async fn run_journeys(&self, tasks: Vec<Task<JourneyCommand>>) -> Decided {
        run(&mut self.state().journeys, tasks, &mut Vec::new())
    }

    async fn run_documents(&self, tasks: Vec<Task<DocumentCommand>>) -> Decided {
        run(&mut self.state().documents, tasks, &mut Vec::new())
    }

    async fn run_signals(
        &self,
        tasks: Vec<Task<SignalCommand>>,
        reports: Vec<Reported>,
        mut outcomes: Vec<Outcome>,
    ) -> Vec<Outcome> {
        self.state().signals.apply(tasks, reports, &mut outcomes);
        outcomes
    }

    fn signals_are_empty(&self) -> bool {
        let state = self.state();
        state.signals.feeds().is_empty() && state.signals.next_expiration().is_none()
    }
}

/// Frozen copy of the state, combined from the copies of the actors. Cheap to create and to keep.
#[derive(Clone, Debug)]
pub struct Frozen(State);

impl Frozen {
    /// Combines the frozen copies of the actors. They lack derived indexes, so they can only be written.
    pub const fn new(copies: State) -> Self {
        Self(copies)
    }
}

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

            let refresh = shard.refresh_tokens().iter().map(|(handle, refresh)| (*handle, (**refresh).clone()));
            pack(refresh, 512, |group| Content::Refresh(number, group), out)?;
            let devices = shard.devices().iter().map(|(hash, device)| (*hash, (**device).clone()));
            pack(devices, 512, |group| Content::Devices(number, group), out)?;
            let outcomes = shard.outcomes().iter().map(|(id, (outcome, forget))| (*id, outcome.clone(), *forget));
            pack(outcomes, 40, |group| Content::GrantOutcomes(number, group), out)?;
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
        let documents = state.documents.iter().filter_map(|(key, document)| Some((key, (*document?).clone())));
        pack(documents, 1024, Content::Documents, out)?;
        let now = state.documents.now();
        out(Part(codec::encode(&Content::Outcomes(now, Vec::new()))?))?;
        let outcomes = state.documents.outcomes().iter();
        let outcomes = outcomes.map(|(id, (outcome, forget))| (*id, outcome.clone(), *forget));
        pack(outcomes, 40, |group| Content::Outcomes(now, group), out)
    }
}

/// Builds a [`State`] from the parts of a snapshot.
#[derive(Default)]
pub struct StateBuilder {
    clock: Clock,
    shards: BTreeMap<u8, ShardParts>,
    blacklist: (Timestamp, Vec<(TokenHash, Timestamp)>),
    spent: Vec<(TokenHash, ProposalId, Timestamp)>,
    sessions: (Timestamp, Vec<(TokenHash, Session)>),
    ended_sessions: Vec<(TokenHash, Session, Timestamp)>,
    session_outcomes: Vec<(ProposalId, Outcome, Timestamp)>,
    attempts: (Timestamp, Vec<(TokenHash, Counter)>),
    transactions: (Timestamp, Vec<(TokenHash, Transaction)>),
    journeys: (Timestamp, Vec<(TokenHash, SuspendedJourney)>),
    documents: Vec<(DocumentKey, Document)>,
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
    /// Adds the next part. Parts must be added in the order in which they were written.
    ///
    /// # Errors
    /// Fails if this build cannot read the part, or if it does not match the previous ones.
    pub fn push(&mut self, part: &Part) -> Result<(), CodecError> {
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
            Content::Refresh(n, refresh) => self.shards.entry(n).or_default().contents.refresh.extend(refresh),
            Content::Devices(n, devices) => self.shards.entry(n).or_default().contents.devices.extend(devices),
            Content::GrantOutcomes(n, outcomes) => self.shards.entry(n).or_default().contents.outcomes.extend(outcomes),
            Content::Blacklist(now, entries) => {
                self.blacklist.0 = now;
                self.blacklist.1.extend(entries);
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
            Content::Documents(documents) => self.documents.extend(documents),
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

/// State in one value behind a lock, for tests, the simulation and benchmarks.
#[derive(Default)]
pub struct PlainActors(pub Mutex<State>);

impl ActorSet for PlainActors {
    async fn apply(&self, batch: Vec<Committed<Command>>) -> Vec<Outcome> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).apply(batch)
    }

    async fn freeze(&self) -> Frozen {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).freeze()
    }

    async fn install(&self, state: State) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = state;
    }

    fn level(&self) -> FormatLevel {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).documents.level()
    }
}
