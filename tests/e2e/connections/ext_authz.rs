//! The port for Envoy's gRPC `ext_authz`: TLS, and the certificate that Envoy reports for its caller.
//!
//! The checks are for `POST /items` of the API `stock`. `ext_authz/record.py` has recorded them from Envoy 1.40.2.

mod protobuf;

use crate::harness::{Node, free_port, http_client};
use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use rustls::{ClientConfig, RootCertStore};
use serde_json::{Value, json};
use std::{fs, sync::Arc};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
};
use tokio_rustls::TlsConnector;

const CERTIFICATE_HEADER: &str = "x-client-crt";

const NO_TOKEN: &[u8] = include_bytes!("ext_authz/no_token.bin");

// These have the header `Authorization: Bearer TOKEN`, and `own.crt` in the certificate header. They differ in the
// certificate of the caller's TLS connection.
const OWN_CERTIFICATE: &[u8] = include_bytes!("ext_authz/own_certificate.bin");
const OTHER_CERTIFICATE: &[u8] = include_bytes!("ext_authz/other_certificate.bin");
const NO_CERTIFICATE: &[u8] = include_bytes!("ext_authz/no_certificate.bin");

// Field numbers of `envoy.service.auth.v3`.
/// `CheckRequest.attributes.request.http.headers.value`
const HEADER_VALUES: &[u32] = &[1, 4, 2, 3, 2];
/// `status.code`, of both `CheckResponse` and `DeniedHttpResponse`
const STATUS_CODE: &[u32] = &[1, 1];
/// `CheckResponse.denied_response`
const DENIED_RESPONSE: &[u32] = &[2];
/// `CheckResponse.ok_response`
const OK_RESPONSE: &[u32] = &[3];

/// Sends a check, and returns the status that the caller would get.
async fn check(stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static, message: &[u8]) -> u64 {
    let frame = [&[0][..], &u32::try_from(message.len()).expect("a short message").to_be_bytes(), message].concat();
    let request = hyper::Request::post("http://localhost/envoy.service.auth.v3.Authorization/Check")
        .header("content-type", "application/grpc")
        .body(Full::new(Bytes::from(frame)));
    let (mut sender, connection) = http2::handshake(TokioExecutor::new(), TokioIo::new(stream)).await.expect("HTTP/2");
    tokio::spawn(connection);
    let response = sender.send_request(request.expect("a request")).await.expect("a response");
    let body = response.into_body().collect().await.expect("a body").to_bytes();

    let response = &body[5..];
    let code = protobuf::integer(response, STATUS_CODE);
    match (code, protobuf::field(response, OK_RESPONSE), protobuf::field(response, DENIED_RESPONSE)) {
        (0, Some(_), None) => 200,
        (1.., None, Some(denied)) => protobuf::integer(denied, STATUS_CODE),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn the_port_uses_the_certificate_of_the_http_port() {
    let server = rcgen::generate_simple_self_signed(["localhost".to_owned()]).expect("signs");
    let dir = tempfile::tempdir().expect("a directory");
    let (cert, key) = (dir.path().join("cert.pem"), dir.path().join("key.pem"));
    fs::write(&cert, server.cert.pem()).expect("written");
    fs::write(&key, server.signing_key.serialize_pem()).expect("written");
    let [management, port] = [(); 2].map(|()| format!("127.0.0.1:{}", free_port()));
    let _node = Node::with(&[
        ("TLS_CERT", cert.to_str().expect("a path")),
        ("TLS_KEY", key.to_str().expect("a path")),
        ("MANAGEMENT", &management),
        ("EXT_AUTHZ_LISTEN", &port),
    ])
    .await;

    let mut trusted = RootCertStore::empty();
    trusted.add(server.cert.der().clone()).expect("a certificate");
    let client = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::aws_lc_rs::default_provider()));
    let client = client.with_safe_default_protocol_versions().expect("versions");
    let mut client = client.with_root_certificates(trusted).with_no_client_auth();
    client.alpn_protocols = vec![b"h2".to_vec()];
    let tcp = TcpStream::connect(&port).await.expect("connects");
    let stream = TlsConnector::from(Arc::new(client)).connect("localhost".try_into().expect("a name"), tcp).await;
    assert_eq!(check(stream.expect("a handshake"), NO_TOKEN).await, 401, "the request has no token");
}

/// Envoy sends no more checks to a node whose health check has failed, so such a failure would last.
#[tokio::test]
async fn a_health_check_does_not_inherit_the_method_of_a_check() {
    let port = format!("127.0.0.1:{}", free_port());
    let _node = Node::with(&[("EXT_AUTHZ_LISTEN", &port), ("HTTP_WORKERS", "1")]).await;
    let connect = async || TcpStream::connect(&port).await.expect("connects");
    for path in ["/readyz", "/am/oauth2/apis/stock/ready"].repeat(3) {
        for _ in 0..3 {
            assert_eq!(check(connect().await, NO_TOKEN).await, 401);
        }
        let handshake = http2::handshake(TokioExecutor::new(), TokioIo::new(connect().await));
        let (mut sender, connection) = handshake.await.expect("HTTP/2");
        tokio::spawn(connection);
        let request = hyper::Request::get(format!("http://localhost{path}")).body(Full::<Bytes>::default());
        assert_eq!(sender.send_request(request.expect("a request")).await.expect("a response").status(), 200, "{path}");
    }
}

#[tokio::test]
async fn a_bound_token_passes_only_with_the_certificate_that_envoy_saw() {
    let port = format!("127.0.0.1:{}", free_port());
    let node = Node::with(&[("EXT_AUTHZ_LISTEN", &port), ("TRUSTED_PROXIES", "127.0.0.1")]).await;
    let (http, admin) = (http_client(), node.admin().await);
    let client = json!({
        "coreOAuth2ClientConfig": {"userpassword": "correct horse battery"},
        "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials"]},
        "signEncOAuth2ClientConfig": {"mTLSCertificateBoundAccessTokens": true},
    });
    let provider = json!({"advancedOAuth2Config": {"tlsClientCertificateTrustedHeader": CERTIFICATE_HEADER}});
    let api = json!({"scopes": ["read"], "access": [{"client": "orders", "scopes": ["read"]}]});
    for (path, body) in [
        ("realm-config/services/oauth-oidc", provider),
        ("realm-config/agents/OAuth2Client/orders", client),
        ("apis/stock", api),
    ] {
        let request = http.put(format!("http://{}/am/json/{path}", node.http)).header("iPlanetDirectoryPro", &admin);
        let response = request.header("X-Requested-With", "test").json(&body).send().await.expect("a response");
        assert!(response.status().is_success(), "{path}: {:?}", response.text().await);
    }
    let own = form_urlencoded::byte_serialize(include_bytes!("ext_authz/own.crt"));
    let own = own.collect::<String>().replace('+', "%20");
    let request = http.post(format!("http://{}/am/oauth2/access_token", node.http)).header(CERTIFICATE_HEADER, &own);
    let request = request.basic_auth("orders", Some("correct horse battery"));
    let response = request.form(&[("grant_type", "client_credentials"), ("scope", "api://stock/read")]).send().await;
    let issued: Value = response.expect("a response").json().await.expect("JSON");
    let bearer = format!("Bearer {}", issued["access_token"].as_str().unwrap_or_else(|| panic!("{issued}")));

    // The caller sends the right certificate in the trusted header, which must have no effect.
    for (name, recorded, expected) in
        [("own", OWN_CERTIFICATE, 200), ("other", OTHER_CERTIFICATE, 401), ("none", NO_CERTIFICATE, 401)]
    {
        let message = protobuf::replace(recorded, HEADER_VALUES, "Bearer TOKEN", &bearer);
        assert_ne!(message, recorded, "{name}: the recording has no token");

        let stream = TcpStream::connect(&port).await.expect("connects");
        assert_eq!(check(stream, &message).await, expected, "{name}");
    }
}
