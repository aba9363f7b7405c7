//! A trial is used through any node, as behind a load balancer.

use crate::harness::Cluster;
use reqwest::Method;
use serde_json::json;

const TRIALS: &str = "/json/global-config/trials";

#[actix_web::test]
async fn any_node_serves_a_trial_for_its_owner() {
    let mut cluster = Cluster::of(3).await;
    let (admin, other_session) = (cluster.admin(0).await, cluster.admin(0).await);
    let outside = cluster.outside();
    let begin = async |n| {
        let path = format!("{TRIALS}?_action=create&purpose=apply");
        let trial = outside.administer(n, &admin, Method::POST, &path, json!({})).await;
        format!("{TRIALS}/{}", trial["_id"].as_str().expect("an id"))
    };
    let status = async |n, session: &str, path: &str| {
        let request = outside.request(n, Method::GET, path).header("iPlanetDirectoryPro", session);
        request.send().await.expect("a response").status().as_u16()
    };
    // More than a node has slots for, so a trial that is ended through another node must free its slot.
    for _ in 0..3 {
        outside.administer(1, &admin, Method::DELETE, &begin(0).await, json!({})).await;
    }

    let trial = begin(0).await;
    let stock = format!("{trial}/apis/stock");
    outside.administer(1, &admin, Method::PUT, &stock, json!({"scopes": ["read"]})).await;
    for (session, expected) in [(&*admin, 200), (&*other_session, 404), ("none", 401)] {
        assert_eq!(status(2, session, &stock).await, expected);
    }
    assert_eq!(status(2, &admin, "/json/apis/stock").await, 404);
    outside.administer(2, &admin, Method::POST, &format!("{trial}?_action=commit"), json!({})).await;
    assert_eq!((status(1, &admin, "/json/apis/stock").await, status(1, &admin, &stock).await), (200, 404));

    let follower = (cluster.leader().await + 1) % 3;
    let lost = begin(follower).await;
    cluster.nodes[follower].kill();
    assert_eq!(status((follower + 1) % 3, &admin, &format!("{lost}/apis/stock")).await, 503);
}
