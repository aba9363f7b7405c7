//! Names the attributes of declared clients and groups as their files do. JSON reports keep the names of the REST API.

use super::diff::Line;
use crate::import::edited_fields::field_of;
use quorate_app::identity::{agent_secret::SECOND_SECRET, mfa};

/// Returns the name of an object, which begins with its kind.
pub fn title(name: &str) -> String {
    name.strip_prefix("OAuth2Client ").map_or_else(|| name.to_owned(), |id| format!("client {id}"))
}

/// Returns the field for an attribute. One that follows from other fields is named without its section.
pub fn field(place: &str) -> &str {
    match (field_of(place), place.split_once('/')) {
        (field, _) if field != place => field,
        (_, Some((section, attribute))) if section.ends_with("ClientConfig") => attribute,
        (_, Some(("members", "uniqueMember"))) => "members",
        _ => place,
    }
}

/// Returns the field and the value of a line.
pub fn line(line: &Line) -> (&str, &str) {
    match field(&line.place) {
        "public" if line.value == r#""Public""# => ("public", "true"),
        "public" => ("public", "false"),
        "consent" => ("consent", if line.value == "true" { r#""skip""# } else { r#""ask""# }),
        "mfa" if line.value.trim_matches('"') == mfa::CLASS => ("mfa", "true"),
        "secret" if line.place == SECOND_SECRET => ("secrets[1]", &line.value),
        field => (field, &line.value),
    }
}
