//! The URIs of a client. Exact ones are imported, and on request the prefixes for which wildcards stand.

use super::allowed::Allowed;
use crate::users::json::{list, text};
use quorate_app::app::site::Compat;
use quorate_base::text::{uri::redirect_uri, web::origin_of};
use quorate_tokens::settings::{checks::can_redirect_to, redirect_prefixes::is_prefix};
use serde_json::Value;
use std::collections::BTreeSet;
use url::Url;

/// Stands for the redirect URIs, in the lists of logout URIs and origins.
const AS_REDIRECTS: &str = "+";

/// What a client gets here.
#[derive(Default)]
pub(super) struct Uris {
    pub redirects: Vec<String>,
    pub after_logout: Vec<String>,
    pub prefixes: BTreeSet<String>,
    pub logout_prefixes: BTreeSet<String>,
    uses_prefixes: bool,
    pub origins: BTreeSet<String>,
    pub backchannel: Option<String>,
    pub any_loopback_port: bool,
    pub left_out: BTreeSet<String>,
}

/// Whether a URI has no wildcard and no variable, and is complete.
pub(super) fn is_exact(uri: &str) -> bool {
    !uri.contains(['*', '#', '$']) && redirect_uri(uri)
}

/// Returns the prefix that a wildcard at one origin allows.
pub(super) fn prefix_of(pattern: &str) -> Option<String> {
    let start = pattern.strip_suffix('*').filter(|start| !start.contains('$'))?;
    let start = start.strip_suffix(':').filter(|host| loopback(host).is_some()).unwrap_or(start);
    let prefix = format!("{}/", start.strip_suffix('/').unwrap_or(start));

    is_prefix(&prefix).then_some(prefix)
}

/// Whether an exact URI needs the setting `compat.redirect_schemes_without_dot`.
pub(super) fn needs_switch(uri: &str) -> bool {
    is_exact(uri) && !can_redirect_to(uri, Compat::default())
}

/// Returns a loopback URI without its port, and whether it had one.
fn loopback(uri: &str) -> Option<(Url, bool)> {
    let mut url = Url::parse(uri).ok().filter(|url| url.scheme() == "http")?;
    let host = url.host_str().filter(|host| ["127.0.0.1", "[::1]", "localhost"].contains(host))?;
    let has_port = uri.starts_with(&format!("http://{host}:"));

    url.set_port(None).ok()?;
    Some((url, has_port))
}

/// Whether Keycloak accepts a redirect URI with any port: it does for a loopback URI without one.
pub(super) fn has_any_port(uri: &str) -> bool {
    loopback(prefix_of(uri).as_deref().unwrap_or(uri)).is_some_and(|(_, has_port)| !has_port)
}

/// Completes a URI that is relative to the client's root URL.
fn absolute(client: &Value, uri: &str) -> String {
    let root = text(&client["rootUrl"]).trim_end_matches('/');
    if uri.starts_with('/') { format!("{root}{uri}") } else { uri.to_owned() }
}

/// Completes the URIs of a list, and replaces [`AS_REDIRECTS`] by `redirects`.
fn expanded<'u>(client: &Value, uris: impl Iterator<Item = &'u str>, redirects: &[String]) -> Vec<String> {
    let expand = |uri| if uri == AS_REDIRECTS { redirects.to_vec() } else { vec![absolute(client, uri)] };
    uris.filter(|uri| !["", "-"].contains(uri)).flat_map(expand).collect()
}

fn texts<'c>(client: &'c Value, name: &str) -> impl Iterator<Item = &'c str> + use<'c> {
    list(&client[name]).iter().map(text)
}

/// Returns the origins that Keycloak takes from the redirect URIs, if a client has no list of origins.
fn default_origins(client: &Value, redirects: &[String]) -> Vec<String> {
    if client["webOrigins"].is_null() { origins_of(redirects) } else { Vec::new() }
}

fn origins_of(uris: &[String]) -> Vec<String> {
    let pages = uris.iter().map(|uri| without_wildcard(uri));

    pages.filter(|uri| is_exact(uri)).filter_map(|uri| origin_of(&uri)).collect()
}

fn without_wildcard(uri: &str) -> String {
    prefix_of(uri).unwrap_or_else(|| uri.trim_end_matches("/*").to_owned())
}

fn uses_redirects(client: &Value) -> bool {
    client["implicitFlowEnabled"] == true || client["standardFlowEnabled"] != false
}

/// Returns the entries of the list of logout URIs. Without any, Keycloak accepts the redirect URIs.
fn logout_entries(client: &Value) -> impl Iterator<Item = &str> {
    let entries = text(&client["attributes"]["post.logout.redirect.uris"]);
    if entries.is_empty() { AS_REDIRECTS } else { entries }.split("##")
}

impl Uris {
    /// Converts the URIs of a client.
    pub fn of(client: &Value, uses_prefixes: bool) -> Self {
        let has_redirects = uses_redirects(client) && client["bearerOnly"] != true;
        let registered = expanded(client, texts(client, "redirectUris").filter(|_| has_redirects), &[]);

        let mut uris = Self { uses_prefixes, ..Self::default() };
        uris.prefixes = registered.iter().filter_map(|uri| uris.prefix(uri)).collect();
        let others = registered.iter().filter(|uri| uris.prefix(uri).is_none()).cloned().collect();
        uris.redirects = uris.usable("redirect URIs", others);
        uris.any_loopback_port = uris.can_have_any_port();
        uris.add_logout_uris(client, &registered);
        uris.add_origins(client, &registered);

        let backchannel = expanded(client, [text(&client["attributes"]["backchannel.logout.url"])].into_iter(), &[]);
        uris.backchannel = uris.usable("back-channel URIs", backchannel).pop();
        uris
    }

    fn prefix(&self, pattern: &str) -> Option<String> {
        prefix_of(pattern).filter(|_| self.uses_prefixes)
    }

    /// Returns the URIs that the server accepts, and notes the others.
    fn usable(&mut self, what: &str, uris: Vec<String>) -> Vec<String> {
        let (exact, inexact): (Vec<_>, Vec<_>) = uris.into_iter().partition(|uri| is_exact(uri));
        let (private, usable): (Vec<_>, Vec<_>) = exact.into_iter().partition(|uri| needs_switch(uri));

        for (uris, cause) in [(inexact, "are not exact"), (private, "need compat.redirect_schemes_without_dot")] {
            self.left_out.extend((!uris.is_empty()).then(|| format!("{what} that {cause} ({})", uris.join(" "))));
        }
        usable
    }

    /// Whether some redirect URI needs any port, and none would get ports that it did not have. The setting is for all.
    fn can_have_any_port(&self) -> bool {
        let loopbacks = Vec::from_iter(self.redirects.iter().chain(&self.prefixes).filter_map(|uri| loopback(uri)));
        !loopbacks.is_empty() && loopbacks.iter().all(|(url, _)| loopbacks.contains(&(url.clone(), false)))
    }

    /// Adds the exact logout URIs, and the page at which each wildcard starts: most applications return there.
    fn add_logout_uris(&mut self, client: &Value, registered: &[String]) {
        let mut own = expanded(client, logout_entries(client), &[]);
        own.retain(|uri| self.prefix(uri).is_none());
        self.usable("logout URIs", own);

        for uri in expanded(client, logout_entries(client), registered) {
            self.logout_prefixes.extend(self.prefix(&uri));

            let start = uri.strip_suffix("/*").filter(|start| !start.contains('?'));
            let candidates =
                start.map_or_else(|| vec![uri.clone()], |start| vec![start.to_owned(), format!("{start}/")]);

            for uri in candidates {
                if is_exact(&uri) && !needs_switch(&uri) && !self.after_logout.contains(&uri) {
                    self.after_logout.push(uri);
                }
            }
        }
    }

    /// Adds the exact origins. If Keycloak allowed all, they are those of the redirect URIs.
    fn add_origins(&mut self, client: &Value, registered: &[String]) {
        let entries = expanded(client, texts(client, "webOrigins"), registered);
        let entries = entries.iter().map(|uri| without_wildcard(uri));

        let allows_all = texts(client, "webOrigins").any(|origin| origin == "*");
        let implied = if allows_all { origins_of(registered) } else { default_origins(client, registered) };

        let web_entries = entries.filter(|uri| !uri.is_empty() && !needs_switch(uri)).collect();
        let exact = self.usable("origins", web_entries);
        self.origins = exact.into_iter().filter_map(|uri| origin_of(&uri)).chain(implied).collect();
    }

    /// Returns the URIs that Keycloak allows a client, with their wildcards.
    pub fn allowed(client: &Value) -> Allowed {
        let redirects = expanded(client, texts(client, "redirectUris").filter(|_| uses_redirects(client)), &[]);
        let logout_redirects = expanded(client, logout_entries(client), &redirects);

        // The redirect URI `*` gives no origin.
        let mut origins = expanded(client, texts(client, "webOrigins"), &redirects);
        origins.retain(|uri| uri != "*");
        origins.extend(texts(client, "webOrigins").filter(|uri| *uri == "*").map(str::to_owned));

        let any_loopback_port = redirects.iter().any(|uri| has_any_port(uri) || uri == "*" || uri.ends_with(":*"));
        Allowed { redirects, logout_redirects, origins, any_loopback_port, ..Allowed::default() }
    }
}
