//! Request bodies over the limits get status 413 in the error format of the endpoint. Configured limits replace the
//! defaults.

use crate::harness::{
    Node,
    raw::{Answer, Client},
};
use serde_json::{Value, json};

const FORM: &str = "application/x-www-form-urlencoded";
const JSON: &str = "application/json";

async fn post(client: &mut Client, path: &str, media_type: &str, more: &str, body: &str) -> Answer {
    let length = body.len();
    let head = format!(
        "POST /am{path} HTTP/1.1\r\nHost: node\r\nX-Requested-With: a\r\nContent-Type: {media_type}\r\n{more}\
         Content-Length: {length}\r\n\r\n"
    );
    client.ask(&(head + body)).await.expect("an answer")
}

fn json_of(answer: &Answer) -> Value {
    serde_json::from_str(&answer.body).unwrap_or_else(|_| panic!("no JSON: {answer:?}"))
}

#[tokio::test]
async fn limits_of_bodies_hold_for_every_endpoint() {
    let node = Node::with(&[("LIMITS_FORM_BYTES", "2000"), ("LIMITS_JSON_BYTES", "3000")]).await;
    let form = |length: usize| format!("a={}", "x".repeat(length - 2));
    let object = |length: usize| format!("{{\"a\":\"{}\"}}", "x".repeat(length - 8));

    let refused = post(&mut node.client().await, "/oauth2/access_token", FORM, "", &form(2001)).await;
    assert_eq!((refused.status, &json_of(&refused)["error"]), (413, &json!("invalid_request")));
    let read = post(&mut node.client().await, "/oauth2/access_token", FORM, "", &form(2000)).await;
    assert_eq!(read.status, 400, "{read:?}");

    let refused = post(&mut node.client().await, "/json/realms/root/authenticate", JSON, "", &object(3001)).await;
    assert_eq!((refused.status, &json_of(&refused)["code"]), (413, &json!(413)));
    let read = post(&mut node.client().await, "/json/realms/root/authenticate", JSON, "", &object(3000)).await;
    assert_ne!(read.status, 413, "{read:?}");

    let refused = post(&mut node.client().await, "/access/v1/evaluation", JSON, "", &object(3001)).await;
    assert_eq!(refused.status, 413, "{refused:?}");
}

/// A higher limit accepts larger bodies. A body that no log entry can hold gets an error that does not suggest a retry.
#[tokio::test]
async fn what_is_too_large_for_the_cluster_is_told_so() {
    let node = Node::with(&[("LIMITS_JSON_BYTES", "60000000")]).await;
    let admin = format!("iPlanetDirectoryPro: {}\r\n", node.admin().await);
    let kind = |name: &str, length: usize| {
        let description = "x".repeat(length);
        json!({ "name": name, "description": description, "patterns": ["http://*"], "actions": { "GET": true } })
            .to_string()
    };
    let path = "/json/realms/root/resourcetypes?_action=create";
    let stored = post(&mut node.client().await, path, JSON, &admin, &kind("large", 1_500_000)).await;
    assert_eq!(stored.status, 201, "more than the default limit");
    let refused = post(&mut node.client().await, path, JSON, &admin, &kind("too large", 3_000_000)).await;
    assert_eq!(
        (refused.status, refused.head.to_ascii_lowercase().contains("retry-after")),
        (413, false),
        "{refused:?}"
    );
    assert_eq!(json_of(&refused)["code"], 413);
}
