//! Client certificates (RFC 8705): who is asked for one, and what it is good for.

use crate::harness::{ADMIN_PASSWORD, Node, free_port};
use rcgen::{CertifiedKey, KeyPair, generate_simple_self_signed};
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::{PrivateKeyDer, ServerName};
use serde_json::{Value, json};
use std::{fs, sync::Arc};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};
use tokio_rustls::TlsConnector;

/// Host names for people and for clients.
const PEOPLE: &str = "am.example.com";
const CLIENTS: &str = "mtls.example.com";

const FORM: &str = "Content-Type: application/x-www-form-urlencoded";

struct Server {
    node: Node,
    trusted: Arc<RootCertStore>,
}

impl Server {
    /// Sends a request under a host name, with or without a certificate. Returns status and body.
    async fn ask(
        &self,
        host: &'static str,
        own: Option<&CertifiedKey<KeyPair>>,
        head: &str,
        body: &str,
    ) -> (u16, Value) {
        let config = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
        let config = config
            .with_safe_default_protocol_versions()
            .expect("versions")
            .with_root_certificates(self.trusted.clone());
        let config = match own {
            None => config.with_no_client_auth(),
            Some(own) => {
                let key = PrivateKeyDer::try_from(own.signing_key.serialize_der()).expect("a key");
                config.with_client_auth_cert(vec![own.cert.der().clone()], key).expect("a certificate")
            }
        };
        let tcp = TcpStream::connect(self.node.http).await.expect("connects");
        let name = ServerName::try_from(host).expect("a name");
        let mut tls = TlsConnector::from(Arc::new(config)).connect(name, tcp).await.expect("a handshake");
        let request = format!(
            "{head}\r\nHost: {host}\r\nConnection: close\r\nX-Requested-With: test\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        tls.write_all(request.as_bytes()).await.expect("is sent");
        let mut answer = Vec::new();
        // The node may close the connection without a word.
        drop(tls.read_to_end(&mut answer).await);
        let answer = String::from_utf8(answer).expect("text");
        let (head, body) = answer.split_once("\r\n\r\n").expect("a head");
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status");
        (status, serde_json::from_str(body).unwrap_or_default())
    }
}

#[tokio::test]
async fn clients_are_asked_for_a_certificate_and_people_are_not() {
    let [own, other] = ["own", "other"].map(|name| generate_simple_self_signed([name.to_owned()]).expect("signs"));
    let server = generate_simple_self_signed([PEOPLE.to_owned(), CLIENTS.to_owned()]).expect("signs");
    let dir = tempfile::tempdir().expect("a directory");
    let (cert, key) = (dir.path().join("cert.pem"), dir.path().join("key.pem"));
    fs::write(&cert, server.cert.pem()).expect("written");
    fs::write(&key, server.signing_key.serialize_pem()).expect("written");
    let mut trusted = RootCertStore::empty();
    trusted.add(server.cert.der().clone()).expect("a certificate");
    let settings = [
        ("TLS_CERT", cert.to_str().expect("a path")),
        ("TLS_KEY", key.to_str().expect("a path")),
        ("TLS_CLIENT_CERTIFICATE_HOSTS", CLIENTS),
        ("MANAGEMENT", &format!("127.0.0.1:{}", free_port())),
    ];
    let server = Server { node: Node::with(&settings).await, trusted: Arc::new(trusted) };

    let login = format!(
        "POST /am/json/realms/root/authenticate HTTP/1.1\r\nX-OpenAM-Username: amAdmin\r\nX-OpenAM-Password: {ADMIN_PASSWORD}\r\n\
         Accept-API-Version: resource=2.1\r\nContent-Type: application/json"
    );
    let (_, admin) = server.ask(PEOPLE, None, &login, "{}").await;
    let put = format!(
        "PUT /am/json/realms/root/realm-config/agents/OAuth2Client/app HTTP/1.1\r\niPlanetDirectoryPro: {}\r\n\
         Content-Type: application/json",
        admin["tokenId"].as_str().expect("a session")
    );
    let client = json!({
        "coreOAuth2ClientConfig": {"scopes": ["read"]},
        "advancedOAuth2ClientConfig": {"tokenEndpointAuthMethod": "self_signed_tls_client_auth", "grantTypes": ["client_credentials"]},
        "signEncOAuth2ClientConfig": {"mTLSTrustedCert": own.cert.pem(), "mTLSCertificateBoundAccessTokens": true},
    });
    let (status, written) = server.ask(PEOPLE, None, &put, &client.to_string()).await;
    assert_eq!(status, 201, "{written}");

    let asked = "grant_type=client_credentials&client_id=app&scope=read";
    let post = format!("POST /am/oauth2/access_token HTTP/1.1\r\n{FORM}");
    for (host, certificate) in [(PEOPLE, Some(&own)), (CLIENTS, Some(&other)), (CLIENTS, None)] {
        assert_eq!(server.ask(host, certificate, &post, asked).await.0, 400, "{host} {}", certificate.is_some());
    }
    let (status, answer) = server.ask(CLIENTS, Some(&own), &post, asked).await;
    assert_eq!(status, 200, "{answer}");

    let token = answer["access_token"].as_str().expect("a token");
    let get = format!("GET /am/oauth2/tokeninfo HTTP/1.1\r\nAuthorization: Bearer {token}");
    for (host, certificate, status) in
        [(CLIENTS, Some(&own), 200), (CLIENTS, Some(&other), 401), (CLIENTS, None, 401), (PEOPLE, Some(&own), 401)]
    {
        assert_eq!(server.ask(host, certificate, &get, "").await.0, status, "{host} {}", certificate.is_some());
    }
}
