//! The ways in which the rows for a protocol mapper give less than the mapper did in Keycloak.

use super::{
    export::Export,
    mapping::{Mapper as Declared, Mapping},
    unknown,
};
use crate::users::json::text;
use quorate_app::state::user_profile::MAIL;
use quorate_tokens::{
    keycloak::mapper::{Mapper, Source},
    settings::claim_mappings::Place,
};

/// Names a mapper, with the claim or the roles that it is about.
pub(super) fn description(declared: Declared<'_>) -> String {
    let name = text(&declared.declaration["name"]);
    let owner = declared.scope.map(|scope| format!(" of the scope {scope}")).unwrap_or_default();

    let subjects = [declared.claim(), declared.config("role"), declared.config("new.role.name"), declared.audience()];
    let subjects = Vec::from_iter(subjects.into_iter().filter(|subject| !["", name].contains(subject)));

    if subjects.is_empty() {
        format!("the mapper {name}{owner}")
    } else {
        format!("the mapper {name}{owner} ({})", subjects.join(", "))
    }
}

/// Describes the settings of a mapper that its rows cannot have.
pub(super) fn of_settings(mapping: &Mapping<'_>, declared: Declared<'_>) -> Vec<String> {
    let mut settings = unknown::of_mapper(declared.declaration);

    // Here, introspection has the claims of the access token.
    let is_in_token = mapping.places(declared).contains(&Place::AccessToken);
    if declared.is_introspected() != is_in_token {
        settings.push("its own rule for introspection");
    }

    if [declared.config("claim.value"), declared.audience()].iter().any(|value| value.contains("${")) {
        settings.push("the value of its variable");
    }

    settings.into_iter().map(|setting| format!("of {}, {setting}", description(declared))).collect()
}

/// Describes the audience that a mapper adds to ID tokens, which are only for their client here.
pub(super) fn of_audience(mapping: &Mapping<'_>, declared: Declared<'_>) -> Option<String> {
    let is_for_others = !["", mapping.client_id].contains(&declared.audience());
    let is_lost = is_for_others && declared.config("id.token.claim") == "true";

    is_lost.then(|| format!("of {}, the audience in ID tokens", description(declared)))
}

/// Describes the values that a row does not find here.
pub(super) fn of_values(export: &Export, row: &Mapper) -> Option<String> {
    let (Source::Attribute(name) | Source::JsonAttribute(name)) = &row.source else { return None };
    let claim = row.claim();

    if name == MAIL.name && row.path != ["email"] && export.has_unverified_addresses {
        return Some(format!("the claim {claim} of users whose email address is not verified"));
    }

    let is_of_groups = export.hierarchy.has_group_attribute(name.strip_prefix("custom-").unwrap_or(name));
    is_of_groups.then(|| format!("the values of the claim {claim} that come from attributes of groups"))
}
