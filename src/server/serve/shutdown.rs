//! Graceful shutdown.

use super::{ports::Servers, usage_continuity};
use crate::server::{
    config::Config,
    http::{self, connections::Connections},
};
use quorate_app::app::{
    AppState,
    usage::{self, Changes},
};
use quorate_cluster::{Fatal, Node};
use std::{io, process, thread, time::Duration};
use tokio::{
    runtime::Handle,
    signal::unix::{SignalKind, signal},
    time::{sleep, timeout},
};

/// Time for requests to complete before the port is closed.
const LAST_REQUESTS: Duration = Duration::from_secs(1);

/// Time for saving the usage of APIs at shutdown.
const SAVE_USAGE: Duration = Duration::from_secs(1);

/// Closes connections as they become idle; returns when none is left. Otherwise the server would check its remaining
/// connections only once per second.
async fn last_requests(connections: &Connections) {
    loop {
        connections.close_idle();
        if connections.count() == 0 {
            return;
        }
        sleep(Duration::from_millis(5)).await;
    }
}

/// Returns whether everything is stored.
async fn save_usage(app: &AppState) -> bool {
    let is_saved = matches!(timeout(SAVE_USAGE, usage::save(app, Changes::All)).await, Ok(Ok(())));
    if !is_saved {
        tracing::info!("the latest usage of APIs could not be saved");
    }

    is_saved
}

/// Time for the transfer of leadership after a fatal error, and for the rest of the stop.
const LAST_TRANSFER: Duration = Duration::from_secs(2);
const LAST_STEPS: Duration = Duration::from_secs(5);

/// Waits for a fatal error, transfers leadership if that still works, and returns the error. Run it apart from the threads
/// that read the state store: they may hang, so it also ends the process if they do not.
pub(super) async fn after_failure(node: Node) -> String {
    let fatal = node.fatal().await;
    thread::spawn(|| {
        thread::sleep(LAST_TRANSFER + LAST_STEPS);
        tracing::error!("the node does not stop after a fatal error; exiting");
        process::exit(1)
    });
    if matches!(fatal, Fatal::StateStore(_)) {
        drop(timeout(LAST_TRANSFER, node.retire()).await);
    }
    fatal.to_string()
}

/// Waits for SIGTERM or SIGINT.
pub(super) async fn requested() -> io::Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::select! {
        _ = terminate.recv() => tracing::info!("SIGTERM"),
        _ = interrupt.recv() => tracing::info!("SIGINT"),
    }
    Ok(())
}

/// Shuts down gracefully: reports not ready, hands over leadership, waits for load balancers, completes requests in
/// flight, then stops.
pub(super) async fn drain(
    config: &Config,
    raft: &Handle,
    app: &AppState,
    node: &Node,
    status: &http::Status,
    servers: &Servers,
    connections: &Connections,
) {
    let deadline = tokio::time::Instant::now() + config.shutdown.mul_f32(0.9);
    let whole = async {
        status.stop();
        // If all nodes are stopping, there is no quorum later.
        save_usage(app).await;
        connections.wind_down();
        // Until the load balancer knows, a closed port would fail requests. The node continues to serve for at most
        // half of the shutdown time.
        tokio::join!(node.retire(), status.noticed(config.shutdown / 2));
        drop(timeout(LAST_REQUESTS, last_requests(connections)).await);
        // Mails are sent on the threads of the servers.
        app.mailer().settle(LAST_REQUESTS).await;
        servers.stop(true).await;
        if save_usage(app).await {
            usage_continuity::suspend(app, &config.data_dir);
        }
        // No more decisions are made; writes the recorded ones before the process ends.
        let audit = app.audit().clone();
        drop(actix_web::rt::task::spawn_blocking(move || audit.settle(Duration::from_secs(1))).await);
        let node = node.clone();
        drop(
            raft.spawn(async move {
                node.prepare_restart(deadline).await;
                node.shutdown().await
            })
            .await,
        );
    };
    if timeout(config.shutdown, whole).await.is_err() {
        // Acknowledged writes are on disk, so no data are lost.
        tracing::warn!("graceful shutdown timed out; exiting");
        app.audit().settle(Duration::from_secs(1));
        process::exit(0);
    }
}
