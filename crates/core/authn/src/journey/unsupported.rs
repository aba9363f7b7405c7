//! Which stored nodes and trees cannot run here, or do less than in AM, for those who write them. Journeys themselves
//! fail where they reach a node that cannot run.

use super::{
    model::MODULE_TYPES,
    nodes::{amster, is_supported, push, webauthn::registration::has_authorities},
    objects::is_users,
};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// Nodes that fail, as [`fails_at`] calls them.
pub const NOT_RUN: &str = "nodes that do not run here";

/// Returns the reason why a node fails where a journey reaches it.
pub fn of_node(node_type: &str, config: &Map<String, Value>) -> Option<String> {
    let text = |name: &str| config.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
    if !is_supported(node_type) {
        return Some(format!("nodes of type {node_type} are kept and do not run here"));
    }
    if push::TYPES.contains(&node_type) {
        return Some("push nodes run only in backchannel authentication, and ask on the account page".to_owned());
    }
    if let Some(other) = text("nodeType").filter(|other| node_type == "ConfigProviderNode" && !is_supported(other)) {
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
    if text("fidoCertificationLevel").is_some_and(|level| level != "OFF") {
        return Some(
            "there is no metadata for fidoCertificationLevel: put CAs into trustStoreAlias instead".to_owned(),
        );
    }
    let resource = text("identityResource").filter(|resource| !is_users(resource));
    resource.map(|resource| format!("it works on {resource}, and there are only users here"))
}

/// Returns what a node that runs does not do here.
pub fn limit_of_node(node_type: &str, config: &Map<String, Value>) -> Option<&'static str> {
    let text = |name: &str| config.get(name).and_then(Value::as_str).unwrap_or_default();
    Some(match node_type {
        "ConsentNode" => "it asks nothing, because no data go to other systems",
        "RequiredAttributesDecisionNode" => "only a user name is required here",
        "product-CaptchaNode" => "the pages of this server show no captcha: it needs an application with AM's SDKs",
        "DeviceProfileCollectorNode" => "the pages of this server send no profile: their devices are always unknown",
        "WebAuthnRegistrationNode" if has_authorities(text("trustStoreAlias")) => {
            config.get("enforceRevocationCheck").filter(|enforces| **enforces == true)?;
            "it does not look for revoked certificates"
        }
        "WebAuthnRegistrationNode" if matches!(text("attestationPreference"), "DIRECT" | "INDIRECT") => {
            "it accepts keys of all manufacturers: paste the certificates of those you trust into trustStoreAlias"
        }
        _ => return None,
    })
}

/// Returns the note about a node that fails or has a limit.
pub fn note_on_node(node_type: &str, config: &Map<String, Value>) -> Option<String> {
    of_node(node_type, config).or_else(|| limit_of_node(node_type, config).map(str::to_owned))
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

/// Node of a tree, or of one of its pages.
pub struct PlacedNode {
    /// Id of the node.
    pub id: String,
    /// Its type.
    pub node_type: String,
    /// Its settings; `None` if it is not stored.
    pub config: Option<Map<String, Value>>,
}

impl PlacedNode {
    /// Returns the nodes of a tree and of its pages. `config` returns a stored node by type and id.
    pub fn all(tree: &Map<String, Value>, config: impl Fn(&str, &str) -> Option<Map<String, Value>>) -> Vec<Self> {
        let placed = |(id, node_type): (String, String)| Self { config: config(&node_type, &id), id, node_type };
        let mut all: Vec<Self> = listed(tree).into_iter().map(placed).collect();
        let on_pages: Vec<_> = all.iter().filter_map(|node| node.config.as_ref()).flat_map(listed).collect();
        all.extend(on_pages.into_iter().map(placed));
        all
    }

    /// See [`of_node`].
    pub fn obstacle(&self) -> Option<String> {
        of_node(&self.node_type, self.config.as_ref().unwrap_or(&Map::new()))
    }
}

/// Returns the note about a tree with nodes that fail.
pub fn of_tree(nodes: &[PlacedNode]) -> Option<String> {
    let failing = nodes.iter().filter(|node| node.obstacle().is_some());
    fails_at(NOT_RUN, failing.map(|node| node.node_type.as_str()).collect())
}
