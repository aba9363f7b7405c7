//! Records about identity providers, directories and the types of journey nodes.

use crate::records::key::Key;
use quorate_raft::{DocumentKey, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Result of the last check of a directory's accounts.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DirectoryCheck {
    /// End of the last complete round, in Unix seconds.
    pub completed: Option<u64>,
    /// Reason why the last round was not complete.
    pub problem: Option<String>,
}

impl DirectoryCheck {
    /// Returns the key for a node or module.
    pub fn key(source: &DocumentKey) -> Key<Self> {
        Key::new(&source.realm, &source.id)
    }
}

/// The groups of a directory to which the mappings of a node or module are tied. Needs format level 7.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryGroups {
    /// Generation of the node or module. One that is created again under its id has no ties.
    pub generation: u64,
    /// The groups by the normalized DNs in the mappings.
    pub groups: BTreeMap<String, DirectoryGroup>,
}

/// The group that a mapping means.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DirectoryGroup {
    /// Its identifier as `ATTRIBUTE=VALUE`; `None` if that has never been read.
    pub id: Option<String>,
    /// Its last known DN.
    pub dn: String,
    /// Whether the last search has not found it.
    pub is_missing: bool,
    /// Whether another group has the DN in the mapping.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_replaced: bool,
    /// Whether its class requires members, and the last search has matched none.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hides_members: bool,
}

impl DirectoryGroups {
    /// Returns the key for a node or module.
    pub fn key(source: &DocumentKey) -> Key<Self> {
        Key::new(&source.realm, &source.id)
    }
}

/// What remains of the deleted or changed providers with one name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameHistory {
    /// Issuer of the links of this epoch.
    pub(crate) issuer: String,
    pub(crate) epoch: u64,
    /// Earlier values of their `scimClient`. Needs format level 7.
    #[serde(default, rename = "scimClients", skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) scim_clients: BTreeSet<String>,
}

impl NameHistory {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, name)
    }
}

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

impl NodeType {
    /// Returns all outcomes.
    pub fn all_outcomes(&self) -> impl Iterator<Item = &str> {
        self.outcomes.iter().map(String::as_str).chain(self.error_outcome.then_some(SCRIPT_ERROR))
    }
}

/// Outcome of a node whose script has failed.
pub const SCRIPT_ERROR: &str = "Script Error";

/// A type of nodes that an administrator has designed.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(try_from = "Map<String, Value>", into = "Map<String, Value>")]
pub struct NodeTypeDefinition {
    /// The JSON as it was sent, with the fields that only other tools read.
    pub content: Map<String, Value>,
    /// The fields that journeys use.
    pub node_type: Arc<NodeType>,
}

impl NodeTypeDefinition {
    /// Returns the key for an id: service name, hyphen, version.
    pub fn key(id: &str) -> Key<Self> {
        Key::new(&RealmPath::root(), id)
    }
}

impl TryFrom<Map<String, Value>> for NodeTypeDefinition {
    type Error = serde_json::Error;

    fn try_from(content: Map<String, Value>) -> Result<Self, Self::Error> {
        let node_type = Arc::new(NodeType::deserialize(&content)?);

        Ok(Self { content, node_type })
    }
}

impl From<NodeTypeDefinition> for Map<String, Value> {
    fn from(definition: NodeTypeDefinition) -> Self {
        definition.content
    }
}
