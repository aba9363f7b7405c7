//! A node's part in an upgrade (ADR 35): it reports that the cluster is below this build's format level, raises the level
//! after the configured time, and lets its data directory change to the layout that the level allows.

use quorate_app::{app::AppState, bootstrap};
use quorate_cluster::{Node, Operation};
use quorate_raft::{FormatLevel, store};
use quorate_rest::security_review::finalization;
use std::{path::PathBuf, time::Duration};
use tokio::time::{Instant, sleep};

/// Interval at which the cluster's level is checked.
const INTERVAL: Duration = Duration::from_secs(1);

/// Longest interval at which the members are asked for their levels. Each time takes a new connection to each member.
const MEMBERS_INTERVAL: Duration = Duration::from_secs(10);

/// Longest interval at which the effects of finalization are determined. Each time can read all users.
const CHANGES_INTERVAL: Duration = Duration::from_secs(3600);

/// Runs until the cluster is at this build's level. Raises the level when all members have supported it for `after`.
pub async fn run(app: AppState, node: Node, data_dir: PathBuf, after: Option<Duration>) {
    // Until then the views may show an outdated level.
    while app.read_barrier().await.is_err() || !bootstrap::is_done(&app) {
        sleep(INTERVAL).await;
    }
    let raise = async {
        match after {
            Some(after) => raise_after(&app, &node, after).await,
            None => std::future::pending().await,
        }
    };
    let finalized = async {
        let (level, supported) = (app.format_level(), FormatLevel::LATEST);
        if level < supported {
            tracing::info!(
                %level,
                %supported,
                raise_after_seconds = after.map(|after| after.as_secs()),
                "the cluster is at the format level of an earlier release, so a rollback is possible. Features that need a \
                 higher level begin with `quorate cluster upgrade`"
            );
        }
        reached(&app, FormatLevel::L2).await;
        if let Ok(Err(error)) = actix_web::web::block(move || store::allow_new_layout(&data_dir)).await {
            tracing::warn!(%error, "the data directory keeps its old, slower layout: check its permissions and free space");
        }
        if level < supported {
            reached(&app, supported).await;
            tracing::info!(level = %supported, "the format level was raised: earlier releases can no longer run in this cluster");
        }
    };
    tokio::select! {
        () = finalized => {}
        never = raise => match never {},
    }
}

async fn reached(app: &AppState, level: FormatLevel) {
    while app.format_level() < level {
        sleep(INTERVAL).await;
    }
}

/// Raises the level once all members have supported it for `after` without interruption, unless that would change
/// existing objects.
async fn raise_after(app: &AppState, node: &Node, after: Duration) -> std::convert::Infallible {
    let mut since = Instant::now();
    loop {
        sleep(after.min(MEMBERS_INTERVAL)).await;
        if node.levels().await.blocker_for(FormatLevel::LATEST).is_some() {
            since = Instant::now();
            continue;
        }

        if since.elapsed() < after || app.read_barrier().await.is_err() {
            continue;
        }

        if !finalization::changes(app).await.is_empty() {
            tracing::warn!(
                "the upgrade is not finalized automatically, because that would change existing objects. Review them with \
                 `quorate doctor`, and then run `quorate cluster upgrade`"
            );
            sleep(after.min(CHANGES_INTERVAL)).await;
        } else if let Err(error) = node.admin(Operation::Upgrade).await {
            tracing::debug!(%error, "the format level was not raised yet");
        }
    }
}
