//! External appearance of a deployment: paths, cookies and hosts.

use actix_web::cookie::SameSite;
use quorate_raft::RealmPath;
use std::path::PathBuf;
use url::Url;

/// Settings for the external appearance; fixed at startup.
#[derive(Clone, Debug)]
pub struct SiteSettings {
    /// Context path: `/am`, or empty for none.
    pub context_path: String,
    /// Name of the session cookie: `iPlanetDirectoryPro`.
    pub cookie_name: String,
    /// Use of the cookie attribute `Secure`.
    pub cookie_secure: CookieSecure,
    /// Cookie attribute `SameSite`; `None` omits it.
    pub cookie_same_site: Option<SameSite>,
    /// Allowed hosts of requests, in addition to the host of the base URL and DNS aliases. Empty allows all.
    pub valid_hosts: Vec<String>,
    /// Whether callers may set the transaction id.
    pub trust_transaction_ids: bool,
    /// Whether realms may derive their base URL from requests (see [`crate::identity::base_url`]).
    pub base_url_from_request: bool,
    /// Whether the administration console is served.
    pub console: bool,
    /// Compatibility settings for OAuth 2.0 clients that rely on AM's lenient behaviour.
    pub compat: Compat,
    /// The Kubernetes cluster in which the node runs, if workload issuers may fetch its keys with the pod's credentials.
    pub kubernetes: Option<OwnKubernetes>,
    /// Unsafe settings of this node.
    pub findings: Vec<Finding>,
}

/// An unsafe setting.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Finding {
    /// Name of the setting.
    pub setting: &'static str,
    /// Realm that has it; `None` for a setting of the node.
    pub realm: Option<String>,
    /// What can go wrong.
    pub risk: String,
    /// What to change.
    pub fix: &'static str,
}

/// The Kubernetes cluster in which a node runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnKubernetes {
    /// Origin of the API server: the only server that gets the pod's token.
    pub api_server: Url,
    /// Directory with the pod's `token` and `ca.crt`.
    pub service_account: PathBuf,
}

impl SiteSettings {
    /// Whether a right that was granted in the realm `granted` counts in `realm` (G15).
    pub fn right_extends(&self, granted: &RealmPath, realm: &RealmPath) -> bool {
        realm.is_within(granted) || self.compat.cross_realm_rights
    }

    /// Whether this server may call an address that others have chosen: by https, unless it is set up for trials.
    pub fn may_call(&self, url: &str) -> bool {
        url.starts_with("https://") || self.compat.backchannel_to_loopback
    }
}

/// Use of the cookie attribute `Secure`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CookieSecure {
    /// Set if the client uses https, directly or according to a trusted proxy.
    Auto,
    /// Always set.
    Always,
    /// Never set.
    Never,
}

/// Behaviour of AM that RFC 8252 and RFC 9700 advise against. All of it is off by default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Compat {
    /// Allows redirect URIs of apps whose scheme contains no dot.
    pub redirect_schemes_without_dot: bool,
    /// Allows `plain` code challenges.
    pub pkce_plain: bool,
    /// Lets `tokeninfo` take the token from the query.
    pub tokeninfo_query_token: bool,
    /// Lets the password grant authenticate by any tree or chain that the client names.
    pub auth_chain_any: bool,
    /// Sends logout tokens also to addresses of this machine and of the local link, and fetches keys from there.
    pub backchannel_to_loopback: bool,
    /// Lets agents evaluate policies, and clients with the scope for any realm introspect tokens, outside of their own
    /// realm and those below it.
    pub cross_realm_rights: bool,
}
