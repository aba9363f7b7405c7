//! Actor of the streams and their events.

use super::{Freeze, Install, NextExpiration};
use crate::views::Views;
use actix::{Actor, Context, Handler, Message, MessageResult};
use quorate_raft::{
    Outcome, Signals,
    actors::{Reported, Task},
    signals::SignalCommand,
};
use std::sync::Arc;

/// Arguments of [`Signals::apply`]. The response has all outcomes.
#[derive(Message)]
#[rtype(result = "Vec<Outcome>")]
pub struct ApplySignals(pub Vec<Task<SignalCommand>>, pub Vec<Reported>, pub Vec<Outcome>);

/// State of the signals, with the views that publish it.
pub struct SignalsActor {
    state: Signals,
    views: Arc<Views>,
    next: NextExpiration,
}

impl SignalsActor {
    pub(super) fn new(views: Arc<Views>, next: NextExpiration) -> Self {
        Self { state: Signals::default(), views, next }
    }

    /// Publishes the feeds, and wakes those who wait for events. A feed that has changed is another allocation, because
    /// the view shares the former one.
    fn publish(&self) {
        let feeds = self.state.feeds();
        self.views.feeds.send_if_modified(|shown| {
            let is_same =
                shown.len() == feeds.len() && shown.values().zip(feeds.values()).all(|(a, b)| Arc::ptr_eq(a, b));
            if !is_same {
                shown.clone_from(feeds);
            }
            !is_same
        });
        self.next.set(self.state.next_expiration());
    }
}

impl Actor for SignalsActor {
    type Context = Context<Self>;
}

impl Handler<ApplySignals> for SignalsActor {
    type Result = MessageResult<ApplySignals>;

    fn handle(
        &mut self,
        ApplySignals(tasks, reports, mut outcomes): ApplySignals,
        _: &mut Self::Context,
    ) -> Self::Result {
        self.state.apply(tasks, reports, &mut outcomes);
        self.publish();
        MessageResult(outcomes)
    }
}

impl Handler<Freeze<Signals>> for SignalsActor {
    type Result = MessageResult<Freeze<Signals>>;

    fn handle(&mut self, _: Freeze<Signals>, _: &mut Self::Context) -> Self::Result {
        MessageResult(self.state.frozen())
    }
}

impl Handler<Install<Signals>> for SignalsActor {
    type Result = ();

    fn handle(&mut self, Install(state): Install<Signals>, _: &mut Self::Context) {
        self.state = state;
        self.publish();
    }
}
