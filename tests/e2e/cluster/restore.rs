//! Restores with the right and the wrong master key, as `docs/operations/disaster-recovery.md` describes them.

use crate::{
    cluster::{
        master_key::{COMPLETE, store_secrets},
        stand_in::{until, value},
    },
    harness::{ADMIN_PASSWORD, Cluster, MASTER_KEY, Node, plain_command},
};
use quorate_raft::{Document, Kind};
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};
use tempfile::TempDir;

const OLD_KEY: &str = MASTER_KEY;
const NEW_KEY: &str = "AgICAgICAgICAgICAgICAgICAgICAgICAgICAgICAgI=";

const PASSWORD: &str = "the long password of ann";
/// The secret of RFC 4226, appendix D, and its first codes.
const APP_SECRET: &str = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ";
const CODES: [&str; 2] = ["755224", "287082"];

const ACCEPT_LOSS: &str = "--accept-lost-secrets";
const RESET_APPS: &str = "reset the users' authenticator apps";
const UNDECRYPTABLE: &str = "The master key does not decrypt these secrets";

/// The settings `master_key` and `next_master_key`.
#[derive(Clone, Copy)]
struct Keys(&'static str, Option<&'static str>);

const OLD: Keys = Keys(OLD_KEY, None);
const NEW: Keys = Keys(NEW_KEY, None);
const OLD_TO_NEW: Keys = Keys(OLD_KEY, Some(NEW_KEY));
const NEW_TO_OLD: Keys = Keys(NEW_KEY, Some(OLD_KEY));

impl Keys {
    fn variables(self) -> Vec<(&'static str, &'static Path)> {
        let mut variables = vec![("QUORATE_MASTER_KEY", Path::new(self.0))];
        variables.extend(self.1.map(|next| ("QUORATE_NEXT_MASTER_KEY", Path::new(next))));
        variables
    }
}

/// A single node with secrets of every kind, and the user `ann`, whom three failed logins lock out.
struct Site {
    cluster: Cluster,
    files: TempDir,
}

impl Site {
    async fn new() -> Self {
        let cluster = Cluster::single().await;
        store_secrets(&cluster).await;

        let admin = cluster.admin(0).await;
        let send = async |method, path: &str, body| {
            cluster.administer(0, &admin, method, &format!("/json/realms/root/{path}"), body).await
        };
        let app = json!({"secret": APP_SECRET, "basis": "HOTP", "digest": "HMAC_SHA1", "length": "SIX_DIGITS",
            "interval": 30, "counter": 0});
        let ann = json!({"username": "ann", "userpassword": null, "oathDevices": [app]});
        send(Method::POST, "users?_action=import", json!({"items": [ann]})).await;
        send(Method::PUT, "users/ann", json!({"userpassword": PASSWORD})).await;

        let lockout = json!({"loginFailureLockoutMode": true, "loginFailureCount": 3});
        let settings = json!({"general": {"mfaPolicy": "optional"}, "accountlockout": lockout});
        send(Method::PUT, "realm-config/authentication", settings).await;

        Self { cluster, files: tempfile::tempdir().expect("a directory") }
    }

    fn node(&mut self) -> &mut Node {
        &mut self.cluster.nodes[0]
    }

    fn log_count(&self, message: &str) -> usize {
        self.cluster.nodes[0].log_text().matches(message).count()
    }

    fn back_up(&self, name: &str) -> PathBuf {
        let file = self.files.path().join(name);
        let peer = self.cluster.nodes[0].peer();
        succeeds(run(plain_command().args(["cluster", "backup", "--peer", &peer]).arg(&file)));
        file
    }

    async fn start(&mut self, keys: Keys) {
        self.node().start_with(&keys.variables());
        self.cluster.ready(0).await;
    }

    /// Starts the node with a next key, and waits until the rotation is complete.
    async fn start_and_rotate(&mut self, keys: Keys) {
        let earlier = self.log_count(COMPLETE);
        self.start(keys).await;
        until("the rotation is complete", async || self.log_count(COMPLETE) > earlier).await;
    }

    /// Starts the node, and waits until it reports that it has the wrong key.
    async fn start_with_wrong_key(&mut self, keys: Keys) {
        self.node().start_with(&keys.variables());
        until("the node blames its master key", async || {
            let Some(health) = self.cluster.health(0).await else { return false };
            assert_eq!(health["ready"], false, "{health}");
            health["reason"].as_str().is_some_and(|reason| reason.contains("master key does not open"))
        })
        .await;
    }

    /// Kills the node, and moves its data directory away. Returns the new path.
    fn lose_node(&mut self, name: &str) -> PathBuf {
        let moved = self.files.path().join(name);
        self.node().kill();
        fs::rename(&self.node().data_dir, &moved).expect("moved");
        moved
    }

    fn restore(&self, source: &Path, keys: Keys, flags: &[&str]) -> Output {
        run(self.cluster.nodes[0].quorate(&["cluster", "restore"]).arg(source).args(flags).envs(keys.variables()))
    }

    /// Returns the message of a restore that must fail, and leave nothing behind.
    fn rejected_restore(&self, source: &Path, keys: Keys, flags: &[&str]) -> String {
        let data_dir = &self.cluster.nodes[0].data_dir;
        let message = fails(self.restore(source, keys, flags));
        assert!(!data_dir.exists() && !data_dir.with_extension("restoring").exists());
        message
    }

    /// Whether `ann` gets a session with her password and `code`.
    async fn signs_in(&self, code: &str) -> bool {
        let request = || {
            let request = self.cluster.request(0, Method::POST, "/json/realms/root/authenticate");
            request.header("Accept-API-Version", "resource=2.1")
        };

        let first = request().header("X-OpenAM-Username", "ann").header("X-OpenAM-Password", PASSWORD).json(&json!({}));
        let mut step: Value = first.send().await.expect("a response").json().await.expect("JSON");
        assert!(step["authId"].is_string(), "she is not asked for a code: {step}");

        step["callbacks"][0]["input"][0]["value"] = code.into();
        let result: Value = request().json(&step).send().await.expect("a response").json().await.expect("JSON");
        result["tokenId"].is_string()
    }

    fn doctor(&self) -> String {
        let mut doctor = plain_command();
        doctor.args(["doctor", "--url", &self.cluster.url(0, "")]).env("QUORATE_ADMIN_PASSWORD", ADMIN_PASSWORD);
        let output = run(&mut doctor);
        let report = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(report.contains("Findings: "), "{output:?}");
        report
    }
}

fn run(command: &mut Command) -> Output {
    command.output().expect("runs")
}

fn succeeds(output: Output) -> String {
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).expect("text")
}

fn fails(output: Output) -> String {
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    String::from_utf8(output.stderr).expect("text")
}

fn assert_contains(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "`{part}` is missing in: {text}");
    }
}

/// Returns a document of the top-level realm from a backup.
fn document(backup: &Path, kind: Kind, id: &str) -> Option<Document> {
    let mut found = None;
    let read = quorate_cluster::backup::read(backup, |key, document| {
        if key.kind == kind && &*key.id == id && key.realm.as_str() == "/" {
            found = Some(document);
        }
    });
    read.expect("a backup");
    found
}

fn key_id_in(backup: &Path, setting: &str) -> String {
    let document = document(backup, Kind::Settings, setting).expect("a setting");
    let body: Value = serde_json::from_slice(&document.body).expect("JSON");
    body["keyId"].as_str().expect("an id").to_owned()
}

#[actix_web::test]
async fn a_backup_from_before_a_rotation_needs_the_old_key() {
    let mut site = Site::new().await;
    let before = site.back_up("before");
    site.node().stop();
    site.start_and_rotate(OLD_TO_NEW).await;
    let after = site.back_up("after");
    assert_eq!(key_id_in(&after, "master-key-id"), key_id_in(&after, "master-key"), "the rotation updates the record");
    assert_ne!(key_id_in(&after, "master-key-id"), key_id_in(&before, "master-key-id"));
    let directory = site.lose_node("directory");

    let message = site.rejected_restore(&before, NEW, &[]);
    assert_contains(&message, &["does not open", "next_master_key", ACCEPT_LOSS, "authenticator apps of users: 201"]);
    assert_contains(&site.rejected_restore(&before, NEW_TO_OLD, &[]), &["the one in next_master_key"]);
    assert_contains(&site.rejected_restore(&after, OLD, &[]), &["does not open"]);
    assert_contains(&site.rejected_restore(&directory, OLD, &[]), &["does not open"]);

    let report = succeeds(site.restore(&before, OLD_TO_NEW, &[]));
    assert_eq!(report.lines().count(), 2, "nothing is lost: {report}");

    site.start_with_wrong_key(NEW).await;
    until("the log says why", async || site.log_count("restored with another master key") == 1).await;
    assert!(document(&site.back_up("waiting"), Kind::Keys, "signing").is_none(), "it has created signing keys");
    site.node().stop();

    site.start_and_rotate(OLD_TO_NEW).await;
    site.node().stop();
    site.start(NEW).await;
    assert!(site.signs_in(CODES[0]).await);
    assert!(!site.doctor().contains(UNDECRYPTABLE));
    site.node().stop();
    site.start_with_wrong_key(OLD).await;
}

#[actix_web::test]
async fn an_unfinished_rotation_needs_the_new_key() {
    let mut site = Site::new().await;
    site.node().stop();
    site.start_and_rotate(OLD_TO_NEW).await;

    // A backup takes a snapshot, which a restore cannot go back behind. So it is taken of a copy.
    let directory = site.lose_node("directory");
    succeeds(run(Command::new("cp").arg("-a").arg(&directory).arg(&site.node().data_dir)));
    site.start(NEW).await;
    let signing_keys = document(&site.back_up("after"), Kind::Keys, "signing").expect("signing keys");
    site.lose_node("copy");

    // Up to here, the old key still decrypts the signing keys.
    let index = (signing_keys.revision.index() - 1).to_string();
    let in_the_middle = ["--up-to", index.as_str()];
    assert_contains(&site.rejected_restore(&directory, OLD, &in_the_middle), &["during a rotation"]);

    for (name, keys) in [("new", NEW), ("both", OLD_TO_NEW)] {
        let report = succeeds(site.restore(&directory, keys, &in_the_middle));
        assert_eq!(report.lines().count(), 2, "nothing is lost: {report}");
        site.start_with_wrong_key(OLD).await;
        site.node().stop();

        site.start_and_rotate(keys).await;
        assert!(site.signs_in(CODES[0]).await);
        site.lose_node(name);
    }
}

#[actix_web::test]
async fn an_accepted_loss_is_reported_and_is_not_the_fault_of_users() {
    let mut site = Site::new().await;
    assert!(site.signs_in(CODES[0]).await);
    let backup = site.back_up("backup");
    site.lose_node("directory");

    let lost = [
        "authenticator apps of users: 201 (ann in realm /, ",
        "secrets with which clients sign or encrypt: 1 (signing in realm /)",
        "secrets of services: 1 (email in realm /bank)",
        "secrets of journey nodes: 1",
        "secrets for scripts: 1",
        "destroy the old versions of secrets for scripts",
        RESET_APPS,
    ];
    assert_contains(&succeeds(site.restore(&backup, NEW, &[ACCEPT_LOSS])), &lost);
    site.start(NEW).await;
    assert_contains(&site.doctor(), &lost);

    // More attempts than the lockout and the rate limit allow.
    for _ in 0..7 {
        assert!(!site.signs_in(CODES[1]).await);
    }
    assert_eq!(site.log_count("authenticator app of user ann in realm /"), 1);
    assert!(value(&site.cluster.metrics(0).await, "quorate_decryption_failures_total") >= 7.0);

    // The old key is found again.
    site.node().stop();
    site.start_and_rotate(NEW_TO_OLD).await;
    assert!(site.signs_in(CODES[1]).await);
    assert!(!site.doctor().contains(UNDECRYPTABLE));
}

#[actix_web::test]
async fn a_restore_generates_a_key_file_only_if_the_loss_is_accepted() {
    let site = Site::new().await;
    let backup = site.back_up("backup");
    let home = tempfile::tempdir().expect("a directory");
    let restore = |flags: &[&str]| {
        run(plain_command().args(["cluster", "restore"]).arg(&backup).args(flags).current_dir(home.path()))
    };

    assert_contains(&fails(restore(&[])), &["there is no master key", "quorate-data.key", ACCEPT_LOSS]);
    assert_eq!(fs::read_dir(home.path()).expect("readable").count(), 0);

    assert_contains(&succeeds(restore(&[ACCEPT_LOSS])), &["Lost secrets", "a new master key was generated"]);

    // The restored directory has no signing keys yet, and its record names the generated key.
    let again = ["cluster", "restore", "quorate-data", "--data-dir", "again"];
    let restore_again =
        |variable: &str, key: &str| run(plain_command().args(again).env(variable, key).current_dir(home.path()));
    assert_contains(&fails(restore_again("QUORATE_MASTER_KEY", NEW_KEY)), &["does not open"]);
    let report = succeeds(restore_again("QUORATE_MASTER_KEY_FILE", "quorate-data.key"));
    assert_contains(&report, &["could not decrypt these secrets either"]);
}

#[actix_web::test]
async fn swapped_keys_are_not_reported_as_a_loss() {
    let mut site = Site::new().await;
    let backup = site.back_up("backup");
    site.lose_node("directory");

    let message = site.rejected_restore(&backup, NEW_TO_OLD, &[]);
    assert!(!message.contains("lost"), "{message}");

    let report = succeeds(site.restore(&backup, NEW_TO_OLD, &[ACCEPT_LOSS]));
    assert_contains(&report, &["loses no secret"]);
    assert!(!report.contains(RESET_APPS), "{report}");

    site.start_and_rotate(NEW_TO_OLD).await;
    assert!(site.signs_in(CODES[0]).await);
}

#[actix_web::test]
async fn apply_repairs_a_lost_client_secret_with_the_same_value() {
    let mut site = Site { cluster: Cluster::single().await, files: tempfile::tempdir().expect("a directory") };
    let secret = "s".repeat(40);
    let client = json!({"coreOAuth2ClientConfig": {"userpassword": secret},
        "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": "client_secret_jwt"}});
    let admin = site.cluster.admin(0).await;
    site.cluster.register(0, &admin, "root", "signing", client).await;

    let file = site.files.path().join("clients.yaml");
    fs::write(&file, format!("clients:\n  signing: {{secret: {secret}}}\n")).expect("written");
    let url = site.cluster.url(0, "");
    let apply = || {
        let mut apply = plain_command();
        apply.args(["apply", "--url", &url]).arg(&file).env("QUORATE_ADMIN_PASSWORD", ADMIN_PASSWORD);
        succeeds(run(&mut apply))
    };
    apply();

    let backup = site.back_up("backup");
    site.lose_node("directory");
    let report = succeeds(site.restore(&backup, NEW, &[ACCEPT_LOSS]));
    assert!(!report.contains(RESET_APPS), "no user has one: {report}");
    site.start(NEW).await;
    assert_contains(&site.doctor(), &[UNDECRYPTABLE]);

    assert_contains(&apply(), &["was applied"]);
    assert!(!site.doctor().contains(UNDECRYPTABLE));
    assert_contains(&apply(), &["needs no change"]);
}
