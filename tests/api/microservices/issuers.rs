//! A realm cannot sign tokens with the issuer of another realm.

use super::*;
use crate::support::TestServer;

const ALPHA: &str = "https://am.example.com:8443/am/oauth2/realms/root/realms/alpha";

async fn status(server: &TestServer, settings: Value) -> u16 {
    server.write("/", Kind::Service, "microservices", settings).await;
    let basic = format!("Basic {}", STANDARD.encode("orders:orders"));
    let request = server.post("/service/access_token?grant_type=client_credentials");
    request.header("Authorization", basic).send().await.status
}

#[apply(async_test!)]
async fn the_issuer_is_checked_when_a_token_is_signed() {
    let server = setup(json!({})).await;
    assert_eq!(status(&server, json!({"issuer": ALPHA})).await, 200, "it belongs to no realm yet");
    server.write("/", Kind::Realm, "/alpha", json!({"name": "alpha", "parentPath": "/", "active": true})).await;
    for (issuer, expected) in [
        (ALPHA, 500),
        ("https://am.example.com:8443/am/oauth2/alpha", 500),
        ("https://am.example.com:8443/am/oauth2", 200),
        ("https://tokens.example.com", 200),
        ("https://former.example.com/am/oauth2/alpha", 200),
    ] {
        assert_eq!(status(&server, json!({"issuer": issuer})).await, expected, "{issuer}");
    }
}

#[apply(async_test!)]
async fn the_issuer_of_another_realm_cannot_be_saved() {
    let server = TestServer::new().await;
    let path = |realm: &str| format!("/realms/root/realms/{realm}/realm-config/services/microservices");
    for realm in ["alpha", "beta"] {
        server.create_realm(realm).await;
    }
    server.create_user("/realms/root/realms/beta", "tenant").await;
    server.create_group("/realms/root/realms/beta", "admins", &["tenant"], &["RealmAdmin"]).await;
    let tenant = server.session(&"/beta".into(), Kind::User, "tenant").await;
    let save =
        async |settings: Value| server.rest("PUT", &path("beta")).session(&tenant).json(&settings).send().await.status;
    let custom = json!({"issuer": "https://tokens.example.com"});
    assert_eq!(server.admin_send("PUT", &path("alpha"), custom.clone()).await.status, 201);
    for settings in [json!({"issuer": ALPHA}), json!({"exchangeIssuer": ALPHA}), custom.clone()] {
        assert_eq!(save(settings.clone()).await, 400, "{settings}");
    }
    assert_eq!(save(json!({"issuer": "https://beta.example.com"})).await, 201);
    assert_eq!(
        server.admin_send("PUT", &path("beta"), custom.clone()).await.status,
        200,
        "the administrator of both may share it"
    );
    assert_eq!(save(custom).await, 200, "it is unchanged");
}

#[apply(async_test!)]
async fn a_token_that_is_revoked_under_another_issuer_stays_revoked() {
    let first = json!({"issuer": "https://first.example.com"});
    let server = setup(first.clone()).await;
    let revoked = own_token(&server).await;
    let kept = own_token(&server).await;
    let send = async |endpoint: &str, tokens: &Value| {
        let form = [("token", tokens["access_token"].as_str().expect("a token"))];
        server.post(&format!("/am/oauth2/{endpoint}")).basic("orders", "orders").form(form).send().await
    };

    server.write("/", Kind::Service, "microservices", json!({"issuer": "https://second.example.com"})).await;
    assert_eq!(send("introspect", &kept).await.json["active"], false);
    assert_eq!(send("token/revoke", &revoked).await.status, 200);

    server.write("/", Kind::Service, "microservices", first).await;
    assert_eq!(send("introspect", &kept).await.json["active"], true);
    assert_eq!(send("introspect", &revoked).await.json["active"], false);
}
