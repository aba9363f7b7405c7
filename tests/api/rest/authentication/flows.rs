//! Typical tools: a console that builds a tree, and a command-line tool that exports and imports trees and scripts.

use super::{NODES, TREES, setup, without};
use crate::support::{Response, TestServer};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_rest_authn::authentication::trees::{FAILURE, SUCCESS};
use serde_json::{Value, json};

/// Builds a tree like a console: types, schema, template, nodes, tree. Then changes and deletes it.
#[apply(async_test!)]
async fn a_console_builds_a_journey() {
    let server = setup().await;
    let post = |path: String, body: Value| {
        let request = server.admin("POST", &path).header("Accept-API-Version", "protocol=2.1,resource=1.0");
        async move { request.json(&body).send().await }
    };
    assert_eq!(post(format!("{NODES}?_action=getAllTypes"), json!({})).await.status, 200);
    let mut ids = Vec::new();
    for (of_type, change) in [
        ("ValidatedUsernameNode", json!({})),
        ("ChoiceCollectorNode", json!({"choices": ["yes", "no"], "defaultChoice": "no", "prompt": "Sure?"})),
    ] {
        assert_eq!(post(format!("{NODES}/{of_type}?_action=schema"), json!({})).await.status, 200);
        let mut node = post(format!("{NODES}/{of_type}?_action=template"), json!({})).await.json;
        for (name, value) in change.as_object().expect("an object") {
            node[name] = value.clone();
        }
        let outcomes = post(format!("{NODES}/{of_type}?_action=listOutcomes"), node.clone()).await;
        assert_eq!(outcomes.status, 200, "{}", outcomes.text);
        let created = post(format!("{NODES}/{of_type}?_action=create"), node).await;
        assert_eq!(created.status, 201, "{}", created.text);
        assert_eq!(created.json["_outcomes"], outcomes.json);
        ids.push(created.json["_id"].as_str().expect("an id").to_owned());
    }
    let [username, choice] = ids.as_slice() else { panic!("two nodes") };
    let node = |of_type: &str, connections: Value| {
        json!({"displayName": of_type, "nodeType": of_type, "x": 100, "y": 5,
        "connections": connections})
    };
    let mut nodes = json!({});
    nodes[username] = node("ValidatedUsernameNode", json!({"outcome": choice}));
    nodes[choice] = node("ChoiceCollectorNode", json!({"yes": SUCCESS, "no": FAILURE}));
    let tree = json!({"entryNodeId": username, "nodes": nodes, "enabled": true,
        "staticNodes": {"startNode": {"x": 50, "y": 25}, SUCCESS: {"x": 500, "y": 80}, FAILURE: {"x": 500, "y": 180}}});
    let path = format!("{TREES}/Asked");
    let created = server.admin("PUT", &path).header("If-None-Match", "*").json(&tree).send().await;
    assert_eq!(created.status, 201, "{}", created.text);

    let mut moved = created.json.clone();
    moved["nodes"][choice]["x"] = json!(222.5);
    moved["enabled"] = json!(false);
    let saved =
        server.admin("PUT", &path).header("If-Match", created.header("ETag").expect("a tag")).json(&moved).send().await;
    assert_eq!(saved.status, 200, "{}", saved.text);
    let config = server.admin_get(&format!("{NODES}/ChoiceCollectorNode/{choice}")).await.json;
    let mut config = config;
    config["prompt"] = json!("Really?");
    assert_eq!(server.admin_send("PUT", &format!("{NODES}/ChoiceCollectorNode/{choice}"), config).await.status, 200);
    assert_eq!(server.admin_get(&path).await.json["nodes"][choice]["x"], 222.5);

    assert_eq!(
        server.admin("DELETE", &format!("{NODES}/ChoiceCollectorNode/{choice}")).send().await.status,
        200,
        "in use"
    );
    assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
    let left = server.admin_get(&format!("{NODES}/ValidatedUsernameNode/{username}")).await;
    assert_eq!(left.status, 200, "nodes outlive their tree");
}

async fn exported(server: &TestServer, path: &str, version: &str) -> Value {
    let reply: Response = server.admin("GET", path).header("Accept-API-Version", version).send().await;
    assert_eq!(reply.status, 200, "{path}: {}", reply.text);
    reply.json
}

/// Exports a tree with a page and a script, and imports it into another realm twice, because imports are repeated.
#[apply(async_test!)]
async fn a_command_line_moves_a_journey() {
    let server = setup().await;
    server.create_realm("beta").await;
    let of = |path: &str, realm: &str| path.replace("/alpha/", &format!("/{realm}/"));
    let (page, inner, decision) = (
        "11111111-0000-4000-8000-000000000001",
        "11111111-0000-4000-8000-000000000002",
        "11111111-0000-4000-8000-000000000003",
    );
    let script = "22222222-0000-4000-8000-000000000001";
    let scripts = "/realms/root/realms/alpha/scripts";
    let body = json!({"name": "Decide", "script": STANDARD.encode("outcome = 'yes';"), "language": "JAVASCRIPT",
        "context": "AUTHENTICATION_TREE_DECISION_NODE"});
    assert_eq!(server.admin_send("PUT", &format!("{scripts}/{script}"), body).await.status, 201);
    let children = json!([{"_id": inner, "nodeType": "UsernameCollectorNode", "displayName": "User"}]);
    for (of_type, id, config) in [
        ("UsernameCollectorNode", inner, json!({})),
        ("PageNode", page, json!({"nodes": children, "pageHeader": {"en": "Hello"}, "stage": "one"})),
        ("ScriptedDecisionNode", decision, json!({"script": script, "outcomes": ["yes"]})),
    ] {
        assert_eq!(server.admin_send("PUT", &format!("{NODES}/{of_type}/{id}"), config).await.status, 201);
    }
    let node = |of_type: &str, connections: Value| {
        json!({"displayName": of_type, "nodeType": of_type, "x": 1, "y": 2,
        "connections": connections})
    };
    let mut nodes = json!({});
    nodes[page] = node("PageNode", json!({"outcome": decision}));
    nodes[decision] = node("ScriptedDecisionNode", json!({"yes": SUCCESS}));
    let tree = json!({"entryNodeId": page, "nodes": nodes, "identityResource": "managed/alpha_user"});
    assert_eq!(server.admin_send("PUT", &format!("{TREES}/Moved"), tree).await.status, 201);

    // Export: the tree, its nodes, the nodes on the page, the script.
    let (v1, scripted) = ("protocol=2.1,resource=1.0", "protocol=2.0,resource=1.0");
    let tree = exported(&server, &format!("{TREES}/Moved"), v1).await;
    let mut configs = Vec::new();
    for (id, node) in tree["nodes"].as_object().expect("nodes") {
        let of_type = node["nodeType"].as_str().expect("a type").to_owned();
        configs.push((of_type.clone(), exported(&server, &format!("{NODES}/{of_type}/{id}"), v1).await));
    }
    let on_page = configs.iter().find(|(of_type, _)| of_type == "PageNode").map(|(_, page)| page["nodes"][0].clone());
    let on_page = on_page.expect("a child");
    let of_type = on_page["nodeType"].as_str().expect("a type").to_owned();
    let id = on_page["_id"].as_str().expect("an id");
    configs.push((of_type.clone(), exported(&server, &format!("{NODES}/{of_type}/{id}"), v1).await));
    let source = exported(&server, &format!("{scripts}/{script}"), scripted).await;

    // Import: scripts, nodes on pages, other nodes, then the tree, all as exported.
    configs.reverse();
    for expected in [201, 200] {
        let target = of(scripts, "beta");
        let put = server.admin("PUT", &format!("{target}/{script}")).header("Accept-API-Version", scripted);
        let put = put.json(&source).send().await;
        assert_eq!(put.status, expected, "{}", put.text);
        for (of_type, config) in &configs {
            let id = config["_id"].as_str().expect("an id");
            let path = format!("{}/{of_type}/{id}", of(NODES, "beta"));
            let put = server.admin("PUT", &path).header("Accept-API-Version", v1).json(config).send().await;
            assert_eq!(put.status, expected, "{}", put.text);
            let plain = |value: &Value| without(value.clone(), &["_rev"]);
            assert_eq!(plain(&put.json), plain(config));
        }
        let path = format!("{}/Moved", of(TREES, "beta"));
        let put = server.admin("PUT", &path).header("Accept-API-Version", v1).json(&tree).send().await;
        assert_eq!(put.status, expected, "{}", put.text);
        assert_eq!(without(put.json, &["_rev"]), without(tree.clone(), &["_rev"]));
    }

    // An unknown attribute of another release: the error lists the valid ones, so that the tool can drop it and
    // continue.
    let mut newer = tree.clone();
    newer["brandNew"] = json!(true);
    let refused = server.admin_send("PUT", &format!("{}/Moved", of(TREES, "beta")), newer).await;
    assert_eq!(refused.error(), (400, "Invalid attribute specified."));
    let valid = refused.json["detail"]["validAttributes"].as_array().cloned().expect("names");
    assert!(valid.contains(&json!("entryNodeId")) && !valid.contains(&json!("brandNew")));
}

/// Creates a tree as manuals of gateways describe it: a page with name and password, and a decision, without Zero Page
/// Login.
async fn gateway_journey(server: &TestServer) {
    let (page, name, password, decision) = ("gw-page", "gw-name", "gw-password", "gw-decision");
    let child = |id: &str, of_type: &str| json!({"_id": id, "nodeType": of_type, "displayName": id});
    let children = json!([child(name, "UsernameCollectorNode"), child(password, "PasswordCollectorNode")]);
    for (of_type, id, config) in [
        ("UsernameCollectorNode", name, json!({})),
        ("PasswordCollectorNode", password, json!({})),
        ("PageNode", page, json!({"nodes": children})),
        ("AgentDataStoreDecisionNode", decision, json!({})),
    ] {
        assert_eq!(server.admin_send("PUT", &format!("{NODES}/{of_type}/{id}"), config).await.status, 201, "{of_type}");
    }
    let node = |of_type: &str, connections: Value| json!({"displayName": of_type, "nodeType": of_type, "connections": connections});
    let nodes = json!({page: node("PageNode", json!({"outcome": decision})),
        decision: node("AgentDataStoreDecisionNode", json!({"true": SUCCESS, "false": FAILURE}))});
    let tree = json!({"entryNodeId": page, "nodes": nodes});
    let reply = server.admin_send("PUT", &format!("{TREES}/Gateways"), tree).await;
    assert_eq!(reply.status, 201, "{}", reply.text);
}

/// Runs the shipped trees, and the default chain.
#[apply(async_test!)]
async fn shipped_journeys_let_in_whom_they_should() {
    let server = setup().await;
    let realm = "/realms/root/realms/alpha";
    let user = json!({"username": "demo", "userpassword": "correct horse"});
    assert_eq!(server.admin_send("POST", &format!("{realm}/users?_action=create"), user).await.status, 201);
    let agent = server
        .admin_send(
            "PUT",
            &format!("{realm}/realm-config/agents/IdentityGatewayAgent/gate"),
            json!({"userpassword": "open sesame"}),
        )
        .await;
    assert_eq!(agent.status, 201, "{}", agent.text);
    gateway_journey(&server).await;
    let ask = |query: &str| {
        let path = format!("{realm}/authenticate{query}");
        server.rest("POST", &path).header("Content-Type", "application/json")
    };
    let service = |name: &str| format!("?authIndexType=service&authIndexValue={name}");
    for (name, who, secret, status) in [
        ("Example", "demo", "correct horse", 200),
        ("Example", "demo", "wrong horse", 401),
        ("Example", "gate", "open sesame", 401),
        ("Agent", "gate", "open sesame", 200),
        ("Agent", "demo", "correct horse", 401),
        ("AgentLogin", "gate", "open sesame", 200),
        ("AgentLogin", "gate", "close sesame", 401),
        ("Gateways", "gate", "open sesame", 200),
        ("Gateways", "gate", "close sesame", 401),
        ("Gateways", "demo", "correct horse", 401),
    ] {
        let reply =
            ask(&service(name)).header("X-OpenAM-Username", who).header("X-OpenAM-Password", secret).send().await;
        assert_eq!(reply.status, status, "{name} {who}: {}", reply.text);
        assert_eq!(reply.json["tokenId"].is_string(), status == 200);
    }
    assert_eq!(ask(&service("Agent")).send().await.status, 401, "it asks nobody");
    for (query, who, secret) in [
        (service("AgentLogin"), "gate", "open sesame"),
        (service("ldapService"), "demo", "correct horse"),
        (String::new(), "demo", "correct horse"),
    ] {
        let mut step = ask(&query).send().await.json;
        assert_eq!(step["callbacks"].as_array().map(Vec::len), Some(2), "both on one page: {step}");
        for (n, value) in [who, secret].into_iter().enumerate() {
            step["callbacks"][n]["input"][0]["value"] = json!(value);
        }
        let done = ask("").json(&step).send().await;
        assert!(done.status == 200 && done.json["tokenId"].is_string(), "{query}: {}", done.text);
    }
    // A disabled tree, and a deleted one.
    let path = format!("{TREES}/Example");
    let mut tree = server.admin_get(&path).await.json;
    tree["enabled"] = json!(false);
    assert_eq!(server.admin_send("PUT", &path, tree).await.status, 200);
    assert_eq!(ask(&service("Example")).send().await.error(), (400, "No Configuration found"));
    assert_eq!(server.admin("DELETE", &path).send().await.status, 200);
    assert_eq!(ask(&service("Example")).send().await.error(), (400, "No Configuration found"));
}
