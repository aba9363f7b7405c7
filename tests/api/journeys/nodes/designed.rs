use crate::support::journeys::{Am, output};
use quorate_authn::journey::nodes::designed::key;
use quorate_raft::Kind;
use serde_json::{Value, json};

/// Runs a node of the type `alu` with this script. Returns its outcome, or the status of an error.
async fn run(am: &Am, more: Value, script: &str, config: Value) -> String {
    let mut node_type = json!({"serviceName": "alu", "displayName": "ALU", "outcomes": ["Less", "More"],
        "errorOutcome": true, "inputs": [], "script": script, "properties": {
            "limit": {"type": "NUMBER", "required": true}, "names": {"type": "STRING", "multivalued": true},
            "note": {"type": "STRING"}}});
    for (name, value) in more.as_object().into_iter().flatten() {
        node_type[name] = value.clone();
    }
    am.put(Kind::Settings, &key("alu-1").id, &node_type).await;
    let before = [("name", "UsernameCollectorNode", json!({}), &[("outcome", "node")][..])];
    am.asks(&before, "designer-alu", config, &["Less", "More", "Script Error"]).await;
    let reply = am.answer(&am.start("Asks").await, &["demo".into()]).await;
    if reply.status == 200 { output(&reply, "prompt").to_owned() } else { reply.status.to_string() }
}

#[actix_web::test]
async fn a_script_decides_with_the_properties_of_its_node() {
    let am = Am::new().await;
    let script = "var name = nodeState.get('username');
        if (typeof properties.limit !== 'number' || properties.names.length !== 0) throw new Error('odd');
        if (typeof properties.note !== 'undefined' || properties.other) throw new Error('odd');
        action.goTo(name.length < properties.limit ? 'Less' : 'More');";
    for (limit, outcome) in [(5, "Less"), (4, "More")] {
        assert_eq!(run(&am, json!({}), script, json!({"limit": limit, "other": 1})).await, outcome);
    }
    let listed = "outcome = properties.names.indexOf('x') === 1 && properties.note === 'n' ? 'More' : 'Less'";
    assert_eq!(run(&am, json!({}), listed, json!({"limit": 1, "names": ["a", "x"], "note": "n"})).await, "More");
}

#[actix_web::test]
async fn a_script_that_fails_has_an_outcome_of_its_own() {
    let am = Am::new().await;
    let config = json!({"limit": 1});
    for script in ["throw new Error('no')", "outcome = 'Other'", "var x = 1;", "outcome = ", ""] {
        assert_eq!(run(&am, json!({}), script, config.clone()).await, "Script Error", "{script}");
        assert_eq!(run(&am, json!({"errorOutcome": false}), script, config.clone()).await, "401", "{script}");
    }
    assert_eq!(run(&am, json!({}), "outcome = 'Less'", json!({})).await, "401", "a property is missing");
}

#[actix_web::test]
async fn a_node_needs_its_type() {
    let am = Am::new().await;
    am.tree("Lost", &[("x", "designer-lost", json!({}), &[("a", "SUCCESS")])]).await;
    assert_eq!(am.start("Lost").await.status, 401);
}
