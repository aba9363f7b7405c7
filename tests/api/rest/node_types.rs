use crate::support::rest::Rig;
use quorate_raft::{Kind, RealmPath};
use serde_json::{Value, json};

const PATH: &str = "/node-designer/node-type";
const NODES: &str = "/realms/root/realm-config/authentication/authenticationtrees/nodes";

fn node_type(service: &str) -> Value {
    json!({"_id": format!("{service}-1"), "serviceName": service, "displayName": "ALU", "description": "Calculates",
        "outcomes": ["Success"], "errorOutcome": true, "script": "outcome = 'Success'", "tags": ["math"],
        "properties": {"operator": {"type": "STRING", "required": true}}, "later": {"added": 1}})
}

#[actix_web::test]
async fn node_types_are_kept_as_they_are() {
    let rig = Rig::new().await;
    let created = rig.send("PUT", &format!("{PATH}/alu-1"), node_type("alu")).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let mut shown = rig.get(&format!("{PATH}/alu-1")).await.json;
    assert!(shown.as_object_mut().expect("an object").remove("_rev").is_some());
    assert_eq!(shown, node_type("alu"));
    assert_eq!(rig.get(&format!("{PATH}?_queryFilter=true")).await.json["resultCount"], 1);
    for (id, body) in [
        ("alu-2", node_type("alu")),
        ("a-b-1", node_type("a-b")),
        ("x-1", json!({"displayName": "X"})),
        ("x-1", json!({"serviceName": "x"})),
        ("x-1", json!({"serviceName": "x", "displayName": "X", "outcomes": "all"})),
        ("x-1", json!({"serviceName": "x", "displayName": "X", "script": "x".repeat(600_000)})),
        ("alu-1", node_type("other")),
    ] {
        let refused = rig.send("PUT", &format!("{PATH}/{id}"), body).await;
        assert!((400..=413).contains(&refused.status), "{id} {}", refused.text);
    }
    rig.user("/realms/root", "demo").await;
    let demo = rig.session(&RealmPath::root(), Kind::User, "demo").await;
    assert_eq!(rig.ask("GET", &format!("{PATH}/alu-1")).session(&demo).go().await.status, 403);

    // Its nodes have its outcomes.
    let listed = rig.send("POST", &format!("{NODES}?_action=getAllTypes"), json!({})).await;
    let types = listed.json["result"].as_array().expect("a list");
    assert!(types.iter().any(|known| known["_id"] == "designer-alu" && known["name"] == "ALU"), "{}", listed.text);
    let node = rig.send("PUT", &format!("{NODES}/designer-alu/n1"), json!({"operator": "ADD"})).await;
    let outcomes =
        json!([{"id": "Success", "displayName": "Success"}, {"id": "Script Error", "displayName": "Script Error"}]);
    assert_eq!((&node.json["operator"], &node.json["_outcomes"]), (&json!("ADD"), &outcomes), "{}", node.text);
    assert_eq!(node.header("Warning"), None);
    let told = rig.send("POST", &format!("{NODES}/designer-alu?_action=listOutcomes"), json!({})).await;
    assert_eq!(told.json, outcomes, "{}", told.text);

    assert_eq!(rig.admin("DELETE", &format!("{PATH}/alu-1")).go().await.status, 200);
    assert_eq!(rig.get(&format!("{PATH}/alu-1")).await.status, 404);
}
