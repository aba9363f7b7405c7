//! HTTP client of the demo, for its nodes on loopback.

use http_body_util::Full;
use hyper::{
    Method, Request, Response,
    body::Bytes,
    header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE},
};
use quorate_outbound::web_client::{NoResponse, Options, WebClient};
use rustls::RootCertStore;
use serde_json::Value;
use std::time::Duration;
use url::Url;

/// Default timeout of a request.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum size of a response body, in bytes.
const MAX_RESPONSE: usize = 4 << 20;

/// Body of a request.
#[derive(Clone)]
pub(super) enum Body {
    None,
    Form(Vec<(&'static str, String)>),
    Json(Value),
}

/// Client for plain HTTP.
pub(super) struct Client(WebClient);

impl Client {
    pub(super) fn new() -> Self {
        Self(WebClient::with_options(Options::trusting(RootCertStore::empty())))
    }

    /// Sends a request with the default headers of curl, whose commands the demo prints.
    pub(super) async fn send(
        &self,
        method: Method,
        url: &str,
        headers: &[(&str, String)],
        body: &Body,
        timeout: Duration,
    ) -> Result<Response<Bytes>, NoResponse> {
        let url = Url::parse(url).map_err(|error| NoResponse::Broken(error.to_string()))?;
        let mut request = Request::builder().method(method).uri(url.as_str());
        for (name, value) in headers {
            request = request.header(*name, value);
        }
        let (media_type, content) = match body {
            Body::None => (None, String::new()),
            Body::Form(fields) => (
                Some("application/x-www-form-urlencoded"),
                form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish(),
            ),
            Body::Json(json) => (Some("application/json"), json.to_string()),
        };
        let mut request = request.header(CONTENT_LENGTH, content.len()).body(Full::from(content))?;
        for (name, value) in [(ACCEPT, Some("*/*")), (CONTENT_TYPE, media_type)] {
            if let Some(value) = value {
                request.headers_mut().entry(name).or_insert(hyper::header::HeaderValue::from_static(value));
            }
        }
        self.0.send_within(timeout, request, MAX_RESPONSE).await
    }
}
