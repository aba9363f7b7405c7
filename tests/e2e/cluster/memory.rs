//! Quotas and memory budgets (G8).

use crate::harness::Cluster;
use reqwest::{Method, StatusCode};
use serde_json::json;
use std::path::Path;

async fn start(nodes: usize, setting: &str, value: &str) -> (Cluster, String) {
    let cluster = Cluster::with(nodes, &[(setting, Path::new(value))]).await;
    let admin = cluster.admin(0).await;
    for client in ["greedy", "modest"] {
        cluster.register(0, &admin, "root", client, json!({})).await;
    }
    (cluster, admin)
}

#[tokio::test]
async fn a_quota_holds_across_nodes_and_restarts_and_affects_one_client() {
    let (mut cluster, _) = start(3, "QUORATE_LIMITS_CLIENT_TOKENS", "10").await;
    let results = futures_util::future::join_all((0..30).map(|n| cluster.issue(n % 3, "greedy"))).await;
    assert_eq!(results.iter().flatten().count(), 10, "{results:?}");

    cluster.nodes[1].kill();
    cluster.nodes[1].start_with(&[("QUORATE_LIMITS_CLIENT_TOKENS", Path::new("10"))]);
    cluster.ready(1).await;
    let error = cluster.issue(1, "greedy").await.expect_err("the quota");
    assert!(error.starts_with("429") && error.contains("limits.client_tokens"), "{error}");
    assert!(cluster.metrics(1).await.contains(r#"quorate_memory_rejections_total{reason="client_tokens"} 1"#));
    assert!(cluster.nodes[1].log_text().contains("id=greedy"), "the log names the client");
    cluster.issue(1, "modest").await.expect("another client is served");
    for token in results.iter().flatten() {
        assert_eq!(cluster.is_active(1, "greedy", token).await, Ok(true));
    }
}

#[tokio::test]
async fn above_the_budget_reads_revocations_and_administration_continue() {
    let (cluster, admin) = start(1, "QUORATE_LIMITS_STATE_BYTES", "2000000").await;
    let user = json!({"username": "ada", "userpassword": "a long password"});
    cluster.administer(0, &admin, Method::POST, "/json/users?_action=create", user).await;
    let open = json!({"clientDynamicRegistrationConfig": {"allowDynamicRegistration": true}});
    cluster.administer(0, &admin, Method::POST, "/json/realm-config/services/oauth-oidc?_action=create", open).await;
    let register = async || {
        let request = cluster.request(0, Method::POST, "/oauth2/register");
        request.json(&json!({"redirect_uris": ["https://app.example/cb"]})).send().await.expect("a response").status()
    };
    let token = cluster.issue(0, "modest").await.expect("a token");
    let large = json!({"uuid": "large", "name": "large", "description": "x".repeat(700_000), "patterns": ["*"],
        "actions": {"GET": true}});
    cluster.administer(0, &admin, Method::POST, "/json/resourcetypes?_action=create", large).await;

    let error = cluster.issue(0, "modest").await.expect_err("the budget");
    assert!(error.starts_with("503") && error.contains("limits.state_bytes"), "{error}");
    assert_eq!(cluster.login(0, "root", "ada", "a long password").await, None);
    assert_eq!(register().await, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(cluster.is_active(0, "modest", &token).await, Ok(true));
    cluster.revoke(0, "modest", &token).await.expect("revokes");
    assert_eq!(cluster.is_active(0, "modest", &token).await, Ok(false));

    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "new", json!({})).await;
    cluster.administer(0, &admin, Method::DELETE, "/json/resourcetypes/large", json!({})).await;
    cluster.issue(0, "new").await.expect("there is room again");
    assert!(cluster.login(0, "root", "ada", "a long password").await.is_some());
    assert_eq!(register().await, StatusCode::CREATED);
}

#[tokio::test]
async fn anonymous_device_requests_have_their_own_budget() {
    let (cluster, admin) = start(1, "QUORATE_LIMITS_STATE_BYTES", "3200000").await;
    let grant_types = json!({"grantTypes": ["client_credentials", "urn:ietf:params:oauth:grant-type:device_code"]});
    let provider = json!({"advancedOAuth2Config": grant_types});
    cluster
        .administer(0, &admin, Method::POST, "/json/realm-config/services/oauth-oidc?_action=create", provider)
        .await;
    let public = json!({"coreOAuth2ClientConfig": {"clientType": "Public"}, "advancedOAuth2ClientConfig":
        {"grantTypes": [grant_types["grantTypes"][1]], "tokenEndpointAuthMethod": "none"}});
    cluster.register(0, &admin, "root", "tv", public).await;

    let (nonce, mut statuses) = ("n".repeat(2000), Vec::new());
    for _ in 0..11 {
        let response = cluster.form(0, "/oauth2/device/code", &[("client_id", "tv"), ("nonce", &nonce)]).await;
        statuses.push(response.expect("a response").0.as_u16());
    }
    assert_eq!(statuses, [&[200; 9][..], &[429; 2]].concat());
    cluster.issue(0, "modest").await.expect("tokens are not affected");
}

/// Requests codes with a large nonce for the user of `session`, until one is rejected. Returns the rejection.
async fn flood_codes(cluster: &Cluster, session: &str, client: &str) -> String {
    let nonce = "n".repeat(2000);
    for _ in 0..2000 {
        let form = [
            ("response_type", "code"),
            ("client_id", client),
            ("redirect_uri", "https://app.example/cb"),
            ("decision", "allow"),
            ("csrf", session),
            ("nonce", &nonce),
        ];
        let request = cluster.request(0, Method::POST, "/oauth2/realms/root/realms/alpha/authorize");
        let response = request.header("Cookie", format!("iPlanetDirectoryPro={session}")).form(&form).send().await;
        let response = response.expect("a response");
        let head = format!("{:?}", response.headers());
        if !head.contains("?code=") {
            return head + &response.text().await.expect("a body");
        }
    }
    panic!("no quota was reached");
}

#[tokio::test]
async fn whatever_a_user_a_client_or_a_realm_stores_the_others_are_served() {
    const PASSWORD: &str = "a long password";
    let (cluster, admin) = start(1, "QUORATE_LIMITS_STATE_BYTES", "2000000").await;
    let realm = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": []});
    cluster.administer(0, &admin, Method::POST, "/json/global-config/realms?_action=create", realm).await;
    let user = async |realm: &str, name: &str| {
        let path = format!("/json/realms/{realm}/users/{name}");
        cluster.administer(0, &admin, Method::PUT, &path, json!({"userpassword": PASSWORD})).await;
        cluster.login(0, realm, name, PASSWORD).await
    };
    let web = json!({"coreOAuth2ClientConfig": {"redirectionUris": ["https://app.example/cb"]},
        "advancedOAuth2ClientConfig": {"grantTypes": ["authorization_code"]}});
    for client in 0..8 {
        cluster.register(0, &admin, "alpha", &format!("web{client}"), web.clone()).await;
    }

    let greedy = user("alpha", "greedy").await.expect("a session");
    for client in ["web0", "web1"] {
        let rejection = flood_codes(&cluster, &greedy, client).await;
        assert!(rejection.contains("limits.user_bytes"), "{rejection}");
    }

    // Each further user is served, until their client has its share, and then the same happens to the realm.
    let (mut client, mut limits) = (0, Vec::new());
    for n in 0..200 {
        let Some(session) = user("alpha", &format!("u{n}")).await else { break };
        let rejection = flood_codes(&cluster, &session, &format!("web{client}")).await;
        let limit =
            ["user", "client", "realm"].into_iter().find(|it| rejection.contains(&format!("limits.{it}_bytes")));
        let limit = limit.unwrap_or_else(|| panic!("{rejection}"));

        // Users still store a little in a full realm. That must not add up to the share of a client that is nearly full.
        let has_filled_realm = limit == "realm" && !limits.contains(&"realm");
        client += usize::from(limit == "client" || has_filled_realm);
        limits.push(limit);
    }
    assert_eq!((limits[0], limits.last()), ("user", Some(&"realm")), "{limits:?}");
    assert!(limits.contains(&"client"), "{limits:?}");
    assert!(limits.iter().filter(|it| **it == "realm").count() > 10, "users sign in to a full realm: {limits:?}");
    assert!(user("root", "ada").await.is_some());
    cluster.issue(0, "modest").await.expect("another realm is served");
}

#[tokio::test]
async fn all_nodes_count_a_users_objects_and_tokens_also_after_a_restart() {
    const PASSWORD: &str = "a long password";
    const BUDGET: &str = "1048576";
    let (mut cluster, admin) = start(3, "QUORATE_LIMITS_STATE_BYTES", BUDGET).await;
    let grants = json!({"grantTypes": ["password", "refresh_token"]});
    for (path, body) in [
        ("realm-config/services/oauth-oidc", json!({"advancedOAuth2Config": grants})),
        ("realm-config/services/uma", json!({})),
        ("users/mira", json!({"userpassword": PASSWORD})),
    ] {
        cluster.administer(0, &admin, Method::PUT, &format!("/json/{path}"), body).await;
    }
    let server =
        json!({"coreOAuth2ClientConfig": {"scopes": ["uma_protection"]}, "advancedOAuth2ClientConfig": grants});
    cluster.register(0, &admin, "root", "archive", server).await;

    let request_token = async |cluster: &Cluster, node, grant: &[(&str, &str)]| {
        let form = [grant, &[("client_id", "archive"), ("client_secret", "client-secret")]].concat();
        cluster.form(node, "/oauth2/access_token", &form).await.expect("a response")
    };
    let login = [("grant_type", "password"), ("username", "mira"), ("password", PASSWORD), ("scope", "uma_protection")];
    let (_, mut tokens) = request_token(&cluster, 0, &login).await;
    let pat = tokens["access_token"].as_str().expect("a token").to_owned();
    let register = async |cluster: &Cluster, node, n: usize| {
        let resource = json!({"name": format!("resource {n}"), "resource_scopes": ["read"]});
        let request = cluster.request(node, Method::POST, "/uma/resource_set").bearer_auth(&pat).json(&resource);
        request.send().await.expect("a response").status()
    };

    let mut resources = 0;
    while register(&cluster, resources % 3, resources).await == StatusCode::CREATED {
        resources += 1;
        assert!(resources < 20, "no quota was reached");
    }
    assert!(resources > 0);
    for n in 0..200 {
        let refresh = [("grant_type", "refresh_token"), ("refresh_token", tokens["refresh_token"].as_str().unwrap())];
        match request_token(&cluster, n % 3, &refresh).await {
            (StatusCode::OK, next) => tokens = next,
            _ => break,
        }
    }

    cluster.nodes[1].kill();
    cluster.nodes[1].start_with(&[("QUORATE_LIMITS_STATE_BYTES", Path::new(BUDGET))]);
    cluster.ready(1).await;
    assert_eq!(register(&cluster, 1, resources).await, StatusCode::TOO_MANY_REQUESTS);
    let (status, body) = request_token(&cluster, 1, &login).await;
    assert!(status == StatusCode::TOO_MANY_REQUESTS && body.to_string().contains("share"), "{body}");

    let session = cluster.login(1, "root", "mira", PASSWORD).await.expect("the user signs in");
    cluster.administer(2, &session, Method::DELETE, "/json/users/mira/oauth2/applications/archive", json!({})).await;
    assert_eq!(request_token(&cluster, 1, &login).await.0, StatusCode::OK);
}
