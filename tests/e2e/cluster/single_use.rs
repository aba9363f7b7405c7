//! What may be used once is accepted once by three nodes together, also while their leader dies (G4).
//!
//! Each row of the scenario is a function that proves this for one kind of credential. All rows use one cluster and one
//! failover: a row calls [`Scenario::wait_for`] to continue at a later [`Stage`].

mod assertions;
mod backchannel;
mod consent;
mod pushed;
mod refresh;
mod uma;

use crate::harness::{Cluster, Outside};
use futures_util::{
    FutureExt, StreamExt,
    future::{LocalBoxFuture, MaybeDone, join_all, maybe_done},
    stream,
};
use reqwest::Method;
use serde_json::json;
use std::{cell::Cell, future::poll_fn, task::Poll};
use tokio::sync::SetOnce;

/// Maximum number of copies in flight. With many more, a busy machine misses the deadline of a request, and the
/// response does not say whether that copy was accepted.
const IN_FLIGHT: usize = 60;

/// Number of copies that a row sends during the failover.
const FAILOVER_COPIES: usize = 90;

#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Stage {
    Healthy,
    /// The leader is killed as soon as all rows wait for a later stage.
    BeforeKill,
    /// The leader is dead, and the election may not be over.
    Killed,
    Replaced,
    /// The former leader is ready again.
    Restarted,
}

type Row<'s> = MaybeDone<LocalBoxFuture<'s, ()>>;

struct Scenario {
    cluster: Outside,
    admin: String,
    /// Session of the user `demo` in the top-level realm.
    session: String,
    stage: Cell<Stage>,
    /// Index of the node that is killed, from [`Stage::BeforeKill`] on.
    victim: Cell<usize>,
    /// Whether the row that was just polled waits for a later stage.
    is_row_waiting: Cell<bool>,
    /// Set by the first response in any [`Self::race_with_kill`].
    first_response: SetOnce<()>,
}

impl Scenario {
    async fn new(cluster: Outside) -> Self {
        let admin = cluster.admin(0).await;

        let user = json!({"username": "demo", "userpassword": "correct horse"});
        cluster.administer(2, &admin, Method::POST, "/json/realms/root/users?_action=create", user).await;
        let session = cluster.login(0, "root", "demo", "correct horse").await.expect("logs in");

        Self {
            cluster,
            admin,
            session,
            stage: Stage::Healthy.into(),
            victim: 0.into(),
            is_row_waiting: false.into(),
            first_response: SetOnce::new(),
        }
    }

    fn survivors(&self) -> [usize; 2] {
        [1, 2].map(|offset| (self.victim.get() + offset) % 3)
    }

    /// Suspends a row until `stage`. No waker is needed, because each stage polls all rows.
    async fn wait_for(&self, stage: Stage) {
        poll_fn(|_| {
            let must_wait = self.stage.get() < stage;
            self.is_row_waiting.set(must_wait);

            if must_wait { Poll::Pending } else { Poll::Ready(()) }
        })
        .await;
    }

    /// Like [`race`], but the leader dies after the first response in any such race, so that all of them have copies in
    /// flight. Call it at [`Stage::BeforeKill`].
    async fn race_with_kill<F: Future>(&self, copies: impl Iterator<Item = F>) -> Vec<F::Output> {
        let mut racing = stream::iter(copies).buffer_unordered(IN_FLIGHT);
        let mut responses = Vec::new();

        tokio::select! {
            biased;
            response = racing.next() => responses.extend(response),
            _ = self.first_response.wait() => {}
        }
        _ = self.first_response.set(());

        self.wait_for(Stage::Killed).await;
        responses.extend(racing.collect::<Vec<_>>().await);
        responses
    }

    /// Runs a row until it ends or waits for a later stage.
    async fn resume(&self, row: &mut Row<'_>) {
        poll_fn(|context| {
            let progress = row.poll_unpin(context);
            if self.is_row_waiting.take() { Poll::Ready(()) } else { progress }
        })
        .await;
    }

    async fn enter(&self, stage: Stage, rows: &mut [Row<'_>]) {
        self.stage.set(stage);
        join_all(rows.iter_mut().map(|row| self.resume(row))).await;
    }
}

/// Sends copies of a request concurrently, and returns their results.
async fn race<F: Future>(copies: impl Iterator<Item = F>) -> Vec<F::Output> {
    stream::iter(copies).buffer_unordered(IN_FLIGHT).collect().await
}

#[actix_web::test]
async fn each_credential_is_accepted_once_although_the_leader_dies() {
    let mut cluster = Cluster::of(3).await;
    let scenario = Scenario::new(cluster.outside()).await;

    // The slow rows are first, so that nothing expires while the later ones wait for the failover.
    let mut rows = [
        assertions::one_of_a_thousand_copies_is_taken(&scenario).boxed_local(),
        assertions::one_of_a_thousand_proofs_is_taken(&scenario).boxed_local(),
        refresh::a_refresh_token_has_one_successor_on_all_nodes(&scenario).boxed_local(),
        refresh::a_refresh_token_has_one_successor_although_the_leader_dies(&scenario).boxed_local(),
        pushed::a_pushed_request_gets_one_code_from_all_nodes_together(&scenario).boxed_local(),
        consent::a_consent_response_counts_once_although_the_leader_dies(&scenario).boxed_local(),
        uma::a_ticket_counts_once_and_a_withdrawal_is_final_on_all_nodes(&scenario).boxed_local(),
        backchannel::a_request_crosses_the_cluster_and_counts_once_although_the_leader_dies(&scenario).boxed_local(),
    ]
    .map(maybe_done);

    // One at a time, because these races require a decision for every copy.
    for row in &mut rows {
        scenario.resume(row).await;
    }

    let leader = cluster.leader().await;
    scenario.victim.set(leader);
    scenario.enter(Stage::BeforeKill, &mut rows).await;

    cluster.nodes[leader].kill();
    scenario.enter(Stage::Killed, &mut rows).await;

    cluster.replace_leader(leader).await;
    scenario.enter(Stage::Replaced, &mut rows).await;

    cluster.nodes[leader].start();
    cluster.all_ready().await;
    scenario.enter(Stage::Restarted, &mut rows).await;

    assert!(rows.iter().all(|row| matches!(row, MaybeDone::Done(()))), "a row has not ended");
}
