//! Stored trees, chains and modules, compiled once per revision.

use quorate_app::{app::AppState, state::views::Entry};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};
use std::{collections::BTreeMap, sync::Arc};

/// Id of the node that ends a tree with success.
pub const SUCCESS: &str = "70e691a5-1e33-4ac3-a356-e7b6d60d92e0";
/// Id of the node that ends a tree with failure.
pub const FAILURE: &str = "e301438c-0bd0-429c-ab0c-66126501069a";

/// Authentication tree: nodes, and the connections between them.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Tree {
    /// Id of the first node.
    pub entry_node_id: String,
    /// Nodes by id.
    #[serde(default)]
    pub nodes: BTreeMap<String, TreeNode>,
    /// Whether the tree can be used.
    #[serde(default = "yes", deserialize_with = "or_yes")]
    pub enabled: bool,
    /// Whether the tree runs even if an existing session satisfies the request.
    #[serde(default, deserialize_with = "or_no")]
    pub must_run: bool,
    /// Whether only other trees can use this tree.
    #[serde(default, deserialize_with = "or_no")]
    pub inner_tree_only: bool,
    /// Whether the tree ends without a session.
    #[serde(default, deserialize_with = "or_no")]
    pub no_session: bool,
    /// Whether the tree can only be used to confirm transactions.
    #[serde(default, deserialize_with = "or_no")]
    pub transactional_only: bool,
    /// Maximum duration of a journey, minutes.
    #[serde(default)]
    pub tree_timeout: Option<u64>,
    /// Maximum session time, minutes.
    #[serde(default)]
    pub maximum_session_time: Option<u64>,
    /// Maximum idle time of the session, minutes.
    #[serde(default)]
    pub maximum_idle_time: Option<u64>,
}

/// Node in a tree.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TreeNode {
    /// Name for administrators.
    #[serde(default)]
    pub display_name: String,
    /// Node type.
    pub node_type: String,
    /// Id of the next node for each outcome.
    #[serde(default)]
    pub connections: BTreeMap<String, String>,
}

const fn yes() -> bool {
    true
}

fn or_yes<'de, D: Deserializer<'de>>(value: D) -> Result<bool, D::Error> {
    Ok(Option::deserialize(value)?.unwrap_or(true))
}

fn or_no<'de, D: Deserializer<'de>>(value: D) -> Result<bool, D::Error> {
    Ok(Option::deserialize(value)?.unwrap_or(false))
}

/// Authentication chain: a list of modules with their criteria.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Chain {
    /// Modules, in order.
    #[serde(default)]
    pub auth_chain_configuration: Vec<Link>,
    /// URLs for redirects after success; only the first one is used.
    #[serde(default)]
    pub login_success_url: Vec<String>,
    /// URLs for redirects after failure; only the first one is used.
    #[serde(default)]
    pub login_failure_url: Vec<String>,
}

/// Module in a chain.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Link {
    /// Name of the module.
    pub module: String,
    /// Effect of the module's outcome.
    pub criteria: Criteria,
}

/// Effect of a module's outcome on its chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Criteria {
    /// Must succeed. The chain continues after a failure, but fails in the end.
    Required,
    /// Must succeed. The chain ends after a failure.
    Requisite,
    /// A success ends the chain successfully, unless a required module has failed before.
    Sufficient,
    /// A failure is ignored.
    Optional,
}

/// Type and level of an authentication module.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Module {
    /// Name, as it is stored.
    pub name: String,
    /// Module type, as in resource paths.
    pub kind: String,
    /// Authentication level of the module.
    pub level: i32,
}

impl Module {
    /// Whether chains can run the module. Amster's keys are verified by a node.
    pub fn can_run(&self) -> bool {
        self.kind != "amster"
    }
}

fn typed<T: serde::de::DeserializeOwned + Send + Sync + 'static>(entry: &Entry) -> Option<Arc<T>> {
    let compiled = entry.typed(|json| T::deserialize(json).map(Arc::new).map_err(|error| error.to_string()));
    compiled.as_ref().as_ref().ok().cloned()
}

/// Returns the tree with this name, if it is enabled.
pub fn tree(app: &AppState, realm: &RealmPath, name: &str) -> Option<Arc<Tree>> {
    typed::<Tree>(&*app.document(realm, Kind::Tree, name)?).filter(|tree| tree.enabled)
}

/// Whether a tree with this name exists, enabled or not. It has precedence over a chain.
pub fn tree_exists(app: &AppState, realm: &RealmPath, name: &str) -> bool {
    app.document(realm, Kind::Tree, name).is_some()
}

/// Returns the chain with this name.
pub fn chain(app: &AppState, realm: &RealmPath, name: &str) -> Option<Arc<Chain>> {
    typed::<Chain>(&*app.document(realm, Kind::Chain, name)?)
}

/// Returns a chain that contains only `module`, for requests that ask for a module.
pub fn single(module: &str) -> Chain {
    let link = Link { module: module.to_owned(), criteria: Criteria::Required };
    Chain { auth_chain_configuration: vec![link], login_success_url: Vec::new(), login_failure_url: Vec::new() }
}

/// Module types, as in the ids of their documents.
pub(super) const MODULE_TYPES: [&str; 6] =
    ["datastore", "ldap", "amster", "oauth2", "authSocialOAuth2", "authSocialOpenID"];

/// Returns the key of a module's document. Names ignore case: AM exports `datastore` for the `DataStore` of its chains.
pub fn module_key(app: &AppState, realm: &RealmPath, kind: &str, name: &str) -> DocumentKey {
    let key = DocumentKey::new(realm, Kind::AuthenticationModule, &format!("{kind}/{name}"));
    let (rows, folded) = (app.rows(realm, key.kind), key.id.to_lowercase());
    let alike = rows.since(&folded).next().filter(|row| *row.folded == *folded && app.views().entry(&key).is_none());
    match alike {
        Some(row) => DocumentKey { id: row.id.clone(), ..key },
        None => key,
    }
}

/// Returns an attribute of a stored module. Some types keep their attributes in sections.
pub fn module_setting<'m>(stored: &'m Value, name: &str) -> &'m Value {
    let in_section = || stored.as_object()?.values().find_map(|section| section.get(name));
    stored.get(name).or_else(in_section).unwrap_or(&Value::Null)
}

/// Returns the module with this name.
pub fn module(app: &AppState, realm: &RealmPath, name: &str) -> Option<Module> {
    MODULE_TYPES.into_iter().find_map(|kind| {
        let key = module_key(app, realm, kind, name);
        let (entry, name) = (app.views().entry(&key)?, key.id.split_once('/')?.1.to_owned());
        let level = module_setting(entry.json(), "authenticationLevel").as_i64().unwrap_or_default();
        Some(Module { name, kind: kind.to_owned(), level: i32::try_from(level).unwrap_or_default() })
    })
}

/// Returns the configuration without `null` members, which mean "not set".
pub fn without_nulls(config: &Value) -> Value {
    let present = |members: &Map<String, Value>| {
        members
            .iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect()
    };
    config.as_object().map_or_else(|| Value::Object(Map::new()), |members| Value::Object(present(members)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_tree_reads_as_in_the_reference() {
        let stored = json!({
            "identityResource": "managed/user", "uiConfig": {"categories": "[]"}, "entryNodeId": "a",
            "innerTreeOnly": false, "noSession": null, "mustRun": true, "enabled": null,
            "nodes": {"a": {"displayName": "Zero Page", "nodeType": "ZeroPageLoginNode", "x": 0, "y": 1.5,
                "connections": {"true": SUCCESS, "false": FAILURE}}},
            "staticNodes": {"startNode": {"x": 50, "y": 25}}, "description": "null", "treeTimeout": null,
        });
        let tree = Tree::deserialize(&stored).expect("a tree");
        assert!(tree.enabled && tree.must_run && !tree.no_session && !tree.inner_tree_only);
        assert_eq!(tree.nodes["a"].connections["false"], FAILURE);
        assert!(Tree::deserialize(&json!({"nodes": {}})).is_err());
    }

    #[test]
    fn a_chain_reads_as_in_the_reference() {
        let stored = json!({"authChainConfiguration": [{"module": "DataStore", "criteria": "REQUIRED", "options": {}}],
            "loginPostProcessClass": [], "loginSuccessUrl": ["/x"], "loginFailureUrl": []});
        let chain = Chain::deserialize(&stored).expect("a chain");
        assert_eq!(chain.auth_chain_configuration, single("DataStore").auth_chain_configuration);
        assert_eq!(chain.login_success_url, ["/x"]);
    }
}
