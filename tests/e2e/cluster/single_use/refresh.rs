//! Refresh tokens on three nodes: wherever they are used, and how often at once, each has one successor (RFC 9700
//! §4.14.2).

use super::{FAILOVER_COPIES, Scenario, Stage};
use crate::harness::{Outside, merge};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use std::{collections::BTreeSet, time::Duration};

const CALLBACK: &str = "https://app.example.com/cb";
const SECRET: (&str, &str) = ("client_secret", "client-secret");

async fn register(cluster: &Outside, admin: &str, id: &str, grace: u64) {
    let mut settings = json!({
        "coreOAuth2ClientConfig": { "redirectionUris": [CALLBACK] },
        "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code", "refresh_token"] },
    });
    merge(&mut settings, json!({ "advancedOAuth2ClientConfig": { "refreshTokenGracePeriod": grace } }));
    cluster.register(0, admin, "root", id, settings).await;
}

/// Returns the tokens of a new grant. Each step is answered by another node.
async fn grant(cluster: &Outside, session: &str, id: &str) -> Value {
    let fields = [
        ("response_type", "code"),
        ("client_id", id),
        ("redirect_uri", CALLBACK),
        ("scope", "api"),
        ("decision", "allow"),
        ("csrf", session),
    ];
    let request = cluster.request(1, Method::POST, "/oauth2/authorize");
    let request = request.header("Cookie", format!("iPlanetDirectoryPro={session}")).form(&fields);
    let answer = request.send().await.expect("an answer");
    let location = answer.headers().get("location").and_then(|to| to.to_str().ok()).unwrap_or_default().to_owned();
    let code = location.split("code=").nth(1).and_then(|rest| rest.split('&').next()).expect("a code");
    let fields =
        [("grant_type", "authorization_code"), ("code", code), ("redirect_uri", CALLBACK), ("client_id", id), SECRET];
    let (status, tokens) = cluster.form(2, "/oauth2/access_token", &fields).await.expect("an answer");
    assert_eq!(status, StatusCode::OK, "{tokens}");
    tokens
}

/// Uses a refresh token at node `n`. `None`: no answer, or no decision.
async fn refresh(cluster: &Outside, n: usize, id: &str, token: &str) -> Option<(StatusCode, Value)> {
    let fields = [("grant_type", "refresh_token"), ("refresh_token", token), ("client_id", id), SECRET];
    let answer = cluster.form(n, "/oauth2/access_token", &fields).await.ok()?;
    (answer.0 != StatusCode::SERVICE_UNAVAILABLE).then_some(answer)
}

fn text<'v>(tokens: &'v Value, name: &str) -> &'v str {
    tokens[name].as_str().unwrap_or_else(|| panic!("no {name}: {tokens}"))
}

/// Returns the refresh tokens that came of using `token` at all nodes at once.
async fn race(cluster: &Outside, id: &str, token: &str, count: usize) -> (usize, BTreeSet<String>) {
    let answers = super::race((0..count).map(|n| refresh(cluster, n % 3, id, token))).await;
    let won: Vec<Value> =
        answers.into_iter().flatten().filter(|(status, _)| *status == StatusCode::OK).map(|(_, body)| body).collect();
    (won.len(), won.iter().map(|tokens| text(tokens, "refresh_token").to_owned()).collect())
}

pub(super) async fn a_refresh_token_has_one_successor_on_all_nodes(scenario: &Scenario) {
    let Scenario { cluster, admin, session, .. } = scenario;
    register(cluster, admin, "strict", 0).await;
    register(cluster, admin, "patient", 60).await;

    let first = grant(cluster, session, "patient").await;
    let (won, next) = race(cluster, "patient", text(&first, "refresh_token"), 300).await;
    assert_eq!((won, next.len()), (300, 1), "everybody gets the same one");
    let next = next.first().expect("one");
    assert_eq!(refresh(cluster, 0, "patient", next).await.expect("decides").0, StatusCode::OK);

    let first = grant(cluster, session, "strict").await;
    let (won, next) = race(cluster, "strict", text(&first, "refresh_token"), 300).await;
    assert_eq!((won, next.len()), (1, 1), "whoever comes second has reused it");
    for n in 0..3 {
        assert_eq!(cluster.is_active(n, "strict", text(&first, "access_token")).await, Ok(false), "node {n}");
        let (status, body) = refresh(cluster, n, "strict", next.first().expect("one")).await.expect("decides");
        assert_eq!((status, &body["error"]), (StatusCode::BAD_REQUEST, &json!("invalid_grant")), "node {n}");
    }
}

/// G4: the same while the leader dies. Whoever gets no answer asks again.
pub(super) async fn a_refresh_token_has_one_successor_although_the_leader_dies(scenario: &Scenario) {
    let Scenario { cluster, admin, session, .. } = scenario;
    register(cluster, admin, "retrying", 120).await;
    let mut token = text(&grant(cluster, session, "retrying").await, "refresh_token").to_owned();

    scenario.wait_for(Stage::Killed).await;
    let (_, mut successors) = race(cluster, "retrying", &token, FAILOVER_COPIES).await;

    scenario.wait_for(Stage::Replaced).await;
    let [survivor, _] = scenario.survivors();
    let again = loop {
        match refresh(cluster, survivor, "retrying", &token).await {
            Some((status, tokens)) => {
                assert_eq!(status, StatusCode::OK, "{tokens}");
                break text(&tokens, "refresh_token").to_owned();
            }
            None => actix_web::rt::time::sleep(Duration::from_millis(50)).await,
        }
    };
    successors.insert(again);
    assert_eq!(successors.len(), 1, "before and after");
    token = successors.pop_first().expect("one");
    assert!(refresh(cluster, survivor, "retrying", &token).await.is_some_and(|(status, _)| status == StatusCode::OK));
}
