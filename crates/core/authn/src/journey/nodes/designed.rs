//! Nodes of types that administrators have designed: a script, its outcomes, and properties that each node sets.
//!
//! The types belong to the whole cluster. A tree calls one `designer-` and its service name.
//!
//! | the script                                  | outcome                                                            |
//! |---------------------------------------------|--------------------------------------------------------------------|
//! | decides, as in [`super::scripted`]          | one of the type's                                                  |
//! | fails, or decides on none of them           | [`SCRIPT_ERROR`] if the type has `errorOutcome`, else a node error |
//! | cannot start, because a property is missing | node error                                                         |

use super::scripted::{any, decide, exchange, first_factor};
use crate::{
    events::{AuthenticationEvent, record},
    journey::{
        node::{NodeContext, Step},
        node_error::NodeError,
    },
};
use quorate_app::{
    app::AppState,
    state::records::{
        Unreadable,
        authentication::{NodeType, NodeTypeDefinition, SCRIPT_ERROR},
    },
};
use quorate_raft::{LogPosition, RealmPath};
use quorate_scripts::model::{Author, NOBODY, Script};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Beginning of the names of these types in trees.
pub const PREFIX: &str = "designer-";

/// Context of their scripts.
pub const CONTEXT: &str = "NODE_DESIGNER";

/// Returns the id of the type with this service name. There is one version of each.
pub fn id_of(service: &str) -> String {
    format!("{service}-1")
}

/// Returns the type that trees call `node_type`, if administrators have designed it and it is readable.
pub fn find(app: &AppState, node_type: &str) -> Option<Arc<NodeType>> {
    let id = id_of(node_type.strip_prefix(PREFIX)?);
    let definition = app.views().cached(&NodeTypeDefinition::key(&id)).ok()??;

    Some(definition.node_type.clone())
}

/// Returns the definitions of all types, with id and revision.
pub fn all(app: &AppState) -> Result<Vec<(String, LogPosition, NodeTypeDefinition)>, Unreadable> {
    let mut all = Vec::new();

    for (key, row) in app.views().list::<NodeTypeDefinition>(&RealmPath::root()) {
        all.push((key.name().to_owned(), row.entry.document.revision, key.parse(&row.entry.document)?));
    }
    Ok(all)
}

fn script_of(node_type: &NodeType) -> Script {
    let nobody = Author { id: NOBODY.to_owned(), at: 0 };
    Script {
        name: node_type.display_name.clone(),
        description: None,
        source: node_type.script.clone(),
        default: false,
        context: CONTEXT.to_owned(),
        evaluator_version: "2.0".to_owned(),
        created: nobody.clone(),
        modified: nobody,
    }
}

/// Returns the properties of a node as its script sees them, or the name of one that is missing.
fn values(node_type: &NodeType, config: &Map<String, Value>) -> Result<Map<String, Value>, String> {
    let mut values = Map::new();
    for (name, property) in &node_type.properties {
        let value = match config.get(name).filter(|value| !value.is_null()) {
            Some(value) => value.clone(),
            None if property.required => return Err(name.clone()),
            None if property.multivalued => Value::Array(Vec::new()),
            None => continue,
        };
        values.insert(name.clone(), value);
    }
    Ok(values)
}

/// Node of a type that administrators have designed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Designed {
    node_type: String,
    config: Map<String, Value>,
}

impl Designed {
    /// Reads the configuration of a node; `None` if it is of another kind of type.
    pub fn parse(node_type: &str, config: &Value) -> Option<Self> {
        let config = config.as_object()?.clone();
        node_type.starts_with(PREFIX).then(|| Self { node_type: node_type.to_owned(), config })
    }

    /// Returns the outcome that verifies a first factor, if the node's type has that property and the node sets it.
    pub fn first_factor_outcome(&self) -> Option<&str> {
        self.config.get(first_factor::OUTCOME_SETTING)?.as_str().filter(|outcome| !outcome.is_empty())
    }

    /// Runs the node.
    ///
    /// # Errors
    /// See [`NodeError`].
    pub async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let own = find(visit.context.app, &self.node_type);
        let own =
            own.ok_or_else(|| NodeError::of(format!("its type {} is missing: import it, too", self.node_type)))?;
        let properties = values(&own, &self.config);
        let properties = properties.map_err(|name| NodeError::of(format!("its property {name} is missing")))?;
        let text = exchange::Text { script: Arc::new(script_of(&own)), properties };
        let script = exchange::Script {
            id: &self.node_type,
            contexts: &[CONTEXT],
            inputs: &own.inputs,
            outputs: &any(),
            text: Some(text),
        };
        match decide(visit, &script, &own.outcomes, self.first_factor_outcome()).await {
            Err(NodeError::Node(cause)) if own.error_outcome => {
                let (service, node) = (visit.journey.service.name(), visit.id);
                let event = AuthenticationEvent::Fault { service, node, cause: &cause };
                record(visit.context.app, visit.context.realm, event);
                Step::to(SCRIPT_ERROR)
            }
            decided => decided,
        }
    }
}
