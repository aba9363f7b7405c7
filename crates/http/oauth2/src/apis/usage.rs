//! Decides which denials appear in the usage of an API.

use crate::request::Request;
use quorate_app::state::{usage::ALL_SCOPES, views::DeclaredApi};
use quorate_policy::api::split_scope;
use quorate_tokens::settings::grant_type::GrantType;
use std::sync::Arc;

/// Maximum number of denials that one request adds for scopes that the API does not have.
const MAX_UNKNOWN_SCOPES: usize = 10;

/// Records the scopes among `requested`, in short form, that are not `allowed`. A request for every scope that is
/// allowed names none of them: it has one denial of [`ALL_SCOPES`] if it gets nothing, and otherwise none.
pub fn record_denials(
    request: &Request<'_>,
    api: &DeclaredApi,
    (client, user): (&str, Option<&str>),
    requested: &[&str],
    allowed: &[Arc<str>],
) {
    // A request that is rejected without the read barrier is handled again with it.
    if allowed.is_empty() && !request.reads.are_confirmed() {
        return;
    }
    if allowed.is_empty() {
        api.usage.counts.token_denied();
    }

    let is_denied = |scope: &&str| !allowed.iter().any(|allowed| **allowed == **scope);
    let (named, unnamed): (Vec<&str>, Vec<&str>) =
        requested.iter().copied().filter(is_denied).partition(|scope| is_named(request, api, requested, scope));
    let (declared, unknown): (Vec<&str>, Vec<&str>) =
        named.into_iter().partition(|scope| api.api.scopes.contains_key(*scope));

    let now = request.app.views().now().unix_millis();
    let for_all = (allowed.is_empty() && !unnamed.is_empty()).then_some(&ALL_SCOPES);
    for scope in declared.iter().chain(unknown.iter().take(MAX_UNKNOWN_SCOPES)).chain(for_all) {
        match allowed {
            [] => api.usage.refused(client, user, scope, now),
            _ => api.usage.denied(client, user, scope, now),
        }
    }

    if unknown.len() > MAX_UNKNOWN_SCOPES {
        api.usage.dropped((unknown.len() - MAX_UNKNOWN_SCOPES) as u64, now);
    }
}

/// Whether `scope` is among `requested` by name, and not as one of all the scopes of the API.
fn is_named(request: &Request<'_>, api: &DeclaredApi, requested: &[&str], scope: &str) -> bool {
    let names_it = |value: &str| value == scope || split_scope(value) == Some((&*api.api.name, scope));
    let grant_type = request.params.get("grant_type").and_then(GrantType::parse);
    // The consent step has reduced these grants to what was allowed.
    matches!(grant_type, Some(GrantType::AuthorizationCode | GrantType::Device | GrantType::RefreshToken))
        || request.params.get("scope").is_some_and(|text| text.split(' ').any(names_it))
        // The scope may be that of an earlier request, as at the consent page of a device.
        || !api.api.scopes.keys().all(|declared| requested.contains(&&**declared))
}
