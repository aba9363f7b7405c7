//! HTTP client for servers that others choose: clients, realms, scripts.
//!
//! An address is checked after a name was resolved, and that address is connected to. Certificates are always verified,
//! redirects are never followed, and the sizes of heads and bodies are limited.

use futures_util::{FutureExt, future::BoxFuture};
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::{Request, Response, Uri, body::Bytes};
use hyper_util::{
    client::legacy::{
        Client,
        connect::{Connected, Connection},
    },
    rt::{TokioExecutor, TokioIo, TokioTimer},
};
use quorate_base::{
    telemetry::trace::{Role, Span, TRACEPARENT},
    text::reach::Reach,
};
use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::ServerName;
use std::{
    error::Error,
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::{TcpStream, lookup_host},
    time::timeout,
};
use tokio_rustls::TlsConnector;
use tower_service::Service;

/// Time to resolve a name, to connect and for the TLS handshake.
const CONNECT: Duration = Duration::from_secs(3);

/// Time to fetch a document.
const FETCH: Duration = Duration::from_secs(5);

/// Time for a notification to be answered.
const NOTIFY: Duration = Duration::from_secs(10);

/// Largest answer to a notification that is read, in bytes.
const MAX_ANSWER: usize = 16 << 10;

/// Time for which an unused connection stays open. Most servers wait longer.
const IDLE: Duration = Duration::from_secs(30);

/// Number of unused connections to one server.
const MAX_IDLE: usize = 32;

/// Maximum size of a response head, in bytes.
const MAX_HEAD: usize = 64 << 10;

/// Reason why there is no response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoResponse {
    /// The body is larger than the caller wants.
    #[error("the response is too large")]
    TooLarge,
    /// No connection, or it broke.
    #[error("{0}")]
    Broken(String),
}

/// HTTP client with connections of its own. Cheap to clone.
#[derive(Clone)]
pub struct WebClient(Client<Connector, Full<Bytes>>);

impl WebClient {
    /// Creates a client that trusts the CAs in `roots`. It tells `advice` if a host has no address within `reach`.
    pub fn new(roots: RootCertStore, reach: Reach, advice: &'static str) -> Self {
        // One provider for the whole process; installing it again has no effect.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let tls = Arc::new(ClientConfig::builder().with_root_certificates(roots).with_no_client_auth());
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE)
            .pool_max_idle_per_host(MAX_IDLE)
            .http1_max_buf_size(MAX_HEAD)
            .build(Connector { tls: tls.into(), reach, advice });
        Self(client)
    }

    /// Sends a request. Returns the response with its whole body, which has at most `most` bytes. Limits no time.
    ///
    /// # Errors
    /// [`NoResponse`].
    pub async fn send(&self, mut request: Request<Full<Bytes>>, most: usize) -> Result<Response<Bytes>, NoResponse> {
        let mut span = traced(&mut request);
        let response = span.outcome("no_response", self.exchange(request, most)).await?;
        span.number("http.response.status_code", response.status().as_u16().into());
        if response.status().is_client_error() || response.status().is_server_error() {
            span.fail("refused");
        }
        Ok(response)
    }

    async fn exchange(&self, request: Request<Full<Bytes>>, most: usize) -> Result<Response<Bytes>, NoResponse> {
        let answer = self.0.request(request).await.map_err(|error| NoResponse::Broken(root_cause(&error)))?;
        let (head, body) = answer.into_parts();
        let body = Limited::new(body, most).collect().await.map_err(|error| {
            if error.is::<LengthLimitError>() { NoResponse::TooLarge } else { NoResponse::Broken(root_cause(&*error)) }
        })?;
        Ok(Response::from_parts(head, body.to_bytes()))
    }

    /// Posts a notification, and returns the short response that comes within ten seconds.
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
        let request = request.body(Full::from(body)).map_err(|error| NoResponse::Broken(error.to_string()))?;
        let sent = timeout(NOTIFY, self.send(request, MAX_ANSWER)).await;
        sent.map_err(|_| NoResponse::Broken("no response in time".into()))?
    }

    /// Fetches a document of at most `most` bytes within five seconds.
    ///
    /// # Errors
    /// Why there is none, for the log: a caller who chose the address must not learn what this server can reach.
    pub async fn fetch(&self, url: &str, accept: &str, most: usize) -> Result<Bytes, String> {
        let request = Request::get(url).header("accept", accept).body(Full::default());
        let request = request.map_err(|error| error.to_string())?;
        let sent = timeout(FETCH, self.send(request, most)).await;
        let response = sent.map_err(|_| "no response within 5 seconds")?.map_err(|error| error.to_string())?;
        match response.status().as_u16() {
            200 => Ok(response.into_body()),
            status => Err(format!("the server answered {status}")),
        }
    }
}

/// Begins the span of a request, and tells the server of the trace. Path and query may be secrets, so they are left out.
fn traced(request: &mut Request<Full<Bytes>>) -> Span {
    let mut span = Span::begin("HTTP", Role::Client);
    span.method(request.method().as_str(), None);
    span.text("server.address", request.uri().host().unwrap_or_default());
    if let Some(port) = request.uri().port_u16() {
        span.number("server.port", port.into());
    }
    // A script that sets `traceparent` has a trace of its own.
    if !request.headers().contains_key(TRACEPARENT) {
        for (name, value) in span.headers() {
            if let Ok(value) = value.parse() {
                request.headers_mut().entry(name).or_insert(value);
            }
        }
    }
    span
}

/// Returns the first cause of an error. Those above only say where it came from.
fn root_cause(error: &(dyn Error + 'static)) -> String {
    let mut cause = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}

/// Opens connections to the addresses within its reach.
#[derive(Clone)]
struct Connector {
    tls: TlsConnector,
    reach: Reach,
    /// Message for a host that has no address within reach.
    advice: &'static str,
}

impl Service<Uri> for Connector {
    type Response = TokioIo<Wire>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<TokioIo<Wire>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, server: Uri) -> Self::Future {
        let connector = self.clone();
        let connected = async move {
            let late = |_| io::Error::new(io::ErrorKind::TimedOut, "no connection within 3 seconds");
            timeout(CONNECT, connector.connect(server)).await.map_err(late)?
        };
        connected.boxed()
    }
}

impl Connector {
    async fn connect(&self, server: Uri) -> io::Result<TokioIo<Wire>> {
        let host = server.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_secure = server.scheme_str() == Some("https");
        let port = server.port_u16().unwrap_or(if is_secure { 443 } else { 80 });
        let tcp = open(host, port, self.reach, self.advice).await?;
        tcp.set_nodelay(true)?;
        if !is_secure {
            return Ok(TokioIo::new(Wire(Box::new(tcp))));
        }
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        Ok(TokioIo::new(Wire(Box::new(self.tls.connect(name, tcp).await?))))
    }
}

/// Connects to the first address of a host that is within `reach` and accepts. If there is none within reach, the error
/// says `advice`.
///
/// # Errors
/// If the name cannot be resolved, or nobody accepts within 3 seconds.
pub async fn open(host: &str, port: u16, reach: Reach, advice: &str) -> io::Result<TcpStream> {
    let allowed = addresses(host, port, reach).await?;
    let mut last = io::Error::new(io::ErrorKind::PermissionDenied, advice);
    let share = CONNECT / u32::try_from(allowed.len().max(1)).unwrap_or(u32::MAX);
    for address in allowed {
        match timeout(share, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => last = error,
            Err(_) => last = io::ErrorKind::TimedOut.into(),
        }
    }
    Err(last)
}

/// Returns the addresses of a host that are within `reach`, without those of this machine unless all are.
///
/// # Errors
/// If the name cannot be resolved.
pub async fn addresses(host: &str, port: u16, reach: Reach) -> io::Result<Vec<SocketAddr>> {
    let reaches = |address: IpAddr| reach.allows(address) && (reach == Reach::Anywhere || !is_own(address));
    Ok(lookup_host((host, port)).await?.filter(|address| reaches(address.ip())).collect())
}

/// Whether this machine has `address`: then the system also chooses it as the sender. Sends nothing.
pub fn is_own(address: IpAddr) -> bool {
    let any: IpAddr = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let sender = || {
        let socket = UdpSocket::bind((any, 0))?;
        socket.connect((address, 9))?;
        socket.local_addr()
    };
    sender().is_ok_and(|sender| sender.ip() == address)
}

/// Connection, with or without TLS.
struct Wire(Box<dyn Stream>);

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

impl Connection for Wire {
    fn connected(&self) -> Connected {
        Connected::new()
    }
}

impl AsyncRead for Wire {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_read(context, into)
    }
}

impl AsyncWrite for Wire {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.0).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(context)
    }
}
