//! The claims of an access token that only the token profile `keycloak` has.

use crate::{request::Request, scope::OFFLINE_ACCESS};
use quorate_tokens::{
    audience_claim::Audience,
    keycloak::{
        KeycloakProfile,
        claims::Subject,
        mapper::{AUDIENCE, INTROSPECTED},
        roles::Role,
    },
    modification::Content,
    settings::claim_mappings::Place,
};
use serde_json::Value;
use std::sync::Arc;

/// Adds the claims of the client's service account to its own token.
pub fn add_service_account(content: &mut Content, id: &str, profile: &KeycloakProfile) {
    if !profile.gives_service_account(&Role::new(None, OFFLINE_ACCESS)) {
        content.scope.retain(|scope| &**scope != OFFLINE_ACCESS);
    }

    let mappers = profile.mappers.iter().filter(|mapper| mapper.applies(Place::AccessToken, &content.scope));
    let claims = Subject::service_account(id, profile).claims(mappers);

    content.modification.fields.extend(claims);
}

/// Removes the hidden scopes from a token, after its mappers have set their claims. A declared API needs its scopes.
pub fn hide_scopes(content: &mut Content, profile: &KeycloakProfile) {
    if content.api.is_none() {
        content.scope.retain(|scope| !profile.hides(scope));
    }
}

/// Completes a token of the client `id`, after its mappers have set their claims.
pub fn complete(content: &mut Content, request: &Request<'_>, id: &str) {
    let modification = &mut content.modification;
    let mapped = modification.fields.remove(AUDIENCE).unwrap_or_default();
    modification.fields.insert("typ".into(), "Bearer".into());
    modification.fields.insert("azp".into(), id.into());

    // The token of a declared API has one audience, and may be opaque, so that its fields appear in introspection.
    if content.api.is_some() {
        modification.fields.retain(|name, _| !INTROSPECTED.contains(&name.as_str()));
        return;
    }

    // Only its own rules address a token to a declared API.
    let is_declared = |audience: &str| request.app.views().apis.for_audience(&request.realm, audience).is_some();
    let mapped = mapped.as_array().into_iter().flatten().filter_map(Value::as_str);
    let audiences = Vec::from_iter(mapped.filter(|audience| *audience == id || !is_declared(audience)).map(Arc::from));

    let first = modification.aud.take().or_else(|| audiences.first().cloned().map(Audience::one));
    modification.aud = first.map(|first| first.and(&audiences));
}
