//! UMA on three nodes: the steps of AM's guide, each on another node, then races for one ticket and a withdrawal.

use super::{FAILOVER_COPIES, Scenario, Stage, race};
use crate::harness::Outside;
use futures_util::future::join_all;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};
use std::time::Duration;

const GRANT: &str = "urn:ietf:params:oauth:grant-type:uma-ticket";
const PASSWORD: &str = "correct horse";

/// Returns status and body; `None` without an answer or a decision.
async fn try_send(request: RequestBuilder) -> Option<(u16, Value)> {
    let answer = request.send().await.ok().filter(|answer| answer.status() != 503)?;
    Some((answer.status().as_u16(), answer.json().await.ok()?))
}

/// Repeats a request until it is decided, and returns the body.
async fn expect(status: u16, request: RequestBuilder) -> Value {
    for _ in 0..400 {
        if let Some((got, body)) = try_send(request.try_clone().expect("a body in memory")).await {
            assert_eq!(got, status, "{body}");
            return body;
        }
        actix_web::rt::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("no decision");
}

fn text(value: &Value) -> String {
    value.as_str().expect("a text").to_owned()
}

fn token_request(at: &Outside, n: usize, client: &str, fields: &[(&str, &str)]) -> RequestBuilder {
    let fields = [fields, &[("client_id", client), ("client_secret", "client-secret")]].concat();
    at.request(n, Method::POST, "/oauth2/realms/root/realms/sharing/access_token").form(&fields)
}

/// G2, G3, G4.
pub(super) async fn a_ticket_counts_once_and_a_withdrawal_is_final_on_all_nodes(scenario: &Scenario) {
    // This row changes the grant types of the provider, so it has its own realm.
    let Scenario { cluster: at, admin, .. } = scenario;
    at.create_realm(admin, "sharing").await;

    let grants = json!({"grantTypes": ["password", GRANT]});
    for (path, body) in [
        ("realm-config/services/oauth-oidc", json!({"advancedOAuth2Config": grants})),
        ("realm-config/services/uma", json!({})),
        ("users/mira", json!({"userpassword": PASSWORD})),
        ("users/tomas", json!({"userpassword": PASSWORD})),
    ] {
        at.administer(0, admin, Method::PUT, &format!("/json/realms/root/realms/sharing/{path}"), body).await;
    }
    let tokens = async |n: usize, client: &str, user: &str, scope: &str| {
        let settings = json!({"coreOAuth2ClientConfig": {"scopes": [scope]}, "advancedOAuth2ClientConfig": grants});
        at.register(0, admin, "root/realms/sharing", client, settings).await;
        let fields = [("grant_type", "password"), ("username", user), ("password", PASSWORD), ("scope", scope)];
        expect(200, token_request(at, n, client, &fields)).await
    };
    let pat = text(&tokens(1, "archive", "mira", "uma_protection").await["access_token"]);
    let proof = text(&tokens(2, "clinic", "tomas", "openid").await["id_token"]);
    let mira = at.login(1, "root/realms/sharing", "mira", PASSWORD).await.expect("logs in");
    let as_server = |n: usize, path: &str| at.request(n, Method::POST, path).bearer_auth(&pat);
    let as_mira = |n: usize, method: Method, path: &str| {
        let request = at.request(n, method, &format!("/json/realms/root/realms/sharing/users/mira/uma/{path}"));
        request.header("iPlanetDirectoryPro", &mira).header("Accept-API-Version", "resource=1.0")
    };
    let redeem = |n: usize, ticket: &str| {
        let format = ("claim_token_format", "http://openid.net/specs/openid-connect-core-1_0.html#IDToken");
        token_request(at, n, "clinic", &[("grant_type", GRANT), ("ticket", ticket), ("claim_token", &proof), format])
    };

    let knee =
        json!({"name": "Knee 2026", "resource_scopes": ["read", "annotate"], "type": "imaging", "labels": ["Imaging"]});
    let id = text(&expect(201, as_server(0, "/uma/realms/root/realms/sharing/resource_set").json(&knee)).await["_id"]);
    let ticket = async |n: usize| {
        let wanted = json!([{"resource_id": id, "resource_scopes": ["read"]}]);
        text(
            &expect(201, as_server(n, "/uma/realms/root/realms/sharing/permission_request").json(&wanted)).await["ticket"],
        )
    };
    let submitted = expect(403, redeem(2, &ticket(1).await)).await;
    assert_eq!(submitted["error"], "request_submitted");
    let pending = expect(200, as_mira(0, Method::GET, "pendingrequests?_queryFilter=true")).await;
    let approve = format!("pendingrequests/{}?_action=approve", text(&pending["result"][0]["_id"]));
    expect(200, as_mira(1, Method::POST, &approve).json(&json!({"scopes": ["read"]}))).await;
    let rpt = text(&expect(200, redeem(2, &text(&submitted["ticket"]))).await["access_token"]);
    let introspect =
        |n: usize| expect(200, as_server(n, "/oauth2/realms/root/realms/sharing/introspect").form(&[("token", &rpt)]));
    for told in join_all((0..3).map(introspect)).await {
        assert_eq!(told["permissions"], json!([{"resource_id": id, "resource_scopes": ["read"], "exp": told["exp"]}]));
    }

    let policy = format!("policies/{id}");
    let again = json!({"policyId": id, "permissions": [{"subject": "tomas", "scopes": ["read"]}]});
    for (status, change) in [
        (200, as_mira(1, Method::DELETE, &policy)),
        (201, as_mira(2, Method::PUT, &policy).header("If-None-Match", "*").json(&again)),
    ] {
        expect(status, change).await;
        assert_eq!(join_all((0..3).map(introspect)).await, vec![json!({"active": false}); 3]);
    }

    let taken = |answers: Vec<Option<(u16, Value)>>| {
        let (taken, refused): (Vec<_>, Vec<_>) = answers.into_iter().flatten().partition(|(status, _)| *status == 200);
        assert!(refused.iter().all(|(_, body)| body["error"] == "invalid_grant"), "{refused:?}");
        taken.len()
    };
    let (first, second) = (ticket(0).await, ticket(1).await);
    let answers = race((0..60).map(|n| try_send(redeem(n % 3, &first)))).await;
    assert_eq!(taken(answers), 1);

    scenario.wait_for(Stage::BeforeKill).await;
    let copies = (0..FAILOVER_COPIES).map(|n| try_send(redeem(n % 3, &second)));
    assert!(taken(scenario.race_with_kill(copies).await) <= 1, "one answer may be lost with the leader");

    scenario.wait_for(Stage::Replaced).await;
    for survivor in scenario.survivors() {
        expect(400, redeem(survivor, &first)).await;
        expect(400, redeem(survivor, &second)).await;
        assert_eq!(introspect(survivor).await["active"], false);
        expect(200, redeem(survivor, &ticket(survivor).await)).await;
    }
}
