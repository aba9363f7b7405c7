//! Which attributes of SCIM are which attributes of a user's profile.

use crate::{groups::SCIM, user_profile as own, views::Object};
use serde_json::Value;

/// Member of a SCIM user with the attributes of the enterprise extension (RFC 7643 §4.3).
pub const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";

/// Paths of SCIM, each with its attribute in the profile.
pub const MAPPED: [(&str, &str); 21] = [
    ("userName", own::UID.name),
    ("name.givenName", own::GIVEN_NAME.name),
    ("name.familyName", own::SURNAME.name),
    ("name.formatted", own::COMMON_NAME.name),
    ("displayName", own::DISPLAY_NAME.name),
    ("title", own::TITLE.name),
    ("userType", own::EMPLOYEE_TYPE.name),
    ("preferredLanguage", own::PREFERRED_LANGUAGE.name),
    ("locale", own::PREFERRED_LOCALE.name),
    ("timezone", own::PREFERRED_TIME_ZONE.name),
    ("emails.value", own::MAIL.name),
    ("phoneNumbers.value", own::TELEPHONE_NUMBER.name),
    ("addresses.formatted", own::POSTAL_ADDRESS.name),
    ("addresses.streetAddress", own::STREET.name),
    ("addresses.locality", own::LOCALITY.name),
    ("addresses.region", own::STATE.name),
    ("addresses.postalCode", own::POSTAL_CODE.name),
    ("addresses.country", own::COUNTRY_CODE.name),
    ("employeeNumber", own::EMPLOYEE_NUMBER.name),
    ("organization", own::ORGANIZATION.name),
    ("department", own::DEPARTMENT_NUMBER.name),
];

/// Returns the distinct values at a path. Those of primary elements come first.
fn values_at(attributes: &Object, path: &str) -> Vec<Value> {
    let (name, inner) = path.split_once('.').map_or((path, None), |(name, inner)| (name, Some(inner)));
    let Some(outer) = attributes.get(name).or_else(|| attributes.get(ENTERPRISE)?.get(name)) else { return Vec::new() };

    let mut elements: Vec<&Value> = outer.as_array().map_or_else(|| vec![outer], |list| list.iter().collect());
    elements.sort_by_key(|element| element["primary"] != true);

    let mut values = Vec::new();
    for value in elements.into_iter().filter_map(|element| inner.map_or(Some(element), |inner| element.get(inner))) {
        if !values.contains(value) {
            values.push(value.clone());
        }
    }
    values
}

/// Returns the values that a SCIM user's attributes give to the profile's attribute for one of the [`MAPPED`] paths.
pub fn values(attributes: &Object, path: &str) -> Vec<Value> {
    let values = values_at(attributes, path);
    if !values.is_empty() || path != "name.formatted" {
        return values;
    }

    // The claim `name` needs a value, and many clients send only the parts.
    let parts = [values_at(attributes, "name.givenName"), values_at(attributes, "name.familyName")].concat();
    let full_name = parts.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(" ");

    Vec::from_iter((!full_name.is_empty()).then(|| full_name.into()))
}

/// Whether a user's profile lacks a value that its SCIM client has sent, or has a further one. Addresses can have several
/// sources, so further ones do not count.
pub fn has_local_edit(user: &Value) -> bool {
    let Some(attributes) = user[SCIM].as_object() else { return false };

    MAPPED.into_iter().any(|(path, name)| {
        let sent = values(attributes, path);
        let stored = user[name].as_array().map_or(&[][..], Vec::as_slice);

        match name == own::MAIL.name {
            true => !sent.iter().all(|address| stored.contains(address)),
            false => !sent.is_empty() && sent != stored,
        }
    })
}
