//! More connections than allowed.

use crate::harness::{
    Node,
    raw::{Client, READY},
};

/// Connects, sends one request, and keeps the connection open.
async fn idle(node: &Node, address: &str) -> Client {
    let mut client = node.client_at(address).await;
    assert_eq!(client.ask(READY).await.expect("an answer").status, 200);
    client
}

#[tokio::test]
async fn a_crowd_at_one_address_costs_only_its_own_connections() {
    let node = Node::with(&[("LIMITS_CONNECTIONS", "40")]).await;
    let mut quiet = idle(&node, "127.0.0.2").await;
    let mut busy = node.client().await;
    let mut crowd = Vec::new();
    for _ in 0..200 {
        crowd.push(idle(&node, "127.0.0.1").await);
        assert_eq!(busy.ask(READY).await.expect("an answer, at the address of the crowd, too").status, 200);
    }
    assert_eq!(quiet.ask(READY).await.expect("an answer, although it was idle longest").status, 200);
    assert_eq!(idle(&node, "127.0.0.3").await.ask(READY).await.expect("an answer").status, 200);
    assert!(node.metric("quorate_http_connections_limit").await == 40.0);
    assert!(node.metric("quorate_http_connections_closed_total{outcome=\"room\"}").await >= 160.0);
    assert!(crowd[0].is_closed().await, "the oldest of the crowd went first");
    assert_eq!(crowd.last_mut().expect("one").ask(READY).await.expect("the newest stayed").status, 200);
    assert_eq!(node.log_text().matches("too many HTTP connections").count(), 1, "{}", node.log_text());
}

/// A client that has not sent its first request yet does not count as idle.
#[tokio::test]
async fn who_has_not_asked_yet_keeps_a_place_in_a_crowd() {
    let node = Node::with(&[("LIMITS_CONNECTIONS", "40"), ("LIMITS_REQUEST_HEAD_MS", "600000")]).await;
    let mut first = node.client().await;
    let mut crowd = Vec::new();
    for _ in 0..200 {
        crowd.push(idle(&node, "127.0.0.1").await);
    }
    assert_eq!(first.ask(READY).await.expect("an answer").status, 200);
}

/// Incomplete requests do not protect a connection from being closed.
#[tokio::test]
async fn clients_that_are_waited_for_give_way() {
    let slow = [("LIMITS_CONNECTIONS", "40"), ("LIMITS_REQUEST_HEAD_MS", "600000"), ("LIMITS_STALL_MS", "600000")];
    let node = Node::with(&slow).await;
    let half = "POST /am/json/realms/root/authenticate HTTP/1.1\r\nHost: node\r\nX-Requested-With: a\r\nContent-Length: 9\r\n\r\n{";
    let mut crowd = Vec::new();
    for n in 0..200 {
        let mut client = node.client().await;
        client.send(if n % 2 == 0 { "GET /readyz HT" } else { half }).await;
        crowd.push(client);
        if n % 10 == 0 {
            assert_eq!(idle(&node, "127.0.0.2").await.ask(READY).await.expect("an answer").status, 200);
        }
    }
}

#[tokio::test]
async fn a_low_limit_of_open_files_is_never_reached_by_connections() {
    let node = Node::limited(Some(400), &[]).await;
    let mut crowd = Vec::new();
    for _ in 0..600 {
        crowd.push(idle(&node, "127.0.0.1").await);
    }
    let (open, limit) = (node.metric("quorate_open_files").await, node.metric("quorate_open_files_limit").await);
    assert!(limit == 400.0 && open > 200.0 && open < 380.0, "{open} of {limit}");
    assert_eq!(idle(&node, "127.0.0.2").await.ask(READY).await.expect("an answer").status, 200);
}
