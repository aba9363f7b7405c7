//! Log messages for operators, and metadata that is the same on all nodes.

use crate::harness::Cluster;
use quorate_raft::{
    ActorState, Committed, LogPosition, Outcome, ProposalId, Timestamp,
    actors::{Task, run},
    expiry::{Allowance, Expiry},
};
use reqwest::Method;
use serde_json::json;
use std::time::{Duration, Instant};

const PATIENCE: Duration = Duration::from_secs(60);

/// Returns the warnings and errors in a log.
fn alarms(log: &str) -> Vec<&str> {
    log.lines().filter(|line| line.contains(" WARN ") || line.contains(" ERROR ")).collect()
}

/// Waits until the log of node `n` has a line with `text`.
async fn told(cluster: &Cluster, n: usize, text: &str) {
    let start = Instant::now();
    while !cluster.nodes[n].log_text().contains(text) {
        assert!(start.elapsed() < PATIENCE, "nobody says `{text}`: {}", cluster.nodes[n].log_text());
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}

/// In normal operation, a cluster logs no warnings or errors.
#[actix_web::test]
async fn a_quiet_day_alarms_nobody() {
    let mut cluster = Cluster::of(3).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    cluster.issue(1, "svc").await.expect("issues");
    let leader = cluster.leader().await;
    for n in [leader, (leader + 1) % 3, (leader + 2) % 3] {
        cluster.nodes[n].stop();
    }
    for node in &cluster.nodes {
        let log = node.log_text();
        assert_eq!(alarms(&log), Vec::<&str>::new(), "node {}: {log}", node.id);
    }
}

/// A node that is down is logged once, not several times a second.
#[actix_web::test]
async fn a_node_that_is_down_is_told_once() {
    let mut cluster = Cluster::of(3).await;
    let leader = cluster.leader().await;
    let dead = (leader + 1) % 3;
    cluster.nodes[dead].kill();
    told(&cluster, leader, "peer unreachable").await;
    cluster.nodes[dead].start();
    cluster.ready(dead).await;
    told(&cluster, leader, "peer reachable again").await;
    let log = cluster.nodes[leader].log_text();
    assert_eq!(alarms(&log).len(), 1, "{log}");
}

/// A refused client gets few details. Operators find the reason in the log, by the transaction id of the response.
#[actix_web::test]
async fn the_log_says_why_a_client_was_turned_away() {
    let cluster = Cluster::single().await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    let mut transactions = Vec::new();
    for _ in 0..3 {
        let form = [("grant_type", "client_credentials"), ("client_id", "svc"), ("client_secret", "wrong-secret")];
        let request = cluster.request(0, Method::POST, "/oauth2/access_token").form(&form);
        let answer = request.send().await.expect("an answer");
        assert!(answer.status().is_client_error(), "{}", answer.status());
        let id = answer.headers().get("X-ForgeRock-TransactionId").expect("a transaction");
        transactions.push(id.to_str().expect("text").to_owned());
    }
    told(&cluster, 0, "OAuth 2.0 client authentication failed").await;
    let log = cluster.nodes[0].log_text();
    let lines: Vec<&str> = log.lines().filter(|line| line.contains("the secret is wrong")).collect();
    assert_eq!(lines.len(), 1, "the same event again and again: {log}");
    assert!(lines[0].contains("client=\"svc\"") && lines[0].contains(&transactions[0]), "{}", lines[0]);
    assert!(!log.contains("wrong-secret"), "{log}");
}

/// All nodes publish the same keys and endpoints.
#[actix_web::test]
async fn all_nodes_publish_the_same() {
    let cluster = Cluster::of(3).await;
    // From here on, every node reads everything that was written before.
    cluster.admin(2).await;
    for path in ["/oauth2/.well-known/openid-configuration", "/oauth2/connect/jwk_uri"] {
        let mut found = Vec::new();
        for n in 0..3 {
            let answer = cluster.request(n, Method::GET, path).send().await.expect("an answer");
            assert_eq!(answer.status(), 200, "{path}");
            found.push(answer.text().await.expect("a body"));
        }
        assert!(found[0].len() > 100 && found[0] == found[1] && found[1] == found[2], "{path}: {found:?}");
    }
}

/// No real command is known to panic, so this state stands in for one.
#[derive(Default)]
struct Fragile;

impl ActorState for Fragile {
    type Command = bool;
    type Change = ();

    fn apply(&mut self, committed: Committed<bool>, _: &mut Vec<()>) -> Outcome {
        assert!(committed.command, "a bug");
        Outcome::Done
    }

    fn advance(&mut self, _: Timestamp, _: Allowance, _: &mut Vec<()>) {}

    fn now(&self) -> Timestamp {
        Timestamp(0)
    }

    fn next_expiration(&self) -> Option<Timestamp> {
        None
    }

    fn frozen(&self) -> Self {
        Self
    }
}

#[test]
fn the_log_names_an_entry_that_panics() {
    let tasks = [(4711, true), (4712, false), (4713, true)].map(|(index, command)| {
        let (log_position, at) = (LogPosition::new(index, 3), Timestamp(0));
        Task::Do(0, Committed { log_position, at, id: ProposalId(0), deadline: at, command }, Expiry::InSteps)
    });
    let file = tempfile::NamedTempFile::new().expect("a file");
    let subscriber = tracing_subscriber::fmt().with_writer(file.reopen().expect("opens")).finish();
    let apply = || std::panic::catch_unwind(|| run(&mut Fragile, tasks.into(), &mut Vec::new()));
    assert!(tracing::subscriber::with_default(subscriber, apply).is_err());
    let log = std::fs::read_to_string(file.path()).expect("reads");
    assert!(log.lines().count() == 1 && log.contains("entry 4712 cannot") && log.contains("--up-to 4711"), "{log}");
}
