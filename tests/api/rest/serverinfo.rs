use crate::support::TestServer;
use serde_json::json;

#[apply(async_test!)]
async fn anybody_may_ask_what_the_server_is() {
    let server = TestServer::new().await;
    let info = server.rest_unversioned("GET", "/serverinfo/*").send().await;
    assert_eq!((info.status, info.header("Cache-Control")), (200, Some("no-store")));
    assert_eq!(info.json["cookieName"], "iPlanetDirectoryPro");
    assert_eq!((&info.json["_id"], &info.json["lang"]), (&json!("*"), &json!("en-US")));
    assert_eq!(info.json["forgotPassword"], "false");
    let german =
        server.rest_unversioned("GET", "/serverinfo/*").header("Accept-Language", "de-CH,de;q=0.9").send().await;
    assert_eq!(german.json["lang"], "de-CH");
    let strange = server.rest_unversioned("GET", "/serverinfo/*").header("Accept-Language", "<b>").send().await;
    assert_eq!(strange.json["lang"], "en-US");
    let old = server.rest("GET", "/serverinfo/*").header("Accept-API-Version", "resource=1.1").send().await;
    assert_eq!(old.header("Content-API-Version"), Some("resource=1.1"));
    assert_eq!(server.rest("GET", "/serverinfo/cookieDomains").send().await.json["domains"], json!([null]));
    assert_eq!(server.rest("GET", "/serverinfo/x").send().await.error(), (501, "ResourceId not supported: x"));
    assert_eq!(server.rest("DELETE", "/serverinfo/*").send().await.error(), (501, "Operation is not supported."));
    assert_eq!(server.rest("POST", "/serverinfo/*?_action=x").send().await.status, 501);
}

/// Cookie domains of the service `platform` apply in every realm.
#[apply(async_test!)]
async fn cookie_domains_come_from_the_platform() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let domains = json!({"cookieDomains": ["example.com", "example.org"]});
    server.admin_send("PUT", "/global-config/services/platform", domains).await;
    for path in ["/serverinfo/*", "/serverinfo/cookieDomains", "/realms/root/realms/alpha/serverinfo/cookieDomains"] {
        assert_eq!(
            server.rest("GET", path).send().await.json["domains"],
            json!(["example.com", "example.org"]),
            "{path}"
        );
    }
    server.admin_send("PUT", "/global-config/services/platform", json!({"cookieDomains": []})).await;
    assert_eq!(server.rest("GET", "/serverinfo/*").send().await.json["domains"], json!([null]));
}

#[apply(async_test!)]
async fn the_version_is_for_those_who_signed_in() {
    let server = TestServer::new().await;
    assert_eq!(server.rest("GET", "/serverinfo/version").send().await.error(), (401, "Access Denied"));
    let version = server.admin("GET", "/serverinfo/version").header("Accept-API-Version", "resource=1.0").send().await;
    assert_eq!((&version.json["_id"], &version.json["version"]), (&json!("version"), &json!("7.5.0")));
    assert!(version.json["fullVersion"].as_str().is_some_and(|full| full.contains(" 7.5.0 ")));
    let refused = server.admin("DELETE", "/serverinfo/version").send().await;
    assert_eq!(refused.error(), (400, "The singleton resource cannot be deleted"));
}
