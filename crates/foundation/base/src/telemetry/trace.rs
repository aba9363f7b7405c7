//! Request tracing with `tracing` spans, which `tracing-opentelemetry` converts for the collector.
//!
//! The HTTP listener decides which requests are traced and starts a [`RequestTrace`]. Code below it adds spans with
//! [`child_span!`]. Outside a sampled trace that returns [`Span::none`] after one thread-local lookup: it reads no clock
//! and allocates nothing.
//!
//! Only the [`ATTRIBUTES`] are exported, and no log events. Their values are constants, numbers, and names that
//! administrators chose; never paths, queries, headers, bodies, error messages, or names of users and clients. Record
//! numbers as `i64`: other integer types are exported as strings.

mod parent;

pub use crate::child_span;
pub use parent::{Parent, TRACEPARENT, TRACESTATE};

use crate::host;
use opentelemetry::{
    Context,
    context::{FutureExt, WithContext},
    trace::{Status, TraceContextExt, TraceState},
};
use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};
use tracing::{Instrument, Span, field::Empty, instrument::Instrumented};
use tracing_opentelemetry::OpenTelemetrySpanExt;

/// Target of the spans that are exported. The log ignores them.
pub const TARGET: &str = "quorate::request_trace";

/// Attributes that are exported. Any other field of a span is discarded.
pub const ATTRIBUTES: [&str; 13] = [
    "error.type",
    "forgerock.transaction_id",
    "http.request.method",
    "http.response.status_code",
    "http.route",
    "quorate.command",
    "quorate.leader.id",
    "quorate.outcome",
    "quorate.refusal",
    "quorate.script.context",
    "quorate.script.name",
    "server.address",
    "server.port",
];

/// Maximum number of spans of one request.
pub const MAX_SPANS: usize = 256;

/// HTTP methods that appear in spans. Clients can invent any other.
const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

/// Creates a span in the current trace, or [`Span::none`] outside a sampled trace. Takes the name, the OpenTelemetry
/// span kind (`"internal"`, `"client"` or `"server"`), and fields as for [`tracing::span!`].
#[macro_export]
macro_rules! child_span {
    ($name:literal, $kind:literal $(, $($fields:tt)+)?) => {
        match $crate::telemetry::trace::reserve_span() {
            Some(transaction_id) => ::tracing::info_span!(
                target: $crate::telemetry::trace::TARGET,
                $name,
                "otel.kind" = $kind,
                "forgerock.transaction_id" = &*transaction_id,
                $($($fields)+)?
            ),
            None => ::tracing::Span::none(),
        }
    };
}

/// State of a traced request. The OpenTelemetry context carries it to all spans of the request.
struct TraceData {
    transaction_id: Arc<str>,
    /// `tracestate` of a trusted caller, which is passed on unchanged.
    state: Option<String>,
    is_sampled: bool,
    spans: AtomicUsize,
}

/// Counts a new span for [`child_span!`] and returns the transaction ID. `None` outside a sampled trace, and after
/// [`MAX_SPANS`].
pub fn reserve_span() -> Option<Arc<str>> {
    Context::map_current(|context| {
        let data = context.get::<TraceData>().filter(|data| data.is_sampled)?;
        (data.spans.fetch_add(1, Ordering::Relaxed) < MAX_SPANS).then(|| data.transaction_id.clone())
    })
}

/// Trace that an incoming request belongs to.
#[derive(Debug)]
pub enum Origin {
    /// A new, sampled trace.
    New {
        /// Span of an untrusted caller.
        link: Option<Parent>,
    },
    /// The trace of a trusted caller. If `parent` is not sampled, the trace is only passed on to other servers.
    Continued {
        /// Span of the caller.
        parent: Parent,
        /// `tracestate` of the caller.
        state: Option<String>,
    },
}

/// Trace context and server span of an incoming request. The span ends when this is dropped.
#[derive(Debug)]
pub struct RequestTrace {
    context: Context,
    span: Span,
}

impl RequestTrace {
    /// For a request that is not traced.
    pub fn none() -> Self {
        Self { context: Context::new(), span: Span::none() }
    }

    /// For a request from the network.
    pub fn start(origin: Origin, transaction_id: Arc<str>, method: &str, route: &'static str) -> Self {
        let (context, state, is_sampled, link) = match origin {
            Origin::New { link } => (Context::new(), None, true, link),
            Origin::Continued { parent, state } => {
                let exported = state.as_deref().filter(|_| parent.is_sampled).and_then(|state| state.parse().ok());
                let context =
                    Context::new().with_remote_span_context(parent.span_context(exported.unwrap_or_default()));
                (context, state, parent.is_sampled, None)
            }
        };
        let data = TraceData { transaction_id, state, is_sampled, spans: AtomicUsize::new(0) };
        let _attached = context.with_value(data).attach();
        let trace = Self::nested(method, route);
        if let Some(link) = link {
            trace.span.add_link(link.span_context(TraceState::NONE));
        }
        trace
    }

    /// For a request that a script sends to this server. It belongs to the current trace, if there is one.
    pub fn nested(method: &str, route: &'static str) -> Self {
        let span = child_span!(
            "HTTP",
            "server",
            "otel.name" = format_args!("{} {route}", known_method(method).unwrap_or("HTTP")),
            "http.request.method" = known_method(method).unwrap_or("_OTHER"),
            "http.route" = route,
            "http.response.status_code" = Empty,
            "quorate.refusal" = Empty
        );
        Self { context: Context::current(), span }
    }

    /// Returns the server span, which is disabled unless the request is sampled.
    pub fn span(&self) -> &Span {
        &self.span
    }

    /// Runs `future` in this trace.
    pub fn scope<F: Future>(&self, future: F) -> WithContext<Instrumented<F>> {
        future.instrument(self.span.clone()).with_context(self.context.clone())
    }
}

/// Keeps a future that is spawned as another task in the current trace.
pub fn in_current_trace<F: Future>(future: F) -> WithContext<F> {
    future.with_current_context()
}

fn known_method(method: &str) -> Option<&'static str> {
    METHODS.into_iter().find(|known| *known == method)
}

/// Creates the span of an outgoing HTTP request. The caller records the server and the status.
pub fn http_client_span(method: &str) -> Span {
    child_span!(
        "HTTP",
        "client",
        "otel.name" = known_method(method).unwrap_or("HTTP"),
        "http.request.method" = known_method(method).unwrap_or("_OTHER"),
        "server.address" = Empty,
        "server.port" = Empty,
        "http.response.status_code" = Empty
    )
}

/// Returns the trace headers for the outgoing request of `span`; none outside a trace.
pub fn outgoing_headers(span: &Span) -> Vec<(&'static str, String)> {
    let context = Context::current();
    let Some(data) = context.get::<TraceData>() else { return Vec::new() };
    let parent = if data.is_sampled {
        Parent::of(span.context().span().span_context())
    } else {
        // There are no spans, but the next server needs a parent ID.
        let span = u64::from_be_bytes(host::random()).max(1);
        Parent::of(context.span().span_context()).map(|caller| Parent { span, ..caller })
    };
    let Some(parent) = parent else { return Vec::new() };
    let transaction_id = ("x-forgerock-transactionid", data.transaction_id.to_string());
    let state = data.state.clone().map(|state| (TRACESTATE, state));
    [(TRACEPARENT, parent.to_string()), transaction_id].into_iter().chain(state).collect()
}

/// Marks a span as failed. `error_type` is a constant, because error messages may contain secrets.
pub fn fail(span: &Span, error_type: &'static str) {
    span.set_attribute("error.type", error_type);
    span.set_status(Status::error(""));
}

/// Runs `future` in `span`. Marks the span as failed if the future returns an error or is cancelled.
///
/// # Errors
/// Those of `future`.
pub async fn fail_unless_ok<T, E>(
    span: &Span,
    error_type: &'static str,
    future: impl Future<Output = Result<T, E>>,
) -> Result<T, E> {
    struct FailOnDrop<'a>(&'a Span, Option<&'static str>);

    impl Drop for FailOnDrop<'_> {
        fn drop(&mut self) {
            if let Some(error_type) = self.1 {
                fail(self.0, error_type);
            }
        }
    }

    let mut guard = FailOnDrop(span, Some(error_type));
    let result = future.instrument(span.clone()).await;
    guard.1.take_if(|_| result.is_ok());
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;

    #[test]
    fn no_span_is_created_outside_a_trace() {
        let span = child_span!("a", "internal");
        assert!(span.is_none() && outgoing_headers(&span).is_empty());
    }

    #[test]
    fn an_unsampled_trace_is_passed_on_without_spans() {
        let parent = Parent { trace: 7, span: 8, is_sampled: false };
        let origin = Origin::Continued { parent, state: Some("a=1, B=2".into()) };
        let trace = RequestTrace::start(origin, "t-1".into(), "GET", "json");
        assert!(trace.span().is_none() && Context::current().get::<TraceData>().is_none());
        let request = async {
            let span = http_client_span("GET");
            assert!(span.is_none());
            outgoing_headers(&span)
        };
        let headers = trace.scope(request).now_or_never().expect("ready");
        let sent = Parent::parse(&headers[0].1).expect("a traceparent");
        assert!(sent.trace == 7 && sent.span != 8 && !sent.is_sampled, "{sent}");
        assert_eq!(headers[1..], [("x-forgerock-transactionid", "t-1".into()), (TRACESTATE, "a=1, B=2".into())]);
    }
}
