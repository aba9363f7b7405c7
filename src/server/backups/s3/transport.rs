//! HTTP for `object_store`, through the client that knows the node's proxy and CAs.

use crate::server::backups::place::PIECE;
use async_trait::async_trait;
use base64::{Engine, engine::general_purpose::STANDARD};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::{
    Method, Request, Response,
    header::{CONTENT_LENGTH, HeaderValue},
};
use md5::{Digest, Md5};
use object_store::{
    ClientOptions,
    client::{HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService},
};
use quorate_outbound::web_client::{Egress, Options, WebClient};
use std::{
    error::Error,
    fmt, io,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

const TIMEOUT: Duration = Duration::from_secs(120);

#[derive(Clone)]
pub(super) struct Transport {
    client: WebClient,
    /// For metadata services: through a proxy, they would return the proxy's credentials.
    direct: WebClient,
    last_failure: Arc<Mutex<Option<String>>>,
}

/// Describes an error response.
fn rejection(server: &str, method: &Method, response: &Response<Bytes>) -> Option<String> {
    // The status of a completed upload is sent before its parts are joined, so an error may follow a 200.
    if response.status().is_success() && method != Method::POST {
        return None;
    }
    let body = String::from_utf8_lossy(response.body());
    let code: String = body
        .split("<Code>")
        .nth(1)
        .unwrap_or_default()
        .chars()
        .take_while(char::is_ascii_alphanumeric)
        .take(64)
        .collect();
    let advice = match &*code {
        "" if response.status().is_success() => return None,
        "SignatureDoesNotMatch" | "InvalidAccessKeyId" => ": check backups.access_key_id and backups.secret_access_key",
        "AuthorizationHeaderMalformed" | "PermanentRedirect" => ": check backups.region",
        "AccessDenied" => ": the credentials need list, get, put and delete permissions",
        "ExpiredToken" => ": renew backups.session_token",
        "NoSuchBucket" => ": create the bucket",
        "RequestTimeTooSkewed" => ": the clock of this machine or of the store is wrong",
        _ => "",
    };
    Some(format!("{server} responded to {method} with {} {code}{advice}", response.status().as_u16()))
}

impl Transport {
    pub fn new(egress: Egress) -> Self {
        let direct = WebClient::with_options(Options::trusting(egress.roots.clone()));
        Self { client: WebClient::with_options(Options::trusting(egress)), direct, last_failure: Arc::default() }
    }

    /// Converts an error of the library. Its own text may have a web identity token in a URL, or a session token in
    /// a response.
    pub fn explain(&self, error: &object_store::Error) -> io::Error {
        let causes = std::iter::successors(Some(error as &dyn Error), |error| (*error).source());
        let recorded = self.last_failure.lock().unwrap_or_else(PoisonError::into_inner).take();
        io::Error::other(recorded.unwrap_or_else(|| {
            format!(
                "the store or its credentials cannot be used: {:.160}",
                causes.last().map(ToString::to_string).unwrap_or_default()
            )
        }))
    }
}

#[async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (mut head, body) = request.into_parts();
        let (method, body) = (head.method.clone(), body.collect().await?.to_bytes());
        let is_for_store = head.headers.contains_key("x-amz-content-sha256");
        if [Method::PUT, Method::POST].contains(&method) {
            head.headers.insert(CONTENT_LENGTH, body.len().into());
        }
        // Object Lock needs a checksum, and this is the only one that all stores know.
        if method == Method::PUT
            && let Ok(checksum) = HeaderValue::try_from(STANDARD.encode(Md5::digest(&body)))
        {
            head.headers.insert("content-md5", checksum);
        }
        let client = if is_for_store || head.uri.scheme_str() == Some("https") { &self.client } else { &self.direct };
        let server = if is_for_store { "the store" } else { "the credential service" };
        let result = client.send_within(TIMEOUT, Request::from_parts(head, body.into()), PIECE).await;
        *self.last_failure.lock().unwrap_or_else(PoisonError::into_inner) = match &result {
            Ok(response) => rejection(server, &method, response),
            Err(error) => Some(format!("no response from {server}: {error}")),
        };
        result.map(|response| response.map(Into::into)).map_err(|error| HttpError::new(HttpErrorKind::Request, error))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

impl fmt::Debug for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Transport").finish_non_exhaustive()
    }
}
