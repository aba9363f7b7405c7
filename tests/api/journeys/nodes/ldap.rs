//! The directory servers are the tests' own, on loopback.

use crate::support::{
    Response, TestServer,
    journeys::{self, named, token, types},
};
use quorate_app::testing::lookup_session;
use quorate_authn::directory::account_check;
use quorate_crypto::encrypted_attribute::EncryptedAttribute;
use quorate_outbound::ldap::mock_ldap::{
    Entry, InjectedFault, MockLdapServer, PASSWORD, PEOPLE, SERVICE, TlsMode, element,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::{sleep, timeout};

const ALIASES: &str = "iplanet-am-user-alias-list";

/// Returns a message as a node, which ends the journey after the answer.
const ENDS: &[(&str, &str)] = &[("true", "FAILURE"), ("false", "FAILURE")];

fn says(text: &str) -> Value {
    json!({"message": {"en": text}})
}

/// Stores the tree `Directory`, which says each outcome but `TRUE` and `FALSE`.
async fn tree(server: &TestServer, servers: &[&MockLdapServer], more: Value) {
    let id = "LdapDecisionNode/Directory-decide";
    let key = DocumentKey::new(&RealmPath::root(), Kind::Node, id);
    let password = EncryptedAttribute { key: &key, attribute: "adminPassword" }
        .encrypt(server.app.keys(), SERVICE.1)
        .expect("seals");
    let servers: Vec<String> = servers.iter().map(|ldap_server| format!("127.0.0.1:{}", ldap_server.port)).collect();
    let mut node = json!({"primaryServers": servers, "accountSearchBaseDn": [PEOPLE], "adminDn": SERVICE.0,
        "adminPassword-encrypted": password, "userProfileAttribute": "uid", "searchFilterAttributes": ["uid", "mail"]});
    node.as_object_mut().expect("an object").extend(more.as_object().cloned().expect("an object"));
    let outcomes = [
        ("TRUE", "SUCCESS"),
        ("FALSE", "FAILURE"),
        ("LOCKED", "locked"),
        ("CANCELLED", "cancelled"),
        ("EXPIRED", "expired"),
    ];
    server
        .tree(
            "Directory",
            &[
                ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
                ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
                ("decide", "LdapDecisionNode", node, &outcomes),
                ("locked", "MessageNode", says("LOCKED"), ENDS),
                ("cancelled", "MessageNode", says("CANCELLED"), ENDS),
                ("expired", "MessageNode", says("EXPIRED"), ENDS),
            ],
        )
        .await;
}

async fn sign_in(server: &TestServer, name: &str, password: &str) -> Response {
    server.login_with_headers(&named("Directory"), name, password).await
}

/// Stores a user without a password.
async fn user(server: &TestServer, name: &str, more: Value) {
    let mut more = more;
    more["userpassword"] = Value::Null;
    server.store_user(name, more).await;
}

/// Returns the id of the user who has signed in.
fn who(server: &TestServer, reply: &Response) -> String {
    let session = lookup_session(&server.app, &token(reply)).expect("a session");
    session.session.data.subject.id.to_string()
}

/// Returns the text that a step shows.
fn text(reply: &Response) -> &str {
    reply.json["callbacks"][0]["output"][0]["value"].as_str().unwrap_or(&reply.text)
}

#[apply(async_test!)]
async fn people_of_a_directory_sign_in_as_users_of_the_realm() {
    let (server, ldap_server) =
        (TestServer::for_journeys().await, MockLdapServer::start(&[Entry::new("ada"), Entry::new("eve")]).await);
    tree(&server, &[&ldap_server], json!({})).await;
    user(&server, "ada", json!({})).await;
    for name in ["ada", "ADA", "ada@example.com"] {
        let reply = sign_in(&server, name, PASSWORD).await;
        assert_eq!(who(&server, &reply), "ada", "{name}");
    }
    for (name, password) in [("ada", "wrong"), ("nobody", PASSWORD), ("*", PASSWORD), ("ada", journeys::PASSWORD)] {
        assert_eq!(sign_in(&server, name, password).await.error(), (401, "Login failure"), "{name}");
    }
    // She has no profile, and the realm creates none.
    let reply = sign_in(&server, "eve", PASSWORD).await;
    assert_eq!((reply.error().0, &reply.json["detail"]["errorCode"]), (401, &json!("100")), "{}", reply.text);
    // Users of the realm who are locked stay so, and are not locked out of the directory as well.
    user(&server, "ada", json!({"inetUserStatus": ["Inactive"]})).await;
    let logins = ldap_server.seen("bind uid=ada").len();
    assert_eq!(text(&sign_in(&server, "ada", PASSWORD).await), "LOCKED");
    assert_eq!(ldap_server.seen("bind uid=ada").len(), logins);
}

#[apply(async_test!)]
async fn each_outcome_is_reached() {
    let people = [
        Entry::new("locked").with_bind_result(49, "", element(0x81, &[1])),
        Entry::new("off").with("inetUserStatus", "Inactive"),
        Entry::new("expired").with_bind_result(49, "", element(0x81, &[0])),
        Entry::new("windows").with_bind_result(49, "80090308: LdapErr: DSID-0, comment: X, data 532, v1\0", Vec::new()),
        Entry::new("new").with_bind_result(0, "", element(0x81, &[2])),
    ];
    let (server, ldap_server) = (TestServer::for_journeys().await, MockLdapServer::start(&people).await);
    tree(&server, &[&ldap_server], json!({})).await;
    for (name, outcome) in [("locked", "LOCKED"), ("off", "LOCKED"), ("expired", "EXPIRED"), ("windows", "EXPIRED")] {
        user(&server, name, json!({})).await;
        assert_eq!(text(&sign_in(&server, name, PASSWORD).await), outcome, "{name}");
        assert_eq!(sign_in(&server, name, "wrong").await.error(), (401, "Login failure"), "{name}");
    }
    user(&server, "new", json!({})).await;
    let step = sign_in(&server, "new", PASSWORD).await;
    assert_eq!(text(&step), "YOU MUST CHANGE YOUR PASSWORD.");
    let cancelled = server.submit(&step, &["".into(), "".into(), "".into(), 1.into()]).await;
    assert_eq!(text(&cancelled), "CANCELLED");
}

#[apply(async_test!)]
async fn a_password_that_must_be_changed_is_changed_here() {
    let new = "another long password";
    let people = [
        Entry::new("ada").with_bind_result(0, "", element(0x81, &[2])),
        Entry::new("bob").with_bind_result(0, "", element(0xa0, &element(0x80, &[0x02, 0xa3, 0x00]))),
    ];
    let (server, ldap_server) = (TestServer::for_journeys().await, MockLdapServer::start(&people).await);
    tree(&server, &[&ldap_server], json!({"mixedCaseForPasswordChangeMessages": true})).await;
    for name in ["ada", "bob"] {
        user(&server, name, json!({})).await;
    }
    let mut step = sign_in(&server, "ada", PASSWORD).await;
    let password = "PasswordCallback";
    assert_eq!(types(&step), ["TextOutputCallback", password, password, password, "ConfirmationCallback"]);
    for ([old, new, repeated], problem) in [
        [PASSWORD, new, "other"],
        [PASSWORD, PASSWORD, PASSWORD],
        [PASSWORD, "short", "short"],
        ["wrong", new, new],
        // The directory wants more characters than the node.
        [PASSWORD, "eleven char", "eleven char"],
    ]
    .into_iter()
    .zip(["do not match", "must differ", "at least 8", "old password is wrong", "too short"])
    {
        step = server.submit(&step, &[old.into(), new.into(), repeated.into(), 0.into()]).await;
        assert!(text(&step).contains(problem), "{problem}: {}", step.text);
    }
    token(&server.submit(&step, &[PASSWORD.into(), new.into(), new.into(), 0.into()]).await);
    assert_eq!(sign_in(&server, "ada", PASSWORD).await.status, 401);
    token(&sign_in(&server, "ada", new).await);
    // Whoever is only advised to change it signs in without that.
    let step = sign_in(&server, "bob", PASSWORD).await;
    assert_eq!(text(&step), "Your password expires in 2 day(s).");
    token(&server.submit(&step, &["".into(), "".into(), "".into(), 1.into()]).await);
}

/// Whoever gets a name in the directory does not become the user who has it here.
#[apply(async_test!)]
async fn a_name_in_the_directory_takes_over_nobody() {
    let names = ["amAdmin", "demo", "tied", "whole", "elsewhere", "boss", "clerk"];
    let (server, ldap_server) = (TestServer::for_journeys().await, MockLdapServer::start(&names.map(Entry::new)).await);
    tree(&server, &[&ldap_server], json!({})).await;
    let tied = |dn: &str| json!({ALIASES: ["google-1234", dn]});
    server.store_user("tied", tied(&format!("UID=tied, {PEOPLE}"))).await;
    server.store_user("whole", tied(PEOPLE)).await;
    user(&server, "elsewhere", tied("ou=people,dc=example,dc=org")).await;
    for name in ["boss", "clerk"] {
        user(&server, name, json!({})).await;
    }
    server.create_group("/realms/root", "bosses", &["boss"], &["RealmAdmin"]).await;
    let logins = |name: &str| ldap_server.seen(&format!("bind uid={name},")).len();
    for (name, may) in [
        ("amAdmin", false),
        ("demo", false),
        ("tied", true),
        ("whole", true),
        ("elsewhere", false),
        ("boss", false),
        ("clerk", true),
    ] {
        let reply = sign_in(&server, name, PASSWORD).await;
        assert_eq!(reply.status, if may { 200 } else { 401 }, "{name}: {}", reply.text);
        assert_eq!(logins(name), usize::from(may), "{name}");
    }
    // Not even an alias opens the administrator's account.
    let administrator = DocumentKey::new(&RealmPath::root(), Kind::User, "amadmin");
    let mut body = server.app.views().entry(&administrator).expect("a user").json().clone();
    body[ALIASES] = json!([PEOPLE]);
    server.put(Kind::User, "amadmin", &body).await;
    assert_eq!(sign_in(&server, "amAdmin", PASSWORD).await.error(), (401, "Login failure"));
}

#[apply(async_test!)]
async fn a_first_login_creates_a_profile_if_the_realm_wants_that() {
    let rich =
        || Entry::new("ada").with("memberOf", "cn=admins").with("inetUserStatus", "Active").with("title", "Countess");
    let people = [rich(), Entry::new("bob"), Entry::new("gate")];
    let (server, ldap_server) = (TestServer::for_journeys().await, MockLdapServer::start(&people).await);
    tree(&server, &[&ldap_server], json!({})).await;
    server.put(Kind::IdentityGateway, "gate", &json!({})).await;
    server.authentication_settings(json!({"userprofile": {"dynamicProfileCreation": "ignore"}})).await;
    assert_eq!(sign_in(&server, "ada", PASSWORD).await.status, 401, "sessions need a profile");
    server.authentication_settings(json!({"userprofile": {"dynamicProfileCreation": "true"}})).await;
    assert_eq!(sign_in(&server, "ada", "wrong").await.status, 401);
    assert!(server.app.document(&RealmPath::root(), Kind::User, "ada").is_none());
    token(&sign_in(&server, "ada", PASSWORD).await);
    let profile = server.profile("ada");
    for (name, value) in [
        ("username", json!("ada")),
        ("mail", json!(["ada@example.com"])),
        ("givenName", json!(["Ada"])),
        ("inetUserStatus", json!(["Active"])),
        (ALIASES, json!([PEOPLE])),
        ("title", Value::Null),
        ("memberOf", Value::Null),
        ("userpassword", Value::Null),
    ] {
        assert_eq!(profile[name], value, "{name}");
    }
    token(&sign_in(&server, "ada", PASSWORD).await);
    // The settings may name other attributes, and none that give rights.
    let mapped =
        json!(["title|givenName", "memberOf", "uid|mail", "iplanet-am-user-alias-list|mail", "isMemberOf|mail"]);
    tree(&server, &[&ldap_server], json!({"userCreationAttrs": mapped})).await;
    token(&sign_in(&server, "bob", PASSWORD).await);
    let profile = server.profile("bob");
    assert_eq!(
        (&profile["title"], &profile["uid"], &profile[ALIASES]),
        (&json!(["Ada"]), &json!(["bob"]), &json!([PEOPLE]))
    );
    assert_eq!(
        (&profile["memberOf"], &profile["isMemberOf"], &profile["mail"]),
        (&Value::Null, &Value::Null, &Value::Null)
    );
    // An agent has this name.
    assert_eq!(sign_in(&server, "gate", PASSWORD).await.error(), (401, "Login failure"));
}

#[apply(async_test!)]
async fn a_directory_that_is_away_decides_nothing() {
    let (server, ldap_server) = (TestServer::for_journeys().await, MockLdapServer::start(&[Entry::new("ada")]).await);
    tree(&server, &[&ldap_server], json!({})).await;
    user(&server, "ada", json!({})).await;
    ldap_server.close().await;
    for _ in 0..7 {
        let reply = sign_in(&server, "ada", PASSWORD).await;
        assert_eq!((reply.status, reply.header("Retry-After")), (503, Some("5")), "{}", reply.text);
    }
    server.login().await;
    // Settings that must be changed look like any failure, and the log tells the reason.
    tree(&server, &[], json!({})).await;
    assert_eq!(sign_in(&server, "ada", PASSWORD).await.error(), (401, "Login failure"));
    tree(&server, &[&ldap_server], json!({"mtlsEnabled": true})).await;
    assert_eq!(sign_in(&server, "ada", PASSWORD).await.error(), (401, "Login failure"));
}

/// Stores the module `Directory`, and a chain that begins with it.
async fn chain(server: &TestServer, ldap_server: &MockLdapServer, criteria: [&str; 2]) {
    let key = DocumentKey::new(&RealmPath::root(), Kind::AuthenticationModule, "ldap/Directory");
    let place = EncryptedAttribute { key: &key, attribute: "userBindPassword" };
    let password = place.encrypt(server.app.keys(), SERVICE.1).expect("seals");
    let address = format!("am.example.com|127.0.0.1:{}", ldap_server.port);
    let module = json!({"primaryLdapServer": [address], "authenticationLevel": 3,
        "userSearchStartDN": [PEOPLE], "userBindDN": SERVICE.0, "userBindPassword-encrypted": password,
        "userProfileRetrievalAttribute": "uid", "searchScope": "SUBTREE", "openam-auth-ldap-connection-mode": "LDAP"});
    server.put(Kind::AuthenticationModule, "ldap/Directory", &module).await;
    let links =
        json!([{"module": "Directory", "criteria": criteria[0]}, {"module": "DataStore", "criteria": criteria[1]}]);
    server.put(Kind::Chain, "both", &json!({ "authChainConfiguration": links })).await;
}

#[apply(async_test!)]
async fn chains_ask_directories_too() {
    let (server, ldap_server) = (TestServer::for_journeys().await, MockLdapServer::start(&[Entry::new("ada")]).await);
    user(&server, "ada", json!({})).await;
    chain(&server, &ldap_server, ["SUFFICIENT", "SUFFICIENT"]).await;
    let step = server.start_journey("both").await;
    assert_eq!(step.json["stage"], "LDAP1", "{}", step.text);
    token(&server.submit(&step, &["ada".into(), PASSWORD.into()]).await);
    let step = server.submit(&server.start_journey("both").await, &["demo".into(), journeys::PASSWORD.into()]).await;
    assert_eq!(step.json["stage"], "DataStore2", "{}", step.text);
    token(&server.submit(&step, &["demo".into(), journeys::PASSWORD.into()]).await);
    // While the directory is away, users of the realm sign in, and nobody else hears that a password is wrong.
    ldap_server.close().await;
    let step = server.submit(&server.start_journey("both").await, &["ada".into(), PASSWORD.into()]).await;
    assert_eq!(step.json["stage"], "DataStore2", "{}", step.text);
    token(&server.submit(&step, &["demo".into(), journeys::PASSWORD.into()]).await);
    let step = server.submit(&server.start_journey("both").await, &["ada".into(), PASSWORD.into()]).await;
    assert_eq!(server.submit(&step, &["ada".into(), PASSWORD.into()]).await.status, 503);
    chain(&server, &ldap_server, ["REQUIRED", "SUFFICIENT"]).await;
    assert_eq!(server.submit(&server.start_journey("both").await, &["ada".into(), PASSWORD.into()]).await.status, 503);
}

/// A module that cannot decide does not make the chain forget who has signed in.
#[apply(async_test!)]
async fn the_name_for_a_module_that_is_away_is_nobodys() {
    let (server, ldap_server) = (
        TestServer::for_journeys().await,
        MockLdapServer::with(TlsMode::Plain, &[], &[("search", InjectedFault::Disconnect)]).await,
    );
    chain(&server, &ldap_server, ["OPTIONAL", "REQUIRED"]).await;
    let links =
        json!([{"module": "DataStore", "criteria": "REQUIRED"}, {"module": "Directory", "criteria": "OPTIONAL"}]);
    server.put(Kind::Chain, "both", &json!({ "authChainConfiguration": links })).await;
    let step = server.submit(&server.start_journey("both").await, &["demo".into(), journeys::PASSWORD.into()]).await;
    let reply = server.submit(&step, &["amAdmin".into(), "anything".into()]).await;
    assert_eq!(who(&server, &reply), "demo");
}

#[apply(async_test!)]
async fn a_directory_can_be_the_data_store_of_a_realm() {
    let (server, ldap_server) = (TestServer::for_journeys().await, MockLdapServer::start(&[Entry::new("ada")]).await);
    user(&server, "ada", json!({})).await;
    chain(&server, &ldap_server, ["REQUIRED", "REQUIRED"]).await;
    let statuses = async || {
        let mut statuses = Vec::new();
        for (name, password) in
            [("ada", PASSWORD), ("demo", journeys::PASSWORD), ("amAdmin", quorate_app::testing::PASSWORD)]
        {
            statuses.push(server.login_with_headers(&named("Example"), name, password).await.status);
        }
        statuses
    };
    assert_eq!(statuses().await, [401, 200, 200]);
    server.put(Kind::Service, "managedUsers", &json!({"passwordDirectory": "Misspelled"})).await;
    assert_eq!(statuses().await, [401, 401, 200]);
    server.put(Kind::Service, "managedUsers", &json!({"passwordDirectory": "Directory"})).await;
    assert_eq!(statuses().await, [200, 401, 200]);
    assert_eq!(server.login_with_headers(&named("Example"), "ada", "wrong").await.status, 401);
    ldap_server.close().await;
    assert_eq!(statuses().await, [503, 503, 200]);
}

#[apply(async_test!)]
async fn a_directory_does_not_verify_the_address_of_another_user() {
    let server = TestServer::for_journeys().await;
    let ldap_server = MockLdapServer::start(&[Entry::new("ada")]).await;
    tree(&server, &[&ldap_server], json!({})).await;
    server.authentication_settings(json!({"userprofile": {"dynamicProfileCreation": "true"}})).await;
    server.store_user("owner", json!({"mail": ["ada@example.com"]})).await;

    token(&sign_in(&server, "ada", PASSWORD).await);
    assert_eq!(server.profile("ada")["unverifiedMail"], json!(["ada@example.com"]));

    server.store_user("owner", json!({"mail": ["other@example.com"]})).await;
    token(&sign_in(&server, "ada", PASSWORD).await);
    assert_eq!(server.profile("ada").get("unverifiedMail"), None, "the address is free now");
}

#[apply(async_test!)]
async fn a_login_ties_a_user_to_its_entry_and_lifts_only_the_directorys_block() {
    let id = "1200fcaa-9808-1041-9eb0-df9bd9e347e3";
    let tie = format!("entryUUID={id},dc=example,dc=com");
    let server = TestServer::for_journeys().await;
    let ldap_server = MockLdapServer::start(&[Entry::new("ada").with("entryUUID", id)]).await;
    tree(&server, &[&ldap_server], json!({})).await;

    user(&server, "ada", json!({})).await;
    token(&sign_in(&server, "ada", PASSWORD).await);
    assert_eq!(server.profile("ada")[ALIASES], json!([tie]));

    let directory = "directory:LdapDecisionNode/Directory-decide";
    let blocked = |by: &[&str]| json!({ALIASES: [tie], "inetUserStatus": ["Inactive"], "_blockedBy": by});
    user(&server, "ada", blocked(&[directory, "administrator"])).await;
    assert_eq!(text(&sign_in(&server, "ada", PASSWORD).await), "LOCKED");

    let mut by_directory = blocked(&[directory]);
    by_directory["_deactivatedBy"] = json!(directory);
    user(&server, "ada", by_directory).await;
    assert_eq!(sign_in(&server, "ada", "wrong").await.status, 401);
    assert_eq!(server.profile("ada")["inetUserStatus"], json!(["Inactive"]));

    let asks_for_password = server.submit(&server.start_journey("Directory").await, &["ada".into()]).await;
    token(&server.submit(&asks_for_password, &[PASSWORD.into()]).await);
    assert_eq!(server.profile("ada")["inetUserStatus"], json!(["Active"]));
}

/// Runs the check of accounts until `is_done` holds.
async fn check_until(server: &TestServer, is_done: impl Fn() -> bool) {
    let waiting = async {
        while !is_done() {
            sleep(Duration::from_millis(20)).await;
        }
    };

    tokio::select! {
        () = account_check::run(server.app.clone(), || true) => panic!("the check has ended"),
        waited = timeout(Duration::from_secs(30), waiting) => waited.expect("a round in time"),
    }
}

#[apply(async_test!)]
async fn the_check_follows_a_user_whom_release_0_4_has_deactivated() {
    let id = "1200fcaa-9808-1041-9eb0-df9bd9e347e3";
    let ada = Entry::new("ada").with("entryUUID", id).with("createTimestamp", "20200101000000Z");
    let newcomer = Entry::new("abe").with("entryUUID", "2300fcaa-9808-1041-9eb0-df9bd9e347e3");
    let server = TestServer::for_journeys().await;

    let directory = "directory:LdapDecisionNode/Directory-decide";
    let deactivated = json!({ALIASES: [PEOPLE], "inetUserStatus": ["Inactive"], "_deactivatedBy": directory,
        "createTimestamp": ["20240101000000Z"]});
    user(&server, "abe", deactivated.clone()).await;
    user(&server, "ada", deactivated).await;

    // Her entry is older than her user and still disabled, so it is her former one.
    let disabled = MockLdapServer::start(&[newcomer.clone(), ada.clone().with("nsAccountLock", "true")]).await;
    tree(&server, &[&disabled], json!({"accountCheckSeconds": 1})).await;
    let tied = json!([PEOPLE, format!("entryUUID={id},dc=example,dc=com")]);
    check_until(&server, || server.profile("ada")[ALIASES] == tied).await;
    assert_eq!(server.profile("ada")["inetUserStatus"], json!(["Inactive"]));

    let enabled = MockLdapServer::start(&[newcomer, ada]).await;
    tree(&server, &[&enabled], json!({"accountCheckSeconds": 1})).await;
    check_until(&server, || server.profile("ada")["inetUserStatus"] == json!(["Active"])).await;

    // His entry may be that of a new person.
    assert_eq!(server.profile("abe")["inetUserStatus"], json!(["Inactive"]));
    assert_eq!(server.profile("abe")[ALIASES], json!([PEOPLE]));
}
