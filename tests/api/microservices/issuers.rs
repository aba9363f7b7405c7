//! A realm cannot sign tokens with the issuer of another realm.

use super::*;
use crate::support::rest::Rig;

const ALPHA: &str = "https://am.example.com:8443/am/oauth2/realms/root/realms/alpha";

async fn status(world: &World, settings: Value) -> u16 {
    world.write(Kind::Service, "microservices", settings).await;
    let basic = format!("Basic {}", STANDARD.encode("orders:orders"));
    let request = TestRequest::post().uri("/service/access_token?grant_type=client_credentials");
    world.send(request.insert_header(("Authorization", basic))).await.0
}

#[actix_web::test]
async fn the_issuer_is_checked_when_a_token_is_signed() {
    let world = World::new(json!({})).await;
    assert_eq!(status(&world, json!({"issuer": ALPHA})).await, 200, "it belongs to no realm yet");
    world.write(Kind::Realm, "/alpha", json!({"name": "alpha", "parentPath": "/", "active": true})).await;
    for (issuer, expected) in [
        (ALPHA, 500),
        ("https://am.example.com:8443/am/oauth2/alpha", 500),
        ("https://am.example.com:8443/am/oauth2", 200),
        ("https://tokens.example.com", 200),
        ("https://former.example.com/am/oauth2/alpha", 200),
    ] {
        assert_eq!(status(&world, json!({"issuer": issuer})).await, expected, "{issuer}");
    }
}

#[actix_web::test]
async fn the_issuer_of_another_realm_cannot_be_saved() {
    let rig = Rig::new().await;
    let path = |realm: &str| format!("/realms/root/realms/{realm}/realm-config/services/microservices");
    for realm in ["alpha", "beta"] {
        rig.realm(realm).await;
    }
    rig.user("/realms/root/realms/beta", "tenant").await;
    rig.group("/realms/root/realms/beta", "admins", &["tenant"], &["RealmAdmin"]).await;
    let tenant = rig.session(&"/beta".into(), Kind::User, "tenant").await;
    let save = async |settings: Value| rig.ask("PUT", &path("beta")).session(&tenant).json(&settings).await.status;
    let custom = json!({"issuer": "https://tokens.example.com"});
    assert_eq!(rig.send("PUT", &path("alpha"), custom.clone()).await.status, 201);
    for settings in [json!({"issuer": ALPHA}), json!({"exchangeIssuer": ALPHA}), custom.clone()] {
        assert_eq!(save(settings.clone()).await, 400, "{settings}");
    }
    assert_eq!(save(json!({"issuer": "https://beta.example.com"})).await, 201);
    assert_eq!(
        rig.send("PUT", &path("beta"), custom.clone()).await.status,
        200,
        "the administrator of both may share it"
    );
    assert_eq!(save(custom).await, 200, "it is unchanged");
}
