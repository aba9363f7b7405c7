//! Actor that owns a part of the replicated state. All parts use the same code, except for publishing.

use super::{Apply, Freeze, Install, NextExpiration};
use crate::views::Views;
use actix::{Actor, Context, Handler, MessageResult};
use quorate_raft::actors::{ActorState, run};
use std::sync::Arc;

/// State that is published to [`Views`].
pub trait Published: ActorState<Command: 'static> + Unpin + 'static {
    /// Publishes changes to the views.
    fn publish(changed: Vec<Self::Change>, views: &Views);

    /// Publishes the parts of which readers get a clone instead of changes.
    fn publish_tables(&self, _shard: usize, _views: &Views) {}

    /// Returns the changes that turn the published state of `gone` into this one: first removals, then all current
    /// entries. Entries in both are never removed, so readers always see them.
    fn instead_of(&self, gone: &Self) -> Vec<Self::Change>;

    /// Returns the estimated memory that counts against the budget of the state, in bytes. A part with a small, fixed
    /// limit reports none.
    fn memory(&self) -> u64 {
        0
    }
}

/// State with the views that publish it. Only this actor can access the state.
pub struct StateActor<S> {
    state: S,
    views: Arc<Views>,
    next: NextExpiration,
    /// Memory that was last reported to the views.
    memory: u64,
    /// Number of this actor among those with the same kind of state.
    shard: usize,
}

impl<S: Published> StateActor<S> {
    pub(super) fn new(views: Arc<Views>, next: NextExpiration) -> Self {
        Self { state: S::default(), views, next, memory: 0, shard: 0 }
    }

    pub(super) fn of_shard(self, shard: usize) -> Self {
        Self { shard, ..self }
    }

    /// Returns the state, for read-only messages.
    pub(super) fn state(&self) -> &S {
        &self.state
    }

    fn publish(&mut self, changed: Vec<S::Change>) {
        let memory = self.state.memory();
        self.views.resize(std::mem::replace(&mut self.memory, memory), memory);
        self.state.publish_tables(self.shard, &self.views);
        S::publish(changed, &self.views);
        self.next.set(self.state.next_expiration());
    }
}

/// Returns a removal for each entry of `gone` that no longer exists, then all current entries.
pub(super) fn replaced<K, V>(
    gone: impl Iterator<Item = K>,
    is_now: impl Fn(&K) -> bool,
    now: impl Iterator<Item = (K, V)>,
) -> impl Iterator<Item = (K, Option<V>)> {
    let lost = gone.filter(move |key| !is_now(key)).map(|key| (key, None));
    lost.chain(now.map(|(key, value)| (key, Some(value))))
}

impl<S: Published> Actor for StateActor<S> {
    type Context = Context<Self>;
}

impl<S: Published> Handler<Apply<S::Command>> for StateActor<S> {
    type Result = MessageResult<Apply<S::Command>>;

    fn handle(&mut self, Apply(tasks): Apply<S::Command>, _: &mut Self::Context) -> Self::Result {
        let mut changed = Vec::with_capacity(tasks.len());
        let decided = run(&mut self.state, tasks, &mut changed);
        self.publish(changed);
        MessageResult(decided)
    }
}

impl<S: Published> Handler<Freeze<S>> for StateActor<S> {
    type Result = MessageResult<Freeze<S>>;

    fn handle(&mut self, _: Freeze<S>, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state.frozen())
    }
}

impl<S: Published> Handler<Install<S>> for StateActor<S> {
    type Result = ();

    fn handle(&mut self, Install(state): Install<S>, _: &mut Self::Context) {
        let gone = std::mem::replace(&mut self.state, state);
        self.publish(self.state.instead_of(&gone));
    }
}
