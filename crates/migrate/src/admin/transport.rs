//! Ways in which an administrator's requests reach the server.

use super::http::{Answer, Http};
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
    pub reply: oneshot::Sender<Answer>,
}

/// Way to the server.
pub enum Transport {
    /// A connection.
    Remote(Http),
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
    ) -> io::Result<Answer> {
        let worker = match self {
            Self::Remote(http) => return http.send(method, target, headers, body),
            Self::Local(worker) => worker,
        };
        let (reply, answer) = oneshot::channel();
        let headers = headers.iter().map(|&(name, value)| (name.to_owned(), value.to_owned())).collect();
        let body = body.unwrap_or_default().to_vec();
        // A request that cannot be sent is dropped with `reply`, which ends the wait.
        drop(worker.blocking_send(LocalRequest { method: method.into(), target: target.into(), headers, body, reply }));
        answer.blocking_recv().map_err(|_| io::Error::other("the server is stopping"))
    }
}
