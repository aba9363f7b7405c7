//! Finds the texts of the caller in the answers to a node.

use super::input::CallerInput;
use crate::journey::{
    callback::CallbackResponse,
    nodes::{NodeConfig, scripted::exchange::is_password},
};
use serde_json::Value;

/// Records the answers with which `node` is about to run.
pub(super) fn note(input: &mut CallerInput, node: &NodeConfig, answers: &[CallbackResponse]) {
    // The nodes of a page get their own answers. A message or terms can only be confirmed or declined.
    let is_neutral = matches!(node.node_type(), Some("PageNode" | "MessageNode" | "AcceptTermsAndConditionsNode"));
    if is_neutral || answers.is_empty() {
        return;
    }
    input.note_answer();

    let is_attribute = node.node_type() == Some("AttributeCollectorNode");
    let is_script = matches!(node, NodeConfig::ScriptedDecision(_) | NodeConfig::Designed(_));
    let is_text = |answer: &&CallbackResponse| match answer.values().first() {
        Some(Value::String(text)) => !text.is_empty() && (is_attribute || (is_script && !is_password(answer))),
        Some(Value::Number(_)) => is_attribute,
        _ => false,
    };
    for _ in answers.iter().filter(is_text) {
        input.note_text(is_script);
    }
}
