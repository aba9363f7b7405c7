//! Tells the values that a script has set from those that it has copied.

use crate::journey::{callback::CallbackResponse, state::NodeState};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Texts that a script gets from the state and from the caller. A copy of one is not a value of the script.
pub struct GivenTexts(BTreeSet<String>);

impl GivenTexts {
    /// Collects them before the script's changes are applied.
    pub fn of(state: &NodeState, answers: &[CallbackResponse]) -> Self {
        let state = state.visible(|_| true);
        let mut left: Vec<&Value> = answers.iter().flat_map(CallbackResponse::values).chain([&state]).collect();

        let mut texts = BTreeSet::new();
        while let Some(value) = left.pop() {
            match value {
                Value::String(text) => texts.extend([normalized(text)]),
                Value::Array(items) => left.extend(items),
                Value::Object(members) => left.extend(members.values()),
                Value::Null | Value::Bool(_) | Value::Number(_) => {}
            }
        }
        Self(texts)
    }

    /// Returns those values of the shared `objectAttributes` that the script has not copied.
    pub fn own_values(&self, attributes: Option<&Value>) -> Vec<String> {
        let values = attributes.and_then(Value::as_object).into_iter().flat_map(Map::values).filter_map(Value::as_str);
        values.filter(|text| !self.0.contains(&normalized(text))).map(str::to_owned).collect()
    }
}

fn normalized(text: &str) -> String {
    text.trim().to_lowercase()
}
