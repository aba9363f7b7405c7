//! Tests of login with brute-force protection, on a cluster with one node.

use super::*;
use crate::{self as authn, Identities, Verdict};
use actix_web::test::TestRequest;
use quorate_app::{
    app::{self, login_limits::LoginLimits},
    identity::origin::{self, client::Visitor},
    testing::{self, TestConsensus},
};
use quorate_raft::{Precondition, RealmPath};
use std::{
    net::SocketAddr,
    sync::{Arc, atomic::Ordering},
};

fn address(text: &str) -> Option<IpAddr> {
    Some(text.parse().expect("an address"))
}

async fn user(app: &AppState, name: &str) {
    let verifier = app.passwords().hash("secret").await.expect("hashes");
    let body = json!({ "username": name, "inetUserStatus": ["Active"], "userpassword": verifier });
    let key = DocumentKey::new(&RealmPath::root(), Kind::User, name);
    testing::write(app, vec![app::put(key, Precondition::Any, &body, vec![], false)]).await.expect("creates");
}

/// Result of a login: `ok`, `denied` or `paused`.
async fn login(app: &AppState, name: &str, password: &str, from: &str) -> &'static str {
    match authn::verify_password(app, &RealmPath::root(), Identities::Users, name, password, address(from)).await {
        Ok(Verdict::Right(_)) => "ok",
        Ok(Verdict::Wrong | Verdict::Locked) => "denied",
        Err(AttemptError::Paused(pause)) => {
            assert!(pause <= app.login_limits().limits.pause, "{pause:?}");
            "paused"
        }
        Err(other) => panic!("{other}"),
    }
}

fn attempt(name: &str, from: &str) -> Attempt {
    Attempt::new(DocumentKey::new(&RealmPath::root(), Kind::User, name), address(from))
}

/// Client behind an unconfigured proxy at 192.0.2.1.
fn visitor(client: &str, agent: &'static str) -> Arc<Visitor> {
    let request =
        TestRequest::default().insert_header(("X-Forwarded-For", client)).insert_header(("User-Agent", agent));
    let peer = SocketAddr::new("192.0.2.1".parse().expect("an address"), 50_000);
    Arc::new(Visitor::of(&LoginLimits::default(), peer, request.to_http_request().headers()))
}

async fn later(app: &AppState, consensus: &TestConsensus, seconds: u64) {
    consensus.clock_offset_ms.fetch_add(seconds * 1000, Ordering::Relaxed);
    app.tick().await.expect("ticks");
}

/// Counts failures in the log without computing the slow password hash.
async fn fail(app: &AppState, name: &str, from: &str, times: usize) {
    let account = DocumentKey::new(&RealmPath::root(), Kind::User, name);
    for _ in 0..times {
        failed(app, &Attempt::new(account.clone(), address(from))).await.expect("counted");
    }
}

/// Five wrong passwords for one account block the address, whether or not the account exists. The user can still log in
/// from elsewhere.
#[actix_web::test]
async fn a_few_wrong_passwords_from_one_place_bring_a_pause_there() {
    let (app, consensus) = testing::app().await;
    user(&app, "demo").await;
    for name in ["demo", "nobody"] {
        for _ in 0..5 {
            assert_eq!(login(&app, name, "wrong", "192.0.2.1").await, "denied");
        }
        assert_eq!(login(&app, name, "wrong", "192.0.2.1").await, "paused", "{name}: no oracle");
        assert_eq!(login(&app, name, "secret", "192.0.2.1").await, "paused", "nor for the right password");
    }
    assert_eq!(login(&app, "DEMO", "secret", "192.0.2.1").await, "paused", "names ignore case");
    assert_eq!(login(&app, "demo", "secret", "192.0.2.2").await, "ok");
    later(&app, &consensus, 301).await;
    assert_eq!(login(&app, "demo", "secret", "192.0.2.1").await, "ok");
    later(&app, &consensus, FAMILIAR.0 / 1000).await;
    assert!(app.views().attempts.is_empty(), "G8: what is over is gone");
}

#[actix_web::test]
async fn a_success_forgets_the_failures_of_the_account_and_not_those_of_the_address() {
    let (app, _consensus) = testing::app().await;
    user(&app, "demo").await;
    fail(&app, "demo", "192.0.2.1", 4).await;
    assert_eq!(login(&app, "demo", "secret", "192.0.2.1").await, "ok");
    fail(&app, "demo", "192.0.2.1", 4).await;
    assert_eq!(login(&app, "demo", "secret", "192.0.2.1").await, "ok", "it began anew");
    // Attackers cannot reset the counter of their address with an account of their own.
    for n in 0..92 {
        fail(&app, &format!("victim{n}"), "192.0.2.1", 1).await;
    }
    assert_eq!(login(&app, "demo", "secret", "192.0.2.1").await, "ok", "its own success keeps counting for it");
    assert_eq!(login(&app, "victim0", "wrong", "192.0.2.1").await, "paused");
    assert_eq!(login(&app, "victim0", "wrong", "192.0.2.2").await, "denied");
}

/// Wrong passwords for invented names pause the address. Users with the correct password can still log in, whether
/// familiar or new.
#[actix_web::test]
async fn strangers_at_a_shared_address_keep_out_nobody_who_exists() {
    let (app, _consensus) = testing::app().await;
    user(&app, "demo").await;
    for n in 0..100 {
        fail(&app, &format!("invented{n}"), "192.0.2.1", 1).await;
    }
    for (name, password, outcome) in [
        ("another", "wrong", "paused"),
        ("demo", "wrong", "paused"),
        ("demo", "secret", "ok"),
        ("amadmin", "wrong", "paused"),
        ("amadmin", testing::PASSWORD, "ok"),
    ] {
        assert_eq!(login(&app, name, password, "192.0.2.1").await, outcome, "{name} {password}");
    }
    // One account allows five guesses from there, during the pause as before it.
    fail(&app, "demo", "192.0.2.1", 5).await;
    let new = Attempt { habits: "another program".into(), ..attempt("demo", "192.0.2.1") };
    assert!(blocked(&app, &new).is_some());
}

/// Guesses for many existing accounts from one address are blocked, except for familiar callers.
#[actix_web::test]
async fn passwords_tried_on_many_accounts_are_bounded_by_the_address() {
    let (app, consensus) = testing::app().await;
    let names: Vec<String> = (0..250).map(|n| format!("user{n}")).collect();
    for name in &names {
        let key = DocumentKey::new(&RealmPath::root(), Kind::User, name);
        let body = json!({ "username": name });
        testing::write(&app, vec![app::put(key, Precondition::Any, &body, vec![], false)]).await.expect("creates");
    }
    let known = attempt("user249", "192.0.2.1");
    succeeded(&app, &known).await.expect("nothing stands in the way");
    let verified = async || {
        let mut verified = 0;
        for name in &names[..249] {
            let attempt = attempt(name, "192.0.2.1");
            if blocked(&app, &attempt).is_none() {
                verified += 1;
                failed(&app, &attempt).await.expect("counted");
            }
        }
        verified
    };
    assert_eq!(verified().await, 200, "the limit, and once more during the pause");
    assert_eq!(verified().await, 0);
    assert_eq!(blocked(&app, &known), None, "who has signed in there still can");
    assert_eq!(blocked(&app, &attempt("amadmin", "192.0.2.1")), None);
    assert_eq!(blocked(&app, &attempt("user0", "192.0.2.2")), None);
    later(&app, &consensus, 301).await;
    assert_eq!(blocked(&app, &attempt("user0", "192.0.2.1")), None, "and the pause is over");
}

/// Attackers at the owner's address can only block the owner if their requests look the same.
#[actix_web::test]
async fn a_familiar_caller_gets_in_while_strangers_guess_the_same_account() {
    let (app, _consensus) = testing::app().await;
    let (owner, stranger) = (visitor("203.0.113.5", "Browser/1.0"), visitor("203.0.113.6", "Browser/1.0"));
    let login = async |who: &Arc<Visitor>, password: &str| {
        origin::client::scope(Some(who.clone()), login(&app, "amadmin", password, "192.0.2.1")).await
    };
    assert_eq!(login(&owner, testing::PASSWORD).await, "ok");
    for _ in 0..5 {
        assert_eq!(login(&stranger, "wrong").await, "denied");
    }
    assert_eq!(login(&stranger, testing::PASSWORD).await, "paused");
    for n in 0..9 {
        let made_up = visitor(&format!("203.0.113.{}", 100 + n), "Other/1.0");
        assert_eq!(login(&made_up, testing::PASSWORD).await, "paused", "making up addresses brings no further guesses");
    }
    assert_eq!(login(&owner, testing::PASSWORD).await, "ok");
    assert_eq!(
        login(&visitor("203.0.113.5", "Browser/2.0"), testing::PASSWORD).await,
        "ok",
        "an update changes nothing"
    );
    for _ in 0..5 {
        assert_eq!(login(&owner, "wrong").await, "paused", "a wrong password hears what strangers hear");
    }
    assert_eq!(login(&owner, testing::PASSWORD).await, "paused", "looking like the owner brings five guesses");
}

/// Failures during a pause still count for the account lockout of the realm.
#[actix_web::test]
async fn wrong_passwords_during_a_pause_count_for_the_lockout() {
    let (app, _consensus) = testing::app().await;
    user(&app, "demo").await;
    let rules =
        json!({"accountlockout": {"loginFailureLockoutMode": true, "loginFailureCount": 2, "lockoutDuration": 5}});
    let key = DocumentKey::new(&RealmPath::root(), Kind::Service, "authentication");
    testing::write(&app, vec![app::put(key, Precondition::Any, &rules, vec![], false)]).await.expect("writes");
    for n in 0..100 {
        fail(&app, &format!("invented{n}"), "192.0.2.1", 1).await;
    }
    for _ in 0..2 {
        assert_eq!(login(&app, "demo", "wrong", "192.0.2.1").await, "paused");
    }
    assert_eq!(login(&app, "demo", "secret", "192.0.2.2").await, "denied", "locked");
}

/// Users are blocked after many failures from many addresses. Administrators, agents and clients cannot be blocked that
/// way.
#[actix_web::test]
async fn many_wrong_passwords_from_everywhere_pause_users_but_not_the_administrator() {
    let (app, consensus) = testing::app().await;
    user(&app, "demo").await;
    for n in 0..25 {
        fail(&app, "demo", &format!("198.51.100.{n}"), 4).await;
        fail(&app, "amadmin", &format!("198.51.100.{n}"), 4).await;
    }
    assert_eq!(login(&app, "demo", "secret", "192.0.2.1").await, "paused");
    assert_eq!(login(&app, "amadmin", testing::PASSWORD, "192.0.2.1").await, "ok");
    assert_eq!(login(&app, "amadmin", "wrong", "198.51.100.1").await, "denied", "the fifth from there");
    assert_eq!(login(&app, "amadmin", testing::PASSWORD, "198.51.100.1").await, "paused");
    later(&app, &consensus, 301).await;
    assert_eq!(login(&app, "demo", "secret", "192.0.2.1").await, "ok");
    for kind in [Kind::OAuth2Client, Kind::IdentityGateway] {
        let attempt = Attempt::new(DocumentKey::new(&RealmPath::root(), kind, "x"), None);
        assert_eq!(attempt.counts(&app.login_limits().limits).all().count(), 0, "{kind:?}");
    }
}

/// A correct password is rejected if too many guesses have failed by the time it is verified.
#[actix_web::test]
async fn a_right_guess_does_not_outrun_the_wrong_ones_beside_it() {
    let (app, _consensus) = testing::app().await;
    let account = DocumentKey::new(&RealmPath::root(), Kind::User, "demo");
    let attempt = Attempt::new(account, address("192.0.2.1"));
    let verify = async {
        fail(&app, "demo", "192.0.2.1", 5).await; // meanwhile
        Ok(true)
    };
    assert!(matches!(guarded(testing::consistent(&app), &attempt, verify).await, Err(AttemptError::Paused(_))));
}

/// G7: a failure that could not be counted is not reported.
#[actix_web::test]
async fn without_quorum_nothing_is_said_about_a_password() {
    let (app, consensus) = testing::app().await;
    let account = DocumentKey::new(&RealmPath::root(), Kind::User, "demo");
    let attempt = Attempt::new(account, address("192.0.2.1"));
    let cut_off: Arc<TestConsensus> = consensus.clone();
    let verify = async move {
        cut_off.cut_off.store(true, Ordering::Relaxed);
        Ok(false)
    };
    assert_eq!(
        guarded(testing::consistent(&app), &attempt, verify).await,
        Err(AttemptError::Unavailable(Unavailable::NoQuorum))
    );
}

#[test]
fn a_network_of_64_bits_is_one_place() {
    let of = |text: &str| network(text.parse().expect("an address"));
    assert_eq!(of("192.0.2.1"), of("::ffff:192.0.2.1"));
    assert_eq!(of("2001:db8:1:2:3::1"), of("2001:db8:1:2:ffff::9"));
    assert_ne!(of("2001:db8:1:2::1"), of("2001:db8:1:3::1"));
}
