//! Tests of persistent cookies, over HTTP.

use crate::{
    release_tokens::{cookie_claims, install_samples},
    support::{
        journeys::{Am, PASSWORD, Plan, named, types},
        rest::Reply,
    },
};
use quorate_app::app::put;
use quorate_raft::{Command, DocumentKey, Kind, Precondition, RealmPath};
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

const ENDS: &[(&str, &str)] = &[("true", "SUCCESS"), ("false", "name")];

/// Creates the tree `Remember`: users with a persistent cookie are authenticated, others log in and get one.
async fn plant(am: &Am, realm: &RealmPath, decision: Value, set: Value) {
    let plan: &[Plan<'_>] = &[
        ("cookie", "PersistentCookieDecisionNode", decision, ENDS),
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "set")]),
        ("set", "SetPersistentCookieNode", set, &[("outcome", "decide")]),
        ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
    ];
    am.tree_with(realm, "Remember", plan, json!({})).await;
}

async fn remembering() -> Am {
    let am = Am::new().await;
    plant(&am, &RealmPath::root(), json!({}), json!({})).await;
    am
}

async fn sign_in(am: &Am, name: &str, password: &str) -> Reply {
    let step = am.answer(&am.start("Remember").await, &[json!(name)]).await;
    am.answer(&step, &[json!(password)]).await
}

/// Returns the `Set-Cookie` header of the persistent cookie.
fn given(reply: &Reply) -> Option<String> {
    let all = reply.headers.get_all("Set-Cookie").filter_map(|value| value.to_str().ok());
    all.filter(|cookie| cookie.starts_with("session-jwt=")).map(str::to_owned).next()
}

/// Logs in and returns name and value of the cookie.
async fn cookie(am: &Am) -> String {
    let reply = sign_in(am, "demo", PASSWORD).await;
    let given = given(&reply).unwrap_or_else(|| panic!("no cookie: {}", reply.text));
    given.split(';').next().expect("a value").to_owned()
}

async fn with(am: &Am, cookie: &str) -> Reply {
    am.ask(&named("Remember")).header("Cookie", cookie).go().await
}

fn is_known(reply: &Reply) -> bool {
    let known = reply.json["tokenId"].is_string();
    assert!(known || types(reply) == ["NameCallback"], "{}", reply.text);
    known
}

#[actix_web::test]
async fn whoever_has_a_cookie_is_known() {
    let am = Am::new().await;
    // The maximum age is the idle timeout, unless the final expiry is earlier.
    plant(&am, &RealmPath::root(), json!({}), json!({"maxLife": 6})).await;
    let reply = sign_in(&am, "DEMO", PASSWORD).await;
    let whole = given(&reply).expect("a cookie");
    let (value, flags) = whole.split_once("; ").expect("attributes");
    assert_eq!(flags, "HttpOnly; SameSite=Lax; Secure; Path=/; Max-Age=18000");
    assert_eq!(value.split('.').count(), 5, "encrypted");
    assert!(!value.contains(&reply.json["tokenId"].as_str().expect("a token")[..20]));

    let known = with(&am, value).await;
    assert!(is_known(&known));
    let caller = quorate_app::identity::caller::session(&am.rig.app, known.json["tokenId"].as_str().expect("a token"));
    assert_eq!(caller.expect("a session").name(), "demo");
    let again = given(&known).expect("the cookie is set again");
    assert!(!again.starts_with(value) && again.ends_with("Max-Age=18000"), "{again}");
    assert!(is_known(&with(&am, again.split(';').next().expect("a value")).await));

    // There is no cookie after a failed journey, and none for administrators of the cluster.
    assert_eq!(given(&sign_in(&am, "demo", "wrong").await), None);
    let admin = sign_in(&am, "amAdmin", quorate_app::testing::PASSWORD).await;
    assert!(admin.json["tokenId"].is_string(), "{}", admin.text);
    assert_eq!(given(&admin), None);
    // The cookie has the configured attributes.
    plant(
        &am,
        &RealmPath::root(),
        json!({}),
        json!({"useSecureCookie": false, "useHttpOnlyCookie": false, "idleTimeout": 1}),
    )
    .await;
    let plain = given(&sign_in(&am, "demo", PASSWORD).await).expect("a cookie");
    assert!(plain.ends_with("; SameSite=Lax; Path=/; Max-Age=3600") && !plain.contains("HttpOnly"), "{plain}");
    plant(&am, &RealmPath::root(), json!({}), json!({"idleTimeout": 0})).await;
    assert_eq!(given(&sign_in(&am, "demo", PASSWORD).await), None, "one that is dead at once");
    for name in ["iPlanetDirectoryPro", "amlbcookie", "", "a b"] {
        plant(&am, &RealmPath::root(), json!({}), json!({"persistentCookieName": name})).await;
        let step = am.answer(&am.start("Remember").await, &[json!("demo")]).await;
        assert_eq!(am.answer(&step, &[json!(PASSWORD)]).await.status, 401, "{name}");
    }
}

/// Forged, foreign and revoked cookies are ignored.
#[actix_web::test]
async fn any_other_cookie_is_none() {
    let am = remembering().await;
    let good = cookie(&am).await;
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
        assert!(!is_known(&with(&am, &forged).await), "{forged}");
    }
    assert!(is_known(&with(&am, &good).await));
    // A cookie of another realm, even if the same user exists there.
    am.rig.realm("alpha").await;
    let alpha = RealmPath::from("/alpha");
    am.user_in(&alpha, "demo", json!({})).await;
    plant(&am, &alpha, json!({}), json!({})).await;
    let there = am.at("/realms/root/realms/alpha", &named("Remember")).header("Cookie", &good).go().await;
    assert!(!is_known(&there));
    // A cookie with another name or another signing key.
    plant(&am, &RealmPath::root(), json!({"persistentCookieName": "other"}), json!({})).await;
    assert!(!is_known(&with(&am, &format!("other={value}")).await));
    plant(&am, &RealmPath::root(), json!({}), json!({})).await;
    let node = "PersistentCookieDecisionNode/Remember-cookie";
    let key = DocumentKey::new(&RealmPath::root(), Kind::Node, node);
    let place = quorate_crypto::encrypted_attribute::EncryptedAttribute { key: &key, attribute: "hmacSigningKey" };
    let sealed = place.encrypt(am.rig.app.keys(), "a key of cookies").expect("seals");
    am.put(Kind::Node, node, &json!({"hmacSigningKey-encrypted": sealed})).await;
    assert!(!is_known(&with(&am, &good).await));
    plant(&am, &RealmPath::root(), json!({}), json!({})).await;
    assert!(is_known(&with(&am, &good).await));
    // A cookie of a user who is inactive, or whose fence has changed.
    let demo = am.profile("demo");
    let mut inactive = demo.clone();
    inactive["inetUserStatus"] = json!(["Inactive"]);
    am.put(Kind::User, "demo", &inactive).await;
    assert!(!is_known(&with(&am, &good).await));
    am.put(Kind::User, "demo", &demo).await;
    assert!(is_known(&with(&am, &good).await), "the same account");
    let write =
        put(DocumentKey::new(&RealmPath::root(), Kind::User, "demo"), Precondition::Any, &demo, Vec::new(), true);
    am.rig.app.write(vec![write]).await.expect("writes");
    assert!(!is_known(&with(&am, &good).await), "final (G3)");
}

/// Tests `enforceClientIp`: the cookie is valid only for its original address.
#[actix_web::test]
async fn a_cookie_may_be_bound_to_an_address() {
    let am = remembering().await;
    plant(&am, &RealmPath::root(), json!({"enforceClientIp": true}), json!({})).await;
    let start = am.ask(&named("Remember")).from("192.0.2.1").go().await;
    let name = crate::support::journeys::answered(&start, &[json!("demo")]);
    let step = am.ask("").from("192.0.2.1").json(&name).await;
    let password = crate::support::journeys::answered(&step, &[json!(PASSWORD)]);
    let given = given(&am.ask("").from("192.0.2.1").json(&password).await).expect("a cookie");
    let good = given.split(';').next().expect("a value").to_owned();
    let from =
        async |address: &str| is_known(&am.ask(&named("Remember")).header("Cookie", &good).from(address).go().await);
    assert!(from("192.0.2.1").await);
    assert!(!from("192.0.2.2").await);
    assert!(!is_known(&with(&am, &good).await), "from nowhere");
    plant(&am, &RealmPath::root(), json!({}), json!({})).await;
    assert!(from("192.0.2.2").await, "not enforced");
}

/// The cookie expires if it is not used, and finally even if it is.
#[actix_web::test]
async fn a_cookie_ends() {
    let am = remembering().await;
    plant(&am, &RealmPath::root(), json!({"idleTimeout": 2}), json!({"idleTimeout": 2, "maxLife": 3})).await;
    let an_hour = async || {
        am.rig.alone.later.fetch_add(3_600_000, Ordering::Relaxed);
        // Log time advances with the next entry.
        am.rig.app.propose(Command::Tick).await.expect("decided");
    };
    let (idle, used) = (cookie(&am).await, cookie(&am).await);
    an_hour().await;
    let used = given(&with(&am, &used).await).expect("set again");
    assert!(used.ends_with("Max-Age=7200") || used.ends_with("Max-Age=7199"), "{used}");
    let used = used.split(';').next().expect("a value").to_owned();
    an_hour().await;
    assert!(!is_known(&with(&am, &idle).await), "two hours unused");
    let last = with(&am, &used).await;
    assert!(is_known(&last));
    let last = given(&last).expect("set again");
    let seconds: u64 = last.rsplit_once('=').and_then(|(_, seconds)| seconds.parse().ok()).expect("seconds");
    assert!((3500..=3600).contains(&seconds), "the end stays: {last}");
    an_hour().await;
    assert!(!is_known(&with(&am, last.split(';').next().expect("a value")).await), "three hours in all");
}

/// G10: a cookie of release 0.3.0 and a new one have the same keys and claims.
#[actix_web::test]
async fn cookies_have_the_format_of_earlier_releases() {
    let am = remembering().await;
    let samples = install_samples(&am.rig.app).await;
    let old = cookie_claims(&am.rig.app, "/alpha", samples["persistentCookie"].as_str().expect("a cookie"));
    let new = cookie_claims(&am.rig.app, "/", cookie(&am).await.trim_start_matches("session-jwt="));
    assert_eq!([&old["sub"], &new["sub"]], ["ann", "demo"]);
    assert!(old.as_object().expect("claims").keys().eq(new.as_object().expect("claims").keys()), "{old} {new}");
}
