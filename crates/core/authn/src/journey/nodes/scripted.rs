//! Scripted decisions: a script of the realm says where the journey goes on, or asks the user something. After the user
//! has answered, the script runs again, with the answers.
//!
//! | rule                                                              | implemented in       |
//! |-------------------------------------------------------------------|----------------------|
//! | only the node's outcomes                                          | [`ScriptedDecision`] |
//! | the state that a script may see and change: `inputs`, `outputs`   | [`exchange`]         |
//! | callbacks, with the same types and limits as those of other nodes | [`callbacks`]        |
//! | attributes of users, but no passwords, status or privileges       | [`profiles`]         |
//! | session properties, but none of the server's                      | `Decision::note`     |
//! | a script that fails is a node that fails                          | [`exchange`]         |
//! | an outcome that verifies a first factor                           | [`first_factor`]     |

pub mod callbacks;
pub mod exchange;
pub mod first_factor;
pub mod openidm;
pub mod profiles;

use super::data::set_properties;
use crate::{
    Identities,
    journey::{
        attribution::given::GivenTexts,
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        objects::COLLECTED,
        prompt::Prompt,
        proofs::{self, FoundBy},
        state::Inputs,
        suspended::{ResumeUri, Suspension},
    },
};
use exchange::Script;
use first_factor::FirstFactor;
use quorate_app::identity::proof::Factor;
use quorate_scripts::{identities::pinned_user, run::CONFIDENTIAL};
use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Contexts of scripts that decide.
const CONTEXTS: &[&str] = &["AUTHENTICATION_TREE_DECISION_NODE", "SCRIPTED_DECISION_NODE"];

/// Configuration of a scripted decision.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct ScriptedDecision {
    /// Id of the script.
    pub script: String,
    /// Possible outcomes.
    #[serde(default)]
    pub outcomes: Vec<String>,
    /// Keys of the state that the script reads; `*` for all.
    #[serde(default = "any")]
    pub inputs: Vec<String>,
    /// Keys of the state that the script writes; `*` for all.
    #[serde(default = "any")]
    pub outputs: Vec<String>,
    /// Outcome with which the script has verified a first factor.
    #[serde(default, rename = "firstFactorOutcome")]
    first_factor_outcome: Option<String>,
}

impl ScriptedDecision {
    /// Returns the outcome that verifies a first factor, if the node declares one.
    pub fn first_factor_outcome(&self) -> Option<&str> {
        self.first_factor_outcome.as_deref().filter(|outcome| !outcome.is_empty())
    }
}

/// Returns the list that stands for all keys.
pub(super) fn any() -> Vec<String> {
    vec!["*".to_owned()]
}

/// Returns the transient state that a script with these inputs may need.
pub(super) fn needed(inputs: &[String]) -> Inputs {
    match inputs.iter().any(|key| key == "*") {
        true => Inputs::All,
        false => Inputs::keys(inputs.iter().map(String::as_str)),
    }
}

/// Result of a script that decides: see `crates/foundation/js/src/library/contexts/decision.js`.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Decision {
    outcome: Option<String>,
    callbacks: Vec<Map<String, Value>>,
    /// Properties for the session; `None` removes one.
    session_properties: BTreeMap<String, Option<String>>,
    error_message: Option<String>,
    lockout_message: Option<String>,
    header: Option<String>,
    description: Option<String>,
    stage: Option<String>,
    identified_user: Option<String>,
    identified_agent: Option<String>,
    /// Minutes.
    max_session_time: Option<u64>,
    /// Minutes.
    max_idle_time: Option<u64>,
    /// Whether the journey waits until its link is followed.
    suspend: bool,
    suspend_minutes: Option<u64>,
    /// Anything for the log of this node.
    audit: Value,
}

impl Decision {
    /// Records what the script says besides its outcome.
    fn note(&self, visit: &mut NodeContext<'_, '_>) -> Result<(), NodeError> {
        let (set, removed): (Vec<_>, Vec<_>) = self.session_properties.iter().partition(|(_, value)| value.is_some());
        let set = set.into_iter().filter_map(|(name, value)| Some((name.clone(), value.clone()?)));
        set_properties(visit.journey, &set.collect())?;
        for (name, _) in removed {
            visit.journey.properties.remove(name);
        }
        for (key, message) in [("errorMessage", &self.error_message), ("lockoutMessage", &self.lockout_message)] {
            if let Some(message) = message {
                visit.journey.state.put_shared(key, message.as_str());
            }
        }
        visit.journey.max_session = self.max_session_time.or(visit.journey.max_session);
        visit.journey.max_idle = self.max_idle_time.or(visit.journey.max_idle);
        if let Some(name) = &self.identified_user {
            match pinned_user(visit.context.app.views(), visit.context.realm, name) {
                Some(user) => visit.identify_user(&user),
                None => visit.identify(Identities::Users, name),
            }
            proofs::record_unlinked_login(visit.context, visit.journey, FoundBy::Script);
        }
        if let Some(name) = &self.identified_agent {
            visit.identify(Identities::Agents, name);
        }
        if !self.audit.is_null() {
            let (service, node) = (visit.journey.service.name(), visit.id);
            tracing::info!(realm = %visit.context.realm, service, node, detail = %self.audit, "script audit entry");
        }
        Ok(())
    }
}

/// Lets a script decide on one of `outcomes`, or ask the user something.
pub(super) async fn decide(
    visit: &mut NodeContext<'_, '_>,
    script: &Script<'_>,
    outcomes: &[String],
    first_factor_outcome: Option<&str>,
) -> Result<Step, NodeError> {
    let first_factor = FirstFactor::of(visit, script, first_factor_outcome);
    let uri = ResumeUri::new(visit.context);
    let is_resumed = visit.journey.suspended_by.take().is_some_and(|node| node == visit.id);
    let mut more = Map::new();
    more.insert("resumed".into(), is_resumed.into());
    more.insert("resumeUri".into(), uri.address.as_str().into());
    more.insert(CONFIDENTIAL.into(), vec![uri.id.as_str()].into());
    let (decision, mut changes) = script.run_with::<Decision>(visit, more).await?;
    if let Some(outcome) = decision.outcome.as_ref().filter(|outcome| !outcomes.contains(outcome)) {
        return Err(NodeError::of(format!("Invalid outcome from script, '{outcome}'")));
    }
    let given = GivenTexts::of(&visit.journey.state, visit.answers);
    changes.set_state(visit, script);
    decision.note(visit)?;
    let callbacks = decision.callbacks.into_iter().map(callbacks::of_script).collect::<Result<_, _>>()?;
    changes.write(visit).await?;
    if let Some(outcome) = decision.outcome {
        if first_factor.is_verified_by(&outcome) {
            visit.prove(Factor::Script);
            let journey = &mut *visit.journey;
            journey.attribution.input.note_script_proof(given.own_values(journey.state.shared(COLLECTED)));
        }
        return Ok(Step::Outcome(outcome.into()));
    }
    let Decision { stage, header, description, suspend, suspend_minutes: minutes, .. } = decision;
    let prompt = Prompt { callbacks, stage, header, description, from_page: false };
    Ok(if suspend {
        Step::Suspend(Box::new(Suspension { prompt, minutes, uri, link: None }))
    } else {
        Step::Ask(prompt)
    })
}

impl Node for ScriptedDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let (inputs, outputs) = (&*self.inputs, &*self.outputs);
        let script = Script { id: &self.script, contexts: CONTEXTS, inputs, outputs, text: None };
        decide(visit, &script, &self.outcomes, self.first_factor_outcome()).await
    }

    fn inputs(&self) -> Inputs {
        needed(&self.inputs)
    }
}
