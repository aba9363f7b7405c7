//! Alerts and dashboards in `deploy/monitoring`: real nodes serve every metric, label and value that they name.

mod coverage;
mod series;
pub(super) mod stock;

use crate::harness::{Cluster, plain_command};
use regex::Regex;
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
    time::Duration,
};

const ALERTS: &str = "deploy/monitoring/alerts.yml";
const DASHBOARDS: [&str; 3] = ["service.json", "apis.json", "nodes.json"];

/// Labels that Prometheus adds.
const ADDED: [&str; 2] = ["job", "instance"];

/// Values of each label of each metric.
#[derive(Default)]
struct Served(BTreeMap<String, BTreeMap<String, BTreeSet<String>>>);

impl Served {
    /// Adds a page in Prometheus' text format.
    fn add(&mut self, page: &str) {
        let label = Regex::new(r#"([a-z_]+)="([^"]*)""#).expect("a pattern");
        for line in page.lines().filter(|line| line.starts_with("quorate_")) {
            let end = line.find(['{', ' ']).expect("a value");
            let labels = self.0.entry(line[..end].to_owned()).or_default();
            for found in label.captures_iter(&line[end..]) {
                labels.entry(found[1].to_owned()).or_default().insert(found[2].to_owned());
            }
        }
    }

    fn has_label(&self, metrics: &[String], label: &str) -> bool {
        ADDED.contains(&label) || metrics.iter().any(|metric| self.0[metric].contains_key(label))
    }

    /// Returns what a query, or a text with labels of its result, names in vain.
    fn missing(&self, query: &str, text: &str) -> Vec<String> {
        let selector = Regex::new(r"(quorate_[a-z0-9_]+)(?:\{([^}]*)\})?").expect("a pattern");
        let matcher = Regex::new(r#"([a-z_]+)(?:=~|!=|!~|=)"([^"]*)""#).expect("a pattern");
        let grouping = Regex::new(r"\b(?:by|on|group_left) \(([^)]*)\)").expect("a pattern");
        let shown = Regex::new(r"\$labels\.([a-z_]+)|\{\{([a-z_]+)\}\}").expect("a pattern");
        let (mut metrics, mut missing) = (Vec::new(), Vec::new());
        for found in selector.captures_iter(query) {
            let Some(labels) = self.0.get(&found[1]) else {
                missing.push(found[1].to_owned());
                continue;
            };
            metrics.push(found[1].to_owned());
            for matched in matcher.captures_iter(found.get(2).map_or("", |labels| labels.as_str())) {
                let served = labels.get(&matched[1]);
                let is_variable = matched[2].starts_with('$');
                let is_served = |value: &str| served.is_some_and(|served| is_variable || served.contains(value));
                if !ADDED.contains(&&matched[1]) && !matched[2].split('|').all(is_served) {
                    missing.push(found[0].to_owned());
                }
            }
        }
        let grouped = grouping
            .captures_iter(query)
            .flat_map(|found| found[1].split(',').map(|label| label.trim().to_owned()).collect::<Vec<_>>());
        let shown = shown.captures_iter(text).filter_map(|found| found.get(1).or(found.get(2)));
        let shown = shown.map(|label| label.as_str().to_owned());
        for label in grouped.chain(shown).filter(|label| !label.is_empty() && !self.has_label(&metrics, label)) {
            missing.push(format!("{label} in {query}"));
        }
        missing
    }
}

fn file(path: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Returns queries with the texts that show labels of their results.
fn queries(panel: &Value) -> Vec<(String, String)> {
    let text = |target: &Value, name: &str| target[name].as_str().unwrap_or_default().to_owned();
    let targets = panel["targets"].as_array().into_iter().flatten();
    targets.map(|target| (text(target, "expr"), text(target, "legendFormat"))).collect()
}

/// Returns the [`queries`] of all dashboards.
fn dashboard_queries() -> Vec<(String, String)> {
    let mut all = Vec::new();
    for name in DASHBOARDS {
        let dashboard: Value = serde_json::from_str(&file(&format!("deploy/monitoring/{name}"))).expect("JSON");
        let own: Vec<_> = dashboard["panels"].as_array().into_iter().flatten().flat_map(queries).collect();
        assert!(own.len() > 5, "{name}");
        all.extend(own);
    }
    all
}

/// Gathers the metrics of a cluster that works, refuses, and loses its majority.
async fn served() -> Served {
    let pki = tempfile::tempdir().expect("a directory");
    for (command, name) in [("init", None), ("node", Some("node"))] {
        let made = plain_command().args(["certs", command]).arg(pki.path()).args(name).output();
        assert!(made.expect("it runs").status.success());
    }
    let files = [("CA", "ca.pem"), ("CERT", "node.pem"), ("KEY", "node.key")];
    let files = files.map(|(setting, file)| (format!("QUORATE_PEER_TLS_{setting}"), pki.path().join(file)));
    let mut variables: Vec<_> = files.iter().map(|(name, path)| (name.as_str(), path.as_path())).collect();
    variables.push(("QUORATE_BACKUPS_PLACE", pki.path()));
    let mut cluster = Cluster::with(3, &variables).await;
    let leader = cluster.leader().await;
    let admin = cluster.admin(leader).await;
    cluster.register(leader, &admin, "root", "svc", json!({})).await;
    let token = cluster.issue(leader, "svc").await.expect("issues");
    assert_eq!(cluster.is_active(leader, "svc", &token).await, Ok(true));
    cluster.issue(leader, "nobody").await.expect_err("an unknown client");

    stock::declare(&cluster, &admin, json!({"enforcement": "report"})).await;
    let check = cluster.request(leader, Method::GET, "/oauth2/apis/stock/ext-authz/items");
    assert_eq!(check.bearer_auth(&token).send().await.expect("a response").status(), 200);

    // The directory has no users here, so its server is never asked.
    let module = json!({"primaryLdapServer": ["127.0.0.1:1"], "userSearchStartDN": ["o=x"], "accountCheckSeconds": 60});
    let path = "/json/realms/root/realm-config/authentication/modules/ldap/directory";
    cluster.administer(leader, &admin, Method::PUT, path, module).await;

    let measured = async {
        while !cluster.metrics(leader).await.contains("quorate_member_round_trip_seconds{") {
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), measured).await.expect("the leader measures its round trips");

    let mut served = Served::default();
    served.add(&cluster.metrics(leader).await);
    for other in (0..3).filter(|node| *node != leader) {
        cluster.nodes[other].kill();
    }
    let lost = async {
        while cluster.health(leader).await.is_none_or(|health| health["ready"] == true) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), lost).await.expect("a node without a majority is not ready");
    let alone = cluster.metrics(leader).await;
    assert!(alone.contains("quorate_ready 0"), "{alone}");
    served.add(&alone);
    served
}

#[actix_web::test]
async fn nodes_serve_what_alerts_and_dashboards_ask_for() {
    let served = served().await;
    let mut missing = Vec::new();
    for (query, legend) in dashboard_queries() {
        missing.extend(served.missing(&query, &legend));
    }

    let alerts = file(ALERTS);
    for alert in alerts.split("- alert: ").skip(1) {
        let line = |name: &str| {
            let found = alert.lines().find_map(|line| line.trim().strip_prefix(name)?.strip_prefix(": "));
            found.unwrap_or_else(|| panic!("no {name}: {alert}"))
        };
        let (_, rest) = alert.split_once("expr: ").expect("an expression");
        let (expression, _) = rest.split_once("labels: ").expect("labels after it");
        missing.extend(served.missing(expression, &format!("{}{}", line("summary"), line("description"))));
    }
    assert!(missing.is_empty(), "{missing:#?}");
}
