pub(crate) mod legacy;

use crate::support::TestServer;
use quorate_raft::{Kind, RealmPath};
use quorate_rest::routes::UNRESERVED;
use serde_json::{Value, json};

const REALMS: &str = "/global-config/realms";

fn realm(name: &str, parent: &str) -> Value {
    json!({"name": name, "parentPath": parent, "active": true, "aliases": []})
}

async fn create(server: &TestServer, body: Value) -> (u16, String) {
    let reply = server.admin_send("POST", &format!("{REALMS}?_action=create"), body).await;
    (reply.status, reply.json["message"].as_str().unwrap_or_default().to_owned())
}

#[apply(async_test!)]
async fn a_realm_lives_and_dies() {
    let server = TestServer::new().await;
    let body = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": ["alpha.example.com"]});
    let created = server.admin_send("POST", &format!("{REALMS}?_action=create"), body.clone()).await;
    assert_eq!(created.status, 201);
    let location = "https://am.example.com:8443/am/json/global-config/realms/L2FscGhh";
    assert_eq!(created.header("Location"), Some(location));
    let mut expected = body;
    expected["_id"] = json!("L2FscGhh");
    expected["_rev"] = created.json["_rev"].clone();
    assert_eq!(created.json, expected);
    let item = format!("{REALMS}/L2FscGhh");
    assert_eq!(server.admin_get(&item).await.json, expected);

    let updated = server
        .admin_send("PUT", &item, json!({"name": "alpha", "parentPath": "/", "active": false, "aliases": []}))
        .await;
    assert_eq!((updated.status, &updated.json["active"]), (200, &json!(false)));
    assert_eq!(server.admin_get(&item).await.json["active"], false);

    assert_eq!(create(&server, realm("beta", "/alpha")).await.0, 201);
    let listed = server.admin_get(&format!("{REALMS}?_queryFilter=true")).await.json;
    let names: Vec<&str> =
        listed["result"].as_array().into_iter().flatten().filter_map(|r| r["name"].as_str()).collect();
    assert_eq!(names, ["/", "alpha", "beta"]);
    let totals =
        json!([listed["totalPagedResultsPolicy"], listed["totalPagedResults"], listed["remainingPagedResults"]]);
    assert_eq!(totals, json!(["NONE", -1, -1]));

    let server = &server;
    let delete = |id: &'static str| async move { server.admin("DELETE", &format!("{REALMS}/{id}")).send().await };
    let refused = delete("L2FscGhh").await;
    assert_eq!(refused.error(), (409, "Sub Organization cannot be deleted. Sub entries exist."));
    assert_eq!(delete("L2FscGhhL2JldGE").await.json["name"], "beta");
    assert_eq!(delete("L2FscGhh").await.json["name"], "alpha");
    assert_eq!(delete("L2FscGhh").await.error(), (404, "Realm cannot be read: /alpha"));
}

/// G3: a new realm with the name of a deleted one inherits nothing from it.
#[apply(async_test!)]
async fn everything_in_a_realm_goes_with_it() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let user = json!({"username": "demo", "userpassword": "correct horse"});
    assert_eq!(server.admin_send("POST", "/realms/root/realms/alpha/users?_action=create", user).await.status, 201);
    let session = server.session(&RealmPath::from("/alpha"), Kind::User, "demo").await;
    let own = || server.rest("GET", "/realms/root/realms/alpha/users/demo").session(&session).send();
    assert_eq!(own().await.status, 200);
    server.admin("DELETE", &format!("{REALMS}/L2FscGhh")).send().await;
    server.create_realm("alpha").await;
    assert_eq!(own().await.error(), (401, "Access Denied"));
    assert_eq!(server.admin_get("/realms/root/realms/alpha/users/demo").await.status, 404);
}

#[apply(async_test!)]
async fn the_top_level_realm_is_always_there() {
    let server = TestServer::new().await;
    let root = server.admin_get(&format!("{REALMS}/Lw")).await.json;
    let expected = json!({"_id": "Lw", "_rev": "0", "parentPath": null, "active": true, "name": "/", "aliases": []});
    assert_eq!(root, expected);
    let deleted = server.admin("DELETE", &format!("{REALMS}/Lw")).send().await;
    assert_eq!(deleted.error(), (401, "Unauthorized-Cannot delete root suffix"));
    // It can be written back, also in the format of exports, and can have aliases.
    let put = |body: Value| server.admin_send("PUT", "/global-config/realms/Lw", body);
    assert_eq!(put(root).await.json["aliases"], json!([]));
    let named =
        json!({"_id": "Lw", "name": "/", "parentPath": "", "active": true, "aliases": ["am.example.com", "localhost"]});
    let named = put(named).await;
    assert_eq!(
        (named.status, &named.json["aliases"]),
        (200, &json!(["am.example.com", "localhost"])),
        "{}",
        named.text
    );
    assert_eq!(server.admin_get(&format!("{REALMS}/Lw")).await.json, named.json);
    let taken = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": ["LOCALHOST"]});
    assert_eq!(create(&server, taken.clone()).await, (409, "The realm alias localhost is already in use.".into()));
    assert_eq!(put(json!({"aliases": []})).await.json["aliases"], json!([]));
    assert_eq!(create(&server, taken).await.0, 201);
    for refused in [json!({"active": false}), json!({"name": "top"}), json!({"parentPath": "/alpha"}), json!({"x": 1})]
    {
        assert_eq!(put(refused.clone()).await.status, 400, "{refused}");
    }
}

/// Validation errors.
#[apply(async_test!)]
async fn every_mistake_is_told_in_the_words_of_the_reference() {
    let server = TestServer::new().await;
    let without = |name: &str| {
        let mut body = realm("alpha", "/");
        body.as_object_mut().expect("an object").remove(name);
        body
    };
    let with = |name: &str, value: Value| {
        let mut body = realm("alpha", "/");
        body[name] = value;
        body
    };
    for name in ["name", "parentPath", "active", "aliases"] {
        let missing = (400, format!("No {name} parameter provided"));
        assert_eq!(create(&server, without(name)).await, missing);
        assert_eq!(create(&server, with(name, json!(" "))).await, missing);
        assert_eq!(create(&server, with(name, Value::Null)).await, missing);
    }
    let wrong =
        |name: &str, expected: &str| (400, format!("Wrong parameter type provided in {name}. Expected {expected}"));
    assert_eq!(create(&server, with("aliases", json!("x"))).await, wrong("aliases", "list"));
    assert_eq!(create(&server, with("aliases", json!([1]))).await, wrong("aliases", "list"));
    assert_eq!(create(&server, with("active", json!("true"))).await, wrong("active", "boolean"));
    let set = "[ , \", #, $, %, &, +, ,, /, :, ;, <, =, >, ?, @, \\]";
    for forbidden in ["a b", "a/b", "a%2Fb", "a?b", "\\", "a\u{1}"] {
        let names = (400, format!("Realm names cannot contain: {set}"));
        assert_eq!(create(&server, with("name", json!(forbidden))).await, names, "{forbidden}");
        let aliases = (400, format!("Realm alias cannot contain: {set}"));
        assert_eq!(create(&server, with("aliases", json!([forbidden]))).await, aliases, "{forbidden}");
    }
    for reserved in ["users", "Authenticate", "realms", "access_token", "..", "."] {
        let invalid = (400, format!("Organization name {reserved} is invalid"));
        assert_eq!(create(&server, with("name", json!(reserved))).await, invalid);
    }
    assert_eq!(create(&server, realm("a", "/nosuch")).await, (404, "Realm cannot be read: /nosuch".into()));
    assert_eq!(create(&server, realm("a", "/../x")).await, (404, "Realm cannot be read: /../x".into()));
    assert_eq!(create(&server, with("isAdmin", json!(true))).await, (400, "Invalid attribute specified.".into()));
    assert_eq!(server.admin_get(&format!("{REALMS}?_queryFilter=true")).await.json["resultCount"], 1);

    server.create_realm("alpha").await;
    assert_eq!(create(&server, realm("Alpha", "/")).await, (409, "The realm /Alpha already exists.".into()));
    let item = format!("{REALMS}/L2FscGhh");
    let put = |body: Value| async { server.admin_send("PUT", &item, body).await };
    let mismatch = "Realm name in URL does not match realm name in request body";
    assert_eq!(put(realm("beta", "/")).await.error(), (400, mismatch));
    assert_eq!(put(json!({"active": "no"})).await.error(), (400, "Invalid attribute values"));
    assert_eq!(
        server.admin_send("PUT", &format!("{REALMS}/L3g"), realm("x", "/")).await.error(),
        (404, "Realm cannot be read: /x")
    );
    assert_eq!(server.admin_get(&format!("{REALMS}/L3g")).await.error(), (404, "Realm cannot be read: /x"));
    assert_eq!(
        server.admin_get(&format!("{REALMS}/not%20an%20id")).await.error(),
        (404, "Realm cannot be read: not an id")
    );
    let put_new =
        server.admin("PUT", &format!("{REALMS}/L3g")).header("If-None-Match", "*").json(realm("x", "/")).send().await;
    assert_eq!(put_new.error(), (501, "Cannot provide ID for Realm resource"));
    let server = &server;
    let query = |q: &'static str| async move { server.admin_get(&format!("{REALMS}?{q}")).await };
    assert_eq!(query("_queryFilter=name+eq+'x'").await.error(), (501, "Query not supported: /name eq \"x\""));
    assert_eq!(query("_queryFilter=true&_pageSize=1").await.error(), (501, "Query paging not currently supported"));
    assert_eq!(server.admin("PATCH", &item).json(json!([])).send().await.error(), (501, "Operation is not supported."));
    let stale = server.admin("DELETE", &item).header("If-Match", "\"1\"").send().await;
    assert_eq!(stale.status, 412);
}

#[apply(async_test!)]
async fn an_alias_names_one_realm() {
    let server = TestServer::new().await;
    let aliased = |name: &str| json!({"name": name, "parentPath": "/", "active": true, "aliases": ["am.example.org"]});
    assert_eq!(create(&server, aliased("alpha")).await.0, 201);
    assert_eq!(
        create(&server, aliased("beta")).await,
        (409, "The realm alias am.example.org is already in use.".into())
    );
    let again = server.admin_send("PUT", &format!("{REALMS}/L2FscGhh"), aliased("alpha")).await;
    assert_eq!(again.status, 200, "its own alias");
}

#[apply(async_test!)]
async fn templates_and_schemas_help_to_create() {
    let server = TestServer::new().await;
    let template = server.admin_send("POST", &format!("{REALMS}?_action=template"), json!({})).await;
    assert_eq!(template.json, json!({"parentPath": "/", "active": true}));
    let schema = server.admin_send("POST", &format!("{REALMS}?_action=schema"), json!({})).await;
    assert_eq!(schema.json["properties"]["active"]["type"], "boolean");
    let unknown = server.admin_send("POST", &format!("{REALMS}?_action=nosuch"), json!({})).await;
    assert_eq!(unknown.error(), (501, "Action not supported: nosuch"));
}

/// An alias is unique. Of two realms that request it at the same time, the log decides which one gets it.
#[apply(async_test!)]
async fn an_alias_names_one_realm_whoever_asks_when() {
    let server = TestServer::new().await;
    let create = |name: &str, aliases: Value| {
        let body = json!({"name": name, "parentPath": "/", "active": true, "aliases": aliases});
        let request = server.admin("POST", "/global-config/realms?_action=create");
        async move { request.json(&body).send().await }
    };
    let (a, b) = futures_util::future::join(
        create("a", json!(["shop.example", "SHOP.example"])),
        create("b", json!(["Shop.Example"])),
    )
    .await;
    let mut replies = [a, b];
    replies.sort_by_key(|reply| reply.status);
    assert_eq!([replies[0].status, replies[1].status], [201, 409], "{}", replies[1].text);
    assert_eq!(replies[1].error().1, "The realm alias shop.example is already in use.");
    let (won, lost) = if replies[0].json["name"] == "a" { ("a", "b") } else { ("b", "a") };
    assert_eq!(create(lost, json!(["other.example"])).await.status, 201, "nothing was left of the first try");
    let id = |name: &str| if name == "a" { "L2E" } else { "L2I" };
    let put = |name: &str, aliases: Value| {
        let request = server.admin("PUT", &format!("/global-config/realms/{}", id(name)));
        async move { request.json(json!({"aliases": aliases})).send().await.status }
    };
    assert_eq!(put(lost, json!(["shop.example"])).await, 409);
    // An alias becomes free when it is removed, or when its realm is deleted.
    assert_eq!(put(won, json!([])).await, 200);
    assert_eq!(put(lost, json!(["shop.example"])).await, 200);
    assert_eq!(server.admin("DELETE", &format!("/global-config/realms/{}", id(lost))).send().await.status, 200);
    assert_eq!(put(won, json!(["shop.example"])).await, 200);
    assert_eq!(put(won, json!(["SHOP.example", "more.example"])).await, 200, "its own may be spelled anew");
}

/// Access to realms below the caller's own, but not to that realm itself, nor to aliases, which apply to the whole
/// cluster.
#[apply(async_test!)]
async fn delegated_administrators_have_what_is_below() {
    let server = TestServer::new().await;
    for name in ["alpha", "gamma"] {
        server.create_realm(name).await;
    }
    let alpha = "/realms/root/realms/alpha";
    for (name, privilege) in [("boss", "RealmAdmin"), ("reader", "RealmReadAccess"), ("other", "AgentAdmin")] {
        server.create_user(alpha, name).await;
        server.create_group(alpha, &format!("{name}s"), &[name], &[privilege]).await;
    }
    let session = async |name: &str| server.session(&"/alpha".into(), Kind::User, name).await;
    let (boss, reader, other) = (session("boss").await, session("reader").await, session("other").await);
    let send = |session: &str, method: &str, tail: &str, body: Value| {
        let request = server.rest(method, &format!("/global-config/realms{tail}")).session(session);
        async move { request.json(&body).send().await }
    };
    let below = |parent: &str, name: &str, aliases: Value| json!({"name": name, "parentPath": parent, "active": true, "aliases": aliases});
    let create = "?_action=create";
    for (parent, aliases, expected) in [
        ("/alpha", json!(["shop.example"]), 403),
        ("/alpha", json!([]), 201),
        ("/", json!([]), 403),
        ("/gamma", json!([]), 403),
        ("/alpha/../gamma", json!([]), 403),
        ("/alphabet", json!([]), 403),
    ] {
        let reply = send(&boss, "POST", create, below(parent, "sub", aliases.clone())).await;
        assert_eq!(reply.status, expected, "{parent} {aliases}: {}", reply.text);
        assert_eq!(send(&reader, "POST", create, below(parent, "sub", aliases)).await.status, 403);
    }
    for who in [&boss, &reader] {
        let listed = server.rest("GET", "/global-config/realms?_queryFilter=true").session(who).send().await;
        let names: Vec<&str> =
            listed.json["result"].as_array().into_iter().flatten().filter_map(|r| r["name"].as_str()).collect();
        assert_eq!(names, ["alpha", "sub"]);
        let read = |id: &str| server.rest("GET", &format!("/global-config/realms/{id}")).session(who).send();
        assert_eq!(read("L2FscGhh").await.status, 200);
        assert_eq!(read("L2dhbW1h").await.status, 403, "gamma");
        assert_eq!(read("Lw").await.status, 403, "the top");
    }
    assert_eq!(server.rest("GET", "/global-config/realms?_queryFilter=true").session(&other).send().await.status, 403);
    let sub = "/L2FscGhhL3N1Yg".to_owned(); // `/alpha/sub` in base64url
    assert_eq!(send(&boss, "PUT", &sub, json!({"active": false})).await.status, 200);
    assert_eq!(send(&boss, "PUT", &sub, json!({"aliases": ["am.example.com"]})).await.status, 403);
    for (method, tail) in [("PUT", "/L2FscGhh"), ("DELETE", "/L2FscGhh"), ("PUT", "/L2dhbW1h"), ("DELETE", "/L2dhbW1h")]
    {
        assert_eq!(send(&boss, method, tail, json!({"active": false})).await.status, 403, "{method} {tail}");
    }
    assert_eq!(send(&boss, "DELETE", &sub, json!({})).await.status, 200);
}

#[apply(async_test!)]
async fn a_put_without_a_condition_creates_the_realm_that_it_describes() {
    let (server, path) = (TestServer::new().await, "/global-config/realms/L2FscGhh");
    let realm = |name: &str| json!({"_id": "L2FscGhh", "name": name, "parentPath": "/", "active": true, "aliases": []});
    assert_eq!(server.admin_send("PUT", path, realm("beta")).await.status, 404);
    assert_eq!(server.admin("PUT", path).header("If-Match", "*").json(realm("alpha")).send().await.status, 404);
    assert_eq!(server.admin_send("PUT", path, realm("alpha")).await.status, 200);
    assert_eq!(server.admin_get(path).await.json["name"], "alpha");
}

#[apply(async_test!)]
async fn a_large_realm_is_removed_in_steps_and_its_successor_inherits_nothing() {
    let server = TestServer::new().await;
    server.create_realm("large").await;
    for first in (0..1200).step_by(200) {
        let users: Vec<_> =
            (first..first + 200).map(|n| json!({"username": format!("u{n}"), "userpassword": null})).collect();
        let imported = server.admin_send("POST", "/realms/large/users?_action=import", json!({"items": users})).await;
        assert_eq!(imported.status, 200, "{}", imported.text);
    }
    let session = server.session_of("/large", quorate_raft::Kind::User, "u999").await;
    quorate_app::testing::propose(&server.app, quorate_raft::Command::DeleteRealm("/large".into())).await.unwrap();
    assert!(server.app.views().stored.current().count_in(&"/large".into()) > 0);
    assert!(quorate_app::testing::lookup_session(&server.app, &session).is_none(), "its user is still stored");
    assert_eq!(server.admin_get("/realms/large/users/u999").await.status, 404);

    server.create_realm("large").await;
    assert_eq!(server.admin_get("/realms/large/users?_queryFilter=true").await.json["resultCount"], 0);
}

/// A realm with such a name could not be addressed.
#[test]
fn every_endpoint_is_a_reserved_name() {
    let routes = quorate::server::http::rest_routes();
    // Its only path is the literal `things/*`, which is no path of a realm.
    let known = [quorate_rest::realms::RESERVED, &UNRESERVED, &["things"]].concat();
    let is_missing = |first: &&str| !known.contains(first);

    assert_eq!(routes.first_elements().filter(is_missing).collect::<Vec<_>>(), Vec::<&str>::new());
}

#[apply(async_test!)]
async fn a_realm_with_the_name_of_a_newer_endpoint_keeps_its_paths() {
    let server = TestServer::new().await;

    for name in UNRESERVED {
        assert_eq!(create(&server, realm(name, "/")).await.0, 201);
        assert_eq!(server.admin_get(&format!("/{name}/serverinfo/*")).await.json["realm"], format!("/{name}"));

        for path in [format!("/{name}"), format!("/realms/root/realms/{name}/{name}")] {
            let response = server.admin_get(&format!("{path}?_queryFilter=true")).await;

            match name {
                // It has only actions.
                "files" => assert!(response.json["message"].to_string().contains("singleton"), "{path}"),
                _ => assert_eq!(response.status, 200, "{path}"),
            }
        }
    }
}
