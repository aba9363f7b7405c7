//! Events reported by agents and administrators: `/json/global-audit/{topic}`, `/json/{realm}/realm-audit/{topic}`.
//!
//! Reported events are untrusted. Only the members of the topic are allowed, the size is limited, and secrets are
//! redacted as in other events. Time, transaction id and other members are taken from the report, but `userId` is
//! always the caller. They are marked as reported, and have their own queue, files and rate limit.

use super::{
    Body, Component, Event, Full, Head, Topic, Topics, context,
    queue::Recorder,
    redact::{bounded, guarded},
};
use crate::{clock, state::views::Object};
use jiff::Timestamp;
use quorate_raft::RealmPath;
use serde_json::Value;
use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
};
use tokio::time::Instant;

/// Maximum size of the events that the callers of one realm report to a node in a second, in bytes.
const MAX_BYTES_PER_SECOND: usize = 1 << 20;
/// Size of an event without the members of its topic.
const HEAD_BYTES: usize = 400;

/// Maximum number of values in one event.
const MAX_VALUES: usize = 512;
/// Maximum nesting depth.
const MAX_DEPTH: usize = 8;
/// Maximum number of tracking ids.
const MAX_IDS: usize = 16;

/// Members that every event may have, in addition to those of its topic.
const COMMON: &[&str] = &[
    "_id",
    "timestamp",
    "eventName",
    "transactionId",
    "userId",
    "trackingIds",
    "component",
    "realm",
    "source",
    "topic",
    "level",
];

/// Returns the additional members of a topic.
const fn keys(topic: Topic) -> &'static [&'static str] {
    match topic {
        Topic::Access => &["client", "server", "request", "http", "response"],
        Topic::Activity | Topic::Config => {
            &["runAs", "objectId", "operation", "before", "after", "changedFields", "revision"]
        }
        Topic::Authentication => &["result", "principal", "context", "entries"],
    }
}

/// Validated report.
#[derive(Debug)]
pub struct Report {
    name: String,
    transaction: String,
    tracking_ids: Vec<String>,
    component: Component,
    at: i64,
    members: Object,
}

impl Report {
    /// Validates a report.
    ///
    /// # Errors
    /// Description of the mistake, for the response.
    pub fn check(topic: Topic, content: &Object) -> Result<Self, String> {
        let wrong = |name: &str| format!("Invalid value for field {name}");
        let known = |name: &str| COMMON.contains(&name) || keys(topic).contains(&name);
        if let Some(unknown) = content.keys().find(|name| !known(name)) {
            return Err(format!("Field {} is not known to topic {}", bounded(unknown), topic.name()));
        }
        let text = |name: &str| match content.get(name) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(text))
                if !text.is_empty() && text.len() <= 255 && !text.chars().any(char::is_control) =>
            {
                Ok(Some(guarded(text)))
            }
            Some(_) => Err(wrong(name)),
        };
        let required = |name: &str| text(name)?.ok_or_else(|| format!("Field {name} is required"));
        let name = required("eventName")?;
        let transaction = required("transactionId")?;
        let at = match text("timestamp")? {
            None => clock::now().0.try_into().unwrap_or(i64::MAX),
            Some(text) => text.parse::<Timestamp>().map_err(|_| wrong("timestamp"))?.as_millisecond(),
        };
        let component = match text("component")? {
            None => Component::Audit,
            Some(name) => Component::parse(&name).ok_or_else(|| wrong("component"))?,
        };
        let tracking_ids = match content.get("trackingIds") {
            None | Some(Value::Null) => Vec::new(),
            Some(Value::Array(ids)) if ids.len() <= MAX_IDS => {
                let id = |id: &Value| id.as_str().map(|id| guarded(&bounded(id))).ok_or_else(|| wrong("trackingIds"));
                ids.iter().map(id).collect::<Result<_, _>>()?
            }
            Some(_) => return Err(wrong("trackingIds")),
        };
        let mut left = MAX_VALUES;
        let mut members = Object::new();
        for (name, value) in content.iter().filter(|(name, _)| keys(topic).contains(&name.as_str())) {
            members.insert(name.clone(), plain(value, 0, &mut left).ok_or_else(|| wrong(name))?);
        }
        Ok(Self { name, transaction, tracking_ids, component, at, members })
    }
}

/// Removes secrets from a value; `None` if it is too large or too deeply nested. Headers, cookies and parameters with
/// credentials are removed by name, at any position.
fn plain(value: &Value, depth: usize, left: &mut usize) -> Option<Value> {
    *left = left.checked_sub(1)?;
    if depth > MAX_DEPTH {
        return None;
    }
    match value {
        Value::String(text) => Some(Value::String(guarded(&bounded(text)))),
        Value::Array(items) => {
            items.iter().map(|item| plain(item, depth + 1, left)).collect::<Option<_>>().map(Value::Array)
        }
        Value::Object(members) => {
            let mut shown = Object::new();
            for (name, value) in members.iter().filter(|(name, _)| !super::redact::is_secret_name(name)) {
                shown.insert(bounded(name), plain(value, depth + 1, left)?);
            }
            Some(Value::Object(shown))
        }
        plain => Some(plain.clone()),
    }
}

/// Reason why a report was not recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotRecorded {
    /// The realm has reported too much in this second.
    RateLimit,
    /// See [`Full`].
    Full,
}

/// Queue of reported events, with their rate limit.
#[derive(Debug)]
pub(super) struct Reported {
    pub queue: Recorder<Vec<Event>>,
    /// The start of the current second, and the bytes that each realm has reported in it.
    window: Mutex<(Instant, HashMap<Option<RealmPath>, usize>)>,
}

impl Reported {
    pub fn new(queue: Recorder<Vec<Event>>) -> Self {
        Self { queue, window: Mutex::new((Instant::now(), HashMap::new())) }
    }

    fn admits(&self, realm: Option<&RealmPath>, bytes: usize) -> bool {
        let mut window = self.window.lock().unwrap_or_else(PoisonError::into_inner);
        if window.0.elapsed().as_secs() >= 1 {
            *window = (Instant::now(), HashMap::new());
        }
        let used = window.1.entry(realm.cloned()).or_default();
        std::mem::replace(used, *used + bytes) < MAX_BYTES_PER_SECOND
    }
}

impl Topics {
    /// Records an event reported by the caller. `realm` is `None` for a global event.
    ///
    /// # Errors
    /// See [`NotRecorded`].
    pub fn report(&self, topic: Topic, realm: Option<&RealmPath>, report: Report) -> Result<(), NotRecorded> {
        if !self.records(topic) {
            return Ok(());
        }
        if !self.reported.admits(realm, HEAD_BYTES + serde_json::to_vec(&report.members).map_or(0, |text| text.len())) {
            return Err(NotRecorded::RateLimit);
        }
        let Some(room) = self.reported.queue.reserve(topic.name()).map_err(|Full| NotRecorded::Full)? else {
            return Ok(());
        };
        let head = Head {
            at: report.at,
            name: report.name.into(),
            transaction: report.transaction.into(),
            user_id: context::current().and_then(|context| Some(context.user()?.id.clone())),
            tracking_ids: report.tracking_ids.into_iter().map(Into::into).collect(),
            component: report.component,
            realm: realm.map(|realm| realm.as_str().into()),
        };
        room.record(vec![Event { topic, head, body: Body::Reported(report.members) }]);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn check(topic: Topic, content: Value) -> Result<Object, String> {
        let content = content.as_object().cloned().unwrap_or_default();
        Report::check(topic, &content).map(|report| report.members)
    }

    #[test]
    fn reports_are_checked() {
        let with = |more: Value| {
            let mut event = json!({"eventName": "AM-ACCESS-OUTCOME", "transactionId": "t-1"});
            event.as_object_mut().expect("an object").extend(more.as_object().cloned().expect("an object"));
            check(Topic::Access, event)
        };
        assert_eq!(with(json!({})), Ok(Object::new()));
        for (more, error) in [
            (json!({"eventName": null}), "Field eventName is required"),
            (json!({"transactionId": ""}), "Invalid value for field transactionId"),
            (json!({"transactionId": "a\nb"}), "Invalid value for field transactionId"),
            (json!({"timestamp": "yesterday"}), "Invalid value for field timestamp"),
            (json!({"component": "Kitchen"}), "Invalid value for field component"),
            (json!({"trackingIds": "x"}), "Invalid value for field trackingIds"),
            (json!({"trackingIds": vec!["x"; 17]}), "Invalid value for field trackingIds"),
            (json!({"before": {}}), "Field before is not known to topic access"),
            (json!({"http": vec![0; 600]}), "Invalid value for field http"),
        ] {
            assert_eq!(with(more), Err(error.to_owned()));
        }
        let mut deep = json!(1);
        for _ in 0..20 {
            deep = json!([deep]);
        }
        assert_eq!(with(json!({"request": deep})), Err("Invalid value for field request".to_owned()));
        let http = json!({"http": {"request": {
            "headers": {"Authorization": ["Bearer planted"], "host": ["a"]},
            "cookies": {"iPlanetDirectoryPro": "planted"},
            "queryParameters": {"code": ["planted"], "realm": ["/"]},
        }}});
        let expected = json!({"request": {"headers": {"host": ["a"]}, "queryParameters": {"realm": ["/"]}}});
        assert_eq!(with(http).map(|members| members["http"].clone()), Ok(expected));
        assert!(check(Topic::Config, json!({"eventName": "x", "transactionId": "t", "before": {"a": 1}})).is_ok());
    }
}
