//! Actors that hold the replicated state, change it in log order, and publish read views before they respond.
//!
//! [`Actors`] is the production implementation of [`ActorSet`]. [`apply`] decides the order of a batch, as it does in
//! the simulation. As its [`Executor`], `Actors` sends one [`Apply`] per actor and waits for the result, so that
//! `last_applied` is never ahead of a view. `Apply` messages may exceed the mailbox limit, because this wait allows
//! only one in flight per actor. All other messages use `try_send`, which fails with `Overloaded` when a mailbox is
//! full.
//!
//! If an actor panics, its state may be incomplete. It is not restarted: the node stops and replays the log
//! (`actor_lost`).

mod attempts;
mod blacklist;
pub mod documents;
mod grant_sets;
mod journeys;
pub mod policy_sets;
pub mod sessions;
mod signals;
pub mod state_actor;
mod transactions;

use self::state_actor::StateActor;
use crate::views::Views;
use actix::{Actor, Addr, ArbiterHandle, Context, Handler, Message, dev::ToEnvelope};
use futures_util::future::{BoxFuture, join_all};
use quorate_base::telemetry::APPLY_SECONDS;
use quorate_raft::{
    ActorSet, ActorState, Attempts, Blacklist, Command, Committed, DocumentKey, Documents, FormatLevel, Frozen,
    GrantSets, Journeys, Outcome, Sessions, Signals, State, Timestamp, Transactions,
    actors::{Decided, Reported, Task},
    apply::{Effects, Executor, apply},
    attempts::AttemptCommand,
    blacklist::BlacklistCommand,
    documents::{DocumentChange, DocumentCommand},
    expiry::Expiry,
    grant_sets::GrantCommand,
    journeys::JourneyCommand,
    limits::SHARDS,
    roster::Roster,
    sessions::SessionCommand,
    signals::SignalCommand,
    transactions::Transact,
};
use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};
use tokio::sync::{Mutex, oneshot};

/// Duration of a batch from which it is logged.
const SLOW_APPLY: Duration = Duration::from_millis(500);

/// Capacity of an actor's mailbox. When it is full, the actor reports that it is overloaded.
pub const MAILBOX: usize = 1024;

/// Applies committed commands in log order. The only message that changes an actor.
#[derive(Message)]
#[rtype(result = "Decided")]
pub struct Apply<C: 'static>(pub Vec<Task<C>>);

/// Returns a copy of the state for a snapshot.
#[derive(Message)]
#[rtype(result = "S")]
pub struct Freeze<S: 'static>(std::marker::PhantomData<fn() -> S>);

/// Replaces the state.
#[derive(Message)]
#[rtype(result = "()")]
pub struct Install<S>(pub S);

/// Sets the state of a new actor whose views already show it.
#[derive(Message)]
#[rtype(result = "()")]
pub struct Resume<S>(pub S);

/// An independent copy of the documents. It shares their content and compiled forms with the original.
pub struct Fork {
    /// Its actors.
    pub actors: Arc<Actors>,
    /// Its views.
    pub views: Arc<Views>,
    /// The documents at its beginning.
    pub documents: Documents,
}

/// Time at which the next entry of an actor expires, for the leader's ticker; `u64::MAX` means never.
#[derive(Clone, Default)]
pub struct NextExpiration(Arc<AtomicU64>);

impl NextExpiration {
    fn set(&self, next: Option<Timestamp>) {
        self.0.store(next.map_or(u64::MAX, |timestamp| timestamp.0), Ordering::Release);
    }

    fn get(&self) -> Option<Timestamp> {
        Some(self.0.load(Ordering::Acquire)).filter(|&next| next != u64::MAX).map(Timestamp)
    }
}

/// Addresses of all actors.
pub struct Actors {
    grants: Vec<Addr<StateActor<GrantSets>>>,
    blacklist: Addr<StateActor<Blacklist>>,
    sessions: Addr<StateActor<Sessions>>,
    attempts: Addr<StateActor<Attempts>>,
    transactions: Addr<StateActor<Transactions>>,
    journeys: Addr<StateActor<Journeys>>,
    documents: Addr<documents::DocumentsActor>,
    policy_sets: Addr<policy_sets::PolicySetsActor>,
    signals: Addr<signals::SignalsActor>,
    signals_expiration: NextExpiration,
    expirations: Vec<NextExpiration>,
    views: Arc<Views>,
    /// Thread of the documents and the policy sets.
    arbiter: ArbiterHandle,
    /// Held while those two actors publish a change, so that a fork has all of it or nothing.
    publishing: Arc<Mutex<()>>,
}

/// Starts `actor` on `arbiter` with a bounded mailbox.
fn start<A>(arbiter: &ArbiterHandle, actor: impl FnOnce() -> A + Send + 'static) -> Addr<A>
where
    A: Actor<Context = Context<A>>,
{
    A::start_in_arbiter(arbiter, move |context| {
        context.set_mailbox_capacity(MAILBOX);
        actor()
    })
}

tokio::task_local! {
    /// Index of the first log entry in the batch that is being applied.
    static APPLYING: u64;
}

/// Stops the process at once. Otherwise the state would diverge from the other replicas. The restart replays the log.
fn actor_lost() -> ! {
    tracing::error!(
        first_entry = APPLYING.try_with(|first| *first).ok(),
        "an actor of the replicated state has stopped; aborting, so that the node replays its log at the next start"
    );
    std::process::abort()
}

async fn ask<A, M>(actor: &Addr<A>, message: M) -> M::Result
where
    A: Actor<Context = Context<A>> + Handler<M>,
    M: Message + Send + 'static,
    M::Result: Send,
    A::Context: ToEnvelope<A, M>,
{
    actor.send(message).await.unwrap_or_else(|_| actor_lost())
}

impl Actors {
    /// Starts all actors on the given arbiters; the shards of grant sets are distributed over them.
    pub fn start(arbiters: &[ArbiterHandle], views: Arc<Views>) -> Option<Self> {
        let first = arbiters.first()?;
        let expirations: Vec<NextExpiration> = (0..SHARDS + 7).map(|_| NextExpiration::default()).collect();
        expirations.iter().for_each(|expiration| expiration.set(None));
        let grants = expirations
            .iter()
            .take(usize::from(SHARDS))
            .zip(arbiters.iter().cycle())
            .enumerate()
            .map(|(shard, (expiration, arbiter))| {
                let (views, expiration) = (views.clone(), expiration.clone());
                start(arbiter, move || StateActor::new(views, expiration).of_shard(shard))
            })
            .collect();
        let mut rest = expirations.iter().skip(usize::from(SHARDS)).cloned();
        let (blacklist_expiration, sessions_expiration, documents_expiration) =
            (rest.next()?, rest.next()?, rest.next()?);
        let (attempts_expiration, transactions_expiration, journeys_expiration) =
            (rest.next()?, rest.next()?, rest.next()?);
        let signals_expiration = rest.next()?;
        let own = || views.clone();
        let (a, b, c, d, e, f, g) = (own(), own(), own(), own(), own(), own(), own());
        Some(Self {
            grants,
            blacklist: start(first, move || StateActor::new(a, blacklist_expiration)),
            sessions: start(first, move || StateActor::new(b, sessions_expiration)),
            attempts: start(first, move || StateActor::new(e, attempts_expiration)),
            transactions: start(first, move || StateActor::new(f, transactions_expiration)),
            journeys: start(first, move || StateActor::new(g, journeys_expiration)),
            documents: start(first, move || documents::DocumentsActor::new(c, documents_expiration)),
            policy_sets: start(first, move || policy_sets::PolicySetsActor::new(d)),
            signals: start(first, {
                let (views, next) = (own(), signals_expiration.clone());
                move || signals::SignalsActor::new(views, next)
            }),
            signals_expiration,
            expirations,
            views,
            arbiter: first.clone(),
            publishing: Arc::default(),
        })
    }

    /// Returns the actor of the documents, for listings.
    pub fn documents(&self) -> &Addr<documents::DocumentsActor> {
        &self.documents
    }

    /// Starts actors for a copy of the documents on `arbiter`. `None` while the node stops.
    pub async fn fork(&self, arbiter: ArbiterHandle) -> Option<Fork> {
        let (views, documents, compiled) = self.freeze_documents().await?;
        let actors = Self::start(&[arbiter], views.clone())?;

        actors.documents.send(Resume(documents.frozen())).await.ok()?;
        actors.policy_sets.send(Resume(compiled)).await.ok()?;
        views.has_applied(documents.stored().last_revision());
        views.reach(documents.now());

        Some(Fork { actors: Arc::new(actors), views, documents })
    }

    /// Runs on the actors' thread, because the log waits for the lock and must not wait for a busy HTTP worker.
    async fn freeze_documents(&self) -> Option<(Arc<Views>, Documents, policy_sets::Compiled)> {
        let publishing = self.publishing.clone();
        let views = self.views.clone();
        let documents = self.documents.clone();
        let sets = self.policy_sets.clone();
        let freeze = async move {
            let _publishing = publishing.lock().await;
            let documents = documents.send(Freeze::<Documents>::now()).await.ok()?;
            let compiled = sets.send(Freeze::<policy_sets::Compiled>::now()).await.ok()?;

            Some((Arc::new(views.fork()), documents, compiled))
        };

        let (sender, frozen) = oneshot::channel();
        self.arbiter.spawn(async move { drop(sender.send(freeze.await)) });
        frozen.await.ok()?
    }

    /// Returns the actor of the sessions, for listings.
    pub fn sessions(&self) -> &Addr<StateActor<Sessions>> {
        &self.sessions
    }

    /// Returns the time of the next expiry, at which the leader has to tick.
    pub fn next_expiration(&self) -> Option<Timestamp> {
        self.expirations.iter().filter_map(NextExpiration::get).min()
    }
}

impl Executor for Actors {
    async fn run_grants(&self, shard: usize, tasks: Vec<Task<GrantCommand>>) -> Decided {
        ask(&self.grants[shard], Apply(tasks)).await
    }

    async fn run_blacklist(&self, tasks: Vec<Task<BlacklistCommand>>) -> Decided {
        ask(&self.blacklist, Apply(tasks)).await
    }

    async fn run_sessions(&self, tasks: Vec<Task<SessionCommand>>) -> Decided {
        ask(&self.sessions, Apply(tasks)).await
    }

    async fn run_attempts(&self, tasks: Vec<Task<AttemptCommand>>) -> Decided {
        ask(&self.attempts, Apply(tasks)).await
    }

    async fn run_transactions(&self, tasks: Vec<Task<Transact>>) -> Decided {
        ask(&self.transactions, Apply(tasks)).await
    }

    async fn run_journeys(&self, tasks: Vec<Task<JourneyCommand>>) -> Decided {
        ask(&self.journeys, Apply(tasks)).await
    }

    /// Changes that affect policy sets are forwarded to their actor within the same apply.
    async fn run_documents(&self, tasks: Vec<Task<DocumentCommand>>) -> Decided {
        let _publishing = self.publishing.lock().await;
        let documents::Applied { decided, changed, policy } =
            ask(&self.documents, documents::ApplyDocuments(tasks)).await;
        if !policy.is_empty() {
            ask(&self.policy_sets, policy_sets::Changed(policy)).await;
        }
        if changed {
            self.views.documents_changed();
        }
        decided
    }

    async fn run_signals(
        &self,
        tasks: Vec<Task<SignalCommand>>,
        reports: Vec<Reported>,
        outcomes: Vec<Outcome>,
    ) -> Vec<Outcome> {
        ask(&self.signals, signals::ApplySignals(tasks, reports, outcomes)).await
    }

    fn signals_are_empty(&self) -> bool {
        self.views.feeds.borrow().is_empty() && self.signals_expiration.get().is_none()
    }

    fn expiry(&self) -> Expiry {
        self.views.format_level().expiry()
    }
}

impl ActorSet for Actors {
    fn apply(&self, batch: Vec<Committed<Command>>) -> BoxFuture<'_, Effects> {
        Box::pin(async move {
            let reached = batch.last().map(|committed| (committed.at, committed.log_position));
            let first = batch.first().map_or(0, |committed| committed.log_position.index());
            let (started, command) = (Instant::now(), batch.first().map(|committed| committed.command.label()));
            let effects = APPLYING.scope(first, apply(self, batch)).await;
            let elapsed = started.elapsed();
            metrics::histogram!(APPLY_SECONDS).record(elapsed);
            if elapsed >= SLOW_APPLY {
                let (millis, commands) = (elapsed.as_millis(), effects.outcomes.len());
                tracing::warn!(entry = first, command, commands, millis, "slow log entry; requests have waited for it");
            }
            if let Some((at, log_position)) = reached {
                self.views.reach(at);
                self.views.has_applied(log_position);
                self.views.tell_ended(at);
            }
            effects
        })
    }

    fn freeze(&self) -> BoxFuture<'_, Frozen> {
        Box::pin(async move {
            let grants = join_all(self.grants.iter().map(|actor| ask(actor, Freeze::<GrantSets>::now()))).await;
            Frozen::new(State {
                grants,
                blacklist: ask(&self.blacklist, Freeze::<Blacklist>::now()).await,
                sessions: ask(&self.sessions, Freeze::<Sessions>::now()).await,
                attempts: ask(&self.attempts, Freeze::<Attempts>::now()).await,
                transactions: ask(&self.transactions, Freeze::<Transactions>::now()).await,
                journeys: ask(&self.journeys, Freeze::<Journeys>::now()).await,
                documents: ask(&self.documents, Freeze::<Documents>::now()).await,
                signals: ask(&self.signals, Freeze::<Signals>::now()).await,
            })
        })
    }

    fn install(&self, state: State) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let State { grants, blacklist, sessions, attempts, transactions, journeys, documents, signals } = state;
            let others = [blacklist.now(), sessions.now(), attempts.now(), transactions.now(), documents.now()];
            let now = grants.iter().map(GrantSets::now).chain(others).max();
            join_all(self.grants.iter().zip(grants).map(|(actor, shard)| ask(actor, Install(shard)))).await;
            ask(&self.blacklist, Install(blacklist)).await;
            ask(&self.sessions, Install(sessions)).await;
            self.views.forget_ended();
            ask(&self.attempts, Install(attempts)).await;
            ask(&self.transactions, Install(transactions)).await;
            ask(&self.journeys, Install(journeys)).await;
            let policy: Vec<DocumentChange> =
                documents.resident().filter(|(key, _)| policy_sets::concerns(key)).collect();
            let newest_policy = policy.iter().filter_map(|(_, document)| Some(document.as_ref()?.revision)).max();
            let _publishing = self.publishing.lock().await;
            ask(&self.documents, Install(documents)).await;
            ask(&self.policy_sets, Install(policy)).await;
            self.views.documents_changed();
            // Otherwise the position would be older than the policies until the next entry.
            self.views.has_applied(newest_policy.unwrap_or_default());
            ask(&self.signals, Install(signals)).await;
            if let Some(now) = now {
                self.views.reach(now);
            }
        })
    }

    fn level(&self) -> FormatLevel {
        self.views.format_level()
    }

    fn roster(&self) -> Roster {
        Roster::decode(self.views.entry(&DocumentKey::of_roster()).as_ref().map(|entry| &*entry.document.body))
    }
}

impl<S> Freeze<S> {
    fn now() -> Self {
        Self(std::marker::PhantomData)
    }
}
