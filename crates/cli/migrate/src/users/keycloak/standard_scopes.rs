//! Compares the client scopes that have standard claims here with those that Keycloak creates. An administrator of Keycloak
//! can change their mappers, so a scope's name does not say what it releases.

use crate::users::json::{list, text};
use serde_json::Value;

/// Claims that Keycloak's scopes copy from a user, each with its attribute or property.
const COPIED: [(&str, &str); 18] = [
    ("birthdate", "birthdate"),
    ("email", "email"),
    ("email_verified", "emailVerified"),
    ("family_name", "lastName"),
    ("gender", "gender"),
    ("given_name", "firstName"),
    ("locale", "locale"),
    ("middle_name", "middleName"),
    ("nickname", "nickname"),
    ("phone_number", "phoneNumber"),
    ("phone_number_verified", "phoneNumberVerified"),
    ("picture", "picture"),
    ("preferred_username", "username"),
    ("profile", "profile"),
    ("updated_at", "updatedAt"),
    ("upn", "username"),
    ("website", "website"),
    ("zoneinfo", "zoneinfo"),
];

/// Claims that Keycloak's scopes copy from the session.
const SESSION_NOTES: [&str; 5] = ["auth_time", "client_id", "clientId", "clientAddress", "clientHost"];

/// Claims that a scope releases here.
fn released_by(scope: &str) -> &'static [&'static str] {
    match scope {
        "profile" => &["name", "given_name", "family_name", "preferred_username"],
        "email" => &["email", "email_verified"],
        "address" => &["address"],
        "phone" => &["phone_number"],
        _ => &[],
    }
}

fn claim(mapper: &Value) -> &str {
    match text(&mapper["protocolMapper"]) {
        "oidc-full-name-mapper" => "name",
        "oidc-address-mapper" => "address",
        _ => text(&mapper["config"]["claim.name"]),
    }
}

/// Whether a mapper is as Keycloak creates it, or is about roles or groups, which `claims` converts or reports.
fn is_known(mapper: &Value) -> bool {
    match text(&mapper["protocolMapper"]) {
        "oidc-usermodel-attribute-mapper" | "oidc-usermodel-property-mapper" => {
            COPIED.contains(&(claim(mapper), text(&mapper["config"]["user.attribute"])))
        }
        "oidc-usersessionmodel-note-mapper" => SESSION_NOTES.contains(&claim(mapper)),
        "oidc-address-mapper" => {
            mapper["config"].as_object().into_iter().flatten().all(|(setting, attribute)| {
                setting.strip_prefix("user.attribute.").is_none_or(|part| attribute == part)
            })
        }
        "oidc-acr-mapper"
        | "oidc-allowed-origins-mapper"
        | "oidc-audience-resolve-mapper"
        | "oidc-full-name-mapper"
        | "oidc-organization-membership-mapper"
        | "oidc-sub-mapper"
        | "oidc-group-membership-mapper"
        | "oidc-usermodel-client-role-mapper"
        | "oidc-usermodel-realm-role-mapper" => true,
        _ => mapper["protocol"] == "saml",
    }
}

/// Whether a mapper's claim is switched off for the ID token or for userinfo. Here, it is in both.
fn is_switched_off(mapper: &Value) -> bool {
    mapper["config"]["id.token.claim"] != "true" || mapper["config"]["userinfo.token.claim"] == "false"
}

/// Describes how the `declaration` of a standard scope differs from what the scope gives here.
pub(super) fn differences(declaration: &Value) -> Vec<String> {
    let scope = text(&declaration["name"]);
    let mappers = list(&declaration["protocolMappers"]);

    let changed = mappers.iter().filter(|mapper| !is_known(mapper));
    let changed = changed.map(|mapper| format!("the mapper {} of the scope {scope}", text(&mapper["name"])));

    let is_mapped = |name: &str| mappers.iter().any(|mapper| claim(mapper) == name && !is_switched_off(mapper));
    let withheld = released_by(scope).iter().filter(|name| !is_mapped(name));
    let withheld = withheld.map(|name| format!("the restriction that the scope {scope} gives no claim {name}"));

    changed.chain(withheld).collect()
}
