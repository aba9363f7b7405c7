//! A caller who may not write an object may not delete or disable it.

use super::*;

const AGENTS: &str = "realm-config/agents";

/// Returns a realm, and a session of its user `demo` with the privilege `AgentAdmin`.
async fn with_agent_administrator() -> (Realm, String) {
    let realm = Realm::new().await;
    realm.create_group("/alpha", "agents", &["demo"], &["AgentAdmin"]).await;
    let session = token(&realm.with_password("").await);
    (realm, session)
}

async fn status(realm: &Realm, session: &str, method: &str, path: &str, body: Value) -> u16 {
    realm.rest(method, &format!("/alpha/{AGENTS}/{path}")).session(session).json(body).send().await.status
}

#[apply(async_test!)]
async fn only_an_administrator_ends_an_administrative_client() {
    let (realm, session) = with_agent_administrator().await;
    let attempts = [
        ("PUT", "", json!({"coreOAuth2ClientConfig": {"status": "Inactive"}})),
        ("DELETE", "/tokens", json!({})),
        ("DELETE", "", json!({})),
    ];
    let settings = [
        (json!({"scopes": ["quorate:scim"]}), 403),
        (json!({"scopes": ["read", "quorate:scim:privileged|Provisioning"]}), 403),
        (json!({"scopes": ["quorate:read"]}), 403),
        (json!({"defaultScopes": ["quorate:write"]}), 403),
        (json!({"scopes": ["read"]}), 200),
    ];

    for (core, expected) in settings {
        realm.client("/alpha", "target", json!({"coreOAuth2ClientConfig": core})).await;
        for (method, below, body) in &attempts {
            let path = format!("OAuth2Client/target{below}");
            assert_eq!(status(&realm, &session, method, &path, body.clone()).await, expected, "{method} {path} {core}");
        }
    }

    let scim = json!({"coreOAuth2ClientConfig": {"scopes": ["quorate:scim"]}});
    assert_eq!(status(&realm, &session, "PUT", "OAuth2Client/new", scim.clone()).await, 403);
    assert_eq!(status(&realm, &realm.admin, "PUT", "OAuth2Client/new", scim).await, 201);
    assert_eq!(status(&realm, &realm.admin, "DELETE", "OAuth2Client/new", json!({})).await, 200);
}

#[apply(async_test!)]
async fn only_an_administrator_deletes_a_trusted_issuer_or_its_group() {
    let (realm, session) = with_agent_administrator().await;
    realm.set(&format!("{AGENTS}/groups/TrustedJwtIssuer/partners"), json!({})).await;

    for path in ["TrustedJwtIssuer/idp", "groups/TrustedJwtIssuer/partners"] {
        assert_eq!(status(&realm, &session, "DELETE", path, json!({})).await, 403, "{path}");
        assert_eq!(status(&realm, &realm.admin, "DELETE", path, json!({})).await, 200, "{path}");
    }
}

#[apply(async_test!)]
async fn an_owner_deletes_no_administrative_client_directly_or_by_a_trial() {
    let realm = Realm::new().await;
    realm.create_group("/alpha", "shop", &["demo"], &[]).await;
    let session = token(&realm.with_password("").await);
    for (id, scope) in [("pipeline", "quorate:write"), ("web", "openid")] {
        let client = json!({"coreOAuth2ClientConfig": {"scopes": [scope]}, "owners": [{"group": "shop"}]});
        realm.set(&format!("{AGENTS}/OAuth2Client/{id}"), client).await;
    }

    let begin = realm.rest("POST", "/global-config/trials?_action=create&purpose=apply").session(&session);
    let trial = format!("/global-config/trials/{}", begin.json(json!({})).send().await.field("_id"));
    for base in [trial.as_str(), ""] {
        for (id, expected) in [("pipeline", 403), ("web", 200)] {
            let path = format!("{base}/alpha/{AGENTS}/OAuth2Client/{id}");
            assert_eq!(realm.rest("DELETE", &path).session(&session).send().await.status, expected, "{path}");
        }
    }
}
