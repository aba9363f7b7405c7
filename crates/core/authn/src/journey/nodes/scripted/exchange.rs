//! Runs scripts for nodes: what a script gets to know of the journey, and what it may change.

use super::profiles::{self, ProfileChange};
use crate::journey::{callback::CallbackResponse, node::NodeContext, node_error::NodeError};
use quorate_app::{
    identity::sessions::{self, properties},
    state::consensus::Unavailable,
};
use quorate_js::Failure;
use quorate_scripts::{NoResult, identities::name_of_pinned, model, run::CONFIDENTIAL};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Map, Value, json};
use std::{collections::BTreeMap, sync::Arc};

/// Shortest text of secure or transient state that is left out of log lines, bytes. Shorter ones are parts of other
/// words.
const MIN_SECRET_BYTES: usize = 4;

/// Script of a node.
pub struct Script<'s> {
    /// Its id.
    pub id: &'s str,
    /// Contexts that it may be for.
    pub contexts: &'s [&'s str],
    /// Keys of the state that it sees; `*` for all.
    pub inputs: &'s [String],
    /// Keys that it may change through `sharedState` and `transientState`; `*` for all. As in AM, `nodeState` is not
    /// limited.
    pub outputs: &'s [String],
    /// The script, if it is no document of its own.
    pub text: Option<Text>,
}

/// Script of a type of nodes, with what the node sets.
pub struct Text {
    /// The script.
    pub script: Arc<model::Script>,
    /// Properties of the node.
    pub properties: Map<String, Value>,
}

/// Changes that a script wishes. Those that cannot be undone come last: [`write`](Self::write).
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct Changes {
    state: Vec<StateChange>,
    identities: Vec<ProfileChange>,
}

/// Change of a value in the state.
#[derive(Debug, Deserialize)]
struct StateChange {
    key: String,
    transient: bool,
    /// Whether the node has to declare the key as output.
    declared: bool,
    #[serde(default)]
    value: Value,
    #[serde(default)]
    removed: bool,
}

#[derive(Deserialize)]
struct Ended<T> {
    #[serde(flatten)]
    changes: Changes,
    #[serde(flatten)]
    result: T,
}

fn names(keys: &[String], key: &str) -> bool {
    keys.iter().any(|known| known == key || known == "*")
}

impl Script<'_> {
    /// Runs the script. Only `openidm` has written yet: the rest is for [`Changes`].
    ///
    /// # Errors
    /// If there is no such script, or it fails. The log has script, line and cause.
    pub async fn run<T: DeserializeOwned>(&self, visit: &NodeContext<'_, '_>) -> Result<(T, Changes), NodeError> {
        self.run_with(visit, Map::new()).await
    }

    /// As [`run`](Self::run), with what the script learns besides.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_with<T: DeserializeOwned>(
        &self,
        visit: &NodeContext<'_, '_>,
        mut more: Map<String, Value>,
    ) -> Result<(T, Changes), NodeError> {
        let (runner, mut input) = (visit.context.scripts(), self.input(visit));
        if let (Some(Value::Array(known)), Some(Value::Array(texts))) =
            (input.get_mut(CONFIDENTIAL), more.remove(CONFIDENTIAL))
        {
            known.extend(texts);
        }
        input.extend(more);
        let script = match &self.text {
            None => runner.script(self.contexts, self.id),
            Some(Text { script, properties }) => {
                input.insert("properties".into(), properties.clone().into());
                Ok(script.clone())
            }
        };
        let result = match script {
            Ok(script) => runner.run_script(self.id, &script, input, visit).await,
            Err(unknown) => Err(unknown),
        };
        let result = result.map_err(|failure| match failure {
            NoResult::Failed(Failure::Busy) => Unavailable::Overloaded.into(),
            failure => NodeError::of(format!("script {}: {failure}", self.id)),
        })?;
        let ended = serde_json::from_value::<Ended<T>>(result);
        let ended =
            ended.map_err(|error| NodeError::of(format!("script {}: its result cannot be used: {error}", self.id)))?;
        Ok((ended.result, ended.changes))
    }

    /// Returns what the script gets to know: see `crates/foundation/js/src/library/contexts/journey.js`.
    fn input(&self, visit: &NodeContext<'_, '_>) -> Map<String, Value> {
        let (context, journey) = (visit.context, &*visit.journey);
        let mut headers = BTreeMap::<&str, Vec<&str>>::new();
        for (name, value) in &context.request.headers {
            headers.entry(name.as_str()).or_default().extend(value.to_str());
        }
        let mut parameters = BTreeMap::<&str, Vec<&str>>::new();
        for (name, value) in context.request.params.iter() {
            parameters.entry(name).or_default().push(value);
        }
        let cookies: BTreeMap<_, _> = context.request.cookies.iter().map(|(name, value)| (name, value)).collect();
        let existing = journey.upgrades.as_ref().and_then(|token| context.app.lookup_incomplete_session(token));
        let answered = visit.answers.iter().filter(|answer| !answer.script().is_empty());
        let callbacks = answered.map(|answer| {
            let mut callback = answer.script().clone();
            callback.insert("answers".into(), answer.values().into());
            callback
        });
        // Without declared inputs, scripts see all of the state.
        let is_visible = |key: &str| self.inputs.is_empty() || names(self.inputs, key);
        let input = json!({
            "state": journey.state.visible(is_visible),
            "callbacks": callbacks.collect::<Vec<_>>(),
            "headers": headers,
            "parameters": parameters,
            "cookies": cookies,
            "existingSession": existing.map(|caller| properties::all(&sessions::shown(context.app.views(), &caller.session))),
            CONFIDENTIAL: confidential(visit),
        });
        input.as_object().cloned().unwrap_or_default()
    }
}

/// Whether this is the response to a script's callback for a password.
pub(crate) fn is_password(answer: &CallbackResponse) -> bool {
    answer.script().get("callback").and_then(Value::as_str).is_some_and(|name| name.contains("Password"))
}

/// Returns the texts that a script may read, but not write into the log.
fn confidential<'v>(visit: &'v NodeContext<'_, '_>) -> Vec<&'v str> {
    let request = visit.context.request;
    let cookie = &visit.context.app.site().cookie_name;
    let session = request.cookies.iter().filter(|(name, _)| name == cookie).map(|(_, value)| value.as_str());
    let authorization = request.headers.get("Authorization").and_then(|value| value.to_str().ok());
    let passwords = visit.answers.iter().filter(|answer| is_password(answer));
    let texts = visit.journey.state.secrets().into_iter().chain(session).chain(authorization);
    texts.chain(passwords.map(|answer| answer.text())).filter(|text| text.len() >= MIN_SECRET_BYTES).collect()
}

impl Changes {
    /// Changes the state, as far as `script` is allowed to.
    pub fn set_state(&mut self, visit: &mut NodeContext<'_, '_>, script: &Script<'_>) {
        if !self.state.is_empty() {
            visit.journey.attribution.input.note_copy();
        }

        for StateChange { key, transient, declared, value, removed } in self.state.drain(..) {
            // Scripts for AM also put an id into `username`, which nodes read as a name.
            let username = value.as_str().filter(|_| key == "username");
            let name = username.and_then(|id| name_of_pinned(visit.context.app.views(), visit.context.realm, id));
            let value = name.map_or(value, Value::from);

            let state = &mut visit.journey.state;
            match () {
                () if declared && !names(script.outputs, &key) => {
                    tracing::debug!(script = script.id, node = visit.id, key, "a script sets an undeclared output");
                }
                () if removed => state.forget(transient, &key),
                () if transient => state.put_transient(&key, value),
                () => state.put_shared(&key, value),
            }
        }
    }

    /// Writes the changes of profiles.
    ///
    /// # Errors
    /// If scripts may not change an attribute, or the change was not written.
    pub async fn write(self, visit: &NodeContext<'_, '_>) -> Result<(), NodeError> {
        for change in self.identities {
            profiles::write(visit, change).await?;
        }
        Ok(())
    }
}
