//! Ends the stored sessions that a new generation of their user has invalidated. No node accepts them any more (G3),
//! but their clients get a logout token only when they end like every other session.

use super::end_by_key;
use crate::{
    app::AppState,
    identity::caller::account_state,
    state::{actors::sessions::SessionSelection, consensus::Unavailable},
};
use futures_util::future::try_join_all;
use quorate_raft::{DocumentKey, Kind, Session};
use std::time::Duration;

const INTERVAL: Duration = Duration::from_millis(500);
/// Number of sessions that are ended together.
const BATCH: usize = 256;

/// Runs on every node, and acts on the leader. A new leader checks all sessions, because its predecessor may not have
/// finished.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    let mut is_caught_up = false;
    loop {
        tokio::time::sleep(INTERVAL).await;
        let users = app.views().invalidated.take().filter(|_| is_caught_up);
        is_caught_up = leads() && end_invalid(&app, users).await.is_ok();
    }
}

/// Ends the invalid sessions of these users; `None` stands for all.
async fn end_invalid(app: &AppState, users: Option<Vec<DocumentKey>>) -> Result<(), Unavailable> {
    let selections: Vec<SessionSelection> = match users {
        Some(users) => users.into_iter().map(SessionSelection::Subject).collect(),
        None => {
            app.read_barrier().await?;
            app.views().realms().into_iter().map(SessionSelection::Realm).collect()
        }
    };
    let is_invalid = |session: &Session| {
        let (views, data) = (app.views(), &session.data);
        let user = views.entry(&data.subject);
        data.subject.kind == Kind::User
            && user.is_none_or(|user| account_state(views, &data.subject, &user).generation > data.generation)
    };
    for selection in selections {
        for batch in app.search_sessions(selection, usize::MAX, is_invalid).await?.chunks(BATCH) {
            try_join_all(batch.iter().map(|(hash, _)| end_by_key(app, *hash))).await?;
        }
    }
    Ok(())
}
