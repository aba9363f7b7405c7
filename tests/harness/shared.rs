//! Nodes that several tests use at the same time.

use super::{Cluster, Outside, http_client};
use reqwest::Method;
use serde_json::json;
use std::{
    path::Path,
    sync::{
        Arc, Weak,
        atomic::{AtomicUsize, Ordering},
    },
};
use tokio::sync::Mutex;

/// A node runs only two trials of its administrators at once, so more tests would wait for each other.
const MAX_TESTS: usize = 4;

/// Cluster that runs as long as any test uses it, so it never outlives the tests. Tests run in the order of their names
/// and overlap, so those of one module usually get the same cluster.
pub struct Shared(Mutex<Weak<Cluster>>);

impl Shared {
    pub const fn new() -> Self {
        Self(Mutex::const_new(Weak::new()))
    }

    /// Returns access to the cluster, and runs `start` if there is none with room. The result has no `nodes`, because
    /// a test must not stop them.
    pub async fn join(&self, start: impl Future<Output = Cluster>) -> Cluster {
        let mut current = self.0.lock().await;
        let cluster = match current.upgrade() {
            Some(running) if current.strong_count() <= MAX_TESTS => running,
            _ => Arc::new(start.await),
        };
        *current = Arc::downgrade(&cluster);

        // A client's connections belong to the runtime of one test.
        let outside = Outside { client: http_client(), ..cluster.outside() };
        Cluster { nodes: Vec::new(), outside, _shared: Some(cluster) }
    }
}

/// New realm on a shared node. Its test must neither change nor depend on anything outside of it.
pub struct OwnRealm {
    pub cluster: Cluster,
    /// SSO token of amAdmin.
    pub admin: String,
    pub name: String,
}

impl OwnRealm {
    pub async fn new() -> Self {
        static NODE: Shared = Shared::new();

        Self::create(NODE.join(start_node()).await).await
    }

    /// Creates another realm on the same node. A second call of `new` may get another node.
    pub async fn on_node_of(cluster: &Cluster) -> Self {
        Self::create(Cluster { nodes: Vec::new(), outside: cluster.outside(), _shared: cluster._shared.clone() }).await
    }

    async fn create(cluster: Cluster) -> Self {
        static REALMS: AtomicUsize = AtomicUsize::new(0);

        let admin = cluster.admin(0).await;

        let name = format!("test{}", REALMS.fetch_add(1, Ordering::Relaxed));
        cluster.create_realm(&admin, &name).await;

        Self { cluster, admin, name }
    }
}

async fn start_node() -> Cluster {
    let mut cluster = Cluster::from_image().await;

    // The failed logins of all tests come from one address.
    cluster.nodes[0].start_with(&[("QUORATE_ATTEMPTS_PER_ADDRESS", Path::new("0"))]);
    cluster.ready(0).await;
    cluster
}

impl Outside {
    /// Creates a realm below the top-level one.
    pub async fn create_realm(&self, admin: &str, name: &str) {
        let realm = json!({"name": name, "parentPath": "/", "active": true, "aliases": []});
        self.administer(0, admin, Method::POST, "/json/global-config/realms?_action=create", realm).await;
    }
}
