//! Single faults.

use crate::{
    cluster::stand_in::until,
    harness::{Cluster, plain_command},
};
use reqwest::StatusCode;
use serde_json::json;
use std::{
    process::Command,
    time::{Duration, Instant},
};

async fn three_with_client() -> Cluster {
    let cluster = Cluster::of(3).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    cluster
}

fn others(n: usize) -> [usize; 2] {
    [(n + 1) % 3, (n + 2) % 3]
}

/// Goal: a token issued on any node is active on all nodes at once, and a revoked one is inactive at once (G2, G3).
#[actix_web::test]
async fn every_node_issues_introspects_and_revokes() {
    let cluster = three_with_client().await;
    for issuer in 0..3 {
        let token = cluster.issue(issuer, "svc").await.expect("issues");
        for asked in 0..3 {
            assert_eq!(cluster.is_active(asked, "svc", &token).await, Ok(true), "issued at {issuer}, asked at {asked}");
        }
        let revoker = (issuer + 1) % 3;
        assert_eq!(cluster.revoke(revoker, "svc", &token).await, Ok(()));
        for asked in 0..3 {
            assert_eq!(
                cluster.is_active(asked, "svc", &token).await,
                Ok(false),
                "revoked at {revoker}, asked at {asked}"
            );
        }
    }
}

/// Goal: a leader crash loses nothing, and the followers do not wait for an election timeout (G1, G3).
#[actix_web::test]
async fn the_leader_dies() {
    let mut cluster = three_with_client().await;
    let leader = cluster.leader().await;
    let [a, b] = others(leader);
    let kept = cluster.issue(leader, "svc").await.expect("issues");
    let revoked = cluster.issue(a, "svc").await.expect("issues");
    cluster.revoke(leader, "svc", &revoked).await.expect("revokes");

    cluster.nodes[leader].kill();
    let start = Instant::now();
    while cluster.issue(a, "svc").await.is_err() {
        assert!(start.elapsed() < Duration::from_secs(30), "nothing can be issued any more");
    }

    let has_noticed = |n: usize| cluster.nodes[n].log_text().contains("starting fast failover");
    until("a follower starts the fast failover", async || has_noticed(a) || has_noticed(b)).await;

    for n in [a, b] {
        assert_eq!(cluster.is_active(n, "svc", &kept).await, Ok(true));
        assert_eq!(cluster.is_active(n, "svc", &revoked).await, Ok(false));
    }
    cluster.revoke(b, "svc", &kept).await.expect("revokes");
    cluster.nodes[leader].start();
    cluster.ready(leader).await;
    assert_eq!(cluster.is_active(leader, "svc", &kept).await, Ok(false), "a returning node knows what it missed");
}

/// Goal: with one follower of three down, everything works.
#[actix_web::test]
async fn a_follower_dies() {
    let mut cluster = three_with_client().await;
    let leader = cluster.leader().await;
    let [dead, other] = others(leader);
    cluster.nodes[dead].kill();
    let token = cluster.issue(other, "svc").await.expect("issues");
    assert_eq!(cluster.is_active(leader, "svc", &token).await, Ok(true));
    assert_eq!(cluster.revoke(other, "svc", &token).await, Ok(()));
    assert_eq!(cluster.is_active(leader, "svc", &token).await, Ok(false));
}

/// Goal: a leader that resumes after a pause never answers from outdated state (G2, G3).
#[actix_web::test]
async fn the_leader_is_paused() {
    let mut cluster = three_with_client().await;
    let leader = cluster.leader().await;
    let [a, b] = others(leader);
    let token = cluster.issue(leader, "svc").await.expect("issues");
    cluster.nodes[leader].pause();
    let start = Instant::now();
    while cluster.revoke(a, "svc", &token).await.is_err() {
        assert!(start.elapsed() < Duration::from_secs(30), "nothing can be revoked any more");
    }
    assert_eq!(cluster.is_active(b, "svc", &token).await, Ok(false));
    cluster.nodes[leader].resume();
    // Even the first answers after the pause must be an error or "inactive", never "active".
    for _ in 0..50 {
        assert_ne!(
            cluster.is_active(leader, "svc", &token).await,
            Ok(true),
            "a stale node told a revoked token active"
        );
    }
    cluster.ready(leader).await;
    assert_eq!(cluster.is_active(leader, "svc", &token).await, Ok(false));
}

/// Goal: after all processes were killed at once under load, everything acknowledged is still there (G1, G3).
#[actix_web::test]
async fn all_nodes_die_at_once() {
    let mut cluster = three_with_client().await;
    let (mut live, mut dead) = (Vec::new(), Vec::new());
    for n in 0..60 {
        let token = cluster.issue(n % 3, "svc").await.expect("issues");
        if n % 3 == 0 {
            cluster.revoke((n + 1) % 3, "svc", &token).await.expect("revokes");
            dead.push(token);
        } else {
            live.push(token);
        }
    }
    // These requests are in flight when the processes are killed, so they are not acknowledged.
    let in_flight: Vec<_> = (0..32)
        .map(|n| {
            let (client, url) = (cluster.client.clone(), cluster.url(n % 3, "/oauth2/access_token"));
            actix_web::rt::spawn(async move {
                let fields =
                    [("grant_type", "client_credentials"), ("client_id", "svc"), ("client_secret", "client-secret")];
                let mut acknowledged = Vec::new();
                while let Ok(answer) = client.post(&url).form(&fields).send().await {
                    if let Ok(body) = answer.json::<serde_json::Value>().await
                        && let Some(token) = body["access_token"].as_str()
                    {
                        acknowledged.push(token.to_owned());
                    }
                }
                acknowledged
            })
        })
        .collect();
    tokio::time::sleep(Duration::from_millis(500)).await;
    cluster.nodes.iter_mut().for_each(crate::harness::Node::kill);
    for acknowledged in in_flight {
        live.extend(acknowledged.await.expect("a client"));
    }
    cluster.nodes.iter_mut().for_each(crate::harness::Node::start);
    cluster.all_ready().await;
    for (n, token) in live.iter().enumerate() {
        assert_eq!(cluster.is_active(n % 3, "svc", token).await, Ok(true), "token {n} of {} is lost", live.len());
    }
    for (n, token) in dead.iter().enumerate() {
        assert_eq!(cluster.is_active(n % 3, "svc", token).await, Ok(false), "a revoked token is back");
    }
}

/// Goal: without quorum every response is 503 with `Retry-After`, never a wrong answer. The cluster recovers by itself (G7).
#[actix_web::test]
async fn two_nodes_are_down() {
    let mut cluster = three_with_client().await;
    let token = cluster.issue(0, "svc").await.expect("issues");
    let leader = cluster.leader().await;
    let [a, b] = others(leader);
    for (down, left) in [([a, b], leader), ([leader, b], a)] {
        down.iter().for_each(|&n| cluster.nodes[n].kill());
        let secret = [("client_id", "svc"), ("client_secret", "client-secret")];
        for (path, more) in [
            ("/oauth2/access_token", ("grant_type", "client_credentials")),
            ("/oauth2/introspect", ("token", token.as_str())),
            ("/oauth2/token/revoke", ("token", token.as_str())),
        ] {
            let fields = [more, secret[0], secret[1]];
            let request = cluster.request(left, reqwest::Method::POST, path).form(&fields);
            let answer = request.send().await.expect("an answer, and in time");
            assert_eq!(answer.status(), StatusCode::SERVICE_UNAVAILABLE, "{path}");
            assert!(answer.headers().contains_key("retry-after"), "{path}");
        }
        let health = cluster.health(left).await.expect("it still answers");
        assert_eq!(health["ready"], false, "{health}");
        down.iter().for_each(|&n| cluster.nodes[n].start());
        cluster.all_ready().await;
        assert_eq!(cluster.is_active(left, "svc", &token).await, Ok(true), "back by itself");
    }
}

/// File system of a few MiB, unmounted on drop.
pub struct SmallDisk(pub tempfile::TempDir);

impl SmallDisk {
    pub fn mount() -> Self {
        let dir = tempfile::tempdir().expect("a directory");
        let mount = Command::new("mount").args(["-t", "tmpfs", "-o", "size=12m", "tmpfs"]).arg(dir.path()).output();
        assert!(mount.as_ref().is_ok_and(|mount| mount.status.success()), "cannot mount a tmpfs: {mount:?}");
        Self(dir)
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        drop(Command::new("umount").arg("-l").arg(self.0.path()).status());
    }
}

/// Goal: a node with a full disk loses nothing, and the others continue. With free space, the node works again. It is
/// restarted if the disk was full before it could refuse writes (G1).
#[actix_web::test]
#[ignore = "needs the privilege to mount a tmpfs"]
async fn a_disk_is_full() {
    let disk = SmallDisk::mount();
    let mut cluster = Cluster::with_first_on(3, disk.0.path()).await;
    let admin = cluster.admin(1).await;
    cluster.register(1, &admin, "root", "svc", json!({})).await;
    let mut tokens = Vec::new();
    // Fill the remaining space, so that the log cannot grow.
    let filler = disk.0.path().join("filler");
    drop(Command::new("dd").args(["if=/dev/zero", "bs=64k", &format!("of={}", filler.display())]).output());
    let start = Instant::now();
    while tokens.len() < 200 {
        if let Ok(token) = cluster.issue(1 + tokens.len() % 2, "svc").await {
            tokens.push(token);
        }
        assert!(start.elapsed() < Duration::from_secs(60), "the others do not go on: {} tokens", tokens.len());
    }
    std::fs::remove_file(filler).expect("the filler goes");
    if !cluster.nodes[0].is_running() {
        cluster.nodes[0].kill();
        cluster.nodes[0].start();
    }
    cluster.ready(0).await;
    for token in &tokens {
        assert_eq!(cluster.is_active(0, "svc", token).await, Ok(true));
    }
}

/// Library that is preloaded into a node. Its disk hangs while the file named by `HANGS` exists.
const HANGING_DISK: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <unistd.h>
int fdatasync(int file) {
    while (access(getenv("HANGS"), F_OK) == 0) usleep(10000);
    return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(file);
}
"#;

/// Goal: a hanging disk reports no error, but its node must not block the others. It transfers leadership, and ends if
/// the disk keeps hanging (G1, G7).
#[actix_web::test]
async fn a_disk_hangs() {
    let dir = tempfile::tempdir().expect("a directory");
    let (source, library, hangs) = (dir.path().join("disk.c"), dir.path().join("disk.so"), dir.path().join("hangs"));
    std::fs::write(&source, HANGING_DISK).expect("writes");
    let built = Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&library, &source]).arg("-ldl").status();
    assert!(built.expect("a C compiler").success());

    let mut cluster = three_with_client().await;
    cluster.nodes[0].stop();
    cluster.nodes[0].start_with(&[("LD_PRELOAD", &library), ("HANGS", &hangs)]);
    cluster.ready(0).await;
    let token = cluster.issue(1, "svc").await.expect("issues");
    let peer = cluster.nodes[0].peer();
    let lead = plain_command().args(["cluster", "transfer-leader", "1", "--peer", &peer]).output().expect("it runs");
    assert!(lead.status.success(), "{}", String::from_utf8_lossy(&lead.stderr));

    std::fs::write(&hangs, "").expect("writes");
    let start = Instant::now();
    while cluster.issue(1, "svc").await.is_err() {
        assert!(start.elapsed() < Duration::from_secs(30), "everybody waits for one disk");
    }
    while cluster.nodes[0].is_running() {
        assert!(start.elapsed() < Duration::from_secs(60), "the node waits for ever: {}", cluster.nodes[0].log_text());
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert!(cluster.nodes[0].log_text().contains("Raft log write timed out"), "{}", cluster.nodes[0].log_text());

    std::fs::remove_file(&hangs).expect("the disk answers again");
    cluster.nodes[0].kill();
    cluster.nodes[0].start();
    cluster.ready(0).await;
    assert_eq!(cluster.is_active(0, "svc", &token).await, Ok(true));
}
