//! Nodes that display choices, messages and waiting screens.

use crate::journey::{
    callback::{self, Callback},
    node::{Node, NodeContext, Step},
    node_error::NodeError,
};
use serde::Deserialize;
use serde_json::{Map, Value};

/// `ChoiceCollectorNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ChoiceCollector {
    choices: Vec<String>,
    default_choice: String,
    prompt: String,
}

impl Node for ChoiceCollector {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        match visit.answers.first() {
            Some(answer) => {
                let chosen = self.choices.get(answer.choice()).cloned();
                chosen
                    .map(|choice| Step::Outcome(choice.into()))
                    .ok_or_else(|| NodeError::of("there is no such choice"))
            }
            None if self.choices.is_empty() => Err(NodeError::of("there is nothing to choose")),
            None => {
                let default = self.choices.iter().position(|choice| *choice == self.default_choice);
                Step::ask(vec![Callback::choice(&self.prompt, &self.choices, default.unwrap_or_default())])
            }
        }
    }
}

/// `MessageNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Message {
    message: Map<String, Value>,
    message_yes: Map<String, Value>,
    message_no: Map<String, Value>,
    state_field: Option<String>,
}

impl Node for Message {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if let Some(answer) = visit.answers.get(1) {
            let yes = answer.choice() == 0;
            if let Some(field) = self.state_field.as_deref().filter(|field| !field.is_empty()) {
                visit.journey.state.put_shared(field, answer.choice());
            }
            return Step::decided(yes);
        }
        let text = |texts, default| visit.context.request.localized(texts, default);
        let options = [text(&self.message_yes, "Yes"), text(&self.message_no, "No")].map(str::to_owned);
        Step::ask(vec![
            Callback::text_output(callback::Message::Information, text(&self.message, "Default message")),
            Callback::confirmation("", &options, 1),
        ])
    }
}

/// `PollingWaitNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PollingWait {
    seconds_to_wait: u64,
    spam_detection_enabled: bool,
    spam_detection_tolerance: u64,
    waiting_message: Map<String, Value>,
    exitable: bool,
    exit_message: Map<String, Value>,
}

impl Default for PollingWait {
    fn default() -> Self {
        Self {
            seconds_to_wait: 8,
            spam_detection_enabled: false,
            spam_detection_tolerance: 3,
            waiting_message: Map::new(),
            exitable: false,
            exit_message: Map::new(),
        }
    }
}

impl PollingWait {
    /// Creates a wait that the user can leave.
    pub fn exitable(
        seconds_to_wait: u64,
        waiting_message: Map<String, Value>,
        exit_message: Map<String, Value>,
    ) -> Self {
        Self { seconds_to_wait, waiting_message, exit_message, exitable: true, ..Self::default() }
    }
}

impl Node for PollingWait {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let (until, early) = (format!("{}.until", visit.id), format!("{}.early", visit.id));
        let now = visit.context.now.0;
        let state = &mut visit.journey.state;
        let number = |value: Option<&Value>| value.and_then(Value::as_u64);
        if visit.answers.is_empty() {
            let wait = self.seconds_to_wait.saturating_mul(1000);
            state.put_shared(&until, now.saturating_add(wait));
            state.remove(&early);
        } else {
            let done = number(state.get(&until)).is_some_and(|until| now >= until);
            let exits = visit.answers.get(1).is_some_and(|answer| answer.choice() == 0);
            let come = number(state.get(&early)).unwrap_or_default() + 1;
            let spam = self.spam_detection_enabled && come > self.spam_detection_tolerance;
            let outcome = match (exits, done, spam) {
                (true, ..) => Some("EXITED"),
                (_, true, _) => Some("DONE"),
                (_, _, true) => Some("SPAM"),
                _ => None,
            };
            if let Some(outcome) = outcome {
                state.remove(&until);
                state.remove(&early);
                return Step::to(outcome);
            }
            state.put_shared(&early, come);
        }
        let left = number(state.get(&until)).unwrap_or_default().saturating_sub(now);
        let text = |texts, default| visit.context.request.localized(texts, default);
        let mut callbacks = vec![Callback::polling_wait(left, text(&self.waiting_message, "Please wait"))];
        if self.exitable {
            callbacks.push(Callback::exit_option(text(&self.exit_message, "Exit")));
        }
        Step::ask(callbacks)
    }
}

/// `MetadataNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Metadata {
    attributes: Vec<String>,
}

impl Node for Metadata {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if !visit.answers.is_empty() {
            return Step::done();
        }
        // Only shared state may be shown; secure and transient state must stay hidden from the user.
        let known = |name: &String| Some((name.clone(), visit.journey.state.shared(name)?.clone()));
        Step::ask(vec![Callback::metadata(self.attributes.iter().filter_map(known).collect())])
    }
}
