//! Every alert fires when its reason is caused on real nodes, and not before. Prometheus' `promtool` evaluates the
//! rules on what the nodes served. Nobody waits for hours: each look at the nodes counts as a minute, and the last
//! minute repeats itself.

mod access;
mod faults;

use crate::{
    cluster::{
        faults::SmallDisk,
        stand_in::{self, answer, until, value},
    },
    harness::{Cluster, Node, plain_command},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_cluster::{Peer, Security, Settings};
use quorate_raft::{
    Committed, DurationMs, LogPosition, ProposalId, Timestamp, TokenHash, blacklist::BlacklistJti, state::PlainActors,
};
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::Write,
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
};
use tempfile::TempDir;

const RULES: &str = include_str!("../../../deploy/monitoring/alerts.yml");

/// Minutes before the first look and after the last: more than any alert waits.
const MINUTES: usize = 130;

/// Library that is preloaded into a node. Files in the directory `TROUBLE` put its clock ahead by some seconds, give its
/// machine less memory, leave it few descriptors, and slow down its disk.
const TROUBLE: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>
static char ahead[4096], memory[4096], files[4096], slow[4096];
__attribute__((constructor)) static void begin(void) {
    snprintf(ahead, sizeof ahead, "%s/ahead", getenv("TROUBLE"));
    snprintf(memory, sizeof memory, "%s/meminfo", getenv("TROUBLE"));
    snprintf(files, sizeof files, "%s/files", getenv("TROUBLE"));
    snprintf(slow, sizeof slow, "%s/slow", getenv("TROUBLE"));
    if (access(files, F_OK) != 0) return;
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){1024, 1024});
    for (int n = 0; n < 925; n++) if (dup(0) < 0) abort();
}
int clock_gettime(clockid_t clock, struct timespec *time) {
    static int (*real)(clockid_t, struct timespec *);
    if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
    int result = real(clock, time);
    char seconds[32] = {0};
    if (clock == CLOCK_REALTIME && readlink(ahead, seconds, 31) > 0) time->tv_sec += atol(seconds);
    return result;
}
int fdatasync(int file) {
    if (access(slow, F_OK) == 0) usleep(2500000);
    return ((int (*)(int))dlsym(RTLD_NEXT, "fdatasync"))(file);
}
int open64(const char *path, int flags, int mode) {
    if (!strcmp(path, "/proc/meminfo") && access(memory, F_OK) == 0) path = memory;
    return ((int (*)(const char *, int, int))dlsym(RTLD_NEXT, "open64"))(path, flags, mode);
}
"#;

/// Compiles [`TROUBLE`]. Returns a directory and the library in it.
fn trouble() -> (TempDir, PathBuf) {
    let dir = tempfile::tempdir().expect("a directory");
    let (source, library) = (dir.path().join("trouble.c"), dir.path().join("trouble.so"));
    fs::write(&source, TROUBLE).expect("writes");
    let built = Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&library, &source]).arg("-ldl").status();
    assert!(built.expect("a C compiler").success());
    (dir, library)
}

fn set_clock(trouble: &Path, ahead: u64) {
    std::os::unix::fs::symlink(ahead.to_string(), trouble.join("next")).expect("a link");
    fs::rename(trouble.join("next"), trouble.join("ahead")).expect("renames");
}

/// Metrics as Prometheus would have them: for each minute, the values by series.
struct Evening(Vec<BTreeMap<String, f64>>);

impl Evening {
    /// Begins with a look at a cluster that is well.
    async fn begin(cluster: &mut Cluster) -> Self {
        let mut evening = Self(Vec::new());
        let is_well = |(series, value): (&String, &f64)| {
            !series.starts_with("quorate_not_ready") && (value.is_finite() || !series.contains("_silence_"))
        };
        until("all nodes are ready and have answered their leader", async || {
            evening.0.clear();
            evening.look(cluster).await;
            evening.0[0].iter().all(is_well)
        })
        .await;
        evening
    }

    /// Looks at all nodes that run.
    async fn look(&mut self, cluster: &mut Cluster) {
        let mut minute = BTreeMap::new();
        for node in 0..cluster.nodes.len() {
            let page = if cluster.nodes[node].is_running() { cluster.metrics(node).await } else { String::new() };
            for (series, value) in page.lines().filter_map(|line| line.rsplit_once(' ')) {
                let (name, labels) = series.split_once('{').unwrap_or((series, "}"));
                if name.starts_with("quorate_") {
                    let series = format!("{name}{{job=\"q\",instance=\"{node}\",{labels}");
                    minute.insert(series, value.parse().expect("a number"));
                }
            }
        }
        self.0.push(minute);
    }

    /// Returns the values of a series in promtool's notation. Counters and lags grow as in the last minute.
    fn values(&self, series: &str) -> String {
        let seen: Vec<_> = self.0.iter().map(|minute| minute.get(series).copied()).collect();
        let [.., before, last] = seen[..] else { panic!("two looks at least") };
        let counts = ["_total{", "_bucket{", "_lag_entries{"].iter().any(|end| series.contains(end));
        let step = last.filter(|_| counts).map_or(0.0, |last| (last - before.unwrap_or(0.0)).max(0.0));
        let after = (1..=MINUTES).map(|minute| last.map(|last| last + step * minute as f64));
        let all = std::iter::repeat_n(seen[0], MINUTES).chain(seen.iter().copied()).chain(after);
        all.map(|value| value.map_or("_".to_owned(), |value| value.to_string())).collect::<Vec<_>>().join(" ")
    }

    /// Checks that these alerts are quiet at the first look, and fire later.
    fn fires(&self, alerts: &[&str]) {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let rules: String =
            RULES.split("- alert: ").filter(|rule| alerts.iter().any(|alert| rule.starts_with(alert))).collect();
        let is_needed = |series: &&String| series.split('{').next().is_some_and(|name| rules.contains(name));
        let series: BTreeSet<_> = self.0.iter().flat_map(BTreeMap::keys).filter(is_needed).collect();
        let series = series.iter().map(|series| json!({"series": series, "values": self.values(series)}));
        let firing = format!("ALERTS{{alertstate=\"firing\",alertname=~\"{}\"}}", alerts.join("|"));
        let fired = format!("group by (alertname) (max_over_time({firing}[1d]))");
        let samples = alerts.iter().map(|alert| json!({"labels": format!("{{alertname=\"{alert}\"}}"), "value": 1}));
        let test = json!({"rule_files": [root.join("deploy/monitoring/alerts.yml")], "evaluation_interval": "1m", "tests": [{
            "interval": "1m",
            "input_series": series.collect::<Value>(),
            "promql_expr_test": [
                {"expr": fired, "eval_time": format!("{MINUTES}m"), "exp_samples": []},
                {"expr": fired, "eval_time": format!("{}m", 2 * MINUTES), "exp_samples": samples.collect::<Value>()},
            ],
        }]});
        let mut file = tempfile::NamedTempFile::new().expect("a file");
        file.write_all(test.to_string().as_bytes()).expect("writes");
        let output = Command::new("promtool").args(["test", "rules"]).arg(file.path()).output();
        let output = output.expect("promtool is on the PATH; it is part of Prometheus");
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
    }
}

/// Waits until a series of a node has a value.
async fn reaches(cluster: &Cluster, node: usize, series: &str, holds: impl Fn(f64) -> bool) {
    until(series, async || holds(value(&cluster.metrics(node).await, series))).await;
}

#[test]
fn every_alert_has_an_evening_here() {
    let tests =
        [include_str!("alerts.rs"), include_str!("alerts/access.rs"), include_str!("alerts/faults.rs")].concat();
    for alert in RULES.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")) {
        assert!(tests.contains(&format!("\"{alert}\"")), "{alert}");
    }
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn the_keys_of_a_platform_cannot_be_fetched() {
    let mut cluster = Cluster::with(1, &[("QUORATE_COMPAT_BACKCHANNEL_TO_LOOPBACK", Path::new("true"))]).await;
    let mut evening = Evening::begin(&mut cluster).await;
    let platform = format!("http://{}", stand_in::serve(|_| answer(503, "")));
    let admin = cluster.admin(0).await;
    let issuer = json!({"issuer": platform, "clients": [{"client": "job", "claims": {"sub": "job"}}]});
    for (path, body) in [("realm-config/agents/OAuth2Client/job", json!({})), ("workload-issuers/ci", issuer)] {
        let request = cluster.request(0, Method::PUT, &format!("/json/{path}")).header("iPlanetDirectoryPro", &admin);
        let response = request.header("X-Requested-With", "test").json(&body).send().await.expect("a response");
        assert_eq!(response.status(), 201, "{path}");
    }
    let parts = [json!({"alg": "RS256"}), json!({"iss": platform, "sub": "job"}), json!("signature")];
    let token = parts.map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
    let form = [
        ("grant_type", "client_credentials"),
        ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
        ("client_assertion", &token),
    ];
    let response = cluster.request(0, Method::POST, "/oauth2/access_token").form(&form).send().await;
    assert_eq!(response.expect("a response").status(), 503);
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateWorkloadKeysUnavailable"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn the_mail_server_is_down() {
    let mut cluster = Cluster::with(1, &[("QUORATE_MAIL_ALLOWED_HOSTS", Path::new("127.0.0.1"))]).await;
    let mut evening = Evening::begin(&mut cluster).await;

    // The port is reserved, and nothing listens on it.
    let socket = tokio::net::TcpSocket::new_v4().expect("a socket");
    socket.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
    let port = socket.local_addr().expect("an address").port();

    let admin = cluster.admin(0).await;
    let path = "/json/realms/root/realm-config/services/email";
    let server = json!({"hostname": "127.0.0.1", "port": port, "sslState": "Non SSL", "from": "us@example.com"});
    cluster.administer(0, &admin, Method::PUT, path, server).await;

    let test = cluster.request(0, Method::POST, &format!("{path}?_action=test")).header("iPlanetDirectoryPro", &admin);
    test.header("X-Requested-With", "test").json(&json!({"to": "ops@example.com"})).send().await.expect("a response");

    evening.look(&mut cluster).await;
    evening.fires(&["QuorateMailUndelivered"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn the_accounts_of_a_directory_cannot_be_checked() {
    let mut cluster = Cluster::of(1).await;
    let mut evening = Evening::begin(&mut cluster).await;
    let admin = cluster.admin(0).await;

    // The configuration does not allow this server, so no connection is made.
    let user = json!({"userpassword": null, "iplanet-am-user-alias-list": ["o=x"]});
    let module = json!({"primaryLdapServer": ["127.0.0.1:1"], "userSearchStartDN": ["o=x"], "accountCheckSeconds": 1});
    for (path, body) in [("users/ann", user), ("realm-config/authentication/modules/ldap/directory", module)] {
        cluster.administer(0, &admin, Method::PUT, &format!("/json/realms/root/{path}"), body).await;
    }

    until("a round has failed", async || cluster.nodes[0].log_text().contains("were not checked")).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateDirectoryNotChecked", "QuorateDirectoryFails"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn leaders_change_and_nodes_are_lost() {
    let mut cluster = Cluster::of(3).await;
    let mut evening = Evening::begin(&mut cluster).await;
    for _ in 0..4 {
        let term = value(&cluster.metrics(0).await, "quorate_raft_term");
        until("another leader", async || {
            let peer = cluster.nodes[0].peer();
            plain_command()
                .args(["cluster", "transfer-leader", "--peer", &peer])
                .output()
                .expect("runs")
                .status
                .success()
        })
        .await;
        reaches(&cluster, 0, "quorate_raft_term", |now| now > term).await;
        evening.look(&mut cluster).await;
    }
    let first = cluster.leader().await;
    cluster.replace_leader(first).await;
    let second = cluster.leader().await;
    let silence = format!("quorate_member_silence_seconds{{member=\"{}\"}}", first + 1);
    reaches(&cluster, second, &silence, |seconds| seconds > 30.0).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateLeaderChanges", "QuorateMemberSilent"]);

    let last = 3 - first - second;
    cluster.nodes[second].kill();
    reaches(&cluster, last, "quorate_ready", |ready| ready == 0.0).await;
    assert!(cluster.issue(last, "svc").await.expect_err("no majority").starts_with("503"));
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateNotServing", "QuorateNodeNotReady", "QuorateRequestsFail", "QuorateSlow"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn holders_of_leases_are_lost() {
    async fn basis(cluster: &Cluster, node: usize) -> Option<String> {
        let check = cluster.request(node, Method::GET, "/oauth2/apis/stock/ext-authz/items");
        Some(check.send().await.ok()?.headers().get("X-Quorate-Read")?.to_str().ok()?.to_owned())
    }
    let mut cluster = Cluster::of(3).await;
    let api = json!({"scopes": ["read"], "routes": [{"path": "/items", "public": true}], "maxStaleSeconds": 600});
    cluster.administer(0, &cluster.admin(0).await, Method::PUT, "/json/apis/stock", api).await;
    let mut evening = Evening::begin(&mut cluster).await;
    let leader = cluster.leader().await;
    let [lost, last] = [1, 2].map(|offset| (leader + offset) % 3);
    until("a follower has a lease", async || basis(&cluster, lost).await.as_deref() == Some("lease")).await;

    cluster.nodes[lost].kill();
    reaches(&cluster, leader, "quorate_lease_releases_total{cause=\"unresponsive\"}", |count| count > 0.0).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateLeasesReleased"]);

    assert!(basis(&cluster, last).await.is_some());
    cluster.nodes[leader].kill();
    until("the last node serves stale state", async || basis(&cluster, last).await.as_deref() == Some("stale")).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateStalePermits"]);
}

#[actix_web::test]
#[ignore = "needs promtool, and the privilege to mount a tmpfs"]
async fn a_disk_fills_up() {
    let disk = SmallDisk::mount();
    let mut cluster = Cluster::with_first_on(3, disk.0.path()).await;
    let admin = cluster.admin(1).await;
    cluster.register(1, &admin, "root", "svc", json!({})).await;
    let mut evening = Evening::begin(&mut cluster).await;
    let free = rustix::fs::statvfs(disk.0.path()).map(|disk| disk.f_bavail * disk.f_frsize).expect("a disk");
    fs::write(disk.0.path().join("filler"), vec![0; free as usize - 300_000]).expect("writes");
    reaches(&cluster, 0, "quorate_disk_free_bytes", |free| free < 350_000.0).await;
    until("another node leads", async || cluster.leader().await != 0).await;
    let leader = cluster.leader().await;
    evening.look(&mut cluster).await;
    for _ in 0..20 {
        cluster.issue(leader, "svc").await.expect("the others go on");
    }
    reaches(&cluster, leader, "quorate_member_lag_entries{member=\"1\"}", |lacks| lacks >= 20.0).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateDiskNearlyFull", "QuorateMemberBehind"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn clocks_are_wrong() {
    let (dir, library) = trouble();
    let troubles = ["0", "1", "2"].map(|node| dir.path().join(node));
    let mut cluster = Cluster::of(3).await;
    for (node, trouble) in cluster.nodes.iter_mut().zip(&troubles) {
        fs::create_dir(trouble).expect("a directory");
        node.kill();
        node.start_with(&[("LD_PRELOAD", &library), ("TROUBLE", trouble)]);
    }
    cluster.all_ready().await;
    let mut evening = Evening::begin(&mut cluster).await;
    set_clock(&troubles[0], 8);
    reaches(&cluster, 0, "quorate_clock_error_seconds", |error| error > 7.0).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateClockWrong"]);

    troubles.iter().for_each(|trouble| set_clock(trouble, 7200));
    until("log time follows the majority", async || {
        let Some(session) = cluster.login(0, "root", "amAdmin", crate::harness::ADMIN_PASSWORD).await else {
            return false;
        };
        let request = cluster.request(0, Method::POST, "/json/realms/root/sessions?_action=getSessionInfo");
        let request = request.header("iPlanetDirectoryPro", session).header("Accept-API-Version", "resource=4.0");
        let info: Value = request.json(&json!({})).send().await.expect("an answer").json().await.expect("JSON");
        let used = info["latestAccessTime"].as_str().and_then(|time| time.parse::<jiff::Timestamp>().ok());
        used.is_some_and(|used| used.as_second() > jiff::Timestamp::now().as_second() + 7000)
    })
    .await;
    troubles.iter().for_each(|trouble| set_clock(trouble, 0));
    reaches(&cluster, 0, "quorate_log_time_error_seconds", |error| error > 7000.0).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateLogTimeWrong"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn a_node_is_neglected() {
    let (dir, library) = trouble();
    let [pki, audit, backups] = ["pki", "audit", "backups"].map(|name| dir.path().join(name));
    for (command, name) in [("init", None), ("node", Some("node"))] {
        assert!(plain_command().args(["certs", command]).arg(&pki).args(name).output().expect("runs").status.success());
    }
    fs::create_dir(&audit).and_then(|()| fs::create_dir(&backups)).expect("directories");
    std::os::unix::fs::symlink("/dev/full", audit.join("authentication.audit.json")).expect("a link");
    let [ca, cert, key] = ["ca.pem", "node.pem", "node.key"].map(|name| pki.join(name));
    let collector = format!("http://{}", stand_in::serve(|_| answer(401, "")));
    let settings: [(&str, &Path); 9] = [
        ("LD_PRELOAD", library.as_path()),
        ("TROUBLE", dir.path()),
        ("QUORATE_PEER_TLS_CA", &ca),
        ("QUORATE_PEER_TLS_CERT", &cert),
        ("QUORATE_PEER_TLS_KEY", &key),
        ("QUORATE_AUDIT_DIRECTORY", &audit),
        ("QUORATE_BACKUPS_PLACE", &backups),
        ("QUORATE_TRACES_ENDPOINT", Path::new(&collector)),
        ("QUORATE_TRACES_SHARE", Path::new("all")),
    ];
    let mut cluster = Cluster::with(1, &settings).await;
    reaches(&cluster, 0, "quorate_backup_bytes", |bytes| bytes > 0.0).await;
    let mut evening = Evening::begin(&mut cluster).await;

    for n in 0..4 {
        assert_eq!(cluster.login(0, "root", &format!("guess-{n}"), "a guess").await, None);
    }
    let proxied = cluster.request(0, Method::GET, "/json/serverinfo/*").header("X-Forwarded-For", "192.0.2.1");
    proxied.send().await.expect("an answer");
    let lost = "quorate_audit_events_total{topic=\"authentication\",outcome=\"failed\"}";
    for series in [lost, "quorate_spans_total{outcome=\"failed\"}"] {
        reaches(&cluster, 0, series, |count| count > 0.0).await;
    }
    let used = value(&cluster.metrics(0).await, "quorate_memory_bytes");
    fs::write(dir.path().join("meminfo"), format!("MemTotal: {} kB\n", used as u64 / 1024 / 4)).expect("writes");
    evening.look(&mut cluster).await;
    evening.fires(&[
        "QuorateLoginsFail",
        "QuorateUnnamedProxy",
        "QuorateAuditEventsLost",
        "QuorateSpansLost",
        "QuorateMemoryNearlyFull",
    ]);

    // Years pass, and the volume of the backups goes.
    fs::rename(&backups, dir.path().join("gone")).expect("renames");
    set_clock(dir.path(), 1000 * 86_400);
    cluster.nodes[0].signal("HUP");
    reaches(&cluster, 0, "quorate_certificate_left_seconds{certificate=\"peer_tls.cert\"}", |left| left < 0.0).await;
    reaches(&cluster, 0, "quorate_backups_total{outcome=\"failed\"}", |count| count > 0.0).await;
    reaches(&cluster, 0, "quorate_backup_age_seconds", |age| age > 86_400.0).await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateCertificateExpires", "QuorateSigningKeyOld", "QuorateBackupMissing", "QuorateBackupsFail"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn one_node_comes_back_with_few_files_and_another_version() {
    let (dir, library) = trouble();
    let mut cluster = Cluster::of(2).await;
    let mut evening = Evening::begin(&mut cluster).await;
    fs::write(dir.path().join("files"), "").expect("writes");
    cluster.nodes[1].kill();
    cluster.nodes[1].start_with(&[("LD_PRELOAD", &library), ("TROUBLE", dir.path())]);
    cluster.all_ready().await;
    evening.look(&mut cluster).await;
    // Tests have one build, so this reason alone is not caused: the node's label is changed.
    let renamed = |series: String| match series.contains("instance=\"1\"") {
        true => series.replace("version=\"", "version=\"after-"),
        false => series,
    };
    evening.0[1] =
        std::mem::take(&mut evening.0[1]).into_iter().map(|(series, value)| (renamed(series), value)).collect();
    evening.fires(&["QuorateOpenFilesNearlyUsedUp", "QuorateVersionsDiffer"]);
}

#[actix_web::test]
#[ignore = "needs promtool"]
async fn the_state_outgrows_its_budget() {
    let mut cluster = Cluster::of(1).await;
    let mut evening = Evening::begin(&mut cluster).await;
    cluster.nodes[0].kill();
    cluster.nodes[0].start_with(&[("QUORATE_LIMITS_STATE_BYTES", Path::new("1000"))]);
    cluster.all_ready().await;
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateStateNearlyFull"]);
}

/// Runs a stopped node in this process, adds a revocation to its state that is in no log, and has it write a snapshot.
fn corrupt(node: &Node) {
    let me = Peer { addr: node.peer(), http: String::new() };
    let (clock, random) = (Arc::new(quorate_app::clock::now), Arc::new(quorate_base::host::random_id));
    let listen = node.peer().parse().expect("an address");
    let settings =
        Settings::new(node.id, node.data_dir.clone(), listen, me, Security::PlaintextLoopback, clock, random);
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let running = runtime.block_on(quorate_cluster::start(settings, Arc::new(PlainActors::default()))).expect("starts");
    runtime.block_on(until("the node has caught up", async || running.health().ready));
    let at = running.log_time();
    let command =
        quorate_raft::Command::BlacklistJti(BlacklistJti { jti: TokenHash([7; 32]), until: Timestamp(at.0 * 2) });
    let stray =
        Committed { log_position: LogPosition(1), at, id: ProposalId(1), deadline: at + DurationMs(1), command };
    running.actors::<PlainActors>().expect("plain actors").0.lock().expect("not poisoned").apply(vec![stray]);
    let backup = node.data_dir.with_extension("backup");
    let output =
        plain_command().args(["cluster", "backup", "--peer", &node.peer()]).arg(backup).output().expect("runs");
    assert!(output.status.success(), "{output:?}");
    runtime.block_on(running.shutdown());
}

/// G9: replicas that have applied the same log agree, also after a restart. One that differs is reported by all.
#[actix_web::test]
#[ignore = "needs promtool"]
async fn a_replica_diverges() {
    const COMPARISONS: &str = "quorate_state_digest_comparisons_total";
    const MISMATCHES: &str = "quorate_state_digest_mismatches";
    let often = [("QUORATE_DIGEST_INTERVAL_SECONDS", Path::new("1"))];
    let mut cluster = Cluster::with(3, &often).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    let token = cluster.issue(1, "svc").await.expect("issued");
    cluster.issue(2, "svc").await.expect("issued");
    cluster.revoke(0, "svc", &token).await.expect("revoked");
    cluster.nodes[1].stop();
    cluster.nodes[1].start_with(&often);
    cluster.all_ready().await;
    for node in 0..3 {
        let before = value(&cluster.metrics(node).await, COMPARISONS);
        reaches(&cluster, node, COMPARISONS, |count| count >= before + 4.0).await;
        assert_eq!(value(&cluster.metrics(node).await, MISMATCHES), 0.0);
    }
    let mut evening = Evening::begin(&mut cluster).await;

    cluster.nodes[2].stop();
    std::thread::scope(|scope| scope.spawn(|| corrupt(&cluster.nodes[2])).join().expect("no panic"));
    cluster.nodes[2].start_with(&often);
    for (node, differing) in [(0, 1.0), (1, 1.0), (2, 2.0)] {
        cluster.ready(node).await;
        reaches(&cluster, node, MISMATCHES, |count| count == differing).await;
    }
    assert!(cluster.nodes[0].log_text().contains("differs from that of another member"));
    evening.look(&mut cluster).await;
    evening.fires(&["QuorateReplicasDiverge"]);
}
