//! `CreatePasswordNode`: asks for a new password, twice.

use crate::journey::{
    callback::{Callback, Message, Purpose},
    node::{Node, NodeContext, Step},
    node_error::NodeError,
};
use quorate_base::text::spelling;
use serde::Deserialize;

/// `CreatePasswordNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct CreatePassword {
    min_password_length: usize,
}

impl Default for CreatePassword {
    fn default() -> Self {
        Self { min_password_length: 8 }
    }
}

impl CreatePassword {
    /// Returns what is wrong with a password that is not blank.
    fn problem(&self, new: &str, repeated: &str) -> Option<String> {
        if spelling::password(new).chars().count() < self.min_password_length {
            return Some(format!("The password must have at least {} characters.", self.min_password_length));
        }
        (new != repeated).then(|| "The passwords do not match.".to_owned())
    }
}

impl Node for CreatePassword {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let ask = |problem: Option<String>| {
            let new = |prompt: &str| Callback::password(prompt).with_purpose(Purpose::NewPassword);
            let problem = problem.map(|problem| Callback::text_output(Message::Error, &problem));
            Step::ask([new("New Password"), new("Confirm Password")].into_iter().chain(problem).collect())
        };
        // After a mistake, the message that it was one is answered as well, with nothing.
        let given: Vec<_> = visit.answers.iter().filter(|answer| !answer.values().is_empty()).collect();
        match given.as_slice() {
            [] => ask(None),
            [new, repeated] if new.text().trim().is_empty() || repeated.text().trim().is_empty() => ask(None),
            [new, repeated] => match self.problem(new.text(), repeated.text()) {
                Some(problem) => ask(Some(problem)),
                None => {
                    visit.journey.state.put_transient("password", new.text());
                    Step::done()
                }
            },
            _ => Err(NodeError::of("a new password is answered twice")),
        }
    }
}
