//! Ways in which an administrator's requests reach the server.

use super::remote::{Remote, Response};
use std::io;
use tokio::sync::{mpsc, oneshot};

/// Request to the server in this process.
pub struct LocalRequest {
    /// HTTP method.
    pub method: String,
    /// Path and query.
    pub target: String,
    /// Names and values of headers.
    pub headers: Vec<(String, String)>,
    /// Body; may be empty.
    pub body: Vec<u8>,
    /// Receiver of the response.
    pub reply: oneshot::Sender<Response>,
}

/// Way to the server.
pub enum Transport {
    /// A connection.
    Remote(Box<Remote>),
    /// A channel to a worker of this process.
    Local(mpsc::Sender<LocalRequest>),
}

impl Transport {
    /// Whether the server is this process.
    pub const fn is_local(&self) -> bool {
        matches!(self, Self::Local(_))
    }

    /// Sends a request and waits for the response.
    ///
    /// # Errors
    /// Without a response.
    pub fn send(
        &mut self,
        method: &str,
        target: &str,
        headers: &[(&str, &str)],
        body: Option<&[u8]>,
    ) -> io::Result<Response> {
        let body = body.unwrap_or_default();
        let worker = match self {
            Self::Remote(remote) => return remote.send(method, target, headers, body),
            Self::Local(worker) => worker,
        };
        let (reply, response) = oneshot::channel();
        let headers = headers.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
        let body = body.to_vec();
        // A request that cannot be sent is dropped with `reply`, which ends the wait.
        drop(worker.blocking_send(LocalRequest { method: method.into(), target: target.into(), headers, body, reply }));
        response.blocking_recv().map_err(|_| io::Error::other("the server is stopping"))
    }
}
