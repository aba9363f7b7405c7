use crate::support::TestServer;
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};

const PATH: &str = "/node-designer/node-type";
const NODES: &str = "/realms/root/realm-config/authentication/authenticationtrees/nodes";

fn node_type(service: &str) -> Value {
    json!({"_id": format!("{service}-1"), "serviceName": service, "displayName": "ALU", "description": "Calculates",
        "outcomes": ["Success"], "errorOutcome": true, "script": "outcome = 'Success'", "tags": ["math"],
        "properties": {"operator": {"type": "STRING", "required": true}}, "later": {"added": 1}})
}

#[apply(async_test!)]
async fn node_types_are_kept_as_they_are() {
    let server = TestServer::new().await;
    let created = server.admin_send("PUT", &format!("{PATH}/alu-1"), node_type("alu")).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let mut shown = server.admin_get(&format!("{PATH}/alu-1")).await.json;
    assert!(shown.as_object_mut().expect("an object").remove("_rev").is_some());
    assert_eq!(shown, node_type("alu"));
    assert_eq!(server.admin_get(&format!("{PATH}?_queryFilter=true")).await.json["resultCount"], 1);
    for (id, body) in [
        ("alu-2", node_type("alu")),
        ("a-b-1", node_type("a-b")),
        ("x-1", json!({"displayName": "X"})),
        ("x-1", json!({"serviceName": "x"})),
        ("x-1", json!({"serviceName": "x", "displayName": "X", "outcomes": "all"})),
        ("x-1", json!({"serviceName": "x", "displayName": "X", "script": "x".repeat(600_000)})),
        ("alu-1", node_type("other")),
    ] {
        let refused = server.admin_send("PUT", &format!("{PATH}/{id}"), body).await;
        assert!((400..=413).contains(&refused.status), "{id} {}", refused.text);
    }
    server.create_user("/realms/root", "demo").await;
    let demo = server.session(&RealmPath::root(), Kind::User, "demo").await;
    assert_eq!(server.rest("GET", &format!("{PATH}/alu-1")).session(&demo).send().await.status, 403);

    // Its nodes have its outcomes.
    let listed = server.admin_send("POST", &format!("{NODES}?_action=getAllTypes"), json!({})).await;
    let types = listed.json["result"].as_array().expect("a list");
    assert!(types.iter().any(|known| known["_id"] == "designer-alu" && known["name"] == "ALU"), "{}", listed.text);
    let node = server.admin_send("PUT", &format!("{NODES}/designer-alu/n1"), json!({"operator": "ADD"})).await;
    let outcomes =
        json!([{"id": "Success", "displayName": "Success"}, {"id": "Script Error", "displayName": "Script Error"}]);
    assert_eq!((&node.json["operator"], &node.json["_outcomes"]), (&json!("ADD"), &outcomes), "{}", node.text);
    assert_eq!(node.header("Warning"), None);
    let told = server.admin_send("POST", &format!("{NODES}/designer-alu?_action=listOutcomes"), json!({})).await;
    assert_eq!(told.json, outcomes, "{}", told.text);

    assert_eq!(server.admin("DELETE", &format!("{PATH}/alu-1")).send().await.status, 200);
    assert_eq!(server.admin_get(&format!("{PATH}/alu-1")).await.status, 404);
}
