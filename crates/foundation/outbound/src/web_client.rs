//! The HTTP client of the server and of the command line.
//!
//! It checks an IP address after name resolution and connects to that same address. Certificates are always verified,
//! redirects are never followed, and response sizes are limited.

pub mod blocking;
mod connector;
pub mod proxy;
pub mod testing;

pub use connector::{addresses, is_own, open};

use crate::gate::Gate;
use connector::{CONNECT_TIMEOUT, Connector, Reused};
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::{
    Request, Response, StatusCode,
    body::{Bytes, Incoming},
    header::{HeaderValue, PROXY_AUTHORIZATION, USER_AGENT},
};
use hyper_util::{
    client::legacy::{self, Client},
    rt::{TokioExecutor, TokioTimer},
};
use proxy::Proxy;
use quorate_base::{
    boxed,
    telemetry::trace::{self, TRACEPARENT},
    text::egress::{AllowedHost, EgressPolicy},
};
use rustls::{ClientConfig, ConfigBuilder, RootCertStore, client::WantsClientCert};
use std::{error::Error, sync::Arc, time::Duration};
use tokio::time::timeout;
use tracing::Span;

/// Timeout for fetching a document.
const FETCH_TIMEOUT: Duration = Duration::from_secs(5);

/// Timeout for a notification.
const NOTIFY_TIMEOUT: Duration = Duration::from_secs(10);

/// Maximum number of body bytes that are read from the response to a notification.
const MAX_NOTIFY_RESPONSE: usize = 16 << 10;

/// Time for which an idle connection stays open. Most servers wait longer.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// Maximum number of idle connections to one server.
const MAX_IDLE: usize = 32;

/// Maximum size of a response head, in bytes.
const MAX_HEAD: usize = 64 << 10;

/// Reason why a request has no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoResponse {
    /// The body exceeds the caller's limit.
    #[error("the response is too large")]
    TooLarge,
    /// The server closed a kept-alive connection instead of responding, usually because it was idle.
    #[error("{0}")]
    Stale(String),
    /// The request is invalid, the connection failed, or a timeout expired.
    #[error("{0}")]
    Broken(String),
}

impl NoResponse {
    fn timed_out(after: Duration) -> Self {
        Self::Broken(format!("no response within {} s", after.as_secs()))
    }

    fn of_request(error: &legacy::Error) -> Self {
        let is_malformed = |source: &(dyn Error + 'static)| source.downcast_ref().is_some_and(hyper::Error::is_parse);
        if error.connect_info().is_some_and(Reused::is_set) && !error.source().is_some_and(is_malformed) {
            Self::Stale(root_cause(error))
        } else {
            Self::Broken(root_cause(error))
        }
    }

    fn of_body(error: &(dyn Error + 'static)) -> Self {
        if error.is::<LengthLimitError>() { Self::TooLarge } else { Self::Broken(root_cause(error)) }
    }
}

impl From<hyper::http::Error> for NoResponse {
    fn from(error: hyper::http::Error) -> Self {
        Self::Broken(error.to_string())
    }
}

/// How requests leave this machine.
#[derive(Clone)]
pub struct Egress {
    /// Trusted CAs.
    pub roots: RootCertStore,
    /// Forward proxy.
    pub proxy: Proxy,
    /// What requests wait for, unless they only fetch a document.
    pub gate: Gate,
}

impl From<RootCertStore> for Egress {
    fn from(roots: RootCertStore) -> Self {
        Self { roots, proxy: Proxy::default(), gate: Gate::default() }
    }
}

/// Settings of a [`WebClient`].
#[derive(Clone)]
pub struct Options {
    /// Trusted CAs and the client certificate; see [`tls_builder`].
    pub tls: ClientConfig,
    /// IP addresses that the client may connect to.
    pub reach: EgressPolicy,
    /// Hosts that may also be in private networks, if `reach` allows only public addresses.
    pub private_hosts: Vec<AllowedHost>,
    /// Forward proxy.
    pub proxy: Proxy,
    /// What requests wait for, unless they only fetch a document. The wait does not count towards their timeouts.
    pub gate: Gate,
    /// Error message for a host that has no such address.
    pub blocked_message: &'static str,
    /// Timeout for name resolution, connecting and the TLS handshake together.
    pub connect_timeout: Duration,
    /// Whether header names are sent as `Content-Length` instead of `content-length`.
    pub title_case_headers: bool,
}

impl Options {
    /// Returns settings that allow all addresses.
    pub fn trusting(egress: impl Into<Egress>) -> Self {
        let Egress { roots, proxy, gate } = egress.into();
        Self {
            proxy,
            gate,
            private_hosts: Vec::new(),
            tls: tls_builder(roots).with_no_client_auth(),
            reach: EgressPolicy::Anywhere,
            blocked_message: "the host name has no IP address",
            connect_timeout: CONNECT_TIMEOUT,
            title_case_headers: false,
        }
    }
}

/// Starts a TLS configuration that trusts the CAs in `roots`.
pub fn tls_builder(roots: RootCertStore) -> ConfigBuilder<ClientConfig, WantsClientCert> {
    // One provider for the whole process; installing it again has no effect.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    ClientConfig::builder().with_root_certificates(roots)
}

/// Returns for how many more seconds a response may be cached (RFC 9111 §4.2). `default` applies if it names no time.
pub fn cache_seconds(headers: &hyper::HeaderMap, default: u64) -> u64 {
    let lines = headers.get_all(hyper::header::CACHE_CONTROL).iter().filter_map(|line| line.to_str().ok());
    let limit = |directive: &str| match directive.trim().to_ascii_lowercase().as_str() {
        "no-store" | "no-cache" => Some(0),
        other => other.strip_prefix("max-age=").map(|seconds| seconds.trim_matches('"').parse().unwrap_or(0)),
    };
    let max_age: u64 = lines.flat_map(|line| line.split(',')).filter_map(limit).min().unwrap_or(default);
    let age = headers.get(hyper::header::AGE).and_then(|age| age.to_str().ok()?.parse().ok()).unwrap_or(0);
    max_age.saturating_sub(age)
}

/// HTTP/1.1 client with its own connection pool. Cheap to clone.
#[derive(Clone)]
pub struct WebClient {
    client: Client<Connector, Full<Bytes>>,
    options: Arc<Options>,
}

impl WebClient {
    /// Creates a client. Requests to a host that has no address within `reach` fail with
    /// `blocked_message`.
    pub fn new(egress: impl Into<Egress>, reach: EgressPolicy, blocked_message: &'static str) -> Self {
        Self::with_options(Options { reach, blocked_message, ..Options::trusting(egress) })
    }

    /// Creates a client.
    pub fn with_options(options: Options) -> Self {
        let options = Arc::new(options);
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .pool_max_idle_per_host(MAX_IDLE)
            .http1_max_buf_size(MAX_HEAD)
            .http1_title_case_headers(options.title_case_headers)
            .build(Connector { tls: Arc::new(options.tls.clone()).into(), options: options.clone() });
        Self { client, options }
    }

    /// Creates a client that reaches the same addresses, but trusts only the CAs in `roots`. It shares no connections.
    #[must_use]
    pub fn trusting_only(&self, roots: RootCertStore) -> Self {
        Self::with_options(Options { tls: tls_builder(roots).with_no_client_auth(), ..Options::clone(&self.options) })
    }

    /// Creates a client that reaches any address, for a server that the operator has named.
    #[must_use]
    pub fn unrestricted(&self) -> Self {
        Self::with_options(Options { reach: EgressPolicy::Anywhere, ..Options::clone(&self.options) })
    }

    /// Sends a request and returns the response with a body of at most `max_body` bytes. The caller sets the timeout.
    ///
    /// # Errors
    /// [`NoResponse`].
    pub async fn send(&self, request: Request<Full<Bytes>>, max_body: usize) -> Result<Response<Bytes>, NoResponse> {
        self.pass_gate().await?;
        self.exchange(request, max_body).await
    }

    #[boxed]
    async fn exchange(&self, request: Request<Full<Bytes>>, max_body: usize) -> Result<Response<Bytes>, NoResponse> {
        self.send_traced(request, |body| read_body(body, max_body)).await
    }

    async fn pass_gate(&self) -> Result<(), NoResponse> {
        let has_passed = self.options.gate.pass().await;
        has_passed.then_some(()).ok_or_else(|| NoResponse::Broken("not sent, because this node is unavailable".into()))
    }

    /// Like [`send`](Self::send), with a timeout for the whole exchange.
    ///
    /// # Errors
    /// [`NoResponse`].
    pub async fn send_within(
        &self,
        limit: Duration,
        request: Request<Full<Bytes>>,
        max_body: usize,
    ) -> Result<Response<Bytes>, NoResponse> {
        self.pass_gate().await?;
        within(limit, self.exchange(request, max_body)).await
    }

    /// Sends a request and returns the status of the response. Up to 16 KiB of the body are read and discarded; a
    /// longer body is not an error.
    ///
    /// # Errors
    /// [`NoResponse`].
    #[boxed]
    pub async fn send_for_status(
        &self,
        limit: Duration,
        request: Request<Full<Bytes>>,
    ) -> Result<StatusCode, NoResponse> {
        let discard = |body| async {
            match read_body(body, MAX_NOTIFY_RESPONSE).await {
                Ok(_) | Err(NoResponse::TooLarge) => Ok(()),
                Err(error) => Err(error),
            }
        };
        self.pass_gate().await?;
        Ok(within(limit, self.send_traced(request, discard)).await?.status())
    }

    /// Posts a notification and returns the response, which must be short and arrive within ten seconds.
    ///
    /// # Errors
    /// [`NoResponse`].
    pub async fn notify(
        &self,
        url: &str,
        authorization: Option<&str>,
        media_type: &str,
        body: String,
    ) -> Result<Response<Bytes>, NoResponse> {
        let mut request = Request::post(url).header("content-type", media_type).header("accept", "application/json");
        if let Some(authorization) = authorization {
            request = request.header("authorization", authorization);
        }
        let request = request.body(Full::from(body))?;
        self.send_within(NOTIFY_TIMEOUT, request, MAX_NOTIFY_RESPONSE).await
    }

    /// Fetches a document of at most `max_body` bytes within five seconds.
    ///
    /// # Errors
    /// The cause, for the log only: a caller who chose the URL must not learn what this server can reach.
    pub async fn fetch(&self, url: &str, accept: &str, max_body: usize) -> Result<Bytes, String> {
        self.fetch_with_token(url, None, accept, max_body).await.map(Response::into_body)
    }

    /// Like [`fetch`](Self::fetch), with an optional bearer token. Also returns the headers.
    ///
    /// # Errors
    /// As [`fetch`](Self::fetch).
    pub async fn fetch_with_token(
        &self,
        url: &str,
        bearer_token: Option<&str>,
        accept: &str,
        max_body: usize,
    ) -> Result<Response<Bytes>, String> {
        let mut request = Request::get(url).header("accept", accept);
        if let Some(token) = bearer_token {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        let request = request.body(Full::default()).map_err(|error| error.to_string())?;
        let response =
            within(FETCH_TIMEOUT, self.exchange(request, max_body)).await.map_err(|error| error.to_string())?;
        match response.status().as_u16() {
            200 => Ok(response),
            status @ 300..400 => {
                let location =
                    response.headers().get("location").and_then(|value| value.to_str().ok()?.split('?').next());
                Err(format!(
                    "the server responded with status {status}; redirects are not followed, so configure {:.200}",
                    location.unwrap_or("its target")
                ))
            }
            status => Err(format!("the server responded with status {status}")),
        }
    }

    /// Sends a request in a client span, and passes the body of the response to `read`.
    async fn send_traced<B, F: Future<Output = Result<B, NoResponse>>>(
        &self,
        mut request: Request<Full<Bytes>>,
        read: impl FnOnce(Incoming) -> F,
    ) -> Result<Response<B>, NoResponse> {
        let span = client_span(&mut request);
        let exchange = async {
            let (head, body) = self.response_head(request).await?.into_parts();
            Ok::<_, NoResponse>(Response::from_parts(head, read(body).await?))
        };
        let response = trace::fail_unless_ok(&span, "no_response", exchange).await?;
        span.record("http.response.status_code", i64::from(response.status().as_u16()));
        if response.status().is_client_error() || response.status().is_server_error() {
            trace::fail(&span, "refused");
        }
        Ok(response)
    }

    /// Sends a request and waits for the head of the response.
    async fn response_head(&self, mut request: Request<Full<Bytes>>) -> Result<Response<Incoming>, NoResponse> {
        // Web application firewalls reject requests without one.
        request
            .headers_mut()
            .entry(USER_AGENT)
            .or_insert(HeaderValue::from_static(concat!("Quorate/", env!("CARGO_PKG_VERSION"))));
        if let Some(route) =
            self.options.proxy.route(request.uri(), self.options.reach).filter(|route| !route.is_tunnel)
            && let Some(credentials) = route.credentials()
        {
            request.headers_mut().insert(PROXY_AUTHORIZATION, credentials.clone());
        }
        let response = self.client.request(request).await.map_err(|error| NoResponse::of_request(&error))?;
        if let Some(reused) = response.extensions().get::<Reused>() {
            reused.set();
        }
        Ok(response)
    }
}

async fn read_body(body: Incoming, max_body: usize) -> Result<Bytes, NoResponse> {
    let body = Limited::new(body, max_body).collect().await.map_err(|error| NoResponse::of_body(&*error))?;
    Ok(body.to_bytes())
}

async fn within<T>(limit: Duration, future: impl Future<Output = Result<T, NoResponse>>) -> Result<T, NoResponse> {
    timeout(limit, future).await.map_err(|_| NoResponse::timed_out(limit))?
}

/// Creates the span of a request and adds the trace headers. Path and query may hold secrets and are not recorded.
fn client_span(request: &mut Request<Full<Bytes>>) -> Span {
    let span = trace::http_client_span(request.method().as_str());
    span.record("server.address", request.uri().host().unwrap_or_default());
    span.record("server.port", request.uri().port_u16().map(i64::from));
    // A script that sets `traceparent` has a trace of its own.
    if !request.headers().contains_key(TRACEPARENT) {
        for (name, value) in trace::outgoing_headers(&span) {
            if let Ok(value) = value.parse() {
                request.headers_mut().entry(name).or_insert(value);
            }
        }
    }
    span
}

/// Returns the message of the innermost error. The outer ones only name the layer that failed.
fn root_cause(error: &(dyn Error + 'static)) -> String {
    let mut cause = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}

#[cfg(test)]
mod tests {
    use super::{testing::scripted_server, *};

    fn get(url: &str) -> Request<Full<Bytes>> {
        Request::get(url).body(Full::default()).expect("a request")
    }

    fn client(reach: EgressPolicy) -> WebClient {
        WebClient::new(RootCertStore::empty(), reach, "blocked")
    }

    #[tokio::test]
    async fn a_long_body_is_an_error_unless_only_the_status_is_wanted() {
        let length = MAX_NOTIFY_RESPONSE + 1;
        let long: &str = format!("HTTP/1.1 200 OK\r\nContent-Length: {length}\r\n\r\n{}", "x".repeat(length)).leak();
        let (url, _) = scripted_server(vec![vec![long], vec![long]]).expect("a server");
        let sent = client(EgressPolicy::Anywhere).send(get(&url), MAX_NOTIFY_RESPONSE).await;
        assert_eq!(sent.err(), Some(NoResponse::TooLarge));
        assert_eq!(client(EgressPolicy::Anywhere).send_for_status(NOTIFY_TIMEOUT, get(&url)).await, Ok(StatusCode::OK));
    }

    #[tokio::test]
    async fn only_a_fetch_passes_a_closed_gate() {
        let (url, _) = scripted_server(vec![vec!["HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"]]).expect("a server");
        let gate = Gate::new(|| async { false });
        let client = WebClient::with_options(Options { gate, ..Options::trusting(RootCertStore::empty()) });
        let not_sent = Some(NoResponse::Broken("not sent, because this node is unavailable".into()));
        assert_eq!(client.send(get(&url), 1).await.err(), not_sent);
        assert_eq!(client.send_for_status(NOTIFY_TIMEOUT, get(&url)).await.err(), not_sent);
        assert_eq!(client.notify(&url, None, "text/plain", String::new()).await.err(), not_sent);
        assert_eq!(client.fetch(&url, "*/*", 1).await, Ok(Bytes::new()));
    }

    #[tokio::test]
    async fn a_silent_server_times_out() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("http://{}", listener.local_addr().expect("an address"));
        let sent = client(EgressPolicy::Anywhere).send_for_status(Duration::from_secs(1), get(&url)).await;
        assert_eq!(sent, Err(NoResponse::Broken("no response within 1 s".into())));
    }

    #[tokio::test]
    async fn loopback_is_blocked_where_others_choose_the_host() {
        let (url, _) = scripted_server(vec![vec!["HTTP/1.1 204 No Content\r\n\r\n"]]).expect("a server");
        for reach in [EgressPolicy::Routable, EgressPolicy::Outside, EgressPolicy::Public] {
            let sent = client(reach).send_for_status(NOTIFY_TIMEOUT, get(&url)).await;
            assert_eq!(sent, Err(NoResponse::Broken("blocked".into())), "{reach:?}");
        }
        let sent = client(EgressPolicy::Anywhere).send_for_status(NOTIFY_TIMEOUT, get(&url)).await;
        assert_eq!(sent, Ok(StatusCode::NO_CONTENT));
    }
}
