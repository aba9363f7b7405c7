//! Attributes that an organization assigns to its users, and which of them have a value from another writer.
//!
//! A journey, a script or a thing may copy what the caller has entered. The user's document lists each assigned attribute
//! to which they have added a value. It stays listed when the setting that allowed the write is removed, until a trusted
//! writer replaces or confirms its values.

use super::{OF_THINGS, has_custom_prefix};
use crate::{
    email::Writer,
    user_profile::{self, Document},
};
use serde_json::{Map, Value};

/// Member of a user, in requests and in scripts, that lists these attributes.
pub const UNVERIFIED_ATTRIBUTES: &str = "unverifiedAttributes";

/// The same member in the stored document, where release 0.4 hides it.
pub const STORED: &str = crate::members::UNVERIFIED_ATTRIBUTES.name;

/// Declared attributes that place a user in an organization. The other ones that only administrators write are settings
/// of the account, or start as the user name.
const ASSIGNED: [&str; 14] = [
    user_profile::COUNTRY.name,
    user_profile::COUNTRY_CODE.name,
    user_profile::DEPARTMENT_NUMBER.name,
    user_profile::EMPLOYEE_NUMBER.name,
    user_profile::EMPLOYEE_TYPE.name,
    user_profile::LOCALITY.name,
    user_profile::MANAGER.name,
    user_profile::MSISDN.name,
    user_profile::ORGANIZATION.name,
    user_profile::ORGANIZATION_NAME.name,
    user_profile::ORGANIZATIONAL_UNIT.name,
    user_profile::ROOM_NUMBER.name,
    user_profile::STATE.name,
    user_profile::TITLE.name,
];

/// Whether an attribute is one that an organization assigns, or a custom one. Letter case is ignored.
pub fn is_assigned(name: &str) -> bool {
    let is_of_things = name.get(..OF_THINGS.len()).is_some_and(|start| start.eq_ignore_ascii_case(OF_THINGS));

    ASSIGNED.iter().any(|known| known.eq_ignore_ascii_case(name)) || (has_custom_prefix(name) && !is_of_things)
}

/// Returns the attributes of a user that have a value which no trusted writer has stated.
pub fn names<D: Document>(user: &D) -> impl Iterator<Item = &str> {
    texts(user.field(STORED))
}

/// Whether [`names`] has an attribute, in any letter case.
pub fn is_listed(user: &impl Document, attribute: &str) -> bool {
    names(user).any(|listed| listed.eq_ignore_ascii_case(attribute))
}

/// Returns the stored values of an attribute, whose name may have any letter case.
pub fn values<'u>(user: &'u Map<String, Value>, attribute: &str) -> impl Iterator<Item = &'u str> + use<'u> {
    let in_other_case = || user.iter().find(|(name, _)| name.eq_ignore_ascii_case(attribute)).map(|(_, value)| value);

    texts(user.get(attribute).or_else(in_other_case))
}

pub(crate) fn texts(list: Option<&Value>) -> impl Iterator<Item = &str> {
    list.and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

/// Returns the list that `user` has once the attributes `written` are stored. A trusted writer may state it.
pub(super) fn after_write(user: &Map<String, Value>, written: &[(String, Value)], writer: Writer<'_>) -> Vec<String> {
    let is_trusted = matches!(writer, Writer::Trusted(_));
    if is_trusted && let Some((_, stated)) = written.iter().find(|(name, _)| name == STORED) {
        return texts(Some(stated)).filter(|name| is_assigned(name)).map(str::to_owned).collect();
    }

    let mut listed: Vec<String> = names(user).map(str::to_owned).collect();
    for (name, next) in written.iter().filter(|(name, _)| is_assigned(name)) {
        let is_kept = |value: &str| values(user, name).any(|former| former == value);
        let is_chosen = !is_trusted && !texts(Some(next)).all(is_kept);
        let stays_listed = is_listed(user, name) && texts(Some(next)).any(is_kept);

        if !stays_listed {
            listed.retain(|other| !other.eq_ignore_ascii_case(name));
            listed.extend(is_chosen.then(|| name.clone()));
        }
    }
    listed
}

/// Lists each of these attributes of which the user has a value. Returns whether the list has changed.
pub fn list_those_with_values(user: &mut Map<String, Value>, attributes: &[String]) -> bool {
    let mut listed: Vec<String> = names(&*user).map(str::to_owned).collect();
    let count = listed.len();

    for name in attributes.iter().filter(|name| values(user, name).next().is_some()) {
        if !listed.iter().any(|other| other.eq_ignore_ascii_case(name)) {
            listed.push(name.clone());
        }
    }

    let has_changed = listed.len() > count;
    store(user, listed);
    has_changed
}

/// Removes an attribute from the list, because a trusted writer has confirmed its values.
pub fn confirm(user: &mut Map<String, Value>, attribute: &str) {
    let others = names(&*user).filter(|listed| !listed.eq_ignore_ascii_case(attribute));

    store(user, others.map(str::to_owned).collect());
}

/// Replaces the list.
pub(super) fn store(user: &mut Map<String, Value>, listed: Vec<String>) {
    if listed.is_empty() {
        user.remove(STORED);
    } else {
        user.insert(STORED.to_owned(), listed.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        attributes::{apply, is_own},
        sources::Source,
    };
    use serde_json::json;

    const USER: Writer<'static> = Writer::User { confirmed: &[] };

    fn write(user: &mut Map<String, Value>, writer: Writer<'_>, name: &str, values: &[&str]) -> Vec<String> {
        assert!(apply(user, vec![(name.to_owned(), json!(values))], writer));
        names(&*user).map(str::to_owned).collect()
    }

    #[test]
    fn users_write_no_assigned_attribute_in_their_profile() {
        assert!(ASSIGNED.iter().all(|name| !is_own(name)));
        assert!(["DEPARTMENTNUMBER", "custom-tenant", "frIndexedString1"].into_iter().all(is_assigned));
        assert!(!["uid", "mail", "userpassword", "thingType", "custom-a.b", STORED].into_iter().any(is_assigned));
    }

    #[test]
    fn an_attribute_is_listed_while_it_may_have_a_chosen_value() {
        let source = Source::Administrator;
        let administrator = Writer::Trusted(&source);
        let mut user = Map::new();

        assert_eq!(write(&mut user, administrator, "custom-tenant", &["a", "b"]), [""; 0]);
        assert_eq!(write(&mut user, USER, "custom-tenant", &["a"]), [""; 0], "it only removes a value");
        assert_eq!(write(&mut user, USER, "sn", &["Lee"]), [""; 0]);

        assert_eq!(write(&mut user, USER, "custom-tenant", &["c"]), ["custom-tenant"]);
        assert_eq!(write(&mut user, USER, STORED, &[]), ["custom-tenant"]);
        assert_eq!(write(&mut user, administrator, "custom-Tenant", &["c", "d"]), ["custom-tenant"]);
        assert_eq!(write(&mut user, administrator, "custom-Tenant", &["e"]), [""; 0]);

        assert_eq!(write(&mut user, USER, "title", &["Director"]), ["title"]);
        assert_eq!(write(&mut user, administrator, STORED, &[]), [""; 0]);
        assert!(!user.contains_key(STORED));
    }
}
