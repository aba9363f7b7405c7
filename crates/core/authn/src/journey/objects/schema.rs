//! Types, titles and policies of the attributes that journeys ask for. An attribute that is not listed is a text, so
//! that journeys with attributes of their own run.

use crate::journey::callback::AttributeType;
use quorate_app::state::user_profile;
use serde_json::{Map, Value, json};

/// Longest text of an attribute, bytes.
const MAX_TEXT: usize = 4096;

/// Titles that users see.
const TITLES: &[(&str, &str)] = &[
    ("userName", "Username"),
    (user_profile::GIVEN_NAME.name, "First Name"),
    (user_profile::SURNAME.name, "Last Name"),
    (user_profile::COMMON_NAME.name, "Common Name"),
    (user_profile::DISPLAY_NAME.name, "Display Name"),
    (user_profile::MAIL.name, "Email Address"),
    (user_profile::DESCRIPTION.name, "Description"),
    (user_profile::TELEPHONE_NUMBER.name, "Telephone Number"),
    (user_profile::POSTAL_ADDRESS.name, "Address 1"),
    ("address2", "Address 2"),
    ("city", "City"),
    (user_profile::POSTAL_CODE.name, "Postal Code"),
    ("country", "Country"),
    ("stateProvince", "State/Province"),
    ("preferences/updates", "Send me news and updates"),
    ("preferences/marketing", "Send me special offers and services"),
];

/// Beginnings of names of attributes that are numbers.
const NUMBERS: [&str; 2] = ["frIndexedInteger", "frUnindexedInteger"];

/// Requirement for the value of an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Policy {
    Required,
    MaxLength,
    Address,
    Phone,
}

/// Returns the title of an attribute, or else its name.
pub fn title(name: &str) -> &str {
    TITLES.iter().find(|(known, _)| *known == name).map_or(name, |(_, title)| title)
}

/// Returns the type of an attribute.
pub fn type_of(name: &str) -> AttributeType {
    match name {
        name if name.starts_with("preferences/") => AttributeType::Flag,
        name if NUMBERS.iter().any(|prefix| name.starts_with(prefix)) => AttributeType::Number,
        _ => AttributeType::Text,
    }
}

/// Whether nothing was entered. A box that is not ticked is an answer.
pub fn is_empty(value: &Value) -> bool {
    value.is_null() || value.as_str().is_some_and(|text| text.trim().is_empty())
}

/// Whether `text` looks like the address of a mailbox. Only a mail can tell whether it is one.
fn is_address(text: &str) -> bool {
    let plain = !text.chars().any(|c| c.is_whitespace() || c.is_control() || "<>,;\"".contains(c));
    plain && text.rsplit_once('@').is_some_and(|(name, host)| !name.is_empty() && !host.is_empty())
}

impl Policy {
    /// Returns the policies of an attribute.
    fn of(name: &str, required: bool) -> Vec<Self> {
        let own = match name {
            _ if name == user_profile::MAIL.name => Some(Self::Address),
            _ if name == user_profile::TELEPHONE_NUMBER.name => Some(Self::Phone),
            _ => None,
        };
        let length = (type_of(name) == AttributeType::Text).then_some(Self::MaxLength);
        required.then_some(Self::Required).into_iter().chain(length).chain(own).collect()
    }

    const fn id(self) -> &'static str {
        match self {
            Self::Required => "required",
            Self::MaxLength => "maximum-length",
            Self::Address => "valid-email-address-format",
            Self::Phone => "valid-phone-number",
        }
    }

    const fn requirement(self) -> &'static str {
        match self {
            Self::Required => "REQUIRED",
            Self::MaxLength => "MAX_LENGTH",
            Self::Address => "VALID_EMAIL_ADDRESS_FORMAT",
            Self::Phone => "VALID_PHONE_FORMAT",
        }
    }

    fn accepts(self, value: &Value) -> bool {
        let text = value.as_str().unwrap_or_default();
        match self {
            Self::Required => !is_empty(value),
            Self::MaxLength => text.len() <= MAX_TEXT,
            Self::Address => text.is_empty() || is_address(text),
            Self::Phone => text.chars().all(|c| c.is_ascii_digit() || "+- ()/.".contains(c)),
        }
    }

    fn params(self) -> Value {
        match self {
            Self::MaxLength => json!({ "maxLength": MAX_TEXT }),
            Self::Required | Self::Address | Self::Phone => json!({}),
        }
    }
}

/// Returns the policies of an attribute as clients read them.
pub fn policies(name: &str, required: bool) -> Map<String, Value> {
    let all = Policy::of(name, required);
    let requirements: Vec<_> = all.iter().map(|policy| policy.requirement()).collect();
    let described = all.iter().map(|policy| {
        json!({"policyId": policy.id(), "params": policy.params(), "policyRequirements": [policy.requirement()]})
    });
    let described: Vec<_> = described.collect();
    let shown = json!({"name": name, "policyRequirements": requirements, "policies": described});
    shown.as_object().cloned().unwrap_or_default()
}

/// Returns the requirements that a value does not meet, each as JSON document. Without `validate`, only the value itself
/// is required.
pub fn failed(name: &str, value: &Value, required: bool, validate: bool) -> Vec<String> {
    let checked = Policy::of(name, required).into_iter().filter(|policy| validate || *policy == Policy::Required);
    let failed = checked.filter(|policy| !policy.accepts(value));
    failed
        .map(|policy| json!({"policyRequirement": policy.requirement(), "params": policy.params()}).to_string())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_meet_the_policies_of_their_attribute() {
        let failures = |name: &str, value: Value, required: bool, validate: bool| {
            let failed = failed(name, &value, required, validate);
            let requirement =
                |text: &String| serde_json::from_str::<Value>(text).expect("JSON")["policyRequirement"].clone();
            failed.iter().map(requirement).collect::<Vec<_>>()
        };
        for (name, value, required, validate, expected) in [
            ("mail", json!("a@example.com"), true, true, json!([])),
            ("mail", json!("a b@example.com"), true, true, json!(["VALID_EMAIL_ADDRESS_FORMAT"])),
            ("mail", json!("example.com"), false, true, json!(["VALID_EMAIL_ADDRESS_FORMAT"])),
            ("mail", json!("example.com"), false, false, json!([])),
            ("mail", json!(""), false, true, json!([])),
            ("mail", json!(" "), true, false, json!(["REQUIRED"])),
            ("sn", json!("x".repeat(5000)), true, true, json!(["MAX_LENGTH"])),
            ("telephoneNumber", json!("+47 (55) 12-34"), true, true, json!([])),
            ("telephoneNumber", json!("call me"), true, true, json!(["VALID_PHONE_FORMAT"])),
            ("preferences/updates", json!(false), true, true, json!([])),
            ("frIndexedInteger1", json!(null), true, true, json!(["REQUIRED"])),
            ("frIndexedInteger1", json!(7), true, true, json!([])),
        ] {
            assert_eq!(Value::from(failures(name, value.clone(), required, validate)), expected, "{name} {value}");
        }
        let shown = policies("mail", true);
        assert_eq!(shown["policyRequirements"], json!(["REQUIRED", "MAX_LENGTH", "VALID_EMAIL_ADDRESS_FORMAT"]));
        assert_eq!((title("sn"), title("nickname")), ("Last Name", "nickname"));
    }
}
