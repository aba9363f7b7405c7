//! Alerts about slow or damaged disks, and about nodes that hang.

use super::{Evening, reaches, trouble};
use crate::{
    cluster::{
        monitoring::stock::{declare, stock_token},
        sick_disks::{damage_snapshot, take_snapshot},
        stand_in::until,
    },
    harness::Cluster,
};
use reqwest::Method;
use serde_json::json;
use std::{fs, path::Path};

#[actix_web::test]
#[ignore = "needs promtool"]
async fn the_disk_of_the_leader_is_slow() {
    let (dir, library) = trouble();
    let mut cluster = Cluster::with(1, &[("LD_PRELOAD", library.as_path()), ("TROUBLE", dir.path())]).await;
    cluster.register(0, &cluster.admin(0).await, "root", "svc", json!({})).await;
    let mut evening = Evening::begin(&mut cluster).await;

    // The request may time out behind an earlier flush.
    fs::write(dir.path().join("slow"), "").expect("writes");
    drop(cluster.issue(0, "svc").await);
    reaches(&cluster, 0, "quorate_leader_handovers_total{cause=\"slow_log\"}", |count| count > 0.0).await;
    fs::remove_file(dir.path().join("slow")).expect("removes");
    until("the flush has ended", async || cluster.issue(0, "svc").await.is_ok()).await;

    evening.look(&mut cluster).await;
    evening.fires(&["QuorateLogFlushSlow", "QuorateLeaderHandsOver"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn a_snapshot_is_damaged() {
    let mut cluster = Cluster::with(1, &[("QUORATE_DIGEST_INTERVAL_SECONDS", Path::new("1"))]).await;
    cluster.register(0, &cluster.admin(0).await, "root", "svc", json!({})).await;
    take_snapshot(&cluster, 0);
    let mut evening = Evening::begin(&mut cluster).await;

    damage_snapshot(&cluster.nodes[0].data_dir);
    reaches(&cluster, 0, "quorate_damaged_snapshots_total", |count| count > 0.0).await;

    evening.look(&mut cluster).await;
    evening.fires(&["QuorateSnapshotDamaged"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn a_revocation_and_a_check_wait_for_nodes_that_hang() {
    let mut cluster = Cluster::of(3).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    declare(&cluster, &admin, json!({})).await;
    let token = stock_token(&cluster).await.expect("a token");
    let mut evening = Evening::begin(&mut cluster).await;

    let leader = cluster.leader().await;
    let followers = [1, 2].map(|offset| (leader + offset) % 3);
    let check = |node| cluster.request(node, Method::GET, "/oauth2/apis/stock/ext-authz/items").bearer_auth(&token);
    until("a follower has a lease", async || {
        let response = check(followers[0]).send().await.expect("a response");
        response.headers().get("X-Quorate-Read").is_some_and(|basis| basis == "lease")
    })
    .await;

    cluster.nodes[followers[0]].pause();
    cluster.revoke(leader, "svc", &token).await.expect("revokes");

    cluster.nodes[followers[1]].pause();
    let response = check(leader).header("X-Quorate-Timeout-Ms", "500").send().await.expect("a response");
    assert_eq!(response.status(), 429);

    for follower in followers {
        cluster.nodes[follower].resume();
    }
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateSettlingSlow", "QuorateChecksTimeOut"]);
}
