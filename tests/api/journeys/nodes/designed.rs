use crate::support::{TestServer, journeys::output};
use quorate_app::state::records::authentication::NodeTypeDefinition;
use serde_json::{Value, json};

/// Runs a node of the type `alu` with this script. Returns its outcome, or the status of an error.
async fn run(server: &TestServer, more: Value, script: &str, config: Value) -> String {
    let mut node_type = json!({"serviceName": "alu", "displayName": "ALU", "outcomes": ["Less", "More"],
        "errorOutcome": true, "inputs": [], "script": script, "properties": {
            "limit": {"type": "NUMBER", "required": true}, "names": {"type": "STRING", "multivalued": true},
            "note": {"type": "STRING"}}});
    for (name, value) in more.as_object().into_iter().flatten() {
        node_type[name] = value.clone();
    }
    let key = NodeTypeDefinition::key("alu-1");
    server.put(key.kind, &key.id, &node_type).await;
    let before = [("name", "UsernameCollectorNode", json!({}), &[("outcome", "node")][..])];
    server.outcome_tree(&before, "designer-alu", config, &["Less", "More", "Script Error"]).await;
    let reply = server.submit(&server.start_journey("Asks").await, &["demo".into()]).await;
    if reply.status == 200 { output(&reply, "prompt").to_owned() } else { reply.status.to_string() }
}

#[apply(async_test!)]
async fn a_script_decides_with_the_properties_of_its_node() {
    let server = TestServer::for_journeys().await;
    let script = "var name = nodeState.get('username');
        if (typeof properties.limit !== 'number' || properties.names.length !== 0) throw new Error('odd');
        if (typeof properties.note !== 'undefined' || properties.other) throw new Error('odd');
        action.goTo(name.length < properties.limit ? 'Less' : 'More');";
    for (limit, outcome) in [(5, "Less"), (4, "More")] {
        assert_eq!(run(&server, json!({}), script, json!({"limit": limit, "other": 1})).await, outcome);
    }
    let listed = "outcome = properties.names.indexOf('x') === 1 && properties.note === 'n' ? 'More' : 'Less'";
    assert_eq!(run(&server, json!({}), listed, json!({"limit": 1, "names": ["a", "x"], "note": "n"})).await, "More");
}

#[apply(async_test!)]
async fn a_script_that_fails_has_an_outcome_of_its_own() {
    let server = TestServer::for_journeys().await;
    let config = json!({"limit": 1});
    for script in ["throw new Error('no')", "outcome = 'Other'", "var x = 1;", "outcome = ", ""] {
        assert_eq!(run(&server, json!({}), script, config.clone()).await, "Script Error", "{script}");
        assert_eq!(run(&server, json!({"errorOutcome": false}), script, config.clone()).await, "401", "{script}");
    }
    assert_eq!(run(&server, json!({}), "outcome = 'Less'", json!({})).await, "401", "a property is missing");
}

#[apply(async_test!)]
async fn a_node_needs_its_type() {
    let server = TestServer::for_journeys().await;
    server.tree("Lost", &[("x", "designer-lost", json!({}), &[("a", "SUCCESS")])]).await;
    assert_eq!(server.start_journey("Lost").await.status, 401);
}
