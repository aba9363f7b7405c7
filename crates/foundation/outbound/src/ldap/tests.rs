//! All servers here are on loopback, and belong to their test.

use super::{
    mock_ldap::{Entry, InjectedFault, MockLdapServer, PASSWORD, PEOPLE, SERVICE, TlsMode},
    *,
};
use crate::testing::{certificate, directory_settings};
use quorate_base::testing::ManualClock;
use tokio::time::Instant;

fn directory(servers: &[&MockLdapServer]) -> Directory {
    Directory {
        servers: servers.iter().map(|server| Server { host: "127.0.0.1".into(), port: server.port }).collect(),
        security: Security::Plain,
        login: Some(Login { dn: SERVICE.0.into(), password: Zeroizing::new(SERVICE.1.into()) }),
        bases: vec![PEOPLE.into()],
        scope: Scope::Subtree,
        names: vec!["uid".into(), "mail".into()],
        filter: None,
        attributes: vec!["uid".into(), "mail".into()],
        policy: true,
    }
}

fn asking(settings: DirectorySettings) -> Directories {
    Directories::new(settings, RootCertStore::empty())
}

/// Settings with which a server that does not answer costs little time.
fn short() -> DirectorySettings {
    DirectorySettings { time: Duration::from_millis(500), pause: Duration::from_millis(800), ..directory_settings() }
}

/// Lets the time limit of [`short`] pass once the server has received this many searches.
async fn time_out(clock: &ManualClock, server: &MockLdapServer, searches: usize) {
    let started = std::time::Instant::now();
    while server.seen("search").len() < searches {
        assert!(started.elapsed() < Duration::from_secs(60), "no search arrives");
        tokio::task::yield_now().await;
    }

    clock.advance(short().time + Duration::from_millis(1)).await;
}

async fn names(client: &Directories, directory: &Arc<Directory>, name: &str) -> Vec<String> {
    let people = client.find(directory, name).await.expect("an answer");
    people.iter().flat_map(|person| person.values("UID").to_vec()).collect()
}

#[actix_web::test]
async fn people_are_found_by_what_they_are_called_and_nothing_else() {
    let server = MockLdapServer::start(&[Entry::new("ada"), Entry::new("bob").with("status", "left")]).await;
    let (client, all) = (asking(directory_settings()), Arc::new(directory(&[&server])));
    assert_eq!(names(&client, &all, "ADA").await, ["ada"]);
    assert_eq!(names(&client, &all, "bob@example.com").await, ["bob"]);
    for nobody in ["", "carl", "*", "a*", "ada)(uid=*", "*)(|(uid=*", "ada\0", "\\61da"] {
        assert_eq!(names(&client, &all, nobody).await, [""; 0], "{nobody:?}");
    }
    let some = |filter: &str| Arc::new(Directory { filter: Some(filter.into()), ..directory(&[&server]) });
    for filter in ["(!(status=left))", "!(status=left)"] {
        assert_eq!(names(&client, &some(filter), "ada").await, ["ada"], "{filter}");
        assert_eq!(names(&client, &some(filter), "bob").await, [""; 0], "{filter}");
    }
    for filter in ["(status=", &"(!".repeat(10_000)] {
        let failed = client.find(&some(filter), "ada").await;
        assert!(matches!(failed, Err(Failure::Misconfigured(_))), "{failed:?}");
    }
}

#[actix_web::test]
async fn passwords_are_verified_on_connections_of_their_own() {
    let server = MockLdapServer::start(&[Entry::new("ada"), Entry::new("bob")]).await;
    let (client, directory) = (asking(directory_settings()), Arc::new(directory(&[&server])));
    let ada = format!("uid=ada,{PEOPLE}");
    for _ in 0..3 {
        assert_eq!(names(&client, &directory, "ada").await, ["ada"]);
        assert_eq!(client.verify(&directory, &ada, PASSWORD).await, Ok(Verdict::Right(None)));
        assert_eq!(client.verify(&directory, &ada, "wrong").await, Ok(Verdict::Wrong));
    }
    let (searches, logins) = (server.seen("search"), server.seen("bind uid=ada"));
    assert_eq!((searches.len(), logins.len()), (3, 6));
    assert!(searches.iter().all(|(connection, said)| *connection == searches[0].0 && said.ends_with(SERVICE.0)));
    assert!(logins.iter().all(|(connection, _)| *connection == logins[0].0 && *connection != searches[0].0));
    assert_eq!(server.seen("connect").len(), 2);
}

/// Directories let everybody in who has no name or no password.
#[actix_web::test]
async fn nobody_signs_in_with_nothing() {
    let server = MockLdapServer::start(&[Entry::new("ada")]).await;
    let (client, all) = (asking(directory_settings()), Arc::new(directory(&[&server])));
    for (dn, password) in [(&*format!("uid=ada,{PEOPLE}"), ""), (&format!("uid=ada,{PEOPLE}"), "\0"), ("", PASSWORD)] {
        assert_eq!(client.verify(&all, dn, password).await, Ok(Verdict::Wrong), "{dn:?} {password:?}");
    }
    assert_eq!(server.seen("bind"), []);
    let login = Some(Login { dn: SERVICE.0.into(), password: Zeroizing::default() });
    let careless = Arc::new(Directory { login, ..directory(&[&server]) });
    assert!(matches!(client.find(&careless, "ada").await, Err(Failure::Misconfigured(_))));
    assert_eq!(server.seen("bind"), []);
}

#[actix_web::test]
async fn a_password_is_changed_by_its_owner() {
    let must_change = Entry::new("ada").with_bind_result(0, "", ber::element(0x81, &[2]));
    let server = MockLdapServer::start(&[must_change]).await;
    let (client, directory) = (asking(directory_settings()), Arc::new(directory(&[&server])));
    let ada = format!("uid=ada,{PEOPLE}");
    assert_eq!(client.verify(&directory, &ada, PASSWORD).await, Ok(Verdict::MustChange));
    assert_eq!(client.change(&directory, &ada, PASSWORD, "short").await, Ok(Some(PasswordRejection::Short)));
    assert_eq!(
        client.change(&directory, &ada, "wrong", "another long password").await,
        Ok(Some(PasswordRejection::Weak))
    );
    assert_eq!(client.verify(&directory, &ada, PASSWORD).await, Ok(Verdict::MustChange));
    assert_eq!(client.change(&directory, &ada, PASSWORD, "another long password").await, Ok(None));
    assert_eq!(client.verify(&directory, &ada, PASSWORD).await, Ok(Verdict::Wrong));
    assert_eq!(client.verify(&directory, &ada, "another long password").await, Ok(Verdict::Right(None)));
}

#[actix_web::test]
async fn connections_are_encrypted_as_configured() {
    let (tls, roots) = certificate();
    let trusting = Directories::new(directory_settings(), roots);
    for (offers, security) in
        [(TlsMode::Tls(tls.clone()), Security::Tls), (TlsMode::StartTls(tls.clone()), Security::StartTls)]
    {
        let server = MockLdapServer::with(offers, &[Entry::new("ada")], &[]).await;
        let directory = Arc::new(Directory { security, ..directory(&[&server]) });
        assert_eq!(names(&trusting, &directory, "ada").await, ["ada"], "{security:?}");
        let before = server.seen("bind").len();
        // Nobody tells a password to a server whose CA is unknown.
        assert_eq!(asking(directory_settings()).find(&directory, "ada").await, Err(Failure::Away));
        assert_eq!((before, server.seen("bind").len()), (1, 1), "{security:?}");
    }
    // Neither to one that refuses the encryption, nor if somebody in between answers before it.
    for fault in [
        InjectedFault::Code(2),
        InjectedFault::Bytes(b"\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x00\x04\x00\x04\x00\x30\x00"),
    ] {
        let server =
            MockLdapServer::with(TlsMode::StartTls(tls.clone()), &[Entry::new("ada")], &[("starttls", fault)]).await;
        let directory = Arc::new(Directory { security: Security::StartTls, ..directory(&[&server]) });
        assert_eq!(trusting.find(&directory, "ada").await, Err(Failure::Away), "{fault:?}");
        assert_eq!(server.seen("bind"), [], "{fault:?}");
    }
}

#[actix_web::test]
async fn a_server_that_misbehaves_ends_no_more_than_a_login() {
    let clock = ManualClock::stop();
    for fault in [
        InjectedFault::Disconnect,
        InjectedFault::NoResponse,
        InjectedFault::DeepNesting,
        InjectedFault::Code(51),
        InjectedFault::Bytes(b"HTTP/1.1 400 Bad Request\r\n\r\n"),
        // Messages that are encoded well, and are nothing.
        InjectedFault::Bytes(b"\x30\x00"),
        InjectedFault::Bytes(b"\x30\x03\x02\x01\x01"),
        InjectedFault::Bytes(b"\x30\x05\x02\x01\x02\x65\x00"),
        InjectedFault::Bytes(b"\x30\x06\x04\x01\x01\x65\x01\x00"),
    ] {
        let server = MockLdapServer::with(TlsMode::Plain, &[Entry::new("ada")], &[("search", fault)]).await;
        let (client, directory) = (asking(short()), Arc::new(directory(&[&server])));
        let start = Instant::now();
        let timeout = async {
            if matches!(fault, InjectedFault::NoResponse) {
                time_out(&clock, &server, 1).await;
            }
        };
        let (found, ()) = tokio::join!(client.find(&directory, "ada"), timeout);
        assert_eq!(found, Err(Failure::Away), "{fault:?}");
        assert!(start.elapsed() < Duration::from_secs(1), "{fault:?}");
    }
}

#[actix_web::test]
async fn an_unused_connection_that_was_closed_costs_nothing() {
    let server = MockLdapServer::start(&[Entry::new("ada")]).await;
    let (client, directory) = (asking(directory_settings()), Arc::new(directory(&[&server])));
    assert_eq!(names(&client, &directory, "ada").await, ["ada"]);
    server.close().await;
    server.restart().await;
    assert_eq!(names(&client, &directory, "ada").await, ["ada"]);
    // As if it were closed at the moment of the request.
    server.inject("search", InjectedFault::Disconnect);
    assert_eq!(names(&client, &directory, "ada").await, ["ada"]);
}

#[actix_web::test]
async fn the_next_server_answers_while_one_is_away() {
    let clock = ManualClock::stop();
    let (first, second) =
        (MockLdapServer::start(&[Entry::new("ada")]).await, MockLdapServer::start(&[Entry::new("ada")]).await);
    let (client, both) = (asking(short()), Arc::new(directory(&[&first, &second])));
    let answered = || (first.seen("search").len(), second.seen("search").len());
    assert_eq!(names(&client, &both, "ada").await, ["ada"]);
    assert_eq!(answered(), (1, 0));
    // It hangs: one login notices it, the others do not wait.
    first.inject("search", InjectedFault::NoResponse);
    let (found, ()) = tokio::join!(names(&client, &both, "ada"), time_out(&clock, &first, 2));
    assert_eq!(found, ["ada"]);
    assert_eq!(answered(), (2, 1));
    for _ in 0..5 {
        assert_eq!(names(&client, &both, "ada").await, ["ada"]);
    }
    assert_eq!(answered(), (2, 6));
    clock.advance(short().pause).await;
    assert_eq!(names(&client, &both, "ada").await, ["ada"]);
    assert_eq!(answered(), (3, 6));
    // Nobody is left: that is said at once, and the first who comes back is used.
    first.close().await;
    second.close().await;
    assert_eq!(client.find(&both, "ada").await, Err(Failure::Away));
    let start = Instant::now();
    assert_eq!(client.find(&both, "ada").await, Err(Failure::Away));
    assert_eq!(start.elapsed(), Duration::ZERO);
    second.restart().await;
    clock.advance(short().pause).await;
    assert_eq!(names(&client, &both, "ada").await, ["ada"]);
}

/// The servers are on loopback: those that may not be used see no connection.
#[actix_web::test]
async fn realms_use_only_servers_that_the_configuration_allows() {
    let server = MockLdapServer::start(&[Entry::new("ada")]).await;
    let all = |security| Arc::new(Directory { security, ..directory(&[&server]) });
    let other_port = format!("127.0.0.1:{}", server.port ^ 1).parse::<AllowedHost>().expect("a host");
    for (allowed_hosts, public_hosts) in [(vec![], true), (vec![], false), (vec![other_port], true)] {
        let settings = DirectorySettings { allowed_hosts, public_hosts, ..DirectorySettings::default() };
        for security in [Security::Plain, Security::Tls] {
            let refused = asking(settings.clone()).find(&all(security), "ada").await;
            let why = refused.expect_err("refused").to_string();
            assert!(why.contains("`directories.allowed_hosts`"), "{settings:?}: {why}");
        }
    }
    assert_eq!(server.seen("connect"), []);
    // Passwords go to strangers only with encryption.
    let public = Server { host: "ldap.example.com".into(), port: 389 };
    let settings = DirectorySettings::default();
    assert_eq!(settings.reach(&public, Security::Plain), None);
    assert_eq!(settings.reach(&public, Security::StartTls), Some(EgressPolicy::Public));
}

#[actix_web::test]
async fn settings_that_the_server_refuses_are_no_outage() {
    let server = MockLdapServer::start(&[Entry::new("ada")]).await;
    let client = asking(short());
    let login = Some(Login { dn: SERVICE.0.into(), password: Zeroizing::new("wrong".into()) });
    let wrong = Arc::new(Directory { login, ..directory(&[&server]) });
    assert!(matches!(client.find(&wrong, "ada").await, Err(Failure::Misconfigured(_))));
    // No such base; a referral, which is not followed.
    let right = Arc::new(directory(&[&server]));
    for code in [32, 10] {
        server.inject("search", InjectedFault::Code(code));
        assert!(matches!(client.find(&right, "ada").await, Err(Failure::Misconfigured(_))), "{code}");
    }
    assert_eq!(names(&client, &right, "ada").await, ["ada"]);
}

#[actix_web::test]
async fn server_errors_fail_over_to_the_next_server() {
    for (operation, code) in [("bind", 53), ("bind", 80), ("search", 1), ("search", 3), ("search", 11), ("search", 53)]
    {
        let (first, second) = (MockLdapServer::start(&[]).await, MockLdapServer::start(&[Entry::new("ada")]).await);
        first.inject(operation, InjectedFault::Code(code));
        assert_eq!(names(&asking(short()), &Arc::new(directory(&[&first, &second])), "ada").await, ["ada"], "{code}");
        first.inject(operation, InjectedFault::Code(code));
        assert_eq!(asking(short()).find(&Arc::new(directory(&[&first])), "ada").await, Err(Failure::Away));
    }
}

#[actix_web::test]
async fn bases_may_overlap_or_be_missing() {
    let (server, client) = (MockLdapServer::start(&[Entry::new("ada")]).await, asking(short()));
    let both =
        Arc::new(Directory { bases: vec!["dc=example,dc=com".into(), "dc=com".into()], ..directory(&[&server]) });
    assert_eq!(names(&client, &both, "ada").await, ["ada"]);
    for code in [10, 32] {
        server.inject("search", InjectedFault::Code(code));
        assert_eq!(client.find(&both, "ada").await.unwrap()[0].values("userid"), ["ada"]);
    }
}

#[actix_web::test]
async fn a_search_says_whether_it_is_complete() {
    let server = MockLdapServer::start(&[Entry::new("ada").with("memberOf;range=0-1499", "cn=staff")]).await;
    let client = asking(directory_settings());
    let directory = Arc::new(Directory { bases: vec![PEOPLE.into(), PEOPLE.into()], ..directory(&[&server]) });
    let queries = directory.queries("(uid=ada)(uid=bob)", &directory.attributes).expect("queries");

    let gaps =
        [(4, Gap::SizeLimit(PEOPLE.into())), (10, Gap::Referral(PEOPLE.into())), (32, Gap::MissingBase(PEOPLE.into()))];
    for (code, gap) in gaps {
        server.inject("search", InjectedFault::Code(code));
        let results = client.search(&directory, queries.clone()).await.expect("results");

        assert_eq!(results[0], Results { entries: Vec::new(), gap: Some(gap) });
        assert_eq!(results[1].gap, None);
        assert!(results[1].entries[0].is_truncated("MEMBEROF"));
        assert!(!results[1].entries[0].is_truncated("uid"));
    }
}
