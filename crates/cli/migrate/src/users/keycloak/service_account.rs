//! The claims that mappers take from a service account. It is no user here, so they become rows with fixed values.

use super::mapping::USER_PROPERTIES;
use crate::users::json::{list, text};
use quorate_tokens::{
    keycloak::mapper::{Mapper, Source},
    settings::claim_mappings::Place,
};
use serde_json::Value;

/// Members of a service account's record that the conversion of its client needs.
pub(super) const MEMBERS: [&str; 8] =
    ["id", "email", "firstName", "lastName", "attributes", "realmRoles", "clientRoles", "groups"];

/// Returns the rows that give the client's own tokens what `mapper` takes from its `account`.
pub(super) fn rows(mapper: &Mapper, account: &Value) -> Vec<Mapper> {
    if !mapper.places.contains(&Place::AccessToken) {
        return Vec::new();
    }

    let as_text = |value: &str| Source::Text(value.to_owned());
    let paths = list(&account["groups"]).iter().map(text);
    let mut sources: Vec<Source> = match &mapper.source {
        Source::Attribute(name) => attribute(account, name).map(as_text).collect(),
        Source::JsonAttribute(name) => {
            attribute(account, name).filter_map(|value| serde_json::from_str(value).ok()).map(Source::Json).collect()
        }
        Source::Subject => account["id"].as_str().into_iter().map(as_text).collect(),
        Source::GroupPaths => paths.map(|path| as_text(&format!("/{}", path.trim_start_matches('/')))).collect(),
        Source::Groups => paths.filter_map(|path| path.rsplit('/').next()).map(as_text).collect(),
        _ => Vec::new(),
    };
    if !mapper.is_list {
        sources.truncate(1);
    }

    let row =
        |source| Mapper { source, places: vec![Place::AccessToken], is_for_service_account: true, ..mapper.clone() };
    sources.into_iter().map(row).collect()
}

/// Returns the values of the attribute that has this name here.
fn attribute<'a>(account: &'a Value, name: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let value = match USER_PROPERTIES.into_iter().find(|(_, here)| *here == name) {
        Some((property, _)) => &account[property],
        None => name.strip_prefix("custom-").map_or(&Value::Null, |name| &account["attributes"][name]),
    };

    value.as_str().into_iter().chain(list(value).iter().filter_map(Value::as_str))
}
