//! Checks of a declaration that depend on the realm. [`Api::parse`] has made all others.

use super::conditions;
use quorate_app::state::{
    consensus::Unavailable,
    groups::{EVERYBODY, group_id},
    principal::{original_name, user_id, user_key},
};
use quorate_crest::{Call, Error, warnings};
use quorate_policy::{
    api::{AccessRule, Api, InvalidApi, MAX_KIB, RuleClient, RuleSubject},
    error::excerpt,
};
use quorate_raft::{DocumentKey, FormatLevel, Kind};
use quorate_tokens::settings::privileged::is_privileged;
use serde_json::Value;
use std::collections::BTreeSet;

/// Maximum number of routes that the headers of a response warn of.
const MAX_WARNINGS: usize = 10;

/// Returns the 400 for a field.
pub(super) fn invalid(field: impl Into<String>, problem: impl Into<String>) -> Error {
    InvalidApi { field: field.into(), problem: problem.into() }.into()
}

/// Returns the 400 for a field that names something absent.
pub(super) fn absent(field: impl Into<String>, kind: &str, name: &str) -> Error {
    invalid(field, format!("the realm has no {kind} `{}`", excerpt(original_name(name))))
}

/// Returns the 400 for a declaration that cannot be stored in one log entry.
pub(super) fn too_large() -> Error {
    let advice = "shorten the descriptions in `scopes`, or use fewer entries in `access`, `routes` and `tests`";
    invalid("body", format!("an API has at most {MAX_KIB} KiB as JSON; {advice}"))
}

/// Checks the size of the JSON that would be stored, and that every node can read it.
pub(super) fn check_storable(call: &Call<'_>, api: &Api, body: &Value) -> Result<(), Error> {
    let needs_level_7 = api.gateway.strict_paths
        || api.implemented_by.is_some()
        || api.routes.iter().any(|route| route.accepts_websocket_token);

    let needed = if api.gateway.server.is_some() {
        FormatLevel::L8
    } else if needs_level_7 {
        FormatLevel::L7
    } else if !api.is_readable_by_release_0_4() {
        FormatLevel::L6
    } else if api.is_readable_by_release_0_3() {
        FormatLevel::L4
    } else {
        FormatLevel::L5
    };
    if call.app.format_level() < needed {
        return Err(Unavailable::FormatLevel.into());
    }
    if body.to_string().len() <= MAX_KIB << 10 { Ok(()) } else { Err(too_large()) }
}

/// Rejects new scopes that grant a privilege at this server. A scope that the API already has stays valid when the
/// realm's settings reserve it later, so that access can always be withdrawn.
pub(super) fn check_scopes(call: &Call<'_>, api: &Api, former: Option<&Api>) -> Result<(), Error> {
    let is_new = |scope: &str| former.is_none_or(|former| !former.scopes.contains_key(scope));
    match api.scopes.keys().find(|scope| is_new(scope) && is_privileged(call.app, call.realm, scope)) {
        Some(scope) => {
            let problem = "is reserved, because it grants a privilege at this server; choose another name";
            Err(invalid(format!("scopes.{scope}"), problem))
        }
        None => Ok(()),
    }
}

/// Rejects routes with which requests would pass that their author means to deny, and warns of redundant ones. Stored
/// routes stay valid while they are unchanged, so that access can always be withdrawn.
pub(super) fn check_routes(call: &Call<'_>, api: &Api, former: Option<&Api>) -> Result<(), Error> {
    let stored = former.map_or(&[][..], |former| &former.routes);
    if api.routes.is_empty() && !stored.is_empty() {
        let route = r#"{"path": "/*", "scopes": []}"#;
        let problem = format!("without routes, every path would be open; if you mean that, keep the route {route}");
        return Err(invalid("routes", problem));
    }
    let void = api.void_routes();
    if let Some(void) = void.iter().find(|void| void.is_unsafe && api.routes != stored) {
        return Err(void.cause.clone().into());
    }
    for void in void.iter().take(MAX_WARNINGS) {
        warnings::warn(call.request, format!("{} {}", void.cause.field, void.cause.problem));
    }
    if void.len() > MAX_WARNINGS {
        warnings::warn(call.request, format!("{} more routes never decide", void.len() - MAX_WARNINGS));
    }
    Ok(())
}

/// Warns of rules that have expired. They stay valid, so that a file with one can still be applied.
pub(super) fn warn_of_expired(call: &Call<'_>, api: &Api) {
    let now = call.app.views().now().unix_millis().cast_signed();
    for (index, rule) in api.access.iter().enumerate() {
        if let Some(end) = rule.expires.filter(|end| end.as_millisecond() <= now) {
            warnings::warn(call.request, format!("access[{index}] expired at {end}: remove it, or change `expires`"));
        }
    }
}

/// Returns the keys of the clients, users and groups that an API names, with those of its `owners`, sorted.
///
/// # Errors
/// 400 for the first one that does not exist.
pub(super) fn references(call: &Call<'_>, api: &Api, owners: Vec<DocumentKey>) -> Result<Vec<DocumentKey>, Error> {
    let mut keys = BTreeSet::from_iter(owners);

    for (index, rule) in api.access.iter().enumerate() {
        let place = format!("access[{index}].");
        if let RuleClient::Named(id) = &rule.client {
            keys.insert(existing_client(call, format!("{place}client"), id)?);
        }
        keys.extend(identity_of(call, rule, &place)?);
    }
    for (index, id) in api.introspectors.iter().enumerate() {
        keys.insert(existing_client(call, format!("introspectors[{index}]"), id)?);
    }
    for (index, id) in api.implemented_by.iter().flatten().enumerate() {
        keys.insert(existing_client(call, format!("implementedBy[{index}]"), id)?);
    }
    keys.extend(conditions::references(call, api)?);

    Ok(keys.into_iter().collect())
}

/// Returns the key of the user or group that a rule names by id. `place` is the start of its fields in errors.
///
/// # Errors
/// 400 if that user or group does not exist.
pub(crate) fn identity_of(call: &Call<'_>, rule: &AccessRule, place: &str) -> Result<Option<DocumentKey>, Error> {
    match &rule.subject {
        RuleSubject::Client | RuleSubject::AnyUser => Ok(None),
        // Stored, this id would be read as every user.
        RuleSubject::User(name) if **name == *"*" => {
            Err(invalid(format!("{place}user"), "this user was created as `*`; put it into a group, and name that"))
        }
        RuleSubject::User(name) => {
            let key = user_key(call.app.views(), call.realm, name);
            existing(call, format!("{place}user"), "user", name, key).map(Some)
        }
        RuleSubject::Group(name) => existing_group(call, format!("{place}group"), name, r#"use "user": "*""#).map(Some),
    }
}

/// Returns the key of the group that `field` names by id. `for_all_users` says what to write in place of the built-in
/// group of all users.
pub(super) fn existing_group(
    call: &Call<'_>,
    field: String,
    name: &str,
    for_all_users: &str,
) -> Result<DocumentKey, Error> {
    let id = user_id(name);
    if id == EVERYBODY {
        return Err(invalid(field, format!("this group has no members; {for_all_users} for all users")));
    }

    // The id of a further document of a large group.
    if group_id(&id) != id {
        return Err(absent(field, "group", name));
    }
    existing(call, field, "group", name, DocumentKey::new(call.realm, Kind::Group, &id))
}

/// Returns the key of the client that `field` names.
pub(super) fn existing_client(call: &Call<'_>, field: String, id: &str) -> Result<DocumentKey, Error> {
    existing(call, field, "client", id, DocumentKey::new(call.realm, Kind::OAuth2Client, id))
}

/// Returns `key` if its document exists.
fn existing(call: &Call<'_>, field: String, kind: &str, name: &str, key: DocumentKey) -> Result<DocumentKey, Error> {
    match call.app.views().entry(&key) {
        Some(_) => Ok(key),
        None => Err(absent(field, kind, name)),
    }
}
