//! Compares an object in a file with the version on the server.
//!
//! | difference                                 | meaning                                           |
//! |--------------------------------------------|---------------------------------------------------|
//! | `{"inherited": …, "value": x}` and `x`     | equal                                             |
//! | absent, `null`, `""`, `[]`, `{}`           | equal: no value                                   |
//! | `3600` and `"3600"`                        | equal                                             |
//! | the order of a list                        | equal, except in journeys, scripts and chains     |
//! | `Public` and `public`, in a list of values | equal                                             |
//! | line ends of a script                      | equal                                             |
//! | a member that the server does not know     | ignored: it cannot be stored                      |
//! | a member that nobody can change            | ignored, but reported                             |
//! | a member that the file leaves out          | its default or none, if an update resets it       |
//! | passwords                                  | not readable: checked in another way, or reported |
//!
//! APIs and workload issuers ([`Kind::exact`]) are equal only if all members are, apart from `null` and empty lists.

use super::{Kind, scripts};
use quorate_app::state::directories::GROUP_TIES;
use quorate_app::{
    identity::workloads::config::{BEARER_TOKEN, HAS_BEARER_TOKEN},
    state::owners::OWNERS,
};
use quorate_crest::Object;
use quorate_policy::api::WORKLOADS;
use serde_json::{Map, Value};
use std::collections::HashSet;

/// Whether a member is metadata.
pub fn is_meta(name: &str) -> bool {
    matches!(name, "_id" | "_rev" | "_type" | "_provider" | "_outcomes" | GROUP_TIES)
}

/// Whether a member is a secret, which the server never returns.
pub fn is_secret(name: &str) -> bool {
    matches!(name, "userpassword" | "userPassword" | "password")
}

/// Returns the value of an attribute without its wrapper; `None` if it is empty.
pub fn value(of: &Value) -> Option<&Value> {
    let inner = match of {
        Value::Object(members) if members.get("inherited").is_some_and(Value::is_boolean) => members.get("value")?,
        other => other,
    };
    match inner {
        Value::Null => None,
        Value::String(text) if text.is_empty() => None,
        Value::Array(items) if items.iter().all(Value::is_null) => None,
        Value::Object(members) if members.is_empty() => None,
        some => Some(some),
    }
}

/// Returns the value of the member `name` of a kind that is compared exactly; `None` if it means the same as none.
pub fn exact_value<'v>(name: &str, of: &'v Value) -> Option<&'v Value> {
    // A team with an empty list names no group in access rules, and one without the list names any.
    let is_empty = of.as_array().is_some_and(Vec::is_empty) && name != "allowedGroups";

    (!of.is_null() && !is_empty).then_some(of)
}

/// Whether `all` has each of `some`. Texts are looked up, because a group may have very many members.
fn is_subset(kind: &Kind, some: &[Value], all: &[Value]) -> bool {
    let texts: HashSet<&str> = all.iter().filter_map(Value::as_str).collect();
    some.iter().all(|one| {
        one.as_str().is_some_and(|text| texts.contains(text)) || all.iter().any(|other| same(kind, one, other))
    })
}

fn same(kind: &Kind, one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Array(one), Value::Array(other)) => {
            let fits = |a: &Value, b: &Value| same(kind, a, b);
            match kind.ordered {
                true => one.len() == other.len() && one.iter().zip(other).all(|(a, b)| fits(a, b)),
                false => is_subset(kind, one, other) && is_subset(kind, other, one),
            }
        }
        (Value::Object(one), Value::Object(other)) => {
            let empty = Value::Null;
            let mut names = one.keys().chain(other.keys());
            names.all(|name| {
                let (a, b) = (one.get(name).unwrap_or(&empty), other.get(name).unwrap_or(&empty));
                match (value(a), value(b)) {
                    (None, None) => true,
                    (Some(a), Some(b)) => same(kind, a, b),
                    // Older exports of journeys have no positions of nodes.
                    (Some(only), None) | (None, Some(only)) => {
                        one.contains_key("nodeType") && matches!(name.as_str(), "x" | "y") && *only == 0
                    }
                }
            })
        }
        (Value::String(text), Value::Number(number)) | (Value::Number(number), Value::String(text)) => {
            *text == number.to_string()
        }
        (Value::String(text), Value::Bool(flag)) | (Value::Bool(flag), Value::String(text)) => {
            *text == flag.to_string()
        }
        (one, other) => one == other,
    }
}

/// Server's description of a kind: attributes and defaults.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Described {
    /// `_action=schema`
    pub schema: Option<Object>,
    /// `_action=template`
    pub template: Option<Object>,
}

impl Described {
    /// Whether the server knows the attribute; true if the schema is missing.
    fn knows(&self, section: Option<&str>, name: &str) -> bool {
        let Some(top) = self.schema.as_ref().and_then(|schema| schema.get("properties")?.as_object()) else {
            return true;
        };
        match section {
            // The schema of clients has only AM's sections.
            None => top.contains_key(name) || name == OWNERS,
            // If the schema does not list the attributes of a section, all are allowed.
            Some(section) => self.section(section).is_none_or(|own| own.contains_key(name)),
        }
    }

    /// Whether two strings are the same choice of an attribute, ignoring letter case.
    fn is_spelling(&self, section: Option<&str>, name: &str, one: &Value, other: &Value) -> bool {
        let attribute = match section {
            None => self.schema.as_ref().and_then(|schema| schema.get("properties")?.get(name)),
            Some(section) => self.section(section).and_then(|own| own.get(name)),
        };
        let is_choice = attribute.is_some_and(|attribute| attribute.get("enum").is_some());
        let texts = one.as_str().zip(other.as_str());
        is_choice && texts.is_some_and(|(one, other)| one.eq_ignore_ascii_case(other))
    }

    /// Returns the attributes of a section, if the server describes them.
    pub fn section(&self, name: &str) -> Option<&Object> {
        self.schema.as_ref()?.get("properties")?.get(name)?.get("properties")?.as_object()
    }

    fn default_of(&self, section: Option<&str>, name: &str) -> Option<&Value> {
        let top = self.template.as_ref()?;
        match section {
            None => top.get(name),
            Some(section) => top.get(section)?.get(name),
        }
    }
}

/// Result of a comparison.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Difference {
    /// Attributes with different values.
    pub differs: Vec<String>,
    /// Attributes that the server does not know and cannot store.
    pub unknown: Vec<String>,
    /// Attributes with different values that cannot be changed.
    pub settled: Vec<String>,
    /// Whether the server has values that the file leaves out, and of which only an update shows whether they stay.
    pub is_open: bool,
}

impl Difference {
    /// Compares an object in a file with the server's version.
    pub fn of(kind: &Kind, wanted: &Object, current: &Object, described: &Described) -> Self {
        let mut found = Self::default();
        for name in names(wanted, current) {
            if kind.ignored.contains(&name) {
                continue;
            }
            match (wanted.get(name), current.get(name)) {
                _ if kind.exact && name == HAS_BEARER_TOKEN => {}
                // A write of a client without its bindings keeps them.
                (None, _) if name == WORKLOADS => {}
                (own, theirs) if kind.exact || name == WORKLOADS => {
                    let [own, theirs] = [own, theirs].map(|value| exact_value(name, value?));
                    if name == BEARER_TOKEN || own != theirs {
                        found.differs.push(name.to_owned());
                    }
                }
                (Some(Value::Object(own)), Some(Value::Object(theirs))) if is_section(own, theirs) => {
                    for inner in names(own, theirs) {
                        found.attribute(kind, Some(name), inner, (own.get(inner), theirs.get(inner)), described);
                    }
                }
                pair => found.attribute(kind, None, name, pair, described),
            }
        }
        found
    }

    fn attribute(
        &mut self,
        kind: &Kind,
        section: Option<&str>,
        name: &str,
        (wanted, current): (Option<&Value>, Option<&Value>),
        described: &Described,
    ) {
        let place = || section.map_or_else(|| name.to_owned(), |section| format!("{section}/{name}"));
        let fits = match (wanted.map(value), current.and_then(value)) {
            // The file does not contain the attribute.
            (None, Some(_)) if is_replaced(kind, section, name) => false,
            (None, theirs) => {
                self.is_open |= theirs.is_some() && !(kind.resets && described.template.is_some());
                let default = described.default_of(section, name).and_then(value);
                !kind.resets
                    || described.template.is_none()
                    || match (theirs, default) {
                        (None, _) => true,
                        (Some(theirs), Some(default)) => same(kind, theirs, default),
                        (Some(_), None) => false,
                    }
            }
            (Some(None), None) => true,
            (Some(Some(wanted)), Some(theirs)) => {
                let is_text = kind.member == "script" && name == "script";
                same(kind, wanted, theirs)
                    || described.is_spelling(section, name, wanted, theirs)
                    || (is_text && scripts::is_same(wanted, theirs))
            }
            (Some(Some(_)), None) if current.is_none() && !described.knows(section, name) => {
                self.unknown.push(place());
                true
            }
            (Some(Some(flag)), None) => *flag == Value::Bool(false),
            (Some(None), Some(theirs)) => {
                // An empty value in the file is equal to the default.
                let default = described.default_of(section, name).and_then(value);
                *theirs == Value::Bool(false) || default.is_some_and(|default| same(kind, theirs, default))
            }
        };
        match kind.settled.contains(&name) {
            _ if fits => {}
            true => self.settled.push(place()),
            false => self.differs.push(place()),
        }
    }

    /// Returns notes for the report, about differences that cannot be resolved.
    pub fn notes(self) -> impl Iterator<Item = String> {
        let unknown = self.unknown.into_iter().map(|name| format!("{name} is not known here and left out"));
        let settled = self.settled.into_iter().map(|name| format!("{name} cannot be changed here and stays as it is"));
        unknown.chain(settled)
    }

    /// Whether no update is needed.
    pub fn is_none(&self) -> bool {
        self.differs.is_empty()
    }
}

/// Whether an update removes an attribute that it leaves out.
fn is_replaced(kind: &Kind, section: Option<&str>, name: &str) -> bool {
    kind.replaced.iter().any(|replaced| match section {
        Some(section) => replaced.strip_suffix('/') == Some(section),
        None => *replaced == name,
    })
}

/// Whether these objects are sections with attributes, as opposed to attributes whose value is an object.
fn is_section(own: &Object, theirs: &Object) -> bool {
    !own.contains_key("inherited") && !theirs.contains_key("inherited")
}

fn names<'o>(one: &'o Map<String, Value>, other: &'o Map<String, Value>) -> impl Iterator<Item = &'o str> {
    let more = other.keys().filter(|name| !one.contains_key(*name));
    one.keys().chain(more).map(String::as_str).filter(|name| !is_meta(name) && !is_secret(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn kind(member: &str) -> &'static Kind {
        Kind::of_member(member).expect("a kind")
    }

    fn object(value: Value) -> Object {
        value.as_object().cloned().expect("an object")
    }

    fn differs(member: &str, wanted: Value, current: Value) -> Vec<String> {
        Difference::of(kind(member), &object(wanted), &object(current), &Described::default()).differs
    }

    #[test]
    fn an_empty_list_that_restricts_is_not_a_missing_one() {
        assert_eq!(differs("teams", json!({"allowedGroups": [], "hosts": []}), json!({})), ["allowedGroups"]);

        let denying = json!({"routes": [{"path": "/", "scopes": [], "when": []}]});
        assert_eq!(differs("apis", denying, json!({"routes": [{"path": "/", "scopes": []}]})), ["routes"]);
    }

    #[test]
    fn a_node_without_a_position_stands_at_the_origin() {
        let old = json!({"nodes": {"n": {"nodeType": "PageNode"}}});
        let at = |x: u32| json!({"nodes": {"n": {"nodeType": "PageNode", "x": x, "y": 0}}});
        assert_eq!(differs("trees", old.clone(), at(0)), [""; 0]);
        assert_eq!(differs("trees", old, at(7)), ["nodes/n"]);
    }

    #[test]
    fn what_a_file_takes_out_of_a_policy_or_journey_differs() {
        let current = json!({"actionValues": {"GET": true, "POST": true}, "condition": {"type": "AuthLevel"}});
        assert_eq!(
            differs("policy", json!({"actionValues": {"GET": true}}), current),
            ["actionValues/POST", "condition"]
        );
        let node = json!({"nodeType": "PageNode"});
        assert_eq!(
            differs("trees", json!({"nodes": {"a": node}}), json!({"nodes": {"a": node, "b": node}})),
            ["nodes/b"]
        );
    }

    #[test]
    fn forms_do_not_matter() {
        for (wanted, current) in [
            (
                json!({"c": {"a": ["x", "y"]}}),
                json!({"c": {"a": {"inherited": false, "value": ["y", "x"]}}, "_rev": "1"}),
            ),
            (json!({"c": {"a": 3600}}), json!({"c": {"a": "3600"}})),
            (json!({"c": {"a": null, "b": []}}), json!({"c": {"a": {"inherited": false}}})),
            (json!({"c": {"a": [null]}}), json!({"c": {}})),
            (json!({"c": {"userpassword": "x"}}), json!({"c": {}})),
            (json!({"a": false}), json!({})),
            (json!({"m": {"k": "v"}}), json!({"m": {"k": "v"}})),
            (json!({}), json!({"c": {"a": 1}})),
        ] {
            assert_eq!(differs("application", wanted.clone(), current.clone()), [""; 0], "{wanted} {current}");
        }
        for (wanted, current, names) in [
            (json!({"c": {"a": ["x"]}}), json!({"c": {"a": ["x", "y"]}}), vec!["c/a"]),
            (json!({"c": {"a": 1, "b": 2}}), json!({"c": {"a": 2, "b": 2}}), vec!["c/a"]),
            (json!({"a": true}), json!({}), vec!["a"]),
            (json!({"a": null}), json!({"a": "x"}), vec!["a"]),
        ] {
            assert_eq!(differs("application", wanted.clone(), current.clone()), names, "{wanted} {current}");
        }
        let lists = (json!({"a": ["x", "y"]}), json!({"a": ["y", "x"]}));
        assert_eq!(differs("nodes", lists.0, lists.1), ["a"], "choices have an order");
        assert_eq!(differs("policy", json!({"createdBy": "a"}), json!({"createdBy": "b"})), [""; 0]);
        let texts = ["a;\r\nb;", "a;\nb;\n"].map(|text| json!({"script": scripts::encoded(text)}));
        assert_eq!(differs("script", texts[0].clone(), texts[1].clone()), [""; 0], "line ends");
    }

    #[test]
    fn the_server_tells_what_it_knows_and_what_is_left_out() {
        let described = Described {
            schema: Some(object(json!({"properties": {"c": {"properties": {"a": {}, "b": {}}}, "top": {}}}))),
            template: Some(object(json!({"c": {"a": 1, "b": "default"}}))),
        };
        let wanted = object(json!({"c": {"a": 1, "new": 2, "off": null}, "other": "x", "top": 1}));
        let of = |current: Value| Difference::of(kind("application"), &wanted, &object(current), &described);
        let found = of(json!({"c": {"a": 1, "b": "default"}, "top": 1}));
        assert_eq!((found.differs.len(), found.unknown), (0, vec!["c/new".to_owned(), "other".to_owned()]));
        assert_eq!(of(json!({"c": {"a": 1, "b": "mine"}, "top": 1})).differs, ["c/b"], "an update would reset it");
        let choice = Described {
            schema: Some(object(json!({"properties": {"c": {"properties": {"a": {"enum": ["public", "pairwise"]}}}}}))),
            template: None,
        };
        let spelled = |wanted: &str, current: &str| {
            let [wanted, current] = [wanted, current].map(|text| object(json!({"c": {"a": text}})));
            Difference::of(kind("application"), &wanted, &current, &choice).is_none()
        };
        assert!(spelled("Public", "public") && !spelled("Public", "pairwise"));
        let versions = [json!({"evaluatorVersion": "2.0"}), json!({"evaluatorVersion": "1.0"})].map(object);
        let found = Difference::of(kind("script"), &versions[0], &versions[1], &Described::default());
        assert!(found.is_none());
        assert_eq!(found.notes().collect::<Vec<_>>(), ["evaluatorVersion cannot be changed here and stays as it is"]);
        // Attributes that the server returns are known, whatever its schema contains.
        assert_eq!(of(json!({"c": {"a": 1, "new": 3}, "top": 1})).differs, ["c/new"]);
    }
}
