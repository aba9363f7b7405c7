//! Interface between the log and the live state. [`Owners`] is implemented by actors in production, and by a plain
//! value in tests and the simulation. Both use [`Clock`] and [`split`], so that they behave the same.

use crate::{
    attempts::AttemptCommand,
    blacklist::BlacklistCommand,
    command::{Batch, Command, Outcome, Refusal, is_timely},
    documents::DocumentCommand,
    events::{Announce, Report, Revocation},
    formats::FormatLevel,
    grant_sets::{GrantCommand, redemption::Redemption},
    ids::{ProposalId, Seq},
    journeys::JourneyCommand,
    limits::SHARDS,
    sessions::SessionCommand,
    signals::SignalCommand,
    state::{Frozen, State},
    time::Stamp,
    transactions::Transact,
};
use std::future::Future;

/// Committed command, with its log position and time.
#[derive(Clone, Debug, PartialEq)]
pub struct Committed<C> {
    /// Position in the log.
    pub seq: Seq,
    /// Log time; never runs backwards.
    pub at: Stamp,
    /// Identifies the attempt.
    pub id: ProposalId,
    /// Deadline of the draft, which [`split`] has checked.
    pub deadline: Stamp,
    /// Command to apply.
    pub command: C,
}

/// Holds the live state, and applies changes to it in log order, one call at a time.
pub trait Owners: Send + Sync + 'static {
    /// Applies committed commands, and returns their outcomes in the same order. Afterwards, read views show the changes.
    fn apply(&self, batch: Vec<Committed<Command>>) -> impl Future<Output = Vec<Outcome>> + Send;

    /// Returns the state between two calls of `apply`. This is cheap, because data are copied only on a later write.
    fn freeze(&self) -> impl Future<Output = Frozen> + Send;

    /// Replaces the state, at the start and after a snapshot was received.
    fn install(&self, state: State) -> impl Future<Output = ()> + Send;

    /// Returns the format level of the applied state. The cluster's may be higher, but never lower.
    fn level(&self) -> FormatLevel;
}

/// Log time. Entries have the time stamps of their leaders, and a new leader's may be behind the old one's.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Clock(Stamp);

impl Clock {
    /// Creates a clock at `now`.
    pub const fn at(now: Stamp) -> Self {
        Self(now)
    }

    /// Returns the current log time.
    pub const fn now(self) -> Stamp {
        self.0
    }

    /// Returns the drafts of the entry at `index`, with their positions and times.
    pub fn commit(&mut self, index: u64, batch: Batch) -> impl Iterator<Item = Committed<Command>> + use<> {
        self.0 = self.0.max(batch.at);
        let at = self.0;
        (0u16..).zip(batch.drafts).map(move |(position, draft)| Committed {
            seq: Seq::new(index, position),
            at,
            id: draft.id,
            deadline: draft.deadline,
            command: draft.command,
        })
    }
}

/// Part of the state that a single owner holds and changes.
pub trait Owned: Default {
    /// Command for this part.
    type Command;
    /// Change, as reported to read views.
    type Change;

    /// Decides and applies one committed command. Appends the changes to `changed`.
    fn apply(&mut self, committed: Committed<Self::Command>, changed: &mut Vec<Self::Change>) -> Outcome;

    /// Advances log time, and removes expired items.
    fn advance(&mut self, at: Stamp, changed: &mut Vec<Self::Change>);

    /// Returns the log time of this owner. It is behind that of the log while the owner gets no commands.
    fn now(&self) -> Stamp;

    /// Returns the time of the next expiration.
    fn next_expiration(&self) -> Option<Stamp>;

    /// Returns a copy for a snapshot. This is fast; derived indexes are not copied.
    fn frozen(&self) -> Self;

    /// Returns what the last task has to report to [`Signals`](crate::Signals), and forgets it.
    fn take_reports(&mut self) -> Vec<Report> {
        Vec::new()
    }
}

/// Report of an owner, with the command that caused it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reported {
    /// Position of the command in its batch.
    pub place: usize,
    /// Log time of the command.
    pub at: Stamp,
    /// Content of the report.
    pub report: Report,
}

/// Result of an owner's tasks.
#[derive(Debug, Default)]
pub struct Decided {
    /// Outcomes, with their positions in the answer.
    pub outcomes: Vec<(usize, Outcome)>,
    /// Reports, in order.
    pub reports: Vec<Reported>,
}

/// Runs the tasks of an owner in order.
pub fn run<S: Owned>(state: &mut S, tasks: Vec<Task<S::Command>>, changed: &mut Vec<S::Change>) -> Decided {
    let mut decided = Decided { outcomes: Vec::with_capacity(tasks.len()), reports: Vec::new() };
    for task in tasks {
        let place = task.place();
        let (Task::Tick(_, at) | Task::Do(_, Committed { at, .. })) = task;
        match task {
            Task::Tick(..) => state.advance(at, changed),
            Task::Do(_, committed) => decided.outcomes.push((place, state.apply(committed, changed))),
        }
        decided.reports.extend(state.take_reports().into_iter().map(|report| Reported { place, at, report }));
    }
    decided
}

/// Puts the outcomes of all owners at their positions, and returns their reports. The owners come in the order of
/// [`Split`], so that all replicas keep the same events in the same order (G9).
pub fn join(owners: impl IntoIterator<Item = Decided>, outcomes: &mut [Outcome]) -> Vec<Reported> {
    let mut reports = Vec::new();
    for decided in owners {
        for (place, outcome) in decided.outcomes {
            if let Some(slot) = outcomes.get_mut(place) {
                *slot = outcome;
            }
        }
        reports.extend(decided.reports);
    }
    reports
}

/// Task of one owner.
#[derive(Clone, Debug, PartialEq)]
pub enum Task<C> {
    /// Only advances log time. The number is the position of the tick in its batch.
    Tick(usize, Stamp),
    /// Applies a command. The number is the position of its outcome in the answer.
    Do(usize, Committed<C>),
}

impl<C> Task<C> {
    /// Returns the position of the command in its batch.
    pub const fn place(&self) -> usize {
        match self {
            Self::Tick(place, _) | Self::Do(place, _) => *place,
        }
    }
}

/// Tasks of a batch, grouped by owner. Each list is in log order. One owner decides each command, but
/// for those in [`conditional`](Self::conditional).
#[derive(Clone, Debug, PartialEq)]
pub struct Split {
    /// Grant sets, by shard.
    pub grants: Vec<Vec<Task<GrantCommand>>>,
    /// The blacklist.
    pub blacklist: Vec<Task<BlacklistCommand>>,
    /// Sessions.
    pub sessions: Vec<Task<SessionCommand>>,
    /// Failed attempts.
    pub attempts: Vec<Task<AttemptCommand>>,
    /// Transactions.
    pub transactions: Vec<Task<Transact>>,
    /// Suspended journeys.
    pub journeys: Vec<Task<JourneyCommand>>,
    /// Documents.
    pub documents: Vec<Task<DocumentCommand>>,
    /// Streams of events.
    pub signals: Vec<Task<SignalCommand>>,
    /// Positions of commands on which the blacklist decides before their shard does: see [`settle`].
    pub conditional: Vec<usize>,
    /// One outcome per command. The owners' outcomes are inserted at their positions. Already final are
    /// [`Outcome::Done`] for a tick, and [`Refusal::Untimely`] for commands that no owner gets.
    pub outcomes: Vec<Outcome>,
}

/// Leaves one owner for each conditional command. If the blacklist has refused it, its shard does not get it. Otherwise
/// the shard's outcome is that of the command.
pub fn settle(conditional: &[usize], blacklist: &mut Decided, grants: &mut [Vec<Task<GrantCommand>>]) {
    let is_conditional = |place: &usize| conditional.binary_search(place).is_ok();
    blacklist.outcomes.retain(|(place, outcome)| !is_conditional(place) || *outcome != Outcome::Done);
    let is_refused = |place: usize| blacklist.outcomes.binary_search_by_key(&place, |(place, _)| *place).is_ok();
    for tasks in grants {
        tasks.retain(|task| !is_refused(task.place()));
    }
}

/// Position and metadata of a command for an owner.
#[derive(Clone, Copy)]
struct Seat {
    place: usize,
    seq: Seq,
    at: Stamp,
    id: ProposalId,
    deadline: Stamp,
}

impl Seat {
    fn task<C>(self, command: C) -> Task<C> {
        let Self { place, seq, at, id, deadline } = self;
        Task::Do(place, Committed { seq, at, id, deadline, command })
    }
}

/// Distributes a batch to the owners. Untimely drafts are refused here, in the same way for all owners (ADR 9). A tick
/// is always timely: it only advances log time, so copies have no further effect.
pub fn split(batch: Vec<Committed<Command>>) -> Split {
    let mut split = Split {
        grants: (0..SHARDS).map(|_| Vec::new()).collect(),
        blacklist: Vec::new(),
        sessions: Vec::new(),
        attempts: Vec::new(),
        transactions: Vec::new(),
        journeys: Vec::new(),
        documents: Vec::new(),
        signals: Vec::new(),
        conditional: Vec::new(),
        outcomes: vec![Outcome::Done; batch.len()],
    };
    for (place, Committed { seq, at, id, deadline, command }) in batch.into_iter().enumerate() {
        if !is_timely(deadline, at) && command != Command::Tick {
            split.outcomes[place] = Outcome::Refused(Refusal::Untimely);
            continue;
        }
        let seat = Seat { place, seq, at, id, deadline };
        let mut grant = |hint: u8, command| split.grants[usize::from(hint % SHARDS)].push(seat.task(command));
        match command {
            Command::Tick | Command::ComputeDigest => {
                split.grants.iter_mut().for_each(|tasks| tasks.push(Task::Tick(place, at)));
                split.blacklist.push(Task::Tick(place, at));
                split.sessions.push(Task::Tick(place, at));
                split.attempts.push(Task::Tick(place, at));
                split.transactions.push(Task::Tick(place, at));
                split.journeys.push(Task::Tick(place, at));
                split.documents.push(Task::Tick(place, at));
                split.signals.push(Task::Tick(place, at));
            }
            Command::IssueAccess(c) => grant(c.hint, GrantCommand::IssueAccess(c)),
            Command::IssueCode(c) => grant(c.hint, GrantCommand::IssueCode(c)),
            Command::RedeemCode(c) => grant(c.hint, GrantCommand::Redeem(Redemption::Code(c, None).into())),
            Command::RevokeAccess(c) => grant(c.hint, GrantCommand::RevokeAccess(c)),
            Command::RevokeGrant(c) => grant(c.hint, GrantCommand::RevokeGrant(c)),
            Command::BlacklistJti(c) => split.blacklist.push(seat.task(BlacklistCommand::Revoke(c))),
            Command::Spend(c) => split.blacklist.push(seat.task(BlacklistCommand::Spend(c))),
            Command::CreateSession(c) => split.sessions.push(seat.task(SessionCommand::Create(c))),
            Command::TouchSession(c) => split.sessions.push(seat.task(SessionCommand::Touch(c))),
            Command::DestroySession(c) => split.sessions.push(seat.task(SessionCommand::Destroy(c))),
            Command::WriteDocuments(c) => split.documents.push(seat.task(DocumentCommand::Write(c))),
            Command::DeleteRealm(c) => split.documents.push(seat.task(DocumentCommand::DeleteRealm(c))),
            Command::RemoveRealm(c) => split.documents.push(seat.task(DocumentCommand::RemoveRealm(c))),
            Command::RaiseLevel(level) => split.documents.push(seat.task(DocumentCommand::RaiseLevel(level))),
            Command::StartSession(c) => split.sessions.push(seat.task(SessionCommand::Start(c))),
            Command::UpdateSession(c) => split.sessions.push(seat.task(SessionCommand::Update(c))),
            Command::DestroySessionsOf(c) => split.sessions.push(seat.task(SessionCommand::DestroyOf(c))),
            Command::NoteFailure(c) => split.attempts.push(seat.task(AttemptCommand::Note(c))),
            Command::ClearFailures(c) => split.attempts.push(seat.task(AttemptCommand::Clear(c))),
            Command::Transact(c) => split.transactions.push(seat.task(c)),
            Command::RedeemWithRefresh(c) => {
                grant(c.redeem.hint, GrantCommand::Redeem(Redemption::Code(c.redeem, Some(c.refresh)).into()));
            }
            Command::StartGrant(c) => grant(c.hint, GrantCommand::StartGrant(c)),
            Command::Refresh(c) => grant(c.hint, GrantCommand::Redeem(Redemption::Refresh(c).into())),
            Command::Redeem(c) => grant(c.redemption.hint(), GrantCommand::Redeem(*c)),
            Command::Device(c) => grant(c.hint, GrantCommand::Device(c)),
            Command::Suspend(c) => split.journeys.push(seat.task(JourneyCommand::Suspend(c))),
            Command::Resume(c) => split.journeys.push(seat.task(JourneyCommand::Resume(c))),
            Command::Stream(c) => split.signals.push(seat.task(SignalCommand::Stream(c))),
            Command::IssueOnce(spend, issue) => {
                grant(issue.hint, GrantCommand::IssueAccess(issue));
                split.blacklist.push(seat.task(BlacklistCommand::Spend(spend)));
                split.conditional.push(place);
            }
            Command::Announce(announce) => {
                let Announce { revocation, event } = *announce;
                match revocation {
                    Revocation::Grant(c) => grant(c.hint, GrantCommand::RevokeGrant(c)),
                    Revocation::Jti(c) => split.blacklist.push(seat.task(BlacklistCommand::Revoke(c))),
                }
                split.signals.push(seat.task(SignalCommand::Tell(event)));
            }
        }
    }
    split
}
