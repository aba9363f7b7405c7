//! Which stored nodes and trees cannot run here, for those who write them. Journeys themselves fail where they reach such
//! a node.

use super::{
    model::MODULE_TYPES,
    nodes::{amster, push, runs},
    objects::is_users,
};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Nodes that fail, as [`fails_at`] calls them.
pub const NOT_RUN: &str = "nodes that do not run here";

/// Returns the reason why a node fails where a journey reaches it.
pub fn of_node(node_type: &str, config: &Map<String, Value>) -> Option<String> {
    let text = |name: &str| config.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
    if !runs(node_type) {
        return Some(format!("nodes of type {node_type} are kept and do not run here"));
    }
    if push::TYPES.contains(&node_type) {
        return Some("push nodes run only in backchannel authentication, and ask on the account page".to_owned());
    }
    if let Some(other) = text("nodeType").filter(|other| node_type == "ConfigProviderNode" && !runs(other)) {
        return Some(format!("it configures nodes of type {other}, which do not run here"));
    }
    if node_type == "AmsterJwtDecisionNode" && !text("authorizedKeys").is_some_and(amster::has_keys) {
        return Some("its authorizedKeys are no keys: paste the lines of the file".to_owned());
    }
    if config.get("useScript") == Some(&Value::Bool(true)) && node_type == "DeviceMatchNode" {
        return Some("scripts cannot compare devices here".to_owned());
    }
    if config.get("attestation") == Some(&Value::Bool(true)) && node_type == "DeviceBindingNode" {
        return Some("the attestation of phones cannot be checked here".to_owned());
    }
    let resource = text("identityResource").filter(|resource| !is_users(resource));
    resource.map(|resource| format!("it works on {resource}, and there are only users here"))
}

/// Returns the reason why a module fails where a chain reaches it.
pub fn of_module(module_type: &str, config: &Map<String, Value>) -> Option<String> {
    // Every realm starts with a module for Amster that has no keys, and so lets nobody in anyway.
    let has_keys = config.get("authorizedKeys").and_then(Value::as_str).is_some_and(|keys| !keys.is_empty());
    let fails = !MODULE_TYPES.contains(&module_type) || (module_type == "amster" && has_keys);
    fails.then(|| format!("modules of type {module_type} are kept and do not run here"))
}

/// Returns id and type of the nodes in a tree, `{id: {"nodeType": …}}`, or on a page, `[{"_id": id, "nodeType": …}]`.
pub fn listed(tree_or_page: &Map<String, Value>) -> Vec<(String, String)> {
    let of_type = |node: &Value| Some(node.get("nodeType")?.as_str()?.to_owned());
    match tree_or_page.get("nodes") {
        Some(Value::Object(nodes)) => {
            nodes.iter().filter_map(|(id, node)| Some((id.clone(), of_type(node)?))).collect()
        }
        Some(Value::Array(nodes)) => {
            nodes.iter().filter_map(|node| Some((node.get("_id")?.as_str()?.to_owned(), of_type(node)?))).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns the note about a tree that comes to `what`, if there are `names`.
pub fn fails_at(what: &str, names: BTreeSet<&str>) -> Option<String> {
    let exception =
        |name: &str| if push::TYPES.contains(&name) { " (except in backchannel authentication)" } else { "" };
    let names: Vec<_> = names.into_iter().map(|name| format!("{name}{}", exception(name))).collect();
    (!names.is_empty()).then(|| format!("it fails where it reaches {what}: {}", names.join(", ")))
}

/// Returns the note about a tree with nodes that fail. `config` returns a stored node by type and id.
pub fn of_tree(tree: &Map<String, Value>, config: impl Fn(&str, &str) -> Option<Map<String, Value>>) -> Option<String> {
    let mut failing = BTreeSet::new();
    for (id, node_type) in listed(tree) {
        let node = config(&node_type, &id).unwrap_or_default();
        let fails = |(id, node_type): &(String, String)| {
            of_node(node_type, &config(node_type, id).unwrap_or_default()).is_some()
        };
        failing.extend(listed(&node).into_iter().filter(fails).map(|(_, node_type)| node_type));
        if of_node(&node_type, &node).is_some() {
            failing.insert(node_type);
        }
    }
    fails_at(NOT_RUN, failing.iter().map(String::as_str).collect())
}
