//! Detection of journeys that are stored but cannot run here, because their nodes are not supported or missing.

use crate::transfer::{Item, Realm};
use quorate_authn::journey::{
    nodes::is_supported,
    unsupported::{self, fails_at, listed},
};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Known nodes and journeys, by realm and id.
#[derive(Default)]
pub struct Journeys {
    nodes: BTreeMap<(Realm, String), Node>,
    /// Journeys that cannot run.
    halting: BTreeSet<(Realm, String)>,
    /// Modules that cannot run, by their names in lower case.
    failing_modules: BTreeSet<(Realm, String)>,
}

/// Properties of a node that decide whether its journeys can run.
#[derive(Default)]
struct Node {
    is_missing: bool,
    /// Whether it fails, although it is there.
    fails: bool,
    /// Ids and types of the nodes on the page, if this is a page.
    inner: Vec<(String, String)>,
    /// Inner journey of the node.
    tree: Option<String>,
}

impl Journeys {
    /// Records a node and whether it exists on the server. Returns a note for the report.
    pub fn node(&mut self, item: &Item, is_there: bool) -> Option<String> {
        let node_type = item.subtype.as_deref().unwrap_or_default();
        let fails = unsupported::of_node(node_type, &item.body).is_some();
        let tree = item.body.get("tree").and_then(Value::as_str).map(str::to_owned);
        let node = Node { is_missing: !is_there, fails, inner: listed(&item.body), tree };
        self.nodes.insert((item.realm.clone(), item.id.clone()), node);
        unsupported::note_on_node(node_type, &item.body).filter(|_| is_there)
    }

    /// Records a module and whether it exists on the server. Returns a note for the report.
    pub fn module(&mut self, item: &Item, is_there: bool) -> Option<String> {
        let obstacle = unsupported::of_module(item.subtype.as_deref().unwrap_or_default(), &item.body);
        if obstacle.is_some() || !is_there {
            self.failing_modules.insert((item.realm.clone(), item.id.to_lowercase()));
        }
        obstacle.filter(|_| is_there)
    }

    /// Returns the reason why a chain cannot run to its end.
    pub fn chain(&self, item: &Item) -> Option<String> {
        let modules =
            item.body.get("authChainConfiguration")?.as_array()?.iter().filter_map(|link| link["module"].as_str());
        let failing = modules.filter(|name| self.failing_modules.contains(&(item.realm.clone(), name.to_lowercase())));
        fails_at("modules that do not run here", failing.collect())
    }

    /// Returns type and id of the journey's nodes that were in no file.
    pub fn unseen_nodes(&self, tree: &Item) -> Vec<(String, String)> {
        let is_new = |id: &String| !self.nodes.contains_key(&(tree.realm.clone(), id.clone()));
        listed(&tree.body).into_iter().filter(|(id, _)| is_new(id)).map(|(id, of_type)| (of_type, id)).collect()
    }

    /// Records whether the server has a node that was in no file.
    pub fn seen(&mut self, realm: &str, id: &str, is_there: bool) {
        self.nodes.insert((realm.to_owned(), id.to_owned()), Node { is_missing: !is_there, ..Node::default() });
    }

    /// Returns the reasons why a journey cannot run to its end.
    pub fn tree(&mut self, item: &Item) -> Vec<String> {
        let of_realm = |id: &str| (item.realm.clone(), id.to_owned());
        let nodes = listed(&item.body);
        let known = || nodes.iter().filter_map(|(id, _)| self.nodes.get(&of_realm(id)));
        let all: Vec<&(String, String)> = nodes.iter().chain(known().flat_map(|node| &node.inner)).collect();
        let is = |id: &str, test: fn(&Node) -> bool| self.nodes.get(&of_realm(id)).is_some_and(test);
        let failing = all.iter().filter(|(id, of_type)| !is_supported(of_type) || is(id, |node| node.fails));
        let types: BTreeSet<&str> = failing.map(|(_, of_type)| of_type.as_str()).collect();
        let missing = all.iter().filter(|(id, _)| is(id, |node| node.is_missing));
        let missing: BTreeSet<&str> = missing.map(|(id, _)| id.as_str()).collect();
        let inner = known().filter_map(|node| node.tree.as_deref());
        let inner: BTreeSet<&str> = inner.filter(|tree| self.halting.contains(&of_realm(tree))).collect();
        let notes: Vec<String> = [
            fails_at(unsupported::NOT_RUN, types),
            fails_at("nodes that are missing", missing),
            fails_at("journeys that do", inner),
        ]
        .into_iter()
        .flatten()
        .collect();
        if !notes.is_empty() {
            self.halting.insert(of_realm(&item.id));
        }
        notes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::tests::item;
    use serde_json::json;

    #[test]
    fn chains_that_cannot_run_name_their_modules() {
        let mut journeys = Journeys::default();
        let mut module =
            |name: &str| journeys.module(&item("authenticationModules", Some(name), name, json!({})), true);
        assert_eq!(module("ldap"), None);
        assert_eq!(module("hotp").as_deref(), Some("modules of type hotp are kept and do not run here"));
        let links = json!({"authChainConfiguration": [{"module": "LDAP"}, {"module": "HOTP"}]});
        let note = journeys.chain(&item("authenticationChains", None, "both", links));
        assert_eq!(note.as_deref(), Some("it fails where it reaches modules that do not run here: HOTP"));
    }

    #[test]
    fn journeys_that_cannot_run_say_where_they_fail() {
        let mut journeys = Journeys::default();
        let node = |of_type: &str, id: &str, body: Value| item("nodes", Some(of_type), id, body);
        assert_eq!(journeys.node(&node("UsernameCollectorNode", "name", json!({})), true), None);
        let social = journeys.node(&node("product-Saml2Node", "social", json!({})), true);
        assert_eq!(social.as_deref(), Some("nodes of type product-Saml2Node are kept and do not run here"));
        assert_eq!(journeys.node(&node("PasswordCollectorNode", "gone", json!({})), false), None);
        let page = json!({"nodes": [{"_id": "gone", "nodeType": "PasswordCollectorNode"}]});
        journeys.node(&node("PageNode", "page", page), true);
        journeys.node(&node("InnerTreeEvaluatorNode", "inner", json!({"tree": "Social"})), true);
        let mut tree = |id: &str, nodes: Value| journeys.tree(&item("trees", None, id, json!({"nodes": nodes})));
        let of = |of_type: &str| json!({"nodeType": of_type});
        assert_eq!(tree("Fine", json!({"name": of("UsernameCollectorNode")})), [""; 0]);
        let social = json!({"name": of("UsernameCollectorNode"), "social": of("product-Saml2Node")});
        assert_eq!(tree("Social", social), ["it fails where it reaches nodes that do not run here: product-Saml2Node"]);
        let page = tree("Page", json!({"page": of("PageNode")}));
        assert_eq!(page, ["it fails where it reaches nodes that are missing: gone"]);
        let outer = tree("Outer", json!({"inner": of("InnerTreeEvaluatorNode")}));
        assert_eq!(outer, ["it fails where it reaches journeys that do: Social"]);
        // Nodes on pages, of configurations, and for objects that are not there.
        let children = json!({"nodes": [{"_id": "name", "nodeType": "UsernameCollectorNode"},
            {"_id": "social", "nodeType": "product-Saml2Node"}]});
        journeys.node(&node("PageNode", "mixed", children), true);
        let provider = json!({"nodeType": "product-Saml2Node"});
        let note = journeys.node(&node("ConfigProviderNode", "provider", provider), true);
        assert_eq!(note.as_deref(), Some("it configures nodes of type product-Saml2Node, which do not run here"));
        let role = json!({"identityResource": "managed/alpha_role"});
        let note = journeys.node(&node("CreateObjectNode", "role", role), true);
        assert_eq!(note.as_deref(), Some("it works on managed/alpha_role, and there are only users here"));
        let note = journeys.node(&node("ConsentNode", "limited", json!({})), true);
        assert_eq!(note.as_deref(), Some("it asks nothing, because no data go to other systems"));
        let user = json!({"identityResource": "managed/alpha_user"});
        assert_eq!(journeys.node(&node("CreateObjectNode", "user", user), true), None);
        let mut tree = |id: &str, of_type: &str| {
            journeys.tree(&item("trees", None, id, json!({"nodes": {id: {"nodeType": of_type}}})))
        };
        for (id, of_type, failing) in [
            ("mixed", "PageNode", "product-Saml2Node"),
            ("provider", "ConfigProviderNode", "ConfigProviderNode"),
            ("role", "CreateObjectNode", "CreateObjectNode"),
        ] {
            assert_eq!(tree(id, of_type), [format!("it fails where it reaches nodes that do not run here: {failing}")]);
        }
        assert_eq!(tree("limited", "ConsentNode"), [""; 0]);
        assert_eq!(tree("user", "CreateObjectNode"), [""; 0]);
        let unseen = item("trees", None, "New", json!({"nodes": {"name": of("x"), "new": of("MessageNode")}}));
        assert_eq!(journeys.unseen_nodes(&unseen), [("MessageNode".to_owned(), "new".to_owned())]);
    }
}
