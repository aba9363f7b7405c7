use crate::support::TestServer;
use quorate_app::app::{WriteError, delete, put};
use quorate_crest::Object;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Rejection};
use serde_json::{Value, json};

const ALPHA: &str = "/realms/root/realms/alpha";
const GROUPS: &str = "/realms/root/realms/alpha/groups";

async fn setup() -> TestServer {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    for name in ["ann", "Bob"] {
        server.create_user(ALPHA, name).await;
    }
    server
}

async fn error(server: &TestServer, method: &str, path: &str, body: Value) -> (u16, String) {
    let reply = server.admin_send(method, path, body).await;
    (reply.status, reply.json["message"].as_str().unwrap_or_default().to_owned())
}

fn groups_of(server: &TestServer, user: &str) -> String {
    server.app.views().groups_of(&"/alpha".into(), user).join(" ")
}

/// Formats as AM returns them.
#[apply(async_test!)]
async fn a_group_lives_and_dies() {
    let server = setup().await;
    let create =
        server.admin("PUT", &format!("{GROUPS}/Ops")).header("If-None-Match", "*").json(json!({})).send().await;
    assert_eq!(create.status, 201, "{}", create.text);
    let none: Object = quorate_app::state::privileges::Privilege::ALL[..22]
        .iter()
        .map(|p| (p.name().to_owned(), false.into()))
        .collect();
    let expected = json!({
        "_id": "Ops", "_rev": create.json["_rev"], "username": "Ops", "realm": "/alpha",
        "universalid": ["id=ops,ou=group,o=alpha,ou=services,ou=am-config"], "members": {"uniqueMember": []},
        "dn": ["cn=ops,ou=groups,o=alpha,ou=services,ou=am-config"], "cn": ["Ops"],
        "objectclass": ["top", "groupofuniquenames"], "privileges": none,
    });
    assert_eq!(create.json, expected);
    assert_eq!(server.admin_get(&format!("{GROUPS}/OPS")).await.json, expected, "names ignore case");
    let again = server.admin("PUT", &format!("{GROUPS}/ops")).header("If-None-Match", "*").json(json!({})).send().await;
    assert_eq!(again.error(), (412, "Resource already exists"));
    let posted = error(&server, "POST", &format!("{GROUPS}?_action=create"), json!({"username": "ops"})).await;
    assert_eq!(posted, (409, "Resource already exists".into()));

    // Writes back what was read, with changed members: by name, universal id and LDAP name.
    let mut body = expected.clone();
    let members = ["BOB", "id=ann,ou=user,o=alpha,ou=services,ou=am-config", "uid=ann,ou=people,dc=example,dc=com"];
    body["members"] = json!({"uniqueMember": members});
    body["privileges"]["AgentAdmin"] = true.into();
    body["description"] = json!("those who operate");
    let updated = server.admin("PUT", &format!("{GROUPS}/ops")).header("If-Match", "*").json(&body).send().await;
    assert_eq!(updated.status, 200, "{}", updated.text);
    assert_eq!(updated.json["members"], json!({"uniqueMember": ["ann", "Bob"]}));
    assert_eq!(
        (&updated.json["privileges"]["AgentAdmin"], &updated.json["privileges"]["LogRead"]),
        (&json!(true), &json!(false))
    );
    assert_eq!(updated.json["description"], json!(["those who operate"]));
    assert_eq!((groups_of(&server, "ann"), groups_of(&server, "bob")), ("ops".into(), "ops".into()));
    let kept = server.admin_send("PUT", &format!("{GROUPS}/ops"), json!({"description": []})).await;
    assert_eq!(kept.json["members"], json!({"uniqueMember": ["ann", "Bob"]}), "what is not named stays");
    assert_eq!((kept.json.get("description"), &kept.json["privileges"]["AgentAdmin"]), (None, &json!(true)));

    // Lists, and versions up to 3.0, have LDAP names and no privileges.
    let names = json!(["ann", "bob"].map(|n| format!("uid={n},ou=people,o=alpha,ou=services,ou=am-config")));
    let listed = server.admin_get(&format!("{GROUPS}?_queryFilter=true")).await.json;
    let of_list = &listed["result"][0];
    assert_eq!(of_list["uniqueMember"], names);
    assert!(of_list.get("members").is_none() && of_list.get("privileges").is_none());
    assert_eq!(
        json!([listed["totalPagedResultsPolicy"], listed["totalPagedResults"], listed["remainingPagedResults"]]),
        json!(["NONE", -1, 0])
    );
    let versioned =
        |method: &str, path: &str, version: &str| server.admin(method, path).header("Accept-API-Version", version);
    let old = versioned("GET", &format!("{GROUPS}/ops"), "resource=3.0").send().await.json;
    assert_eq!(old["uniqueMember"], names);
    assert!(old.get("members").is_none() && old.get("privileges").is_none());
    let back = versioned("PUT", &format!("{GROUPS}/ops"), "resource=3.0")
        .json(json!({"uniquemember": [names[1]]}))
        .send()
        .await;
    assert_eq!(back.json["uniqueMember"], json!([names[1]]), "{}", back.text);
    let bare = versioned("GET", &format!("{GROUPS}?_queryFilter=true"), "resource=1.0").send().await.json;
    assert_eq!(bare["result"], json!(["Ops"]));

    let deleted = server.admin("DELETE", &format!("{GROUPS}/ops")).send().await;
    assert_eq!((deleted.status, &deleted.json["username"]), (200, &json!("Ops")));
    assert_eq!(groups_of(&server, "bob"), "");
    assert_eq!(server.admin_get(&format!("{GROUPS}/ops")).await.error(), (404, "Resource cannot be found."));
    server.create_group(ALPHA, "ops", &[], &[]).await;
    let old = versioned("DELETE", &format!("{GROUPS}/ops"), "resource=3.0").send().await;
    assert_eq!(old.json["success"], "true");
}

#[apply(async_test!)]
async fn every_mistake_is_told_and_changes_nothing() {
    let server = setup().await;
    let create = format!("{GROUPS}?_action=create");
    let invalid = |name: &str| (400, format!("Data validation failed for the attribute, {name}"));
    assert_eq!(error(&server, "POST", &create, json!({})).await, (400, "Identity name not provided".into()));
    for (body, expected) in [
        (json!({"isAdmin": true}), (400, "Invalid attribute specified.".to_owned())),
        (json!({"universalid": ["id=x,ou=group,ou=am-config"]}), (400, "Invalid attribute specified.".into())),
        (json!({"realm": "/"}), (400, "Invalid attribute specified.".into())),
        (json!({"username": "other"}), (400, "id in path does not match id in request body".into())),
        (json!({"privileges": {"SuperAdmin": true}}), invalid("privileges")),
        (json!({"privileges": {"RealmAdmin": "true"}}), invalid("privileges")),
        (json!({"privileges": ["RealmAdmin"]}), invalid("privileges")),
        (json!({"members": {"uniqueMember": [1]}}), invalid("uniqueMember")),
        (json!({"members": {"other": []}}), invalid("members")),
        (json!({"members": {"uniqueMember": []}, "uniqueMember": []}), invalid("uniqueMember")),
        (json!({"members": {"uniqueMember": ["nobody"]}}), (400, "Identity nobody of type user not found.".into())),
        (
            json!({"members": {"uniqueMember": ["id=ann,ou=user,ou=am-config"]}}),
            (400, "Identity id=ann,ou=user,ou=am-config of type user not found.".into()),
        ),
        (json!({"cn": {"a": 1}}), invalid("cn")),
        (json!({"cn": "a", "CN": "b"}), invalid("cn")),
    ] {
        assert_eq!(error(&server, "PUT", &format!("{GROUPS}/x"), body.clone()).await, expected, "{body}");
        assert_eq!(server.admin_get(&format!("{GROUPS}/x")).await.status, 404, "{body}");
    }
    server.create_group(ALPHA, "x", &["ann"], &[]).await;
    let empty = error(&server, "PUT", &format!("{GROUPS}/x"), json!({})).await;
    assert_eq!(empty, (400, "Illegal arguments: One or more required arguments is null or empty".into()));
    let absent =
        server.admin("PUT", &format!("{GROUPS}/y")).header("If-Match", "*").json(json!({"cn": "y"})).send().await;
    assert_eq!(absent.error(), (404, "Could not find the resource [ y ] to update"));
    let stale =
        server.admin("PUT", &format!("{GROUPS}/x")).header("If-Match", "\"1\"").json(json!({"cn": "y"})).send().await;
    assert_eq!(stale.status, 412);
    let action = error(&server, "POST", &format!("{GROUPS}/x?_action=y"), json!({})).await;
    assert_eq!(action, (501, "y not supported for resource instances".into()));
    assert_eq!(error(&server, "POST", &format!("{GROUPS}?_action=y"), json!({})).await.0, 501);
    let schema = server.admin_send("POST", &format!("{GROUPS}?_action=schema"), json!({})).await;
    assert_eq!(schema.json["properties"]["privileges"]["properties"]["CacheAdmin"]["type"], "boolean");
}

#[apply(async_test!)]
async fn groups_are_found() {
    let server = setup().await;
    server.create_group(ALPHA, "Ops", &["ann"], &[]).await;
    server.create_group(ALPHA, "oncall", &["ann", "bob"], &["LogRead"]).await;
    let everybody = json!({"privileges": {"LogRead": true}});
    assert_eq!(server.admin_send("PUT", &format!("{GROUPS}/allauthenticatedusers"), everybody).await.status, 200);
    let found = |query: &'static str| {
        let server = &server;
        async move {
            let json = server.admin_get(&format!("{GROUPS}?{query}")).await.json;
            let rows = json["result"].as_array().into_iter().flatten();
            rows.filter_map(|row| row["_id"].as_str()).collect::<Vec<_>>().join(" ")
        }
    };
    assert_eq!(found("_queryFilter=true").await, "oncall Ops");
    assert_eq!(found("_queryId=o*").await, "oncall Ops");
    assert_eq!(found("_queryFilter=_id+eq+'OPS'").await, "Ops");
    assert_eq!(found("_queryFilter=cn+co+'call'").await, "oncall");
    assert_eq!(found("_queryFilter=uniqueMember+co+'bob'").await, "oncall");
    assert_eq!(found("_queryFilter=privileges+pr").await, "", "they are not in lists, nor to be probed for");
    assert_eq!(found("_queryFilter=true&_sortKeys=-_id&_pageSize=1").await, "oncall", "code units, as §9 has it");
    let old =
        server.admin("GET", &format!("{GROUPS}?_queryFilter=cn+eq+'x'")).header("Accept-API-Version", "resource=3.0");
    assert_eq!(old.send().await.error(), (501, "Query not supported: /cn eq \"x\""));
}

/// The group always exists.
#[apply(async_test!)]
async fn all_authenticated_users_are_a_group_of_their_own() {
    let server = setup().await;
    let path = format!("{GROUPS}/AllAuthenticatedUsers");
    let read = server.admin_get(&path).await;
    assert_eq!(
        (&read.json["_id"], &read.json["privileges"]["RealmAdmin"]),
        (&json!("allauthenticatedusers"), &json!(false))
    );
    let given =
        server.admin("PUT", &path).header("If-Match", "*").json(json!({"privileges": {"LogRead": true}})).send().await;
    assert_eq!((given.status, &given.json["privileges"]["LogRead"]), (200, &json!(true)), "{}", given.text);
    let more = server.admin_send("PUT", &path, json!({"privileges": {"LogWrite": true}})).await;
    assert_eq!(
        (&more.json["privileges"]["LogRead"], &more.json["privileges"]["LogWrite"]),
        (&json!(true), &json!(true))
    );
    assert_eq!(server.admin_get(&path).await.json, more.json);
    let stale = server.admin("PUT", &path).header("If-Match", "\"1\"").json(json!({"privileges": {}})).send().await;
    assert_eq!(stale.status, 412);
    for body in [json!({"members": {"uniqueMember": ["ann"]}}), json!({"username": "x"})] {
        assert_eq!(server.admin_send("PUT", &path, body).await.status, 400);
    }
    let created =
        error(&server, "POST", &format!("{GROUPS}?_action=create"), json!({"username": "allAuthenticatedUsers"})).await;
    assert_eq!(created.0, 409);
    assert_eq!(server.admin("DELETE", &path).send().await.status, 404);
    let joined = error(
        &server,
        "POST",
        &format!("{ALPHA}/users/ann?_action=setGroups"),
        json!({"groups": ["allauthenticatedusers"]}),
    )
    .await;
    assert_eq!(joined.0, 400);
}

/// Membership can be changed through the group and through the user, in one log entry. Deleted users leave their
/// groups.
#[apply(async_test!)]
async fn membership_has_two_ends() {
    let server = setup().await;
    for name in ["a", "b", "c"] {
        server.create_group(ALPHA, name, &[], &[]).await;
    }
    let update = format!("{ALPHA}/users/ANN/groups?_action=updateMemberships");
    let reply = server.admin_send("POST", &update, json!({"groups": ["A", "b", "a"]})).await;
    assert_eq!((reply.status, reply.text.as_str()), (200, "{}"));
    assert_eq!(groups_of(&server, "ann"), "a b");
    assert_eq!(server.admin_get(&format!("{GROUPS}/b")).await.json["members"], json!({"uniqueMember": ["ann"]}));
    let listed = server.admin_get(&format!("{ALPHA}/users/ann/groups?_queryFilter=true")).await.json;
    let names: Vec<&str> =
        listed["result"].as_array().into_iter().flatten().filter_map(|row| row["groupname"].as_str()).collect();
    assert_eq!((names, &listed["remainingPagedResults"]), (vec!["a", "b"], &json!(0)));
    // With one unknown group, nothing changes.
    let (status, text) = error(&server, "POST", &update, json!({"groups": ["c", "nosuch"]})).await;
    assert_eq!((status, text.as_str()), (400, "Identity nosuch of type group not found."));
    assert_eq!(groups_of(&server, "ann"), "a b");
    for body in [json!({}), json!({"groups": "a"}), json!({"groups": [1]})] {
        assert_eq!(error(&server, "POST", &update, body).await.0, 400);
    }
    let set =
        server.admin_send("POST", &format!("{ALPHA}/users/ann?_action=setGroups"), json!({"groups": ["c", "b"]})).await;
    assert_eq!(set.status, 200);
    assert_eq!(groups_of(&server, "ann"), "b c");
    assert_eq!(
        error(
            &server,
            "POST",
            &format!("{ALPHA}/users/nobody/groups?_action=updateMemberships"),
            json!({"groups": []})
        )
        .await
        .0,
        404
    );

    // Users can read their own groups.
    let own = server.session(&"/alpha".into(), Kind::User, "ann").await;
    let other = server.session(&"/alpha".into(), Kind::User, "bob").await;
    let path = format!("{ALPHA}/users/ann/groups?_queryFilter=true");
    assert_eq!(server.rest("GET", &path).session(&own).send().await.status, 200);
    assert_eq!(server.rest("GET", &path).session(&other).send().await.error(), (403, "User, Bob, not authorized."));
    assert_eq!(server.rest("GET", &path).send().await.error(), (401, "Access Denied"));
    assert_eq!(server.rest("POST", &update).session(&own).json(json!({"groups": ["a"]})).send().await.status, 403);

    let deleted = server.admin("DELETE", &format!("{ALPHA}/users/ann")).send().await;
    assert_eq!(deleted.status, 200, "{}", deleted.text);
    assert_eq!(groups_of(&server, "ann"), "");
    for group in ["b", "c"] {
        let group = server.admin_get(&format!("{GROUPS}/{group}")).await.json;
        assert_eq!(group["members"], json!({"uniqueMember": []}));
    }
    server.create_user(ALPHA, "ann").await;
    assert_eq!(groups_of(&server, "ann"), "", "a namesake is another one");
}

/// Two administrators who change different memberships of one user do not undo each other's change.
#[apply(async_test!)]
async fn single_memberships_change_without_touching_the_others() {
    let server = setup().await;
    let names: Vec<String> = (0..8).map(|n| format!("g{n}")).collect();
    for name in &names {
        server.create_group(ALPHA, name, &[], &[]).await;
    }
    server.create_group(ALPHA, "kept", &["ann"], &[]).await;
    server.create_group(ALPHA, "left", &["ann"], &[]).await;
    let edit = format!("{ALPHA}/users/ann/groups?_action=editMemberships");

    let bodies = names.iter().map(|name| json!({"add": [name]})).chain([json!({"remove": ["LEFT"]})]);
    let requests = bodies.map(async |body| server.admin_send("POST", &edit, body).await.status);
    assert_eq!(futures_util::future::join_all(requests).await, [200; 9]);
    let expected = format!("{} kept", names.join(" "));
    assert_eq!(groups_of(&server, "ann"), expected);

    for body in [json!({}), json!({"groups": ["left"]}), json!({"add": "left"}), json!({"add": ["left", "nosuch"]})] {
        assert_eq!(error(&server, "POST", &edit, body).await.0, 400);
    }
    let own = server.session(&"/alpha".into(), Kind::User, "ann").await;
    assert_eq!(server.rest("POST", &edit).session(&own).json(json!({"add": ["left"]})).send().await.status, 403);
    assert_eq!(groups_of(&server, "ann"), expected);
}

/// The log decides: a member cannot be deleted without leaving its groups.
#[apply(async_test!)]
async fn a_member_exists_as_long_as_it_is_one() {
    let server = setup().await;
    server.create_group(ALPHA, "a", &["ann"], &[]).await;
    let user = DocumentKey::new(&"/alpha".into(), Kind::User, "ann");
    let refused = quorate_app::testing::write(&server.app, vec![delete(user.clone(), Precondition::Present)]).await;
    assert!(matches!(refused, Err(WriteError::Rejected(Rejection::Referenced { .. }))));
    // Deleting a realm deletes its users and groups.
    assert_eq!(server.admin("DELETE", "/global-config/realms/L2FscGhh").send().await.status, 200);
    assert_eq!(groups_of(&server, "ann"), "");
    assert_eq!(server.app.views().stored_rows(&"/alpha".into(), Kind::User).count(), 0);
}

/// Concurrent writes of one group do not fail.
#[apply(async_test!)]
async fn many_join_at_once() {
    let server = setup().await;
    server.create_group(ALPHA, "ops", &[], &[]).await;
    let names: Vec<String> = (0..60).map(|n| format!("user{n:02}")).collect();
    for name in &names {
        let user = json!({"username": name, "userpassword": null});
        assert_eq!(server.admin_send("POST", &format!("{ALPHA}/users?_action=create"), user).await.status, 201);
    }

    // Retries have a time limit, which a busy machine would reach.
    let _clock = quorate_base::testing::ManualClock::stop();
    let joins = names.iter().map(async |name| {
        let path = format!("{ALPHA}/users/{name}/groups?_action=updateMemberships");
        server.admin_send("POST", &path, json!({"groups": ["ops"]})).await.status
    });
    assert_eq!(futures_util::future::join_all(joins).await, vec![200; names.len()]);
    assert_eq!(server.admin_get(&format!("{GROUPS}/ops")).await.json["members"]["uniqueMember"], json!(names));

    let renamings = (0..60).map(async |n| {
        server.admin_send("PUT", &format!("{GROUPS}/ops"), json!({"description": [format!("{n}")]})).await.status
    });
    assert_eq!(futures_util::future::join_all(renamings).await, vec![200; 60]);
}

/// Long names make a group of a few thousand larger than a log entry.
#[apply(async_test!)]
async fn a_group_larger_than_a_log_entry_is_one_group() {
    let (server, alpha) = (setup().await, RealmPath::from("/alpha"));
    let names: Vec<String> = (0..5000).map(|n| format!("{n:0240}")).collect();
    for some in names.chunks(1000) {
        let user = |name: &String| {
            put(
                DocumentKey::new(&alpha, Kind::User, name),
                Precondition::Absent,
                &json!({"username": name}),
                Vec::new(),
                false,
            )
        };
        quorate_app::testing::write(&server.app, some.iter().map(user).collect()).await.expect("writes");
    }
    let path = format!("{GROUPS}/all");
    let set = async |members: &[String]| server.admin_send("PUT", &path, json!({"uniqueMember": members})).await.status;
    let holds = async |members: &[String]| {
        assert!(server.admin_get(&path).await.json["members"]["uniqueMember"] == json!(members));
        for name in &names {
            assert_eq!(groups_of(&server, name), if members.binary_search(name).is_ok() { "all" } else { "" });
        }
    };
    assert_eq!(set(&[&names[..4200], &["nobody".to_owned()]].concat()).await, 400);
    assert_eq!(server.admin_get(&path).await.status, 404, "nothing of it was written");
    assert_eq!(set(&names[..4200]).await, 201);
    holds(&names[..4200]).await;
    server.create_group(ALPHA, "all-others", &["bob"], &[]).await;
    let listed = server.admin_get(&format!("{GROUPS}?_queryFilter=true")).await.json;
    assert_eq!(listed["resultCount"], 2);
    assert_eq!(listed["result"][0]["uniqueMember"].as_array().map(Vec::len), Some(4200));
    assert_eq!(server.admin_get(&format!("{path}%091")).await.status, 404, "a segment is no group");

    let mut members: Vec<String> = names.iter().step_by(2).cloned().collect();
    assert_eq!(set(&members).await, 200);
    holds(&members).await;

    // One member leaves a segment and another joins: both change the group's revision.
    let revision = server.admin_get(&path).await.json["_rev"].as_str().expect("a revision").to_owned();
    assert_eq!(server.admin("DELETE", &format!("{ALPHA}/users/{}", members.remove(2000))).send().await.status, 200);
    assert_eq!(server.admin("DELETE", &path).header("If-Match", &revision).send().await.status, 412);
    let join =
        server.admin_send("POST", &format!("{ALPHA}/users/ann?_action=setGroups"), json!({"groups": ["all"]})).await;
    assert_eq!(join.status, 200);
    members.push("ann".to_owned());
    holds(&members).await;

    assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
    assert_eq!(server.app.views().stored_rows(&alpha, Kind::Group).count(), 1);
    assert!(members.iter().all(|name| groups_of(&server, name).is_empty()));
}
