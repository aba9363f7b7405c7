//! Scheduled backups, in a folder and in a stand-in for S3, and the commands that use them.

use crate::{
    cluster::stand_in::{self, Answer, Asked, answer, until, value},
    harness::{Cluster, Node, plain_command},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use md5::{Digest, Md5};
use reqwest::Method;
use serde_json::json;
use std::{
    collections::BTreeMap,
    fs,
    os::unix::fs::PermissionsExt,
    path::Path,
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

const SECRET: &str = "the-secret-of-the-access-key";
const DETAILS: &str = "<Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified>";
const FAILED: &str = "quorate_backups_total{outcome=\"failed\"}";
const WRITTEN: &str = "quorate_backups_total{outcome=\"written\"}";

/// Backup of another cluster.
const FOREIGN: &str = "quorate-20200101T000000Z-00000000000000aa-1.backup";

/// Bucket `vault` of a store. Its lists have two keys on a page.
#[derive(Default)]
struct Bucket {
    objects: BTreeMap<String, Vec<u8>>,
    parts: BTreeMap<usize, Vec<u8>>,
    /// Number of requests so far. Every seventh finds the store busy.
    requests: usize,
    required: Vec<(&'static str, &'static str)>,
    /// Whether it changes a byte of each backup.
    spoils: bool,
    refuses_removal: bool,
    /// End of a key. The next such object is stored, and its writer never gets an answer.
    hangs_at: Option<&'static str>,
}

impl Bucket {
    fn respond(&mut self, asked: Asked) -> Option<Answer> {
        let refusal = |status, code| Some(answer(status, format!("<Error><Code>{code}</Code></Error>")));
        self.requests += 1;
        if !asked.headers["authorization"].starts_with("AWS4-HMAC-SHA256 Credential=the-key/") {
            return refusal(403, "InvalidAccessKeyId");
        }
        // As a bucket with Object Lock, and with a policy that demands headers.
        let has = |name: &str, value: &str| asked.headers.get(name).is_some_and(|sent| sent == value);
        if asked.method == "PUT"
            && !(has("content-md5", &STANDARD.encode(Md5::digest(&asked.body)))
                && self.required.iter().all(|(name, value)| has(name, value)))
        {
            return refusal(400, "InvalidRequest");
        }
        if self.requests.is_multiple_of(7) {
            return refusal(503, "SlowDown");
        }
        let (key, query) =
            (asked.path.strip_prefix("/vault").expect("the bucket").trim_start_matches('/').to_owned(), &asked.query);
        Some(match (&*asked.method, query.contains_key("uploadId")) {
            ("GET", _) if key.is_empty() => {
                let after = query.get("continuation-token").map_or("", |token| &token["a+/=".len()..]);
                let keys = self.objects.keys().filter(|key| key.starts_with(&query["prefix"]) && key.as_str() > after);
                let keys: Vec<_> = keys.take(2).collect();
                let contents: String =
                    keys.iter().map(|key| format!("<Contents><Key>{key}</Key>{DETAILS}</Contents>")).collect();
                let more = keys.get(1).map(|last| {
                    format!("<IsTruncated>true</IsTruncated><NextContinuationToken>a+/={last}</NextContinuationToken>")
                });
                answer(200, format!("<ListBucketResult>{contents}{}</ListBucketResult>", more.unwrap_or_default()))
            }
            ("GET", _) => {
                let Some(object) = self.objects.get(&key) else { return refusal(404, "NoSuchKey") };
                let (from, to) = asked.headers["range"]["bytes=".len()..].split_once('-').expect("a range");
                let [from, to] = [from, to].map(|at| at.parse::<usize>().expect("a number").min(object.len() - 1));
                (206, format!("Content-Range: bytes {from}-{to}/{}\r\n", object.len()), object[from..=to].to_vec())
            }
            ("POST", false) => {
                answer(200, "<InitiateMultipartUploadResult><UploadId>u 1</UploadId></InitiateMultipartUploadResult>")
            }
            ("PUT", true) => {
                self.parts.insert(query["partNumber"].parse().expect("a number"), asked.body);
                (200, format!("ETag: \"e{}\"\r\n", query["partNumber"]), Vec::new())
            }
            ("POST", true) => {
                let named = String::from_utf8(asked.body).expect("text").replace("&quot;", "\"");
                let is_named =
                    |n: &usize| named.contains(&format!("<ETag>\"e{n}\"</ETag><PartNumber>{n}</PartNumber>"));
                let parts = self.parts.iter().filter(|(number, _)| is_named(number));
                self.objects.insert(key, parts.map(|(_, part)| &part[..]).collect::<Vec<_>>().concat());
                answer(200, "<CompleteMultipartUploadResult><ETag>e</ETag></CompleteMultipartUploadResult>")
            }
            ("PUT", false) => {
                let mut body = asked.body;
                body[20] ^= u8::from(self.spoils && key.ends_with(".backup"));
                let hangs = self.hangs_at.take_if(|end| key.ends_with(*end)).is_some();
                self.objects.insert(key, body);
                (!hangs).then(|| (200, "ETag: e\r\n".to_owned(), Vec::new()))?
            }
            ("DELETE", _) if self.refuses_removal => return refusal(403, "AccessDenied"),
            _ => {
                self.objects.remove(&key);
                answer(204, "")
            }
        })
    }
}

struct Store {
    bucket: Arc<Mutex<Bucket>>,
    endpoint: String,
    /// Time of day, twelve hours from now: no period of a day ends during a test.
    at: String,
}

impl Store {
    fn open(bucket: Bucket) -> Self {
        let bucket = Arc::new(Mutex::new(bucket));
        let served = bucket.clone();
        let address = stand_in::serve(move |asked| {
            let answered = served.lock().expect("no panic").respond(asked);
            answered.unwrap_or_else(|| {
                std::thread::sleep(Duration::from_secs(600));
                answer(500, "")
            })
        });
        let hour = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs() / 3600;
        Self { bucket, endpoint: format!("http://{address}"), at: format!("{:02}:00", (hour + 12) % 24) }
    }

    fn bucket(&self) -> MutexGuard<'_, Bucket> {
        self.bucket.lock().expect("no panic")
    }

    fn keys(&self) -> Vec<String> {
        self.bucket().objects.keys().cloned().collect()
    }

    fn settings<'s>(&'s self, more: &[(&'static str, &'s str)]) -> Vec<(&'static str, &'s Path)> {
        let usual = [
            ("QUORATE_BACKUPS_PLACE", "s3://vault/sso/one"),
            ("QUORATE_BACKUPS_ENDPOINT", &*self.endpoint),
            ("QUORATE_BACKUPS_ACCESS_KEY_ID", "the-key"),
            ("QUORATE_BACKUPS_SECRET_ACCESS_KEY", SECRET),
            ("QUORATE_BACKUPS_AT", &*self.at),
        ];
        usual.iter().chain(more).map(|(name, value)| (*name, Path::new(*value))).collect()
    }
}

/// Runs `quorate backups …` with the settings of a node. Returns what it printed, as an error if it failed.
fn backups(node: &Node, settings: &[(&str, &Path)], words: &[&str]) -> Result<String, String> {
    let output =
        node.quorate(&[&["backups"][..], words].concat()).envs(settings.iter().copied()).output().expect("runs");
    let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("text");
    if output.status.success() { Ok(text) } else { Err(text) }
}

#[actix_web::test]
async fn a_period_gets_one_backup_although_its_leader_dies() {
    // In the first case the leader has not checked its copy yet, in the second it has not told the cluster.
    for (hangs_at, stays) in [(".backup", false), (".sha256", true)] {
        let store = Store::open(Bucket { hangs_at: Some(hangs_at), ..Bucket::default() });
        let settings = store.settings(&[]);
        let mut cluster = Cluster::with(3, &settings).await;
        until("the leader writes", async || store.bucket().hangs_at.is_none()).await;
        let first = store.keys().remove(0);
        let writer = first.trim_end_matches(".backup").rsplit('-').next().and_then(|id| id.parse::<usize>().ok());
        let writer = writer.expect("a node") - 1;
        cluster.replace_leader(writer).await;
        cluster.nodes[writer].start_with(&settings);
        cluster.all_ready().await;
        for node in 0..3 {
            until("all know of it", async || value(&cluster.metrics(node).await, "quorate_backup_bytes") > 0.0).await;
        }
        until("the rest is removed", async || store.keys().len() == 2).await;
        let kept = store.keys();
        assert_eq!((kept[0] == first, &kept[1]), (stays, &format!("{}.sha256", kept[0])), "{kept:?}");

        // The next leader makes no other. It has looked often by the time that the age has grown by two.
        let leader = cluster.leader().await;
        cluster.replace_leader(leader).await;
        let leader = cluster.leader().await;
        let age = async || value(&cluster.metrics(leader).await, "quorate_backup_age_seconds");
        let before = age().await;
        until("time passes", async || age().await >= before + 2.0).await;
        assert_eq!(store.keys(), kept);
    }
}

#[actix_web::test]
async fn a_store_that_spoils_copies_costs_no_good_one() {
    let store = Store::open(Bucket::default());
    let often = [("QUORATE_BACKUPS_EVERY", "1s"), ("QUORATE_BACKUPS_KEEP", "1"), ("QUORATE_BACKUPS_KEEP_DAYS", "0")];
    let settings = store.settings(&often);
    let cluster = Cluster::with(1, &settings).await;
    let (node, count) = (&cluster.nodes[0], async |series: &str| value(&cluster.metrics(0).await, series));
    until("a backup", async || count(WRITTEN).await > 0.0).await;

    store.bucket().spoils = true;
    until("two failures", async || count(FAILED).await >= 2.0).await;
    let listed = backups(node, &settings, &["list", "--check"]).expect("none is damaged");
    assert!(listed.contains("whole, "), "{listed}");
    assert!(node.log_text().contains("the copy differs from what was written"));

    store.bucket().refuses_removal = true;
    store.bucket().spoils = false;
    until("old ones stay", async || count("quorate_backups_total{outcome=\"not_removed\"}").await > 0.0).await;
    let refused = backups(node, &store.settings(&[("QUORATE_BACKUPS_ACCESS_KEY_ID", "other")]), &["list"]);
    assert!(refused.expect_err("a wrong key").contains("403 InvalidAccessKeyId: check backups.access_key_id"));
    assert!(!node.log_text().contains(SECRET));
}

#[actix_web::test]
async fn a_large_backup_travels_in_parts_and_makes_a_new_cluster() {
    let mut cluster = Cluster::of(1).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    let source = STANDARD.encode(format!("// {}", "x".repeat(500_000)));
    for n in 0..13 {
        let script =
            json!({"name": format!("s{n}"), "context": "OIDC_CLAIMS", "language": "JAVASCRIPT", "script": source});
        cluster.administer(0, &admin, Method::POST, "/json/realms/root/scripts?_action=create", script).await;
    }
    let store = Store::open(Bucket::default());
    let settings = store.settings(&[]);
    cluster.nodes[0].stop();
    cluster.nodes[0].start_with(&settings);
    until("a backup", async || store.keys().len() == 2).await;
    assert!(store.bucket().parts.len() > 1);
    assert!(store.bucket().parts.values().rev().skip(1).all(|part| part.len() == 8 << 20));

    let (node, dir) = (&mut cluster.nodes[0], tempfile::tempdir().expect("a directory"));
    node.stop();
    fs::remove_dir_all(&node.data_dir).expect("the disk is lost");
    let file = dir.path().join("fetched");
    let file = file.to_str().expect("text");
    backups(node, &settings, &["fetch", file]).expect("fetches");
    assert!(backups(node, &settings, &["fetch", file]).expect_err("no file is replaced").contains("exists already"));
    assert!(node.quorate(&["cluster", "restore", file]).output().expect("runs").status.success());

    // The new cluster leaves the backup that it came from alone.
    let former = store.keys();
    node.start_with(&store.settings(&[("QUORATE_BACKUPS_KEEP", "1"), ("QUORATE_BACKUPS_KEEP_DAYS", "0")]));
    cluster.all_ready().await;
    cluster.issue(0, "svc").await.expect("the client is back");
    until("its own backup", async || value(&cluster.metrics(0).await, WRITTEN) > 0.0).await;
    let keys = store.keys();
    assert!(keys.len() == 4 && former.iter().all(|key| keys.contains(key)), "{keys:?}");
}

async fn create_realm_with_own_keys(cluster: &Cluster, admin: &str, name: &str) {
    let realm = json!({"name": name, "parentPath": "/", "active": true, "aliases": [], "ownKeys": true});
    cluster.administer(0, admin, reqwest::Method::POST, "/json/global-config/realms?_action=create", realm).await;
}

#[actix_web::test]
async fn a_restored_node_that_is_ready_signs_in_every_realm() {
    let (mut cluster, dir) = (Cluster::of(1).await, tempfile::tempdir().expect("a directory"));
    let (admin, file) = (cluster.admin(0).await, dir.path().join("backup"));
    let jwts =
        json!({"overrideOAuth2ClientConfig": {"providerOverridesEnabled": true, "statelessTokensEnabled": true}});
    for realm in ["bank", "shop"] {
        create_realm_with_own_keys(&cluster, &admin, realm).await;
        cluster.register(0, &admin, &format!("root/realms/{realm}"), "svc", jwts.clone()).await;
    }
    let node = &mut cluster.nodes[0];
    let backup = plain_command().args(["cluster", "backup", "--peer", &node.peer()]).arg(&file).output();
    assert!(backup.expect("runs").status.success());
    node.stop();
    fs::remove_dir_all(&node.data_dir).expect("removed");
    assert!(node.quorate(&["cluster", "restore"]).arg(&file).output().expect("runs").status.success());
    node.start();
    cluster.ready(0).await;

    for realm in ["bank", "shop"] {
        let keys = cluster.request(0, reqwest::Method::GET, &format!("/oauth2/{realm}/connect/jwk_uri")).send().await;
        assert_eq!(keys.expect("a response").status(), 200);
        let form = [("grant_type", "client_credentials"), ("client_id", "svc"), ("client_secret", "client-secret")];
        let (_, body) = cluster.form(0, &format!("/oauth2/{realm}/access_token"), &form).await.expect("a response");
        assert!(body["access_token"].as_str().is_some_and(|token| token.starts_with("eyJ")), "{body}");
    }
}

#[actix_web::test]
async fn a_folder_keeps_the_newest_and_a_drill_tells_whether_they_are_of_use() {
    let dir = tempfile::tempdir().expect("a directory");
    let (folder, mounted, work) = (dir.path().join("backups"), dir.path().join("mounted"), dir.path().join("work"));
    let mut settings = vec![("QUORATE_BACKUPS_PLACE", folder.as_path())];
    let often = [("QUORATE_BACKUPS_EVERY", "1s"), ("QUORATE_BACKUPS_KEEP", "2"), ("QUORATE_BACKUPS_KEEP_DAYS", "0")];
    settings.extend(often.map(|(name, value)| (name, Path::new(value))));
    let mut cluster = Cluster::with(1, &settings).await;
    let admin = cluster.admin(0).await;
    cluster.register(0, &admin, "root", "svc", json!({})).await;
    create_realm_with_own_keys(&cluster, &admin, "bank").await;
    until("a failure", async || value(&cluster.metrics(0).await, FAILED) > 0.0).await;
    assert!(!folder.exists(), "a volume that is not mounted is not replaced by a folder");

    let others = ["notes.txt".to_owned(), FOREIGN.to_owned(), format!("{FOREIGN}.gz")];
    fs::create_dir(&mounted).and_then(|()| fs::create_dir(&work)).expect("created");
    others.iter().for_each(|name| fs::write(mounted.join(name), "x").expect("written"));
    fs::rename(&mounted, &folder).expect("mounted");
    let own = || {
        let names = fs::read_dir(&folder).expect("a folder").flatten().flat_map(|file| file.file_name().into_string());
        let mut names: Vec<_> = names.filter(|name| !others.contains(name)).collect();
        names.sort();
        names
    };
    until("three backups", async || value(&cluster.metrics(0).await, WRITTEN) >= 3.0).await;
    until("two stay", async || own().len() == 4).await;
    cluster.nodes[0].stop();
    assert!(others.iter().all(|name| folder.join(name).exists()));

    let node = &cluster.nodes[0];
    let drill = ["drill", "--work-dir", work.to_str().expect("text")];
    let report = backups(node, &settings, &drill).expect("passes");
    assert!(report.contains("users: 1, clients: 1,") && report.contains("the drill passed"), "{report}");
    assert!(report.contains("new signing keys (realms with their own: 1)"), "{report}");

    let key = STANDARD.encode([7; 32]);
    let other_key = [&settings[..], &[("QUORATE_MASTER_KEY", Path::new(&key))]].concat();
    assert!(backups(node, &other_key, &drill).expect_err("fails").contains("master key does not open"));

    let later = FOREIGN.replace("2020", "2999");
    fs::write(folder.join(&later), "x").and_then(|()| fs::write(folder.join(later + ".sha256"), "")).expect("written");
    let listed = backups(node, &settings, &["list"]).expect("lists");
    assert!(listed.ends_with("unfinished\n"), "an empty checksum is none: {listed}");
    let whole = listed.lines().filter(|line| line.ends_with("checked when written"));
    let whole: Vec<_> = whole.filter_map(|line| line.split(' ').next()).collect();
    let newest = folder.join(whole.last().expect("a backup"));
    assert_eq!(newest.metadata().expect("there").permissions().mode() & 0o777, 0o600);
    let mut bytes = fs::read(&newest).expect("read");
    bytes[100] ^= 1;
    fs::write(&newest, bytes).expect("written");
    assert!(backups(node, &settings, &drill).expect_err("fails").contains("does not match its checksum"));
    assert!(backups(node, &settings, &["list", "--check"]).expect_err("fails").contains("damaged backups: 1"));
    backups(node, &settings, &[&drill[..], &["--name", whole[0]]].concat()).expect("the one before is whole");
    assert_eq!(fs::read_dir(&work).expect("a folder").count(), 0, "no drill leaves data behind");
}

#[actix_web::test]
async fn roles_get_temporary_credentials_only_from_the_configured_service() {
    let paths = Arc::new(Mutex::new(Vec::new()));
    let seen = paths.clone();
    let service = stand_in::serve(move |asked| {
        seen.lock().unwrap().push(asked.path.clone());
        let fields = [
            ("AccessKeyId", "the-key"),
            ("SecretAccessKey", SECRET),
            ("Token", "temporary"),
            ("SessionToken", "temporary"),
            ("Expiration", "2999-01-01T00:00:00Z"),
        ];
        let xml = fields.map(|(name, value)| format!("<{name}>{value}</{name}>")).concat();
        match asked.path.as_str() {
            "/denied" => answer(403, "<Code>InvalidIdentityToken</Code>"),
            "/sts" => answer(
                200,
                format!(
                    "<R><AssumeRoleWithWebIdentityResult><Credentials>{xml}</Credentials></AssumeRoleWithWebIdentityResult></R>"
                ),
            ),
            path if path.ends_with("/role") => answer(200, json!(BTreeMap::from(fields)).to_string()),
            _ => answer(200, "role"),
        }
    });
    let [metadata, sts, container, denied] =
        ["", "sts", "role", "denied"].map(|path| format!("http://{service}/{path}"));
    let token = tempfile::NamedTempFile::new().unwrap();
    fs::write(&token, "the-web-identity").unwrap();
    let token = token.path().to_str().unwrap();
    for (source, first_path) in [("web_identity", "/sts"), ("container", "/role"), ("instance", "/latest/api/token")] {
        let required = vec![
            ("x-amz-security-token", "temporary"),
            ("x-amz-server-side-encryption", "aws:kms"),
            ("x-amz-server-side-encryption-aws-kms-key-id", "k"),
        ];
        let store = Store::open(Bucket { required, ..Bucket::default() });
        let settings = store.settings(&[
            ("QUORATE_BACKUPS_ACCESS_KEY_ID", ""),
            ("QUORATE_BACKUPS_CREDENTIALS", source),
            ("QUORATE_BACKUPS_ENCRYPTION", "aws:kms"),
            ("QUORATE_BACKUPS_KMS_KEY_ID", "k"),
            ("AWS_EC2_METADATA_SERVICE_ENDPOINT", &metadata),
            ("AWS_ENDPOINT_URL_STS", &sts),
            ("AWS_ROLE_ARN", "arn"),
            ("AWS_WEB_IDENTITY_TOKEN_FILE", token),
            ("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", ""),
            ("AWS_CONTAINER_CREDENTIALS_FULL_URI", &container),
            ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", token),
        ]);
        paths.lock().unwrap().clear();
        let cluster = Cluster::with(1, &settings).await;
        until("a backup", async || store.keys().len() == 2).await;
        assert_eq!(paths.lock().unwrap().drain(..).next().unwrap(), first_path);
        let list = |source| {
            let more =
                [("QUORATE_BACKUPS_CREDENTIALS", Path::new(source)), ("AWS_ENDPOINT_URL_STS", Path::new(&denied))];
            backups(&cluster.nodes[0], &[&settings[..], &more].concat(), &["list"]).unwrap_err()
        };
        assert!(list("keys").contains("access_key_id") && paths.lock().unwrap().is_empty());
        let rejected = list("web_identity");
        assert!(rejected.contains("403 InvalidIdentityToken") && !rejected.contains("the-web-identity"), "{rejected}");
    }
}
