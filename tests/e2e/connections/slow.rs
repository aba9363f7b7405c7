//! Slow clients. The limits are short here. The tests check that connections are closed, not when.

use crate::harness::{
    Node, PATIENCE, free_port,
    raw::{Client, READY},
};
use std::time::{Duration, Instant};
use tokio::{io::AsyncWriteExt, time::sleep};

/// Longer than a complete request has to wait on a busy machine.
const SHORT: [(&str, &str); 2] = [("LIMITS_REQUEST_HEAD_MS", "2000"), ("LIMITS_STALL_MS", "2000")];

fn post(path: &str, media_type: &str, length: usize) -> String {
    format!(
        "POST /am{path} HTTP/1.1\r\nHost: node\r\nX-Requested-With: a\r\nContent-Type: {media_type}\r\n\
         Content-Length: {length}\r\n\r\n"
    )
}

async fn ends_with_408(mut client: Client, what: &str) {
    let answer = client.answer().await.unwrap_or_else(|| panic!("{what}: no answer"));
    assert_eq!(answer.status, 408, "{what}: {answer:?}");
    assert!(client.is_closed().await, "{what}");
}

#[tokio::test]
async fn half_a_request_is_not_waited_for() {
    let node = Node::with(&SHORT).await;
    let mut first = node.client().await;
    first.send("GET /readyz HTTP/1.1\r\nHo").await;
    let mut second = node.client().await;
    assert_eq!(second.ask(READY).await.expect("an answer").status, 200);
    second.send("GET /readyz HTTP/1.1\r\nHo").await;
    let mut form = node.client().await;
    form.send(post("/oauth2/access_token", "application/x-www-form-urlencoded", 100) + "gr").await;
    let mut json = node.client().await;
    json.send(post("/json/realms/root/authenticate", "application/json", 100) + "{").await;
    let mut authzen = node.client().await;
    authzen.send(post("/access/v1/evaluation", "application/json", 100) + "{").await;
    for (client, what) in
        [(first, "first head"), (second, "second head"), (form, "form"), (json, "JSON"), (authzen, "AuthZEN")]
    {
        ends_with_408(client, what).await;
    }
}

#[tokio::test]
async fn a_stalled_chunked_body_ends_its_connection() {
    let node = Node::with(&SHORT).await;
    let head = post("/oauth2/access_token", "application/x-www-form-urlencoded", 0);
    for body in ["", "a\r\ngr"] {
        let mut client = node.client().await;
        client.send(head.replace("Content-Length: 0", "Transfer-Encoding: chunked") + body).await;
        ends_with_408(client, body).await;
    }
}

/// Single bytes do not restart the timeout.
#[tokio::test]
async fn a_head_that_drips_in_is_not_waited_for() {
    let node = Node::with(&SHORT).await;
    let mut client = node.client().await;
    assert_eq!(client.ask(READY).await.expect("an answer").status, 200);
    client.send("GET /readyz HTTP/1.1\r\n").await;
    let start = Instant::now();
    while client.stream.write_all(b"a: b\r\n").await.is_ok() {
        assert!(start.elapsed() < PATIENCE, "still open");
        sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test]
async fn a_body_that_flows_may_take_longer() {
    let node = Node::with(&[("LIMITS_STALL_MS", "3000")]).await;
    let body = format!("{{\"a\":\"{}\"}}", "x".repeat(19_992));
    let mut client = node.client().await;
    client.send(post("/json/realms/root/authenticate", "application/json", body.len())).await;
    for part in body.as_bytes().chunks(1000) {
        sleep(Duration::from_millis(200)).await;
        client.send(part).await;
    }
    let answer = client.answer().await.expect("an answer");
    assert_ne!(answer.status, 408, "{answer:?}");
}

#[tokio::test]
async fn an_answer_that_nobody_reads_is_dropped() {
    // The limit for request headers stays long: the last header that arrives may be incomplete, and must not be the
    // reason for closing.
    let node = Node::with(&[("LIMITS_STALL_MS", "300")]).await;
    let mut client = node.client().await;
    let request = "GET /metrics HTTP/1.1\r\nHost: node\r\n\r\n".repeat(1000);
    // The node stops reading when it cannot write. Then it closes the connection, and writing fails.
    let start = Instant::now();
    while client.stream.write_all(request.as_bytes()).await.is_ok() {
        assert!(start.elapsed() < PATIENCE, "still open");
    }
    assert!(node.metric("quorate_http_connections_closed_total{outcome=\"stalled\"}").await >= 1.0);
}

#[tokio::test]
async fn a_handshake_that_never_ends_is_not_waited_for() {
    let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("a certificate");
    let dir = tempfile::tempdir().expect("a directory");
    let (cert, key) = (dir.path().join("cert.pem"), dir.path().join("key.pem"));
    std::fs::write(&cert, certified.cert.pem()).expect("writes");
    std::fs::write(&key, certified.signing_key.serialize_pem()).expect("writes");
    // Readiness is checked without TLS, on the management port.
    let management = format!("127.0.0.1:{}", free_port());
    let tls = [
        ("TLS_CERT", cert.to_str().expect("a path")),
        ("TLS_KEY", key.to_str().expect("a path")),
        ("MANAGEMENT", &management),
        ("LIMITS_REQUEST_HEAD_MS", "300"),
    ];
    let node = Node::with(&tls).await;
    let mut silent = node.client().await;
    let mut half = node.client().await;
    half.send([22, 3, 1, 2, 0, 1]).await;
    assert!(silent.is_closed().await && half.is_closed().await);
}
