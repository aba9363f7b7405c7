//! Signing in with a mail address instead of a user name.

use crate::support::TestServer;
use quorate_app::testing::lookup_session;
use quorate_raft::Kind;
use serde_json::{Value, json};

const ALPHA: &str = "/realms/root/realms/alpha";
const PASSWORD: &str = "the same for all";

async fn put(server: &TestServer, path: &str, body: Value) {
    let reply = server.admin_send("PUT", &format!("{ALPHA}/{path}"), body).await;
    assert!(reply.status < 300, "{path}: {}", reply.text);
}

async fn user(server: &TestServer, name: &str, mail: &[&str]) {
    put(server, &format!("users/{name}"), json!({"userpassword": PASSWORD, "mail": mail})).await;
}

async fn allow(server: &TestServer, attributes: &[&str]) {
    let provider = json!({"advancedOAuth2Config": {"authenticationAttributes": attributes}});
    put(server, "realm-config/services/oauth-oidc", provider).await;
}

async fn setup() -> TestServer {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    user(&server, "zoe", &["Zo\u{eb}@example.com", "z@example.com", "bob"]).await;
    server
}

/// Returns the user who is signed in by this name; empty for nobody. A chain and a tree must agree.
async fn who(server: &TestServer, typed: &str) -> String {
    let by = async |service| {
        let reply = server.sign_in(ALPHA, service, typed, PASSWORD).await;
        let caller = reply.json["tokenId"].as_str().and_then(|token| lookup_session(&server.app, token));
        caller.map(|caller| caller.name().to_owned()).unwrap_or_default()
    };
    let name = by("ldapService").await;
    assert_eq!(by("Example").await, name);
    name
}

#[apply(async_test!)]
async fn an_address_signs_in_its_only_owner() {
    let server = setup().await;
    assert_eq!(who(&server, "z@example.com").await, "", "off by default");
    allow(&server, &["uid", "Mail"]).await;
    assert_eq!(who(&server, "Z@Example.com").await, "zoe");
    assert_eq!(who(&server, "bob").await, "", "it is no address");
    let owner = async |realm: &str| {
        quorate_app::state::login_names::owner(server.app.views(), &realm.into(), "zoe\u{308}@example.com").await
    };
    assert_eq!((owner("/alpha").await, owner("/").await), (Some("zoe".into()), None));

    // Only data of earlier releases has shared addresses.
    user(&server, "zed", &[]).await;
    let mut zed = server.app.document(&"/alpha".into(), Kind::User, "zed").expect("a user").json().clone();
    zed["mail"] = json!(["z@EXAMPLE.com", "zed@example.com"]);
    server.write("/alpha", Kind::User, "zed", zed).await;
    assert_eq!(who(&server, "z@example.com").await, "", "two people have it");
    assert_eq!(who(&server, "zoe").await, "zoe");
    user(&server, "zoe", &["new@example.com"]).await;
    assert_eq!(who(&server, "z@example.com").await, "zed");
    allow(&server, &["uid"]).await;
    user(&server, "zed@example.com", &[]).await;
    allow(&server, &["uid", "mail"]).await;
    assert_eq!(who(&server, "zed@example.com").await, "zed@example.com", "a name comes first");

    assert_eq!(server.admin("DELETE", &format!("{ALPHA}/users/zed")).send().await.status, 200);
    user(&server, "zed", &[]).await;
    assert_eq!(who(&server, "z@example.com").await, "", "a namesake inherits nothing");
    allow(&server, &["uid"]).await;
    assert_eq!(who(&server, "new@example.com").await, "");
}

#[apply(async_test!)]
async fn failures_count_for_the_account_under_all_its_names() {
    let server = setup().await;
    allow(&server, &["mail"]).await;
    let lockout = json!({"accountlockout": {"loginFailureLockoutMode": true, "loginFailureCount": 3}});
    put(&server, "realm-config/authentication", lockout).await;
    for (service, typed) in [("Example", "z@example.com"), ("Example", "zoe"), ("ldapService", "Z@example.com")] {
        assert_eq!(server.sign_in(ALPHA, service, typed, "wrong").await.status, 401);
    }
    let zoe = server.app.document(&"/alpha".into(), Kind::User, "zoe").expect("a user");
    assert_eq!(zoe.json()["inetUserStatus"], json!(["Inactive"]));
    assert_eq!(who(&server, "z@example.com").await, "");
}
