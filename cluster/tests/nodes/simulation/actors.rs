//! Actors that can hang, as they do on a read of the state store that does not return.

use quorate_raft::{
    ActorSet, Command, FormatLevel, Outcome, State,
    actors::Committed,
    state::{Frozen, PlainActors},
};
use tokio::sync::watch;

#[derive(Default)]
pub struct Actors {
    pub plain: PlainActors,
    pub hangs: watch::Sender<bool>,
}

impl ActorSet for Actors {
    async fn apply(&self, batch: Vec<Committed<Command>>) -> Vec<Outcome> {
        self.hangs.subscribe().wait_for(|hangs| !hangs).await.unwrap();
        self.plain.apply(batch).await
    }

    async fn freeze(&self) -> Frozen {
        self.plain.freeze().await
    }

    async fn install(&self, state: State) {
        self.plain.install(state).await;
    }

    fn level(&self) -> FormatLevel {
        self.plain.level()
    }
}
