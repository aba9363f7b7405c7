//! Rules of a realm for registered clients.
//!
//! | source      | requirement                                                             | implemented in      |
//! |-------------|-------------------------------------------------------------------------|---------------------|
//! | AM          | a client without scope gets the provider's default scopes, or `openid`  | [`complete`]        |
//! | AM          | clients can only register scopes that metadata lists                    | [`check`]           |
//! | RFC 7591 §5 | no scope with a privilege; without a token, only grants that users give | [`check`]           |
//!
//! Tools know nothing about this server, so values that they commonly send are replaced instead of rejected (RFC 7591
//! §3.2.1): see [`remove_empty`], [`take_unstored_scopes`], [`limit_grant_types`] and [`limit_to_realm`].

use super::metadata::{DEFAULT_SCOPES, GRANT_TYPES, Profile, SCOPES};
use quorate_app::app::site::SiteSettings;
use quorate_crest::Object;
use quorate_oauth2::{apis::target::api_of, endpoints::discovery, request::Request, scope::OFFLINE_ACCESS};
use quorate_policy::api::IDENTITY_SCOPES;
use quorate_raft::Kind;
use quorate_tokens::{
    error::{Code, Error, Result, invalid_metadata as invalid},
    scope_list::MAX_SCOPES,
    settings::{
        backchannel,
        client::{AuthMethod, Client},
        grant_type::GrantType,
        privileged::is_privileged,
        protection::Protection,
        provider::Provider,
        registration::Registrant,
        uma::PROTECTION_SCOPE,
    },
};
use serde_json::{Value, json};

/// Grants that need the consent of a user each time, or come from one that had it. With other grants, a client that
/// nobody knows would get tokens on its own, or have users type passwords and codes.
const OF_USERS: [&str; 3] = ["authorization_code", "implicit", "refresh_token"];

/// Removes members that are null or empty, so that they get their defaults.
pub fn remove_empty(members: &mut Object) {
    let is_empty = |value: &Value| match value {
        Value::Null => true,
        Value::String(text) => text.trim().is_empty(),
        Value::Array(entries) => entries.is_empty(),
        Value::Object(object) => object.is_empty() || *value == json!({ "keys": [] }),
        Value::Bool(_) | Value::Number(_) => false,
    };
    // A client without redirect URIs, such as a resource server, can really have no grant types and response types.
    let redirects = members.get("redirect_uris").is_some_and(|uris| !is_empty(uris));
    let is_meant = |name: &str| !redirects && matches!(name, "grant_types" | "response_types");
    members.retain(|name, value| !is_empty(value) || (value.is_array() && is_meant(name)));
}

/// Removes the scopes of declared APIs and `offline_access` from `scope`, and returns them. A client may request them
/// without having them in its profile, where they would grant more: a token with the same scope that no API's rules
/// have decided on, or one that outlives the session.
pub fn take_unstored_scopes(
    request: &Request<'_>,
    provider: &Provider,
    given: &mut Object,
    former: &Profile,
) -> Vec<String> {
    let Request { app, realm, .. } = request;
    let Some(scope) = given.get("scope").and_then(Value::as_str) else { return Vec::new() };
    let names: Vec<&str> = scope.split_ascii_whitespace().collect();
    if names.len() > MAX_SCOPES {
        return Vec::new();
    }
    let (listed, known, rows) = (discovery::scopes(provider), former.list(SCOPES), app.rows(realm, Kind::Api));
    let apis: Vec<_> =
        rows.iter().filter_map(|row| app.views().apis.named(realm, row.entry.json()["name"].as_str()?)).collect();
    let is_of_api = |name: &str| match api_of(app, realm, name) {
        Some((declared, short)) => declared.api.scopes.contains_key(short) || short == ".default",
        None => apis.iter().any(|declared| declared.api.scopes.contains_key(name)),
    };
    let is_stored = |name: &str| listed.contains(name) || known.iter().any(|known| known == name);
    let (unstored, rest): (Vec<&str>, Vec<&str>) =
        names.into_iter().partition(|name| !is_stored(name) && (*name == OFFLINE_ACCESS || is_of_api(name)));
    let (unstored, rest) = (unstored.into_iter().map(str::to_owned).collect(), rest.join(" "));
    given.insert("scope".into(), if rest.is_empty() { Value::Null } else { rest.into() });
    unstored
}

/// Removes the grant types that a client without an access token cannot have, if it can sign users in without them.
pub fn limit_grant_types(given: &mut Object, former: &Profile) {
    let known = former.list(GRANT_TYPES);
    if let Some(Value::Array(grants)) = given.get_mut("grant_types")
        && grants.iter().any(|grant| grant == "authorization_code" || grant == "implicit")
    {
        let is_allowed = |name: &str| OF_USERS.contains(&name) || known.iter().any(|known| known == name);
        grants.retain(|grant| grant.as_str().is_none_or(is_allowed));
    }
}

/// Limits the `scope` of a client ID metadata document, which is written for all servers, to what this realm offers.
/// If nothing is left, the client may request the scopes of OpenID Connect.
pub fn limit_to_realm(request: &Request<'_>, provider: &Provider, members: &mut Object) {
    let listed = discovery::scopes(provider);
    let is_offered = |name: &&str| listed.contains(*name) && !is_privileged(request.app, &request.realm, name);
    let named = members.get("scope").and_then(Value::as_str).unwrap_or_default().split_ascii_whitespace();
    let mut scope: Vec<&str> = named.filter(is_offered).collect();
    if scope.is_empty() {
        scope.extend(IDENTITY_SCOPES.into_iter().filter(is_offered));
    }
    let scope = scope.join(" ");
    members.insert("scope".into(), scope.into());
}

/// Sets the scopes of a client that names none.
pub fn complete(provider: &Provider, profile: &mut Profile) {
    if profile.get(DEFAULT_SCOPES).is_none() {
        profile.set_default(SCOPES, json!(provider.registration.default_scopes));
    }
}

/// Checks scopes and grant types. A client may keep what it has in `former`: an administrator may have granted more.
///
/// # Errors
/// `invalid_client_metadata`.
pub fn check(
    request: &Request<'_>,
    provider: &Provider,
    profile: &Profile,
    former: &Profile,
    by: Registrant,
) -> Result<()> {
    let listed = discovery::scopes(provider);
    // Resource servers of UMA register themselves, with an access token.
    let is_open = |scope: &str| {
        !is_privileged(request.app, &request.realm, scope)
            || (scope == PROTECTION_SCOPE && by == Registrant::Authorized)
    };
    for (place, member) in [(SCOPES, "scopes"), (DEFAULT_SCOPES, "default_scopes")] {
        let known = [former.list(SCOPES), former.list(DEFAULT_SCOPES)].concat();
        let may_have = |scope: &String| known.contains(scope) || listed.contains(scope.as_str()) && is_open(scope);
        if !profile.list(place).iter().all(may_have) {
            return Err(invalid(member));
        }
    }
    let known = former.list(GRANT_TYPES);
    let asked = profile.list(GRANT_TYPES);
    let is_allowed = |grant: &&String| known.contains(grant) || OF_USERS.contains(&grant.as_str());
    match asked.iter().find(|grant| by == Registrant::Anyone && !is_allowed(grant)) {
        None => Ok(()),
        Some(grant) => {
            let says = format!("Only clients that register with an access token can have the grant type {grant}.");
            Err(Error::new(Code::InvalidClientMetadata, says))
        }
    }
}

/// Compiles the client that a profile describes.
///
/// # Errors
/// `invalid_client_metadata` if the client could never authenticate or get the responses that it asks for.
pub fn compiled(profile: &Profile, provider: &Provider, front: &SiteSettings) -> Result<Client> {
    let client = Client::compile(&Value::Object(profile.clone().content()));
    if client.auth_method == AuthMethod::Other {
        return Err(invalid("token_endpoint_auth_method"));
    }
    if client.id_token_algorithm.is_none() || client.id_token_encryption.is_some_and(|how| client.keys.lacks(how)) {
        return Err(invalid("id_token_encryption_enabled"));
    }
    if client.userinfo == Some(Protection::Unknown) {
        return Err(invalid("user_info_response_format_selector"));
    }
    if client.grant_types.contains(GrantType::Backchannel) {
        backchannel::check(&client, provider.security_profile, front)
            .map_err(|says| Error::new(Code::InvalidClientMetadata, says))?;
    }
    Ok(client)
}
