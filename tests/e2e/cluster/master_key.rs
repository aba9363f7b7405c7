//! Rotation of the master key in a running cluster.

use crate::{
    cluster::stand_in::until,
    harness::{Cluster, MASTER_KEY, plain_command},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::state::records::{Record, changes::VersionHistory, cluster::LAST_ROTATION};
use reqwest::Method;
use serde_json::{Value, json};
use std::{cell::Cell, collections::BTreeSet, path::Path, time::Duration};
use tokio::time::sleep;

const USERS: usize = 200;
const STARTED: &str = "every node has the next master key";
pub(super) const COMPLETE: &str = "the master key is rotated";

/// Stores a secret in each way that exists.
pub(super) async fn store_secrets(cluster: &Cluster) {
    let admin = cluster.admin(0).await;
    let send = async |method, path: &str, body| cluster.administer(0, &admin, method, path, body).await;
    let realm = json!({"name": "bank", "parentPath": "/", "active": true, "aliases": [], "ownKeys": true});
    send(Method::POST, "/json/global-config/realms?_action=create", realm).await;
    let jwts =
        json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "statelessTokensEnabled": true}});
    cluster.register(0, &admin, "root", "svc", jwts).await;
    for secret in ["a", "b"] {
        let signing = json!({"coreOAuth2ClientConfig": {"userpassword": secret.repeat(40)},
            "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": "client_secret_jwt", "formerSecretLifetime": 3600}});
        cluster.register(0, &admin, "root", "signing", signing).await;
    }
    let mail =
        json!({"hostname": "127.0.0.1", "username": "us", "password": "a long password", "from": "us@example.com"});
    send(Method::PUT, "/json/realms/root/realms/bank/realm-config/services/email", mail).await;
    let node = json!({"siteKey": "site", "secretKey": "the secret of the site"});
    let nodes = "/json/realms/root/realm-config/authentication/authenticationtrees/nodes";
    send(Method::PUT, &format!("{nodes}/CaptchaNode/8a1c6c7e-0d0b-4f0e-9a55-3f2f5d1c0001"), node).await;
    let secret = json!({"valueBase64": STANDARD.encode("a secret for scripts"), "encoding": "generic", "useInPlaceholders": true});
    send(Method::PUT, "/json/realms/root/realm-config/environment/secrets/esv-key", secret).await;
    let device = json!({"secret": "MFRGGZDFMZTWQ2LKGAYTEMZUGU3DOOBZ", "basis": "TOTP", "digest": "HMAC_SHA1",
        "length": "SIX_DIGITS", "interval": 30, "counter": 0});
    let items: Vec<_> = (0..USERS)
        .map(|n| json!({"username": format!("u{n}"), "userpassword": null, "oathDevices": [device]}))
        .collect();
    let imported = send(Method::POST, "/json/realms/root/users?_action=import", json!({"items": items})).await;
    assert_eq!(imported["results"][0]["result"], "created", "{}", imported["results"][0]);

    let receiver = json!({"coreOAuth2ClientConfig": {"scopes": ["ssf.manage"], "defaultScopes": ["ssf.manage"]}});
    cluster.register(0, &admin, "root", "receiver", receiver).await;
    let endpoint = format!("http://127.0.0.1:{}/", crate::harness::free_port());
    let delivery = json!({"method": "urn:ietf:rfc:8935", "endpoint_url": endpoint, "authorization_header": "Bearer x"});
    let stream = cluster.request(0, Method::POST, "/ssf/stream").json(&json!({"delivery": delivery}));
    let created = stream.bearer_auth(cluster.issue(0, "receiver").await.expect("a token")).send().await;
    assert_eq!(created.expect("a response").status(), 201);
}

/// Takes a backup, and returns all its texts that look like ciphertexts, whatever their members are called.
fn back_up(cluster: &Cluster, file: &Path) -> BTreeSet<String> {
    fn collect(value: &Value, found: &mut BTreeSet<String>) {
        match value {
            Value::String(text) if text.len() > 40 && !text.bytes().all(|c| c.is_ascii_hexdigit()) => {
                found.extend(STANDARD.decode(text).is_ok().then(|| text.clone()));
            }
            Value::Array(items) => items.iter().for_each(|item| collect(item, found)),
            Value::Object(members) => members.values().for_each(|member| collect(member, found)),
            _ => {}
        }
    }
    let backup = plain_command().args(["cluster", "backup", "--peer", &cluster.nodes[0].peer()]).arg(file).output();
    assert!(backup.expect("runs").status.success());
    let mut found = BTreeSet::new();
    let read = quorate_cluster::backup::read(file, |key, document| {
        // A history is compressed, and has no secrets.
        if key != **LAST_ROTATION && !VersionHistory::is_at(&key) {
            collect(&serde_json::from_slice(&document.body).expect("JSON"), &mut found);
        }
    });
    read.expect("a backup");
    found
}

async fn restart(cluster: &mut Cluster, n: usize, keys: &[(&str, &Path)]) {
    cluster.nodes[n].stop();
    cluster.nodes[n].start_with(keys);
    cluster.ready(n).await;
}

fn count_in_logs(cluster: &Cluster, message: &str) -> usize {
    cluster.nodes.iter().map(|node| node.log_text().matches(message).count()).sum()
}

#[actix_web::test]
async fn killing_a_node_during_a_rotation_loses_no_secret_and_fails_no_request() {
    let (mut cluster, dir) = (Cluster::of(3).await, tempfile::tempdir().expect("a directory"));
    store_secrets(&cluster).await;
    let (outside, token) = (cluster.outside(), cluster.issue(0, "svc").await.expect("a token"));
    let keys = [MASTER_KEY.to_owned(), STANDARD.encode([2; 32]), STANDARD.encode([3; 32])];
    let backup = |round: usize| dir.path().join(round.to_string());
    let mut ciphertexts = back_up(&cluster, &backup(0));
    assert!(ciphertexts.len() >= USERS + 12, "{}", ciphertexts.len());

    for (round, kills_leader) in [(1, true), (2, false)] {
        let (old, new) = (Path::new(&keys[round - 1]), Path::new(&keys[round]));
        for n in 0..3 {
            assert_eq!(count_in_logs(&cluster, STARTED), round - 1, "it waits for every node");
            restart(&mut cluster, n, &[("QUORATE_MASTER_KEY", old), ("QUORATE_NEXT_MASTER_KEY", new)]).await;
        }
        let victim = (cluster.leader().await + usize::from(!kills_leader)) % 3;
        let is_done = Cell::new(false);
        let requests = async {
            let mut others = (0..3).filter(|n| *n != victim).cycle();
            while !is_done.get() {
                let n = others.next().expect("endless");
                outside.issue(n, "svc").await.expect("a token");
                assert_eq!(outside.is_active(n, "svc", &token).await, Ok(true));
                sleep(Duration::from_millis(20)).await;
            }
        };
        let rotation = async {
            until("the rotation starts", async || count_in_logs(&cluster, STARTED) == round).await;
            // The first pass begins after a second.
            sleep(Duration::from_millis(1050)).await;
            cluster.nodes[victim].kill();
            until("the rotation is complete", async || count_in_logs(&cluster, COMPLETE) == round).await;
            is_done.set(true);
        };
        tokio::join!(requests, rotation);

        // The killed node may have missed any part of it, and needs only the new key.
        cluster.nodes[victim].start_with(&[("QUORATE_MASTER_KEY", new)]);
        cluster.ready(victim).await;
        assert_eq!(outside.is_active(victim, "svc", &token).await, Ok(true));
        let renewed = back_up(&cluster, &backup(round));
        assert_eq!((renewed.len(), renewed.intersection(&ciphertexts).next()), (ciphertexts.len(), None));
        ciphertexts = renewed;
    }

    for (round, key, passes) in [(0, 0, true), (0, 2, false), (2, 2, true), (2, 1, false)] {
        let mut drill = cluster.nodes[0].quorate(&["backups", "drill"]);
        let output = drill.arg("--file").arg(backup(round)).env("QUORATE_MASTER_KEY", &keys[key]).output();
        let output = output.expect("runs");
        assert_eq!(output.status.success(), passes, "backup {round}, key {key}: {output:?}");
    }
}
