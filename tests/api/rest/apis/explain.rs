//! Explanations of the decisions of an API, and the decision log.

use super::{ALPHA, allowed, assert_invalid, expect, policy_sets::policy, populated, send, setup, stock};
use crate::support::{TestServer, oauth2::merged};
use quorate_app::audit::{Audit, AuditSettings};
use serde_json::{Value, json};
use std::{sync::mpsc, time::Duration};

const EXPLAIN: &str = "apis/stock?_action=explain";

fn question(claims: Value) -> Value {
    json!({"application": "stock", "resources": ["api://stock/read"], "subject": {"claims": claims}})
}

#[apply(async_test!)]
async fn explain_names_the_expired_rule_of_the_client_and_scope() {
    const END: &str = "2020-01-01T00:00:00Z";
    let server = setup().await;
    let access = json!({"access": [
        {"client": "web", "scopes": ["read"], "expires": END},
        {"client": "orders", "scopes": ["write"], "expires": END},
        {"client": "orders", "scopes": ["read"], "expires": END},
    ]});
    expect(&server, 201, "PUT", "apis/stock", merged(stock(), &access)).await;

    let result = expect(&server, 200, "POST", EXPLAIN, json!({"client": "orders", "scopes": ["read"]})).await;
    let policies = result["explanations"][0]["policies"].as_array().expect("policies");
    let expired = policies.iter().filter_map(|policy| Some(json!([policy["policy"], policy.get("expired")?])));
    assert_eq!(expired.collect::<Value>(), json!([["stock/access[2]", END]]));
}

#[apply(async_test!)]
async fn explain_names_the_deciding_rule_or_policy() {
    let server = setup().await;
    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    let result = expect(&server, 200, "POST", EXPLAIN, json!({"client": "web", "user": "ADA"})).await;
    assert_eq!((&result["allowed"], &result["denied"]), (&json!(["read"]), &json!(["write"])));
    let rows = &result["explanations"];
    assert_eq!((&rows[0]["resource"], &rows[1]["resource"]), (&json!("api://stock/read"), &json!("api://stock/write")));
    assert_eq!((&rows[0]["deciding"], &rows[1]["deciding"]), (&json!({"GRANT": ["stock/access[1]"]}), &json!({})));
    assert_eq!(allowed(&server, json!({"client": "web"})).await, json!([]));
    assert_eq!(allowed(&server, json!({"client": "orders", "user": "ada"})).await, json!([]));

    let office = json!({"condition": {"type": "IPv4", "startIp": "192.0.2.0", "endIp": "192.0.2.255"}});
    expect(&server, 201, "POST", "policies?_action=create", merged(policy("orders", "write", false), &office)).await;
    let from =
        |address: &str| json!({"client": "orders", "scopes": ["api://stock/write", "write"], "address": address});
    assert_eq!(allowed(&server, from("198.51.100.1")).await, json!(["write"]));
    let result = expect(&server, 200, "POST", EXPLAIN, from("192.0.2.7")).await;
    assert_eq!(result["denied"], json!(["write"]));
    assert_eq!(result["explanations"][0]["deciding"], json!({"GRANT": ["by-hand"]}));

    for (field, body) in [
        ("client", json!({})),
        ("client", json!({"client": "nobody"})),
        ("user", json!({"client": "web", "user": "nobody"})),
        ("scopes", json!({"client": "web", "scopes": "read"})),
        ("scopes[1]", json!({"client": "web", "scopes": ["read", "admin"]})),
        ("address", json!({"client": "web", "address": "localhost"})),
        ("group", json!({"client": "web", "group": "warehouse"})),
    ] {
        assert_invalid(&send(&server, "POST", EXPLAIN, body).await, field);
    }
    expect(&server, 404, "POST", "apis/hr?_action=explain", json!({"client": "web"})).await;
}

#[apply(async_test!)]
async fn the_largest_api_is_explained_in_a_bounded_response() {
    let server = setup().await;
    let scopes: Vec<String> = (0..200).map(|n| format!("s{n:03}")).collect();
    let rules = scopes.iter().cycle().take(999).map(|scope| json!({"client": "web", "scopes": [scope]}));
    let access: Value = rules.chain([json!({"client": "orders", "scopes": ["s199"]})]).collect();
    expect(&server, 201, "PUT", "apis/stock", json!({"scopes": scopes, "access": access})).await;
    let result = expect(&server, 200, "POST", EXPLAIN, json!({"client": "orders"})).await;
    assert_eq!(result["allowed"], json!(["s199"]));
    let rows = result["explanations"].as_array().expect("rows");
    assert_eq!(rows[199]["deciding"], json!({"GRANT": ["stock/access[999]"]}));
    let listed: usize = rows.iter().map(|row| row["policies"].as_array().expect("policies").len()).sum();
    assert_eq!((listed, &rows[0]["omitted"]), (1000, &json!(995)));
}

#[apply(async_test!)]
async fn dry_runs_of_policies_complete_the_subject_as_for_a_token() {
    let server = setup().await;
    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    let rule = |index: u8| json!({"GRANT": [format!("stock/access[{index}]")]});
    for (claims, deciding) in [
        (json!({"sub": "orders"}), rule(0)),
        (json!({"subject": "orders"}), rule(0)),
        (json!({"sub": "orders", "subject": "orders", "client": "orders"}), rule(0)),
        (json!({"sub": "ada", "client": "web"}), rule(1)),
        (json!({"sub": "bob", "client": "web"}), json!({})),
        (json!({"sub": "orders", "subject_type": "user"}), json!({})),
    ] {
        let body = merged(question(claims.clone()), &json!({"explain": true}));
        for action in ["explain", "whatif"] {
            let rows = expect(&server, 200, "POST", &format!("policies?_action={action}"), body.clone()).await;
            assert_eq!(rows[0]["deciding"], deciding, "{action} {claims}");
        }
    }
    let orders = question(json!({"sub": "orders"}));
    let evaluated = expect(&server, 200, "POST", "policies?_action=evaluate", orders.clone()).await;
    assert_eq!(evaluated[0]["actions"], json!({}), "a real decision sees only the given claims");

    for (client, is_granted) in [("orders", false), ("web", true)] {
        let changed = merged(orders.clone(), &json!({"keepStored": true, "policies": [policy(client, "read", false)]}));
        let rows = expect(&server, 200, "POST", "policies?_action=whatif", changed).await;
        assert_eq!(rows[0]["actions"], json!({"GRANT": is_granted}), "a denial for {client}");
    }
}

#[apply(async_test!)]
async fn dry_runs_show_a_profile_only_to_callers_who_may_read_it() {
    let server = setup().await;
    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    let returns_name = json!({"resourceAttributes": [{"type": "User", "propertyName": "cn"}]});
    expect(&server, 201, "POST", "policies?_action=create", merged(policy("edge", "read", true), &returns_name)).await;
    server.create_group(ALPHA, "admins", &["bob"], &["PolicyAdmin"]).await;
    let bob = server.alpha_session("bob").await;
    let for_ada = merged(question(json!({"sub": "ada", "client": "edge"})), &json!({"keepStored": true}));
    for (path, body, row) in [
        (EXPLAIN, json!({"client": "edge", "user": "ada"}), "/explanations/0"),
        ("policies?_action=explain", for_ada.clone(), "/0"),
        ("policies?_action=whatif", for_ada, "/0"),
    ] {
        for (session, attributes) in [(&server.admin, json!({"cn": ["Demo User"]})), (&bob, json!({}))] {
            let response = server.rest("POST", &format!("{ALPHA}/{path}")).session(session).json(&body).send().await;
            let row = response.json.pointer(row).unwrap_or_else(|| panic!("{path}: {}", response.text));
            assert_eq!((&row["actions"], &row["attributes"]), (&json!({"GRANT": true}), &attributes), "{path}");
        }
    }
}

#[apply(async_test!)]
async fn the_decision_log_names_the_rule() {
    let (sender, events) = mpsc::channel();
    let audit = Audit::to(AuditSettings::default(), move |event| drop(sender.send(event))).expect("a thread");
    let server = populated(TestServer::with_audit(audit).await).await;
    expect(&server, 201, "PUT", "apis/stock", stock()).await;
    server.token("orders", "api://stock/write").await;
    let event = events.recv_timeout(Duration::from_secs(10)).expect("an event");
    assert_eq!((event.set.as_str(), event.resource.as_str()), ("stock", "api://stock/write"));
    assert_eq!(json!(event.actions), json!({"GRANT": true}));
    assert!(event.policy_names().contains(&"stock/access[0]"), "{:?}", event.policy_names());
}

#[apply(async_test!)]
async fn a_cached_decision_has_the_event_of_an_evaluated_one() {
    let (sender, events) = mpsc::channel();
    let audit = Audit::to(AuditSettings::default(), move |event| drop(sender.send(event))).expect("a thread");
    let server = populated(TestServer::with_audit(audit).await).await;

    let events_with = async |status: u16, rule: Value| {
        expect(&server, status, "PUT", "apis/stock", merged(stock(), &json!({"access": [rule]}))).await;
        server.token("orders", "api://stock/write api://stock/read").await;

        [(); 2].map(|()| {
            let event = events.recv_timeout(Duration::from_secs(10)).expect("an event");
            assert!(event.transaction.is_some());
            json!([
                event.purpose.name(),
                event.set,
                event.resource,
                event.actions,
                event.policy_names(),
                event.subject()
            ])
        })
    };

    // A rule that expires is evaluated for each request.
    let rule = json!({"client": "orders", "scopes": ["write"]});
    let evaluated = events_with(201, merged(rule.clone(), &json!({"expires": "2099-01-01T00:00:00Z"}))).await;

    assert_eq!([&evaluated[0][3], &evaluated[1][3]], [&json!({"GRANT": true}), &json!({})]);
    assert_eq!(events_with(200, rule).await, evaluated);
}
