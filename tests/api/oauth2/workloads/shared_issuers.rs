//! A binding for an issuer that serves all customers of a platform must name one of them.

use super::*;

const GITHUB: &str = "https://token.actions.githubusercontent.com";

fn bound(iss: &str, claims: &[Value]) -> Value {
    let clients: Value = claims.iter().map(|claims| json!({"client": "orders", "claims": claims})).collect();
    json!({"issuer": iss, "jwkSet": Key::new("one").set(), "clients": clients})
}

#[apply(async_test!)]
async fn a_binding_without_a_tenant_is_rejected() {
    let server = setup().await;
    for (iss, claims, is_accepted) in [
        (GITHUB, json!({"ref": "refs/heads/main"}), false),
        (GITHUB, json!({"environment": "production", "actor": "ada"}), false),
        (GITHUB, json!({"job_workflow_ref": "acme/ci/.github/workflows/deploy.yml@refs/heads/main"}), false),
        (GITHUB, json!({"sub": "environment:repo"}), false),
        (GITHUB, json!({"repository": ""}), false),
        ("https://Token.Actions.GitHubUserContent.com:443/", json!({"ref": "refs/heads/main"}), false),
        ("https://gitlab.com", json!({"ref": "main", "ref_protected": "true"}), false),
        ("https://accounts.google.com", json!({"email_verified": true}), false),
        ("accounts.google.com", json!({"email_verified": true}), false),
        ("https://app.terraform.io", json!({"terraform_workspace_name": "prod"}), false),
        (GITHUB, json!({"repository_id": "7", "ref": "refs/heads/main"}), true),
        (GITHUB, json!({"/repository_owner_id": "7"}), true),
        (GITHUB, json!({"sub": "repo:acme/shop:ref:refs/heads/main"}), true),
        ("https://token.actions.githubusercontent.com/acme", json!({"ref": "refs/heads/main"}), true),
        ("https://gitlab.com", json!({"project_id": "7"}), true),
        ("https://gitlab.example.com", json!({"ref": "main"}), true),
        ("https://accounts.google.com", json!({"/google/compute_engine/project_id": "shop"}), true),
    ] {
        let response =
            server.admin_send("PUT", &format!("{ISSUERS}/ci"), bound(iss, std::slice::from_ref(&claims))).await;
        assert_eq!(response.status < 300, is_accepted, "{iss} {claims}: {}", response.text);
        assert!(is_accepted || response.text.contains("clients[0].claims: would match workloads of every customer"));
    }
}

#[apply(async_test!)]
async fn a_stored_binding_loads_is_reported_and_cannot_spread() {
    let server = setup().await;
    let (open, own) = (json!({"ref": "refs/heads/main"}), json!({"repository_id": "7"}));
    let (key, client) = (DocumentKey::new(&"/alpha".into(), Kind::WorkloadIssuer, "ci"), "orders");
    let references = vec![DocumentKey::new(&"/alpha".into(), Kind::OAuth2Client, client)];
    let write = put(key, Precondition::Any, &bound(GITHUB, &[own, open.clone()]), references, false);
    quorate_app::testing::write(&server.app, vec![write]).await.expect("writes");
    let review = server.admin_get("/global-config/security-review").await.text;
    assert!(review.contains("workload issuer ci: clients[1].claims."), "{review}");

    let kept = store(&server, "ci", bound(GITHUB, std::slice::from_ref(&open))).await;
    assert!(kept.header_text("warning").contains("every customer"));
    let path = format!("{ISSUERS}/ci");
    for body in [bound(GITHUB, &[open.clone(), json!({"environment": "test"})]), bound("https://gitlab.com", &[open])] {
        assert_eq!(server.admin_send("PUT", &path, body).await.status, 400);
    }
}
