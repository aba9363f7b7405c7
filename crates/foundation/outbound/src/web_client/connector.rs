//! Opens TCP and TLS connections, only to IP addresses that were checked after name resolution.

use super::{Options, proxy::Route};
use futures_util::{FutureExt, future::BoxFuture};
use hyper::{Uri, http::Extensions};
use hyper_util::{
    client::legacy::connect::{Connected, Connection},
    rt::TokioIo,
};
use quorate_base::text::egress::EgressPolicy;
use rustls_pki_types::ServerName;
use std::{
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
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

/// Default timeout for name resolution, connecting and the TLS handshake together.
pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// Opens the connections of one client.
#[derive(Clone)]
pub(super) struct Connector {
    pub(super) tls: TlsConnector,
    pub(super) options: Arc<Options>,
}

impl Service<Uri> for Connector {
    type Response = TokioIo<Socket>;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<TokioIo<Socket>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, server: Uri) -> Self::Future {
        let connector = self.clone();
        let connected = async move {
            let limit = connector.options.connect_timeout;
            let timed_out = |_| {
                io::Error::new(io::ErrorKind::TimedOut, format!("no connection within {} seconds", limit.as_secs()))
            };
            let route = connector.options.proxy.route(&server, connector.options.reach);
            let is_proxy = route.as_ref().is_some_and(|route| !route.is_tunnel);
            let stream = timeout(limit, connector.connect(server, route)).await.map_err(timed_out)??;
            Ok(TokioIo::new(Socket { stream, is_proxy, reused: Reused::default() }))
        };
        connected.boxed()
    }
}

impl Connector {
    async fn connect(&self, server: Uri, route: Option<Route>) -> io::Result<Box<dyn Stream>> {
        let host = server.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_secure = server.scheme_str() == Some("https");
        let port = server.port_u16().unwrap_or(if is_secure { 443 } else { 80 });
        let Options { reach, private_hosts, connect_timeout, blocked_message, .. } = &*self.options;
        let is_exempt =
            *reach == EgressPolicy::Public && private_hosts.iter().any(|allowed| allowed.includes(host, port));
        let reach = if is_exempt { EgressPolicy::Routable } else { *reach };
        let tcp = match route {
            None => connect_first(addresses(host, port, reach).await?, *connect_timeout, blocked_message).await?,
            Some(route) => {
                let name = format!("{}:{port}", server.host().unwrap_or_default());
                let target = if reach == EgressPolicy::Anywhere {
                    Some(name)
                } else {
                    checked_target(name, reach, &route).await?
                };
                route
                    .connect(&target.ok_or_else(|| io::Error::new(io::ErrorKind::PermissionDenied, *blocked_message))?)
                    .await?
            }
        };
        tcp.set_nodelay(true)?;
        if !is_secure {
            return Ok(Box::new(tcp));
        }
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        Ok(Box::new(self.tls.connect(name, tcp).await?))
    }
}

/// Returns what a proxy is asked to connect to for `name` (`host:port`); `None` if it is not within `reach`.
async fn checked_target(name: String, reach: EgressPolicy, route: &Route) -> io::Result<Option<String>> {
    let is_allowed = |address: &SocketAddr| reaches(reach, address.ip());
    match lookup_host(name.clone()).await {
        Ok(mut found) if route.is_by_name => Ok(found.all(|address| is_allowed(&address)).then_some(name)),
        // The proxy may have no IPv6.
        Ok(found) => Ok(found.filter(is_allowed).min_by_key(SocketAddr::is_ipv6).map(|address| address.to_string())),
        Err(_) if route.is_by_name => Ok(Some(name)),
        Err(error) => Err(io::Error::other(format!(
            "{error}; if only the proxy can resolve it, set `outbound.proxy_resolves_names`"
        ))),
    }
}

fn reaches(reach: EgressPolicy, address: IpAddr) -> bool {
    reach.allows(address) && (reach.allows_own_addresses() || !is_own(address))
}

/// Connects to the first address of a host that is within `reach` and accepts the connection.
///
/// # Errors
/// If the name cannot be resolved, or no address accepts within 3 seconds; `blocked_message` if none is within `reach`.
pub async fn open(host: &str, port: u16, reach: EgressPolicy, blocked_message: &str) -> io::Result<TcpStream> {
    connect_first(addresses(host, port, reach).await?, CONNECT_TIMEOUT, blocked_message).await
}

/// Tries the addresses in order. Each gets an equal share of `limit`.
async fn connect_first(allowed: Vec<SocketAddr>, limit: Duration, blocked_message: &str) -> io::Result<TcpStream> {
    let mut last = io::Error::new(io::ErrorKind::PermissionDenied, blocked_message);
    let share = limit / u32::try_from(allowed.len().max(1)).unwrap_or(u32::MAX);
    for address in allowed {
        match timeout(share, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => last = error,
            Err(_) => last = io::ErrorKind::TimedOut.into(),
        }
    }
    Err(last)
}

/// Resolves a host name and returns the addresses that are within `reach`.
///
/// # Errors
/// If the name cannot be resolved.
pub async fn addresses(host: &str, port: u16, reach: EgressPolicy) -> io::Result<Vec<SocketAddr>> {
    Ok(lookup_host((host, port)).await?.filter(|address| reaches(reach, address.ip())).collect())
}

/// Whether `address` belongs to this machine, in which case the system also picks it as the source. Sends nothing.
pub fn is_own(address: IpAddr) -> bool {
    let any: IpAddr = if address.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let source = || {
        let socket = UdpSocket::bind((any, 0))?;
        socket.connect((address, 9))?;
        socket.local_addr()
    };
    source().is_ok_and(|source| source.ip() == address)
}

/// Flag of a connection that has already delivered a response. The pool attaches it to responses and errors.
#[derive(Clone, Default)]
pub(super) struct Reused(Arc<AtomicBool>);

impl Reused {
    pub(super) fn set(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_set(connection: &Connected) -> bool {
        let mut extras = Extensions::new();
        connection.get_extras(&mut extras);
        extras.get::<Self>().is_some_and(|reused| reused.0.load(Ordering::Relaxed))
    }
}

/// Connection with or without TLS.
pub(super) struct Socket {
    stream: Box<dyn Stream>,
    /// Whether requests need absolute URLs.
    is_proxy: bool,
    reused: Reused,
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

impl Connection for Socket {
    fn connected(&self) -> Connected {
        Connected::new().proxy(self.is_proxy).extra(self.reused.clone())
    }
}

impl AsyncRead for Socket {
    fn poll_read(mut self: Pin<&mut Self>, context: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(context, into)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
