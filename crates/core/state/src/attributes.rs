//! Attributes of users that are named at run time: which names are valid, how values are stored, and how large a
//! profile may be. [`user_profile`] declares the known attributes.

pub mod unrecorded;
pub mod unverified;

use super::{
    credentials,
    email::{self, Writer},
    layers::Layers,
    managers::imported,
    principal::{PRESENT_NAME, PrincipalId},
    sources::{Source, blocks},
    user_profile::{self, Status, WrittenBy},
};
use serde_json::{Map, Value, json};
use std::borrow::Cow;

/// Maximum number of values of one attribute.
pub const MAX_VALUES: usize = 256;

/// Maximum size of one value, in bytes.
pub const MAX_VALUE_BYTES: usize = 4096;

/// Maximum total size of a user's attributes, in bytes. It keeps a page of a thousand users at a reasonable size.
pub const MAX_PROFILE_BYTES: usize = 256 << 10;

/// Prefixes of custom attributes.
pub(super) const OPEN: &[&str] = &["custom-", "custom_", "fr-attr-", "frIndexed", "frUnindexed", OF_THINGS];

/// Prefix of the attributes that only devices, services and gateways have. Their values may be JSON objects.
const OF_THINGS: &str = "thing";

/// Whether users may change the attribute in their own profile. `name` is its stored spelling.
pub fn is_own(name: &str) -> bool {
    matches!(user_profile::written_by(name), Some(WrittenBy::User | WrittenBy::UserWithPassword))
}

/// Returns the attributes that a realm lets journeys write besides [those of users](is_own). `settings` are those
/// of its service `managedUsers`.
pub fn writable_in_journeys(settings: &Layers) -> impl Iterator<Item = &str> {
    settings.value("", "writableAttributes").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

/// Returns the stored spelling of an attribute's name; `None` if users do not have this attribute.
pub fn canonical(name: &str) -> Option<Cow<'_, str>> {
    if let Some(known) = user_profile::editable().find(|known| known.eq_ignore_ascii_case(name)) {
        return Some(Cow::Borrowed(known));
    }
    has_custom_prefix(name).then_some(Cow::Borrowed(name))
}

/// Whether `name` is valid, and has one of the prefixes of custom attributes.
fn has_custom_prefix(name: &str) -> bool {
    let open = OPEN.iter().any(|prefix| name.get(..prefix.len()).is_some_and(|head| head.eq_ignore_ascii_case(prefix)));
    let legal = name.len() <= 64 && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_');
    open && legal
}

/// Returns the document of a new user, with the attributes that every user has.
pub fn of_new_user(id: &PrincipalId) -> Map<String, Value> {
    let name = id.name();
    let mut body = Map::new();
    for attribute in [user_profile::UID, user_profile::COMMON_NAME, user_profile::SURNAME] {
        attribute.set(&mut body, [name]);
    }
    user_profile::STATUS.set(&mut body, Status::Active);

    user_profile::USERNAME.set(&mut body, &id.spelled());
    if !id.is_name() {
        body.insert(PRESENT_NAME.to_owned(), name.into());
    }
    body
}

/// Returns a string, boolean or number as text.
pub fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => None,
    }
}

/// Converts a value to its stored form, an array of strings; `None` if the attribute cannot have it.
pub fn stored(name: &str, value: &Value) -> Option<Value> {
    let object = |value: &Value| (value.is_object() && name.starts_with(OF_THINGS)).then(|| value.to_string());
    let one = |value: &Value| text(value).or_else(|| object(value)).filter(|text| text.len() <= MAX_VALUE_BYTES);
    let values: Vec<String> = match value {
        Value::Null => Some(Vec::new()),
        Value::Array(values) if values.len() <= MAX_VALUES => values.iter().map(one).collect(),
        single => one(single).map(|text| vec![text]),
    }?;
    if name == user_profile::STATUS.name {
        return match values.as_slice() {
            [status] => Status::parse(status).map(Status::to_json),
            _ => None,
        };
    }
    Some(values.into())
}

/// Writes attributes in their stored form into a user's document, and removes empty ones. Returns whether the profile
/// is small enough. Every write of attributes comes here, so this also records the sources of blocks and of verified
/// email addresses, and which attributes are [`unverified`].
#[must_use]
pub fn apply(body: &mut Map<String, Value>, attributes: Vec<(String, Value)>, writer: Writer<'_>) -> bool {
    let former_size = size(body);
    let verified: Vec<String> = email::verified(body).map(str::to_owned).collect();
    let writes_mail = attributes.iter().any(|(name, _)| name == user_profile::MAIL.name);
    let unverified_attributes = unverified::after_write(body, &attributes, writer);
    imported::note_attributes(body, &attributes, writer.source());

    for (name, value) in attributes {
        if name == user_profile::STATUS.name {
            set_status(body, &value, writer.source());
            continue;
        }

        let stored = body.keys().find(|key| key.eq_ignore_ascii_case(&name)).cloned().unwrap_or(name);
        if value.as_array().is_some_and(Vec::is_empty) {
            body.remove(&stored);
        } else {
            body.insert(stored, value);
        }
    }

    unverified::store(body, unverified_attributes);
    email::after_write(body, &verified, writer);
    email::sources::after_write(body, &verified, writer.source(), writes_mail);
    credentials::unlink_if(body, |user, _, address| {
        address.is_some_and(|address| !email::verified(user).any(|own| email::is_same(own, address)))
    });
    size(body) <= MAX_PROFILE_BYTES.max(former_size)
}

/// Adds or lifts the block of a source, for a status in its stored form.
fn set_status(body: &mut Map<String, Value>, status: &Value, source: &Source) {
    if *status == Status::Active.to_json() {
        blocks::lift_own(body, source);
    } else {
        blocks::add(body, source);
    }
}

/// Returns the size of a profile's attributes. The status does not count, so that a full profile can be locked.
fn size(body: &Map<String, Value>) -> usize {
    let counted = body.iter().filter(|(name, _)| !name.eq_ignore_ascii_case(super::user_profile::STATUS.name));
    let values = counted.flat_map(|(_, value)| value.as_array().into_iter().flatten());
    values.filter_map(Value::as_str).map(str::len).sum()
}

/// Returns the current time in the form `20240108232723Z`.
fn stamp() -> String {
    let now = jiff::Timestamp::from_millisecond(i64::try_from(crate::clock::now().0).unwrap_or(i64::MAX));
    now.unwrap_or_default().strftime("%Y%m%d%H%M%SZ").to_string()
}

/// Sets the time of the last write and, if missing, of the first.
pub fn stamped(body: &mut Map<String, Value>) {
    let now = json!([stamp()]);
    body.entry(user_profile::CREATED.name).or_insert_with(|| now.clone());
    body.insert(user_profile::MODIFIED.name.into(), now);
}
