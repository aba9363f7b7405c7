//! Converts a client to its fields.

use super::{
    attributes::{attributes, completed},
    keys,
    table::{
        ACCEPTED_CLASSES, ALLOWED_GROUPS, ATTRIBUTES, BACKCHANNEL_URI, GRANT_TYPES, LOGOUT_URIS, NEED_TYPE, ORIGINS,
        REDIRECT_URIS, SCOPES, SKIPS_CONSENT, SUBJECT, TYPE, declared_type, entries, get, is_inherited, is_protected,
        is_public, member,
    },
};
use crate::section::Declaration;
use quorate_app::{
    identity::mfa,
    state::{owners::OWNERS, principal::original_name, settings::SettingsGroup},
};
use quorate_crest::Object;
use quorate_policy::api::WORKLOADS;
use quorate_tokens::settings::config::client::{OverrideConfig, SCHEMA};
use serde_json::{Value, json};

/// Returns the short form of a client as `realm-config/agents` shows it. It has no secret, and no field that cannot state
/// the client's value.
pub fn fields(id: &str, client: &Object) -> Object {
    let list = |place| Value::from(entries(client, place));
    let own_list = |name: &str| client.get(name).cloned().unwrap_or_else(|| json!([]));

    let mut fields = vec![
        ("public", Some(is_public(client).into())),
        ("grantTypes", Some(list(GRANT_TYPES))),
        ("redirectUris", Some(list(REDIRECT_URIS))),
        ("origins", Some(list(ORIGINS))),
        ("scopes", Some(list(SCOPES))),
        (OWNERS, Some(own_list(OWNERS))),
        (WORKLOADS, Some(own_list(WORKLOADS))),
        // The short form cannot state any other subject, such as one from Keycloak.
        ("subject", get(client, SUBJECT).filter(|it| it.as_str().map(original_name) == Some(id)).cloned()),
    ];

    if let Some(declared) = declared_type(client) {
        let skips_consent = get(client, SKIPS_CONSENT).is_some_and(|value| *value == true);
        let needs_mfa = match entries(client, ACCEPTED_CLASSES) {
            [] => Some(false),
            [class] if class == mfa::CLASS => Some(true),
            _ => None,
        };

        fields.extend([
            (TYPE, Some(declared.name().into())),
            ("keys", keys::shown(client)),
            ("logoutRedirectUris", Some(list(LOGOUT_URIS))),
            ("backchannelLogoutUri", get(client, BACKCHANNEL_URI).cloned()),
            ("allowedGroups", Some(list(ALLOWED_GROUPS))),
            ("consent", Some(if skips_consent { "skip" } else { "ask" }.into())),
            ("mfa", needs_mfa.map(Value::from)),
        ]);
    }

    fields.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
}

/// Returns the fields of a file for a client.
pub fn declaration(id: &str, client: &Object) -> Declaration {
    let has_type = declared_type(client).is_some();
    let has_secret = is_protected(client, "secret");
    let mut fields = fields(id, client);

    // With their values, a file would undo a later change of the client's agent group.
    let inherited = ATTRIBUTES.into_iter().filter(|(field, place)| *field != TYPE && is_inherited(client, *place));
    let mut kept: Vec<&str> = inherited.map(|(field, _)| field).collect();
    kept.extend(["keys", "mfa"].into_iter().filter(|field| !fields.contains_key(*field)));
    kept.extend(entries(client, GRANT_TYPES).is_empty().then_some("grantTypes"));
    kept.retain(|field| if has_type { *field != "public" } else { !NEED_TYPE.contains(field) });

    // A public client may also have a stored secret.
    kept.extend((has_secret || !has_type).then_some("secret"));

    fields.retain(|name, _| !(kept.contains(&name.as_str()) || (has_type && name == "public")));
    let mut missing = Vec::from_iter(has_secret.then(|| "secret".to_owned()));
    missing.extend(other_settings(id, client, &fields));

    let mut declaration = Declaration { fields, missing }.without_empty(&[OWNERS, WORKLOADS]);
    if has_type {
        declaration =
            declaration.without_empty(&["keys", "redirectUris", "logoutRedirectUris", "origins", "allowedGroups"]);
        declaration.fields.retain(|name, value| !matches!((name.as_str(), &*value), ("mfa", Value::Bool(false))));
    }

    declaration.fields.extend(kept.into_iter().map(|field| (field.to_owned(), json!({"keep": true}))));
    declaration
}

/// Returns the attributes in which a new client with these `fields` would differ from `client`.
fn other_settings(id: &str, client: &Object, fields: &Object) -> Vec<String> {
    let rebuilt = SCHEMA.plain(&completed(&attributes(id, fields, None).unwrap_or_default(), None));
    let has_overrides = get(client, OverrideConfig::provider_overrides_enabled().place()).is_some_and(|it| *it == true);

    let sections =
        SCHEMA.sections.iter().filter(|section| has_overrides || section.name != OverrideConfig::SECTION.name);
    let places = sections.flat_map(|section| section.attributes.iter().map(|attribute| (section.name, attribute.name)));

    let differing =
        places.filter(|place| member(client, *place).is_some() && get(client, *place) != get(&rebuilt, *place));
    differing.map(|(_, name)| name.to_owned()).collect()
}
