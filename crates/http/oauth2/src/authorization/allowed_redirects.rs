//! The URIs to which browsers are sent for a client: those that it has registered, and those below its prefixes (ADR 85).

use super::redirect::{self, Target, loopback};
use crate::request::Address;
use quorate_app::app::AppState;
use quorate_base::text::percent;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{
        checks::can_redirect_to,
        client::Client,
        provider::Provider,
        redirect_prefixes::{is_below, page_of, path_of},
    },
};

const NEEDS_PKCE: &str = "The redirect URI matches only a prefix, which needs response_type=code and PKCE with S256. \
                          Use both, or register the exact URI.";

/// Folders of this server with pages that redirect, beside the OAuth 2.0 endpoints.
const REDIRECTING_FOLDERS: [&str; 4] = ["UI", "XUI", "oauth2c", "uma"];

/// The URIs to which browsers may be sent for a client.
#[derive(Clone, Copy)]
pub struct AllowedRedirects<'a> {
    /// Application state.
    pub app: &'a AppState,
    /// Provider of the client's realm.
    pub provider: &'a Provider,
    /// The client.
    pub client: &'a Client,
}

impl AllowedRedirects<'_> {
    /// Returns the target for the response to an authorization request with these parameters.
    ///
    /// # Errors
    /// Errors to show on a page. They must never be sent as a redirect.
    pub fn target<'p>(self, parameter: impl Fn(&'static str) -> Option<&'p str>) -> Result<Target> {
        let sent = parameter("redirect_uri");
        let exact = redirect::choose(self.client, sent, self.app.site().compat);

        let Some(uri) = sent.filter(|uri| exact.is_err() && self.matches(&self.client.redirect_prefixes, uri)) else {
            return exact;
        };

        // PKCE protects only codes.
        let has_challenge = parameter("code_challenge").is_some() && parameter("code_challenge_method") == Some("S256");
        if !has_challenge || parameter("response_type") != Some("code") {
            return Err(Error::new(Code::RedirectUriMismatch, NEEDS_PKCE));
        }

        Ok(Target { uri: uri.to_owned(), sent: true, is_page: true })
    }

    /// Whether a code that was sent to `uri` may still be redeemed.
    pub fn accepts_code_from(self, uri: &str) -> bool {
        redirect::is_registered(self.client, uri, self.app.site().compat)
            || self.matches(&self.client.redirect_prefixes, uri)
    }

    /// Whether a browser may go to `uri` after a logout.
    pub fn allows_after_logout(self, uri: &str) -> bool {
        let is_registered = self.client.openid.logout_uris.iter().any(|registered| **registered == *uri);

        (is_registered && can_redirect_to(uri, self.app.site().compat))
            || self.matches(&self.client.logout_prefixes, uri)
    }

    fn matches(self, prefixes: &[Box<str>], uri: &str) -> bool {
        let Some(page) = page_of(uri) else { return false };
        if !self.client.may_use_prefixes(self.provider) || self.is_path_of_server(path_of(page)) {
            return false;
        }

        prefixes.iter().any(|prefix| match loopback(prefix).zip(loopback(page)) {
            Some(((host, start), (sent_host, path))) if self.client.any_loopback_port => {
                host == sent_host && is_below(path, start)
            }
            _ => is_below(page, prefix),
        })
    }

    /// An application can share its origin with this server, which would redirect a response's fragment to other clients.
    fn is_path_of_server(self, path: &str) -> bool {
        let context = &self.app.site().context_path;
        let path = String::from_utf8_lossy(&percent::decode_all(path)).into_owned();
        let is_in_folder = |name: &&str| is_below(&path, &format!("{context}/{name}/"));

        REDIRECTING_FOLDERS.iter().any(is_in_folder) || Address::of(self.app, &path).is_some()
    }
}
