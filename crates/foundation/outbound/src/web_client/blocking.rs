//! [`WebClient`] for threads without an async runtime: the administration commands and the span exporter.

use super::{NoResponse, Options, WebClient, within};
use http_body_util::{BodyExt, Full, Limited};
use hyper::{Request, Response, body::Bytes};
use std::{io, time::Duration};
use tokio::{
    runtime::{Builder, Runtime},
    task::yield_now,
};

/// Limits of each request of a [`BlockingClient`].
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum size of a response body, in bytes.
    pub max_body: usize,
    /// Timeout for the head of the response, and for each part of its body.
    pub read_timeout: Duration,
    /// Timeout for the whole exchange.
    pub total_timeout: Duration,
}

/// Blocking HTTP client. Consecutive requests share one connection, so a TCP load balancer keeps them on one node.
pub struct BlockingClient {
    client: WebClient,
    limits: Limits,
    /// Runs only during a request. `None` only while the client is dropped.
    runtime: Option<Runtime>,
}

impl BlockingClient {
    /// Creates a client. Sends nothing yet.
    ///
    /// # Errors
    /// If the operating system has no resources for an event loop.
    pub fn new(options: Options, limits: Limits) -> io::Result<Self> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        Ok(Self { client: WebClient::with_options(options), limits, runtime: Some(runtime) })
    }

    /// Sends a request and waits for the response. If the server has closed the kept-alive connection, sends it once
    /// more on a new one.
    ///
    /// # Errors
    /// [`NoResponse`].
    ///
    /// # Panics
    /// If called from a task of an async runtime.
    pub fn send(&self, request: Request<Full<Bytes>>) -> Result<Response<Bytes>, NoResponse> {
        let runtime = self.runtime.as_ref().ok_or_else(|| NoResponse::Broken("the client is closed".into()))?;
        runtime.block_on(within(self.limits.total_timeout, async {
            // Lets the connection of the previous request return to the pool, so that no second one is opened.
            yield_now().await;
            match self.send_once(request.clone()).await {
                Err(NoResponse::Stale(_)) => self.send_once(request).await,
                result => result,
            }
        }))
    }

    async fn send_once(&self, request: Request<Full<Bytes>>) -> Result<Response<Bytes>, NoResponse> {
        let Limits { max_body, read_timeout, .. } = self.limits;
        let (head, body) = within(read_timeout, self.client.response_head(request)).await?.into_parts();
        let (mut body, mut bytes) = (Limited::new(body, max_body), Vec::new());
        loop {
            let frame = async { body.frame().await.transpose().map_err(|error| NoResponse::of_body(&*error)) };
            match within(read_timeout, frame).await? {
                Some(frame) => bytes.extend_from_slice(&frame.into_data().unwrap_or_default()),
                None => return Ok(Response::from_parts(head, bytes.into())),
            }
        }
    }
}

impl Drop for BlockingClient {
    fn drop(&mut self) {
        // Dropping the runtime would wait for a name resolution that hangs.
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
