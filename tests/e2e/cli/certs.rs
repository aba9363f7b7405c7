//! `quorate certs`: rustls accepts the certificate chain on both sides, `init` and `node` overwrite nothing, and nodes
//! can communicate during a renewal.

use crate::cli::{quorate, stderr};
use quorate::server::{
    cli::certs::{
        Error,
        renewal::{RenewalSelection, new_ca, renew, retire_ca},
    },
    config::{Config, Sources, tls::outdated},
};
use quorate_outbound::tls::{certificates, private_key};
use rcgen::{CertificateParams, KeyPair, date_time_ymd};
use rustls::{
    ClientConfig, ClientConnection, RootCertStore, ServerConfig, ServerConnection, server::WebPkiClientVerifier,
};
use rustls_pki_types::ServerName;
use std::{fs, io, os::unix::fs::PermissionsExt, path::Path, sync::Arc, time::Duration};

fn certs(dir: &Path, args: &[&str]) -> std::process::Output {
    quorate(&[&["certs"], args].concat(), &[], dir)
}

fn made(dir: &Path, args: &[&str]) {
    let output = certs(dir, args);
    assert_eq!(output.status.code(), Some(0), "{args:?}: {}", stderr(&output));
}

fn roots(dir: &Path) -> RootCertStore {
    let mut roots = RootCertStore::empty();
    for certificate in certificates(&dir.join("ca.pem")).unwrap() {
        roots.add(certificate).unwrap();
    }
    roots
}

fn server(dir: &Path, name: &str) -> ServerConnection {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(roots(dir).into(), provider.clone()).build().unwrap();
    let (chain, key) = pair(dir, name);
    let config = ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_client_cert_verifier(verifier)
        .with_single_cert(chain, key)
        .unwrap();
    ServerConnection::new(config.into()).unwrap()
}

/// Returns a TLS client that trusts the CA in `ca`. It presents the certificate `name` in `dir`, or none.
fn client(ca: &Path, identity: Option<(&Path, &str)>, host: &str) -> ClientConnection {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots(ca));
    let config = match identity {
        Some((dir, name)) => {
            let (chain, key) = pair(dir, name);
            config.with_client_auth_cert(chain, key).unwrap()
        }
        None => config.with_no_client_auth(),
    };
    ClientConnection::new(config.into(), ServerName::try_from(host.to_owned()).unwrap()).unwrap()
}

type Pair = (Vec<rustls_pki_types::CertificateDer<'static>>, rustls_pki_types::PrivateKeyDer<'static>);

fn pair(dir: &Path, name: &str) -> Pair {
    let chain = certificates(&dir.join(format!("{name}.pem"))).unwrap();
    (chain, private_key(&dir.join(format!("{name}.key"))).unwrap())
}

/// Runs the handshake until both sides have finished, or one fails.
fn shake(mut client: ClientConnection, mut server: ServerConnection) -> Result<(), rustls::Error> {
    while client.is_handshaking() || server.is_handshaking() || client.wants_write() || server.wants_write() {
        let mut wire = Vec::new();
        client.write_tls(&mut wire).unwrap();
        server.read_tls(&mut io::Cursor::new(wire)).unwrap();
        server.process_new_packets()?;
        let mut wire = Vec::new();
        server.write_tls(&mut wire).unwrap();
        client.read_tls(&mut io::Cursor::new(wire)).unwrap();
        client.process_new_packets()?;
    }
    Ok(())
}

#[test]
fn two_nodes_accept_each_other_by_every_name() {
    let dir = tempfile::tempdir().unwrap();
    let pki = dir.path().join("pki");
    made(dir.path(), &["init", "pki"]);
    made(
        dir.path(),
        &["node", "pki", "node1", "--host", "a.example.com", "--host", "192.0.2.7", "--host", "localhost"],
    );
    made(dir.path(), &["node", "pki", "node2"]);
    for host in ["node1", "a.example.com", "192.0.2.7", "localhost", "127.0.0.1", "::1"] {
        shake(client(&pki, Some((&pki, "node2")), host), server(&pki, "node1"))
            .unwrap_or_else(|error| panic!("{host}: {error}"));
    }
    shake(client(&pki, Some((&pki, "node1")), "node2"), server(&pki, "node2")).unwrap();
}

#[test]
fn strangers_are_turned_away_on_both_ends() {
    let dir = tempfile::tempdir().unwrap();
    for pki in ["ours", "theirs"] {
        made(dir.path(), &["init", pki]);
        made(dir.path(), &["node", pki, "node1"]);
    }
    let (ours, theirs) = (dir.path().join("ours"), dir.path().join("theirs"));
    assert!(shake(client(&ours, None, "node1"), server(&ours, "node1")).is_err(), "no certificate");
    assert!(shake(client(&ours, Some((&theirs, "node1")), "node1"), server(&ours, "node1")).is_err(), "their client");
    assert!(shake(client(&theirs, Some((&ours, "node1")), "node1"), server(&ours, "node1")).is_err(), "their server");
    assert!(shake(client(&ours, Some((&ours, "node1")), "node9"), server(&ours, "node1")).is_err(), "another name");
}

#[test]
fn keys_are_private_and_nothing_is_overwritten() {
    let dir = tempfile::tempdir().unwrap();
    made(dir.path(), &["init", "pki"]);
    made(dir.path(), &["node", "pki", "node1"]);
    let files = ["ca.pem", "ca.key", "node1.pem", "node1.key"];
    let read = || files.map(|file| fs::read(dir.path().join("pki").join(file)).unwrap());
    let before = read();
    for key in ["ca.key", "node1.key"] {
        let mode = fs::metadata(dir.path().join("pki").join(key)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{key}");
    }
    for args in [&["init", "pki"][..], &["node", "pki", "node1"], &["node", "pki", "ca"]] {
        assert_eq!(certs(dir.path(), args).status.code(), Some(1), "{args:?}");
    }
    assert_eq!(read(), before);
}

#[test]
fn names_that_are_no_host_names_make_no_file() {
    let dir = tempfile::tempdir().unwrap();
    made(dir.path(), &["init", "pki"]);
    for args in [
        &["node", "pki", "../evil"][..],
        &["node", "pki", ""],
        &["node", "pki", "a b"],
        &["node", "pki", "node1", "--host", "not a host"],
        &["node", "elsewhere", "node1"],
    ] {
        let output = certs(dir.path(), args);
        assert_eq!(output.status.code(), Some(1), "{args:?}");
        assert!(!output.stderr.is_empty());
    }
    assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    assert_eq!(fs::read_dir(dir.path().join("pki")).unwrap().count(), 2);
}

/// Creates a directory with a CA and certificates for two nodes.
fn pki() -> (tempfile::TempDir, std::path::PathBuf) {
    let dir = tempfile::tempdir().unwrap();
    let pki = dir.path().join("pki");
    made(dir.path(), &["init", "pki"]);
    made(dir.path(), &["node", "pki", "node1", "--host", "a.example.com", "--host", "192.0.2.7"]);
    made(dir.path(), &["node", "pki", "node2"]);
    (dir, pki)
}

/// Checks that both nodes accept each other, in both directions. The files of `other` may be older than those of `pki`.
#[track_caller]
fn talk(pki: &Path, other: &Path) {
    shake(client(other, Some((other, "node2")), "a.example.com"), server(pki, "node1")).unwrap();
    shake(client(pki, Some((pki, "node1")), "node2"), server(other, "node2")).unwrap();
}

fn copied(pki: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for file in fs::read_dir(pki).unwrap() {
        let file = file.unwrap();
        fs::copy(file.path(), to.join(file.file_name())).unwrap();
    }
}

#[test]
fn certificates_are_renewed_under_the_same_names() {
    let (dir, pki) = pki();
    let read = |file: &str| fs::read(pki.join(file)).unwrap();
    let before = ["ca.pem", "ca.key", "node1.pem", "node1.key", "node2.pem"].map(read);
    let month = RenewalSelection::ExpiringWithin(Duration::from_secs(30 * 24 * 60 * 60));
    assert!(renew(&pki, &month).unwrap().is_empty(), "they are valid for two years");
    assert_eq!(["ca.pem", "ca.key", "node1.pem", "node1.key", "node2.pem"].map(read), before);

    // Certificates of another CA are not renewed.
    let foreign = CertificateParams::new(vec!["www.example.com".into()]).unwrap();
    let key = KeyPair::generate().unwrap();
    fs::write(pki.join("www.pem"), foreign.self_signed(&key).unwrap().pem()).unwrap();
    fs::write(pki.join("www.key"), key.serialize_pem()).unwrap();

    copied(&pki, &dir.path().join("old"));
    let three_years = RenewalSelection::ExpiringWithin(Duration::from_secs(3 * 365 * 24 * 60 * 60));
    let renewed = renew(&pki, &three_years).unwrap();
    assert_eq!(
        renewed.iter().map(|made| made.cert.clone()).collect::<Vec<_>>(),
        ["node1.pem", "node2.pem"].map(|n| pki.join(n))
    );
    let [ca, ca_key, cert, key, _] = ["ca.pem", "ca.key", "node1.pem", "node1.key", "node2.pem"].map(read);
    assert!([&ca, &ca_key] == [&before[0], &before[1]] && cert != before[2] && key != before[3]);
    assert_eq!(fs::metadata(pki.join("node1.key")).unwrap().permissions().mode() & 0o777, 0o600);
    for host in ["node1", "a.example.com", "192.0.2.7", "localhost", "127.0.0.1", "::1"] {
        shake(client(&pki, Some((&pki, "node2")), host), server(&pki, "node1"))
            .unwrap_or_else(|e| panic!("{host}: {e}"));
    }
    talk(&pki, &dir.path().join("old"));

    let named = ["node2".to_owned()];
    assert_eq!(renew(&pki, &RenewalSelection::Named(&named)).unwrap().len(), 1);
    assert_eq!(read("node1.pem"), cert, "another node's");
    for name in ["node9", "ca", "../pki/node1"] {
        let refused = renew(&pki, &RenewalSelection::Named(&[name.to_owned()]));
        assert!(matches!(refused, Err(Error::NoCertificate(_))), "{name}: {refused:?}");
    }
}

/// In each step, nodes with the new files can communicate with nodes that have those of the previous step.
#[test]
fn a_ca_is_replaced_in_steps_that_overlap() {
    let (dir, pki) = pki();
    type Step = (&'static str, fn(&Path));
    let steps: [Step; 3] = [
        ("new-ca", |pki| drop(new_ca(pki).unwrap())),
        ("renew", |pki| assert_eq!(renew(pki, &RenewalSelection::All).unwrap().len(), 2)),
        ("retire-ca", |pki| assert_eq!(retire_ca(pki).unwrap(), 1)),
    ];
    let start = dir.path().join("start");
    copied(&pki, &start);
    for (step, change) in steps {
        let before = dir.path().join(step);
        copied(&pki, &before);
        if step == "renew" {
            assert!(
                matches!(retire_ca(&pki), Err(Error::StillUsed(_))),
                "not while certificates of the former CA are in use"
            );
        }
        change(&pki);
        talk(&pki, &before);
        talk(&before, &pki);
        talk(&pki, &pki);
    }
    assert_eq!(certificates(&pki.join("ca.pem")).unwrap().len(), 1);
    assert_eq!(retire_ca(&pki).unwrap(), 0, "once more changes nothing");
    assert!(shake(client(&pki, Some((&start, "node2")), "node1"), server(&pki, "node1")).is_err(), "the former CA's");
    made(dir.path(), &["node", "pki", "node3"]);
    shake(client(&pki, Some((&pki, "node3")), "node1"), server(&pki, "node1")).unwrap();

    fs::copy(start.join("ca.key"), pki.join("ca.key")).unwrap();
    let wrong = certs(dir.path(), &["node", "pki", "node4"]);
    assert!(stderr(&wrong).contains("ca.key is not the key"), "{}", stderr(&wrong));
}

/// For a key without line breaks, the message names the file and the cause, but does not quote the key.
#[test]
fn errors_quote_no_key() {
    let (dir, pki) = pki();
    let key = fs::read_to_string(pki.join("node1.key")).unwrap();
    let secret = key.lines().nth(1).unwrap()[..12].to_owned();
    let bytes = format!("{:?}", &key.as_bytes()[..8]);
    let cert = pki.join("node1.pem").display().to_string();
    for (name, text) in [("literal.key", key.replace('\n', "\\n")), ("spaces.key", key.replace('\n', " "))] {
        fs::write(pki.join(name), &text).unwrap();
        let file = pki.join(name).display().to_string();
        for (prefix, more) in [("QUORATE_TLS", None), ("QUORATE_PEER_TLS", Some(pki.join("ca.pem")))] {
            let (cert_name, key_name, ca_name) =
                (format!("{prefix}_CERT"), format!("{prefix}_KEY"), format!("{prefix}_CA"));
            let ca = more.map(|ca| ca.display().to_string());
            for value in [&file, &text] {
                let mut env = vec![(cert_name.as_str(), cert.as_str()), (key_name.as_str(), value.as_str())];
                env.extend(ca.as_deref().map(|ca| (ca_name.as_str(), ca)));
                for command in [&["config", "validate"][..], &["serve"]] {
                    let output = quorate(command, &env, dir.path());
                    let said = stderr(&output);
                    assert_eq!(output.status.code(), Some(2), "{said}");
                    assert!(!said.contains(&secret) && !said.contains(&bytes[1..20]), "{said}");
                    assert!(said.contains(&key_name), "{said}");
                    let cause = if value == &file { "line breaks are missing" } else { "the value is not a file name" };
                    assert!(said.contains(cause), "{said}");
                }
            }
        }
    }
    fs::copy(pki.join("literal.key"), pki.join("ca.key")).unwrap();
    let said = stderr(&certs(dir.path(), &["node", "pki", "node3"]));
    assert!(said.contains("line breaks are missing") && !said.contains(&secret), "{said}");
}

#[test]
fn certificates_that_are_not_valid_now_are_named_with_their_date() {
    let dir = tempfile::tempdir().unwrap();
    let write = |name: &str, from: i32, until: i32| {
        let mut params = CertificateParams::new(vec!["localhost".into()]).unwrap();
        (params.not_before, params.not_after) = (date_time_ymd(from, 1, 2), date_time_ymd(until, 3, 4));
        let key = KeyPair::generate().unwrap();
        let (cert, pem) = (dir.path().join(format!("{name}.pem")), dir.path().join(format!("{name}.key")));
        fs::write(&cert, params.self_signed(&key).unwrap().pem()).unwrap();
        fs::write(&pem, key.serialize_pem()).unwrap();
        [cert, pem].map(|path| path.display().to_string())
    };
    for (name, from, until, problem) in [
        ("now", 2020, 4000, None),
        ("expired", 2020, 2021, Some("expired on 2021-03-04 00:00 UTC")),
        ("later", 3000, 4000, Some("is not valid before 3000-01-02 00:00 UTC")),
    ] {
        let [cert, key] = write(name, from, until);
        let env = [("QUORATE_TLS_CERT", &cert), ("QUORATE_TLS_KEY", &key)];
        let env = env.map(|(name, value)| (name.into(), value.into())).to_vec();
        let config = Config::load(&Sources { env, ..Sources::default() }).expect("a node starts with it");
        let said = outdated(&config);
        match problem {
            None => assert!(said.is_empty(), "{said:?}"),
            Some(problem) => {
                let [one] = said.as_slice() else { panic!("{said:?}") };
                assert!(one.key == "tls.cert" && one.problem.starts_with(&format!("{cert} {problem}")), "{one}");
            }
        }
    }
}

/// Running node. Killed when the test ends.
struct Served {
    child: std::process::Child,
    log: std::path::PathBuf,
}

impl Served {
    fn start(mut command: std::process::Command, log: std::path::PathBuf) -> Self {
        let file = fs::File::create(&log).unwrap();
        let child = command.stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
        Self { child, log }
    }

    fn signal(&self, name: &str) {
        let sent =
            std::process::Command::new("kill").args([&format!("-{name}"), &self.child.id().to_string()]).status();
        assert!(sent.unwrap().success());
    }

    fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }

    /// Waits until `look` returns a value for the log.
    #[track_caller]
    fn until<T>(&mut self, what: &str, mut look: impl FnMut(&str) -> Option<T>) -> T {
        for _ in 0..1200 {
            if let Some(found) = look(&self.log()) {
                return found;
            }
            assert!(self.child.try_wait().unwrap().is_none(), "the node ended: {}", self.log());
            std::thread::sleep(Duration::from_millis(50));
        }
        panic!("{what}: {}", self.log());
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

type Https = rustls::StreamOwned<ClientConnection, std::net::TcpStream>;

/// Sends a request over an open connection, and keeps it open.
fn ask(stream: &mut Https, path: &str) -> io::Result<String> {
    use io::{Read, Write};
    write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n")?;
    let mut answer = Vec::new();
    let mut part = [0; 4096];
    loop {
        let length = stream.read(&mut part)?;
        answer.extend_from_slice(&part[..length]);
        let text = String::from_utf8_lossy(&answer);
        let complete = text.split_once("\r\n\r\n").is_some_and(|(head, body)| {
            let length = |line: &str| line.to_ascii_lowercase().strip_prefix("content-length: ")?.parse::<usize>().ok();
            head.lines().find_map(length).is_some_and(|length| body.len() >= length)
        });
        if length == 0 || complete {
            return Ok(text.into_owned());
        }
    }
}

/// Opens a connection. Also returns the certificate that the node presented.
fn connected(pki: &Path, port: u16) -> io::Result<(Https, Vec<u8>)> {
    let socket = std::net::TcpStream::connect(("127.0.0.1", port))?;
    socket.set_read_timeout(Some(Duration::from_secs(10)))?;
    let mut stream = rustls::StreamOwned::new(client(pki, None, "localhost"), socket);
    ask(&mut stream, "/livez")?;
    let shown = stream.conn.peer_certificates().and_then(|chain| chain.first()).unwrap().to_vec();
    Ok((stream, shown))
}

/// Renewed certificates are used after SIGHUP, and also after the files have changed. Invalid files change nothing.
#[test]
fn renewed_certificates_are_used_without_a_restart() {
    let (dir, pki) = pki();
    let port = crate::harness::free_port();
    let mut command = crate::harness::plain_command();
    command.args(["serve", "--http", &format!("127.0.0.1:{port}"), "--peer", "127.0.0.1:0"]).current_dir(dir.path());
    for prefix in ["QUORATE_TLS", "QUORATE_PEER_TLS"] {
        command
            .env(format!("{prefix}_CERT"), pki.join("node1.pem"))
            .env(format!("{prefix}_KEY"), pki.join("node1.key"));
    }
    command.env("QUORATE_PEER_TLS_CA", pki.join("ca.pem"));
    let mut node = Served::start(command, dir.path().join("log"));
    let on_disk = || certificates(&pki.join("node1.pem")).unwrap()[0].to_vec();
    let (mut open, first) = node.until("the port answers", |_| connected(&pki, port).ok());
    assert_eq!(first, on_disk());

    renew(&pki, &RenewalSelection::All).unwrap();
    node.signal("HUP");
    node.until("the renewed certificate", |_| connected(&pki, port).ok().filter(|(_, shown)| *shown == on_disk()));
    assert!(on_disk() != first);
    assert!(ask(&mut open, "/livez").unwrap().starts_with("HTTP/1.1 200"), "open connections live on");
    let metrics = ask(&mut open, "/metrics").unwrap();
    for setting in ["tls.cert", "peer_tls.cert", "peer_tls.ca"] {
        let line = format!("quorate_certificate_left_seconds{{certificate=\"{setting}\"}} ");
        let (_, rest) = metrics.split_once(&line).unwrap_or_else(|| panic!("{setting}: {metrics}"));
        let left: f64 = rest.lines().next().unwrap().parse().unwrap();
        assert!(left > 700.0 * 86400.0, "{setting}: {left}");
    }

    let (renewed, key) = (on_disk(), fs::read_to_string(pki.join("node1.key")).unwrap());
    fs::write(pki.join("node1.key"), key.replace('\n', "\\n")).unwrap();
    node.signal("HUP");
    node.until("the refusal", |log| log.contains("certificates not reloaded").then_some(()));
    assert_eq!(connected(&pki, port).unwrap().1, renewed);
    assert!(!node.log().contains(&key.lines().nth(1).unwrap()[..12]), "{}", node.log());

    renew(&pki, &RenewalSelection::All).unwrap();
    node.until("the change", |_| {
        connected(&pki, port).ok().filter(|(_, shown)| *shown == on_disk() && *shown != renewed)
    });
    node.signal("TERM");
    assert!(node.child.wait().unwrap().success(), "{}", node.log());
}

/// `config validate` refuses expired certificates, with which `serve` starts and logs a warning.
#[test]
fn expired_certificates_are_refused_by_validate() {
    let dir = tempfile::tempdir().unwrap();
    let mut params = CertificateParams::new(vec!["localhost".into()]).unwrap();
    params.not_after = date_time_ymd(2021, 3, 4);
    let key = KeyPair::generate().unwrap();
    fs::write(dir.path().join("a.pem"), params.self_signed(&key).unwrap().pem()).unwrap();
    fs::write(dir.path().join("a.key"), key.serialize_pem()).unwrap();
    let env = [("QUORATE_TLS_CERT", "a.pem"), ("QUORATE_TLS_KEY", "a.key")];
    let output = quorate(&["config", "validate"], &env, dir.path());
    assert_eq!(output.status.code(), Some(2));
    assert!(stderr(&output).contains("tls.cert: a.pem expired on 2021-03-04 00:00 UTC"), "{}", stderr(&output));

    let mut command = crate::harness::plain_command();
    command.args(["serve", "--http", "127.0.0.1:0"]).envs(env).current_dir(dir.path());
    let mut node = Served::start(command, dir.path().join("log"));
    node.until("the error", |log| log.contains("certificate has expired").then_some(()));
    assert_eq!(node.log().matches("certificate has expired").count(), 1);
}

/// A node that cannot decrypt the cluster's keys is not ready and reports why. With the right master key, it is ready again.
#[tokio::test]
async fn a_node_with_another_master_key_is_not_ready() {
    let mut cluster = crate::harness::Cluster::of(1).await;
    cluster.nodes[0].stop();
    let mut command = cluster.nodes[0].command();
    command.env("QUORATE_MASTER_KEY", "YW5vdGhlci1tYXN0ZXIta2V5LW9mLTMyLWJ5dGVzISE=");
    let dir = tempfile::tempdir().unwrap();
    let mut node = Served::start(command, dir.path().join("log"));
    node.until("the error", |log| log.contains("another master key").then_some(()));
    // The first request may use a connection to the previous process.
    let health = match cluster.health(0).await {
        Some(health) => health,
        None => cluster.health(0).await.unwrap(),
    };
    assert_eq!(health["ready"], false, "{health}");
    assert!(health["reason"].as_str().unwrap().contains("master key"), "{health}");
    assert_eq!(node.log().matches("another master key").count(), 1, "{}", node.log());
    node.signal("TERM");
    assert!(node.child.wait().unwrap().success());
    drop(node);
    cluster.nodes[0].start();
    cluster.ready(0).await;
}
