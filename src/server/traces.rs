//! Traces: which requests get one. Their spans are in [`quorate_base::telemetry::trace`]; `export` sends them to the collector.
//!
//! | request                                   | trace                                | recorded           |
//! |-------------------------------------------|--------------------------------------|--------------------|
//! | of a trusted caller, with `traceparent`   | the caller's                         | as the caller says |
//! | of a script, to this server               | that of the script                   | with the script    |
//! | any other                                 | a new one, with a link to a caller's | by `traces.share`  |
//!
//! At most `traces.per_second` are recorded, whoever asks.

mod export;
mod otlp;

pub use export::Exporter;

use super::config::Traces;
use actix_web::{HttpRequest, http::header::HeaderMap};
use quorate_app::{
    app::AppState,
    audit::{Sampler, Share},
    identity::origin::{self, TransactionId},
    scripts,
};
use quorate_base::{
    host,
    telemetry::trace::{Parent, Record, Role, Span, TRACEPARENT, TRACESTATE, Trace},
    text::network::Network,
};
use std::{
    io,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};
use tokio::sync::mpsc;

/// Largest number of spans that wait for the collector.
const QUEUE: usize = 4096;

/// Longest `tracestate` that is passed on, in bytes.
const MAX_STATE: usize = 512;

/// Begins the traces of requests.
pub struct Tracer {
    share: Share,
    sampler: Sampler,
    trusted_callers: Vec<Network>,
    allowance: Allowance,
    queue: mpsc::Sender<Record>,
}

/// Starts to send spans. Call this on a thread that runs an event loop.
///
/// # Errors
/// If the CA certificates cannot be read.
pub fn start(settings: &Traces, node_id: u64) -> io::Result<(Tracer, Exporter)> {
    let (queue, records) = mpsc::channel(QUEUE);
    let tracer = Tracer {
        share: settings.share,
        sampler: Sampler::default(),
        trusted_callers: settings.trusted_callers.clone(),
        allowance: Allowance::new(settings.per_second),
        queue,
    };
    Ok((tracer, Exporter::start(settings, node_id, records)?))
}

impl Tracer {
    /// Returns the span of a request that has just arrived.
    pub fn begin(&self, app: &AppState, request: &HttpRequest, route: &'static str) -> Span {
        let mut span = match scripts::http::depth(request) {
            0 => self.first(app, request),
            _ => Span::begin("HTTP", Role::Server),
        };
        span.method(request.method().as_str(), Some(route));
        span
    }

    fn first(&self, app: &AppState, request: &HttpRequest) -> Span {
        let caller = parent(request.headers());
        let trusts = |address| self.trusted_callers.iter().any(|network| network.contains(address));
        let followed = caller.filter(|_| origin::address(app, request).is_some_and(trusts));
        let is_wanted = followed.map_or_else(|| self.sampler.picks(self.share), |caller| caller.is_sampled);
        let queue = (is_wanted && self.allowance.take(Instant::now())).then(|| self.queue.clone());
        let trace = |id, state, queue| Trace::new(id, state, TransactionId::of(request).shared(), queue);
        match followed {
            Some(caller) => Span::first(trace(caller.trace, state(request.headers()), queue), Some(caller.span), None),
            None if queue.is_some() => Span::first(trace(host::random_id().max(1), None, queue), None, caller),
            None => Span::NONE,
        }
    }
}

fn parent(headers: &HeaderMap) -> Option<Parent> {
    let mut values = headers.get_all(TRACEPARENT);
    Parent::parse(values.next().filter(|_| values.next().is_none())?.to_str().ok()?)
}

fn state(headers: &HeaderMap) -> Option<String> {
    let values: Option<Vec<_>> = headers.get_all(TRACESTATE).map(|value| value.to_str().ok()).collect();
    Some(values?.join(",")).filter(|state| (1..=MAX_STATE).contains(&state.len()))
}

/// Limit for a number of events in a second.
struct Allowance {
    most: u64,
    /// Beginning of the current second, and its events.
    second: Mutex<(Instant, u64)>,
}

impl Allowance {
    fn new(most: u64) -> Self {
        Self { most, second: Mutex::new((Instant::now(), 0)) }
    }

    /// Counts an event. Returns whether it is within the limit.
    fn take(&self, now: Instant) -> bool {
        let mut second = self.second.lock().unwrap_or_else(PoisonError::into_inner);
        if now.saturating_duration_since(second.0) >= Duration::from_secs(1) {
            *second = (now, 0);
        }
        second.1 += 1;
        second.1 <= self.most
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_second_has_its_allowance() {
        let (allowance, start) = (Allowance::new(2), Instant::now());
        let taken = [1000, 1100, 1999, 2000, 2001, 2002].map(|ms| allowance.take(start + Duration::from_millis(ms)));
        assert_eq!(taken, [true, true, false, true, true, false]);
    }
}
