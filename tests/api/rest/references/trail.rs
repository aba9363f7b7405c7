//! The audit trail of users, clients and realms whose names had earlier holders.

use super::*;
use quorate_app::audit::{Audit, AuditSettings, TopicSettings, files::Directory};
use quorate_base::telemetry::log::LogFormat;
use std::time::Duration;
use tempfile::TempDir;

const SEARCH: &str = "/alpha/realm-audit/trail?_action=search";

async fn audited(folder: &TempDir) -> Realm {
    let directory = Directory { path: folder.path().into(), max_file_bytes: 1 << 20, max_files: 10, fsync: false };
    let topics = Some(TopicSettings { directory: Some(directory), ..TopicSettings::default() });
    let audit = Audit::start(AuditSettings { topics, ..AuditSettings::default() }, LogFormat::Text).expect("a thread");

    Realm::on(TestServer::with_audit(audit).await).await
}

/// Waits until the times of events differ from those of all earlier ones.
async fn next_millisecond() {
    actix_web::rt::time::sleep(Duration::from_millis(2)).await;
}

impl Realm {
    /// Returns the operations in the events that a caller finds, newest first.
    async fn operations(&self, session: &str, search: Value) -> Value {
        assert!(self.server.app.audit().settle(Duration::from_secs(10)));
        let page = succeeds(self.server.rest("POST", SEARCH).session(session).json(search).send().await);

        page["result"].as_array().expect("a list").iter().map(|event| event["operation"].clone()).collect()
    }

    async fn history(&self, object: &str) -> Value {
        self.operations(&self.server.admin, json!({"topics": ["activity", "config"], "object": object})).await
    }
}

#[apply(async_test!)]
async fn a_name_finds_the_events_of_its_present_holder() {
    let folder = tempfile::tempdir().expect("a directory");
    let realm = audited(&folder).await;

    let first = realm.user("sam").await;
    realm.rename_user(&first, "samuel").await;
    realm.user("sam").await;
    assert_eq!(realm.history("sam").await, json!(["CREATE"]));
    for name in ["samuel", "sam~~1"] {
        assert_eq!(realm.history(name).await, json!(["UPDATE", "CREATE"]), "{name}");
    }

    realm.delete(&format!("{CLIENTS}/web")).await;
    next_millisecond().await;
    realm.put_client("web", json!({})).await;
    for object in ["web", "OAuth2Client/web"] {
        assert_eq!(realm.history(object).await, json!(["CREATE"]), "{object}");
    }
}

#[apply(async_test!)]
async fn the_administrators_of_a_realm_do_not_read_the_events_of_its_predecessor() {
    let folder = tempfile::tempdir().expect("a directory");
    let realm = audited(&folder).await;
    let server = &realm.server;
    server.create_user("/alpha", "sam").await;
    let before_deletion = quorate_app::audit::topic::timestamp(quorate_app::clock::now().0.cast_signed());

    // The id of a realm is its path in base64url.
    succeeds(server.admin("DELETE", "/global-config/realms/L2FscGhh").send().await);
    next_millisecond().await;
    server.create_realm("alpha").await;
    server.create_user("/alpha", "ann").await;
    server.create_group("/alpha", "admins", &["ann"], &["RealmAdmin"]).await;
    let ann = server.alpha_session("ann").await;

    for search in [json!({"topics": ["activity"]}), json!({"topics": ["activity"], "object": "sam"})] {
        let earlier = merged(search, &json!({"to": before_deletion}));
        assert_eq!(realm.operations(&ann, earlier.clone()).await, json!([]));
        assert_eq!(realm.operations(&server.admin, earlier).await, json!(["CREATE"]));
    }
    assert_eq!(realm.history("sam").await, json!([]));
    assert_eq!(realm.operations(&ann, json!({"topics": ["activity"], "object": "admins"})).await, json!(["CREATE"]));
}
