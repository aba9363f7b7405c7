//! Which CAs a node and the command line trust for outgoing TLS connections.

use crate::{
    cli::{quorate, stderr},
    harness::{Cluster, free_port},
};
use quorate_outbound::tls::{certificates, private_key};
use std::{
    fs,
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};
use tempfile::TempDir;
use tokio::{net::TcpListener, time::timeout};
use tokio_rustls::TlsAcceptor;

const PATIENCE: Duration = Duration::from_secs(60);
const WARNING: &str = "no trusted CA certificates";

/// TLS server on loopback with a certificate of a private CA.
struct PrivateServer {
    /// Contains the CA as `pki/ca.pem`, and an unrelated one as `other/ca.pem`.
    dir: TempDir,
    url: String,
    listener: TcpListener,
    acceptor: TlsAcceptor,
}

impl PrivateServer {
    async fn start() -> Self {
        let dir = TempDir::new().expect("a directory");
        for command in ["certs init pki", "certs init other", "certs node pki server --host 127.0.0.1"] {
            let output = quorate(&command.split(' ').collect::<Vec<_>>(), &[], dir.path());
            assert!(output.status.success(), "{}", stderr(&output));
        }
        let chain = certificates(&dir.path().join("pki/server.pem")).expect("a certificate");
        let key = private_key(&dir.path().join("pki/server.key")).expect("a key");
        let config = rustls::ServerConfig::builder().with_no_client_auth().with_single_cert(chain, key).expect("TLS");
        let address = format!("127.0.0.1:{}", free_port());
        let listener = TcpListener::bind(&address).await.expect("a port");
        Self { dir, url: format!("https://{address}"), listener, acceptor: Arc::new(config).into() }
    }

    /// Returns whether the next client accepts the server's certificate.
    async fn next_client_trusts_it(&self) -> bool {
        let (stream, _) = timeout(PATIENCE, self.listener.accept()).await.expect("a client connects").expect("TCP");
        timeout(PATIENCE, self.acceptor.accept(stream)).await.expect("the handshake ends").is_ok()
    }

    /// Starts a node that sends its traces to this server.
    async fn node(&self, variables: &[(&str, &Path)]) -> Cluster {
        let traces = [("QUORATE_TRACES_ENDPOINT", Path::new(&self.url)), ("QUORATE_TRACES_SHARE", Path::new("all"))];
        let cluster = Cluster::with(1, &[&traces, variables].concat()).await;
        cluster.admin(0).await; // a request to trace
        cluster
    }
}

#[tokio::test]
async fn node_trusts_only_the_bundle_in_ssl_cert_file() {
    for (bundle, trusted) in [("pki/ca.pem", true), ("other/ca.pem", false)] {
        let server = PrivateServer::start().await;
        let cluster = server.node(&[("SSL_CERT_FILE", &server.dir.path().join(bundle))]).await;
        assert_eq!(server.next_client_trusts_it().await, trusted, "{bundle}");
        assert!(!cluster.nodes[0].log_text().contains(WARNING));
    }
}

#[tokio::test]
async fn node_without_roots_warns_and_still_trusts_configured_cas() {
    for bundle in ["empty.pem", "missing.pem"] {
        let server = PrivateServer::start().await;
        let path = |name| server.dir.path().join(name);
        fs::write(path("empty.pem"), "").expect("a file");
        let cluster =
            server.node(&[("SSL_CERT_FILE", &path(bundle)), ("QUORATE_TRACES_CA", &path("pki/ca.pem"))]).await;
        assert!(server.next_client_trusts_it().await);

        let start = Instant::now();
        while !cluster.nodes[0].log_text().contains(WARNING) && start.elapsed() < PATIENCE {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        let log = cluster.nodes[0].log_text();
        let warnings: Vec<&str> = log.lines().filter(|line| line.contains(WARNING)).collect();
        let [warning] = warnings[..] else { panic!("expected one warning:\n{log}") };
        let settings = ["scripts.ca", "mail.ca", "directories.ca", "backups.ca", "traces.ca"];
        for part in ["WARN", "SSL_CERT_FILE", bundle, "identity providers", "jwks_uri"].into_iter().chain(settings) {
            assert!(warning.contains(part), "{part} is missing in {warning}");
        }
    }
}

#[tokio::test]
async fn command_line_uses_ssl_cert_file() {
    let server = PrivateServer::start().await;
    let list = |bundle: &'static str| {
        let (url, dir) = (server.url.clone(), server.dir.path().to_owned());
        let variables = [("SSL_CERT_FILE", bundle), ("QUORATE_ADMIN_PASSWORD", "unused")];
        tokio::task::spawn_blocking(move || quorate(&["esv", "list", "--url", &url], &variables, &dir))
    };
    let error = stderr(&list("missing.pem").await.expect("ends"));
    assert!([WARNING, "missing.pem", "SSL_CERT_FILE", "--ca"].iter().all(|part| error.contains(part)), "{error}");

    let running = list("pki/ca.pem");
    assert!(server.next_client_trusts_it().await);
    drop(server.listener);
    running.await.expect("ends");
}
