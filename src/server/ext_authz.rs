//! The port for Envoy's gRPC `ext_authz`. Each check becomes a request to the HTTP endpoint `ext-authz`, which is handled
//! in process. So both have the same decision, records, metrics and audit events.
//!
//! The port serves HTTP/2 only, with the certificate of the HTTP port if there is one. Besides `Check`, it has `/readyz`
//! and the route `ready` of gateways.

mod messages;
mod translation;

use actix::Arbiter;
use actix_http::Request as InnerRequest;
use actix_service::Service;
use actix_web::{body::to_bytes_limited, rt};
use bytes::Bytes;
use futures_util::future::LocalBoxFuture;
use http_body_util::Full;
use hyper::{Request, Response, StatusCode, body::Incoming, server::conn::http2, service::service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use messages::{CheckRequest, CheckResponse};
use quorate_gateway as gateway;
use quorate_scripts::http::HttpClient;
use rustls::ServerConfig;
use std::{convert::Infallible, io, net::SocketAddr, rc::Rc, sync::Arc, time::Duration};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::{TcpListener, TcpStream},
    sync::{Semaphore, watch},
    time::{sleep, timeout},
};
use tokio_rustls::TlsAcceptor;
use tonic::{
    Status,
    body::Body,
    server::{Grpc, UnaryService},
};
use tonic_prost::ProstCodec;
pub use translation::Defaults;

const CHECK: &str = "/envoy.service.auth.v3.Authorization/Check";

/// Maximum number of connections. Each worker thread of each Envoy has one, and one more for health checks.
const MAX_CONNECTIONS: usize = 4096;

/// Maximum number of concurrent checks on one connection.
const MAX_STREAMS: u32 = 256;

/// Maximum number of concurrent checks on all connections.
const MAX_CHECKS: usize = 4096;

/// Maximum size of a check, in bytes. Envoy's default limit for headers is 60 KiB.
const MAX_MESSAGE_BYTES: usize = 256 << 10;

/// Maximum size of the body of a response in process, in bytes.
const MAX_BODY_BYTES: usize = 64 << 10;

/// Time for a TLS handshake, for a check including its upload, and for the response to a ping.
const TIMEOUT: Duration = Duration::from_secs(10);

/// Time after which a connection without requests is closed.
const IDLE: Duration = Duration::from_secs(120);

/// Settings of the port.
pub struct Port {
    /// Address to listen on.
    pub address: SocketAddr,
    /// Certificate and key; `None` for cleartext.
    pub tls: Option<ServerConfig>,
    /// Number of threads.
    pub workers: usize,
    /// What a check means that names no realm.
    pub defaults: Defaults,
}

/// What the threads of the port share.
struct Shared {
    tls: Option<TlsAcceptor>,
    defaults: Defaults,
    connections: Arc<Semaphore>,
    checks: Semaphore,
}

/// The running port. Dropping it ends its threads.
pub struct Listener {
    arbiters: Vec<Arbiter>,
    stopping: watch::Sender<bool>,
}

impl Listener {
    /// Binds the port. `client` creates the way to the HTTP application for each thread.
    ///
    /// # Errors
    /// If the port cannot be bound.
    pub fn start(port: Port, client: impl Fn() -> HttpClient + Clone + Send + 'static) -> io::Result<Self> {
        let socket = std::net::TcpListener::bind(port.address)?;
        socket.set_nonblocking(true)?;
        let tls = port.tls.map(|mut tls| {
            tls.alpn_protocols = vec![b"h2".to_vec()];
            TlsAcceptor::from(Arc::new(tls))
        });
        let (connections, checks) = (Arc::new(Semaphore::new(MAX_CONNECTIONS)), Semaphore::new(MAX_CHECKS));
        let shared = Arc::new(Shared { tls, defaults: port.defaults, connections, checks });
        let mut listener = Self { arbiters: Vec::new(), stopping: watch::Sender::new(false) };
        for _ in 0..port.workers {
            let (socket, shared, client, stopping) =
                (socket.try_clone()?, shared.clone(), client.clone(), listener.stopping.subscribe());
            let arbiter = Arbiter::new();
            arbiter.spawn_fn(move || {
                drop(rt::spawn(accept(socket, Rc::new(Worker { shared, http: client() }), stopping)))
            });
            listener.arbiters.push(arbiter);
        }
        Ok(listener)
    }

    /// Accepts no more checks, and waits at most `within` for those in flight.
    pub async fn stop(&self, within: Duration) {
        self.stopping.send_replace(true);
        drop(timeout(within, self.stopping.closed()).await);
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.arbiters.iter().for_each(|arbiter| _ = arbiter.stop());
    }
}

/// One thread of the port.
struct Worker {
    shared: Arc<Shared>,
    http: HttpClient,
}

async fn accept(socket: std::net::TcpListener, worker: Rc<Worker>, mut stopping: watch::Receiver<bool>) {
    let listener = match TcpListener::from_std(socket) {
        Ok(listener) => listener,
        Err(error) => return tracing::error!(%error, "the ext_authz port accepts no connections; restart this node"),
    };
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            _ = stopping.changed() => return,
        };
        match accepted {
            Ok((stream, peer)) => {
                drop(rt::spawn(secure(stream, Connection { worker: worker.clone(), peer }, stopping.clone())))
            }
            // Such as the limit of open files, which does not end at once.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

/// Serves a connection, after the TLS handshake if the port has a certificate.
async fn secure(stream: TcpStream, connection: Connection, stopping: watch::Receiver<bool>) {
    let shared = connection.worker.shared.clone();
    let Ok(_slot) = shared.connections.clone().try_acquire_owned() else { return };
    drop(stream.set_nodelay(true));
    match &shared.tls {
        None => connection.serve(stream, stopping).await,
        Some(tls) => {
            if let Ok(Ok(stream)) = timeout(TIMEOUT, tls.accept(stream)).await {
                connection.serve(stream, stopping).await;
            }
        }
    }
}

/// Runs the streams of a connection on its thread.
#[derive(Clone, Copy)]
struct ThisThread;

impl<F: Future + 'static> hyper::rt::Executor<F> for ThisThread {
    fn execute(&self, future: F) {
        rt::spawn(future);
    }
}

/// A connection of a gateway.
#[derive(Clone)]
struct Connection {
    worker: Rc<Worker>,
    peer: SocketAddr,
}

impl Connection {
    async fn serve(self, stream: impl AsyncRead + AsyncWrite + Unpin + 'static, mut stopping: watch::Receiver<bool>) {
        let (requested, mut requests) = watch::channel(());
        let service = service_fn(move |request| {
            requested.send_replace(());
            // hyper and Tokio move this future several times, and it has some kilobytes.
            Box::pin(self.clone().respond(request))
        });
        let mut builder = http2::Builder::new(ThisThread);
        builder.timer(TokioTimer::new()).keep_alive_interval(TIMEOUT).keep_alive_timeout(TIMEOUT);
        let mut served =
            std::pin::pin!(builder.max_concurrent_streams(MAX_STREAMS).serve_connection(TokioIo::new(stream), service));
        // A peer that never sends a request does not keep its slot for long.
        let mut patience = TIMEOUT;
        loop {
            tokio::select! {
                _ = served.as_mut() => return,
                _ = stopping.changed() => break,
                () = sleep(patience) => match requests.has_changed() {
                    Ok(true) => {
                        requests.mark_unchanged();
                        patience = IDLE;
                    }
                    _ => break,
                },
            }
        }
        served.as_mut().graceful_shutdown();
        drop(timeout(TIMEOUT, served).await);
    }

    async fn respond(self, request: Request<Incoming>) -> Result<Response<Body>, Infallible> {
        Ok(match request.uri().path() {
            CHECK => {
                let shared = self.worker.shared.clone();
                let Ok(_slot) = shared.checks.try_acquire() else {
                    return Ok(Status::unavailable("this node has too many checks in flight").into_http());
                };
                let mut grpc = Grpc::new(ProstCodec::default()).max_decoding_message_size(MAX_MESSAGE_BYTES);
                let checked = timeout(TIMEOUT, grpc.unary(self, request)).await;
                checked.unwrap_or_else(|_| Status::deadline_exceeded("the check took too long").into_http())
            }
            path if path == "/readyz" || gateway::is_health_check(path, &self.worker.shared.defaults.context_path) => {
                let mut readiness = InnerRequest::new();
                // A new request reuses the head of an earlier one, with its method.
                let head = readiness.head_mut();
                (head.method, head.uri) = (actix_http::Method::GET, path.parse().unwrap_or_default());
                let (head, body) = self.in_process(readiness).await.unzip();
                let mut response = Response::new(Body::new(Full::new(body.unwrap_or_default())));
                if !head.is_some_and(|head| head.status().is_success()) {
                    *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
                }
                response
            }
            _ => Status::unimplemented(format!("this port serves only {CHECK}")).into_http(),
        })
    }

    /// Handles a request as if the gateway had sent it to the HTTP port.
    async fn in_process(&self, mut request: InnerRequest) -> Option<(actix_http::Response<()>, Bytes)> {
        request.head_mut().peer_addr = Some(self.peer);
        let application = self.worker.http.application(self.worker.shared.tls.is_some()).await?;
        let (head, body) = application.call(request).await.unwrap_or_else(|response| response).into_parts();
        Some((head, to_bytes_limited(body, MAX_BODY_BYTES).await.ok()?.ok()?))
    }
}

impl UnaryService<CheckRequest> for Connection {
    type Response = CheckResponse;
    type Future = LocalBoxFuture<'static, Result<tonic::Response<CheckResponse>, Status>>;

    fn call(&mut self, check: tonic::Request<CheckRequest>) -> Self::Future {
        let connection = self.clone();
        Box::pin(async move {
            let response = match translation::request(&check, &connection.worker.shared.defaults) {
                Some(request) => {
                    let handled = connection.in_process(request).await;
                    let (head, body) = handled.ok_or_else(|| Status::internal("the check was not handled"))?;
                    translation::response(check.get_ref(), &head, &body)?
                }
                None => translation::unreadable(),
            };
            Ok(tonic::Response::new(response))
        })
    }
}
