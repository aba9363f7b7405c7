//! A node's part in an upgrade (ADR 35): it says that the formats are still the old ones, switches them after the stated
//! time, and then lets its data directory change.

use crate::{app::AppState, server::bootstrap, state::actors::Actors};
use quorate_cluster::{Node, Operation, admin::Answer};
use quorate_raft::store;
use std::{path::PathBuf, time::Duration};
use tokio::time::{Instant, sleep};

/// Interval between two looks at the builds of all members.
const INTERVAL: Duration = Duration::from_secs(1);

/// Runs until the formats are switched. Switches them when all members have run this build for `after`.
pub async fn run(app: AppState, node: Node<Actors>, data_dir: PathBuf, after: Option<Duration>) {
    // Until then the views may not show a switch that was made long ago.
    while app.barrier().await.is_err() || !bootstrap::is_done(&app) {
        sleep(INTERVAL).await;
    }
    if app.keeps_old_formats() {
        tracing::info!(
            switch_after_seconds = after.map(|after| after.as_secs()),
            "this cluster still writes the formats of release 0.1, so that its nodes can go back. Refresh tokens and other \
             new grants begin with `quorate cluster upgrade`"
        );
        let mut since = Instant::now();
        while app.keeps_old_formats() {
            sleep(INTERVAL).await;
            let Some(after) = after else { continue };
            if !are_all_new(&node).await {
                since = Instant::now();
            } else if since.elapsed() >= after
                && let Err(error) = node.admin(Operation::Upgrade).await
            {
                tracing::debug!(%error, "the formats are not switched yet");
            }
        }
        tracing::info!("the formats are switched: release 0.1 can no longer run in this cluster");
    }
    if let Ok(Err(error)) = actix_web::web::block(move || store::allow_new_layout(&data_dir)).await {
        tracing::warn!(%error, "the data directory keeps its old, slower layout: look at its permissions and free space");
    }
}

async fn are_all_new(node: &Node<Actors>) -> bool {
    matches!(node.admin(Operation::Survey).await, Ok(Answer::Survey(survey)) if survey.obstacle_to_upgrade().is_none())
}
