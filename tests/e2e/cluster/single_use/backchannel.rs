//! Backchannel authentication on three nodes, with the requests of AM's guide.

use super::{Scenario, Stage};
use crate::{
    cluster::party::{Party, claims_of, now},
    harness::Outside,
};
use futures_util::future::join_all;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
    time::timeout,
};

const GRANT: &str = "urn:openid:params:grant-type:ciba";
const CONFIG: &str = "/json/realms/root/realm-config";
const SUCCESS: &str = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0";
const FAILURE: &str = "e301438c-0bd0-429c-ab0c-66126501069a";

/// Stores the guide's journey, for the class `push`.
async fn push_journey(cluster: &Outside, admin: &str) {
    let put =
        async |path: &str, body| cluster.administer(0, admin, Method::PUT, &format!("{CONFIG}/{path}"), body).await;
    let mut tree = json!({ "entryNodeId": "name", "nodes": {} });
    let results = json!({ "TRUE": SUCCESS, "FALSE": FAILURE, "EXPIRED": FAILURE, "WAITING": "wait" });
    let sent = json!({ "SENT": "wait", "NOT_REGISTERED": FAILURE });
    for (id, node_type, config, connections) in [
        ("name", "UsernameCollectorNode", json!({}), json!({ "outcome": "send" })),
        ("send", "PushAuthenticationSenderNode", json!({ "mandatory": true }), sent),
        ("wait", "PollingWaitNode", json!({ "secondsToWait": 1 }), json!({ "DONE": "verify" })),
        ("verify", "PushResultVerifierNode", json!({}), results),
    ] {
        put(&format!("authentication/authenticationtrees/nodes/{node_type}/{id}"), config).await;
        tree["nodes"][id] = json!({ "displayName": id, "nodeType": node_type, "connections": connections });
    }
    put("authentication/authenticationtrees/trees/Push", tree).await;

    // The rows of `assertions` use this realm too, and the defaults of a stored provider lack their algorithm.
    let settings = json!({
        "loaMapping": { "push": "Push" },
        "supportedTokenEndpointAuthenticationSigningAlgorithms": ["EdDSA"],
    });
    put("services/oauth-oidc", json!({ "advancedOIDCConfig": settings })).await;
}

async fn send(cluster: &Outside, n: usize, client: &str, path: &str, fields: &[(&str, &str)]) -> Value {
    let request = cluster.request(n % 3, Method::POST, path).basic_auth(client, Some("client-secret"));
    request.form(fields).send().await.expect("an answer").json().await.expect("JSON")
}

async fn poll(cluster: &Outside, n: usize, client: &str, id: &str) -> Value {
    send(cluster, n, client, "/oauth2/access_token", &[("grant_type", GRANT), ("auth_req_id", id)]).await
}

/// Opens the account page at node `n`, and allows the oldest request at the next one.
async fn allow(cluster: &Outside, n: usize, session: &str) {
    let cookie = format!("iPlanetDirectoryPro={session}");
    let page = cluster.request(n % 3, Method::GET, "/account").header("Cookie", &cookie).send().await;
    let page = page.expect("an answer").text().await.expect("a page");
    assert!(page.contains("(EB-0246326)"), "{page}");
    let field = |name: &str| page.split(&format!("name=\"{name}\" value=\"")).nth(1)?.split('"').next();
    let fields = [("id", field("id")), ("csrf", field("csrf")), ("decision", Some("allow"))];
    let request = cluster.request((n + 1) % 3, Method::POST, "/account/approvals").header("Cookie", &cookie);
    assert_eq!(request.form(&fields).send().await.expect("an answer").status(), StatusCode::OK);
}

/// G1, G4: each step at another node. Then the leader dies while a journey waits: the next one ends it and pings the
/// client, and no `auth_req_id` gives tokens twice.
pub(super) async fn a_request_crosses_the_cluster_and_counts_once_although_the_leader_dies(scenario: &Scenario) {
    let Scenario { cluster, admin, session, .. } = scenario;
    let party = Party::new();
    push_journey(cluster, admin).await;
    let inbox = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = format!("http://{}/cb", inbox.local_addr().expect("an address"));
    for (client, mode) in [("myCIBAClient", None), ("pinged", Some("ping"))] {
        let settings = json!({
            "coreOAuth2ClientConfig": { "scopes": ["openid", "profile"] },
            "advancedOAuth2ClientConfig": { "grantTypes": [GRANT], "tokenEndpointAuthMethod": "client_secret_basic",
                "backchannel_token_delivery_mode": mode, "backchannel_client_notification_endpoint": mode.map(|_| &address) },
            "signEncOAuth2ClientConfig": { "publicKeyLocation": "jwks", "jwkSet": party.keys() },
        });
        cluster.register(1, admin, "root", client, settings).await;
    }
    let start = async |cluster: &Outside, n, client: &str| {
        let mut claims = json!({ "iss": client, "aud": cluster.url(0, "/oauth2"), "exp": now() + 1799,
            "login_hint": "demo", "scope": "openid profile", "acr_values": "push",
            "binding_message": "Allow ExampleBank to transfer £50 from 'Main' to 'Savings'? (EB-0246326)" });
        if client == "pinged" {
            claims["client_notification_token"] = json!("a-bearer-token");
        }
        let answer = send(cluster, n, client, "/oauth2/bc-authorize", &[("request", &party.sign(&claims))]).await;
        assert_eq!((&answer["expires_in"], &answer["interval"]), (&json!(600), &json!(2)), "{answer}");
        answer["auth_req_id"].as_str().expect("an id").to_owned()
    };

    let first = start(cluster, 0, "myCIBAClient").await;
    let polls = join_all([1, 2].map(|n| poll(cluster, n, "myCIBAClient", &first))).await;
    for code in ["authorization_pending", "slow_down"] {
        assert!(polls.iter().any(|answer| answer["error"] == code), "{polls:?}");
    }
    let second = start(cluster, 1, "pinged").await;
    allow(cluster, 0, session).await;
    let mut tokens = Value::Null;
    for _ in 0..300 {
        tokens = poll(cluster, 2, "myCIBAClient", &first).await;
        if tokens["error"].is_null() {
            break;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let said = claims_of(tokens["id_token"].as_str().unwrap_or_else(|| panic!("{tokens}")));
    assert_eq!([&said["sub"], &said["acr"]], ["demo", "push"]);
    let userinfo = cluster.request(0, Method::GET, "/oauth2/userinfo");
    let userinfo = userinfo.bearer_auth(tokens["access_token"].as_str().expect("a token")).send().await;
    assert_eq!(userinfo.expect("an answer").status(), StatusCode::OK);

    scenario.wait_for(Stage::Replaced).await;
    let dead = scenario.victim.get();
    assert_eq!(poll(cluster, dead + 1, "myCIBAClient", &first).await["error"], "invalid_grant");
    allow(cluster, dead + 1, session).await;
    let (mut stream, _) =
        timeout(Duration::from_secs(60), inbox.accept()).await.expect("a ping").expect("a connection");
    let mut ping = Vec::new();
    while !ping.ends_with(b"}") {
        assert_ne!(stream.read_buf(&mut ping).await.expect("reads"), 0);
    }
    stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await.expect("sent");
    assert!(String::from_utf8_lossy(&ping).contains(&second));
    let answers = join_all((0..20).map(|n| poll(cluster, dead + 1 + n % 2, "pinged", &second))).await;
    assert_eq!(answers.iter().filter(|answer| answer["access_token"].is_string()).count(), 1, "{answers:?}");
    assert_eq!(answers.iter().filter(|answer| answer["error"] == "invalid_grant").count(), 19, "{answers:?}");
}
