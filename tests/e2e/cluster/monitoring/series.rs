//! Series with the name of a realm or an API begin at 0, end with their object, and are never created by a request.

use super::stock::{check, declare, stock_token};
use crate::{cluster::stand_in::value, harness::Cluster};
use reqwest::Method;
use serde_json::json;
use std::path::Path;

async fn count(cluster: &Cluster, series: &str) -> f64 {
    value(&cluster.metrics(0).await, series)
}

/// Returns the allowed and the denied checks of the callers of `stock`.
async fn callers(cluster: &Cluster) -> [f64; 2] {
    let page = cluster.metrics(0).await;
    let series = |outcome| format!(r#"quorate_api_caller_checks_total{{realm="/",api="stock",outcome="{outcome}"}}"#);
    ["allowed", "denied"].map(|outcome| value(&page, &series(outcome)))
}

#[tokio::test]
async fn only_checks_with_a_token_of_the_realm_count_as_those_of_callers() {
    // A token request during which the node takes its lease is handled twice, and would count twice.
    let cluster = Cluster::with(1, &[("QUORATE_LEASES_ENABLED", Path::new("false"))]).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    declare(&cluster, &admin, json!({})).await;
    assert_eq!(callers(&cluster).await, [0.0, 0.0]);

    for token in [None, Some("guessed")] {
        for path in ["apis/stock/ext-authz/items", "apis/invented/ext-authz/items", "gateway/ext-authz/items"] {
            assert!(check(&cluster, path, token).await.is_client_error(), "{path}");
        }
    }
    assert_eq!(check(&cluster, "apis/stock/ext-authz/health", None).await, 200);
    assert_eq!(callers(&cluster).await, [0.0, 0.0]);
    assert_eq!(count(&cluster, "quorate_unmatched_caller_checks_total").await, 0.0);
    assert_eq!(count(&cluster, r#"quorate_api_checks_total{realm="/",api="stock",outcome="no_token"}"#).await, 1.0);
    assert!(!cluster.metrics(0).await.contains("invented"));

    let token = stock_token(&cluster).await.expect("a token");
    assert_eq!(check(&cluster, "apis/stock/ext-authz/items", Some(&token)).await, 200);
    assert_eq!(check(&cluster, "gateway/ext-authz/items", Some(&token)).await, 403);
    assert_eq!(callers(&cluster).await, [1.0, 0.0]);
    assert_eq!(count(&cluster, "quorate_unmatched_caller_checks_total").await, 1.0);

    declare(&cluster, &admin, json!({"access": [], "enforcement": "report"})).await;
    assert_eq!(check(&cluster, "apis/stock/ext-authz/items", Some(&token)).await, 200);
    assert_eq!(callers(&cluster).await, [1.0, 0.0]);
    assert_eq!(count(&cluster, r#"quorate_api_report_mode{realm="/",api="stock"}"#).await, 1.0);

    declare(&cluster, &admin, json!({"access": []})).await;
    assert_eq!(check(&cluster, "apis/stock/ext-authz/items", Some(&token)).await, 401);
    assert_eq!(stock_token(&cluster).await, None);
    assert_eq!(callers(&cluster).await, [1.0, 1.0]);
    for outcome in ["issued", "denied"] {
        let series = format!(r#"quorate_api_token_requests_total{{realm="/",api="stock",outcome="{outcome}"}}"#);
        assert_eq!(count(&cluster, &series).await, 1.0, "{outcome}");
    }

    cluster.administer(0, &admin, Method::DELETE, "/json/apis/stock", json!({})).await;
    assert!(!cluster.metrics(0).await.contains("stock"));
}

#[tokio::test]
async fn the_tokens_of_a_deleted_or_inactive_client_count_as_those_of_callers() {
    const CLIENT: &str = "/json/realm-config/agents/OAuth2Client/svc";

    let cluster = Cluster::single().await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    let mut tokens = Vec::new();
    for format in ["jwt", "opaque"] {
        declare(&cluster, &admin, json!({"tokenFormat": format})).await;
        tokens.push(stock_token(&cluster).await.expect("a token"));
    }

    let inactive = json!({"coreOAuth2ClientConfig": {"status": "Inactive"}});
    for (method, body, denied) in [(Method::PUT, inactive, 2.0), (Method::DELETE, json!({}), 4.0)] {
        cluster.administer(0, &admin, method, CLIENT, body).await;
        for token in &tokens {
            assert_eq!(check(&cluster, "apis/stock/ext-authz/items", Some(token)).await, 401);
        }
        assert_eq!(callers(&cluster).await, [0.0, denied]);
    }
}

#[tokio::test]
async fn a_token_for_another_audience_counts_only_if_the_rules_name_its_client() {
    let cluster = Cluster::single().await;
    let admin = cluster.admin(0).await;
    for client in ["svc", "stray"] {
        cluster.register(0, &admin, "root", client, json!({})).await;
    }
    declare(&cluster, &admin, json!({})).await;

    for (client, denied) in [("stray", 0.0), ("svc", 1.0)] {
        let token = cluster.issue(0, client).await.expect("a token");
        assert_eq!(check(&cluster, "apis/stock/ext-authz/items", Some(&token)).await, 401);
        assert_eq!(callers(&cluster).await, [0.0, denied], "{client}");
    }
}

#[tokio::test]
async fn logins_and_scim_requests_are_counted_in_realms_that_exist() {
    const FAILURES: &str = r#"quorate_realm_logins_total{realm="/alpha",outcome="failure"}"#;

    let cluster = Cluster::single().await;
    let admin = cluster.admin(0).await;
    let realm = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": []});
    cluster.administer(0, &admin, Method::POST, "/json/global-config/realms?_action=create", realm).await;
    assert_eq!(count(&cluster, FAILURES).await, 0.0);

    for realm in ["root/realms/alpha", "root/realms/invented"] {
        assert_eq!(cluster.login(0, realm, "ada", "a guess").await, None);
    }
    assert_eq!(count(&cluster, FAILURES).await, 1.0);
    assert_eq!(count(&cluster, r#"quorate_authentications_total{outcome="failure"}"#).await, 1.0);

    cluster.register(0, &admin, "root", "svc", json!({})).await;
    let without_scope = cluster.issue(0, "svc").await.expect("a token");
    for token in ["guessed", "a.guessed.jwt", without_scope.as_str()] {
        let request = cluster.request(0, Method::GET, "/scim/v2/Users").bearer_auth(token);
        assert_eq!(request.send().await.expect("a response").status(), 401);
    }
    assert_eq!(count(&cluster, r#"quorate_scim_requests_total{realm="/",outcome="no_token"}"#).await, 2.0);
    assert_eq!(count(&cluster, r#"quorate_scim_requests_total{realm="/",outcome="invalid_token"}"#).await, 1.0);

    cluster.administer(0, &admin, Method::DELETE, "/json/global-config/realms/L2FscGhh", json!({})).await;
    let page = cluster.metrics(0).await;
    assert!(!page.contains("/alpha") && !page.contains("invented"), "{page}");
}

#[tokio::test]
async fn the_security_review_names_a_realm_near_its_quota() {
    const USED: &str = r#"quorate_realm_quota_used_ratio{realm="/",quota="objects"}"#;

    let cluster = Cluster::with(1, &[("QUORATE_LIMITS_REALM_BYTES", Path::new("1400000"))]).await;
    let admin = cluster.admin(0).await;
    let is_named = async || {
        let review = cluster.administer(0, &admin, Method::GET, "/json/global-config/security-review", json!({})).await;
        let findings = review["findings"].as_array().expect("findings");
        findings.iter().any(|finding| finding["setting"] == "limits.realm_bytes" && finding["realm"] == "/")
    };
    assert!(!is_named().await);

    // Each takes less than a tenth of the quota, so none is rejected.
    for number in 0..100 {
        if count(&cluster, USED).await > 0.8 {
            break;
        }
        let name = format!("large-{number}");
        let large = json!({"uuid": name, "name": name, "description": "x".repeat(10_000), "patterns": ["*"],
            "actions": {"GET": true}});
        cluster.administer(0, &admin, Method::POST, "/json/resourcetypes?_action=create", large).await;
    }

    assert!((0.8..1.0).contains(&count(&cluster, USED).await));
    assert!(is_named().await);
}
