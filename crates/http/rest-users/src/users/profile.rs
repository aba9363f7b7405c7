//! Attributes of a user: which exist, how they are stored, and which are shown.
//!
//! | behaviour                                 | code                      |
//! |-------------------------------------------|---------------------------|
//! | every attribute is an array of strings    | `attribute`               |
//! | `kbaInfo` is an array of objects          | [`kba_shown`]             |
//! | attribute names ignore letter case        | `canonical`, [`Profiles`] |
//! | passwords are never returned              | [`shown`], [`Profiles`]   |
//! | `roles` only in one's own profile         | [`roles`]                 |
//! | `dn`, `objectClass`, `universalid`, dates | `computed`                |

use super::{
    as_export,
    blocks::{self, BLOCKED_BY},
};
use quorate_app::{
    identity::caller::{Caller, Role},
    state::{
        attributes::{
            self, MAX_PROFILE_BYTES, canonical,
            unverified::{self, UNVERIFIED_ATTRIBUTES},
        },
        email::Writer,
        managers::{MANAGED_BY, Manager, exported::SOURCES},
        principal::{NAME_INITIAL, PRESENT_NAME, initial, universal_id, user_dn, user_id, user_name},
        privileges::Privilege,
        settings::levels,
        user_profile::{self, WrittenBy},
        views::{Row, Scalar, StoredRows, Views},
    },
};
use quorate_crest::{
    Error, Item, Object,
    scan::{FieldLocation, Rows},
};
use quorate_crypto::passwords::is_secret;
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, RealmPath};
use serde_json::{Value, json};
use std::{borrow::Cow, sync::Arc};

pub use quorate_app::state::attributes::stamped;

/// Name of the password in the API, and of the stored password hash.
pub const PASSWORD: &str = user_profile::PASSWORD.name;

/// Attribute with security questions for a forgotten password. The answers are stored as hashes.
pub use quorate_authn::questions::QUESTIONS as KBA;

/// Read-only members. They are accepted in a request if their value is unchanged.
const READ_ONLY: &[&str] = &[
    user_profile::CREATED.name,
    "dn",
    KBA,
    user_profile::MODIFIED.name,
    "objectClass",
    "realm",
    "roles",
    user_profile::SUBJECT.name,
    "universalid",
    user_profile::USERNAME.name,
];

/// Converts a value to its stored form: an array of strings.
pub fn attribute(name: &str, value: &Value) -> Result<Value, Error> {
    let values = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
    Error::at_most(name, values.len(), attributes::MAX_VALUES, "values")?;
    let longest = values.iter().filter_map(Value::as_str).map(str::len).max().unwrap_or_default();
    Error::at_most(name, longest, attributes::MAX_VALUE_BYTES, "bytes in a value")?;
    attributes::stored(name, value).ok_or_else(|| Error::invalid_value(name))
}

/// Returns the value of a member that has exactly one.
pub fn text(value: &Value) -> Option<&str> {
    match value {
        Value::String(text) => Some(text),
        Value::Array(values) => match values.as_slice() {
            [Value::String(text)] => Some(text),
            _ => None,
        },
        _ => None,
    }
}

/// Parsed content of a user.
pub struct Changes<'c> {
    /// User name in the content; callers compare it with the path.
    pub username: Option<&'c str>,
    /// New password.
    pub password: Option<&'c str>,
    attributes: Vec<(String, Value)>,
}

impl<'c> Changes<'c> {
    /// Parses `content`. `current` is the profile as the API shows it: read-only members may be sent back unchanged.
    ///
    /// # Errors
    /// 400 for an unknown member or an invalid value.
    pub fn of(content: &'c Object, current: &Object) -> Result<Self, Error> {
        let mut changes = Self { username: None, password: None, attributes: Vec::new() };
        for (name, value) in content {
            if ["_id", "_rev", BLOCKED_BY, MANAGED_BY, SOURCES].contains(&name.as_str()) {
                continue;
            }
            if name.eq_ignore_ascii_case(user_profile::USERNAME.name) {
                changes.username = Some(text(value).ok_or_else(|| Error::bad_request("Identity name not provided"))?);
            } else if name.eq_ignore_ascii_case(PASSWORD) {
                let password = text(value).filter(|password| is_secret(password));
                changes.password = Some(password.ok_or_else(|| Error::invalid_value(PASSWORD))?);
            } else if name == UNVERIFIED_ATTRIBUTES {
                changes.attributes.push((unverified::STORED.to_owned(), attribute(name, value)?));
            } else if let Some(known) = canonical(name) {
                let value = attribute(&known, value)?;
                if changes.attributes.iter().any(|(other, _)| other.eq_ignore_ascii_case(&known)) {
                    return Err(Error::invalid_value(&known)); // the same attribute in two spellings
                }
                changes.attributes.push((known.into_owned(), value));
            } else if !READ_ONLY.contains(&name.as_str()) || current.get(name) != Some(value) {
                return Err(Error::invalid_attribute(
                    user_profile::editable().chain([PASSWORD, user_profile::USERNAME.name]),
                ));
            }
        }
        Ok(changes)
    }

    /// Returns the new value of an attribute.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value)
    }

    /// Removes an attribute from the changes.
    pub fn remove(&mut self, name: &str) {
        self.attributes.retain(|(known, _)| known != name);
    }

    /// Marks the email addresses in the content as verified, unless the content says which are not. So a profile that
    /// an administrator reads and writes back keeps its state.
    pub fn verify_addresses(&mut self) {
        let unverified = user_profile::UNVERIFIED_MAIL.name;
        if self.get(user_profile::MAIL.name).is_some() && self.get(unverified).is_none() {
            self.attributes.push((unverified.to_owned(), json!([])));
        }
    }

    /// Marks the attributes in the content as verified for the user `body`, unless the content says which are not.
    pub fn verify_attributes(&mut self, body: &Object) {
        if self.get(unverified::STORED).is_some() {
            return;
        }

        let is_written = |listed: &&str| self.attributes.iter().any(|(name, _)| name.eq_ignore_ascii_case(listed));
        let remaining: Value = unverified::names(body).filter(|listed| !is_written(listed)).collect();
        self.attributes.push((unverified::STORED.to_owned(), remaining));
    }

    /// Removes the attributes whose values equal those in `body`.
    pub fn differing(&mut self, body: &Object) {
        let none = json!([]);
        self.attributes.retain(|(name, value)| {
            let stored = body.iter().find(|(stored, _)| stored.eq_ignore_ascii_case(name)).map(|(_, value)| value);
            stored.unwrap_or(&none) != value
        });
    }

    /// Whether no other attributes than these change.
    pub fn is_limited_to(&self, names: &[&str]) -> bool {
        self.attributes.iter().all(|(name, _)| names.contains(&name.as_str()))
    }

    /// Returns the first attribute that users may not change themselves.
    pub fn beyond_own(&self) -> Option<&str> {
        self.attributes.iter().map(|(name, _)| name.as_str()).find(|name| !attributes::is_own(name))
    }

    /// Returns name and new value of the first attribute whose change needs the current password.
    pub fn protected(&self) -> Option<(&str, &Value)> {
        let found = self
            .attributes
            .iter()
            .find(|(name, _)| user_profile::written_by(name) == Some(WrittenBy::UserWithPassword));
        found.map(|(name, value)| (name.as_str(), value))
    }

    /// Writes the attributes into a stored body and removes empty ones.
    ///
    /// # Errors
    /// 400 if the profile becomes too large.
    pub fn apply(self, body: &mut Object, writer: Writer<'_>) -> Result<(), Error> {
        match attributes::apply(body, self.attributes, writer) {
            true => Ok(()),
            false => Err(Error::bad_request(format!("A profile cannot hold more than {MAX_PROFILE_BYTES} bytes"))),
        }
    }
}

/// Returns a member that is not stored as it is shown.
fn computed(realm: &RealmPath, id: &str, body: &Object, member: &str) -> Option<Value> {
    let name = Some(user_name(body)).filter(|name| !name.is_empty()).unwrap_or(id);
    let has_id_as_name = user_id(name) == user_id(id);

    Some(match member {
        "realm" => realm.as_str().into(),
        "universalid" => json!([universal_id(realm, &DocumentKey::new(realm, Kind::User, id))]),
        "dn" if has_id_as_name => json!([user_dn(realm, id)]),
        "dn" => json!([user_dn(realm, &user_id(name))]),
        "subject" => {
            let spelled_id = user_profile::USERNAME.stored(body).filter(|_| !has_id_as_name);
            user_profile::SUBJECT.stored(body).or(spelled_id)?.clone()
        }
        BLOCKED_BY => blocks::shown(body)?,
        MANAGED_BY => Manager::of(body).to_string().into(),
        UNVERIFIED_ATTRIBUTES => body.get(unverified::STORED)?.clone(),
        "objectClass" => json!(["top", "person", "inetorgperson"]),
        _ => return None,
    })
}

/// Members that [`computed`] returns.
const COMPUTED: [&str; 8] =
    ["realm", "universalid", "dn", "objectClass", "subject", BLOCKED_BY, MANAGED_BY, UNVERIFIED_ATTRIBUTES];

/// Stored members that are never shown, or only in one's own profile.
const HIDDEN: [&str; 3] = [PASSWORD, "roles", KBA];

/// Whether a stored member is hidden: one of [`HIDDEN`], or internal data of the authentication (`_…`).
fn is_hidden(name: &str) -> bool {
    name.starts_with('_') || HIDDEN.contains(&name)
}

/// Returns a stored user as the API shows it, without the password hash. Every response with a user must use this
/// function.
pub fn shown(key: &DocumentKey, revision: LogPosition, body: &Object) -> Item {
    let mut content: Object =
        body.iter().filter(|(name, _)| !is_hidden(name)).map(|(name, value)| (name.clone(), value.clone())).collect();
    for member in COMPUTED {
        content.extend(computed(&key.realm, &key.id, body, member).map(|value| (member.to_owned(), value)));
    }

    // A copy that is written back later must not take the account from a system that has adopted it since.
    if Manager::of(body) == Manager::Administrator || levels::is_too_new(MANAGED_BY) {
        content.remove(MANAGED_BY);
    }

    let name = user_name(body);
    if let Some(shown) = content.get_mut(user_profile::USERNAME.name) {
        *shown = name.into();
    }
    Item::new(name, Some(revision), content)
}

/// Adds the members that users see only in their own profile.
pub fn own(item: &mut Item, caller: &Caller, body: &Object) {
    item.content.insert("roles".into(), roles(caller).into());
    if let Some(kba) = body.get(KBA) {
        item.content.insert(KBA.into(), kba_shown(kba));
    }
}

/// Returns the roles that tell a console what to offer to the caller.
pub fn roles(caller: &Caller) -> Vec<&'static str> {
    let realm = caller.realm();
    if caller.role == Role::Administrator {
        return vec!["ui-global-admin", "ui-realm-admin"];
    }
    let mut roles = Vec::new();
    if caller.privileges_in(realm).has(Privilege::RealmAdmin) {
        if *realm == RealmPath::root() {
            roles.push("ui-global-admin");
        }
        roles.push("ui-realm-admin");
    }
    roles.push("ui-self-service-user");
    roles
}

/// Returns the security questions without their answers.
pub fn kba_shown(stored: &Value) -> Value {
    let question = |entry: &Value| {
        let members = entry.as_object().into_iter().flatten().filter(|(name, _)| *name != "answer");
        Value::Object(members.map(|(name, value)| (name.clone(), value.clone())).collect())
    };
    stored.as_array().into_iter().flatten().map(question).collect()
}

/// Number of renamed users with one initial from which a search by the beginning of a name reads all users instead.
const MAX_RENAMED: usize = 20_000;

/// Searchable view of the users of a realm.
#[derive(Clone)]
pub struct Profiles {
    /// The realm.
    pub realm: RealmPath,
    /// Format level of the cluster.
    pub level: FormatLevel,
    /// The views, if the results are in the form of an export.
    pub export: Option<Arc<Views>>,
}

impl Rows for Profiles {
    fn is_id(&self, member: &str) -> bool {
        member.eq_ignore_ascii_case(user_profile::USERNAME.name) || member.eq_ignore_ascii_case("name")
    }

    fn takes_patterns(&self) -> bool {
        true
    }

    fn name<'r>(&self, row: &'r Row) -> Cow<'r, str> {
        match row.members().get(PRESENT_NAME).and_then(|mut values| values.next()) {
            Some(Scalar::Ascii(name) | Scalar::Text { whole: name, .. }) => {
                user_id(&String::from_utf8_lossy(name)).into()
            }
            _ => Cow::Borrowed(&row.folded),
        }
    }

    fn renamed(&self, rows: &StoredRows, start: &str) -> Option<Vec<Arc<str>>> {
        let ids: Vec<Arc<str>> = rows.ids_with(NAME_INITIAL, &initial(start)).take(MAX_RENAMED + 1).collect();
        (ids.len() <= MAX_RENAMED).then_some(ids)
    }

    fn holders(&self, rows: &StoredRows, name: &str) -> Option<Vec<Arc<str>>> {
        Some(rows.ids_with(PRESENT_NAME, name).collect())
    }

    fn has_all(&self) -> bool {
        true
    }

    fn place<'m>(&self, member: &'m str) -> FieldLocation<'m> {
        if member == "_id" || self.is_id(member) {
            return FieldLocation::FirstStored(PRESENT_NAME, user_profile::USERNAME.name);
        }
        if member == "_rev" || COMPUTED.iter().any(|name| name.eq_ignore_ascii_case(member)) {
            return FieldLocation::Made;
        }
        // Letter case is ignored, because the search in the document ignores it too.
        if is_hidden(member) || HIDDEN.iter().any(|name| name.eq_ignore_ascii_case(member)) {
            return FieldLocation::Nowhere;
        }
        FieldLocation::Stored(member)
    }

    fn member<'r>(&self, row: &'r Row, member: &str) -> Option<Cow<'r, Value>> {
        let body = row.entry.json();
        if member == "_id" || self.is_id(member) {
            return body.get(PRESENT_NAME).or(user_profile::USERNAME.stored(body)).map(Cow::Borrowed);
        }
        if member == "_rev" {
            return Some(Cow::Owned(row.entry.document.revision.0.to_string().into()));
        }
        let body = body.as_object()?;
        if let Some(computed) = COMPUTED.into_iter().find(|name| name.eq_ignore_ascii_case(member)) {
            return self::computed(&self.realm, &row.id, body, computed).map(Cow::Owned);
        }
        let found = body.get_key_value(member);
        let (name, value) = found.or_else(|| body.iter().find(|(name, _)| name.eq_ignore_ascii_case(member)))?;
        (!is_hidden(name)).then_some(Cow::Borrowed(value))
    }

    fn item(&self, row: &Row) -> Item {
        let key = DocumentKey { realm: self.realm.clone(), kind: Kind::User, id: row.id.clone() };
        let empty = Object::new();
        let body = row.entry.json().as_object().unwrap_or(&empty);

        let mut item = levels::sync_scope(self.level, || shown(&key, row.entry.document.revision, body));
        if let Some(views) = &self.export {
            as_export::add_sources(views, &self.realm, &mut item, body);
        }
        item
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::state::views::{Entry, Ordered};
    use quorate_raft::Document;
    use std::sync::Arc;

    /// `place` agrees with what `member` returns for each row, and hidden members cannot be searched.
    #[test]
    fn members_are_where_they_are_said_to_be() {
        let body = json!({"username": "Al", "cn": ["A", "É"], "mail": [], "frAttr": 1, PASSWORD: "$argon2id$x", "roles": ["r"],
            KBA: [{"answer": "x"}], "_lockout": "x", (user_profile::CREATED.name): ["20240108232723Z"]});
        let document = Document {
            body: Arc::from(body.to_string().into_bytes()),
            revision: LogPosition(3),
            generation: LogPosition(0),
            references: Vec::new(),
        };
        let mut rows = Ordered::default();
        rows.set(&"al".into(), Some(Arc::new(Entry::new(Arc::new(document)))));
        let (realm, row) = (RealmPath::root(), rows.iter().next().expect("one row"));
        let profiles = Profiles { realm, level: FormatLevel::LATEST, export: None };
        let names = ["_id", "_rev", "name", "createTimestamp", "sn", "_lockout", "_", "realm", "dn", "objectClass"];
        for name in names.into_iter().chain(body.as_object().expect("an object").keys().map(String::as_str)) {
            for name in [name.to_owned(), name.to_uppercase()] {
                let hidden =
                    [PASSWORD, "roles", "kbaInfo", "_lockout", "_"].iter().any(|h| h.eq_ignore_ascii_case(&name));
                let found = profiles.member(row, &name);
                match profiles.place(&name) {
                    FieldLocation::Nowhere => assert!((hidden || name.starts_with('_')) && found.is_none(), "{name}"),
                    FieldLocation::Stored(stored) | FieldLocation::FirstStored(_, stored) => {
                        assert!(!hidden, "{name}");
                        let stored =
                            row.members().get(stored).map(|values| format!("{:?}", values.collect::<Vec<_>>()));
                        let expected = found.map(|value| {
                            let document = json!({"x": value});
                            let members = quorate_app::state::views::Members::parse(document.to_string().as_bytes());
                            format!("{:?}", members.get("x").into_iter().flatten().collect::<Vec<_>>())
                        });
                        assert_eq!(stored, expected, "{name}");
                    }
                    FieldLocation::Made => assert!(!hidden && found.is_some(), "{name}"),
                }
            }
        }
    }
}
