//! Limits for the size and duration of request bodies, for all endpoints.
//!
//! Handlers read a body as usual. Above the size limit they get [`PayloadError::Overflow`], after a timeout an
//! [`io::ErrorKind::TimedOut`], and they respond in the format of their protocol. The status of the error response is
//! set here: 413 or 408.

use super::connections::{AwaitedBody, Connection, time_for};
use crate::server::config::Limits;
use actix_http::{BoxedPayloadStream, ConnectionType, Payload, ResponseHead, error::PayloadError};
use actix_web::{
    http::{
        StatusCode,
        header::{CONTENT_TYPE, HeaderMap},
    },
    web::Bytes,
};
use futures_util::Stream;
use std::{
    cell::Cell,
    future::Future,
    io,
    pin::Pin,
    rc::Rc,
    sync::Arc,
    task::{Context, Poll, ready},
    time::Duration,
};
use tokio::time::{Instant, Sleep, sleep_until};

/// Reason why a handler did not get the whole body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cut {
    TooLarge,
    Late,
}

/// Tells whether the request body was cut off, to set the response status.
#[derive(Clone, Debug, Default)]
pub struct Verdict(Rc<Cell<Option<Cut>>>);

impl Verdict {
    /// Sets the status of an error response that was caused by the body. A response that did not need the body is
    /// unchanged.
    pub fn amend(&self, head: &mut ResponseHead) {
        let Some(cut) = self.0.get() else { return };
        if head.status.is_client_error() {
            head.status = match cut {
                Cut::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
                Cut::Late => StatusCode::REQUEST_TIMEOUT,
            };
        }
        // The rest of the body would follow on this connection.
        head.set_connection_type(ConnectionType::Close);
    }
}

/// Returns the maximum body size for a request with these headers.
pub fn largest(headers: &HeaderMap, limits: &Limits) -> usize {
    let media_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let essence = media_type.split(';').next().unwrap_or_default().trim();
    let is_form = essence.eq_ignore_ascii_case("application/x-www-form-urlencoded");
    if is_form { limits.form_bytes } else { limits.json_bytes }
}

/// Body that returns an error at its limits.
struct Bounded {
    body: Payload,
    left: usize,
    stall: Duration,
    /// Deadline for more data; `None` until the handler had to wait for the first time.
    until: Option<Instant>,
    timer: Option<Pin<Box<Sleep>>>,
    /// Connection that the body comes from; `None` for a request of this process.
    connection: Option<Arc<Connection>>,
    awaited: Option<AwaitedBody>,
    verdict: Verdict,
}

/// Applies the limits to `body`. Also returns the verdict for the response.
pub fn bounded(
    body: Payload,
    largest: usize,
    connection: Option<&Arc<Connection>>,
    stall: Duration,
) -> (Payload, Verdict) {
    let verdict = Verdict::default();
    if matches!(body, Payload::None) {
        return (body, verdict);
    }
    let payload: BoxedPayloadStream = Box::pin(Bounded {
        body,
        left: largest,
        stall,
        until: None,
        timer: None,
        connection: connection.cloned(),
        awaited: None,
        verdict: verdict.clone(),
    });
    (Payload::Stream { payload }, verdict)
}

impl Bounded {
    fn cut(&mut self, cut: Cut) -> Poll<Option<Result<Bytes, PayloadError>>> {
        self.awaited = None;
        self.verdict.0.set(Some(cut));
        // An HTTP/2 connection has other streams, and resets only this one.
        if let (Some(connection), Payload::H1 { .. }) = (&self.connection, &self.body) {
            connection.finish();
        }
        Poll::Ready(Some(Err(match cut {
            Cut::TooLarge => PayloadError::Overflow,
            Cut::Late => PayloadError::Io(io::ErrorKind::TimedOut.into()),
        })))
    }
}

impl Stream for Bounded {
    type Item = Result<Bytes, PayloadError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        if let Some(cut) = this.verdict.0.get() {
            return this.cut(cut);
        }
        if let Poll::Ready(next) = Pin::new(&mut this.body).poll_next(cx) {
            let Some(Ok(chunk)) = next else {
                this.awaited = None;
                return Poll::Ready(next);
            };
            let Some(left) = this.left.checked_sub(chunk.len()) else { return this.cut(Cut::TooLarge) };
            this.left = left;
            this.until = this.until.map(|until| (until + time_for(chunk.len())).min(Instant::now() + this.stall));
            return Poll::Ready(Some(Ok(chunk)));
        }
        // Most bodies arrive together with the head and do not reach this point.
        let until = *this.until.get_or_insert_with(|| Instant::now() + this.stall);
        if this.awaited.is_none() {
            this.awaited = this.connection.as_ref().map(AwaitedBody::begin);
        }
        let timer = this.timer.get_or_insert_with(|| Box::pin(sleep_until(until)));
        if timer.deadline() != until {
            timer.as_mut().reset(until);
        }
        ready!(timer.as_mut().poll(cx));
        this.cut(Cut::Late)
    }
}
