//! The request builder.

use super::response::Response;
use actix_web::{body::to_bytes, cookie::Cookie, dev::ServiceResponse, test::TestRequest, web::Bytes};
use base64::{Engine, engine::general_purpose::STANDARD};
use futures_util::future::LocalBoxFuture;
use serde::Serialize;
use std::{net::SocketAddr, rc::Rc};

/// A running HTTP application.
pub(super) type Application = Rc<dyn Fn(TestRequest) -> LocalBoxFuture<'static, ServiceResponse>>;

/// A request to a [`TestServer`](super::TestServer).
#[must_use]
pub(crate) struct Request {
    application: Application,
    inner: TestRequest,
    expects_security_headers: bool,
}

impl Request {
    pub(super) fn new(application: Application, method: &str, uri: &str) -> Self {
        let inner = TestRequest::with_uri(uri).method(method.parse().expect("a method"));
        Self { application, inner, expects_security_headers: false }
    }

    fn map(self, change: impl FnOnce(TestRequest) -> TestRequest) -> Self {
        Self { inner: change(self.inner), ..self }
    }

    /// Makes [`send`](Self::send) assert the security headers that every REST response with content has.
    pub(super) fn expect_security_headers(self) -> Self {
        Self { expects_security_headers: true, ..self }
    }

    /// Sets a header, and replaces earlier values.
    pub fn header(self, name: impl AsRef<str>, value: impl AsRef<str>) -> Self {
        self.map(|request| request.insert_header((name.as_ref(), value.as_ref())))
    }

    /// Adds a header, and keeps earlier values.
    pub fn append_header(self, name: impl AsRef<str>, value: impl AsRef<str>) -> Self {
        self.map(|request| request.append_header((name.as_ref(), value.as_ref())))
    }

    pub fn cookie(self, name: &str, value: &str) -> Self {
        self.map(|request| request.cookie(Cookie::new(name, value)))
    }

    /// Sends a session token in the header.
    pub fn session(self, token: &str) -> Self {
        self.header("iPlanetDirectoryPro", token)
    }

    /// Sends a session token as the only cookie.
    pub fn session_cookie(self, token: &str) -> Self {
        self.header("Cookie", format!("iPlanetDirectoryPro={token}"))
    }

    pub fn basic(self, id: &str, secret: &str) -> Self {
        self.header("Authorization", format!("Basic {}", STANDARD.encode(format!("{id}:{secret}"))))
    }

    pub fn bearer(self, token: &str) -> Self {
        self.header("Authorization", format!("Bearer {token}"))
    }

    /// Sets the address from which the request appears to come.
    pub fn peer_addr(self, address: SocketAddr) -> Self {
        self.map(|request| request.peer_addr(address))
    }

    /// Like [`peer_addr`](Self::peer_addr), with port 50000.
    pub fn peer_ip(self, address: &str) -> Self {
        self.peer_addr(SocketAddr::new(address.parse().expect("an IP address"), 50_000))
    }

    /// Sets the body, without a media type.
    pub fn body(self, body: impl Into<Bytes>) -> Self {
        self.map(|request| request.set_payload(body))
    }

    /// Sets media type and body.
    pub fn content(self, media_type: &str, body: &str) -> Self {
        self.header("Content-Type", media_type).body(body.to_owned())
    }

    pub fn json(self, body: impl Serialize) -> Self {
        self.map(|request| request.set_json(body))
    }

    pub fn form(self, fields: impl Serialize) -> Self {
        self.map(|request| request.set_form(fields))
    }

    /// Sends the request. The body of the response must be text.
    pub async fn send(self) -> Response {
        let expects_security_headers = self.expects_security_headers;
        let (response, body) = self.send_binary().await;
        assert!(str::from_utf8(&body).is_ok(), "the body is not UTF-8: {}", response.text);
        if expects_security_headers && response.status != 204 {
            for (name, value) in [("X-Content-Type-Options", "nosniff"), ("X-Frame-Options", "SAMEORIGIN")] {
                assert_eq!(response.header(name), Some(value), "{}", response.text);
            }
        }
        response
    }

    /// Sends the request, and also returns the bytes of the body.
    pub async fn send_binary(self) -> (Response, Vec<u8>) {
        let response = (self.application)(self.inner).await;
        let (status, headers) = (response.status().as_u16(), response.headers().clone());
        let body = to_bytes(response.into_body()).await.expect("a complete body").to_vec();
        let json = serde_json::from_slice(&body).unwrap_or_default();
        (Response { status, headers, json, text: String::from_utf8_lossy(&body).into_owned() }, body)
    }
}
