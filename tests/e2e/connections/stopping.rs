//! Shutdown of a node.

use crate::harness::{
    Node,
    raw::{Answer, Client, READY},
};
use std::time::Duration;
use tokio::time::sleep;

/// Runs a health check like a load balancer, on a new connection. Returns `None` if the connection is refused.
async fn check(node: &Node) -> Option<Answer> {
    Client::try_from("127.0.0.1", node.http).await.ok()?.ask(READY).await
}

#[tokio::test]
async fn a_balancer_hears_that_a_node_stops_before_it_does() {
    let mut node = Node::with(&[("SHUTDOWN_SECONDS", "60")]).await;
    for _ in 0..3 {
        sleep(Duration::from_secs(1)).await;
        assert_eq!(check(&node).await.expect("an answer").status, 200);
    }
    node.signal("TERM");
    let mut failed = 0;
    loop {
        // The node waits only for a balancer that keeps its interval.
        sleep(Duration::from_secs(1)).await;
        let Some(answer) = check(&node).await else { break };

        if answer.status == 503 {
            assert!(answer.body.contains("stopping"), "{answer:?}");
            failed += 1;
            let request = "GET /am/oauth2/.well-known/openid-configuration HTTP/1.1\r\nHost: node\r\n\r\n";
            // After the third failed check, requests may be refused.
            if failed < 3 {
                let served = node.client().await.ask(request).await.expect("requests are served meanwhile");
                assert_eq!(served.status, 200);
            }
        }
    }
    assert!(failed >= 3, "{failed} checks failed before the port was closed");
    node.wait_for_exit();
}

#[tokio::test]
async fn a_node_that_nobody_checks_stops_although_clients_are_idle() {
    let mut node = Node::with(&[("SHUTDOWN_SECONDS", "600")]).await;
    let mut idle = node.client().await;
    assert_eq!(idle.ask("GET /livez HTTP/1.1\r\nHost: node\r\n\r\n").await.expect("an answer").status, 200);
    sleep(Duration::from_millis(500)).await;
    node.signal("TERM");
    // Even half of the ten minutes would exceed the timeout of this test.
    node.wait_for_exit();
    assert!(idle.is_closed().await);
}
