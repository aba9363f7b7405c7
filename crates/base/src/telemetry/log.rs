//! Log lines: one event a line, to standard error, as text or JSON.
//!
//! A line about a request ends with `transactionId`: the id that the answer has in its header `X-ForgeRock-TransactionId`, and
//! audit events under the same name.

use super::{Error, targets};
use std::{
    collections::HashMap,
    fmt,
    hash::{BuildHasher, Hash, RandomState},
    io::{self, IsTerminal},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};
use tracing::{Event, Subscriber};
use tracing_subscriber::{
    EnvFilter,
    fmt::{
        FmtContext, FormatEvent, FormatFields,
        format::{Format, Full, Writer},
    },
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

/// Starts logging.
pub fn start(log: &Log, transaction: Transaction) -> Result<(), Error> {
    let filter = EnvFilter::builder().parse(targets::modules(&log.filter))?;
    let lines = tracing_subscriber::fmt().with_env_filter(filter).with_writer(io::stderr);
    let format = log.format;
    match format {
        LogFormat::Text => {
            let ansi = io::stderr().is_terminal();
            let colour = |usual: Format<Full>| usual.with_ansi(ansi);
            lines
                .with_ansi(ansi)
                .map_event_format(|usual| Line { usual: colour(usual), format, transaction })
                .finish()
                .try_init()?;
        }
        LogFormat::Json => {
            let lines = lines.json().flatten_event(true).with_current_span(true);
            lines.map_event_format(|usual| Line { usual, format, transaction }).finish().try_init()?;
        }
    }
    Ok(())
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
