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
use quorate_app::{app::AppState, state::views::Entry};
use quorate_raft::{DocumentKey, Kind, LogPosition, RealmPath};
use quorate_scripts::model::{Author, NOBODY, Script};
use serde::Deserialize;
use serde_json::{Map, Value};
use std::{collections::BTreeMap, sync::Arc};

/// Beginning of the names of these types in trees.
pub const PREFIX: &str = "designer-";

/// Context of their scripts.
pub const CONTEXT: &str = "NODE_DESIGNER";

/// Outcome of a node whose script has failed.
pub const SCRIPT_ERROR: &str = "Script Error";

/// Beginning of the ids of the documents.
const FOLDER: &str = "node-type/";

/// Type of nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NodeType {
    /// Name in the console.
    pub display_name: String,
    /// Outcomes.
    pub outcomes: Vec<String>,
    /// Whether a script that fails is an outcome.
    pub error_outcome: bool,
    /// Keys of the state that the script reads; `*` or none for all.
    pub inputs: Vec<String>,
    /// Properties of the nodes.
    pub properties: BTreeMap<String, Property>,
    /// Source of the script.
    pub script: String,
}

/// Property of nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default)]
pub struct Property {
    /// Whether each node must have it.
    pub required: bool,
    /// Whether it is a list.
    pub multivalued: bool,
}

/// Returns the key of the document with the type `id`: service name, hyphen, version.
pub fn key(id: &str) -> DocumentKey {
    DocumentKey::new(&RealmPath::root(), Kind::Settings, &format!("{FOLDER}{id}"))
}

/// Returns the id of the type with this service name. There is one version of each.
pub fn id_of(service: &str) -> String {
    format!("{service}-1")
}

fn parsed(entry: &Entry) -> Option<Arc<NodeType>> {
    let parsed = entry.typed(|json| NodeType::deserialize(json).ok().map(Arc::new));
    Option::clone(&parsed)
}

/// Returns the type that trees call `node_type`, if administrators have designed it.
pub fn find(app: &AppState, node_type: &str) -> Option<Arc<NodeType>> {
    let id = id_of(node_type.strip_prefix(PREFIX)?);
    parsed(&*app.views().entry(&key(&id))?)
}

/// Returns the documents of all types: id, revision and content.
pub fn all(app: &AppState) -> Vec<(String, LogPosition, Map<String, Value>)> {
    let rows = app.rows(&RealmPath::root(), Kind::Settings);
    let own = rows.since(FOLDER).map_while(|row| Some((row.id.strip_prefix(FOLDER)?, &row.entry)));
    let stored = |entry: &Entry| entry.json().as_object().cloned().unwrap_or_default();
    own.map(|(id, entry)| (id.to_owned(), entry.document.revision, stored(entry))).collect()
}

impl NodeType {
    /// Returns all outcomes.
    pub fn all_outcomes(&self) -> impl Iterator<Item = &str> {
        self.outcomes.iter().map(String::as_str).chain(self.error_outcome.then_some(SCRIPT_ERROR))
    }

    fn script(&self) -> Script {
        let nobody = Author { id: NOBODY.to_owned(), at: 0 };
        Script {
            name: self.display_name.clone(),
            description: None,
            source: self.script.clone(),
            default: false,
            context: CONTEXT.to_owned(),
            evaluator_version: "2.0".to_owned(),
            created: nobody.clone(),
            modified: nobody,
        }
    }

    /// Returns the properties of a node as its script sees them, or the name of one that is missing.
    fn values(&self, config: &Map<String, Value>) -> Result<Map<String, Value>, String> {
        let mut values = Map::new();
        for (name, property) in &self.properties {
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
        let properties = own.values(&self.config);
        let properties = properties.map_err(|name| NodeError::of(format!("its property {name} is missing")))?;
        let text = exchange::Text { script: Arc::new(own.script()), properties };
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
