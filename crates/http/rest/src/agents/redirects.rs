//! Checks of a client's redirect URIs when it is written.

use quorate_app::app::site::Compat;
use quorate_crest::{Error, Object};
use quorate_oauth2::authorization::redirect;
use quorate_tokens::settings::{checks::can_redirect_to, config::client::CoreClientConfig};
use serde_json::Value;

fn redirect_uris(client: &Object) -> impl Iterator<Item = &str> {
    let (section, name) = CoreClientConfig::redirection_uris().place();
    let uris = client.get(section).and_then(|core| core.get(name)).and_then(Value::as_array);
    uris.into_iter().flatten().filter_map(Value::as_str)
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
        ))),
    }
}
