//! Actors that can hang, as they do on a read of the state store that does not return, or take time between
//! showing an entry and finishing it.

use futures_util::future::BoxFuture;
use quorate_raft::{
    ActorSet, Command, FormatLevel, State,
    actors::Committed,
    apply::Effects,
    roster::Roster,
    state::{Frozen, PlainActors},
};
use std::time::Duration;
use tokio::{sync::watch, time::sleep};

#[derive(Default)]
pub struct Actors {
    pub plain: PlainActors,
    pub hangs: watch::Sender<bool>,
    pub lingers: watch::Sender<Duration>,
}

impl Actors {
    async fn linger(&self) {
        let time = *self.lingers.borrow();
        if !time.is_zero() {
            sleep(time).await;
        }
    }
}

impl ActorSet for Actors {
    fn apply(&self, batch: Vec<Committed<Command>>) -> BoxFuture<'_, Effects> {
        Box::pin(async move {
            self.hangs.subscribe().wait_for(|hangs| !hangs).await.unwrap();
            let effects = self.plain.apply(batch).await;
            self.linger().await;
            effects
        })
    }

    fn freeze(&self) -> BoxFuture<'_, Frozen> {
        self.plain.freeze()
    }

    fn install(&self, state: State) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.plain.install(state).await;
            self.linger().await;
        })
    }

    fn level(&self) -> FormatLevel {
        self.plain.level()
    }

    fn roster(&self) -> Roster {
        self.plain.roster()
    }
}
