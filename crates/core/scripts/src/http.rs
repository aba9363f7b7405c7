//! HTTP requests that scripts send, to other servers and to this one.
//!
//! | requirement                                                             | implemented in |
//! |-------------------------------------------------------------------------|----------------|
//! | there is always a response: 502 with a cause if no server gave one      | [`send`]       |
//! | a request ends at its deadline                                          | [`send`]       |
//! | a script sets neither `Host` nor what belongs to the connection         | `is_settable`  |
//! | sizes are limited                                                       | `check`        |
//! | only public servers over https, unless the configuration names the host | [`outgoing`]   |
//! | requests to this server need neither a connection nor another thread    | [`home`]       |
//! | the engine limits how many scripts wait for each other's requests       | [`depth`]      |
//!
//! Headers and bodies often contain secrets, so they never appear in the log.

pub mod home;
pub mod outgoing;

use actix_web::{HttpMessage, HttpRequest};
use home::{Home, Nested};
use metrics::counter;
use outgoing::Outgoing;
use quorate_app::{
    app::AppState,
    audit::context::Client,
    identity::{
        base_url::BaseUrl,
        origin::{client, transaction::TransactionId},
    },
};
use quorate_base::{
    telemetry::{SCRIPT_REQUESTS, label},
    text::web::is_token,
};
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use std::{rc::Rc, sync::Arc, time::Instant};
use tokio::time::timeout_at;
use url::Url;

/// Maximum size of a request body, in bytes.
const MAX_REQUEST: usize = 256 << 10;

/// Maximum size of a response body, in bytes.
const MAX_RESPONSE: usize = 1 << 20;

/// Maximum size of all headers that a script sets, in bytes.
const MAX_HEADERS: usize = 32 << 10;

/// Request as the script built it.
#[derive(Deserialize)]
pub struct Request {
    /// Method in upper case.
    pub method: String,
    /// Absolute URL.
    pub uri: String,
    /// Names and values, in order.
    pub headers: Vec<(String, String)>,
    /// Body; empty for none.
    pub body: String,
}

/// Response for the script.
#[derive(Serialize)]
pub struct Response {
    /// Status of the server; 502 if there is no response.
    pub status: u16,
    /// Names and values, in order.
    pub headers: Vec<(String, String)>,
    /// Body as text.
    pub body: String,
    /// Reason why there is no response.
    pub cause: Option<String>,
}

/// Reason why a request has no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The request cannot be sent to any server.
    #[error("{0}")]
    Invalid(&'static str),
    /// The configuration does not allow the host.
    #[error("scripts may not send requests to {0}: name it in `scripts.allowed_hosts`")]
    NotAllowed(String),
    /// The configuration does not allow the host without TLS.
    #[error("scripts may send requests to {0} only by https, unless `scripts.allowed_hosts` names it")]
    NotSecure(String),
    /// The server did not respond as it should.
    #[error("{0}")]
    Broken(String),
    /// The script's time is over.
    #[error("no response in time")]
    Late,
    /// The response body exceeds its limit.
    #[error("the response is larger than 1 MiB")]
    TooLarge,
    /// The port that runs the script has no [`HttpClient`].
    #[error("this port sends no requests for scripts")]
    NoClient,
}

/// HTTP client for the scripts of one worker thread. Registered as data of its application.
#[derive(Clone)]
pub struct HttpClient {
    outgoing: Arc<Outgoing>,
    home: Rc<Home>,
}

impl HttpClient {
    /// Creates the client. All threads share `outgoing`.
    pub fn new(outgoing: Arc<Outgoing>, home: Home) -> Self {
        Self { outgoing, home: Rc::new(home) }
    }

    /// Returns this server's application, for requests without a connection.
    pub async fn application(&self, is_secure: bool) -> Option<home::Application> {
        self.home.application(is_secure).await.ok().cloned()
    }
}

/// Script that sends a request, and the HTTP request that runs the script.
pub struct Origin<'r> {
    app: &'r AppState,
    realm: &'r RealmPath,
    id: &'r str,
    name: &'r str,
    depth: usize,
    client: Option<Client>,
    transaction: TransactionId,
    http: Option<HttpClient>,
}

impl<'r> Origin<'r> {
    /// Creates the origin of what the script `id` with this name sends while it runs for `request`.
    pub fn of(request: &HttpRequest, app: &'r AppState, realm: &'r RealmPath, id: &'r str, name: &'r str) -> Self {
        let nested = request.extensions().get::<Nested>().map(|nested| nested.http.clone());
        Self {
            app,
            realm,
            id,
            name,
            depth: depth(request),
            client: client::client(app, request),
            transaction: TransactionId::of(request),
            http: nested.or_else(|| request.app_data().cloned()),
        }
    }
}

/// Returns the number of scripts that wait for this request: one has sent it to this server, for a request that another
/// one has sent, and so on. Nobody outside of this process can choose it.
pub fn depth(request: &HttpRequest) -> usize {
    let marks = request.extensions();
    marks.get::<Nested>().map_or(0, |nested| nested.depth) + usize::from(marks.contains::<ScriptWaits>())
}

/// Marks a request as long as there is a [`WaitingScript`].
struct ScriptWaits;

/// Script that waits for other scripts of its own request. While this value lives, these run one level deeper.
pub(super) struct WaitingScript<'r>(&'r HttpRequest);

impl<'r> WaitingScript<'r> {
    pub(super) fn of(request: &'r HttpRequest) -> Self {
        request.extensions_mut().insert(ScriptWaits);
        Self(request)
    }
}

impl Drop for WaitingScript<'_> {
    fn drop(&mut self) {
        self.0.extensions_mut().remove::<ScriptWaits>();
    }
}

/// Sends a request for a script and returns the response, at the latest at `deadline`.
pub async fn send(origin: &Origin<'_>, request: Request, deadline: Instant) -> Response {
    let answer = timeout_at(deadline.into(), answer(origin, request)).await.unwrap_or(Err(Failure::Late));
    answer.unwrap_or_else(|failure| {
        counter!(SCRIPT_REQUESTS, label::OUTCOME => "failed").increment(1);
        if let Some(HttpClient { outgoing, .. }) = &origin.http {
            outgoing.report(origin, &failure);
        }
        Response { status: 502, headers: Vec::new(), body: String::new(), cause: Some(failure.to_string()) }
    })
}

async fn answer(origin: &Origin<'_>, request: Request) -> Result<Response, Failure> {
    let (request, url) = check(request)?;
    let HttpClient { outgoing, home } = origin.http.as_ref().ok_or(Failure::NoClient)?;
    match BaseUrl::path_here(origin.app, origin.realm, &url) {
        Some(path) if !outgoing.settings().call_home_over_network => {
            let response = home.send(origin, request, &url, &path).await?;
            counter!(SCRIPT_REQUESTS, label::OUTCOME => "home").increment(1);
            Ok(response)
        }
        _ => {
            let response = outgoing.send(request, &url).await?;
            counter!(SCRIPT_REQUESTS, label::OUTCOME => "answered").increment(1);
            Ok(response)
        }
    }
}

/// Checks what does not depend on the server, and removes headers that a script does not set.
fn check(mut request: Request) -> Result<(Request, Url), Failure> {
    let Ok(url) = Url::parse(&request.uri) else { return Err(Failure::Invalid("the URI is no absolute URL")) };
    if !matches!(url.scheme(), "http" | "https") || !url.has_host() {
        return Err(Failure::Invalid("the URI must begin with https://"));
    }
    if !url.username().is_empty() || url.password().is_some() {
        return Err(Failure::Invalid("name and password belong into the header Authorization, not into the URI"));
    }
    if !is_token(&request.method) || matches!(&*request.method, "CONNECT" | "TRACE") {
        return Err(Failure::Invalid("the method is not allowed"));
    }
    if request.body.len() > MAX_REQUEST {
        return Err(Failure::Invalid("the request body is larger than 256 KiB"));
    }
    request.headers.retain(|(name, _)| is_settable(name));
    if request.headers.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() > MAX_HEADERS {
        return Err(Failure::Invalid("the headers are larger than 32 KiB"));
    }
    let is_legal = |value: &str| value.chars().all(|c| c == '\t' || !c.is_control());
    if !request.headers.iter().all(|(name, value)| is_token(name) && is_legal(value)) {
        return Err(Failure::Invalid("a header has a name or a value that is not allowed"));
    }
    Ok((request, url))
}

/// Whether a script decides about this header. Others are ignored, as AM does: they describe the connection (RFC 9110
/// §7.6.1) or the message as it is sent. `Accept-Encoding` is one of them, because scripts cannot decompress.
fn is_settable(name: &str) -> bool {
    const OURS: [&str; 14] = [
        "accept-encoding",
        "connection",
        "content-length",
        "expect",
        "host",
        "keep-alive",
        "proxy-authenticate",
        "proxy-authorization",
        "proxy-connection",
        "te",
        "trailer",
        "trailers",
        "transfer-encoding",
        "upgrade",
    ];
    !OURS.iter().any(|ours| name.eq_ignore_ascii_case(ours))
}

/// Converts a header or a body to text, as scripts know no bytes.
fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
