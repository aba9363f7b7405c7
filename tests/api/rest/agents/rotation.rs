//! Rotation of a client's secret, with and without an overlap.

use super::{CLIENTS, put};
use crate::support::{Response, TestServer};
use quorate_raft::{Kind, Precondition, RealmPath, Write, formats};
use serde_json::{Value, json};

const ALPHA: &str = "/realms/root/realms/alpha";
const DAY: u64 = 86_400;

/// Returns the settings of a service; `secret` may be null.
fn service(secret: Value, lifetime: u64) -> Value {
    json!({
        "coreOAuth2ClientConfig": {"userpassword": secret, "scopes": ["read"], "defaultScopes": ["read"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"], "formerSecretLifetime": lifetime},
    })
}

/// Starts a server with the client `shop-web`, whose secret is `first`.
async fn setup(lifetime: u64) -> TestServer {
    let server = super::setup().await;
    let provider = server.admin_send("PUT", &format!("{ALPHA}/realm-config/services/oauth-oidc"), json!({})).await;
    assert!(provider.status < 300, "{}", provider.text);

    assert_eq!(put(&server, "shop-web", service(json!("first"), lifetime)).await.status, 201);
    server
}

async fn act(server: &TestServer, session: &str, action: &str, body: Value) -> Response {
    let path = format!("{CLIENTS}/shop-web/secret?_action={action}");
    server.rest("POST", &path).session(session).json(body).send().await
}

async fn rotate(server: &TestServer, secret: &str, seconds: u64) -> Response {
    act(server, &server.admin, "rotate", json!({"secret": secret, "keepFormerSeconds": seconds})).await
}

async fn secret_status(server: &TestServer) -> Value {
    server.admin_get(&format!("{CLIENTS}/shop-web/secret")).await.json
}

async fn token(server: &TestServer, secret: &str) -> Option<String> {
    let request = server.post(&format!("/am/oauth2{ALPHA}/access_token")).basic("shop-web", secret);
    let response = request.form([("grant_type", "client_credentials")]).send().await;
    response.json["access_token"].as_str().map(str::to_owned)
}

async fn is_active(server: &TestServer, token: &str, secret: &str) -> bool {
    let request = server.post(&format!("/am/oauth2{ALPHA}/introspect")).basic("shop-web", secret);
    request.form([("token", token)]).send().await.json["active"].as_bool().expect("an introspection")
}

/// Returns the secrets with which the client gets a token.
async fn valid_secrets(server: &TestServer) -> Vec<&'static str> {
    let mut valid = Vec::new();
    for secret in ["first", "second", "third"] {
        valid.extend(token(server, secret).await.map(|_| secret));
    }
    valid
}

#[apply(async_test!)]
async fn an_overlap_survives_other_changes_and_ends_on_time() {
    let server = setup(0).await;
    let issued = token(&server, "first").await.expect("a token");

    let rotated = rotate(&server, "second", 600).await;
    assert!(rotated.json["formerValidUntil"].is_string(), "{}", rotated.text);
    assert!(is_active(&server, &issued, "second").await);

    assert_eq!(put(&server, "shop-web", service(Value::Null, 0)).await.status, 200);
    assert_eq!(valid_secrets(&server).await, ["first", "second"]);

    assert_eq!(secret_status(&server).await["formerValidUntil"], rotated.json["formerValidUntil"]);

    server.advance_clock(601).await;
    assert_eq!(valid_secrets(&server).await, ["second"]);
    assert_eq!(secret_status(&server).await.get("formerValidUntil"), Some(&Value::Null));
}

#[apply(async_test!)]
async fn an_overlap_does_not_carry_over_to_the_next_rotation() {
    let server = setup(0).await;
    rotate(&server, "second", DAY).await;
    let issued = token(&server, "second").await.expect("a token");

    let mut client = server.admin_get(&format!("{CLIENTS}/shop-web")).await.json;
    client["coreOAuth2ClientConfig"]["userpassword"] = json!("third");
    assert_eq!(put(&server, "shop-web", client).await.status, 200);

    assert_eq!(valid_secrets(&server).await, ["third"]);
    assert!(!is_active(&server, &issued, "third").await);
}

#[apply(async_test!)]
async fn a_rotation_without_overlap_overrides_the_lifetime_of_the_client() {
    let server = setup(DAY).await;
    put(&server, "shop-web", service(json!("second"), DAY)).await;
    let issued = token(&server, "first").await.expect("a token");

    assert_eq!(rotate(&server, "third", 0).await.json, json!({"formerValidUntil": null}));
    assert_eq!(valid_secrets(&server).await, ["third"]);
    assert!(!is_active(&server, &issued, "third").await);

    let client = server.admin_get(&format!("{CLIENTS}/shop-web")).await.json;
    assert_eq!(client["advancedOAuth2ClientConfig"]["formerSecretLifetime"]["value"], DAY);
}

#[apply(async_test!)]
async fn the_former_secret_can_be_ended_early() {
    let server = setup(0).await;
    let issued = token(&server, "first").await.expect("a token");
    rotate(&server, "second", DAY).await;

    let ended = act(&server, &server.admin, "endFormer", json!({})).await;
    assert_eq!(ended.json, json!({"formerValidUntil": null}));
    assert_eq!(valid_secrets(&server).await, ["second"]);
    assert!(is_active(&server, &issued, "second").await);
}

#[apply(async_test!)]
async fn an_overlap_that_release_0_4_would_drop_waits_for_the_upgrade() {
    let server = setup(0).await;
    let level_2 = Write { when: Precondition::Any, ..formats::raise_to_level_2() };
    quorate_app::testing::write(&server.app, vec![level_2]).await.expect("is written");

    assert_eq!(secret_status(&server).await["canKeepFormer"], false);
    assert_eq!(rotate(&server, "second", DAY).await.status, 503);
    assert_eq!(rotate(&server, "second", 0).await.status, 200);

    put(&server, "shop-web", service(Value::Null, 600)).await;
    assert_eq!(secret_status(&server).await["canKeepFormer"], true);
    assert_eq!(rotate(&server, "third", DAY).await.status, 200);
    assert_eq!(valid_secrets(&server).await, ["second", "third"]);
}

#[apply(async_test!)]
async fn an_invalid_rotation_changes_nothing() {
    let server = setup(0).await;
    for (body, status) in [
        (json!({"secret": "second"}), 400),
        (json!({"secret": " ", "keepFormerSeconds": 0}), 400),
        (json!({"secret": "second", "keepFormerSeconds": -1}), 400),
        (json!({"secret": "second", "keepFormerSeconds": 91 * DAY}), 400),
        (json!({"secret": "second", "keepFormerSeconds": 0, "other": 1}), 400),
        (json!({"secret": "second", "keepFormerSeconds": 0, "revision": null}), 400),
        (json!({"secret": "second", "keepFormerSeconds": 0, "revision": ""}), 412),
        (json!({"secret": "first", "keepFormerSeconds": 0}), 409),
    ] {
        let response = act(&server, &server.admin, "rotate", body.clone()).await;
        assert_eq!(response.status, status, "{body}: {}", response.text);
    }

    assert_eq!(valid_secrets(&server).await, ["first"]);
}

#[apply(async_test!)]
async fn only_those_who_may_update_the_client_rotate_its_secret() {
    let server = setup(0).await;
    for (name, privileges) in [("shop", &[][..]), ("hr", &[]), ("desk", &["HelpDesk"]), ("agents", &["AgentAdmin"])] {
        let user = format!("{name}-user");
        server.create_user(ALPHA, &user).await;
        server.create_group(ALPHA, name, &[&user], privileges).await;
    }
    for name in ["shop", "hr"] {
        let team = json!({"prefix": format!("{name}-"), "members": [{"group": name}]});
        assert_eq!(server.admin_send("PUT", &format!("{ALPHA}/teams/{name}"), team).await.status, 201);
    }

    let mut client = service(Value::Null, 0);
    client["owners"] = json!([{"team": "shop"}]);
    assert_eq!(put(&server, "shop-web", client).await.status, 200);

    let statuses = async |user: &str, secret: &str| {
        let session = server.session(&RealmPath::from("/alpha"), Kind::User, user).await;
        let rotated = act(&server, &session, "rotate", json!({"secret": secret, "keepFormerSeconds": DAY})).await;
        [rotated.status, act(&server, &session, "endFormer", json!({})).await.status]
    };
    assert_eq!(statuses("hr-user", "second").await, [403, 403]);
    assert_eq!(statuses("desk-user", "second").await, [403, 403]);
    assert_eq!(statuses("shop-user", "second").await, [200, 200]);
    assert_eq!(statuses("agents-user", "third").await, [200, 200]);

    // The secret of this client would give them the administrative API.
    let mut client = service(Value::Null, 0);
    client["coreOAuth2ClientConfig"]["scopes"] = json!(["read", "quorate:write"]);
    assert_eq!(put(&server, "shop-web", client).await.status, 200);

    assert_eq!(statuses("shop-user", "first").await, [403, 403]);
    assert_eq!(statuses("agents-user", "first").await, [403, 403]);
    assert_eq!(valid_secrets(&server).await, ["third"]);
}

#[apply(async_test!)]
async fn an_action_on_a_stale_revision_changes_nothing() {
    let server = setup(0).await;
    let stale = secret_status(&server).await["revision"].clone();
    assert_eq!(stale, server.admin_get(&format!("{CLIENTS}/shop-web")).await.json["_rev"]);

    for (secret, status) in [("second", 200), ("third", 412)] {
        let body = json!({"secret": secret, "keepFormerSeconds": DAY, "revision": stale});
        assert_eq!(act(&server, &server.admin, "rotate", body).await.status, status);
    }
    assert_eq!(act(&server, &server.admin, "endFormer", json!({"revision": stale})).await.status, 412);
    assert_eq!(valid_secrets(&server).await, ["first", "second"]);

    let current = secret_status(&server).await["revision"].clone();
    assert_eq!(act(&server, &server.admin, "endFormer", json!({"revision": current})).await.status, 200);
    assert_eq!(valid_secrets(&server).await, ["second"]);
}

#[apply(async_test!)]
async fn the_status_names_the_settings_that_an_overlap_does_not_cover() {
    let server = setup(0).await;
    for (name, algorithm, expected) in [
        ("idTokenSignedResponseAlg", "RS256", json!([])),
        ("requestParameterSignedAlg", "HS256", json!([])),
        ("idTokenSignedResponseAlg", "HS256", json!(["idTokenSignedResponseAlg"])),
        ("userinfoEncryptedResponseAlg", "A128KW", json!(["userinfoEncryptedResponseAlg"])),
    ] {
        let mut client = service(json!("s".repeat(64)), 0);
        client["signEncOAuth2ClientConfig"] = json!({name: algorithm});
        assert_eq!(put(&server, "shop-web", client).await.status, 200);

        assert_eq!(secret_status(&server).await["responseKeySettings"], expected, "{name}");
    }
}
