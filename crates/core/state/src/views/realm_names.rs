//! Index of realms by name and alias, so that a request's realm is found without a scan.

use super::lookup::LookupMap;
use quorate_raft::RealmPath;
use serde_json::Value;
use std::{borrow::Cow, collections::BTreeSet, sync::Arc};

/// Realms by lower-case path or alias. Paths begin with a slash and aliases contain none, so one map holds both.
///
/// Names and aliases are checked for uniqueness when they are written, but two concurrent writers may still create
/// duplicates.
#[derive(Clone, Default)]
pub struct Names(LookupMap<Box<str>, Arc<BTreeSet<RealmPath>>>);

fn folded(name: &str) -> Cow<'_, str> {
    if name.bytes().any(|b| b.is_ascii_uppercase() || !b.is_ascii()) { name.to_lowercase().into() } else { name.into() }
}

fn aliases(body: Option<&Value>) -> impl Iterator<Item = &str> {
    let listed = body.and_then(|body| body.get("aliases")).and_then(Value::as_array);
    listed.into_iter().flatten().filter_map(Value::as_str).filter(|alias| !alias.contains('/'))
}

impl Names {
    /// Whether the top-level realm is the only one.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a path in its stored spelling.
    pub fn path(&self, path: &str) -> Option<RealmPath> {
        if path == "/" {
            return Some(RealmPath::root());
        }
        let names = self.0.pin();
        let found = names.get(&*folded(path)).filter(|_| path.starts_with('/'))?;
        found.iter().find(|realm| realm.as_str() == path).or_else(|| found.first()).cloned()
    }

    /// Returns the realm with this alias.
    pub fn alias(&self, alias: &str) -> Option<RealmPath> {
        if alias.is_empty() || alias.contains('/') {
            return None;
        }
        self.0.pin().get(&*folded(alias)).and_then(|found| found.first().cloned())
    }

    /// Updates the index after a change of the realm at `path`. Calls come from one thread, in log order.
    pub fn changed(&self, path: &str, before: Option<&Value>, now: Option<&Value>) {
        let realm = RealmPath::from(path.to_owned());
        let all = |body: Option<&Value>| -> BTreeSet<String> {
            let own = body.is_some().then_some(path);
            aliases(body).chain(own).map(|name| folded(name).into_owned()).collect()
        };
        let (former, current) = (all(before), all(now));
        // New names are added first, so that names that stay are never missing.
        for name in current.difference(&former) {
            self.update(name, |realms| {
                realms.insert(realm.clone());
            });
        }
        for name in former.difference(&current) {
            self.update(name, |realms| {
                realms.remove(&realm);
            });
        }
    }

    fn update(&self, name: &str, change: impl FnOnce(&mut BTreeSet<RealmPath>)) {
        let names = self.0.pin();
        let mut realms = names.get(name).map_or_else(BTreeSet::new, |known| (**known).clone());
        change(&mut realms);
        if realms.is_empty() {
            names.remove(name);
        } else {
            names.insert(name.into(), Arc::new(realms));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;
    use std::collections::BTreeMap;

    #[test]
    fn names_and_aliases_ignore_case() {
        let names = Names::default();
        assert!(names.is_empty());
        let body = json!({"aliases": ["Alpha.Example.com", "a/b", 7]});
        names.changed("/Alpha", None, Some(&body));
        names.changed("/Alpha/b", None, Some(&json!({"aliases": []})));
        names.changed("/Alpha/Küche", None, Some(&json!({"aliases": []})));
        for (path, found) in [
            ("/alpha/KÜCHE", Some("/Alpha/Küche")),
            ("/", Some("/")),
            ("/Alpha", Some("/Alpha")),
            ("/ALPHA", Some("/Alpha")),
            ("/alpha/B", Some("/Alpha/b")),
            ("alpha.example.com", None),
            ("/nosuch", None),
        ] {
            assert_eq!(names.path(path).as_ref().map(RealmPath::as_str), found, "{path}");
        }
        assert_eq!(names.alias("ALPHA.example.com"), Some("/Alpha".into()));
        assert_eq!((names.alias("/Alpha"), names.alias("a/b"), names.alias("")), (None, None, None));
        names.changed("/Alpha", Some(&body), Some(&json!({"aliases": ["other"]})));
        assert_eq!((names.alias("alpha.example.com"), names.alias("other")), (None, Some("/Alpha".into())));
        names.changed("/Alpha/b", Some(&json!({"aliases": []})), None);
        names.changed("/Alpha/Küche", Some(&json!({"aliases": []})), None);
        names.changed("/Alpha", Some(&json!({"aliases": ["other"]})), None);
        assert!(names.is_empty());
    }

    /// Realms whose names differ only in case can both be found by their exact names.
    #[test]
    fn the_exact_name_wins() {
        let names = Names::default();
        names.changed("/alpha", None, Some(&json!({})));
        names.changed("/Alpha", None, Some(&json!({})));
        assert_eq!((names.path("/alpha"), names.path("/Alpha")), (Some("/alpha".into()), Some("/Alpha".into())));
    }

    proptest! {
        /// After any changes, the index equals one built from the current documents.
        #[test]
        fn changes_leave_no_trace(changes in prop::collection::vec(("/[aAbB]", prop::option::of(prop::collection::vec("[xXy]", 0..3))), 0..30)) {
            let names = Names::default();
            let mut now: BTreeMap<String, Value> = BTreeMap::new();
            for (path, aliases) in changes {
                let body = aliases.map(|aliases| json!({"aliases": aliases}));
                names.changed(&path, now.get(&path), body.as_ref());
                match body {
                    Some(body) => drop(now.insert(path, body)),
                    None => drop(now.remove(&path)),
                }
            }
            let fresh = Names::default();
            for (path, body) in &now {
                fresh.changed(path, None, Some(body));
            }
            for name in ["/a", "/A", "/b", "/B", "/c"] {
                prop_assert_eq!(names.path(name), fresh.path(name));
            }
            for name in ["x", "X", "y"] {
                prop_assert_eq!(names.alias(name), fresh.alias(name));
            }
            prop_assert_eq!(names.is_empty(), now.is_empty());
        }
    }
}
