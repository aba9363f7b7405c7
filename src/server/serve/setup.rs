//! The first start of a cluster.

use crate::server::{config::Config, http};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::AppState,
    bootstrap,
    identity::base_url::BaseUrl,
    state::{master_key, records::cluster::ClusterSettings},
};
use quorate_base::host;
use quorate_cluster::Node;
use quorate_raft::RealmPath;
use std::{
    io::{self, Write},
    time::Duration,
};
use tokio::time::sleep;

/// Sets up a new cluster if this node is the leader. Returns when the setup is complete.
pub(super) async fn run(app: AppState, node: Node, config: Config) {
    let settings = ClusterSettings { base_url: config.base_url(), context_path: config.site.context_path.clone() };
    let mut generated = None;
    let mut has_reported_key = false;
    while !bootstrap::is_done(&app) {
        if app.keys().master().check().is_err() {
            if !has_reported_key {
                report_foreign_key(&app);
            }
            has_reported_key = true;
        } else if node.leader() == Some(config.node_id) {
            let password = match &config.admin_password {
                Some(password) => password.expose(),
                None => generated.get_or_insert_with(|| URL_SAFE_NO_PAD.encode(host::random::<18>())),
            };
            match bootstrap::run(&app, &settings, password, http::built_in).await {
                Ok(true) => announce(generated.as_deref()),
                Ok(false) => {}
                Err(error) => tracing::warn!(%error, "the cluster could not be set up yet"),
            }
        }
        sleep(Duration::from_millis(50)).await;
    }
    // Logs at startup, before the first request, if this node cannot use the cluster's keys.
    drop(app.ring());
    compare_base_url(&app, &config);
}

/// Logs that the restore has recorded another master key than this node's.
fn report_foreign_key(app: &AppState) {
    tracing::error!(
        node_key = app.keys().master().current_id(),
        cluster_key = master_key::record(app.views()).ok().flatten().map(|record| record.key_id.clone()),
        "this node is not ready: the cluster was restored with another master key. Start the node with the master_key \
         and next_master_key that `quorate cluster restore` had"
    );
}

/// Warns if `base_url` differs from the one that the cluster uses in issuers and links. The setting affects them only
/// when a cluster is created.
fn compare_base_url(app: &AppState, config: &Config) {
    let Some(configured) = config.site.base_url.as_ref().map(ToString::to_string) else { return };
    let cluster = BaseUrl::fixed(app, &RealmPath::root()).unwrap_or_else(|| BaseUrl::of(app)).origin().to_owned();
    if cluster != configured {
        tracing::warn!(
            %configured,
            %cluster,
            "base_url differs from the cluster's, which issuers and links still use (cookies use the setting); to change the \
             cluster's, PUT {{\"defaults\":{{\"source\":\"FIXED_VALUE\",\"fixedValue\":\"{configured}\"}}}} to \
             {}/json/global-config/services/baseurl; this invalidates tokens of the previous issuer",
            config.site.context_path
        );
    }
}

/// Prints a generated password, the only secret that is ever printed.
fn announce(generated: Option<&str>) {
    tracing::info!("the cluster is set up");
    if let Some(password) = generated {
        // If the output cannot be written, the node continues. `QUORATE_ADMIN_PASSWORD` sets the password for a new
        // data directory.
        drop(writeln!(io::stdout(), "amAdmin's password is {password} (shown once)"));
    }
}
