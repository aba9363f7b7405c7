//! Exports spans to the collector with OTLP over HTTP in JSON, and counts the outcomes.
//!
//! The SDK calls the exporter on a thread of its own that has no async runtime, one batch at a time, and the exporter
//! sleeps there between attempts. While the collector is slow or down, the queue fills and spans are dropped: no
//! request waits for it.

use super::payload;
use crate::server::config::Traces;
use async_trait::async_trait;
use hyper::{
    HeaderMap, Request, Response,
    body::Bytes,
    header::{CONTENT_TYPE, HeaderValue},
};
use metrics::counter;
use opentelemetry_http::{HttpClient, HttpError};
use opentelemetry_otlp::{Protocol, RetryPolicy, WithExportConfig, WithHttpConfig};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{SpanData, SpanExporter},
};
use quorate_base::telemetry::{SPANS, label, log::LogLimiter};
use quorate_outbound::web_client::{
    Egress, Options,
    blocking::{BlockingClient, Limits},
};
use std::{
    fmt, io,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

/// Timeout of one request to the collector.
const TIMEOUT: Duration = Duration::from_secs(10);

const LIMITS: Limits = Limits { max_body: 64 << 10, read_timeout: TIMEOUT, total_timeout: TIMEOUT };

/// Number of attempts after the first, if the collector is unreachable or busy.
const RETRIES: usize = 2;

/// Delay before the first retry. It doubles for the second, and the collector can extend it with `Retry-After`.
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Time after which a batch is not retried.
const RETRY_DEADLINE: Duration = Duration::from_secs(30);

/// The OTLP exporter, with metrics and a warning for lost spans.
#[derive(Debug)]
pub(super) struct Exporter {
    otlp: opentelemetry_otlp::SpanExporter,
    collector: Arc<Collector>,
    warnings: LogLimiter,
}

impl Exporter {
    pub(super) fn new(settings: &Traces, egress: Egress) -> io::Result<Self> {
        let mut headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
        headers.extend(settings.headers.clone());
        let client = BlockingClient::new(Options::trusting(egress), LIMITS)?;
        let collector = Arc::new(Collector { client, headers, last_attempt: Mutex::default() });
        let retries = RetryPolicy::recommended()
            .with_max_retries(RETRIES)
            .with_initial_delay(RETRY_DELAY)
            .with_max_delay(2 * RETRY_DELAY);
        let otlp = opentelemetry_otlp::SpanExporter::builder()
            .with_http()
            .with_protocol(Protocol::HttpJson)
            .with_endpoint(settings.endpoint.as_str())
            .with_shared_http_client(collector.clone())
            .with_retry_policy(retries)
            .with_timeout(RETRY_DEADLINE)
            .build()
            .map_err(io::Error::other)?;
        Ok(Self { otlp, collector, warnings: LogLimiter::default() })
    }
}

impl SpanExporter for Exporter {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let count = batch.len() as u64;
        let result = self.otlp.export(batch).await;
        let attempt = self.collector.last_attempt.lock().unwrap_or_else(PoisonError::into_inner).take();
        let (lost, why) = match (&result, attempt) {
            (_, Some(Attempt::Failed(cause))) => (count, cause),
            (Err(error), _) => (count, error.to_string()),
            (Ok(()), Some(Attempt::Accepted { rejected })) => {
                (rejected.min(count), "the collector rejected them".into())
            }
            (Ok(()), None) => (0, String::new()),
        };
        counter!(SPANS, label::OUTCOME => "sent").increment(count - lost);
        counter!(SPANS, label::OUTCOME => "failed").increment(lost);
        if lost > 0 && self.warnings.is_due(()).is_some() {
            tracing::warn!(
                lost,
                why,
                "span export failed; check the collector, `traces.endpoint` and `traces.headers`"
            );
        }
        result
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.otlp.set_resource(resource);
    }
}

/// Result of one request. The OTLP exporter reports neither the cause of a network error nor a partial success.
enum Attempt {
    Accepted { rejected: u64 },
    Failed(String),
}

/// HTTP client of the OTLP exporter.
struct Collector {
    client: BlockingClient,
    headers: HeaderMap,
    last_attempt: Mutex<Option<Attempt>>,
}

impl fmt::Debug for Collector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Collector").finish_non_exhaustive()
    }
}

#[async_trait]
impl HttpClient for Collector {
    async fn send_bytes(&self, mut request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        // Replaces what the exporter takes from `OTEL_EXPORTER_OTLP_HEADERS`, which may be meant for another collector.
        *request.headers_mut() = self.headers.clone();
        let result = self.client.send(request.map(|body| payload::compact(body).into()));
        let attempt = match &result {
            Ok(response) if response.status().is_success() => {
                Attempt::Accepted { rejected: payload::rejected_spans(response.body()) }
            }
            Ok(response) => {
                Attempt::Failed(format!("the collector responded with status {}", response.status().as_u16()))
            }
            Err(error) => Attempt::Failed(error.to_string()),
        };
        *self.last_attempt.lock().unwrap_or_else(PoisonError::into_inner) = Some(attempt);
        Ok(result?)
    }
}
