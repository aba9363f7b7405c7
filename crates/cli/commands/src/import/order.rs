//! Order of an import: referenced objects come first.

use super::{dependencies::is_denial, identities};
use crate::transfer::{Item, Kind, Realm, Shape, compare, frodo::path_of_realm};
use quorate_app::{
    identity::workloads::config::APIS,
    state::{
        groups::{SUBGROUPS, nesting::MAX_DEPTH},
        principal::user_id,
    },
};
use quorate_files::ObjectKind;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Sorts by kind; realms by depth, inner nodes before pages, inner journeys before those that use them,
/// subgroups before their groups, and policies that deny before the others.
pub fn ordered(mut items: Vec<Item>) -> Vec<Item> {
    let heights = heights(&items);
    items.sort_by_cached_key(|item| {
        // Owners are teams, groups, and clients that have no owners themselves.
        if item.kind.is(ObjectKind::Client) && item.body.contains_key("owners") {
            let teams = Kind::declared(ObjectKind::Team).map_or(0, Kind::order);
            return (teams, 1, item.realm.clone(), item.subtype.clone(), item.id.clone());
        }
        if item.kind.is(ObjectKind::WorkloadIssuer) && item.body.contains_key(APIS) {
            let apis = Kind::declared(ObjectKind::Api).map_or(0, Kind::order);
            return (apis, 1, item.realm.clone(), None, item.id.clone());
        }
        let rank = match item.kind.shape {
            Shape::Realm => {
                path_of_realm(&Value::Object(item.body.clone())).map_or(0, |path| path.matches('/').count())
            }
            _ if item.kind.is(ObjectKind::Group) => heights.get(&group(item, &item.id)).copied().unwrap_or(0),
            _ if item.kind.member == "policy" => usize::from(!is_denial(item)),
            _ => usize::from(item.subtype.as_deref() == Some("PageNode")),
        };
        (item.kind.order(), rank, item.realm.clone(), item.subtype.clone(), item.id.clone())
    });
    principals_before_clients(inner_first(items))
}

/// Moves users and groups before the clients if the id of one is not its name, or if a client names groups. Such a name
/// would otherwise mean the group that had it first.
fn principals_before_clients(items: Vec<Item>) -> Vec<Item> {
    if items.iter().all(|item| !identities::has_other_id(item) && !names_groups(item)) {
        return items;
    }

    let (principals, mut others): (Vec<Item>, Vec<Item>) = items.into_iter().partition(identities::is_principal);
    let agent_groups = Kind::of_member("agentGroup").map_or(0, Kind::order);
    let later = others.split_off(others.partition_point(|item| item.kind.order() < agent_groups));

    others.into_iter().chain(principals).chain(later).collect()
}

/// Whether the settings of a client or an agent group name groups.
fn names_groups(item: &Item) -> bool {
    let entries = |name: &str| compare::value(item.body.get("coreOpenIDClientConfig")?.get(name)?)?.as_array();

    ["allowedGroups", "roleGroups", "claimGroups"].into_iter().filter_map(entries).any(|entries| !entries.is_empty())
}

/// Identifies a group in the realm of `item`.
fn group(item: &Item, name: &str) -> (Realm, String) {
    (item.realm.clone(), user_id(name))
}

/// Returns the number of levels below each group that has subgroups. The server rejects cycles.
fn heights(items: &[Item]) -> BTreeMap<(Realm, String), usize> {
    let mut heights = BTreeMap::new();
    for _ in 0..MAX_DEPTH {
        for item in items.iter().filter(|item| item.kind.is(ObjectKind::Group)) {
            let names =
                item.body.get(SUBGROUPS).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);
            if let Some(below) = names.map(|name| heights.get(&group(item, name)).copied().unwrap_or(0)).max() {
                heights.insert(group(item, &item.id), below + 1);
            }
        }
    }
    heights
}

/// Sorts journeys so that inner ones come first. Circular references stay in their order; the server decides whether it
/// accepts them.
fn inner_first(items: Vec<Item>) -> Vec<Item> {
    let is_tree = |item: &Item| item.kind.member == "trees";
    let nodes: BTreeMap<(&str, &str), &str> = items
        .iter()
        .filter(|item| item.kind.member == "nodes")
        .filter_map(|item| Some(((item.realm.as_str(), item.id.as_str()), item.body.get("tree")?.as_str()?)))
        .collect();
    let inner = |tree: &Item| -> BTreeSet<String> {
        let own = tree.body.get("nodes").and_then(Value::as_object);
        let ids = own.into_iter().flat_map(|nodes| nodes.keys());
        ids.filter_map(|id| nodes.get(&(tree.realm.as_str(), id.as_str()))).map(|&name| name.to_owned()).collect()
    };
    let mut needs: Vec<(Realm, String, BTreeSet<String>)> = items
        .iter()
        .filter(|item| is_tree(item))
        .map(|tree| (tree.realm.clone(), tree.id.clone(), inner(tree)))
        .collect();
    let mut order: Vec<(Realm, String)> = Vec::new();
    while !needs.is_empty() {
        let waiting: BTreeSet<(Realm, String)> =
            needs.iter().map(|(realm, id, _)| (realm.clone(), id.clone())).collect();
        let ready = needs.iter().position(|(realm, id, inner)| {
            inner.iter().all(|name| name == id || !waiting.contains(&(realm.clone(), name.clone())))
        });
        let (realm, id, _) = needs.remove(ready.unwrap_or(0));
        order.push((realm, id));
    }
    let place = |item: &Item| order.iter().position(|(realm, id)| *realm == item.realm && *id == item.id);
    let (mut trees, others): (Vec<Item>, Vec<Item>) = items.into_iter().partition(is_tree);
    trees.sort_by_key(place);
    let after = others.iter().position(|item| item.kind.order() > Kind::of_member("trees").map_or(0, Kind::order));
    let (mut all, rest) = match after {
        None => (others, Vec::new()),
        Some(at) => {
            let mut first = others;
            let rest = first.split_off(at);
            (first, rest)
        }
    };
    all.extend(trees);
    all.extend(rest);
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::transfer::tests::item;
    use quorate_crest::Object;
    use serde_json::json;

    #[test]
    fn what_is_referred_to_comes_first() {
        let tree = |id: &str, nodes: &[&str]| {
            let nodes: Object = nodes.iter().map(|&node| (node.to_owned(), json!({}))).collect();
            item("trees", None, id, json!({"nodes": nodes}))
        };
        let inner = |id: &str, tree: &str| item("nodes", Some("InnerTreeEvaluatorNode"), id, json!({"tree": tree}));
        let items = vec![
            item("user", None, "u", json!({})),
            item("userGroup", None, "a", json!({"subgroups": ["B"]})),
            item("userGroup", None, "b", json!({"subgroups": ["c"]})),
            item("userGroup", None, "c", json!({})),
            tree("A", &["n1"]),
            tree("B", &["n2"]),
            tree("C", &[]),
            tree("Loop", &["n3"]),
            item("nodes", Some("PageNode"), "p", json!({})),
            inner("n1", "B"),
            inner("n2", "C"),
            inner("n3", "Loop"),
            item("policy", None, "p", json!({})),
            item("application", Some("OAuth2Client"), "web", json!({})),
            item("script", None, "s", json!({})),
            item("realm", None, "L2EvYg", json!({"name": "b", "parentPath": "/a"})),
            item("realm", None, "L3o", json!({"name": "z", "parentPath": "/"})),
        ];
        let ordered = ordered(items);
        let told: Vec<String> = ordered.iter().map(ToString::to_string).collect();
        let inner = "InnerTreeEvaluatorNode";
        let expected = [
            "realm L3o".to_owned(),
            "realm L2EvYg".to_owned(),
            "script s".to_owned(),
            "OAuth2Client web".to_owned(),
            format!("{inner} n1"),
            format!("{inner} n2"),
            format!("{inner} n3"),
            "PageNode p".to_owned(),
            "journey C".to_owned(),
            "journey B".to_owned(),
            "journey A".to_owned(),
            "journey Loop".to_owned(),
            "user u".to_owned(),
            "group c".to_owned(),
            "group b".to_owned(),
            "group a".to_owned(),
            "policy p".to_owned(),
        ];
        assert_eq!(told, expected);
    }
}
