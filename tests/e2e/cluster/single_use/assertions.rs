//! Signed assertions and proofs on three nodes: a thousand copies, and one is taken (RFC 7523 §3, RFC 9449 §11.1).

use super::{FAILOVER_COPIES, Scenario, Stage};
use crate::harness::Outside;
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// Client with a key of its own.
struct Signer(Ed25519KeyPair);

impl Signer {
    async fn registered(scenario: &Scenario) -> Self {
        let key = Ed25519KeyPair::from_seed_unchecked(&[7; 32]).expect("a key");
        let x = URL_SAFE_NO_PAD.encode(key.public_key().as_ref());
        let keys = json!({ "keys": [{ "kty": "OKP", "crv": "Ed25519", "x": x }] }).to_string();
        let settings = json!({
            "advancedOAuth2ClientConfig": { "tokenEndpointAuthMethod": "private_key_jwt" },
            "signEncOAuth2ClientConfig": {
                "publicKeyLocation": "jwks", "jwkSet": keys, "tokenEndpointAuthSigningAlgorithm": "EdDSA" },
        });
        scenario.cluster.register(0, &scenario.admin, "root", "signer", settings).await;
        Self(key)
    }

    fn assertion(&self, cluster: &Outside, jti: &str) -> String {
        let claims = json!({ "iss": "signer", "sub": "signer", "aud": cluster.url(0, "/oauth2/access_token"),
            "jti": jti, "exp": now() + 300 });
        self.sign(&json!({ "alg": "EdDSA" }), &claims)
    }

    /// Returns the proof of the key for a token request (RFC 9449 §4.2).
    fn proof(&self, cluster: &Outside, jti: &str) -> String {
        let x = URL_SAFE_NO_PAD.encode(self.0.public_key().as_ref());
        let header = json!({ "typ": "dpop+jwt", "alg": "EdDSA", "jwk": { "kty": "OKP", "crv": "Ed25519", "x": x } });
        let address = cluster.url(0, "/oauth2/access_token");
        self.sign(&header, &json!({ "htm": "POST", "htu": address, "jti": jti, "iat": now() }))
    }

    fn sign(&self, header: &Value, claims: &Value) -> String {
        let message = [header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = URL_SAFE_NO_PAD.encode(self.0.sign(message.as_bytes()));
        format!("{message}.{signature}")
    }
}

fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs()
}

/// Sends an assertion to node `n`. `None`: no answer, or no decision.
async fn send(cluster: &Outside, n: usize, assertion: &str) -> Option<(StatusCode, Value)> {
    let fields =
        [("grant_type", "client_credentials"), ("client_assertion_type", TYPE), ("client_assertion", assertion)];
    let answer = cluster.form(n, "/oauth2/access_token", &fields).await.ok()?;
    // The client opens spare connections. A node closes those that stay unused with 408, which may cross a request.
    (![StatusCode::SERVICE_UNAVAILABLE, StatusCode::REQUEST_TIMEOUT].contains(&answer.0)).then_some(answer)
}

/// Sends copies to all nodes at once. Returns how many were taken, and how many rejected.
async fn race(cluster: &Outside, assertion: &str, copies: usize) -> (usize, usize) {
    let answers = super::race((0..copies).map(|n| send(cluster, n % 3, assertion))).await;
    let (taken, refused): (Vec<_>, Vec<_>) =
        answers.into_iter().flatten().partition(|(status, _)| *status == StatusCode::OK);
    assert!(refused.iter().all(|(_, body)| body["error"] == "invalid_client"), "{refused:?}");
    (taken.len(), refused.len())
}

/// G4: also while the leader dies.
pub(super) async fn one_of_a_thousand_copies_is_taken(scenario: &Scenario) {
    let cluster = &scenario.cluster;
    let signer = Signer::registered(scenario).await;
    let (taken, _) = race(cluster, &signer.assertion(cluster, "first"), 1000).await;
    assert_eq!(taken, 1);

    scenario.wait_for(Stage::Killed).await;
    let assertion = signer.assertion(cluster, "second");
    let (taken, _) = race(cluster, &assertion, FAILOVER_COPIES).await;
    assert!(taken <= 1, "{taken} were taken");

    scenario.wait_for(Stage::Replaced).await;
    let [survivor, _] = scenario.survivors();
    let after = loop {
        match send(cluster, survivor, &assertion).await {
            Some((status, _)) => break status,
            None => actix_web::rt::time::sleep(Duration::from_millis(50)).await,
        }
    };
    // An answer may have been lost with the leader, but the assertion was not taken twice.
    assert!(taken == 0 || after == StatusCode::BAD_REQUEST, "{taken} were taken, and another one later: {after}");
    assert_eq!(send(cluster, survivor, &assertion).await.map(|(status, _)| status), Some(StatusCode::BAD_REQUEST));
}

/// Sends copy `n` of a proof, with an assertion of its own. `None`: no response, or no decision.
async fn send_proof(cluster: &Outside, signer: &Signer, proof: &str, n: usize) -> Option<Value> {
    let assertion = signer.assertion(cluster, &n.to_string());
    let fields =
        [("grant_type", "client_credentials"), ("client_assertion_type", TYPE), ("client_assertion", &assertion)];
    let request = cluster.request(n % 3, Method::POST, "/oauth2/access_token").header("DPoP", proof).form(&fields);
    let request = request.timeout(Duration::from_secs(60));

    let answer = request.send().await.ok().filter(|answer| answer.status() != StatusCode::SERVICE_UNAVAILABLE)?;
    answer.json().await.ok()
}

/// G4: also while the leader dies.
pub(super) async fn one_of_a_thousand_proofs_is_taken(scenario: &Scenario) {
    let cluster = &scenario.cluster;
    let signer = Signer::registered(scenario).await;
    let count = |answers: Vec<Option<Value>>| {
        let (taken, refused): (Vec<_>, Vec<_>) =
            answers.into_iter().flatten().partition(|body| body["token_type"] == "DPoP");
        assert!(refused.iter().all(|body| body["error_description"] == "The proof was used before."), "{refused:?}");
        (taken.len(), refused.len())
    };

    // A busy machine leaves copies undecided. They are sent again, as clients do.
    let first = signer.proof(cluster, "1");
    let mut decisions = Vec::new();
    for round in 3..13 {
        let missing = round * 1000 + decisions.len()..(round + 1) * 1000;
        let copies = missing.map(|n| send_proof(cluster, &signer, &first, n));
        decisions.extend(super::race(copies).await.into_iter().filter(Option::is_some));
    }
    assert_eq!(count(decisions), (1, 999));

    scenario.wait_for(Stage::BeforeKill).await;
    let second = signer.proof(cluster, "2");
    let copy = |n| send_proof(cluster, &signer, &second, n);
    let (taken, _) = count(scenario.race_with_kill((1000..).take(FAILOVER_COPIES).map(copy)).await);
    assert!(taken <= 1, "{taken} were taken; one answer may be lost with the leader");

    scenario.wait_for(Stage::Restarted).await;
    assert_eq!(count(super::race((2000..2003).map(copy)).await), (0, 3), "also after a restart");
}
