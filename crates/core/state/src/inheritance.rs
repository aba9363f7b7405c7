//! Attributes that clients and agents inherit from their group.
//!
//! | topic                                                                      | here                      |
//! |----------------------------------------------------------------------------|---------------------------|
//! | `inherited: true` uses the group's current value, in reads and at run time | [`merged`]                |
//! | a group in use cannot be deleted; an assigned one exists                   | the document's references |
//! | never inherited: secret, group, id                                         | `rest::schema`            |
//! | G3, for a status that comes from the group                                 | [`account_state`]              |
//!
//! A document names its group by its only reference to a [`Kind::AgentGroup`]. The member [`INHERITED`] lists the
//! inherited attributes by section. Own values of inherited attributes are not stored.
//!
//! A client that inherits its status has the newer of two generations: its own and its group's. The group's generation
//! advances when the group's status changes. The client's own generation advances when it stops inheriting the status
//! from that group. So the effective generation never moves backwards, and every change of the status invalidates
//! everything that was issued before.

use crate::views::{Entry, Views};
use quorate_raft::{Document, DocumentKey, Kind, LogPosition};
use serde_json::Value;
use std::{
    any::Any,
    borrow::Cow,
    sync::{Arc, PoisonError, RwLock},
};

/// Member that lists the inherited attributes.
pub const INHERITED: &str = "_inherited";

/// Section and name of the attribute with the status of an OAuth 2.0 client.
pub const CLIENT_STATUS: (&str, &str) = ("coreOAuth2ClientConfig", "status");

/// Section and name of the attribute with the status, for each kind of agent.
const STATUS: [(&str, &str); 4] =
    [CLIENT_STATUS, ("", "status"), ("globalWebAgentConfig", "status"), ("globalJ2EEAgentConfig", "status")];

/// Whether a subject is active, and its generation. Sessions and tokens with another generation are invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AccountState {
    /// Whether the subject is active.
    pub active: bool,
    /// Effective generation.
    pub generation: LogPosition,
}

impl AccountState {
    /// State of something that cannot be deactivated.
    pub const ALWAYS: Self = Self { active: true, generation: LogPosition(0) };

    /// Combines this with `other`, on which it depends: active only if both are, with the newer generation.
    #[must_use]
    pub fn with(self, other: Self) -> Self {
        Self { active: self.active && other.active, generation: self.generation.max(other.generation) }
    }
}

/// Returns the key of the group that a document references.
pub fn group_key(document: &Document) -> Option<&DocumentKey> {
    document.references.iter().find(|key| key.kind == Kind::AgentGroup)
}

/// Returns the group of a client or agent, if it has one.
pub fn group(views: &Views, entry: &Entry) -> Option<Arc<Entry>> {
    views.entry(group_key(&entry.document)?)
}

/// Returns the attribute `name` of `section`. An empty section means the body itself.
fn attribute<'b>(body: &'b Value, section: &str, name: &str) -> Option<&'b Value> {
    let group = if section.is_empty() { body } else { body.get(section)? };
    group.get(name)
}

/// Returns section and name of each inherited attribute.
pub fn inherited(body: &Value) -> impl Iterator<Item = (&str, &str)> {
    let sections = body.get(INHERITED).and_then(Value::as_object);
    sections.into_iter().flatten().flat_map(|(section, names)| {
        let names = names.as_array().into_iter().flatten().filter_map(Value::as_str);
        names.map(move |name| (section.as_str(), name))
    })
}

/// Whether the attribute with this section and name is inherited.
pub fn inherits(body: &Value, attribute: (&str, &str)) -> bool {
    inherited(body).any(|place| place == attribute)
}

/// Returns a body with its inherited values. Without a group, the body is unchanged.
pub fn merged<'b>(body: &'b Value, group: Option<&Value>) -> Cow<'b, Value> {
    let Some(group) = group.filter(|_| body.get(INHERITED).is_some()) else {
        return Cow::Borrowed(body);
    };
    let mut whole = body.clone();
    for (section, name) in inherited(body) {
        let target = if section.is_empty() { Some(&mut whole) } else { whole.get_mut(section) };
        if let (Some(Value::Object(target)), Some(value)) = (target, attribute(group, section, name)) {
            target.insert(name.to_owned(), value.clone());
        }
    }
    Cow::Owned(whole)
}

/// Returns the compiled form of a client or agent with its inherited values. `compile` runs once per revision of the
/// document and of its group, and learns whether the group is there. See [`Entry::typed`].
pub fn compiled<T: Any + Send + Sync>(
    entry: &Entry,
    group: Option<&Entry>,
    compile: impl FnOnce(&Value, bool) -> T,
) -> Arc<T> {
    if group_key(&entry.document).is_none() {
        return entry.typed(|own| compile(own, true));
    }
    // Not the revision: a trial shares the entry, and can have another group at the same revision.
    let version = group.map(|group| &group.document);
    let known: Arc<Grouped<T>> = entry.typed(|_| Grouped(RwLock::new(None)));
    // The value is only ever replaced as a whole, so it is valid even if the lock is poisoned.
    let remembered = known.0.read().unwrap_or_else(PoisonError::into_inner).clone();
    if let Some((_, form)) = remembered.filter(|(of, _)| of.as_ref().map(Arc::as_ptr) == version.map(Arc::as_ptr)) {
        return form;
    }
    let form = Arc::new(compile(&merged(entry.json(), group.map(Entry::json)), group.is_some()));
    *known.0.write().unwrap_or_else(PoisonError::into_inner) = Some((version.cloned(), form.clone()));
    form
}

/// Document of a group, if it exists.
type GroupVersion = Option<Arc<Document>>;

/// Compiled form, with the version of the group that was used.
struct Grouped<T>(RwLock<Option<(GroupVersion, Arc<T>)>>);

/// Whether the status is active, taken from the group if the body inherits it. Active by default.
pub fn is_active(body: &Value, group: Option<&Value>) -> bool {
    let source = if inherits_status(body) { group } else { Some(body) };
    // If the group is missing, the status is unknown: deny.
    source.is_some_and(says_active)
}

/// Whether the status in a document is `Active`. That of an agent must include its inherited values.
pub fn says_active(body: &Value) -> bool {
    let status = STATUS.iter().find_map(|(section, name)| attribute(body, section, name));
    status.and_then(Value::as_str).is_none_or(|status| status.eq_ignore_ascii_case("active"))
}

/// Whether the status is inherited from the group.
pub fn inherits_status(body: &Value) -> bool {
    inherited(body).any(|place| STATUS.contains(&place))
}

/// Returns the state of a client or agent, with the attributes it inherits from `group`.
pub fn account_state(entry: &Entry, group: Option<&Entry>) -> AccountState {
    let own = entry.document.generation;
    let Some(group) = group.filter(|_| inherits_status(entry.json())) else {
        let active = *entry.is_active_agent.get_or_init(|| entry.json().is_object() && is_active(entry.json(), None));
        return AccountState { active, generation: own };
    };

    AccountState { active: says_active(group.json()), generation: own.max(group.document.generation) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn entry(body: &Value, generation: u64) -> Entry {
        let body = Arc::from(body.to_string().into_bytes());
        Entry::new(Arc::new(Document {
            body,
            revision: LogPosition(99),
            generation: LogPosition(generation),
            references: Vec::new(),
        }))
    }

    #[test]
    fn only_what_is_inherited_comes_from_the_group() {
        let own = json!({"core": {"a": 1, "b": 2}, "flat": 3, "_inherited": {"core": ["b", "c"], "": ["flat"]}});
        let group = json!({"core": {"a": 10, "b": 20, "c": 30}, "flat": 40, "other": 50});
        let whole = merged(&own, Some(&group)).into_owned();
        assert_eq!(
            (&whole["core"], &whole["flat"], whole.get("other")),
            (&json!({"a": 1, "b": 20, "c": 30}), &json!(40), None)
        );
        assert_eq!(*merged(&own, None), own);
        let hostile = json!({"core": 1, "_inherited": {"core": ["a", 1], "nosuch": ["x"], "": 7}});
        assert_eq!(*merged(&hostile, Some(&group)), hostile);
    }

    #[test]
    fn a_status_stands_under_the_younger_generation_where_it_comes_from() {
        let client = |inherits: bool| {
            let inherited = if inherits { json!({"coreOAuth2ClientConfig": ["status"]}) } else { json!({}) };
            entry(&json!({"coreOAuth2ClientConfig": {}, "_inherited": inherited}), 5)
        };
        let group =
            |status: &str, generation| entry(&json!({"coreOAuth2ClientConfig": {"status": status}}), generation);
        let stands = |active, generation| AccountState { active, generation: LogPosition(generation) };
        assert_eq!(account_state(&client(true), Some(&group("Inactive", 7))), stands(false, 7));
        assert_eq!(account_state(&client(true), Some(&group("Active", 3))), stands(true, 5));
        assert_eq!(account_state(&client(false), Some(&group("Inactive", 7))), stands(true, 5));
        assert_eq!(account_state(&client(true), None), stands(false, 5), "without its group nobody knows");
        for body in
            [json!({"status": "inactive"}), json!({"globalWebAgentConfig": {"status": "Inactive"}}), json!(null)]
        {
            assert!(!account_state(&entry(&body, 1), None).active, "{body}");
        }
        assert!(account_state(&entry(&json!({}), 1), None).active);
    }
}
