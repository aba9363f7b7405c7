//! The protocols that a TLS port offers.

use crate::harness::{Node, free_port};
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::ServerName;
use std::{fs, sync::Arc};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

#[tokio::test]
async fn http2_is_offered_unless_it_is_turned_off() {
    const HOSTS: [&str; 2] = ["am.example.com", "mtls.example.com"];
    let server = rcgen::generate_simple_self_signed(HOSTS.map(str::to_owned)).expect("signs");
    let dir = tempfile::tempdir().expect("a directory");
    let (cert, key) = (dir.path().join("cert.pem"), dir.path().join("key.pem"));
    fs::write(&cert, server.cert.pem())
        .and_then(|()| fs::write(&key, server.signing_key.serialize_pem()))
        .expect("written");
    let mut trusted = RootCertStore::empty();
    trusted.add(server.cert.der().clone()).expect("a certificate");
    let client = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    let client = client.with_safe_default_protocol_versions().expect("versions");
    let mut client = client.with_root_certificates(trusted).with_no_client_auth();
    client.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let connector = TlsConnector::from(Arc::new(client));

    for (setting, expected) in [(&[][..], "h2"), (&[("TLS_HTTP2", "false")], "http/1.1")] {
        let management = format!("127.0.0.1:{}", free_port());
        let tls = [
            ("TLS_CERT", cert.to_str().expect("a path")),
            ("TLS_KEY", key.to_str().expect("a path")),
            ("TLS_CLIENT_CERTIFICATE_HOSTS", HOSTS[1]),
            ("MANAGEMENT", &management),
        ];
        let node = Node::with(&[&tls[..], setting].concat()).await;
        for host in HOSTS {
            let tcp = TcpStream::connect(node.http).await.expect("connects");
            let stream =
                connector.connect(ServerName::try_from(host).expect("a name"), tcp).await.expect("a handshake");
            assert_eq!(stream.get_ref().1.alpn_protocol(), Some(expected.as_bytes()), "{host}");
        }
    }
}
