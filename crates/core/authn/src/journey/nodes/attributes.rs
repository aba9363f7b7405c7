//! `AttributeCollectorNode`: asks for attributes of the user.

use crate::journey::{
    callback::{AttributeType, Callback, Validation},
    node::{Node, NodeContext, Step},
    node_error::NodeError,
    objects::{
        ManagedUser, PASSWORD, USER_NAME, collect, collected,
        schema::{failed, policies, title, type_of},
    },
};
use serde::Deserialize;
use serde_json::{Map, Value};

/// `AttributeCollectorNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AttributeCollector {
    attributes_to_collect: Vec<String>,
    identity_attribute: String,
    required: bool,
    validate_inputs: bool,
}

impl Default for AttributeCollector {
    fn default() -> Self {
        Self {
            attributes_to_collect: Vec::new(),
            identity_attribute: USER_NAME.to_owned(),
            required: false,
            validate_inputs: false,
        }
    }
}

/// Returns a value in the form that the callback of a type has.
fn of_type(of: AttributeType, value: &Value) -> Value {
    let value = value.get(0).unwrap_or(value);
    match (of, value) {
        (AttributeType::Text, Value::String(_)) => value.clone(),
        (AttributeType::Text, Value::Null) => "".into(),
        (AttributeType::Text, other) => other.to_string().into(),
        (AttributeType::Flag, value) => (value == true || value == "true").into(),
        (AttributeType::Number, Value::String(text)) => {
            text.parse::<serde_json::Number>().map_or(Value::Null, Value::Number)
        }
        (AttributeType::Number, Value::Number(_)) => value.clone(),
        (AttributeType::Number, _) => Value::Null,
    }
}

impl AttributeCollector {
    /// Returns the user whose values are filled in: nobody sees a profile who has not proved whose it is.
    async fn owner(&self, visit: &NodeContext<'_, '_>) -> Result<Option<ManagedUser>, NodeError> {
        match visit.object(&self.identity_attribute).await {
            Ok(user) => Ok(user.filter(|user| visit.is_verified(&user.key))),
            Err(NodeError::Node(_)) => Ok(None),
            Err(stopped) => Err(stopped),
        }
    }

    async fn ask(&self, visit: &NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let owner = self.owner(visit).await?;
        let callback = |(n, name): (usize, &String)| {
            let answer = visit.answers.get(n).and_then(|answer| answer.values().first());
            let known = || collected(&visit.journey.state, name).or_else(|| owner.as_ref()?.value(name));
            // What is secret is never sent back.
            let value = if name == PASSWORD { None } else { answer.cloned().or_else(known) };
            let value = of_type(type_of(name), &value.unwrap_or_default());
            let failed = answer.map(|value| failed(name, value, self.required, self.validate_inputs));
            let validation = Validation {
                policies: if self.validate_inputs { policies(name, self.required) } else { Map::new() },
                failed: failed.unwrap_or_default(),
                only: false,
            };
            Callback::attribute(type_of(name), name, title(name), self.required, value, validation)
        };
        Step::ask(self.attributes_to_collect.iter().enumerate().map(callback).collect())
    }
}

impl Node for AttributeCollector {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if self.attributes_to_collect.is_empty() {
            return Err(NodeError::of("there is no attribute to collect"));
        }
        if visit.answers.len() != self.attributes_to_collect.len() {
            return self.ask(visit).await;
        }
        let given = || self.attributes_to_collect.iter().zip(visit.answers);
        let is_wrong = given().any(|(name, answer)| {
            let value = answer.values().first().unwrap_or(&Value::Null);
            answer.flag(1) || !failed(name, value, self.required, self.validate_inputs).is_empty()
        });
        if is_wrong {
            return self.ask(visit).await;
        }
        for (name, answer) in given() {
            let value = answer.values().first().cloned().unwrap_or_default();
            collect(&mut visit.journey.state, name == PASSWORD, name, value);
        }
        Step::done()
    }
}
