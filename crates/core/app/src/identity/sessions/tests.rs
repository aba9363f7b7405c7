//! Tests of starting and ending sessions, on a cluster of one node.

use super::*;
use crate::{
    app,
    identity::caller::Role,
    state::principal::universal_id,
    testing::{self, lookup_session},
};
use quorate_raft::Precondition;
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

const ALPHA: &str = "/alpha";

async fn store(app: &AppState, key: DocumentKey, body: Value, new_generation: bool) {
    testing::write(app, vec![app::put(key, Precondition::Any, &body, vec![], new_generation)]).await.expect("stored");
}

/// Cluster of one node with realm `/alpha`, its user `Demo`, and these service settings.
async fn world(services: &[(&str, Value)]) -> (AppState, std::sync::Arc<testing::TestConsensus>) {
    let (app, consensus) = testing::app().await;
    let (root, alpha) = (RealmPath::root(), RealmPath::from(ALPHA));
    let body = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": []});
    store(&app, DocumentKey::new(&root, Kind::Realm, ALPHA), body, false).await;
    for (name, status) in [("demo", "Active"), ("other", "Active")] {
        let body = json!({"username": name.replace('d', "D"), "inetUserStatus": [status]});
        store(&app, demo(name), body, false).await;
    }
    for (id, body) in services {
        store(&app, DocumentKey::new(&alpha, Kind::Service, id), body.clone(), false).await;
    }
    (app, consensus)
}

fn demo(name: &str) -> DocumentKey {
    DocumentKey::new(&RealmPath::from(ALPHA), Kind::User, name)
}

fn client_based() -> [(&'static str, Value); 1] {
    [("authentication", json!({"general": {"statelessSessionsEnabled": true}}))]
}

fn new(app: &AppState, subject: &DocumentKey) -> New {
    New {
        realm: subject.realm.clone(),
        subject: subject.clone(),
        entry: app.views().entry(subject).expect("a subject"),
        service: "ldapService".to_owned(),
        auth_level: 0,
        proofs: Proofs::default(),
        properties: BTreeMap::new(),
        from: Some([192, 0, 2, 1].into()),
        max_life: None,
        max_idle: None,
        upgraded: None,
        is_reauthentication: false,
    }
}

async fn started(app: &AppState, new: New) -> String {
    start(app, new).await.expect("starts").reveal()
}

fn property(caller: &Caller, name: &str) -> Option<String> {
    properties::get(&caller.session, name).map(|value| value.into_owned())
}

#[test]
fn universal_ids_are_spelled_as_in_am() {
    let user = |realm: &str, id: &str| {
        let realm = RealmPath::from(realm);
        universal_id(&realm, &DocumentKey::new(&realm, Kind::User, id))
    };
    assert_eq!(user("/", "amadmin"), "id=amadmin,ou=user,ou=am-config");
    assert_eq!(user("/alpha", "demo"), "id=demo,ou=user,o=alpha,ou=services,ou=am-config");
    assert_eq!(user("/a/b", "x"), "id=x,ou=user,o=b,o=a,ou=services,ou=am-config");
}

#[actix_web::test]
async fn what_is_explicit_wins_over_what_the_realm_says() {
    let (app, _consensus) = world(&[("session", json!({"dynamic": {"maxSessionTime": 10, "maxIdleTime": 5}}))]).await;
    let token = started(&app, new(&app, &demo("demo"))).await;
    let caller = lookup_session(&app, &token).expect("live");
    let data = &caller.session.data;
    assert_eq!((data.max_life, data.max_idle), (DurationMs::from_secs(600), DurationMs::from_secs(300)));
    assert_eq!((caller.name(), caller.role, caller.kept), ("Demo", Role::User, SessionStorage::ByCluster));
    assert_eq!(property(&caller, "Host").as_deref(), Some("192.0.2.1"));
    let explicit = New {
        max_life: Some(DurationMs::from_secs(60)),
        max_idle: Some(DurationMs::from_secs(30)),
        ..new(&app, &demo("demo"))
    };
    let caller = lookup_session(&app, &started(&app, explicit).await).expect("live");
    assert_eq!(
        (caller.session.data.max_life, caller.session.data.max_idle),
        (DurationMs::from_secs(60), DurationMs::from_secs(30))
    );
}

/// An upgrade creates a new token, ends the old one and keeps the properties. Other subjects cannot upgrade the
/// session.
#[actix_web::test]
async fn an_upgrade_takes_the_place_of_the_session_of_the_same_user() {
    let (app, _consensus) = world(&[]).await;
    let given = BTreeMap::from([("colour".to_owned(), "red".to_owned()), ("AMCtxId".to_owned(), "forged".to_owned())]);
    let first = started(&app, New { auth_level: 3, properties: given, ..new(&app, &demo("demo")) }).await;
    let former = lookup_session(&app, &first).expect("live");
    assert_ne!(property(&former, "AMCtxId").as_deref(), Some("forged"));
    let by_other = New { upgraded: Some(former.clone()), ..new(&app, &demo("other")) };
    assert_eq!(start(&app, by_other).await.err(), Some(NotStarted::OtherSubject));
    assert!(lookup_session(&app, &first).is_some(), "nothing happened to it");

    let given = BTreeMap::from([("shape".to_owned(), "round".to_owned())]);
    let upgraded = || New {
        service: "mfa".to_owned(),
        auth_level: 1,
        properties: given.clone(),
        upgraded: Some(former.clone()),
        ..new(&app, &demo("demo"))
    };
    let second = started(&app, upgraded()).await;
    assert_ne!(first, second);
    assert!(lookup_session(&app, &first).is_none());
    let caller = lookup_session(&app, &second).expect("live");
    assert_eq!(caller.session.data.auth_level, 3, "what was reached stays reached");
    for (name, value) in [("colour", "red"), ("shape", "round"), ("Service", "mfa")] {
        assert_eq!(property(&caller, name).as_deref(), Some(value));
    }
    assert_ne!(property(&caller, "AMCtxId"), property(&former, "AMCtxId"));
    assert_eq!(start(&app, upgraded()).await.err(), Some(NotStarted::Ended), "it has been upgraded already");
}

#[actix_web::test]
async fn a_quota_of_the_realm_is_kept_for_users() {
    let deny = json!({
        "dynamic": {"quotaLimit": 2},
        "quotas": {
            "iplanet-am-session-enable-session-constraint": "ON",
            "behaviourWhenQuotaExhausted": "org.forgerock.openam.session.service.DenyAccessAction",
        },
    });
    let (app, _consensus) = world(&[("session", deny)]).await;
    let first = started(&app, new(&app, &demo("demo"))).await;
    started(&app, new(&app, &demo("demo"))).await;
    assert_eq!(start(&app, new(&app, &demo("demo"))).await.err(), Some(NotStarted::Quota));
    started(&app, new(&app, &demo("other"))).await;
    let former = lookup_session(&app, &first);
    assert!(start(&app, New { upgraded: former, ..new(&app, &demo("demo")) }).await.is_ok(), "one for one");
    let agent = DocumentKey::new(&RealmPath::from(ALPHA), Kind::IdentityGateway, "gateway");
    store(&app, agent.clone(), json!({}), false).await;
    for _ in 0..3 {
        started(&app, new(&app, &agent)).await;
    }
}

#[actix_web::test]
async fn a_session_holds_only_so_much() {
    let (app, _consensus) = world(&[]).await;
    let much = BTreeMap::from([("note".to_owned(), "x".repeat(MAX_PROPERTY_BYTES))]);
    let much = New { properties: much, ..new(&app, &demo("demo")) };
    assert_eq!(start(&app, much).await.err(), Some(NotStarted::TooLarge));
}

/// The token contains the session, is unreadable without the key, and ends like any other (G3).
#[actix_web::test]
async fn a_client_based_session_is_signed_and_encrypted_and_ends_at_once() {
    let (app, consensus) = world(&client_based()).await;
    let given = BTreeMap::from([("colour".to_owned(), "red".to_owned())]);
    let token = started(&app, New { properties: given, auth_level: 2, ..new(&app, &demo("demo")) }).await;
    assert!(app.views().sessions.is_empty(), "nobody keeps it");
    let parts: Vec<&str> = token.split('*').collect();
    assert!(
        matches!(parts[..], [id, extension, _] if id.len() == 28 && extension.starts_with("AAJTSQACMDE")),
        "{token}"
    );
    assert!(parts[2].starts_with("eyJ") && parts[2].split('.').count() == 5, "a compact JWE");
    assert!(!token.contains("demo") && token.len() <= client_based::MAX_BYTES);

    let caller = lookup_session(&app, &token).expect("live");
    assert_eq!((caller.name(), caller.kept, caller.session.data.auth_level), ("Demo", SessionStorage::ByClient, 2));
    assert_eq!(property(&caller, "colour").as_deref(), Some("red"));
    // Forms in which clients of AM return the token.
    let raw = token.replacen('*', "@", 1).replace('*', "#").replace('-', "+").replace('_', "/").replace('.', "=");
    assert!(lookup_session(&app, &raw).is_some());
    assert!(lookup_session(&app, &quorate_base::text::percent::encode(&token)).is_some());

    // It has no idle timeout, and expires after its maximum lifetime.
    let second = started(&app, new(&app, &demo("demo"))).await;
    let third = started(&app, new(&app, &demo("demo"))).await;
    consensus.clock_offset_ms.store(119 * 60_000, Ordering::Relaxed);
    app.tick().await.expect("ticks");
    assert!(lookup_session(&app, &token).is_some());
    assert_eq!(end(&app, &caller).await, Ok(true));
    assert!(lookup_session(&app, &token).is_none(), "ended");
    let caller = lookup_session(&app, &second).expect("the others live");
    let upgraded = started(&app, New { upgraded: Some(caller), ..new(&app, &demo("demo")) }).await;
    assert!(lookup_session(&app, &second).is_none(), "upgraded");
    assert!(lookup_session(&app, &upgraded).is_some());
    store(&app, demo("demo"), json!({"username": "Demo", "inetUserStatus": ["Inactive"]}), true).await;
    assert!(lookup_session(&app, &third).is_none(), "disabled");
    store(&app, demo("demo"), json!({"username": "Demo", "inetUserStatus": ["Active"]}), true).await;
    assert!(lookup_session(&app, &third).is_none(), "and stays dead");
    let fourth = started(&app, new(&app, &demo("demo"))).await;
    consensus.clock_offset_ms.fetch_add(121 * 60_000, Ordering::Relaxed);
    app.tick().await.expect("ticks");
    assert!(lookup_session(&app, &fourth).is_none(), "over");
}

/// G3: ends all earlier sessions, server-side and client-based, and no later ones.
#[actix_web::test]
async fn all_sessions_of_a_user_end_at_once() {
    let (app, consensus) = world(&[]).await;
    let by_cluster = started(&app, new(&app, &demo("demo"))).await;
    let [(id, body)] = client_based();
    store(&app, DocumentKey::new(&RealmPath::from(ALPHA), Kind::Service, id), body, false).await;
    let by_client = started(&app, new(&app, &demo("demo"))).await;
    let other = started(&app, new(&app, &demo("other"))).await;
    end_all(&app, &demo("demo")).await.expect("ends");
    let lives = |token: &str| lookup_session(&app, token).is_some();
    assert_eq!((lives(&by_cluster), lives(&by_client), lives(&other)), (false, false, true));
    consensus.clock_offset_ms.fetch_add(10, Ordering::Relaxed);
    let later = started(&app, new(&app, &demo("demo"))).await;
    assert!(lives(&later));
    end_all(&app, &demo("demo")).await.expect("ends");
    assert_eq!((lives(&later), lives(&by_client), lives(&other)), (false, false, true));
    let for_ever = New { max_life: Some(DurationMs::from_secs(500 * 86_400)), ..new(&app, &demo("demo")) };
    let kept = lookup_session(&app, &started(&app, for_ever).await).map(|caller| caller.kept);
    assert_eq!(kept, Some(SessionStorage::ByCluster), "what lives too long is kept");
}

/// RFC 8725: only tokens issued as sessions are accepted as sessions.
#[actix_web::test]
async fn no_other_text_is_a_client_based_session() {
    let (app, _consensus) = world(&client_based()).await;
    let token = started(&app, new(&app, &demo("demo"))).await;
    let (prefix, jwe) = token.rsplit_once('*').expect("three parts");
    let parts: Vec<&str> = jwe.split('.').collect();
    for n in [0, 2, 3, 4] {
        for part in ["", "AAAA", "!!!!"] {
            let mut parts = parts.clone();
            parts[n] = part;
            assert!(lookup_session(&app, &format!("{prefix}*{}", parts.join("."))).is_none(), "{n} {part}");
        }
    }
    for other in
        [jwe.to_owned(), format!("{token}.x"), format!("{prefix}.*"), format!("a.*b.*{}", parts[..3].join("."))]
    {
        assert!(lookup_session(&app, &other).is_none(), "{other}");
    }
    // A token signed for another purpose is not a session, even in the same envelope.
    let ring = app.ring().expect("keys");
    let key = quorate_crypto::keys::signing_key(&ring, quorate_crypto::keys::Algorithm::HS256).expect("a key");
    let jws = key.sign(&json!({"typ": "session", "jti": "x"})).expect("signs");
    assert!(lookup_session(&app, &format!("{prefix}*{jws}")).is_none(), "signed and not encrypted");
}

#[actix_web::test]
async fn the_administrator_has_server_side_sessions_and_so_has_what_does_not_fit_into_a_cookie() {
    let (app, _consensus) = world(&client_based()).await;
    let root = RealmPath::root();
    let body = json!({"general": {"statelessSessionsEnabled": true}});
    store(&app, DocumentKey::new(&root, Kind::Service, "authentication"), body, false).await;
    let admin = DocumentKey::new(&root, Kind::User, crate::state::principal::ADMINISTRATOR_ID);
    let caller = lookup_session(&app, &started(&app, new(&app, &admin)).await).expect("live");
    assert_eq!((caller.kept, caller.role), (SessionStorage::ByCluster, Role::Administrator));
    // A client-based token for the administrator is rejected, even if someone managed to create one.
    let forged = client_based::seal(&app, &caller.session.data, caller.session.created).expect("keys").expect("fits");
    assert!(lookup_session(&app, &forged).is_none());
    let much = BTreeMap::from([("note".to_owned(), "x".repeat(4000))]);
    let token = started(&app, New { properties: much, ..new(&app, &demo("demo")) }).await;
    assert_eq!(lookup_session(&app, &token).map(|caller| caller.kept), Some(SessionStorage::ByCluster));
}

/// G3: a request that was under way when its session ended does not bring it back.
#[actix_web::test]
async fn a_session_that_another_has_ended_cannot_spare_itself() {
    let (app, _consensus) = world(&client_based()).await;
    let tokens = [started(&app, new(&app, &demo("demo"))).await, started(&app, new(&app, &demo("demo"))).await];
    let live = || tokens.each_ref().map(|token| lookup_session(&app, token));
    let [first, second] = live().map(|caller| caller.expect("live"));
    for _ in 0..2 {
        assert_eq!(end_others(&app, &first).await, Ok(()));
        assert!(end_others(&app, &second).await.is_err());
        assert_eq!(live().map(|caller| caller.is_some()), [true, false]);
    }
    end_all(&app, &demo("demo")).await.expect("ends");
    assert!(live().iter().all(Option::is_none));
}
