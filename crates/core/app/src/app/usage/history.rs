//! [Gateway checks over time](crate::state::usage::history) in the cluster: the sum of what each node has counted in memory.

use crate::{
    app::AppState,
    state::{
        usage::history::{Counts, Period},
        views::Views,
    },
};
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{collections::BTreeMap, sync::Arc, time::Duration};

/// Name of the member that holds a [`HistoryInquiry`] in a message to other nodes.
pub const INQUIRY: &str = "checkHistory";

/// Time between two samples. A check is counted at most this much later than it was made.
const SAMPLING: Duration = Duration::from_secs(10);

/// The counts of each interval, by the name of the API. APIs without checks are left out.
pub type ByApi = BTreeMap<Arc<str>, Vec<Counts>>;

/// Request for the checks that a node has counted.
#[derive(Debug, Serialize, Deserialize)]
pub struct HistoryInquiry {
    /// Realm of the APIs.
    pub realm: RealmPath,
    /// The requested time span.
    pub period: Period,
    /// Its end on the requesting node, in milliseconds since 1970.
    pub now: u64,
}

/// The checks in the whole cluster.
#[derive(Debug)]
pub struct HistoryReport {
    /// Their numbers.
    pub apis: ByApi,
    /// Nodes whose checks are missing.
    pub unreachable_nodes: Vec<u64>,
}

impl HistoryInquiry {
    /// Returns this node's response.
    pub fn respond(&self, views: &Views) -> ByApi {
        let now = self.now.min(views.now().unix_millis());

        let mut apis = ByApi::new();
        for declared in views.apis.in_realm(&self.realm) {
            declared.usage.sample(now);

            let counts = declared.usage.history.of(self.period, self.now);
            apis.extend(counts.map(|counts| (declared.api.name.clone(), counts)));
        }
        apis
    }

    /// Adds up the responses of all nodes.
    pub async fn report(&self, app: &AppState) -> HistoryReport {
        let mut report = HistoryReport { apis: self.respond(app.views()), unreachable_nodes: Vec::new() };

        for (node, response) in app.ask_others(json!({INQUIRY: self})).await {
            let Ok(theirs) = serde_json::from_value::<ByApi>(response) else {
                report.unreachable_nodes.push(node);
                continue;
            };

            for (name, counts) in theirs {
                let sums = report.apis.entry(name).or_insert_with(|| vec![Counts::default(); counts.len()]);
                sums.iter_mut().zip(counts).for_each(|(sum, added)| sum.add(added));
            }
        }
        report
    }
}

/// Samples the counters of all APIs, for as long as the node runs.
pub async fn run(app: AppState) {
    loop {
        tokio::time::sleep(SAMPLING).await;

        let now = app.views().now().unix_millis();
        for (_, declared) in app.views().apis.all() {
            declared.usage.sample(now);
        }
    }
}
