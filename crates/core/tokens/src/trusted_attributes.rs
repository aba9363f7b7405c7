//! The values of a user's attributes that the user cannot have chosen. Only these decide about access to a route.
//!
//! | writer                                            | what counts                                                   |
//! |---------------------------------------------------|---------------------------------------------------------------|
//! | the user, by REST, on a page or in a journey      | of the attributes of the own profile, only verified addresses |
//! | a journey's collectors and providers' mappings    | no attribute in the realm's `writableAttributes`              |
//! | these, scripts and things, at any earlier time    | no attribute that the user's document lists as [`unverified`] |
//! | journeys, under release 0.4                       | no attribute that is still [`unrecorded`] in the realm        |
//! | administrators, imports, SCIM and directories     | every value                                                   |

use quorate_app::state::{
    attributes::{self, unrecorded, unverified},
    email,
    layers::{Layers, MANAGED_USERS},
    records::Unreadable,
    user_profile::{self, MAIL},
    views::{Remembered, Views},
};
use quorate_raft::RealmPath;
use serde_json::Value;
use std::{cell::RefCell, collections::HashMap, rc::Rc};

/// Reason why the values of an attribute do not count. Its text follows the name of the attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Untrusted {
    /// Users have no such attribute.
    #[error("does not exist; use one such as `departmentNumber`, or a custom one such as `custom-tenant`")]
    Unknown,
    /// It is a secret, or data of the account.
    #[error("is data of the account; use `user.subject`, or an attribute such as `employeeNumber`")]
    Operational,
    /// It is part of the profile that users edit.
    #[error(
        "can be changed by users in their profile; use one that only administrators write, such as `employeeNumber`"
    )]
    InProfile,
    /// The realm lets journeys write it.
    #[error(
        "can be chosen by users in journeys; remove it from `writableAttributes` of the service `managedUsers`, or use \
         another one"
    )]
    WritableInJourneys,
    /// Journeys could write it under release 0.4, and not all users who have a value list it yet.
    #[error(
        "could be chosen by users in journeys before the upgrade; wait until the users who have a value list it in \
         `unverifiedAttributes`, which the server logs"
    )]
    Unrecorded,
    /// This user has a value that no trusted writer has stated.
    #[error(
        "has a value that a journey or script may have written; check it, and remove the attribute from the user's \
         `unverifiedAttributes`"
    )]
    Unverified,
}

/// The attributes that count for no user of a realm.
struct Excluded {
    /// Those that journeys may write.
    writable: Vec<String>,
    /// Those that are [`unrecorded`]. If the list is unreadable, all attributes count as such.
    unrecorded: Result<Vec<String>, Unreadable>,
}

type ExcludedByRealm = Rc<RefCell<HashMap<RealmPath, Rc<Excluded>>>>;

thread_local! {
    static EXCLUDED: Remembered<ExcludedByRealm> = const { Remembered::new() };
}

/// Checks that an attribute can count in some realm. Letter case is ignored.
///
/// # Errors
/// Why it cannot.
pub fn check_name(attribute: &str) -> Result<(), Untrusted> {
    if unverified::is_assigned(attribute) || is_mail(attribute) {
        return Ok(());
    }

    let is_declared = user_profile::ALL.iter().any(|declared| declared.name.eq_ignore_ascii_case(attribute));
    match attributes::canonical(attribute) {
        Some(name) if attributes::is_own(&name) => Err(Untrusted::InProfile),
        None if !is_declared => Err(Untrusted::Unknown),
        Some(_) | None => Err(Untrusted::Operational),
    }
}

/// Checks that the users of a realm cannot choose the values of an attribute.
///
/// # Errors
/// Why its values do not count.
pub fn check(views: &Views, realm: &RealmPath, attribute: &str) -> Result<(), Untrusted> {
    check_name(attribute)?;

    // Whoever writes an address, it counts only once it is verified.
    if !is_mail(attribute) && is_among(&excluded(views, realm).writable, attribute) {
        return Err(Untrusted::WritableInJourneys);
    }
    Ok(())
}

/// Returns the values of an attribute that count for a user of the realm. None of them is empty.
///
/// # Errors
/// Why no value counts.
pub fn values<'u>(
    views: &Views,
    realm: &RealmPath,
    user: &'u Value,
    attribute: &str,
) -> Result<impl Iterator<Item = &'u str> + use<'u>, Untrusted> {
    check(views, realm, attribute)?;

    // This ends by itself, so it is no reason to reject a declaration.
    if !excluded(views, realm).unrecorded.as_ref().is_ok_and(|names| !is_among(names, attribute)) {
        return Err(Untrusted::Unrecorded);
    }
    if unverified::is_listed(user, attribute) {
        return Err(Untrusted::Unverified);
    }

    let are_addresses = is_mail(attribute);
    let counts = move |value: &&str| !(value.is_empty() || (are_addresses && email::is_unverified(user, value)));
    let stored = user.as_object().map(|user| unverified::values(user, attribute));

    Ok(stored.into_iter().flatten().filter(counts))
}

fn is_mail(attribute: &str) -> bool {
    attribute.eq_ignore_ascii_case(MAIL.name)
}

fn is_among(names: &[String], attribute: &str) -> bool {
    names.iter().any(|name| name.eq_ignore_ascii_case(attribute))
}

/// Reads the realm's documents once for each thread and version of the documents.
fn excluded(views: &Views, realm: &RealmPath) -> Rc<Excluded> {
    let by_realm = EXCLUDED.with(|remembered| remembered.get(views, Rc::default));
    let mut by_realm = by_realm.borrow_mut();
    if let Some(known) = by_realm.get(realm) {
        return known.clone();
    }

    let settings = Layers::of(views, realm, MANAGED_USERS);
    let writable = attributes::writable_in_journeys(&settings).map(str::to_owned).collect();
    let unrecorded = unrecorded::names(views, realm);

    let excluded = Rc::new(Excluded { writable, unrecorded });
    by_realm.insert(realm.clone(), excluded.clone());
    excluded
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn values_of(user: &Value, attribute: &str) -> Result<Vec<String>, Untrusted> {
        let found = values(&Views::default(), &RealmPath::root(), user, attribute)?;
        Ok(found.map(str::to_owned).collect())
    }

    #[test]
    fn each_attribute_that_does_not_count_has_its_reason() {
        for (attribute, reason) in [
            ("telephoneNumber", Untrusted::InProfile),
            ("DISPLAYNAME", Untrusted::InProfile),
            ("userPassword", Untrusted::Operational),
            ("kbaInfo", Untrusted::Operational),
            ("uid", Untrusted::Operational),
            ("unverifiedMail", Untrusted::Operational),
            ("thingAnything", Untrusted::Operational),
            ("tenant", Untrusted::Unknown),
            ("_managedObject", Untrusted::Unknown),
        ] {
            assert_eq!(check_name(attribute), Err(reason), "{attribute}");
        }
    }

    #[test]
    fn empty_values_and_unverified_ones_do_not_count() {
        let user = json!({
            "custom-Tenant": ["", "acme"], "title": ["Director"], "_unverifiedAttributes": ["title"],
            "mail": ["ada@example.com", "bob@example.com"], "unverifiedMail": ["Bob@example.com"],
        });

        assert_eq!(values_of(&user, "custom-tenant"), Ok(vec!["acme".to_owned()]));
        assert_eq!(values_of(&user, "Mail"), Ok(vec!["ada@example.com".to_owned()]));
        assert_eq!(values_of(&user, "employeeNumber"), Ok(Vec::new()));
        assert_eq!(values_of(&user, "Title"), Err(Untrusted::Unverified));
    }
}
