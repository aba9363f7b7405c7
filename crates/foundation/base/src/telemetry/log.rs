//! Log lines: one event a line, to standard error, as text or JSON.
//!
//! A line about a request ends with `transactionId`: the id that the answer has in its header `X-ForgeRock-TransactionId`, and
//! audit events under the same name.

use super::{Error, targets, trace};
use std::{
    collections::HashMap,
    fmt,
    hash::{BuildHasher, Hash, RandomState},
    io::{self, IsTerminal},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};
use tracing::{Event, Subscriber, level_filters::LevelFilter};
use tracing_subscriber::{
    EnvFilter, Layer, Registry,
    filter::{FilterExt, filter_fn},
    fmt::{FmtContext, FormatEvent, FormatFields, format::Writer},
    layer::SubscriberExt,
    registry::LookupSpan,
    util::SubscriberInitExt,
};

/// Filter and format of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Log {
    /// Directives of [`EnvFilter`], checked.
    pub filter: String,
    /// How a line looks.
    pub format: LogFormat,
}

/// How a log line looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// For people.
    Text,
    /// One JSON object per line.
    Json,
}

/// Names the transaction of the request that is being answered, if there is one.
pub type Transaction = fn() -> Option<Arc<str>>;

/// Layer that exports the spans of requests. It must have a filter of its own.
pub type SpanLayer = Box<dyn Layer<Registry> + Send + Sync>;

/// Starts logging, and tracing if `spans` is given.
pub fn start(log: &Log, transaction: Transaction, spans: Option<SpanLayer>) -> Result<(), Error> {
    let filter = EnvFilter::builder().parse(targets::modules(&log.filter))?;
    match spans {
        None => tracing_subscriber::registry().with(lines(log.format, transaction)).with(filter).try_init()?,
        Some(spans) => {
            // The log must not see the spans of requests, or its lines would show their fields.
            let others = filter_fn(|metadata| metadata.target() != trace::TARGET);
            let filter = filter.and(others.with_max_level_hint(LevelFilter::TRACE));
            tracing_subscriber::registry()
                .with(spans)
                .with(lines(log.format, transaction).with_filter(filter))
                .try_init()?;
        }
    }
    Ok(())
}

/// Returns the layer that writes log lines.
fn lines<S>(format: LogFormat, transaction: Transaction) -> Box<dyn Layer<S> + Send + Sync>
where
    S: Subscriber + for<'s> LookupSpan<'s>,
{
    let lines = tracing_subscriber::fmt::layer().log_internal_errors(true).with_writer(io::stderr);
    match format {
        LogFormat::Text => {
            let ansi = io::stderr().is_terminal();
            lines
                .with_ansi(ansi)
                .map_event_format(|usual| Line { usual: usual.with_ansi(ansi), format, transaction })
                .boxed()
        }
        LogFormat::Json => {
            let lines = lines.json().flatten_event(true).with_current_span(true);
            lines.map_event_format(|usual| Line { usual, format, transaction }).boxed()
        }
    }
}

/// Lines as they usually look, with the transaction that they belong to.
struct Line<F> {
    usual: F,
    format: LogFormat,
    transaction: Transaction,
}

impl<S, N, F> FormatEvent<S, N> for Line<F>
where
    S: Subscriber + for<'s> LookupSpan<'s>,
    N: for<'w> FormatFields<'w> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(&self, scene: &FmtContext<'_, S, N>, mut writer: Writer<'_>, event: &Event<'_>) -> fmt::Result {
        let (module, transaction) = (event.metadata().target(), (self.transaction)());
        let target = targets::of(module);
        if transaction.is_none() && target == module {
            return self.usual.format_event(scene, writer, event);
        }
        let mut line = String::new();
        self.usual.format_event(scene, Writer::new(&mut line), event)?;
        let line = match self.format {
            LogFormat::Text => line.replacen(module, &target, 1),
            LogFormat::Json => {
                line.replacen(&format!("\"target\":\"{module}\""), &format!("\"target\":\"{target}\""), 1)
            }
        };
        match transaction {
            Some(transaction) => writeln!(writer, "{}", with_transaction(&line, self.format, &transaction)),
            None => writer.write_str(&line),
        }
    }
}

/// A whole line with an id, which is printable ASCII without quotes.
fn with_transaction(line: &str, format: LogFormat, id: &str) -> String {
    let line = line.trim_end();
    match format {
        LogFormat::Text => format!("{line} transactionId={id}"),
        LogFormat::Json => format!("{},\"transactionId\":\"{id}\"}}", line.strip_suffix('}').unwrap_or(line)),
    }
}

/// Events that requests cause, and that would fill the log if each request wrote a line: the same one is due once a minute.
#[derive(Debug, Default)]
pub struct LogLimiter {
    told: Mutex<HashMap<u64, Told>>,
    hashes: RandomState,
}

#[derive(Debug)]
struct Told {
    at: Instant,
    since: u64,
}

impl LogLimiter {
    const PAUSE: Duration = Duration::from_secs(60);
    /// Most different events in that time.
    const MOST: usize = 256;

    /// Whether a line about `event` is due, and how many events like it had none since the last one.
    pub fn is_due(&self, event: impl Hash) -> Option<u64> {
        self.is_due_at(Instant::now(), event)
    }

    fn is_due_at(&self, now: Instant, event: impl Hash) -> Option<u64> {
        let mut told = self.told.lock().unwrap_or_else(PoisonError::into_inner);
        let event = self.hashes.hash_one(event);
        let is_fresh = |told: &Told| now.saturating_duration_since(told.at) < Self::PAUSE;
        if let Some(known) = told.get_mut(&event) {
            if is_fresh(known) {
                known.since += 1;
                return None;
            }
            let since = known.since;
            *known = Told { at: now, since: 0 };
            return Some(since);
        }
        if told.len() >= Self::MOST {
            told.retain(|_, told| is_fresh(told));
        }
        (told.len() < Self::MOST).then(|| {
            told.insert(event, Told { at: now, since: 0 });
            0
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_ends_with_its_transaction() {
        let text = with_transaction("2026-01-01T00:00:00Z  INFO quorate: x a=1\n", LogFormat::Text, "t-1");
        assert_eq!(text, "2026-01-01T00:00:00Z  INFO quorate: x a=1 transactionId=t-1");
        let json = with_transaction("{\"message\":\"x\",\"span\":{\"name\":\"s\"}}\n", LogFormat::Json, "t-1");
        assert_eq!(json, "{\"message\":\"x\",\"span\":{\"name\":\"s\"},\"transactionId\":\"t-1\"}");
    }

    #[test]
    fn an_event_is_told_once_a_minute() {
        let (seldom, start) = (LogLimiter::default(), Instant::now());
        let after = |seconds| start + Duration::from_secs(seconds);
        assert_eq!(seldom.is_due_at(start, "a"), Some(0));
        assert_eq!(seldom.is_due_at(after(1), "a"), None);
        assert_eq!(seldom.is_due_at(after(59), "a"), None);
        assert_eq!(seldom.is_due_at(after(59), "b"), Some(0));
        assert_eq!(seldom.is_due_at(after(60), "a"), Some(2));
        assert_eq!(seldom.is_due_at(after(61), "a"), None);
    }

    #[test]
    fn strangers_cannot_make_up_events_without_end() {
        let (seldom, start) = (LogLimiter::default(), Instant::now());
        let told = |at: Instant| (0..10_000).filter(|n| seldom.is_due_at(at, n).is_some()).count();
        assert_eq!(told(start), LogLimiter::MOST);
        assert_eq!(told(start + LogLimiter::PAUSE), LogLimiter::MOST);
        assert!(seldom.told.lock().expect("no panic").len() <= LogLimiter::MOST);
    }
}
