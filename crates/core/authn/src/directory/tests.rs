//! The directory servers are the tests' own, on loopback.

use super::*;
use crate::directory::source::NODE;
use quorate_app::{
    app::login_limits::{AttemptLimits, LoginLimits},
    testing,
};
use quorate_outbound::ldap::mock_ldap::{Entry, MockLdapServer, PASSWORD, PEOPLE};
use quorate_raft::Kind;
use serde_json::json;

async fn asked(limits: AttemptLimits, people: &[Entry]) -> (AppState, MockLdapServer, Source) {
    let (app, _) = testing::app_with_limits(LoginLimits { limits, ..LoginLimits::default() }).await;
    let server = MockLdapServer::start(people).await;
    let settings = json!({"primaryServers": [format!("127.0.0.1:{}", server.port)], "accountSearchBaseDn": [PEOPLE],
        "searchFilterAttributes": ["uid", "mail"]});
    let key = DocumentKey::new(&RealmPath::root(), Kind::Node, "LdapDecisionNode/x");
    let source = Source::read(&app, &key, settings.as_object().expect("an object"), &NODE).expect("settings");
    (app, server, source)
}

async fn login(app: &AppState, source: &Source, name: &str, password: &str, from: u8) -> &'static str {
    let from = Some([192, 0, 2, from].into());
    match verify_password(app, &RealmPath::root(), source, name, password, from).await {
        Ok(Checked { answer: DirectoryVerdict::Right(..), .. }) => "ok",
        Ok(Checked { answer: DirectoryVerdict::Wrong, .. }) => "denied",
        Err(LoginError::Stopped(AttemptError::Paused(_))) => "paused",
        other => panic!("{other:?}"),
    }
}

#[actix_web::test]
async fn a_login_page_is_no_way_to_guess_passwords_of_a_directory() {
    let limits = AttemptLimits { per_account_and_address: 2, per_address: 0, per_account: 4, ..Default::default() };
    let (app, server, source) = asked(limits, &[Entry::new("ada")]).await;
    let tried = || server.seen("bind uid=ada").len();
    assert_eq!(login(&app, &source, "ada", PASSWORD, 8).await, "ok");
    for (name, from, expected, logins) in [
        ("ada", 1, "denied", 2),
        ("ada", 1, "denied", 3),
        ("ada", 1, "paused", 3),
        // From other addresses, and by another name of the same person.
        ("ada", 2, "denied", 4),
        ("ada@example.com", 3, "denied", 5),
        ("ada@example.com", 4, "paused", 5),
        ("ADA", 5, "paused", 5),
    ] {
        assert_eq!((login(&app, &source, name, "guess", from).await, tried()), (expected, logins), "{name} {from}");
    }
    // Names that nobody has are counted in the same way.
    for expected in ["denied", "denied", "paused"] {
        assert_eq!(login(&app, &source, "nobody", "guess", 9).await, expected);
    }
}

#[actix_web::test]
async fn wrong_names_and_wrong_passwords_look_the_same() {
    let (app, server, source) = asked(AttemptLimits::default(), &[Entry::new("ada")]).await;
    for name in ["ada", "nobody", "amAdmin", "*", ""] {
        let start = Instant::now();
        assert_eq!(login(&app, &source, name, "guess", 1).await, "denied", "{name}");
        assert!(start.elapsed() >= REFUSED_AFTER, "{name}");
    }
    // The directory was asked for a password each time, but for the empty name.
    assert_eq!(server.seen("bind").len(), 4);
}

#[actix_web::test]
async fn settings_are_read_as_in_am() {
    let (app, _) = testing::app().await;
    let key = DocumentKey::new(&RealmPath::root(), Kind::Node, "LdapDecisionNode/x");
    let read = |settings: serde_json::Value| {
        let source = Source::read(&app, &key, settings.as_object().expect("an object"), &NODE);
        source.map(|source| source.directory)
    };
    let with = |name: &str, value: serde_json::Value| {
        let mut settings = json!({"primaryServers": ["a"], "accountSearchBaseDn": [PEOPLE]});
        settings[name] = value;
        read(settings)
    };
    for (entry, host, port) in [
        ("ldap.example.com:1389", "ldap.example.com", 1389),
        ("ldap.example.com", "ldap.example.com", 389),
        ("am.example.com | ldap.example.com:1389", "ldap.example.com", 1389),
        ("[::1]:1389", "[::1]", 1389),
        ("::1", "::1", 389),
    ] {
        let directory = with("primaryServers", json!([entry])).expect("settings");
        assert_eq!((&*directory.servers[0].host, directory.servers[0].port), (host, port), "{entry}");
    }
    let both = read(json!({"primaryServers": ["a"], "secondaryServers": ["b"], "accountSearchBaseDn": PEOPLE,
        "ldapConnectionMode": "LDAPS", "searchScope": "ONE_LEVEL"}));
    let both = both.expect("settings");
    assert_eq!(
        both.servers.iter().map(|server| (&*server.host, server.port)).collect::<Vec<_>>(),
        [("a", 636), ("b", 636)]
    );
    assert_eq!((both.scope, both.names.as_slice()), (ldap3::Scope::OneLevel, ["uid".to_owned()].as_slice()));
    for (name, value) in [
        ("primaryServers", json!([])),
        ("primaryServers", json!(["a:b"])),
        ("accountSearchBaseDn", json!([])),
        ("ldapConnectionMode", json!("SSL")),
        ("searchScope", json!("ALL")),
        ("searchFilterAttributes", json!(["uid=*)(uid"])),
        ("userProfileAttribute", json!("u id")),
        ("mtlsEnabled", json!(true)),
    ] {
        assert!(matches!(with(name, value.clone()), Err(LoginError::Misconfigured(_))), "{name} {value}");
    }
}
