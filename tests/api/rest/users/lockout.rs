use crate::support::TestServer;
use quorate_app::{identity::sessions, state::authentication::Lockout};
use quorate_authn::{
    attempts::{self, Attempt},
    lockout,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::json;

const READ: &str = "/users/ann?_action=lockout";
const UNLOCK: &str = "/users/ann?_action=unlock";

#[apply(async_test!)]
async fn administrators_see_what_keeps_somebody_out_and_end_a_lockout() {
    let server = TestServer::new().await;
    server.create_user("", "ann").await;
    let key = DocumentKey::new(&RealmPath::root(), Kind::User, "ann");
    let held = async |address: &str| {
        let reply = server.admin_send("POST", READ, json!({"addresses": [address]})).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
        (reply.json["lockedUntil"].is_string(), reply.json["pausedUntil"].is_string())
    };
    assert_eq!(held("192.0.2.1").await, (false, false));
    let rules =
        Lockout { login_failure_lockout_mode: true, login_failure_count: 1, lockout_duration: 9, ..Lockout::default() };
    lockout::failed(&server.app, &rules, &key, &lockout::Counter::Password, sessions::now(&server.app))
        .await
        .expect("counted");
    let password = Attempt::new(key.clone(), "192.0.2.1".parse().ok());
    for attempt in [password, Attempt::second_factor(&key, "192.0.2.2".parse().ok())] {
        for _ in 0..5 {
            attempts::failed(&server.app, &attempt).await.expect("counted");
        }
    }
    assert_eq!([held("192.0.2.1").await, held("192.0.2.2").await], [(true, true); 2]);
    assert_eq!(held("192.0.2.3").await, (true, false));

    let ann = server.session(&RealmPath::root(), Kind::User, "ann").await;
    for path in [READ, UNLOCK] {
        assert_eq!(server.rest("POST", path).session(&ann).json(json!({})).send().await.status, 403, "{path}");
    }
    for wrong in [json!(["here"]), json!(vec!["192.0.2.1"; 51])] {
        assert_eq!(server.admin_send("POST", READ, json!({"addresses": wrong})).await.status, 400);
    }
    assert_eq!(server.admin_send("POST", UNLOCK, json!({})).await.status, 200);
    assert_eq!(held("192.0.2.1").await, (false, true));
}
