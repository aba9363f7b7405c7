//! The way of a span to the exporter: the `tracing` layer, the attribute filter and the bounded queue.
//!
//! Every option of the SDK is set here, so that only the configuration reads `OTEL_*` environment variables.

use metrics::counter;
use opentelemetry::{Context, Value, trace::TracerProvider};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    trace::{
        BatchConfigBuilder, BatchSpanProcessor, Sampler, SdkTracerProvider, Span, SpanData, SpanExporter, SpanLimits,
        SpanProcessor,
    },
};
use quorate_base::telemetry::{SPANS, label, log::SpanLayer, trace};
use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};
use tracing::level_filters::LevelFilter;
use tracing_subscriber::{Layer, filter::filter_fn};

/// Maximum number of spans that wait for the collector.
const MAX_QUEUED: usize = 4096;

/// Maximum number of spans in one request to the collector.
const MAX_BATCH: usize = 512;

/// Time for which a span waits for a batch to fill.
const BATCH_DELAY: Duration = Duration::from_millis(200);

/// Maximum length of a string attribute, in characters.
const MAX_TEXT: usize = 256;

/// Creates the provider and starts the thread that calls `exporter`.
pub(super) fn provider(exporter: impl SpanExporter + 'static, resource: Resource) -> SdkTracerProvider {
    with_queue_of(MAX_QUEUED, BATCH_DELAY, exporter, resource)
}

fn with_queue_of(
    capacity: usize,
    delay: Duration,
    exporter: impl SpanExporter + 'static,
    resource: Resource,
) -> SdkTracerProvider {
    let queued = Arc::new(AtomicUsize::new(0));
    let config = BatchConfigBuilder::default()
        .with_max_queue_size(capacity.max(MAX_BATCH))
        .with_max_export_batch_size(MAX_BATCH)
        .with_scheduled_delay(delay)
        .build();
    let batches = BatchSpanProcessor::new(Dequeue { exporter, queued: queued.clone() }, config);
    SdkTracerProvider::builder()
        // `Tracer` has already decided: only sampled requests have spans.
        .with_sampler(Sampler::AlwaysOn)
        .with_span_limits(SpanLimits { max_events_per_span: 0, ..SpanLimits::default() })
        .with_resource(resource)
        .with_span_processor(Enqueue { batches, queued, capacity })
        .build()
}

/// Returns the layer that passes request spans to `provider`. It sees no log events and no spans of libraries.
pub(super) fn layer(provider: &SdkTracerProvider) -> SpanLayer {
    let request_spans = filter_fn(|metadata| metadata.is_span() && metadata.target() == trace::TARGET);
    tracing_opentelemetry::layer()
        .with_tracer(provider.tracer("quorate"))
        .with_location(false)
        .with_target(false)
        .with_threads(false)
        .with_tracked_inactivity(false)
        .with_filter(request_spans.with_max_level_hint(LevelFilter::INFO))
        .boxed()
}

/// Entry of the queue. It enforces the capacity itself, because the SDK does not report the spans that it drops.
#[derive(Debug)]
struct Enqueue {
    batches: BatchSpanProcessor,
    queued: Arc<AtomicUsize>,
    capacity: usize,
}

impl SpanProcessor for Enqueue {
    fn on_start(&self, _: &mut Span, _: &Context) {}

    fn on_end(&self, mut span: SpanData) {
        if self.queued.fetch_add(1, Ordering::AcqRel) >= self.capacity {
            self.queued.fetch_sub(1, Ordering::AcqRel);
            counter!(SPANS, label::OUTCOME => "dropped").increment(1);
            return;
        }
        restrict_attributes(&mut span);
        self.batches.on_end(span);
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.batches.force_flush()
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.batches.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.batches.set_resource(resource);
    }
}

/// Removes the attributes that are not listed, and truncates long strings.
fn restrict_attributes(span: &mut SpanData) {
    span.attributes.retain(|attribute| trace::ATTRIBUTES.contains(&attribute.key.as_str()));
    for attribute in &mut span.attributes {
        if let Value::String(text) = &attribute.value
            && text.as_str().len() > MAX_TEXT
        {
            attribute.value = text.as_str().chars().take(MAX_TEXT).collect::<String>().into();
        }
    }
}

/// Exit of the queue: frees the places of a batch before it is exported.
#[derive(Debug)]
struct Dequeue<E> {
    exporter: E,
    queued: Arc<AtomicUsize>,
}

impl<E: SpanExporter> SpanExporter for Dequeue<E> {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        self.queued.fetch_sub(batch.len(), Ordering::AcqRel);
        self.exporter.export(batch).await
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::FutureExt;
    use metrics_exporter_prometheus::PrometheusBuilder;
    use opentelemetry::trace::Status;
    use quorate_base::telemetry::trace::{MAX_SPANS, Origin, RequestTrace, child_span};
    use std::sync::Mutex;
    use tracing_subscriber::layer::SubscriberExt;

    #[derive(Clone, Debug, Default)]
    struct InMemory(Arc<Mutex<Vec<SpanData>>>);

    impl SpanExporter for InMemory {
        async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
            self.0.lock().expect("no panic").extend(batch);
            Ok(())
        }
    }

    /// Runs `work` in a sampled request, and returns its child spans. They are exported only by the shutdown.
    fn exported(capacity: usize, work: impl Future<Output = ()>) -> Vec<SpanData> {
        let spans = InMemory::default();
        let resource = Resource::builder_empty().build();
        let provider = with_queue_of(capacity, Duration::from_secs(3600), spans.clone(), resource);
        tracing::subscriber::with_default(tracing_subscriber::registry().with(layer(&provider)), || {
            let trace = RequestTrace::start(Origin::New { link: None }, "t-1".into(), "GET", "json");
            trace.scope(work).now_or_never().expect("ready");
            provider.shutdown_with_timeout(Duration::from_secs(60)).expect("flushed");
        });
        spans.0.lock().expect("no panic").clone()
    }

    fn attribute(span: &SpanData, key: &str) -> Option<String> {
        span.attributes.iter().find(|attribute| attribute.key.as_str() == key).map(|found| found.value.to_string())
    }

    #[test]
    fn spans_are_bounded_and_a_full_queue_does_not_block() {
        for (capacity, expected) in [(1000, MAX_SPANS - 1), (10, 10)] {
            let recorder = PrometheusBuilder::new().build_recorder();
            let work = async { (0..500).for_each(|_| drop(child_span!("a", "internal"))) };
            assert_eq!(metrics::with_local_recorder(&recorder, || exported(capacity, work)).len(), expected);
            let (page, series) = (recorder.handle().render(), "quorate_spans_total{outcome=\"dropped\"} ");
            let dropped = page.lines().find_map(|line| line.strip_prefix(series)).unwrap_or("0");
            assert_eq!(dropped, (MAX_SPANS - 1 - expected).to_string());
        }
    }

    #[test]
    fn a_cancelled_span_has_failed() {
        let spans = exported(10, async {
            assert_eq!(trace::fail_unless_ok(&child_span!("a", "client"), "no", async { Ok::<_, ()>(1) }).await, Ok(1));
            let never = std::future::pending::<Result<(), ()>>();
            assert!(trace::fail_unless_ok(&child_span!("b", "client"), "no", never).now_or_never().is_none());
        });
        let errors: Vec<_> = spans.iter().map(|span| (attribute(span, "error.type"), span.status.clone())).collect();
        assert_eq!(errors, [(None, Status::Unset), (Some("no".into()), Status::error(""))]);
    }

    #[test]
    fn only_listed_attributes_are_exported() {
        let spans = exported(10, async {
            let name = "é".repeat(300);
            child_span!("a", "internal", "quorate.script.name" = name.as_str(), "password" = "secret").in_scope(|| {
                tracing::error!(token = "secret", "a log event");
                drop(tracing::info_span!("span of a library", token = "secret"));
            });
        });
        let [span] = &spans[..] else { panic!("{spans:#?}") };
        assert_eq!(attribute(span, "quorate.script.name"), Some("é".repeat(MAX_TEXT)));
        assert_eq!(attribute(span, "forgerock.transaction_id").as_deref(), Some("t-1"));
        assert_eq!((span.attributes.len(), span.events.len(), &span.status), (2, 0, &Status::Unset), "{span:#?}");
    }
}
