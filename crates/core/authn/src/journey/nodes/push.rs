//! AM's push nodes, in backchannel authentication. No message goes to a phone: the user answers on the account page. A
//! refusal there ends the request at once, so the verifier never takes its outcome `FALSE`. In other logins
//! nothing can be sent: the sender takes its outcome `FAILURE` if it has one, and else fails.
//!
//! The button verifies no credential, so the login has the proofs of the session in which it was pressed.

use super::presentation::PollingWait;
use crate::journey::{
    node::{Node, NodeContext, Step},
    node_error::NodeError,
};
use serde::Deserialize;
use serde_json::{Map, Value};

/// Types of the nodes that need backchannel authentication.
pub const TYPES: [&str; 2] = ["PushAuthenticationSenderNode", "PushResultVerifierNode"];

/// Key in shared state: the time until which the user can answer, milliseconds.
pub const UNTIL: &str = "pushMessageExpires";

/// Default time for the answer, milliseconds.
const TIMEOUT: u64 = 120_000;

/// Whether the user has approved.
fn approval(visit: &NodeContext<'_, '_>) -> Result<bool, NodeError> {
    let run = visit.context.request.unattended.as_ref();
    run.map(|run| run.approval.is_some())
        .ok_or_else(|| NodeError::of("push nodes run only in backchannel authentication"))
}

/// `PushAuthenticationSenderNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PushSender {
    message_timeout: Option<u64>,
    #[serde(default)]
    capture_failure: bool,
}

impl Node for PushSender {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if self.capture_failure && approval(visit).is_err() {
            visit.journey.state.put_shared("PushAuthFailureReason", "TRANSMISSION_FAILURE");
            return Step::to("FAILURE");
        }
        approval(visit)?;
        let until = visit.context.now.0.saturating_add(self.message_timeout.unwrap_or(TIMEOUT));
        visit.journey.state.put_shared(UNTIL, until);
        Step::to("SENT")
    }
}

/// `PushResultVerifierNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct PushResultVerifier {}

impl Node for PushResultVerifier {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let is_approved = approval(visit)?;
        match visit.journey.state.get(UNTIL).and_then(Value::as_u64) {
            None => Err(NodeError::of("put a Push Sender before the Push Result Verifier")),
            Some(_) if is_approved => Step::to("TRUE"),
            Some(until) if until <= visit.context.now.0 => Step::to("EXPIRED"),
            Some(_) => Step::to("WAITING"),
        }
    }
}

/// `PushWaitNode`: a wait that the user can always leave.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PushWait {
    seconds_to_wait: Option<u64>,
    waiting_message: Map<String, Value>,
    exit_message: Map<String, Value>,
}

impl Node for PushWait {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let Self { seconds_to_wait, waiting_message, exit_message } = self.clone();
        PollingWait::exitable(seconds_to_wait.unwrap_or(5), waiting_message, exit_message).visit(visit).await
    }
}
