//! Requests of scripts to this very server.
//!
//! The worker thread that runs the script answers them itself, with a second instance of the application that it
//! creates for the first such request. So they are routed, authenticated, limited and recorded like any other, but need
//! no connection, and no other worker that might in turn wait for this one.
//!
//! For this application, the client is the one whose request runs the script, and the transaction is the same. Scripts
//! cannot change either by headers.

use super::{Failure, HttpClient, MAX_RESPONSE, Origin, Request, Response, text};
use actix_http::{
    Method, Payload,
    body::{BoxBody, to_bytes_limited},
    header::{CONTENT_LENGTH, HOST, HeaderName, HeaderValue},
};
use actix_service::{Service, boxed::RcService};
use actix_web::HttpMessage;
use futures_util::future::LocalBoxFuture;
use quorate_base::telemetry::trace;
use std::{future::poll_fn, net::SocketAddr};
use tokio::{sync::OnceCell, task::JoinSet};
use url::Url;

/// Headers by which proxies name the client.
const CLIENT_HEADERS: [&str; 4] = ["forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto"];

/// Application that answers requests without a connection.
pub type Application = RcService<actix_http::Request, actix_http::Response<BoxBody>, actix_http::Response<BoxBody>>;

/// This server, as the scripts of one worker thread reach it.
pub struct Home {
    create: Box<dyn Fn(bool) -> LocalBoxFuture<'static, Option<Application>>>,
    plain: OnceCell<Application>,
    secure: OnceCell<Application>,
}

/// Marks a request that a script of this node has sent to this server.
pub(super) struct Nested {
    pub depth: usize,
    pub http: HttpClient,
}

impl Home {
    /// Creates the way to an application. `create` gets whether its requests use https.
    pub fn new(create: impl Fn(bool) -> LocalBoxFuture<'static, Option<Application>> + 'static) -> Self {
        Self { create: Box::new(create), plain: OnceCell::new(), secure: OnceCell::new() }
    }

    /// Returns the application, which the first call creates.
    ///
    /// # Errors
    /// If it cannot be created.
    pub async fn application(&self, is_secure: bool) -> Result<&Application, Failure> {
        let cell = if is_secure { &self.secure } else { &self.plain };
        let create = || async { (self.create)(is_secure).await.ok_or(Failure::NoClient) };
        cell.get_or_try_init(create).await
    }

    /// Answers a request to `path` on this server, which is what `url` leads to.
    pub(super) async fn send(
        &self,
        origin: &Origin<'_>,
        request: Request,
        url: &Url,
        path: &str,
    ) -> Result<Response, Failure> {
        let message = message(origin, request, url, path).ok_or(Failure::Invalid("the request is not valid"))?;
        let application = self.application(url.scheme() == "https").await?.clone();
        // A task of its own, so that nested requests do not add up on the stack. It ends with this future.
        let mut task = JoinSet::new();
        task.spawn_local(trace::in_current_trace(async move {
            let answer = match poll_fn(|context| application.poll_ready(context)).await {
                Ok(()) => application.call(message).await,
                Err(answer) => Err(answer),
            };
            let (head, body) = answer.unwrap_or_else(|answer| answer).into_parts();
            let body = to_bytes_limited(body, MAX_RESPONSE).await.map_err(|_| Failure::TooLarge)?;
            let body = body.map_err(|error| Failure::Broken(error.to_string()))?;
            let headers = head.headers().iter().map(|(name, value)| (name.to_string(), text(value.as_bytes())));
            Ok(Response { status: head.status().as_u16(), headers: headers.collect(), body: text(&body), cause: None })
        }));
        let ended = task.join_next().await;
        ended.and_then(Result::ok).unwrap_or_else(|| Err(Failure::Broken("this server failed to respond".into())))
    }
}

/// Builds the request as if it had arrived from the client.
fn message(origin: &Origin<'_>, request: Request, url: &Url, path: &str) -> Option<actix_http::Request> {
    let http = origin.http.clone()?;
    let length = request.body.len();
    let body = if length == 0 { Payload::None } else { Payload::from(request.body.into_bytes()) };
    let mut message = actix_http::Request::with_payload(body);
    let head = message.head_mut();
    head.method = Method::from_bytes(request.method.as_bytes()).ok()?;
    head.uri = path.parse().ok()?;
    head.peer_addr = origin.client.map(|client| SocketAddr::new(client.ip, client.port.unwrap_or_default()));
    for (name, value) in request.headers {
        if !CLIENT_HEADERS.iter().any(|known| name.eq_ignore_ascii_case(known)) {
            let name = HeaderName::from_bytes(name.as_bytes()).ok()?;
            head.headers.append(name, HeaderValue::from_bytes(value.as_bytes()).ok()?);
        }
    }
    head.headers.insert(HOST, HeaderValue::from_str(url.authority()).ok()?);
    if length > 0 {
        head.headers.insert(CONTENT_LENGTH, length.into());
    }
    message.extensions_mut().insert(origin.transaction.clone());
    message.extensions_mut().insert(Nested { depth: origin.depth + 1, http });
    Some(message)
}
