//! Compares the URIs that Keycloak allowed a client with those that it has here.

use super::{Assessment, State, quoted};
use crate::users::{
    json::is_blank,
    keycloak::{
        allowed::{Allowed, allows, allows_prefix},
        client::{ADVANCED, CORE, DEVICE_GRANT, IMPLICIT, LOGOUT_PREFIXES, OPENID, PREFIXES, has_fapi},
        existing_clients::{EXCLUDE_PREFIXES, LOOPBACK},
        uris::{has_any_port, is_exact, needs_switch, prefix_of},
    },
};
use quorate_base::text::web::origin_of;
use quorate_tokens::settings::redirect_prefixes::path_of;
use std::collections::BTreeSet;
use url::Url;

/// Returns a URI that a pattern allows, with words in capitals for the parts that it leaves open.
fn sample(pattern: &str) -> String {
    let start = pattern.trim_end_matches('*');
    let is_web = start.starts_with("http");

    if start.contains(['$', '*']) || !start.contains(':') {
        "https://HOST/PATH".to_owned()
    } else if is_web && start.ends_with(':') && start.contains("//") {
        format!("{start}PORT/PATH")
    } else if is_web && !Url::parse(start).is_ok_and(|url| url.has_host()) {
        "https://HOST/PATH".to_owned()
    } else {
        format!("{}/PATH", start.strip_suffix('/').unwrap_or(start))
    }
}

/// Whether these `uris` and `prefixes` allow all that an entry of Keycloak did.
fn is_covered(entry: &str, uris: &[&str], prefixes: &[&str]) -> bool {
    if !entry.ends_with('*') {
        return uris.contains(&entry);
    }

    // `/app*` also allows `/application`.
    let is_whole = |prefix: &str| entry.ends_with("/*") || path_of(prefix) == "/";
    prefix_of(entry).is_some_and(|prefix| is_whole(&prefix) && prefixes.contains(&prefix.as_str()))
}

impl<'a> Assessment<'a> {
    pub(super) fn uris(&mut self) {
        if self.has_grant("authorization_code") || self.has_grant(IMPLICIT) {
            self.redirect_uris();
            self.limits_of_prefixes();
            self.logout_uris();
        }
        if self.client.is_public() {
            self.origins();
        }

        let is_missing = is_blank(self.result.get(OPENID, "backchannel_logout_uri"));
        if let Some(url) = self.client.attribute("backchannel.logout.url").filter(|_| is_missing) {
            self.add(State::Review, format!("Set its backchannel_logout_uri to the URL for which {url} stands."), []);
        }
    }

    fn may_use_prefixes(&self) -> bool {
        !has_fapi(self.provider) && EXCLUDE_PREFIXES.iter().all(|name| is_blank(self.result.get(ADVANCED, name)))
    }

    fn prefixes(&self, name: &str) -> Vec<&'a str> {
        if self.may_use_prefixes() { self.values(ADVANCED, name) } else { Vec::new() }
    }

    /// Returns Keycloak's redirect URIs that allow more than those here.
    fn missing_redirects(&self) -> Vec<&'a str> {
        let present = self.values(CORE, "redirectionUris");
        let prefixes = self.prefixes(PREFIXES);

        let registered = self.result.allowed.redirects.iter().map(String::as_str);
        registered.filter(|entry| !is_covered(entry, &present, &prefixes)).collect()
    }

    fn redirect_uris(&mut self) {
        let present = [self.values(CORE, "redirectionUris"), self.prefixes(PREFIXES)].concat();
        let (exact, patterns): (Vec<_>, Vec<_>) = self.missing_redirects().into_iter().partition(|uri| is_exact(uri));

        let has_other_use = !present.is_empty() || self.has_grant("client_credentials") || self.has_grant(DEVICE_GRANT);
        let state = if has_other_use { State::Review } else { State::NotReady };

        if !patterns.is_empty() {
            let changes = BTreeSet::from_iter(patterns.iter().map(|it| self.options_to_add(it, &sample(it))));
            let text = format!(
                "Keycloak allowed the redirect URIs {}. If it returns to its current page, {}. Otherwise, add each \
                 URI that it uses:",
                patterns.join(" "),
                self.advice_on_prefixes(&patterns),
            );
            self.add(state, text, changes);
        }

        for uri in exact {
            let text = match needs_switch(uri) {
                true => format!(
                    "Any app can claim the scheme of {uri}. To accept that, start each node with \
                     compat.redirect_schemes_without_dot = true, and add the URI:"
                ),
                false => "It lacks a redirect URI of the export:".to_owned(),
            };
            self.add(state, text, [self.options_to_add(uri, uri)]);
        }

        if present.iter().any(|uri| has_any_port(uri)) && self.result.get(CORE, LOOPBACK) != true {
            let text = "If it listens on a free port, allow any port in all of its loopback URIs:";
            self.add(State::Review, text, ["--any-loopback-port".to_owned()]);
        }
    }

    fn advice_on_prefixes(&self, patterns: &[&str]) -> &'static str {
        let had_prefixes = self.client.export.history(self.client.id()).had_prefixes;
        let can_be_imported = !had_prefixes && patterns.iter().all(|pattern| prefix_of(pattern).is_some());

        if !self.may_use_prefixes() {
            "change its code"
        } else if can_be_imported && !self.client.export.options.redirect_prefixes {
            "repeat the import with --redirect-prefixes"
        } else {
            "use --add-redirect-prefix and --add-logout-prefix for each of its web origins, or change its code"
        }
    }

    fn limits_of_prefixes(&mut self) {
        let has_pkce = self.client.attribute("pkce.code.challenge.method") == Some("S256");
        if has_pkce && !self.has_grant(IMPLICIT) {
            return;
        }

        let prefixes = self.prefixes(PREFIXES);
        let has_prefix = |entry: &&String| prefixes.iter().any(|prefix| allows_prefix(entry, prefix));
        let patterns = self.result.allowed.redirects.iter().filter(has_prefix);
        let changes = BTreeSet::from_iter(patterns.map(|pattern| self.options_to_add(pattern, &sample(pattern))));

        if !changes.is_empty() {
            let text = "Its prefixes need the code flow with PKCE. If it does not use that, add each URI that it uses:";
            self.add(State::Review, text, changes);
        }
    }

    fn logout_uris(&mut self) {
        let present = self.values(OPENID, "postLogoutRedirectUri");
        let prefixes = self.prefixes(LOGOUT_PREFIXES);
        let reported = self.missing_redirects();

        let entries = self.result.allowed.logout_redirects.iter().map(String::as_str);
        let missing =
            Vec::from_iter(entries.filter(|it| !is_covered(it, &present, &prefixes) && !reported.contains(it)));

        if !missing.is_empty() {
            let changes =
                BTreeSet::from_iter(missing.iter().map(|it| format!("--add-logout-uri {}", quoted(&sample(it)))));
            let text = format!("After a logout, Keycloak allowed {}. Add each URI that it uses:", missing.join(" "));
            self.add(State::Review, text, changes);
        }
    }

    fn origins(&mut self) {
        let present = self.values(ADVANCED, "javascriptOrigins");
        let Allowed { origins, redirects, .. } = &self.result.allowed;

        let is_covered = |entry: &str| match origin_of(entry.trim_end_matches('*')) {
            _ if entry == "*" => false,
            _ if entry.contains("${") => !present.is_empty(),
            origin => origin.is_some_and(|origin| present.contains(&origin.as_str())),
        };
        let own = origins.iter().filter(|entry| *entry == "*" || !redirects.contains(entry));
        let missing = Vec::from_iter(own.map(String::as_str).filter(|entry| !is_covered(entry)));

        if !missing.is_empty() {
            let text =
                format!("Keycloak allowed the origins {}. If it runs in a browser, add its own:", missing.join(" "));
            self.add(State::Review, text, ["--add-origin https://HOST".to_owned()]);
        }
    }

    /// Returns the options that add `uri` for a redirect URI of the export, with what Keycloak has derived from that.
    fn options_to_add(&self, registered: &str, uri: &str) -> String {
        let allowed = &self.result.allowed;
        let mut options = format!("--add-redirect-uri {}", quoted(uri));

        let has_logout_uri = self.values(OPENID, "postLogoutRedirectUri").iter().any(|other| allows(registered, other));
        if allowed.logout_redirects.iter().any(|other| other == registered) && !has_logout_uri {
            options += &format!(" --add-logout-uri {}", quoted(uri));
        }

        let origin =
            uri.strip_suffix("/PATH").filter(|origin| origin.starts_with("http") && origin.matches('/').count() == 2);
        let is_missing = |origin: &&str| !self.values(ADVANCED, "javascriptOrigins").contains(origin);
        let is_allowed = allowed.origins.iter().any(|other| other == "*" || other.contains("${"));
        if let Some(origin) = origin.filter(is_missing).filter(|_| is_allowed && self.client.is_public()) {
            options += &format!(" --add-origin {}", quoted(origin));
        }

        if has_any_port(registered) {
            options += " --any-loopback-port";
        }
        options
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_shows_what_a_pattern_leaves_open() {
        for (pattern, expected) in [
            ("https://app.example.com/*", "https://app.example.com/PATH"),
            ("https://app.example.com*", "https://app.example.com/PATH"),
            ("http://localhost:*", "http://localhost:PORT/PATH"),
            ("com.example.app:*", "com.example.app:/PATH"),
            ("https://*", "https://HOST/PATH"),
            ("${APP}/*", "https://HOST/PATH"),
            ("/*", "https://HOST/PATH"),
            ("*", "https://HOST/PATH"),
        ] {
            assert_eq!(sample(pattern), expected);
        }
    }
}
