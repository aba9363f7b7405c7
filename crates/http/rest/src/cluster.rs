//! `global-config/cluster`: state of all nodes, for administrators of the top-level realm. AM has no such API.

use quorate_crest::{Call, Description, Error, Item, Operation, Resource, Shape};
use serde_json::Value;

/// State of the cluster.
pub struct ClusterState;

impl Resource for ClusterState {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Cluster", "The leader, the state of each node, and how many more may fail")
            .can([Operation::Read])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        match call.app.cluster_status().await {
            Value::Object(state) => Ok(Item::new("cluster", None, state)),
            _ => Err(Error::unsupported()),
        }
    }
}
