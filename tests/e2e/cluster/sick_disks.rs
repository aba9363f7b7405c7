//! A state store that hangs or fails, and a damaged snapshot, with real sled (ADR 58).

use crate::harness::{Cluster, plain_command};
use reqwest::Method;
use serde_json::json;
use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Duration, Instant},
};

const USERS: usize = 2000;
const PATIENCE: Duration = Duration::from_secs(300);

/// Library that is preloaded into a node. Files in the directory `FAULTS` make the accesses to `state/db` hang or fail.
const LIBRARY: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
static int exists(const char *name, const char *fault) {
    char path[4096];
    snprintf(path, sizeof path, "%s/%s-%s", getenv("FAULTS"), name, fault);
    return access(path, F_OK) == 0;
}
static int fails(int file, const char *name) {
    char link[64], path[4096] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (readlink(link, path, sizeof path - 1) < 0 || !strstr(path, "/state/db")) return 0;
    while (exists(name, "hang")) usleep(10000);
    return exists(name, "fail") ? (errno = EIO) : 0;
}
ssize_t pread64(int file, void *bytes, size_t size, off64_t at) {
    if (fails(file, "reads")) return -1;
    return ((ssize_t (*)(int, void *, size_t, off64_t))dlsym(RTLD_NEXT, "pread64"))(file, bytes, size, at);
}
ssize_t pwrite64(int file, const void *bytes, size_t size, off64_t at) {
    if (fails(file, "writes")) return -1;
    return ((ssize_t (*)(int, const void *, size_t, off64_t))dlsym(RTLD_NEXT, "pwrite64"))(file, bytes, size, at);
}
"#;

fn small_cache() -> (&'static str, &'static Path) {
    ("QUORATE_STORE_CACHE_BYTES", Path::new("65536"))
}

fn operate(cluster: &Cluster, node: usize, arguments: &[&str]) {
    let peer = cluster.nodes[node].peer();
    let output = plain_command().arg("cluster").args(arguments).args(["--peer", &peer]).output().expect("runs");
    assert!(output.status.success(), "{output:?}");
}

/// A backup makes its node write a snapshot.
pub(super) fn take_snapshot(cluster: &Cluster, node: usize) {
    let dir = tempfile::tempdir().expect("a directory");
    operate(cluster, node, &["backup", dir.path().join("backup").to_str().expect("UTF-8")]);
}

/// Three nodes with more users than their caches hold. The first is the leader, and has the library.
struct Site {
    cluster: Cluster,
    admin: String,
    faults: tempfile::TempDir,
}

impl Site {
    async fn start() -> Self {
        let faults = tempfile::tempdir().expect("a directory");
        let (source, library) = (faults.path().join("disk.c"), faults.path().join("disk.so"));
        fs::write(&source, LIBRARY).expect("writes");
        let built = Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&library, &source]).arg("-ldl").status();
        assert!(built.expect("a C compiler").success());

        let cluster = Cluster::with(3, &[small_cache()]).await;
        let mut site = Self { admin: cluster.admin(1).await, cluster, faults };
        site.cluster.register(1, &site.admin, "root", "svc", json!({})).await;
        for first in (0..USERS).step_by(50) {
            assert!(site.import(first, 50, "").await);
        }
        take_snapshot(&site.cluster, 0);
        site.cluster.nodes[0].stop();
        site.cluster.nodes[0].start_with(&[small_cache(), ("LD_PRELOAD", &library), ("FAULTS", site.faults.path())]);
        site.cluster.ready(0).await;
        operate(&site.cluster, 0, &["transfer-leader", "1"]);
        site
    }

    /// Creates or changes users through the second node, which makes every node read and write its store.
    async fn import(&self, first: usize, count: usize, surname: &str) -> bool {
        let user = |n| json!({"username": format!("u{n}"), "mail": format!("u{n}@example.com"), "userpassword": null, "sn": format!("{n}{surname}")});
        let items: Vec<_> = (first..first + count).map(user).collect();
        let request = self.cluster.request(1, Method::POST, "/json/users?_action=import");
        let request = request.header("iPlanetDirectoryPro", &self.admin).header("X-Requested-With", "test");
        let response = request.json(&json!({"items": items})).timeout(PATIENCE).send().await.expect("a response");
        let (status, body) = (response.status(), response.text().await.expect("a body"));
        assert!(!body.contains("failed"), "{body}");
        status.is_success()
    }

    /// Causes a fault, and uses the other nodes until the first has logged `message` and all work is done. Requires that
    /// they serve again each time, and prints the longest pause.
    async fn serves_despite(&mut self, fault: &str, message: &str) {
        fs::write(self.faults.path().join(fault), "").expect("writes");
        let (start, mut served, mut longest) = (Instant::now(), Instant::now(), Duration::ZERO);
        let is_done = std::cell::Cell::new(false);
        let changes = async {
            for round in 0.. {
                let is_changed = self.import(round * 50 % USERS, 50, &format!("-{round}").repeat(400)).await;
                if is_changed && round > 20 && self.cluster.nodes[0].log_text().contains(message) {
                    break;
                }
                assert!(start.elapsed() < PATIENCE, "{}", self.cluster.nodes[0].log_text());
            }
            is_done.set(true);
        };
        let tokens = async {
            while !is_done.get() {
                tokio::time::sleep(Duration::from_millis(50)).await;
                if let Ok(token) = self.cluster.issue(2, "svc").await
                    && self.cluster.is_active(1, "svc", &token).await == Ok(true)
                {
                    longest = longest.max(std::mem::replace(&mut served, Instant::now()).elapsed());
                }
            }
        };
        tokio::join!(changes, tokens);
        println!("{fault}: the longest pause was {longest:?}");
        self.cluster.issue(2, "svc").await.expect("the others serve");
    }

    /// Ends the fault, and requires that the first node has all users again.
    async fn recover(mut self, fault: &str) {
        fs::remove_file(self.faults.path().join(fault)).expect("removes");
        if !self.cluster.nodes[0].is_running() {
            self.cluster.nodes[0].kill();
            self.cluster.nodes[0].start_with(&[small_cache()]);
        }
        self.cluster.ready(0).await;
        let query = "/json/users?_queryFilter=mail+pr&_fields=_id";
        let found = self.cluster.administer(0, &self.admin, Method::GET, query, json!({})).await;
        assert_eq!(found["resultCount"], USERS);
    }
}

#[tokio::test]
async fn the_leaders_store_hangs() {
    for fault in ["reads-hang", "writes-hang"] {
        let mut site = Site::start().await;
        site.serves_despite(fault, "transferring leadership").await;
        assert_ne!(site.cluster.leader().await, 0);
        site.recover(fault).await;
    }
}

#[tokio::test]
async fn the_leaders_store_fails() {
    for fault in ["reads-fail", "writes-fail"] {
        let mut site = Site::start().await;
        site.serves_despite(fault, "state store").await;
        let start = Instant::now();
        while site.cluster.nodes[0].is_running() {
            assert!(start.elapsed() < PATIENCE, "{}", site.cluster.nodes[0].log_text());
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        let log = site.cluster.nodes[0].log_text();
        assert!(log.contains("Input/output error") && !log.contains("aborting"), "{log}");
        site.recover(fault).await;
    }
}

/// Overwrites a few bytes of a node's snapshot, and returns its path.
pub(super) fn damage_snapshot(data_dir: &Path) -> PathBuf {
    let files = fs::read_dir(data_dir.join("snapshots")).expect("a directory").map(|file| file.expect("a file").path());
    let path = files.max_by_key(|path| path.metadata().expect("exists").len()).expect("a snapshot");
    let (file, length) = (fs::File::options().write(true).open(&path), path.metadata().expect("exists").len());
    std::os::unix::fs::FileExt::write_all_at(&file.expect("opens"), b"oops", length / 2).expect("writes");
    path
}

#[tokio::test]
async fn a_damaged_snapshot_is_found_and_replaced() {
    let often = [("QUORATE_DIGEST_INTERVAL_SECONDS", Path::new("1"))];
    let mut cluster = Cluster::with(1, &often).await;
    cluster.register(0, &cluster.admin(0).await, "root", "svc", json!({})).await;
    take_snapshot(&cluster, 0);
    let (damaged, start) = (damage_snapshot(&cluster.nodes[0].data_dir), Instant::now());
    while damaged.exists() {
        assert!(start.elapsed() < PATIENCE, "{}", cluster.nodes[0].log_text());
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert!(cluster.metrics(0).await.contains("quorate_damaged_snapshots_total 1"));
    assert!(cluster.nodes[0].log_text().contains("a snapshot is damaged"));
    cluster.nodes[0].kill();
    cluster.nodes[0].start();
    cluster.ready(0).await;
    cluster.issue(0, "svc").await.expect("the state is complete");

    cluster.nodes[0].kill();
    damage_snapshot(&cluster.nodes[0].data_dir);
    let output = cluster.nodes[0].command().output().expect("runs");
    let message = String::from_utf8_lossy(&output.stderr);
    assert!(message.contains("snapshots/s-") && message.contains("Damaged snapshot or log"), "{message}");
}
