//! Tests of persistent cookies, over HTTP.

use crate::{
    release_tokens::{cookie_claims, install_samples},
    support::{
        Response, TestServer,
        journeys::{PASSWORD, Plan, named, types},
    },
};
use quorate_app::{app::put, testing::lookup_session};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

const ENDS: &[(&str, &str)] = &[("true", "SUCCESS"), ("false", "name")];

/// Creates the tree `Remember`: users with a persistent cookie are authenticated, others log in and get one.
async fn plant(server: &TestServer, realm: &RealmPath, decision: Value, set: Value) {
    let plan: &[Plan<'_>] = &[
        ("cookie", "PersistentCookieDecisionNode", decision, ENDS),
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "set")]),
        ("set", "SetPersistentCookieNode", set, &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
    ];
    server.tree_with(realm, "Remember", plan, json!({})).await;
}

async fn remembering() -> TestServer {
    let server = TestServer::for_journeys().await;
    plant(&server, &RealmPath::root(), json!({}), json!({})).await;
    server
}

async fn sign_in(server: &TestServer, name: &str, password: &str) -> Response {
    let step = server.submit(&server.start_journey("Remember").await, &[json!(name)]).await;
    server.submit(&step, &[json!(password)]).await
}

/// Returns the `Set-Cookie` header of the persistent cookie.
fn given(reply: &Response) -> Option<String> {
    let all = reply.headers.get_all("Set-Cookie").filter_map(|value| value.to_str().ok());
    all.filter(|cookie| cookie.starts_with("session-jwt=")).map(str::to_owned).next()
}

/// Logs in and returns name and value of the cookie.
async fn cookie(server: &TestServer) -> String {
    let reply = sign_in(server, "demo", PASSWORD).await;
    let given = given(&reply).unwrap_or_else(|| panic!("no cookie: {}", reply.text));
    given.split(';').next().expect("a value").to_owned()
}

async fn with(server: &TestServer, cookie: &str) -> Response {
    server.authenticate(&named("Remember")).header("Cookie", cookie).send().await
}

fn is_known(reply: &Response) -> bool {
    let known = reply.json["tokenId"].is_string();
    assert!(known || types(reply) == ["NameCallback"], "{}", reply.text);
    known
}

#[apply(async_test!)]
async fn whoever_has_a_cookie_is_known() {
    let server = TestServer::for_journeys().await;
    // The maximum age is the idle timeout, unless the final expiry is earlier.
    plant(&server, &RealmPath::root(), json!({}), json!({"maxLife": 6})).await;
    let reply = sign_in(&server, "DEMO", PASSWORD).await;
    let whole = given(&reply).expect("a cookie");
    let (value, flags) = whole.split_once("; ").expect("attributes");
    assert_eq!(flags, "HttpOnly; SameSite=Lax; Secure; Path=/; Max-Age=18000");
    assert_eq!(value.split('.').count(), 5, "encrypted");
    assert!(!value.contains(&reply.json["tokenId"].as_str().expect("a token")[..20]));

    let known = with(&server, value).await;
    assert!(is_known(&known));
    let caller = lookup_session(&server.app, known.json["tokenId"].as_str().expect("a token"));
    assert_eq!(caller.expect("a session").name(), "demo");
    let again = given(&known).expect("the cookie is set again");
    assert!(!again.starts_with(value) && again.ends_with("Max-Age=18000"), "{again}");
    assert!(is_known(&with(&server, again.split(';').next().expect("a value")).await));

    // There is no cookie after a failed journey, and none for administrators of the cluster.
    assert_eq!(given(&sign_in(&server, "demo", "wrong").await), None);
    let admin = sign_in(&server, "amAdmin", quorate_app::testing::PASSWORD).await;
    assert!(admin.json["tokenId"].is_string(), "{}", admin.text);
    assert_eq!(given(&admin), None);
    // The cookie has the configured attributes.
    plant(
        &server,
        &RealmPath::root(),
        json!({}),
        json!({"useSecureCookie": false, "useHttpOnlyCookie": false, "idleTimeout": 1}),
    )
    .await;
    let plain = given(&sign_in(&server, "demo", PASSWORD).await).expect("a cookie");
    assert!(plain.ends_with("; SameSite=Lax; Path=/; Max-Age=3600") && !plain.contains("HttpOnly"), "{plain}");
    plant(&server, &RealmPath::root(), json!({}), json!({"idleTimeout": 0})).await;
    assert_eq!(given(&sign_in(&server, "demo", PASSWORD).await), None, "one that is dead at once");
    for name in ["iPlanetDirectoryPro", "amlbcookie", "", "a b"] {
        plant(&server, &RealmPath::root(), json!({}), json!({"persistentCookieName": name})).await;
        let step = server.submit(&server.start_journey("Remember").await, &[json!("demo")]).await;
        assert_eq!(server.submit(&step, &[json!(PASSWORD)]).await.status, 401, "{name}");
    }
}

/// Forged, foreign and revoked cookies are ignored.
#[apply(async_test!)]
async fn any_other_cookie_is_none() {
    let server = remembering().await;
    let good = cookie(&server).await;
    let (_, value) = good.split_once('=').expect("a value");
    let swapped = if value.ends_with('A') { "B" } else { "A" };
    let forged = [
        format!("{}{swapped}", &good[..good.len() - 1]),
        "session-jwt=x".to_owned(),
        "session-jwt=....".to_owned(),
        "session-jwt=eyJ0eXAiOiJKV1QiLCJhbGciOiJkaXIiLCJlbmMiOiJBMjU2R0NNIn0....".to_owned(),
        format!("session-jwt={}", "a".repeat(5000)),
        format!("other={value}"),
        format!("{good}; {good}"),
    ];
    for forged in forged {
        assert!(!is_known(&with(&server, &forged).await), "{forged}");
    }
    assert!(is_known(&with(&server, &good).await));
    // A cookie of another realm, even if the same user exists there.
    server.create_realm("alpha").await;
    let alpha = RealmPath::from("/alpha");
    server.store_user_in(&alpha, "demo", json!({})).await;
    plant(&server, &alpha, json!({}), json!({})).await;
    let there =
        server.authenticate_in("/realms/root/realms/alpha", &named("Remember")).header("Cookie", &good).send().await;
    assert!(!is_known(&there));
    // A cookie with another name or another signing key.
    plant(&server, &RealmPath::root(), json!({"persistentCookieName": "other"}), json!({})).await;
    assert!(!is_known(&with(&server, &format!("other={value}")).await));
    plant(&server, &RealmPath::root(), json!({}), json!({})).await;
    let node = "PersistentCookieDecisionNode/Remember-cookie";
    let key = DocumentKey::new(&RealmPath::root(), Kind::Node, node);
    let place = quorate_crypto::encrypted_attribute::EncryptedAttribute { key: &key, attribute: "hmacSigningKey" };
    let sealed = place.encrypt(server.app.keys(), "a key of cookies").expect("seals");
    server.put(Kind::Node, node, &json!({"hmacSigningKey-encrypted": sealed})).await;
    assert!(!is_known(&with(&server, &good).await));
    plant(&server, &RealmPath::root(), json!({}), json!({})).await;
    assert!(is_known(&with(&server, &good).await));
    // A cookie of a user who is inactive, or whose generation has changed.
    let demo = server.profile("demo");
    let mut inactive = demo.clone();
    inactive["inetUserStatus"] = json!(["Inactive"]);
    server.put(Kind::User, "demo", &inactive).await;
    assert!(!is_known(&with(&server, &good).await));
    server.put(Kind::User, "demo", &demo).await;
    assert!(is_known(&with(&server, &good).await), "the same account");
    let write =
        put(DocumentKey::new(&RealmPath::root(), Kind::User, "demo"), Precondition::Any, &demo, Vec::new(), true);
    quorate_app::testing::write(&server.app, vec![write]).await.expect("writes");
    assert!(!is_known(&with(&server, &good).await), "final (G3)");
}

/// Tests `enforceClientIp`: the cookie is valid only for its original address.
#[apply(async_test!)]
async fn a_cookie_may_be_bound_to_an_address() {
    let server = remembering().await;
    plant(&server, &RealmPath::root(), json!({"enforceClientIp": true}), json!({})).await;
    let start = server.authenticate(&named("Remember")).peer_ip("192.0.2.1").send().await;
    let name = crate::support::journeys::filled_in(&start, &[json!("demo")]);
    let step = server.authenticate("").peer_ip("192.0.2.1").json(&name).send().await;
    let password = crate::support::journeys::filled_in(&step, &[json!(PASSWORD)]);
    let given = given(&server.authenticate("").peer_ip("192.0.2.1").json(&password).send().await).expect("a cookie");
    let good = given.split(';').next().expect("a value").to_owned();
    let from = async |address: &str| {
        is_known(&server.authenticate(&named("Remember")).header("Cookie", &good).peer_ip(address).send().await)
    };
    assert!(from("192.0.2.1").await);
    assert!(!from("192.0.2.2").await);
    assert!(!is_known(&with(&server, &good).await), "from nowhere");
    plant(&server, &RealmPath::root(), json!({}), json!({})).await;
    assert!(from("192.0.2.2").await, "not enforced");
}

/// The cookie expires if it is not used, and finally even if it is.
#[apply(async_test!)]
async fn a_cookie_ends() {
    let server = remembering().await;
    plant(&server, &RealmPath::root(), json!({"idleTimeout": 2}), json!({"idleTimeout": 2, "maxLife": 3})).await;
    let an_hour = async || {
        server.consensus.clock_offset_ms.fetch_add(3_600_000, Ordering::Relaxed);
        // Log time advances with the next entry.
        server.app.tick().await.expect("decided");
    };
    let (idle, used) = (cookie(&server).await, cookie(&server).await);
    an_hour().await;
    let used = given(&with(&server, &used).await).expect("set again");
    assert!(used.ends_with("Max-Age=7200") || used.ends_with("Max-Age=7199"), "{used}");
    let used = used.split(';').next().expect("a value").to_owned();
    an_hour().await;
    assert!(!is_known(&with(&server, &idle).await), "two hours unused");
    let last = with(&server, &used).await;
    assert!(is_known(&last));
    let last = given(&last).expect("set again");
    let seconds: u64 = last.rsplit_once('=').and_then(|(_, seconds)| seconds.parse().ok()).expect("seconds");
    assert!((3500..=3600).contains(&seconds), "the end stays: {last}");
    an_hour().await;
    assert!(!is_known(&with(&server, last.split(';').next().expect("a value")).await), "three hours in all");
}

/// G10: a cookie of release 0.3.0 and a new one have the same keys and claims.
#[apply(async_test!)]
async fn cookies_have_the_format_of_earlier_releases() {
    let server = remembering().await;
    let samples = install_samples(&server.app).await;
    let old = cookie_claims(&server.app, "/alpha", samples["persistentCookie"].as_str().expect("a cookie"));
    let mut new = cookie_claims(&server.app, "/", cookie(&server).await.trim_start_matches("session-jwt="));
    assert_eq!([&old["sub"], &new["sub"]], ["ann", "demo"]);

    // Earlier releases ignore this claim.
    assert!(new.as_object_mut().expect("claims").remove("login").is_some());
    assert!(old.as_object().expect("claims").keys().eq(new.as_object().expect("claims").keys()), "{old} {new}");
}
