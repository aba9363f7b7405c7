//! Permissions and formats for reported events. `audit::tests` tests what is written to the log.

use crate::support::TestServer;
use quorate_app::audit::{Audit, AuditSettings, TopicSettings, files::Directory};
use quorate_base::testing::ManualClock;
use serde_json::json;
use std::time::Duration;

/// For every topic of the service and of a realm: permitted callers can create events, and nothing else is possible.
#[apply(async_test!)]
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

#[apply(async_test!)]
async fn reported_events_cannot_displace_the_servers() {
    let directory = tempfile::tempdir().unwrap();
    let files = Directory { path: directory.path().into(), max_file_bytes: 128 << 10, max_files: 1, fsync: false };
    let topics = Some(TopicSettings { directory: Some(files), ..TopicSettings::default() });
    let server = TestServer::with_audit(Audit::to(AuditSettings { topics, ..Default::default() }, drop).unwrap()).await;
    server.create_realm("alpha").await;
    server.create_user("/realms/alpha", "ada").await;

    let forged =
        json!({"eventName": "AM-CONFIG-CHANGE", "transactionId": "t", "after": {"text": vec!["x".repeat(200); 300]}});
    let send = async || server.admin_send("POST", "/realm-audit/config?_action=create", forged.clone()).await.status;

    // The eighteenth event exceeds the mebibyte of this second.
    let clock = ManualClock::stop();
    clock.advance(Duration::from_secs(1)).await;
    for _ in 0..18 {
        assert_eq!(send().await, 201);
    }
    assert_eq!(send().await, 429);

    clock.advance(Duration::from_secs(1)).await;
    assert_eq!(send().await, 201);

    assert!(server.app.audit().settle(Duration::from_secs(10)));
    let read = |file| std::fs::read_to_string(directory.path().join(file)).unwrap();
    let (own, reported) = (read("config.audit.json"), read("reported/config.audit.json"));
    assert!(own.contains("alpha") && !own.contains("reported"), "{own}");
    assert!(reported.lines().count() > 0 && reported.lines().all(|line| line.contains(r#""reported":true"#)));
}
