//! Which attributes of SCIM are which attributes of a user's profile.

use crate::{
    filter::values_at,
    patch::{Operation, Verb},
    schema::USER,
    values::elements,
};
use quorate_app::state::{email, user_profile as own};
use quorate_crest::Object;
use serde_json::{Value, json};

/// Attribute with the email addresses.
pub const EMAILS: &str = "emails";

/// Paths of SCIM, each with its attribute in the profile.
const MAPPED: [(&str, &str); 21] = [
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

/// Returns the values of the profile's attributes. Those of primary elements come first.
fn mapped(attributes: &Object) -> Vec<Vec<Value>> {
    let mut sorted = attributes.clone();
    sorted
        .values_mut()
        .filter_map(Value::as_array_mut)
        .for_each(|list| list.sort_by_key(|element| element["primary"] != true));
    // The claim `name` needs a value, and many clients send only the parts.
    let parts = ["givenName", "familyName"].map(|part| attributes.get("name").and_then(|name| name[part].as_str()));
    let full_name = Some(parts.into_iter().flatten().collect::<Vec<_>>().join(" ")).filter(|name| !name.is_empty());
    let values = |(path, attribute): (&str, &str)| {
        let mut values: Vec<Value> = Vec::new();
        for value in values_at(&sorted, &USER.resolve(path).unwrap_or_default()) {
            values.extend((!values.contains(value)).then(|| value.clone()));
        }
        values.extend(
            full_name.as_deref().filter(|_| values.is_empty() && attribute == own::COMMON_NAME.name).map(Value::from),
        );
        values
    };
    MAPPED.map(values).into()
}

/// Returns the attributes of the profile that change from `former` to `next`. So what was edited here stays until the
/// client changes the same attribute.
pub fn changes(former: Option<&Object>, next: &Object) -> Object {
    let all = MAPPED.iter().zip(mapped(former.unwrap_or(&Object::new()))).zip(mapped(next));
    all.filter(|((_, former), next)| former != next)
        .map(|(((_, name), _), next)| ((*name).to_owned(), next.into()))
        .collect()
}

fn has_address(attributes: &Object, address: &str) -> bool {
    let emails = attributes.get(EMAILS).map(elements).unwrap_or_default();
    emails.iter().filter_map(|element| element["value"].as_str()).any(|own| email::is_same(own, address))
}

/// Returns the new `unverifiedMail` of `user`, if a client that writes `emails` changes `former` to `next`. The client
/// vouches for addresses that it adds, and for withheld ones. It may have read any other from this server.
pub fn unverified_addresses<'u>(user: &'u Value, former: &Object, next: &Object) -> Vec<&'u str> {
    let is_vouched_for = |address: &str| {
        has_address(next, address) && (!has_address(former, address) || email::is_withheld(user, address))
    };
    own::UNVERIFIED_MAIL.all(user).filter(|address| !is_vouched_for(address)).collect()
}

/// Removes the addresses that identify no user from its attributes.
pub fn remove_unverified(user: &Value, attributes: &mut Object) {
    let Some(Value::Array(emails)) = attributes.get_mut(EMAILS) else { return };

    emails.retain(|element| !element["value"].as_str().is_some_and(|address| email::is_unverified(user, address)));
    if emails.is_empty() {
        attributes.remove(EMAILS);
    }
}

/// Returns the attributes of a user whom no client has written yet. A client may match users by address, so it gets
/// only verified ones.
pub fn to_attributes(user: &Value) -> Object {
    let mut attributes = Object::new();
    for (path, name) in MAPPED {
        let (Some(path), values) = (USER.resolve(path), elements(&user[name])) else { continue };
        let (path, value) = match path[..] {
            [list, inner] if inner.name == "value" => (vec![list], json!(values)),
            _ => (path, values.first().cloned().unwrap_or_default()),
        };
        // A value that SCIM cannot express is left out.
        drop(Operation { verb: Verb::Add, path, filter: None, value }.apply(&mut attributes));
    }
    remove_unverified(user, &mut attributes);
    attributes
}
