//! A pushed authorization request on three nodes: pushed at one, answered once, whichever nodes get copies (RFC 9126).

use super::Scenario;
use futures_util::future::join_all;
use reqwest::{Method, StatusCode};
use serde_json::json;

const CALLBACK: &str = "https://rp.example.com/cb";

/// G1, G4: any node knows the request, and one code leaves the cluster.
pub(super) async fn a_pushed_request_gets_one_code_from_all_nodes_together(scenario: &Scenario) {
    let Scenario { cluster, admin, session, .. } = scenario;
    let settings = json!({
        "coreOAuth2ClientConfig": { "redirectionUris": [CALLBACK], "scopes": ["read"] },
        "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code"] },
    });
    cluster.register(0, admin, "root", "web", settings).await;

    let fields = [
        ("response_type", "code"),
        ("client_id", "web"),
        ("client_secret", "client-secret"),
        ("redirect_uri", CALLBACK),
        ("scope", "read"),
    ];
    let (status, pushed) = cluster.form(1, "/oauth2/par", &fields).await.expect("an answer");
    assert_eq!(status, StatusCode::CREATED, "{pushed}");
    let request_uri = pushed["request_uri"].as_str().expect("a reference");
    let fields = [("client_id", "web"), ("request_uri", request_uri), ("decision", "allow"), ("csrf", session)];
    let answers = join_all((0..60).map(|n| {
        let request = cluster.request(n % 3, Method::POST, "/oauth2/authorize");
        request.header("Cookie", format!("iPlanetDirectoryPro={session}")).form(&fields).send()
    }));
    let mut codes = 0;
    for answer in answers.await {
        let answer = answer.expect("an answer");
        match answer.status() {
            StatusCode::FOUND => codes += 1,
            status => assert_eq!(status, StatusCode::BAD_REQUEST, "{}", answer.text().await.unwrap_or_default()),
        }
    }
    assert_eq!(codes, 1);
}
