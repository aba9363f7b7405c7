//! Layered configuration: settings of a realm override those of the cluster. If neither has a value, the caller applies
//! its default.
//!
//! | topic                                                         | here               |
//! |---------------------------------------------------------------|--------------------|
//! | the realm's document, over the cluster's                      | [`Layers`]         |
//! | `defaults` of the cluster, over other members of its document | [`lookup`], [`merge`] |
//! | an attribute inside or outside of its group                   | [`lookup`]           |
//! | `null` counts as missing                                      | [`lookup`], [`merge`] |
//!
//! All precedence rules are here. Sessions, authentication and the services of `rest` use them.

use crate::{
    settings::{AttributeType, Key},
    views::{Entry, Object, Views},
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Id of the documents with session settings.
pub const SESSION: &str = "session";

/// Id of the documents with authentication settings, including those for client-based sessions.
pub const AUTHENTICATION: &str = "authentication";

/// Id of the documents with the settings of the OAuth 2.0 provider.
pub const PROVIDER: &str = "oauth-oidc";

/// Id of the documents with the settings for users in journeys.
pub const MANAGED_USERS: &str = "managedUsers";

/// Member of the cluster's document that may contain the defaults for realms.
const DEFAULTS: &str = "defaults";

/// Returns the key of a realm's document.
pub fn realm_key(realm: &RealmPath, id: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Service, id)
}

/// Returns the key of the cluster's document.
pub fn cluster_key(id: &str) -> DocumentKey {
    DocumentKey::new(&RealmPath::root(), Kind::GlobalService, id)
}

/// Settings about one topic in one realm, according to the local views. Needs two lookups and copies nothing.
pub struct Layers {
    own: Option<Arc<Entry>>,
    cluster: Option<Arc<Entry>>,
}

impl Layers {
    /// Returns the settings `id` of `realm`.
    pub fn of(views: &Views, realm: &RealmPath, id: &str) -> Self {
        Self { own: views.document(realm, Kind::Service, id), ..Self::of_cluster(views, id) }
    }

    /// Returns the settings `id`, which exist only for the cluster.
    pub fn of_cluster(views: &Views, id: &str) -> Self {
        Self { own: None, cluster: views.document(&RealmPath::root(), Kind::GlobalService, id) }
    }

    /// Returns the first value that `say` finds, with the realm's document first.
    pub fn first<'l, T>(&'l self, say: impl Fn(&'l Entry) -> Option<T>) -> Option<T> {
        [&self.own, &self.cluster].into_iter().flatten().find_map(|entry| say(entry))
    }

    /// Returns the value of attribute `name` in `group`, or `None` if there is none. An empty `group` means a top-level
    /// attribute.
    pub fn value(&self, group: &str, name: &str) -> Option<&Value> {
        self.first(|entry| lookup(entry.json(), group, name))
    }

    /// Returns the value of a declared attribute.
    pub fn get<T: AttributeType>(&self, key: &Key<T>) -> T {
        key.read(self.value(key.section, key.name()))
    }

    /// Returns all settings, merged group by group.
    pub fn merged(&self) -> Object {
        let object = |entry: &Option<Arc<Entry>>| entry.as_ref().and_then(|entry| entry.json().as_object().cloned());
        merge(&object(&self.cluster).unwrap_or_default(), &object(&self.own).unwrap_or_default())
    }
}

/// Returns attribute `name` of one document, from `group` or from the top level, where some releases of AM write it.
pub fn lookup<'b>(body: &'b Value, group: &str, name: &str) -> Option<&'b Value> {
    let within = |body: &'b Value| {
        let grouped = body.get(group).and_then(|group| group.get(name));
        grouped.or_else(|| body.get(name)).filter(|value| !value.is_null())
    };
    body.get(DEFAULTS).and_then(within).or_else(|| within(body))
}

/// Merges a realm's document over the cluster's.
pub fn merge(cluster: &Object, own: &Object) -> Object {
    let mut all = Object::new();
    let defaults = cluster.get(DEFAULTS).and_then(Value::as_object);
    let beside = cluster.iter().filter(|(name, _)| *name != DEFAULTS);
    for (name, value) in beside.chain(defaults.into_iter().flatten()).chain(own) {
        match value {
            Value::Null => {}
            Value::Object(said) => {
                let group = all.entry(name.clone()).or_insert_with(|| Value::Object(Object::new()));
                if let Value::Object(group) = group {
                    group.extend(said.iter().filter(|(_, v)| !v.is_null()).map(|(n, v)| (n.clone(), v.clone())));
                }
            }
            plain => drop(all.insert(name.clone(), plain.clone())),
        }
    }
    all
}

/// Returns all instances of the cluster's `service` and `kind` by name, from this node's views.
pub fn cluster_instances(views: &Views, service: &str, kind: &str) -> Vec<(String, Arc<Entry>)> {
    instances(views, &RealmPath::root(), Kind::GlobalService, &format!("{service}/{kind}/"))
}

/// Returns the instances whose documents have ids that begin with `prefix`, by name.
pub fn instances(views: &Views, realm: &RealmPath, kind: Kind, prefix: &str) -> Vec<(String, Arc<Entry>)> {
    let rows = views.rows(realm, kind);
    let own = rows.iter().filter_map(|row| Some((row.id.strip_prefix(prefix)?.to_owned(), row.entry.clone())));
    own.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn object(value: Value) -> Object {
        value.as_object().cloned().expect("an object")
    }

    #[test]
    fn what_a_realm_says_comes_before_what_the_cluster_says_about_realms() {
        let cluster = json!({
            "g": { "a": 1, "b": 1, "c": 1 }, "top": 1, "beside": 1,
            "defaults": { "g": { "b": 2, "c": null }, "top": 2 },
        });
        let own = json!({ "g": { "a": 3, "b": null }, "top": null });
        let merged = merge(&object(cluster.clone()), &object(own.clone()));
        assert_eq!(Value::Object(merged), json!({ "g": { "a": 3, "b": 2, "c": 1 }, "top": 2, "beside": 1 }));
        for (group, name, value) in [
            ("g", "a", Some(1)),
            ("g", "b", Some(2)),
            ("g", "c", Some(1)),
            ("", "top", Some(2)),
            ("g", "beside", Some(1)),
            ("g", "nosuch", None),
        ] {
            assert_eq!(lookup(&cluster, group, name), value.map(Value::from).as_ref(), "{group}/{name}");
        }
        assert_eq!((lookup(&own, "g", "a"), lookup(&own, "g", "b")), (Some(&json!(3)), None));
    }
}
