//! The path of a check: `{issuer}/apis/{name}/`, and then `forward-auth`, `auth-url` or `ext-authz/{path}`.

use quorate_app::{
    app::AppState,
    identity::realms::{self, Addressed, InPath},
};
use quorate_base::text::percent;
use quorate_raft::RealmPath;

const APIS: &str = "/apis/";

/// Endpoint that a gateway calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Endpoint<'p> {
    /// The original request is in `X-Forwarded-*` headers.
    ForwardAuth,
    /// The original request is in `X-Original-Method` and `X-Original-URL`, as ingress-nginx sends them.
    AuthUrl,
    /// The check repeats the original request. Holds its raw path, which is empty if the gateway appended none.
    ExtAuthz(&'p str),
}

/// Parts of the path of a check.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Address<'p> {
    /// Part of the issuer's path that names the realm, not decoded.
    realm: &'p str,
    /// Name of the API, which may not exist.
    pub api: &'p str,
    pub endpoint: Endpoint<'p>,
}

impl<'p> Address<'p> {
    /// Parses a raw path. The first occurrence of an endpoint counts: that one is in the gateway's configuration, and
    /// everything after it comes from the gateway's caller.
    pub fn parse(path: &'p str, context_path: &str) -> Option<Self> {
        let below = path.strip_prefix(context_path)?.strip_prefix("/oauth2").filter(|below| below.starts_with('/'))?;
        below.match_indices('/').find_map(|(at, _)| {
            let (realm, rest) = below.split_at(at);
            let (api, rest) = rest.strip_prefix(APIS)?.split_once('/')?;
            let endpoint = match rest.strip_prefix("ext-authz") {
                Some(path) if path.is_empty() || path.starts_with('/') => Endpoint::ExtAuthz(path),
                _ if rest == "forward-auth" => Endpoint::ForwardAuth,
                _ if rest == "auth-url" => Endpoint::AuthUrl,
                _ => return None,
            };
            Some(Self { realm, api, endpoint })
        })
    }

    /// Returns the realm, if it exists. Only the forms of issuers name one: hosts, aliases and `?realm=` do not.
    pub fn realm(&self, app: &AppState) -> Option<RealmPath> {
        let decoded = if self.realm.contains('%') { Some(percent::decode(self.realm)?) } else { None };
        match realms::address(decoded.as_deref().unwrap_or(self.realm), str::is_empty)? {
            Addressed { realm: InPath::Nothing, .. } => Some(RealmPath::root()),
            Addressed { realm: InPath::Absolute(realm) | InPath::Legacy(realm), rest: "" } => {
                app.views().realms.path(realm.as_str())
            }
            Addressed { .. } => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Endpoint::*, *};

    #[test]
    fn the_first_endpoint_in_a_path_counts() {
        for (path, realm, endpoint) in [
            ("/am/oauth2/apis/stock/forward-auth", "", ForwardAuth),
            ("/am/oauth2/apis/stock/auth-url", "", AuthUrl),
            ("/am/oauth2/alpha/apis/stock/ext-authz", "/alpha", ExtAuthz("")),
            ("/am/oauth2/realms/root/realms/apis/apis/stock/ext-authz/", "/realms/root/realms/apis", ExtAuthz("/")),
            ("/am/oauth2/apis/stock/ext-authz/apis/hr/forward-auth", "", ExtAuthz("/apis/hr/forward-auth")),
            ("/am/oauth2/apis/stock/ext-authz/../../hr/ext-authz/%2F", "", ExtAuthz("/../../hr/ext-authz/%2F")),
        ] {
            assert_eq!(Address::parse(path, "/am"), Some(Address { realm, api: "stock", endpoint }));
        }
    }

    #[test]
    fn other_paths_are_not_checks() {
        for path in [
            "/am/oauth2/apis/access_token",
            "/am/oauth2/apis/stock/forward-auth/x",
            "/am/oauth2/apis/stock/ext-authzx",
            "/am/oauth2x/apis/stock/forward-auth",
            "/am/json/apis/stock/forward-auth",
        ] {
            assert_eq!(Address::parse(path, "/am"), None, "{path}");
        }
    }
}
