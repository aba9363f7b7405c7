//! Checks of a client's redirect URIs when it is written.

use quorate_app::app::site::Compat;
use quorate_crest::{Call, Error, Object, warnings};
use quorate_oauth2::authorization::redirect;
use quorate_tokens::settings::{
    checks::can_redirect_to,
    client::Client,
    config::client::{AdvancedClientConfig, CoreClientConfig},
    provider::Provider,
};
use serde_json::Value;

/// Returns the redirect URIs of a client, and their prefixes.
fn redirect_uris(client: &Object) -> impl Iterator<Item = &str> {
    let places = [CoreClientConfig::redirection_uris().place(), AdvancedClientConfig::redirect_uri_prefixes().place()];
    let lists = places.into_iter().filter_map(|(section, name)| client.get(section)?.get(name)?.as_array());

    lists.flatten().filter_map(Value::as_str)
}

/// Whether a client has prefixes of URIs that it may not use.
pub fn has_ignored_prefixes(call: &Call<'_>, client: &Object) -> bool {
    let client = Client::compile(&Value::Object(client.clone()));
    let has_prefixes = !client.redirect_prefixes.is_empty() || !client.logout_prefixes.is_empty();

    has_prefixes && !client.may_use_prefixes(&Provider::of(call.app, call.realm))
}

/// Warns if the redirect URIs of a client change, and prefixes remain. The short form of a client does not show them.
pub fn warn_of_remaining_prefixes(call: &Call<'_>, former: &Value, next: &Object) {
    let former = Client::compile(former);
    let next = Client::compile(&Value::Object(next.clone()));
    let remaining = next.redirect_prefixes.iter().find(|prefix| former.redirect_prefixes.contains(prefix));

    if let Some(prefix) = remaining.filter(|_| former.redirect_uris != next.redirect_uris) {
        let text = format!(
            "codes can still go to any page below its redirectUriPrefixes, such as {prefix}: remove those that it no \
             longer needs with `quorate client update --remove-uri`"
        );
        warnings::warn(call.request, text);
    }
}

/// Returns a redirect URI that sends codes over a network in clear text, if there is one.
pub fn cleartext_redirect(client: &Object) -> Option<&str> {
    redirect_uris(client).find(|uri| {
        let is_http = uri.get(..7).is_some_and(|scheme| scheme.eq_ignore_ascii_case("http://"));
        is_http && redirect::loopback(&uri.to_ascii_lowercase()).is_none()
    })
}

/// Refuses a client, or a group of clients, with redirect URIs that no authorization request could use.
///
/// # Errors
/// 400 with the URI and a way to fix it.
pub fn check_redirects(client: &Object, compat: Compat) -> Result<(), Error> {
    match redirect_uris(client).find(|uri| !can_redirect_to(uri, compat)) {
        None => Ok(()),
        Some(uri) => Err(Error::bad_request(format!(
            "Data validation failed for the attribute, Redirection URIs: the scheme of {uri} has no dot, so that any other app \
             can claim it (RFC 8252). Use one like com.example.app:/callback, or set compat.redirect_schemes_without_dot"
        ))
        .at(CoreClientConfig::redirection_uris().name())),
    }
}
