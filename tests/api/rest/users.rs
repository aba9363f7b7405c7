pub(crate) mod devices;
pub(crate) mod lockout;
pub(crate) mod services;
pub(crate) mod uma;

use crate::support::TestServer;
use quorate_app::{app::put, state::principal::ADMINISTRATOR_ID, testing::PASSWORD as ADMIN_PASSWORD};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use serde_json::{Value, json};

const USERS: &str = "/realms/root/realms/alpha/users";

async fn setup() -> TestServer {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    server
}

fn alpha() -> RealmPath {
    "/alpha".into()
}

async fn create(server: &TestServer, body: Value) -> (u16, String) {
    let reply = server.admin_send("POST", &format!("{USERS}?_action=create"), body).await;
    (reply.status, reply.json["message"].as_str().unwrap_or_default().to_owned())
}

fn demo() -> Value {
    json!({"username": "Demo", "userpassword": "correct horse", "mail": "demo@example.com", "givenName": ["Demo"]})
}

#[apply(async_test!)]
async fn a_hash_never_becomes_a_password() {
    let server = setup().await;
    assert_eq!(create(&server, json!({"username": "demo", "userpassword": "{my}pa$$word$1"})).await.0, 201);
    let hash = "{SSHA}SaVzp8nwItq8/MxjO6gTx5D0/UIAAQID";
    let agents = "/realms/root/realms/alpha/realm-config/agents";
    let change = json!({"currentpassword": "{my}pa$$word$1", "userpassword": hash});
    // Administrators can set a complete one for a user.
    let truncated = "{SSHA}SaVzp8nwItq8";
    for (method, path, body) in [
        ("POST", format!("{USERS}?_action=create"), json!({"username": "new", "userpassword": truncated})),
        ("PUT", format!("{USERS}/new"), json!({"userPassword": [truncated]})),
        ("PUT", format!("{USERS}/demo"), json!({"userpassword": truncated})),
        (
            "PATCH",
            format!("{USERS}/demo"),
            json!([{"operation": "replace", "field": "userPassword", "value": truncated}]),
        ),
        ("POST", format!("{USERS}/demo?_action=changePassword"), change),
        ("PUT", format!("{agents}/OAuth2Client/app"), json!({"coreOAuth2ClientConfig": {"userpassword": hash}})),
        ("PUT", format!("{agents}/IdentityGateway/gw"), json!({"userpassword": hash})),
    ] {
        let reply = server.admin_send(method, &path, body).await;
        assert_eq!(reply.status, 400, "{method} {path}: {}", reply.text);
        assert!(reply.text.contains("scheme {SSHA}") && !reply.text.contains("SaVzp8"), "{}", reply.text);
    }
    assert_eq!(server.admin_get(&format!("{USERS}/new")).await.status, 404);
}

#[apply(async_test!)]
async fn a_user_lives_and_dies() {
    let server = setup().await;
    let created = server.admin_send("POST", &format!("{USERS}?_action=create"), demo()).await;
    assert_eq!(created.status, 201, "{}", created.text);
    assert_eq!(
        created.header("Location"),
        Some("https://am.example.com:8443/am/json/realms/root/realms/alpha/users/Demo")
    );
    let expected = json!({
        "_id": "Demo", "_rev": created.json["_rev"], "realm": "/alpha", "username": "Demo", "uid": ["Demo"],
        "cn": ["Demo"], "sn": ["Demo"], "givenName": ["Demo"], "mail": ["demo@example.com"],
        "inetUserStatus": ["Active"], "universalid": ["id=demo,ou=user,o=alpha,ou=services,ou=am-config"],
        "dn": ["uid=demo,ou=people,o=alpha,ou=services,ou=am-config"],
        "objectClass": ["top", "person", "inetorgperson"],
        "createTimestamp": created.json["createTimestamp"], "modifyTimestamp": created.json["createTimestamp"],
    });
    let stamp = created.json["createTimestamp"][0].as_str().expect("a time");
    assert!(stamp.len() == 15 && stamp.ends_with('Z') && stamp[..14].bytes().all(|b| b.is_ascii_digit()), "{stamp}");
    assert_eq!(created.json, expected);
    assert_eq!(server.admin_get(&format!("{USERS}/demo")).await.json, expected, "names ignore case");

    let change = json!({"MAIL": [], "sn": "Doe", "description": ["a", "b"]});
    let updated = server.admin_send("PUT", &format!("{USERS}/DEMO"), change).await;
    assert_eq!(updated.status, 200, "{}", updated.text);
    assert_eq!((&updated.json["sn"], updated.json.get("mail")), (&json!(["Doe"]), None));
    assert_eq!(updated.json["givenName"], json!(["Demo"]), "what is not named stays");
    let again = server.admin_get(&format!("{USERS}/demo")).await;
    let round = server.admin_send("PUT", &format!("{USERS}/demo"), again.json).await;
    assert_eq!(round.status, 200, "what was read can be written: {}", round.text);

    let deleted = server.admin("DELETE", &format!("{USERS}/demo")).send().await;
    assert_eq!((deleted.status, &deleted.json["username"]), (200, &json!("Demo")));
    assert_eq!(server.admin_get(&format!("{USERS}/demo")).await.error(), (404, "Resource cannot be found."));
    create(&server, demo()).await;
    let old =
        server.admin("DELETE", &format!("{USERS}/demo")).header("Accept-API-Version", "resource=3.0").send().await;
    assert_eq!(old.json["success"], "true");
}

#[apply(async_test!)]
async fn users_are_found() {
    let server = setup().await;
    for (name, mail) in [("alice", "a@x.org"), ("albert", "b@y.org"), ("bob", "al@z.org")] {
        let body = json!({"username": name, "userpassword": "correct horse", "mail": mail});
        assert_eq!(create(&server, body).await.0, 201);
    }
    let server = &server;
    let found = |query: &'static str| async move {
        let response = server.admin_get(&format!("{USERS}?{query}")).await;
        assert_eq!(response.status, 200, "{query}: {}", response.text);
        let users = response.json["result"].as_array().expect("a result");
        let ids: Vec<&str> = users.iter().map(|user| user["_id"].as_str().expect("an id")).collect();
        (ids.join(" "), response.json["remainingPagedResults"].as_i64())
    };
    assert_eq!(found("_queryFilter=true").await, ("albert alice bob".into(), Some(0)));
    assert_eq!(found("_queryId=*").await, ("albert alice bob".into(), Some(0)));
    assert_eq!(found("_queryId=AL*").await, ("albert alice".into(), Some(0)));
    assert_eq!(found("_queryId=").await.0, "albert alice bob");
    assert_eq!(found("_queryFilter=_id+co+%22al%22+or+MAIL+co+%22al%22").await.0, "albert alice bob");
    assert_eq!(found("_queryFilter=mail+sw+'a@'").await.0, "alice");
    assert_eq!(found("_queryFilter=true&_sortKeys=-mail&_pageSize=2").await, ("albert bob".into(), Some(1)));
    assert_eq!(
        found("_queryFilter=userpassword+pr").await,
        (String::new(), Some(0)),
        "filters do not see password hashes"
    );
    let expression = server.admin_get(&format!("{USERS}?_queryExpression=x")).await;
    assert_eq!(expression.status, 501);
}

/// AM's error texts.
#[apply(async_test!)]
async fn every_mistake_is_told_in_the_words_of_the_reference() {
    let server = setup().await;
    let secret = json!("correct horse");
    let attribute = |name: &str, value: Value| {
        let mut body = demo();
        body[name] = value;
        body
    };
    assert_eq!(create(&server, json!({"userpassword": secret})).await, (400, "Identity name not provided".into()));
    assert_eq!(create(&server, json!({"username": "", "userpassword": secret})).await.0, 400);
    assert_eq!(create(&server, json!({"username": "x"})).await, (400, "userpassword is required".into()));
    let short = create(&server, json!({"username": "x", "userpassword": "1234567"})).await;
    assert_eq!(short, (400, "Minimum password length is 8.".into()));
    for (name, value) in [
        ("isAdmin", json!(true)),
        ("roles", json!(["ui-global-admin"])),
        ("universalid", json!(["id=amAdmin,ou=user,ou=am-config"])),
        ("realm", json!("/")),
        ("_verifier", json!("x")),
        ("objectClass", json!(["top"])),
    ] {
        let (code, text) = create(&server, attribute(name, value)).await;
        assert_eq!((code, text.as_str()), (400, "Invalid attribute specified."), "{name}");
    }
    for (name, value) in [
        ("inetUserStatus", json!("Gone")),
        ("mail", json!({"a": 1})),
        ("mail", json!([["x"]])),
        ("userpassword", json!("")),
        ("userpassword", json!("x".repeat(1025))),
        ("userpassword", json!(["correct horse", "second"])),
        ("username", json!("x\n")),
    ] {
        let (code, text) = create(&server, attribute(name, value)).await;
        assert_eq!((code, text), (400, format!("Data validation failed for the attribute, {name}")));
    }
    let (code, text) = create(&server, attribute("mail", json!("x".repeat(5000)))).await;
    assert_eq!(
        (code, text.as_str()),
        (400, "Data validation failed for the attribute, mail: at most 4096 bytes in a value")
    );
    let twice = create(&server, json!({"username": "x", "userpassword": secret, "sn": "a", "SN": "b"})).await;
    assert_eq!(twice.0, 400);
    assert_eq!(server.admin_get(&format!("{USERS}?_queryFilter=true")).await.json["resultCount"], 0);

    assert_eq!(create(&server, demo()).await.0, 201);
    assert_eq!(create(&server, demo()).await, (409, "Resource already exists".into()));
    let empty = server.admin_send("PUT", &format!("{USERS}/demo"), json!({})).await;
    assert_eq!(empty.error(), (400, "Illegal arguments: One or more required arguments is null or empty"));
    let other = server.admin_send("PUT", &format!("{USERS}/demo"), json!({"username": "other"})).await;
    assert_eq!(other.error(), (400, "id in path does not match id in request body"));
    let other =
        server.admin_send("PUT", &format!("{USERS}/new"), json!({"username": "other", "userpassword": secret})).await;
    assert_eq!(other.error(), (400, "id in path does not match id in request body"));
    let absent =
        server.admin("PUT", &format!("{USERS}/x")).header("If-Match", "*").json(json!({"sn": "y"})).send().await;
    assert_eq!(absent.error(), (404, "Could not find the resource [ x ] to update"));
    let action = server.admin_send("POST", &format!("{USERS}/demo?_action=x"), json!({})).await;
    assert_eq!(action.error(), (501, "x not supported for resource instances"));
    let action = server.admin_send("POST", &format!("{USERS}?_action=x"), json!({})).await;
    assert_eq!(action.error(), (501, "Operation is not supported."));
}

/// G5: neither the password nor its hash is returned, and the password is not written to the log.
#[apply(async_test!)]
async fn a_password_is_never_shown() {
    let server = setup().await;
    create(&server, demo()).await;
    let stored = server.app.document(&alpha(), Kind::User, "demo").expect("stored");
    let verifier = stored.json()["userpassword"].as_str().expect("a verifier").to_owned();
    assert!(verifier.starts_with("$argon2id$"));
    assert!(!String::from_utf8_lossy(&stored.document.body).contains("correct horse"));
    let put = server.admin_send("PUT", &format!("{USERS}/demo"), json!({"userpassword": "another horse"})).await;
    for text in [
        put.text,
        server.admin_get(&format!("{USERS}/demo")).await.text,
        server.admin_get(&format!("{USERS}/demo?_fields=userpassword,cn")).await.text,
        server.admin_get(&format!("{USERS}?_queryFilter=true&_sortKeys=userpassword")).await.text,
        server.admin("DELETE", &format!("{USERS}/demo")).send().await.text,
        server.admin_get("/realms/root/users/amadmin").await.text,
    ] {
        assert!(text.contains("_id"), "{text}");
        assert!(!text.contains("argon2") && !text.contains("horse") && !text.contains("password"), "{text}");
    }
}

/// A change of password or status ends all sessions for good.
#[apply(async_test!)]
async fn sessions_die_with_the_password_and_with_the_status() {
    let server = setup().await;
    create(&server, demo()).await;
    let own = |session: String| {
        let request = server.rest("GET", "/realms/root/realms/alpha/users/demo").session(&session);
        async { request.send().await.status }
    };
    let session = server.session(&alpha(), Kind::User, "demo").await;
    assert_eq!(server.admin_send("PUT", &format!("{USERS}/demo"), json!({"sn": "Doe"})).await.status, 200);
    assert_eq!(own(session.clone()).await, 200, "another name is no reason");
    server.admin_send("PUT", &format!("{USERS}/demo"), json!({"userpassword": "another horse"})).await;
    assert_eq!(own(session).await, 401);

    let session = server.session(&alpha(), Kind::User, "demo").await;
    let off = server.admin_send("PUT", &format!("{USERS}/demo"), json!({"inetuserstatus": "inactive"})).await;
    assert_eq!(off.json["inetUserStatus"], json!(["Inactive"]));
    assert_eq!(own(session.clone()).await, 401);
    server.admin_send("PUT", &format!("{USERS}/demo"), json!({"inetUserStatus": ["Active"]})).await;
    assert_eq!(own(session).await, 401, "it does not come back");

    let session = server.session(&alpha(), Kind::User, "demo").await;
    server.admin("DELETE", &format!("{USERS}/demo")).send().await;
    create(&server, demo()).await;
    assert_eq!(own(session).await, 401, "nor with a namesake");
}

#[apply(async_test!)]
async fn users_see_themselves_and_nobody_else() {
    let server = setup().await;
    create(&server, demo()).await;
    create(&server, json!({"username": "other", "userpassword": "correct horse"})).await;
    let session = server.session(&alpha(), Kind::User, "demo").await;
    let ask = |method: &str, path: &str| server.rest(method, path).session(&session);
    assert_eq!(ask("GET", &format!("{USERS}/DEMO")).send().await.status, 200);
    let denied = "The user has insufficient privileges";
    assert_eq!(ask("GET", &format!("{USERS}/other")).send().await.error(), (403, denied));
    assert_eq!(ask("GET", &format!("{USERS}/nosuch")).send().await.error(), (403, denied));
    assert_eq!(ask("GET", &format!("{USERS}?_queryFilter=true")).send().await.error(), (403, denied));
    assert_eq!(ask("GET", "/realms/root/users/demo").send().await.error(), (403, denied), "a namesake elsewhere");
    let id = ask("POST", &format!("{USERS}?_action=idFromSession")).send().await;
    assert_eq!((&id.json["id"], &id.json["realm"]), (&json!("Demo"), &json!("/alpha")));
    assert_eq!(server.rest("POST", &format!("{USERS}?_action=idFromSession")).send().await.status, 401);
}

#[apply(async_test!)]
async fn a_user_changes_the_own_password() {
    let server = setup().await;
    create(&server, demo()).await;
    let session = server.session(&alpha(), Kind::User, "demo").await;
    let change = |body: Value| {
        let request =
            server.rest("POST", "/realms/root/realms/alpha/users/demo?_action=changePassword").session(&session);
        async move { request.json(&body).send().await }
    };
    let missing = |name: &str| format!("'{name}' attribute not set in JSON content.");
    let reply = change(json!({"currentpassword": "correct horse"})).await;
    assert_eq!(reply.error(), (400, missing("userpassword").as_str()));
    let reply = change(json!({"userpassword": "another horse"})).await;
    assert_eq!(reply.error(), (400, missing("currentpassword").as_str()));
    let reply = change(json!({"currentpassword": "wrong", "userpassword": "another horse"})).await;
    assert_eq!(reply.error(), (400, "Old password is incorrect."));
    let reply = change(json!({"currentpassword": "correct horse", "userpassword": "short"})).await;
    assert_eq!(reply.error(), (400, "Minimum password length is 8."));
    let reply = change(json!({"currentpassword": "correct horse", "userpassword": "another horse"})).await;
    assert_eq!((reply.status, reply.text.as_str()), (200, "{}"));
    let reply = change(json!({"currentpassword": "another horse", "userpassword": "third horse"})).await;
    assert_eq!(reply.error(), (401, "Access Denied"), "the session went with the password");
    let stored = server.app.document(&alpha(), Kind::User, "demo").expect("stored");
    let verifier = stored.json()["userpassword"].as_str();
    assert_eq!(server.app.passwords().verify(verifier, "another horse").await, Ok(true));
}

/// The built-in administrator cannot be deleted or disabled.
#[apply(async_test!)]
async fn the_administrator_is_neither_deleted_nor_disabled() {
    let server = TestServer::new().await;
    let path = "/realms/root/users/amAdmin";
    let read = server.admin_get(path).await;
    assert_eq!(read.json["roles"], json!(["ui-global-admin", "ui-realm-admin"]), "one's own profile");
    assert_eq!(server.admin("DELETE", path).send().await.error(), (403, "Forbidden"));
    assert_eq!(server.admin_send("PUT", path, json!({"inetUserStatus": "Inactive"})).await.error(), (403, "Forbidden"));
    assert_eq!(server.admin_send("PUT", path, json!({"mail": "root@example.com"})).await.status, 200);
}

/// By an action that needs the old password, by a PATCH, or by a PUT.
#[apply(async_test!)]
async fn the_administrator_changes_the_own_password() {
    let mut server = TestServer::new().await;
    let path = "/realms/root/users/amAdmin";
    let body = json!({"currentpassword": "wrong", "userpassword": "another horse"});
    let change = server.admin_send("POST", &format!("{path}?_action=changePassword"), body).await;
    assert_eq!(change.error(), (400, "Old password is incorrect."));
    let body = json!({"currentpassword": ADMIN_PASSWORD, "userpassword": "another horse"});
    let change = server.admin_send("POST", &format!("{path}?_action=changePassword"), body).await;
    assert_eq!(change.status, 200, "{}", change.text);
    assert_eq!(server.admin_get(path).await.status, 401, "the session went with the password");

    server.admin = server.session(&RealmPath::root(), Kind::User, ADMINISTRATOR_ID).await;
    let patch = json!([{"operation": "replace", "field": "userPassword", "value": "third horse"}]);
    let patched = server.admin("PATCH", path).json(&patch).send().await;
    assert_eq!(patched.status, 200, "{}", patched.text);
    let stored = server.app.document(&RealmPath::root(), Kind::User, ADMINISTRATOR_ID).expect("stored");
    let verifier = stored.json()["userpassword"].as_str();
    assert_eq!(server.app.passwords().verify(verifier, "third horse").await, Ok(true));

    server.admin = server.session(&RealmPath::root(), Kind::User, ADMINISTRATOR_ID).await;
    let short = server.admin_send("PUT", path, json!({"userpassword": "short"})).await;
    assert_eq!(short.error(), (400, "Minimum password length is 8."));
    let put = server.admin_send("PUT", path, json!({"userpassword": "fourth horse"})).await;
    assert_eq!(put.status, 200, "{}", put.text);
    assert_eq!(server.admin_get(path).await.status, 401, "the session went with the password");
    assert_eq!(server.sign_in("/realms/root", "ldapService", "amAdmin", "fourth horse").await.status, 200);
}

/// An accented letter can be one or two characters, depending on the keyboard.
#[apply(async_test!)]
async fn names_are_the_same_however_they_are_typed() {
    let server = setup().await;
    let (one, two) = ("ren\u{e9}", "rene\u{301}");
    create(&server, json!({"username": two, "userpassword": "cle\u{301} secre\u{300}te"})).await;
    for typed in [one, two] {
        let read = server.admin_get(&format!("{USERS}/{}", quorate_base::text::percent::encode(typed))).await;
        assert_eq!(read.status, 200, "{typed:?}");
        let login = server.sign_in("/realms/root/realms/alpha", "ldapService", typed, "cl\u{e9} secr\u{e8}te").await;
        assert_eq!(login.status, 200, "{typed:?}: {}", login.text);
    }
    let body = json!({"username": one, "userpassword": "correct horse"});
    assert_eq!(
        server.admin_send("POST", &format!("{USERS}?_action=create"), body).await.status,
        409,
        "it is the same user"
    );
}

/// Permissions for each attribute, and the attributes that need the current password.
#[apply(async_test!)]
async fn users_write_what_is_theirs() {
    let server = setup().await;
    create(&server, demo()).await;
    let session = server.session(&alpha(), Kind::User, "demo").await;
    let path = format!("{USERS}/demo");
    let put = |password: Option<&str>, body: Value| {
        let mut request = server.rest("PUT", &path).session(&session);
        if let Some(password) = password {
            request = request.header("currentpassword", password);
        }
        async move {
            let reply = request.json(&body).send().await;
            (reply.status, reply.json["message"].as_str().unwrap_or_default().to_owned())
        }
    };
    let not_enough = || (403, "User does not have enough privileges.".to_owned());
    assert_eq!(put(None, json!({"givenName": "Demi", "postalAddress": ["a", "b"]})).await.0, 200);
    for body in [
        json!({"inetUserStatus": "Inactive"}),
        json!({"uid": "root"}),
        json!({"employeeNumber": "1"}),
        json!({"custom-role": "admin"}),
        json!({"givenName": "D", "manager": "me"}),
    ] {
        assert_eq!(put(Some("correct horse"), body.clone()).await, not_enough(), "{body}");
    }
    let mail = || json!({"mail": "new@example.com"});
    let wrong = "Must provide a valid confirmation password to change protected attribute (mail) from \
                 'demo@example.com' to 'new@example.com'";
    assert_eq!(put(None, mail()).await, (400, wrong.into()));
    assert_eq!(put(Some("wrong horse"), mail()).await, (400, wrong.into()));
    assert_eq!(put(Some(""), mail()).await, (400, wrong.into()));
    assert_eq!(put(Some("correct horse"), mail()).await.0, 200);
    assert_eq!(put(None, mail()).await.0, 200, "what does not change is no change");
    let all = server.rest("GET", &path).session(&session).send().await;
    assert_eq!(all.json["roles"], json!(["ui-self-service-user"]));
    assert_eq!(put(None, all.json).await.0, 200, "what was read can be written");
    let own = "Cannot update user password via PUT. Use POST with _action=changePassword or _action=forgotPassword.";
    assert_eq!(put(Some("correct horse"), json!({"userpassword": "another horse"})).await, (400, own.into()));
    let other = server.rest("PUT", &format!("{USERS}/other")).session(&session).json(mail()).send().await;
    assert_eq!(other.error(), (403, "The user has insufficient privileges"), "not even whether there is one");
    assert_eq!(server.admin_get(&path).await.json["inetUserStatus"], json!(["Active"]));

    server.create_group("/realms/root/realms/alpha", "admins", &["demo"], &["RealmAdmin"]).await;
    let roles = server.rest("GET", &path).session(&session).send().await.json["roles"].clone();
    assert_eq!(roles, json!(["ui-realm-admin", "ui-self-service-user"]));
    assert_eq!(put(None, json!({"mail": "third@example.com"})).await.0, 200, "administrators need no confirmation");
}

/// Differences between versions.
#[apply(async_test!)]
async fn versions_differ_as_told() {
    let server = setup().await;
    create(&server, demo()).await;
    let ask = |method: &str, tail: &str, version: &str| {
        server.admin(method, &format!("{USERS}{tail}")).header("Accept-API-Version", version)
    };
    let all = "?_queryFilter=true";
    for version in ["resource=1.0", "resource=2.0"] {
        let names = ask("GET", all, version).send().await;
        assert_eq!(names.json["result"], json!(["Demo"]), "{version}");
    }
    for version in ["resource=3.0", "resource=4.0"] {
        assert_eq!(ask("GET", all, version).send().await.json["result"][0]["cn"], json!(["Demo"]), "{version}");
    }
    let by_mail = "?_queryFilter=mail+co+'demo'";
    assert_eq!(
        ask("GET", by_mail, "resource=3.0").send().await.error(),
        (501, "Query not supported: /mail co \"demo\"")
    );
    assert_eq!(ask("GET", by_mail, "resource=4.0").send().await.json["resultCount"], 1);
    assert_eq!(ask("GET", "?_queryFilter=_id+eq+'demo'", "resource=1.0").send().await.json["resultCount"], 1);
    for (action, version, expected) in [
        ("template", "resource=3.0", 501),
        ("schema", "resource=3.0", 501),
        ("template", "resource=4.0", 200),
        ("schema", "resource=4.1", 200),
        ("idFromSession", "resource=2.0", 200),
    ] {
        let reply = ask("POST", &format!("?_action={action}"), version).json(json!({})).send().await;
        assert_eq!(reply.status, expected, "{action} {version}: {}", reply.text);
    }
}

/// Self-service is disabled, also for unauthenticated callers, with AM's error text.
#[apply(async_test!)]
async fn nobody_serves_himself() {
    let server = setup().await;
    let ask = |action: &str, body: Value| {
        let ask = server.rest("POST", &format!("{USERS}?_action={action}"));
        async move {
            let reply = ask.json(&body).send().await;
            (reply.status, reply.json["message"].as_str().unwrap_or_default().to_owned())
        }
    };
    let disabled = "Legacy Self Service REST Endpoint is not enabled.".to_owned();
    let both = json!({"username": "demo", "email": "demo@example.com"});
    assert_eq!(ask("forgotPassword", json!({})).await, (400, "Username or email not provided in request".into()));
    let only_one = "Both username and email specified - only one allowed in request.";
    assert_eq!(ask("forgotPassword", both).await, (400, only_one.into()));
    assert_eq!(ask("forgotPassword", json!({"username": "demo"})).await, (503, disabled.clone()));
    for action in ["register", "confirm", "anonymousCreate", "forgotPasswordReset"] {
        assert_eq!(ask(action, json!({"username": "demo"})).await, (501, disabled.clone()), "{action}");
    }
    assert_eq!(ask("validateGoto", json!({"goto": "/am"})).await, (401, "Access Denied".into()));
    let goto = |url: &'static str| {
        let server = &server;
        async move { server.admin_send("POST", &format!("{USERS}?_action=validateGoto"), json!({"goto": url})).await.json }
    };
    assert_eq!(goto("https://am.example.com:8443/x").await["successURL"], "https://am.example.com:8443/x");
    assert_eq!(goto("https://evil.example/x").await["successURL"], "/am/console");
    let listed = json!({"validGotoDestinations": ["https://app.example.org:443/*"]});
    server.admin_send("PUT", "/realms/root/realms/alpha/realm-config/services/validation", listed).await;
    assert_eq!(goto("https://app.example.org/x").await["successURL"], "https://app.example.org/x");
    assert_eq!(goto("//evil.example/x").await["successURL"], "/am/console");
}

/// G3: revoked applications stay revoked.
#[apply(async_test!)]
async fn applications_of_a_user_are_listed_and_revoked_for_good() {
    use quorate_crypto::secrets::{HandleKind, Minted, grant_set_hint, new_grant_id};
    use quorate_raft::{
        ClientId, Command, DurationMs, Outcome, OwnerId,
        grant_sets::{Authorization, IssueAccess, IssueCode, NewAccess, NewToken, RedeemCode, Template},
    };
    use std::sync::Arc;
    let server = setup().await;
    create(&server, demo()).await;
    create(&server, json!({"username": "other", "userpassword": "correct horse"})).await;
    for client in ["shop-app", "photos"] {
        let body = json!({"coreOAuth2ClientConfig": {"scopes": ["read|Your albums", "write"]}});
        let path = format!("/realms/root/realms/alpha/realm-config/agents/OAuth2Client/{client}");
        let reply = server.admin_send("PUT", &path, body).await;
        assert_eq!(reply.status, 201, "{}", reply.text);
    }
    let generation = |kind, id: &str| server.app.document(&alpha(), kind, id).expect("stored").document.generation;
    let issue = |client: &'static str, owner: &'static str, scope: &'static str| {
        let (client, owner) = (ClientId::from(client), OwnerId::from(owner));
        let client_generation = generation(Kind::OAuth2Client, client.as_str());
        let template = Template {
            realm: alpha(),
            client_generation,
            owner_generation: Some(generation(Kind::User, &owner.as_str().to_lowercase())),
            scope: vec![scope.into()],
            grant_type: "password".into(),
            issuer: "x".into(),
            audit_process: 0,
            extra: "".into(),
            client: client.clone(),
            owner: owner.clone(),
        };
        let hint = grant_set_hint(&alpha(), &client, &owner);
        let minted = Minted::new(HandleKind::Access, hint);
        let (hash, ttl) = (minted.hash(), DurationMs::from_secs(3600));
        let access = NewAccess { hash, template: Arc::new(template), auth_time: 0, audit_counter: 0, ttl };
        let issue = IssueAccess { hint, grant: new_grant_id(client_generation), access };
        let app = server.app.clone();
        async move {
            let outcome = quorate_app::testing::propose(&app, Command::IssueAccess(issue)).await.expect("decided");
            assert!(matches!(outcome, Outcome::Issued { .. }));
            hash
        }
    };
    let first = issue("shop-app", "Demo", "read").await;
    let second = issue("shop-app", "Demo", "write").await;
    let photos = issue("photos", "Demo", "read").await;
    let others = issue("shop-app", "other", "read").await;
    // A code exchanged for a client-based token, which is not stored.
    let (client, owner) = (ClientId::from("shop-app"), OwnerId::from("Demo"));
    let hint = grant_set_hint(&alpha(), &client, &owner);
    let code = Minted::new(HandleKind::Code, hint);
    let jti = Minted::new(HandleKind::Jti, hint).hash();
    let grant = new_grant_id(generation(Kind::OAuth2Client, "shop-app"));
    let authorization = Authorization {
        realm: alpha(),
        client: client.clone(),
        client_generation: generation(Kind::OAuth2Client, "shop-app"),
        owner,
        owner_generation: generation(Kind::User, "demo"),
        scope: vec!["openid".into()],
        issuer: "x".into(),
        grant,
        redirect_uri: "https://app.example/cb".into(),
        redirect_uri_sent: false,
        challenge: None,
        nonce: None,
        details: None,
        acr: None,
        auth_level: 0,
        auth_time: 0,
    };
    let hash = code.hash();
    let authorization = Arc::new(authorization);
    let issue_code = IssueCode { hint, hash, authorization, ttl: DurationMs::from_secs(60) };
    let redeem = RedeemCode {
        hint,
        code: hash,
        realm: alpha(),
        client,
        redirect_uri: None,
        verifier: None,
        new_token: NewToken::ClientBased { jti, ttl: DurationMs::from_secs(7200) },
    };
    for command in [Command::IssueCode(issue_code), Command::RedeemCode(redeem)] {
        assert!(matches!(quorate_app::testing::propose(&server.app, command).await, Ok(Outcome::Issued { .. })));
    }

    let path = format!("{USERS}/demo/oauth2/applications");
    let own = server.session(&alpha(), Kind::User, "demo").await;
    let stranger = server.session(&alpha(), Kind::User, "other").await;
    let listed = server.rest("GET", &format!("{path}?_queryFilter=true")).session(&own).send().await;
    let items = listed.json["result"].as_array().expect("items");
    assert_eq!(items.len(), 2, "{}", listed.text);
    assert_eq!((&items[0]["_id"], &items[1]["_id"]), (&json!("photos"), &json!("shop-app")));
    assert_eq!(items[1]["scopes"], json!({"read": "Your albums", "write": "write", "openid": "openid"}));
    assert!(items[1]["expiryDateTime"].as_str().is_some_and(|text| text.len() == 24 && text.ends_with('Z')));
    assert_eq!(
        (&items[1]["name"], &items[1]["logoUri"], &listed.json["remainingPagedResults"]),
        (&Value::Null, &Value::Null, &json!(-1))
    );
    for method in ["GET", "DELETE"] {
        let tail = if method == "GET" { "?_queryFilter=true" } else { "/shop-app" };
        let denied = server.rest(method, &format!("{path}{tail}")).session(&stranger).send().await;
        assert_eq!(denied.error(), (403, "User, other, not authorized."));
        assert_eq!(server.rest(method, &format!("{path}{tail}")).send().await.error(), (401, "Access Denied"));
    }
    let gone = server.rest("DELETE", &format!("{path}/shop-app")).session(&own).send().await;
    assert_eq!((gone.status, &gone.json["_id"]), (200, &json!("shop-app")), "{}", gone.text);
    let views = server.app.views();
    assert!(views.access(&first).is_none() && views.access(&second).is_none());
    assert!(views.is_revoked(&jti, &grant), "the client-based one, too");
    assert!(views.access(&photos).is_some() && views.access(&others).is_some(), "and nothing else");
    let again = server.rest("DELETE", &format!("{path}/shop-app")).session(&own).send().await;
    assert_eq!(again.error(), (404, "Resource cannot be found."));
    let listed = server.admin_get(&format!("{path}?_queryFilter=true")).await;
    assert_eq!(listed.json["resultCount"], 1);
    let filtered = server.admin_get(&format!("{path}?_queryFilter=name+pr")).await;
    assert_eq!(filtered.status, 501);
    assert_eq!(server.admin("DELETE", &format!("{path}/photos")).send().await.status, 200);
    let none = server.admin_get(&format!("{path}?_queryFilter=true")).await;
    assert_eq!(none.json["result"], json!([]));
}

/// Administrators can only replace the password and the security questions by PATCH.
#[apply(async_test!)]
async fn patching_is_for_administrators_and_two_members() {
    let server = setup().await;
    create(&server, demo()).await;
    let path = format!("{USERS}/demo");
    let patch = |operations: Value| {
        let request = server.admin("PATCH", &path);
        async move { request.json(&operations).send().await }
    };
    let one =
        |operation: &str, field: &str, value: Value| json!([{"operation": operation, "field": field, "value": value}]);
    let session = server.session(&alpha(), Kind::User, "demo").await;
    let own =
        server.rest("PATCH", &path).session(&session).json(one("replace", "/userPassword", json!("x"))).send().await;
    assert_eq!(own.error(), (403, "Only admin can patch user values"));
    let reply = patch(one("replace", "/mail", json!("a@b"))).await;
    assert_eq!(reply.error(), (400, "For the object type user, field \"mail\" cannot be altered by PATCH"));
    let reply = patch(one("add", "/userPassword", json!("another horse"))).await;
    assert_eq!(reply.error(), (400, "PATCH of user does not support operation add"));
    let reply = patch(one("replace", "/userPassword", json!("short"))).await;
    assert_eq!(reply.error(), (400, "Minimum password length is 8."));
    let both = json!([
        {"operation": "replace", "field": "/userPassword", "value": "another horse"},
        {"operation": "replace", "field": "/kbaInfo", "value": [{"questionId": "1"}]},
    ]);
    assert_eq!(patch(both).await.error(), (400, "Data validation failed for the attribute, kbaInfo"));
    assert_eq!(server.rest("GET", &path).session(&session).send().await.status, 200, "none of these changed anything");

    let questions = json!([{"questionId": "1", "answer": "Rex"}, {"customQuestion": "Where?", "answer": "there"}]);
    let reply = patch(one("replace", "/kbaInfo", questions)).await;
    assert_eq!((reply.status, &reply.json["_id"], &reply.json["_rev"]), (200, &json!("result"), &json!("1")));
    let seen = server.rest("GET", &path).session(&session).send().await;
    assert_eq!(seen.json["kbaInfo"], json!([{"questionId": "1"}, {"customQuestion": "Where?"}]));
    assert!(server.admin_get(&path).await.json.get("kbaInfo").is_none(), "questions are for whom they are about");
    let stored = server.app.document(&alpha(), Kind::User, "demo").expect("stored");
    // Hashes are random text, in which any short word turns up now and then: they are checked, and taken out.
    let mut body = stored.json().clone();
    for place in ["/kbaInfo/0/answer", "/kbaInfo/1/answer", "/userpassword"] {
        let hash = body.pointer_mut(place).map(Value::take).unwrap_or_default();
        assert!(hash.as_str().is_some_and(quorate_crypto::passwords::is_verifier), "G5: {place} is {hash}");
    }
    let text = body.to_string().to_lowercase();
    assert!(!text.contains("rex") && !text.contains("\"there\""), "G5: {text}");

    assert_eq!(patch(one("replace", "/userPassword", json!("another horse"))).await.status, 200);
    assert_eq!(server.rest("GET", &path).session(&session).send().await.status, 401);
    server.admin_send("PUT", &path, json!({"inetUserStatus": "Inactive"})).await;
    assert_eq!(patch(one("replace", "/userPassword", json!("third horse"))).await.error(), (403, "Forbidden"));
    let old = server.admin("PATCH", &path).header("Accept-API-Version", "resource=2.0");
    assert_eq!(old.json(one("replace", "/userPassword", json!("third horse"))).send().await.status, 501);
}

/// A user without a password cannot sign in until one is set.
#[apply(async_test!)]
async fn a_password_may_come_later() {
    let server = setup().await;
    let user = json!({"username": "later", "userpassword": null});
    assert_eq!(create(&server, user).await.0, 201);
    let realm = "/realms/root/realms/alpha";
    for password in ["", "null", "correct horse"] {
        assert_eq!(server.sign_in(realm, "ldapService", "later", password).await.status, 401, "{password}");
    }
    let set = server.admin_send("PUT", &format!("{USERS}/later"), json!({"userpassword": "correct horse"})).await;
    assert_eq!(set.status, 200, "{}", set.text);
    assert_eq!(server.sign_in(realm, "ldapService", "later", "correct horse").await.status, 200);
    assert_eq!(create(&server, json!({"username": "never"})).await, (400, "userpassword is required".into()));
}

/// A long list, searched on another thread and sent in chunks, has the same content as a short one.
#[apply(async_test!)]
async fn a_long_list_is_whole() {
    let server = setup().await;
    let count = 2500;
    let user = |n: usize| {
        let body = json!({"username": format!("User{n:04}"), "mail": [format!("{}@example.com", n * 7 % count)]});
        let key = DocumentKey::new(&alpha(), Kind::User, &format!("user{n:04}"));
        put(key, Precondition::Absent, &body, Vec::new(), false)
    };
    for first in (0..count).step_by(100) {
        quorate_app::testing::write(&server.app, (first..first + 100).map(user).collect()).await.expect("writes");
    }
    let list = async |query: &str| {
        let json = server.admin_get(&format!("{USERS}?{query}")).await.json;
        let rows = json["result"].as_array().cloned().unwrap_or_default();
        assert_eq!(json["resultCount"], rows.len());
        rows
    };
    let all = list("_queryFilter=true").await;
    assert!(all.len() == count && all.iter().enumerate().all(|(n, row)| row["_id"] == format!("User{n:04}")));
    let fields = list("_queryFilter=true&_fields=mail&_sortKeys=-mail&_pageSize=200&_pagedResultsOffset=2400").await;
    assert_eq!(fields.len(), 100);
    assert_eq!(fields[99]["mail"], json!(["0@example.com"]));
    assert_eq!(fields[0].as_object().map(|row| row.len()), Some(3), "{}", fields[0]);
    assert_eq!(list("_queryFilter=mail+eq+'7@example.com'").await[0]["_id"], "User0001");
}
