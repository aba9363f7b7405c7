//! Signing in with a mail address instead of a user name.

use crate::support::rest::Rig;
use quorate_raft::Kind;
use serde_json::{Value, json};

const ALPHA: &str = "/realms/root/realms/alpha";
const PASSWORD: &str = "the same for all";

async fn put(rig: &Rig, path: &str, body: Value) {
    let reply = rig.send("PUT", &format!("{ALPHA}/{path}"), body).await;
    assert!(reply.status < 300, "{path}: {}", reply.text);
}

async fn user(rig: &Rig, name: &str, mail: &[&str]) {
    put(rig, &format!("users/{name}"), json!({"userpassword": PASSWORD, "mail": mail})).await;
}

async fn allow(rig: &Rig, attributes: &[&str]) {
    let provider = json!({"advancedOAuth2Config": {"authenticationAttributes": attributes}});
    put(rig, "realm-config/services/oauth-oidc", provider).await;
}

async fn rig() -> Rig {
    let rig = Rig::new().await;
    rig.realm("alpha").await;
    user(&rig, "zoe", &["Zo\u{eb}@example.com", "z@example.com", "bob"]).await;
    rig
}

/// Returns the user who is signed in by this name; empty for nobody. A chain and a tree must agree.
async fn who(rig: &Rig, typed: &str) -> String {
    let by = async |service| {
        let reply = rig.sign_in(ALPHA, service, typed, PASSWORD).await;
        let caller =
            reply.json["tokenId"].as_str().and_then(|token| quorate_app::identity::caller::session(&rig.app, token));
        caller.map(|caller| caller.name().to_owned()).unwrap_or_default()
    };
    let name = by("ldapService").await;
    assert_eq!(by("Example").await, name);
    name
}

#[actix_web::test]
async fn an_address_signs_in_its_only_owner() {
    let rig = rig().await;
    assert_eq!(who(&rig, "z@example.com").await, "", "off by default");
    allow(&rig, &["uid", "Mail"]).await;
    assert_eq!(who(&rig, "Z@Example.com").await, "zoe");
    assert_eq!(who(&rig, "bob").await, "", "it is no address");
    let owner = |realm: &str| rig.app.views().login_names.owner(&realm.into(), "zoe\u{308}@example.com");
    assert_eq!((owner("/alpha"), owner("/")), (Some("zoe".into()), None));

    user(&rig, "zed", &["z@EXAMPLE.com", "zed@example.com"]).await;
    assert_eq!(who(&rig, "z@example.com").await, "", "two people have it");
    assert_eq!(who(&rig, "zoe").await, "zoe");
    user(&rig, "zoe", &["new@example.com"]).await;
    assert_eq!(who(&rig, "z@example.com").await, "zed");
    user(&rig, "zed@example.com", &[]).await;
    assert_eq!(who(&rig, "zed@example.com").await, "zed@example.com", "a name comes first");

    assert_eq!(rig.admin("DELETE", &format!("{ALPHA}/users/zed")).go().await.status, 200);
    user(&rig, "zed", &[]).await;
    assert_eq!(who(&rig, "z@example.com").await, "", "a namesake inherits nothing");
    allow(&rig, &["uid"]).await;
    assert_eq!(who(&rig, "new@example.com").await, "");
}

#[actix_web::test]
async fn failures_count_for_the_account_under_all_its_names() {
    let rig = rig().await;
    allow(&rig, &["mail"]).await;
    let lockout = json!({"accountlockout": {"loginFailureLockoutMode": true, "loginFailureCount": 3}});
    put(&rig, "realm-config/authentication", lockout).await;
    for (service, typed) in [("Example", "z@example.com"), ("Example", "zoe"), ("ldapService", "Z@example.com")] {
        assert_eq!(rig.sign_in(ALPHA, service, typed, "wrong").await.status, 401);
    }
    let zoe = rig.app.document(&"/alpha".into(), Kind::User, "zoe").expect("a user");
    assert_eq!(zoe.json()["inetUserStatus"], json!(["Inactive"]));
    assert_eq!(who(&rig, "z@example.com").await, "");
}
