//! Tells a restart that has lost usage of APIs from one that has not.
//!
//! A node that has stored everything leaves a file with the time from which its records are complete. The next start
//! removes the file before it serves a request, so it is missing after a crash.

use quorate_app::app::AppState;
use quorate_base::text::file;
use quorate_cluster::Node;
use quorate_raft::FormatLevel;
use std::{
    fs::{self, File},
    io,
    path::Path,
    time::Duration,
};
use tokio::time::sleep;

const FILE: &str = "usage-saved";

const MAX_FILE_BYTES: u64 = 64;

/// Interval between two looks at the members of the cluster.
const INTERVAL: Duration = Duration::from_secs(1);

/// Continues from the last stop, if that has stored everything.
pub(super) fn resume(app: &AppState, data_dir: &Path) {
    let views = app.views();
    let since = take(data_dir).ok().flatten();

    views.apis.continuity.lost_until(since.unwrap_or_else(|| views.now().unix_millis()));
}

/// Reads the file and removes it durably.
fn take(data_dir: &Path) -> io::Result<Option<u64>> {
    let path = data_dir.join(FILE);
    let text = file::read(&path, MAX_FILE_BYTES)?;

    fs::remove_file(path)?;
    File::open(data_dir)?.sync_all()?;

    // Without its line end, the number may be cut off.
    Ok(text.strip_suffix('\n').and_then(|number| number.parse().ok()))
}

/// Notes that everything is stored, and that no further request is served.
pub(super) fn suspend(app: &AppState, data_dir: &Path) {
    // Below this level, release 0.4 may run next. It would lose callers, and leave the file in place.
    if app.format_level() < FormatLevel::L6 || app.views().apis.is_empty() {
        return;
    }

    if let Err(error) = fs::write(data_dir.join(FILE), format!("{}\n", app.views().apis.continuity.since())) {
        tracing::info!(%error, "the usage of APIs will count as complete only from the next start");
    }
}

/// Notices nodes that leave the cluster.
pub(super) async fn watch_members(app: AppState, node: Node) {
    loop {
        let peers = node.members().into_iter().map(|member| member.id).filter(|id| *id != node.id());
        app.views().apis.continuity.observe(peers.collect(), app.views().now().unix_millis());

        sleep(INTERVAL).await;
    }
}
