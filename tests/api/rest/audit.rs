//! Permissions and formats for reported events. `audit::tests` tests what is written to the log.

use crate::support::TestServer;
use serde_json::json;

/// For every topic of the service and of a realm: permitted callers can create events, and nothing else is possible.
#[actix_web::test]
async fn events_are_reported_and_never_read() {
    let server = TestServer::new().await;
    let event = json!({"eventName": "AM-ACCESS-OUTCOME", "transactionId": "t-1"});
    for path in [
        "/global-audit/access",
        "/global-audit/activity",
        "/global-audit/authentication",
        "/global-audit/config",
        "/realms/root/realm-audit/access",
        "/realms/root/realm-audit/activity",
        "/realms/root/realm-audit/authentication",
        "/realms/root/realm-audit/config",
    ] {
        let create = format!("{path}?_action=create");
        assert_eq!(server.admin_send("POST", &create, event.clone()).await.status, 201, "{path}");
        assert_eq!(server.rest("POST", &create).json(&event).send().await.error(), (401, "Access Denied"), "{path}");
        let unknown = json!({"eventName": "x", "transactionId": "t", "kitchen": 1});
        assert_eq!(server.admin_send("POST", &create, unknown).await.status, 400, "{path}");
        assert_eq!(server.admin_send("PUT", &format!("{path}/x"), event.clone()).await.status, 501, "{path}");
        assert_eq!(server.admin_get(&format!("{path}/x")).await.status, 501, "{path}");
        assert_eq!(server.admin_get(&format!("{path}?_queryFilter=true")).await.status, 501, "{path}");
    }
}
