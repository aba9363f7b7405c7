//! Content of a group: how it is stored, shown and changed.

use super::roster::Roster;
use crate::users::profile::{attribute, text};
use quorate_app::{
    app::WriteError,
    state::{
        groups::{self, EVERYBODY, MAX_MEMBERS, MEMBERS, PRIVILEGES, SUBGROUPS, edit::GroupFull, group_id},
        principal::{group_dn, resolve_user, universal_id, user_dn, user_id},
        privileges::{Privilege, Privileges},
        user_profile::USERNAME,
        views::{Row, StoredRows, Views, offload_administrative},
    },
};
use quorate_crest::{Error, Item, Object, Version, scan::Rows};
use quorate_raft::{DocumentKey, Kind, LogPosition, RealmPath, Rejection, limits::MAX_STEP_RECORDS};
use serde_json::{Value, json};
use std::{borrow::Cow, sync::Arc};

/// Attributes of groups.
const ATTRIBUTES: [&str; 8] = ["businessCategory", "cn", "description", "mail", "o", "ou", "owner", "seeAlso"];

/// Read-only members. They are accepted in a request if their value is unchanged.
const READ_ONLY: [&str; 4] = ["dn", "objectclass", "realm", "universalid"];

/// Stored group.
#[derive(Clone)]
pub struct Stored {
    /// Document key.
    pub key: DocumentKey,
    /// Revision of the document.
    pub revision: LogPosition,
    /// Privileges of the members.
    pub privileges: Privileges,
    /// Members.
    pub roster: Roster,
    /// Stored body.
    pub body: Object,
}

/// Returns all of AM's privileges, each with `true` if it is granted, and the granted extensions.
pub fn privileges(given: Privileges) -> Value {
    let flag = |privilege: Privilege| (privilege.name().to_owned(), Value::Bool(given.has(privilege)));
    Privilege::ALL
        .into_iter()
        .filter(|privilege| !privilege.is_extension() || given.has(*privilege))
        .map(flag)
        .collect()
}

/// Returns the names of the granted privileges in the stored form.
pub fn names(given: Privileges) -> Vec<&'static str> {
    Privilege::ALL.into_iter().filter(|privilege| given.has(*privilege)).map(Privilege::name).collect()
}

/// Returns `former` with the changes in `map`.
///
/// # Errors
/// 400 if `map` does not map privileges to booleans.
pub fn assigned(map: &Value, former: Privileges) -> Result<Privileges, Error> {
    let invalid = || Error::invalid_value(PRIVILEGES);
    map.as_object().ok_or_else(invalid)?.iter().try_fold(former, |given, (name, value)| {
        let privilege = Privileges::from_iter([Privilege::parse(name).ok_or_else(invalid)?]);
        match value.as_bool().ok_or_else(invalid)? {
            true => Ok(given.and(privilege)),
            false => Ok(given.without(privilege)),
        }
    })
}

/// Checks the number of members.
///
/// # Errors
/// 400 if a group cannot have so many.
pub fn check_count(members: usize) -> Result<(), Error> {
    match members <= MAX_MEMBERS {
        true => Ok(()),
        false => Err(Error::bad_request(GroupFull.to_string())),
    }
}

/// Returns the sorted user ids that a list names.
fn members(views: &Views, realm: &RealmPath, list: &Value) -> Result<Vec<Arc<str>>, Error> {
    let invalid = || Error::invalid_value(MEMBERS);
    let list = match list {
        Value::Array(list) => list.as_slice(),
        Value::Null => &[],
        single => std::slice::from_ref(single),
    };
    let one = |value: &Value| {
        let text = value.as_str().filter(|text| !text.is_empty() && text.len() <= 1024).ok_or_else(invalid)?;
        resolve_user(views, realm, text).map(|user| user.id).ok_or_else(|| no_user(text))
    };
    let mut members = list.iter().map(one).collect::<Result<Vec<Arc<str>>, Error>>()?;
    members.sort_unstable();
    members.dedup();
    check_count(members.len())?;
    Ok(members)
}

fn no_user(name: &str) -> Error {
    let name: String = name.chars().take(256).collect();
    Error::bad_request(format!("Identity {name} of type user not found."))
}

/// Converts a refused write to AM's error text, where AM has one.
///
/// # Errors
/// The refusal itself, for the framework's error text.
pub fn refused(error: WriteError) -> Result<Error, WriteError> {
    match error {
        WriteError::Rejected(Rejection::Dangling(key)) if key.kind == Kind::User => Ok(no_user(&key.id)),
        other => Err(other),
    }
}

/// Requested changes of a group.
pub struct Changes {
    /// Group name in the content.
    pub username: Option<String>,
    /// Privileges of the members after the change.
    pub privileges: Privileges,
    members: Vec<Arc<str>>,
    subgroups: Vec<Arc<str>>,
    attributes: Vec<(&'static str, Value)>,
}

impl Changes {
    /// Parses `content`.
    ///
    /// # Errors
    /// 400 for an unknown member or an invalid value.
    pub fn of(views: &Views, content: &Object, stored: &Stored) -> Result<Self, Error> {
        let realm = &stored.key.realm;
        let mut changes = Self {
            username: None,
            privileges: stored.privileges,
            members: stored.roster.members(),
            subgroups: groups::subgroups(&stored.body),
            attributes: Vec::new(),
        };
        let mut listed = false;
        for (name, value) in content.iter().filter(|(name, _)| *name != "_id" && *name != "_rev") {
            let list = match name.as_str() {
                "members" => value.as_object().map(|inner| match inner.iter().next() {
                    None => Ok(None),
                    Some((only, list)) if inner.len() == 1 && only.eq_ignore_ascii_case(MEMBERS) => Ok(Some(list)),
                    Some(_) => Err(Error::invalid_value("members")),
                }),
                other if other.eq_ignore_ascii_case(MEMBERS) => Some(Ok(Some(value))),
                _ => None,
            };
            if let Some(list) = list {
                if let Some(list) = list? {
                    if std::mem::replace(&mut listed, true) {
                        return Err(Error::invalid_value(MEMBERS)); // listed twice, in two places
                    }
                    changes.members = members(views, realm, list)?;
                }
            } else if name.eq_ignore_ascii_case("username") {
                changes.username =
                    Some(text(value).ok_or_else(|| Error::bad_request("Identity name not provided"))?.into());
            } else if name == SUBGROUPS {
                let names: Vec<String> =
                    serde_json::from_value(value.clone()).map_err(|_| Error::invalid_value(name))?;
                changes.subgroups = names.iter().map(|name| user_id(name).into()).collect();
            } else if name == PRIVILEGES {
                changes.privileges = assigned(value, stored.privileges)?;
            } else if let Some(known) = ATTRIBUTES.iter().find(|known| known.eq_ignore_ascii_case(name)) {
                if changes.attributes.iter().any(|(other, _)| other == known) {
                    return Err(Error::invalid_value(known)); // the same attribute in two spellings
                }
                changes.attributes.push((known, attribute(known, value)?));
            } else if !READ_ONLY.contains(&name.as_str()) || computed(&stored.key, name).as_ref() != Some(value) {
                return Err(Error::invalid_attribute(
                    ATTRIBUTES.into_iter().chain(["members", PRIVILEGES, "username"]),
                ));
            }
        }
        Ok(changes)
    }

    /// Writes everything except the members into a stored body and removes empty attributes. Returns the members.
    pub fn apply(self, body: &mut Object) -> Vec<Arc<str>> {
        for (name, value) in self.attributes {
            match value.as_array().is_some_and(Vec::is_empty) {
                true => drop(body.remove(name)),
                false => drop(body.insert(name.to_owned(), value)),
            }
        }
        body.insert(PRIVILEGES.into(), names(self.privileges).into());
        groups::set_subgroups(body, &self.subgroups);
        self.members
    }
}

/// Returns the members that all versions show.
fn common(key: &DocumentKey, body: &Object) -> Object {
    let mut content: Object = body
        .iter()
        .filter(|(name, _)| *name != MEMBERS && *name != PRIVILEGES && !name.starts_with('_'))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    for member in READ_ONLY {
        content.extend(computed(key, member).map(|value| (member.to_owned(), value)));
    }
    content
}

fn computed(key: &DocumentKey, member: &str) -> Option<Value> {
    Some(match member {
        "realm" => key.realm.as_str().into(),
        "universalid" => json!([universal_id(&key.realm, key)]),
        "dn" => json!([group_dn(&key.realm, &key.id)]),
        "objectclass" => json!(["top", "groupofuniquenames"]),
        _ => return None,
    })
}

fn directory_names(realm: &RealmPath, roster: &Roster) -> Value {
    roster.members().iter().map(|id| Value::from(user_dn(realm, id))).collect()
}

fn item(body: &Object, revision: LogPosition, content: Object) -> Item {
    let name = body.get("username").and_then(Value::as_str).unwrap_or_default();
    Item::new(name, Some(revision), content)
}

/// Formats a group for a single GET.
pub async fn shown(views: &Views, stored: &Stored, version: Version) -> Item {
    let Stored { key, revision, roster, body, .. } = stored;
    let mut content = common(key, body);
    if version < Version(4, 0) {
        content.insert(MEMBERS.into(), directory_names(&key.realm, roster));
    } else {
        let (users, roster) = (views.stored_rows(&key.realm, Kind::User), roster.clone());
        let members = offload_administrative(move || roster.members()).await;
        let name = move |id: &str| users.get(id)?.entry.glance(|user| USERNAME.stored(user).cloned());
        // In pieces, so that other administrative reads get their turns.
        let mut names = Vec::with_capacity(members.len());
        for piece in members.chunks(MAX_STEP_RECORDS).map(<[_]>::to_vec) {
            let name = name.clone();
            let read = move || piece.iter().map(|id| name(id).unwrap_or_else(|| json!(id))).collect::<Vec<_>>();
            names.extend(offload_administrative(read).await);
        }
        content.insert("members".into(), Object::from_iter([(MEMBERS.into(), names.into())]).into());
        content.insert(PRIVILEGES.into(), privileges(stored.privileges));
    }
    item(body, *revision, content)
}

/// Searchable view of the groups of a realm.
#[derive(Clone)]
pub struct Listed(pub RealmPath, pub StoredRows);

impl Rows for Listed {
    fn is_id(&self, member: &str) -> bool {
        member.eq_ignore_ascii_case("username") || member.eq_ignore_ascii_case("name")
    }

    fn takes_patterns(&self) -> bool {
        true
    }

    fn has(&self, row: &Row) -> bool {
        &*row.id != EVERYBODY && group_id(&row.id) == &*row.id
    }

    fn member<'r>(&self, row: &'r Row, member: &str) -> Option<Cow<'r, Value>> {
        let body = row.entry.json();
        if member == "_id" || self.is_id(member) {
            return body.get("username").map(Cow::Borrowed);
        }
        if member == "_rev" {
            return Some(Cow::Owned(row.entry.document.revision.0.to_string().into()));
        }
        if member.eq_ignore_ascii_case(MEMBERS) {
            return Some(Cow::Owned(directory_names(&self.0, &Roster::of(&self.1, &row.id))));
        }
        if let Some(computed) = READ_ONLY.into_iter().find(|name| name.eq_ignore_ascii_case(member)) {
            let key = DocumentKey { realm: self.0.clone(), kind: Kind::Group, id: row.id.clone() };
            return self::computed(&key, computed).map(Cow::Owned);
        }
        let known = ATTRIBUTES.iter().find(|known| known.eq_ignore_ascii_case(member))?;
        body.get(*known).map(Cow::Borrowed)
    }

    fn item(&self, row: &Row) -> Item {
        let key = DocumentKey { realm: self.0.clone(), kind: Kind::Group, id: row.id.clone() };
        let body = &groups::body(&row.entry.document);
        let mut content = common(&key, body);
        content.insert(MEMBERS.into(), directory_names(&self.0, &Roster::of(&self.1, &row.id)));
        item(body, row.entry.document.revision, content)
    }
}

/// Returns the JSON schema for consoles.
pub fn schema() -> Value {
    let list = |name: &str| (name.to_owned(), json!({"title": name, "type": "array", "items": {"type": "string"}}));
    let mut properties: Object = ATTRIBUTES.into_iter().map(list).collect();
    properties.insert("username".into(), json!({"title": "Group name", "type": "string", "required": true}));
    let (_, members) = list(MEMBERS);
    properties.insert("members".into(), json!({"type": "object", "properties": {MEMBERS: members}}));
    let flag = |privilege: Privilege| (privilege.name().to_owned(), json!({"type": "boolean"}));
    let flags: Object = Privilege::ALL.into_iter().map(flag).collect();
    properties.insert(PRIVILEGES.into(), json!({"type": "object", "properties": flags}));
    json!({"type": "object", "properties": properties})
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::testing;

    #[actix_web::test]
    async fn the_number_of_members_is_limited() {
        let (app, _) = testing::app().await;
        assert_eq!(check_count(MAX_MEMBERS), Ok(()));
        let many: Vec<String> = (0..=MAX_MEMBERS).map(|n| format!("u{n}")).collect();
        let full = Stored {
            key: DocumentKey::new(&"/alpha".into(), Kind::Group, "x"),
            revision: LogPosition(0),
            privileges: Privileges::NONE,
            roster: Roster::default(),
            body: Object::new(),
        };
        let rejection =
            Changes::of(app.views(), &Object::from_iter([("uniqueMember".into(), json!(many))]), &full).err();
        assert_eq!(rejection, Some(Error::bad_request("A group cannot have more than 250000 members")));
    }
}
