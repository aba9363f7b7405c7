//! Nodes for redirect URLs, response details, timeouts, metrics and chance.

use super::data::set_properties;
use crate::journey::{
    node::{Node, NodeContext, Step},
    node_error::NodeError,
};
use quorate_app::clock;
use quorate_base::host;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// `SetSuccessUrlNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SetSuccessUrl {
    success_url: String,
}

impl Node for SetSuccessUrl {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.journey.state.put_shared("successUrl", self.success_url.as_str());
        Step::done()
    }
}

/// `SetFailureUrlNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SetFailureUrl {
    failure_url: String,
}

impl Node for SetFailureUrl {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.journey.state.put_shared("failureUrl", self.failure_url.as_str());
        Step::done()
    }
}

/// `SetSuccessDetailsNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SetSuccessDetails {
    success_details: Map<String, Value>,
    session_properties: BTreeMap<String, String>,
}

impl Node for SetSuccessDetails {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        set_properties(visit.journey, &self.session_properties)?;
        visit.journey.success_details.extend(self.success_details.clone());
        Step::done()
    }
}

/// `SetFailureDetailsNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SetFailureDetails {
    failure_message: Map<String, Value>,
    failure_details: Map<String, Value>,
}

impl Node for SetFailureDetails {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        tell(visit, &self.failure_message, &self.failure_details)
    }
}

/// `SetErrorDetailsNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SetErrorDetails {
    error_message: Map<String, Value>,
    error_details: Map<String, Value>,
}

impl Node for SetErrorDetails {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        tell(visit, &self.error_message, &self.error_details)
    }
}

fn tell(
    visit: &mut NodeContext<'_, '_>,
    message: &Map<String, Value>,
    details: &Map<String, Value>,
) -> Result<Step, NodeError> {
    if let Some(text) = visit.context.request.choose(message) {
        visit.journey.state.put_shared("errorMessage", text);
    }
    visit.journey.failure_details.extend(details.clone());
    Step::done()
}

/// `UpdateJourneyTimeoutNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct UpdateJourneyTimeout {
    operation: Operation,
    value: i64,
}

impl Default for UpdateJourneyTimeout {
    fn default() -> Self {
        Self { operation: Operation::Set, value: 5 }
    }
}

/// Change to the timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Operation {
    /// Sets the timeout to this many minutes after the start of the journey.
    Set,
    /// Extends or shortens the timeout by this many minutes.
    Modify,
}

impl Node for UpdateJourneyTimeout {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let from = match self.operation {
            Operation::Set => visit.journey.started,
            Operation::Modify => visit.journey.expires,
        };
        visit.journey.set_expiry(from.saturating_add_signed(self.value.saturating_mul(60)));
        Step::done()
    }
}

/// Default key for the timer's start time in shared state.
const TIMER: &str = "TimerNodeStartTime";

fn or_timer(property: &str) -> &str {
    if property.is_empty() { TIMER } else { property }
}

/// `TimerStartNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TimerStart {
    start_time_property: String,
}

impl Node for TimerStart {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.journey.state.put_shared(or_timer(&self.start_time_property), clock::now().0);
        Step::done()
    }
}

/// `TimerStopNode`. Metric keys are free text and therefore unsuitable as labels, so the time is written to the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct TimerStop {
    start_time_property: String,
    metric_key: String,
}

impl Node for TimerStop {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let start = visit.journey.state.get(or_timer(&self.start_time_property)).and_then(Value::as_u64);
        let start = start.ok_or_else(|| NodeError::of("the timer was not started"))?;
        let milliseconds = clock::now().0.saturating_sub(start);
        tracing::info!(realm = %visit.context.realm, key = self.metric_key, milliseconds, "a journey's timer stopped");
        Step::done()
    }
}

/// `MeterNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Meter {
    metric_key: String,
}

impl Node for Meter {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        tracing::info!(realm = %visit.context.realm, key = self.metric_key, "a journey passed a meter");
        Step::done()
    }
}

/// `DebugNode`: logs the keys of the state, but no values.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Debug {}

impl Node for Debug {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let (context, journey) = (visit.context, &*visit.journey);
        let keys = journey.state.keys().into_iter().collect::<Vec<_>>().join(" ");
        tracing::info!(realm = %context.realm, node = visit.id, service = journey.service.name(), keys, "state");
        Step::done()
    }
}

/// `FlowControlNode`: divides journeys at random.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct FlowControl {
    percentage_a: u8,
}

impl Default for FlowControl {
    fn default() -> Self {
        Self { percentage_a: 50 }
    }
}

impl Node for FlowControl {
    async fn visit(&self, _: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let percent = u64::from_be_bytes(host::random()) % 100;
        Step::to(if percent < u64::from(self.percentage_a) { "A" } else { "B" })
    }
}
