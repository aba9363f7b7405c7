use super::*;
use crate::api::{Api, InvalidApi, Requirement, Route};
use serde_json::json;
use std::borrow::Cow;

fn api(routes: Value) -> std::result::Result<Api, InvalidApi> {
    Api::parse("shop", &json!({"scopes": ["read"], "routes": routes}))
}

fn with_when(when: Value) -> Value {
    json!({"path": "/{org}/{id}", "scopes": [], "when": when})
}

fn template(group: &str) -> GroupTemplate {
    let api = api(json!([with_when(json!([{"group": group}]))])).unwrap();
    match api.routes[0].alternatives()[0].group.clone() {
        Some(GroupName::Template(template)) => template,
        other => panic!("{other:?} is no template"),
    }
}

#[test]
fn each_member_reads_back_and_is_unknown_to_release_0_4() {
    assert!(api(json!([{"path": "/a/{id}", "scopes": []}])).unwrap().is_readable_by_release_0_4());

    for route in [
        json!({"path": "/a", "deny": true}),
        json!({"path": "/a", "scopes": [], "subjectType": "user"}),
        json!({"path": "/a", "public": true, "allowUpgrade": false}),
        json!({"path": "/a", "scopes": [], "websocketToken": true}),
        with_when(json!([])),
        with_when(json!([{"params": {"id": "user.subject", "org": "user.departmentNumber"}, "client": "web"}])),
        with_when(json!([{"params": {"id": "user.name"}}, {"params": {"id": "client.id"}}])),
        with_when(json!([{"group": "support"}, {"group": "t-{org}:{id}"}, {"group": "a{{b}}"}, {"group": "{{{id}}}"}])),
    ] {
        let api = api(json!([route])).unwrap();
        assert_eq!(api.to_json()["routes"][0], route);
        assert!(!api.is_readable_by_release_0_4() && !api.is_readable_by_release_0_3(), "{route}");
    }
}

#[test]
fn flags_may_be_text_in_files() {
    let routes = json!([{"path": "/a", "deny": "true"}, {"path": "/b", "scopes": [], "allowUpgrade": "no"}]);
    let api = Api::parse_in_file("shop", &json!({"scopes": ["read"], "routes": routes})).unwrap();

    assert_eq!(api.routes[0].requirement, Requirement::Deny);
    assert!(!api.routes[1].allows_upgrade);
}

#[test]
fn an_error_names_the_field() {
    let one = |alternative: Value| with_when(json!([alternative]));
    let of_client = |when: Value| json!({"path": "/{id}", "scopes": [], "subjectType": "client", "when": when});

    for (route, field) in [
        (json!({"path": "/a", "deny": null, "scopes": []}), "deny"),
        (json!({"path": "/a", "deny": true, "scopes": []}), "deny"),
        (json!({"path": "/a", "deny": true, "public": true}), "deny"),
        (json!({"path": "/a", "deny": false}), "scopes"),
        (json!({"path": "/a", "deny": true, "mfa": true}), "mfa"),
        (json!({"path": "/a", "deny": true, "when": []}), "when"),
        (json!({"path": "/a", "public": true, "when": [{"client": "web"}]}), "when"),
        (json!({"path": "/a", "public": true, "subjectType": "user"}), "subjectType"),
        (json!({"path": "/a", "scopes": [], "subjectType": null}), "subjectType"),
        (json!({"path": "/a", "scopes": [], "subjectType": "robot"}), "subjectType"),
        (json!({"path": "/a", "scopes": [], "subjectType": "client", "maxAge": 5}), "maxAge"),
        (json!({"path": "/a", "scopes": [], "allowUpgrade": null}), "allowUpgrade"),
        (json!({"path": "/a", "scopes": [], "allowUpgrade": false, "websocketToken": true}), "websocketToken"),
        (json!({"path": "/{id}/{id}", "scopes": [], "when": [{"params": {"id": "user.name"}}]}), "when[0].params.id"),
        (with_when(json!(null)), "when"),
        (with_when(json!({"group": "support"})), "when"),
        (with_when(json!(vec![json!({"client": "web"}); MAX_CONDITIONS + 1])), "when"),
        (one(json!(null)), "when[0]"),
        (one(json!({})), "when[0]"),
        (one(json!({"groups": "support"})), "when[0].groups"),
        (one(json!({"client": "web", "group": null})), "when[0].group"),
        (one(json!({"client": ""})), "when[0].client"),
        (one(json!({"client": "{id}"})), "when[0].client"),
        (one(json!({"params": {}})), "when[0].params"),
        (one(json!({"params": {"user": "user.name"}})), "when[0].params.user"),
        (one(json!({"params": {"id": null}})), "when[0].params.id"),
        (one(json!({"params": {"id": "ada"}})), "when[0].params.id"),
        (one(json!({"params": {"id": "user."}})), "when[0].params.id"),
        (one(json!({"params": {"id": "user.Name"}})), "when[0].params.id"),
        (one(json!({"params": {"id": "client.name"}})), "when[0].params.id"),
        (one(json!({"group": "{org}"})), "when[0].group"),
        (one(json!({"group": "{org}-admins"})), "when[0].group"),
        (one(json!({"group": "t-{org}{id}"})), "when[0].group"),
        (one(json!({"group": "t-{other}"})), "when[0].group"),
        (one(json!({"group": "t-{org"})), "when[0].group"),
        (of_client(json!([{"client": "web"}, {"group": "support"}])), "when[1].group"),
        (of_client(json!([{"params": {"id": "user.subject"}}])), "when[0].params.id"),
    ] {
        assert_eq!(api(json!([route])).unwrap_err().field, format!("routes[0].{field}"), "{route}");
    }
}

#[test]
fn conditions_can_be_added_to_a_route() {
    let route = |requirement| Route::new(Vec::new(), "/{org}/{id}", requirement).unwrap();
    let when = json!([{"params": {"id": "user.name"}}]);

    let added = route(Requirement::AllOf(Vec::new())).with_when(&when).unwrap();
    assert_eq!(added.alternatives()[0].params[0].parameter.position, 1);
    assert_eq!(route(Requirement::Public).with_when(&when).unwrap_err().field, "when");
}

#[test]
fn a_template_names_a_group_for_one_list_of_values() {
    let expand = |group: &str, [org, id]: [&'static str; 2]| {
        template(group).expand(|name| Some(Cow::Borrowed(if name == "org" { org } else { id })))
    };

    assert_eq!(expand("t-{org}", ["a-b", ""]).as_deref(), Some("t-a-b"));
    assert_eq!(expand("t-{org}:{id}-admins", ["a-b", "c"]).as_deref(), Some("t-a-b:c-admins"));
    assert_eq!(expand("t-{id}", ["a", ""]), None);
    assert_eq!(expand("t-{org}-{id}", ["a-b", "c"]), None);
    assert_eq!(expand("t-{org}-{id}", ["a", "b-c"]), None);
    assert_eq!(expand("t-{org}--{id}", ["a-", "b"]), None);
}

#[test]
fn only_the_fixed_text_of_a_template_ignores_letter_case() {
    for (name, matches) in [("t-acme", true), ("T-acme", true), ("t-ACME", false), ("t-acme2", false), ("é", false)] {
        assert_eq!(template("t-{org}").matches(name, |_| Some(Cow::Borrowed("acme"))), matches, "{name}");
    }
}

#[test]
fn a_hidden_route_is_unsafe_if_the_earlier_one_may_require_less() {
    let any = json!({"path": "/*", "scopes": []});
    let of_users = json!({"path": "/{a}/{b}", "scopes": [], "subjectType": "user"});
    let support = with_when(json!([{"group": "support"}]));
    let own = with_when(json!([{"params": {"id": "user.name"}}]));
    let swapped = json!({"path": "/{id}/{org}", "scopes": [], "when": [{"params": {"id": "user.name"}}]});
    let either = with_when(json!([{"group": "support"}, {"client": "web"}]));

    for (first, second, is_unsafe) in [
        (&any, &json!({"path": "/a", "deny": true}), true),
        (&any, &json!({"path": "/a", "scopes": [], "allowUpgrade": false}), true),
        (&any, &with_when(json!([])), true),
        (&json!({"path": "/*", "scopes": [], "websocketToken": true}), &any, true),
        (&any, &of_users, true),
        (&any, &support, true),
        (&either, &support, true),
        (&swapped, &own, true),
        (&json!({"path": "/*", "deny": true}), &support, false),
        (&support, &either, false),
        (&support, &of_users, false),
        (&own, &own, false),
    ] {
        let void = api(json!([first, second])).unwrap().void_routes();
        assert_eq!(void.iter().map(|route| route.is_unsafe).collect::<Vec<_>>(), [is_unsafe], "{first} {second}");
    }
}
