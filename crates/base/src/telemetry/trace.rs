//! Spans: what a traced request waits for, and for how long. The HTTP port decides which requests are traced and begins
//! their first span; code below adds to it with [`Span::begin`]. Outside of a trace, a span is an empty pointer: it
//! reads no clock and allocates nothing.
//!
//! Attributes are words of the program, numbers, and names that administrators chose. Paths, queries, headers, bodies,
//! texts of errors, and names of users and clients never are.

mod parent;

pub use parent::{Parent, TRACEPARENT, TRACESTATE};

use super::{SPANS, label};
use crate::host;
use metrics::counter;
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};
use tokio::{sync::mpsc, task::futures::TaskLocalFuture};

/// Largest number of spans of one request.
const MAX_SPANS: usize = 256;

/// Longest text of an attribute, in characters.
const MAX_TEXT: usize = 256;

/// Methods that are named. Clients can make up any other.
const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

/// Part that this node plays in a span.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It works by itself.
    Internal,
    /// It answers a request.
    Server,
    /// It waits for another node or server.
    Client,
}

/// Value of an attribute.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Attribute {
    /// A text.
    Text(String),
    /// A whole number.
    Number(u64),
}

/// Part of a trace that one request to this node causes.
#[derive(Debug)]
pub struct Trace {
    /// Id of the trace.
    pub id: u128,
    /// `tracestate` of a trusted caller.
    pub state: Option<String>,
    /// Transaction id of the request.
    pub transaction: Arc<str>,
    /// Queue for its spans; `None` if the trace is only passed on.
    queue: Option<mpsc::Sender<Record>>,
    spans: AtomicUsize,
    /// Beginning, since the epoch and by the monotonic clock. Spans keep their order if the clock is set meanwhile.
    began: (Duration, Instant),
}

impl Trace {
    /// Creates the part of a request that has just arrived.
    pub fn new(id: u128, state: Option<String>, transaction: Arc<str>, queue: Option<mpsc::Sender<Record>>) -> Self {
        let began = (SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default(), Instant::now());
        Self { id, state, transaction, queue, spans: AtomicUsize::new(0), began }
    }

    fn now(&self) -> Duration {
        self.began.0 + self.began.1.elapsed()
    }
}

/// Content of a span.
#[derive(Debug)]
pub struct Record {
    /// Trace that it belongs to.
    pub trace: Arc<Trace>,
    /// Its id.
    pub id: u64,
    /// Id of the span that caused it.
    pub parent: Option<u64>,
    /// Span of a caller whose trace is not continued.
    pub link: Option<Parent>,
    /// Its name, one of few.
    pub name: String,
    /// Part of this node.
    pub role: Role,
    /// Beginning, since the epoch.
    pub start: Duration,
    /// End, since the epoch.
    pub end: Duration,
    /// Keys and values.
    pub attributes: Vec<(&'static str, Attribute)>,
    /// Word for its failure.
    pub error: Option<&'static str>,
}

/// Span within which a task runs.
#[derive(Clone, Debug)]
pub struct Current(Arc<Trace>, u64);

tokio::task_local! {
    static CURRENT: Option<Current>;
}

fn current() -> Option<Current> {
    CURRENT.try_with(Clone::clone).ok().flatten()
}

/// Takes the current span along into a future that another task runs.
pub fn carried<F: Future>(future: F) -> TaskLocalFuture<Option<Current>, F> {
    CURRENT.scope(current(), future)
}

/// Span that ends when it is dropped.
#[derive(Debug)]
pub struct Span(Option<Box<Record>>);

impl Span {
    /// Span of a request that is not traced.
    pub const NONE: Self = Self(None);

    /// Begins the first span of a request. `parent` is the caller's span in this trace, `link` one in another trace.
    pub fn first(trace: Trace, parent: Option<u64>, link: Option<Parent>) -> Self {
        Self::within(Arc::new(trace), parent, link, "HTTP", Role::Server)
    }

    /// Begins a span within the current one, if there is one.
    pub fn begin(name: &'static str, role: Role) -> Self {
        current().map_or(Self::NONE, |Current(trace, parent)| Self::within(trace, Some(parent), None, name, role))
    }

    fn within(trace: Arc<Trace>, parent: Option<u64>, link: Option<Parent>, name: &str, role: Role) -> Self {
        if trace.spans.fetch_add(1, Ordering::Relaxed) >= MAX_SPANS {
            return Self::NONE;
        }
        let (id, start) = (u64::from_be_bytes(host::random()).max(1), trace.now());
        let (name, attributes) = (name.to_owned(), Vec::new());
        Self(Some(Box::new(Record { trace, id, parent, link, name, role, start, end: start, attributes, error: None })))
    }

    /// Whether it goes to the collector.
    pub fn is_recorded(&self) -> bool {
        self.0.as_ref().is_some_and(|record| record.trace.queue.is_some())
    }

    /// Sets an attribute. See the module for what it may say.
    pub fn text(&mut self, key: &'static str, text: &str) {
        if let Some(record) = &mut self.0 {
            record.attributes.push((key, Attribute::Text(text.chars().take(MAX_TEXT).collect())));
        }
    }

    /// Sets an attribute.
    pub fn number(&mut self, key: &'static str, number: u64) {
        if let Some(record) = &mut self.0 {
            record.attributes.push((key, Attribute::Number(number)));
        }
    }

    /// Names the span of an HTTP request after its method, and its route if it came to this server.
    pub fn method(&mut self, method: &str, route: Option<&'static str>) {
        let Some(record) = &mut self.0 else { return };
        let known = METHODS.into_iter().find(|known| *known == method);
        record.name = [known.or(Some("HTTP")), route].into_iter().flatten().collect::<Vec<_>>().join(" ");
        self.text("http.request.method", known.unwrap_or("_OTHER"));
        if let Some(route) = route {
            self.text("http.route", route);
        }
    }

    /// Marks the span as failed.
    pub fn fail(&mut self, why: &'static str) {
        if let Some(record) = &mut self.0 {
            record.error = Some(why);
        }
    }

    /// Runs `future` within this span.
    pub fn around<F: Future>(&self, future: F) -> TaskLocalFuture<Option<Current>, F> {
        CURRENT.scope(self.0.as_ref().map(|record| Current(record.trace.clone(), record.id)), future)
    }

    /// Runs `future` within this span, which fails with `why` unless the future succeeds: also if the caller gives up.
    pub async fn outcome<T, E>(
        &mut self,
        why: &'static str,
        future: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        self.fail(why);
        let result = self.around(future).await;
        if let (Some(record), Ok(_)) = (&mut self.0, &result) {
            record.error = None;
        }
        result
    }

    /// Returns the headers that tell another server of this span.
    pub fn headers(&self) -> Vec<(&'static str, String)> {
        let Some(record) = &self.0 else { return Vec::new() };
        let parent = Parent { trace: record.trace.id, span: record.id, is_sampled: self.is_recorded() };
        let transaction = ("x-forgerock-transactionid", record.trace.transaction.to_string());
        let state = record.trace.state.clone().map(|state| (TRACESTATE, state));
        [(TRACEPARENT, parent.to_string()), transaction].into_iter().chain(state).collect()
    }
}

impl Drop for Span {
    fn drop(&mut self) {
        let Some(mut record) = self.0.take() else { return };
        let Some(queue) = record.trace.queue.clone() else { return };
        record.end = record.trace.now();
        if queue.try_send(*record).is_err() {
            counter!(SPANS, label::OUTCOME => "dropped").increment(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;

    fn traced(room: usize) -> (Span, mpsc::Receiver<Record>) {
        let (queue, records) = mpsc::channel(room);
        (Span::first(Trace::new(7, None, "t-1".into(), Some(queue)), None, None), records)
    }

    #[test]
    fn outside_of_a_trace_a_span_is_nothing() {
        let span = Span::begin("a", Role::Internal);
        assert!(span.0.is_none() && span.headers().is_empty());
        assert_eq!(size_of::<Span>(), size_of::<usize>());
    }

    #[actix_web::test]
    async fn spans_are_bounded_and_nobody_waits_for_the_queue() {
        for (room, expected) in [(1000, MAX_SPANS - 1), (10, 10)] {
            let (first, records) = traced(room);
            first.around(async { (0..500).for_each(|_| drop(Span::begin("a", Role::Internal))) }).await;
            assert_eq!(records.len(), expected);
        }
    }

    #[actix_web::test]
    async fn a_span_whose_caller_gives_up_has_failed() {
        let (first, mut records) = traced(10);
        let work = async {
            assert_eq!(Span::begin("a", Role::Client).outcome("no", async { Ok::<_, ()>(1) }).await, Ok(1));
            let never = std::future::pending::<Result<(), ()>>();
            assert!(Span::begin("b", Role::Client).outcome("no", never).now_or_never().is_none());
        };
        first.around(work).await;
        let errors = [(); 2].map(|()| records.try_recv().expect("a span").error);
        assert_eq!(errors, [None, Some("no")]);
    }
}
