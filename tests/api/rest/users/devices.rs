use crate::support::TestServer;
use quorate_app::app::Purpose;
use quorate_authn::profile::{Amended, OATH_DEVICES, amend};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use quorate_rest_users::users::devices::PLACES;
use serde_json::{Value, json};

const OATH: &str = "/realms/root/users/demo/devices/2fa/oath";

async fn setup() -> (TestServer, String) {
    let server = TestServer::new().await;
    server.turn_mfa_policy_off().await;
    server.create_user("/realms/root", "demo").await;
    let key = DocumentKey::new(&RealmPath::root(), Kind::User, "demo");
    let device = |id: &str| json!({"id": id, "sealed": "never shown", "recovery": ["neither"], "next": 1});
    let registered = amend(&server.app, &key, Purpose::Add, |body| {
        body.insert(OATH_DEVICES.into(), json!([device("one"), device("two"), device("three")]));
        Amended::Changed { value: (), ends: false }
    });
    registered.await.expect("stored").expect("a user");
    let demo = server.session(&RealmPath::root(), Kind::User, "demo").await;
    (server, demo)
}

fn stored(server: &TestServer) -> Value {
    let entry = server.app.document(&RealmPath::root(), Kind::User, "demo").expect("a user");
    entry.json().get(OATH_DEVICES).cloned().unwrap_or_default()
}

#[apply(async_test!)]
async fn devices_are_listed_deleted_and_reset() {
    let (server, demo) = setup().await;
    assert_eq!(server.rest("DELETE", &format!("{OATH}/two")).session(&demo).send().await.status, 403);
    let ask = async |method: &str, path: &str| {
        server
            .rest(method, path)
            .session(&demo)
            .header("currentpassword", crate::support::journeys::PASSWORD)
            .send()
            .await
    };
    let listed = ask("GET", &format!("{OATH}?_queryFilter=true")).await;
    assert_eq!((&listed.json["resultCount"], &listed.json["result"][0]["_id"]), (&json!(3), &json!("one")));
    assert!(!listed.text.contains("never shown") && !listed.text.contains("neither"), "{}", listed.text);
    let one = ask("GET", &format!("{OATH}/two")).await.json;
    assert_eq!((&one["uuid"], &one["deviceName"]), (&json!("two"), &json!("OATH Device")));
    let gone = ask("DELETE", &format!("{OATH}/two")).await;
    assert_eq!((gone.status, &gone.json["_id"]), (200, &json!("two")), "{}", gone.text);
    assert_eq!(ask("DELETE", &format!("{OATH}/two")).await.error(), (404, "Not Found"));
    assert_eq!(stored(&server).as_array().map(Vec::len), Some(2));
    let stale = server.admin("DELETE", &format!("{OATH}/one")).header("If-Match", "\"1\"").send().await;
    assert_eq!(stale.status, 412, "{}", stale.text);
    for _ in 0..2 {
        let reset = server.admin_send("POST", &format!("{OATH}?_action=reset"), json!({})).await;
        assert_eq!((reset.status, reset.text.as_str()), (200, r#"{"result":true}"#));
        assert_eq!(stored(&server), Value::Null);
    }
    let places = ["2fa/oath", "2fa/push", "2fa/webauthn", "2fa/binding", "trusted", "profile"];
    assert_eq!(PLACES.map(|(place, _)| place), places);
    for place in places {
        let path = format!("/realms/root/users/demo/devices/{place}");
        let listed = ask("GET", &format!("{path}?_queryFilter=true")).await;
        assert_eq!((listed.status, &listed.json["result"]), (200, &json!([])), "{place}");
        assert_eq!(ask("DELETE", &format!("{path}/x")).await.status, 404, "{place}");
        assert_eq!(ask("PUT", &format!("{path}/x")).await.status, 400, "{place}: nothing is registered by REST");
    }
    let nobody = server.admin_get("/realms/root/users/nobody/devices/trusted?_queryFilter=true").await;
    assert_eq!(nobody.error(), (404, "Resource cannot be found."));
    let unknown = server.admin_send("POST", "/realms/root/users/demo/devices/profile?_action=nosuch", json!({})).await;
    assert_eq!(unknown.status, 501, "{}", unknown.text);
}

/// Only administrators with enough privileges can remove another user's second factor.
#[apply(async_test!)]
async fn devices_are_their_owners() {
    let (server, _) = setup().await;
    server.create_user("/realms/root", "other").await;
    server.create_user("/realms/root", "boss").await;
    server.create_group("/realms/root", "bosses", &["boss"], &["RealmAdmin"]).await;
    let session = async |name: &str| server.session(&RealmPath::root(), Kind::User, name).await;
    let (other, boss) = (session("other").await, session("boss").await);
    for (method, tail) in
        [("GET", "?_queryFilter=true"), ("GET", "/one"), ("DELETE", "/one"), ("POST", "?_action=reset")]
    {
        let path = format!("{OATH}{tail}");
        let refused = server.rest(method, &path).session(&other).json(json!({})).send().await;
        assert_eq!(refused.error(), (403, "User, other, not authorized."), "{method} {tail}");
        assert_eq!(server.rest(method, &path).json(json!({})).send().await.status, 401, "{method} {tail}");
    }
    assert_eq!(server.rest("DELETE", &format!("{OATH}/one")).session(&boss).send().await.status, 200);
    server.create_group("/realms/root", "above", &["demo"], &["RealmAdmin"]).await;
    let key = DocumentKey::new(&RealmPath::root(), Kind::User, "amadmin");
    let registered = amend(&server.app, &key, Purpose::Add, |body| {
        body.insert(OATH_DEVICES.into(), json!([{"id": "top"}]));
        Amended::Changed { value: (), ends: false }
    });
    registered.await.expect("stored").expect("the administrator");
    let path = "/realms/root/users/amAdmin/devices/2fa/oath";
    for (method, tail) in [("DELETE", "/top"), ("POST", "?_action=reset")] {
        let refused = server.rest(method, &format!("{path}{tail}")).session(&boss).json(json!({})).send().await;
        assert_eq!(refused.error(), (403, "User does not have enough privileges."), "{method}");
    }
}
