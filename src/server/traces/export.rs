//! Sends spans to the collector, one batch at a time. While it is slow or away, the queue fills and spans are dropped:
//! no request waits for it.

use super::otlp;
use crate::server::config::Traces;
use actix_web::rt::{self, task::JoinHandle};
use hyper::{Request, body::Bytes, header::CONTENT_TYPE};
use metrics::counter;
use quorate_app::app::{tls::roots, web_client::WebClient};
use quorate_base::{
    telemetry::{SPANS, label, log::LogLimiter, trace::Record},
    text::reach::Reach,
};
use serde_json::Value;
use std::{io, time::Duration};
use tokio::{
    sync::{mpsc, oneshot},
    time::{sleep, timeout},
};

/// Largest number of spans in one request.
const BATCH: usize = 512;

/// Time for which a span waits for others.
const GATHER: Duration = Duration::from_millis(200);

/// Time for the collector's answer.
const PATIENCE: Duration = Duration::from_secs(10);

/// Pauses before a batch is sent again.
const PAUSES: [Duration; 2] = [Duration::from_millis(500), Duration::from_secs(2)];

/// Time for the last spans when the node stops.
const LAST_SPANS: Duration = Duration::from_secs(1);

/// Largest answer, in bytes.
const MAX_ANSWER: usize = 64 << 10;

/// Task that sends spans.
pub struct Exporter {
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

impl Exporter {
    pub(super) fn start(settings: &Traces, node_id: u64, records: mpsc::Receiver<Record>) -> io::Result<Self> {
        let collector = Collector {
            client: WebClient::new(roots::system_and(settings.ca.as_deref())?, Reach::Anywhere, "no address"),
            resource: otlp::resource(&settings.service_name, node_id),
            settings: settings.clone(),
            warnings: LogLimiter::default(),
        };
        let (stop, stopped) = oneshot::channel();
        Ok(Self { stop, task: rt::spawn(collector.run(records, stopped)) })
    }

    /// Sends the spans that wait, for a second at most.
    pub async fn finish(self) {
        drop(self.stop);
        drop(timeout(LAST_SPANS, self.task).await);
    }
}

struct Collector {
    client: WebClient,
    settings: Traces,
    resource: Value,
    warnings: LogLimiter,
}

/// Reason why the collector has not taken a batch.
struct Refusal {
    why: String,
    is_temporary: bool,
}

impl Collector {
    async fn run(self, mut records: mpsc::Receiver<Record>, mut stopped: oneshot::Receiver<()>) {
        let mut batch = Vec::new();
        loop {
            tokio::select! {
                taken = records.recv_many(&mut batch, 1) => if taken == 0 { return },
                _ = &mut stopped, if !records.is_closed() => {
                    records.close();
                    continue;
                }
            }
            if records.len() < BATCH && !records.is_closed() {
                sleep(GATHER).await;
            }
            batch.extend(std::iter::from_fn(|| records.try_recv().ok()).take(BATCH - 1));
            self.deliver(&batch).await;
            batch.clear();
        }
    }

    async fn deliver(&self, batch: &[Record]) {
        let (body, count) = (Bytes::from(otlp::request(&self.resource, batch)), batch.len() as u64);
        let mut pauses = PAUSES.into_iter();
        let (lost, why) = loop {
            match (self.post(body.clone()).await, pauses.next()) {
                (Ok(rejected), _) => break (rejected.min(count), "it rejected them".to_owned()),
                (Err(refusal), Some(pause)) if refusal.is_temporary => sleep(pause).await,
                (Err(refusal), _) => break (count, refusal.why),
            }
        };
        counter!(SPANS, label::OUTCOME => "sent").increment(count - lost);
        counter!(SPANS, label::OUTCOME => "failed").increment(lost);
        if lost > 0 && self.warnings.is_due(()).is_some() {
            tracing::warn!(lost, why, "the collector did not take spans: look at it, and at `traces.endpoint`");
        }
    }

    /// Returns the number of spans that were rejected.
    async fn post(&self, body: Bytes) -> Result<u64, Refusal> {
        let request = Request::post(self.settings.endpoint.as_str()).header(CONTENT_TYPE, "application/json");
        let request = request.body(body.into());
        let mut request = request.map_err(|error| Refusal { why: error.to_string(), is_temporary: false })?;
        request.headers_mut().extend(self.settings.headers.clone());
        let temporary = |why: String| Refusal { why, is_temporary: true };
        let answer = timeout(PATIENCE, self.client.send(request, MAX_ANSWER)).await;
        let answer = answer.map_err(|_| temporary("no answer within 10 seconds".into()))?;
        let answer = answer.map_err(|error| temporary(error.to_string()))?;
        match answer.status().as_u16() {
            200..300 => Ok(otlp::rejected(answer.body())),
            status => {
                Err(Refusal { why: format!("it answered {status}"), is_temporary: matches!(status, 429 | 502..=504) })
            }
        }
    }
}
