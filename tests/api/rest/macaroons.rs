use crate::support::TestServer;
use quorate_crypto::macaroon::MAX_BYTES;
use serde_json::{Value, json};

const PLAIN: &str = "AgIXcTdUbjByX2RlbW8taGFuZGxlLTAwMDEAAAYgOBqNX7o7MquyhDoN67DXgsN56l2y181ivTyl41UrMNk";
const NARROWED: &str =
    "AgIXcTdUbjByX2RlbW8taGFuZGxlLTAwMDEAAhB7InNjb3BlIjoidmlldyJ9AAAGIBt0KEsQY6iCYcFFmOehX4EJdAiNnRcRz6_krlD84b_f";

#[apply(async_test!)]
async fn anybody_inspects_and_restricts() {
    let server = TestServer::new().await;
    let act = async |action: &str, macaroon: Value, caveat: &Value| {
        let body = json!({"macaroon": macaroon, "caveat": caveat});
        server.rest("POST", &format!("/token/macaroon?_action={action}")).json(&body).send().await
    };
    let view = json!({"type": "first-party", "identifier": {"scope": "view"}});
    assert_eq!(act("restrict", PLAIN.into(), &view).await.json, json!({"macaroon": NARROWED}));
    let third = |key: &str| json!({"type": "third-party", "identifier": "t", "location": "there", "key": key});
    let both = act("restrict", NARROWED.into(), &third(&"A".repeat(43))).await.json["macaroon"].take();
    let shown = act("inspect", both, &Value::Null).await.json;
    assert_eq!((&shown["identifier"], &shown["location"]), (&json!("q7Tn0r_demo-handle-0001"), &json!("")));
    assert_eq!(shown["caveats"], json!([view, {"type": "third-party", "identifier": "t", "location": "there"}]));

    let first = |identifier: Value| json!({"type": "first-party", "identifier": identifier});
    for caveat in [Value::Null, third("AAAA"), first(json!({"ip": 1})), first(json!({"scope": "x".repeat(MAX_BYTES)}))]
    {
        assert_eq!(act("restrict", PLAIN.into(), &caveat).await.status, 400);
    }
    assert_eq!(act("inspect", "Ag".into(), &Value::Null).await.status, 400);
}
