//! Tells systemd when the node has started (`Type=notify`), so that a rolling restart waits for each node, and when
//! it stops. Between the two, the [watchdog](super::watchdog) gets its messages.

use super::watchdog::{Parts, Watchdog};
use quorate_app::app::AppState;
use quorate_cluster::{Node, Reason};
use sd_notify::NotifyState;
use std::time::Duration;
use tokio::{
    sync::Notify,
    time::{Instant, sleep},
};

const INTERVAL: Duration = Duration::from_millis(100);

/// Time after which a node that waits for other nodes counts as started. Otherwise the first node of a cluster would block
/// the command that starts the second.
const WITHOUT_QUORUM: Duration = Duration::from_secs(15);

fn tell(state: NotifyState<'_>) {
    if let Err(error) = sd_notify::notify(&[state]) {
        tracing::warn!(%error, "cannot notify the service manager");
    }
}

/// Keeps the service manager informed. Does nothing without one.
pub(super) async fn run(app: AppState, node: Node, parts: Parts) {
    if std::env::var_os("NOTIFY_SOCKET").is_none() {
        return std::future::pending().await;
    }

    let started = Notify::new();
    let keep_alive = async {
        // An earlier message would arm the watchdog while the timeout of the start applies.
        started.notified().await;
        if let Some(watchdog) = Watchdog::of_process(node.clone(), parts, || tell(NotifyState::Watchdog)) {
            watchdog.run().await;
        }
    };
    tokio::join!(report_readiness(&app, &node, &started), keep_alive);
}

/// Reports the beginning of a graceful shutdown. That disarms the watchdog, also if systemd has not sent the signal.
pub(super) fn stopping() {
    tell(NotifyState::Stopping);
}

/// Reports the start, and each change of readiness.
async fn report_readiness(app: &AppState, node: &Node, started: &Notify) {
    let (mut told, mut has_started, mut waiting_since) = (None, false, Instant::now());
    loop {
        // A new cluster cannot sign before its setup.
        let reason = node.health().reason.or_else(|| app.check_keys().is_err().then_some(Reason::Starting));
        if told.replace(reason) != Some(reason) {
            tell(NotifyState::Status(reason.map_or("ready", Reason::label)));
        }
        if reason == Some(Reason::Starting) {
            waiting_since = Instant::now();
        }
        if !has_started && (reason.is_none() || waiting_since.elapsed() >= WITHOUT_QUORUM) {
            has_started = true;
            tell(NotifyState::Ready);
            started.notify_one();
        }
        sleep(INTERVAL).await;
    }
}
