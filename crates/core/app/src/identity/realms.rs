//! Resolves the realm that a request names, in the same way for all paths below the context path.
//!
//! | form        | example below the service prefix            | resolved                                            |
//! |-------------|---------------------------------------------|-----------------------------------------------------|
//! | absolute    | `realms/root/realms/alpha/access_token`     | from the top                                        |
//! | relative    | `realms/alpha/realms/beta/access_token`     | below the host's realm, else by alias               |
//! | legacy path | `alpha/access_token`, `a/b/authorize`       | like relative                                       |
//! | parameter   | `access_token?realm=/alpha`, `?realm=alias` | from the top, else an alias; not with the first two |
//! | host        | `Host: alpha.example.com`                   | as an alias                                         |
//! | none        | `access_token`                              | the top-level realm                                 |
//!
//! Names and aliases ignore ASCII case. If two names differ only in case, the exact match is used. Results have the
//! stored spelling. The host of the base URL is never an alias, so it needs no lookup.
//!
//! If `valid_hosts` is configured, requests to unknown hosts are rejected.

use crate::{
    app::AppState,
    identity::base_url::BaseUrl,
    state::{consensus::Unavailable, inheritance::AccountState, records::realms::TopLevelRealm, views::Views},
};
use actix_web::HttpRequest;
use quorate_raft::{Kind, RealmPath};
use serde_json::Value;
use std::borrow::Cow;

/// Maximum length of a realm path, in bytes.
const MAX_REALM_BYTES: usize = 512;

/// Realm named in a path, whether or not it exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InPath {
    /// `realms/root/…`
    Absolute(RealmPath),
    /// `realms/x/…`
    Relative(RealmPath),
    /// `a/b/…`
    Legacy(RealmPath),
    /// The path names no realm.
    Nothing,
}

/// Request path below the service prefix, split into realm and rest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Addressed<'p> {
    /// Realm named in the path.
    pub realm: InPath,
    /// Rest of the path, without a leading slash.
    pub rest: &'p str,
}

/// Reason why no realm was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoRealm {
    /// The path names a realm that does not exist.
    Absent(RealmPath),
    /// The `realm` parameter names a realm that does not exist.
    Parameter(String),
    /// The request is addressed to an unknown host.
    Host(String),
    /// The realm cannot be determined without quorum.
    Unavailable(Unavailable),
}

/// Whether `level` is a valid realm name in AM.
fn is_level(level: &str) -> bool {
    !level.is_empty() && level != "." && level != ".." && !level.contains(['\\', '\0', '?', '#', '%'])
}

fn join(levels: &[&str]) -> RealmPath {
    match levels {
        [] => RealmPath::root(),
        levels => RealmPath::from(levels.iter().fold(String::new(), |path, level| path + "/" + level)),
    }
}

/// Splits `path` into realm and rest. `is_endpoint` tells whether a string starts with an endpoint, which ends a legacy
/// path: the shortest realm that is followed by an endpoint wins.
pub fn address<'p>(path: &'p str, is_endpoint: impl Fn(&str) -> bool) -> Option<Addressed<'p>> {
    let path = path.trim_start_matches('/');
    let mut levels = Vec::new();
    let mut rest = path;
    if let Some(after) = strip_segment(path, "realms") {
        // Each level is preceded by `realms/`. A path that starts with `root` is absolute.
        let root = strip_segment(after, "root");
        rest = root.unwrap_or(path);
        while let Some(after) = strip_segment(rest, "realms") {
            let (level, after) = first_segment(after);
            if !is_level(level) || path.len() - after.len() > 2 * MAX_REALM_BYTES {
                return None;
            }
            levels.push(level);
            rest = after;
        }
        let realm = join(&levels);
        let realm = if root.is_some() { InPath::Absolute(realm) } else { InPath::Relative(realm) };
        return Some(Addressed { realm, rest });
    }
    loop {
        if is_endpoint(rest) {
            let realm = if levels.is_empty() { InPath::Nothing } else { InPath::Legacy(join(&levels)) };
            return Some(Addressed { realm, rest });
        }
        let (level, after) = first_segment(rest);
        if !is_level(level) || rest.len() == after.len() || path.len() - after.len() > MAX_REALM_BYTES {
            return None;
        }
        levels.push(level);
        rest = after;
    }
}

/// Parses a `realm=` parameter: `/`, `/alpha`, `alpha`, `/a/b`.
pub fn from_parameter(value: &str) -> Option<RealmPath> {
    let levels: Vec<&str> = value.split('/').filter(|level| !level.is_empty()).collect();
    let fits = value.len() <= MAX_REALM_BYTES && levels.iter().all(|level| is_level(level));
    fits.then(|| join(&levels))
}

fn first_segment(path: &str) -> (&str, &str) {
    path.split_once('/').unwrap_or((path, ""))
}

fn strip_segment<'p>(path: &'p str, segment: &str) -> Option<&'p str> {
    let (first, rest) = first_segment(path);
    first.eq_ignore_ascii_case(segment).then_some(rest)
}

/// Returns the host that a request is addressed to, in lower case and without port; empty if it is missing or
/// ambiguous. Forwarding headers of proxies are ignored: proxies must not choose realms.
pub fn host(request: &HttpRequest) -> Cow<'_, str> {
    let mut sent = request.headers().get_all("Host");
    let host = match (request.uri().host(), sent.next(), sent.next()) {
        (Some(host), ..) => host,
        (None, Some(value), None) => value.to_str().unwrap_or_default(),
        _ => "",
    };
    let bare = bare_host(host);
    if bare.bytes().any(|b| b.is_ascii_uppercase()) { bare.to_ascii_lowercase().into() } else { bare.into() }
}

/// Removes the port, the brackets of an IPv6 address, and the dot at the end of a name.
pub fn bare_host(authority: &str) -> &str {
    let bare = match authority.strip_prefix('[') {
        Some(v6) => v6.split(']').next().unwrap_or_default(),
        None => authority.split(':').next().unwrap_or_default(),
    };
    bare.strip_suffix('.').unwrap_or(bare)
}

/// Whether `host` is the host of the base URL.
fn is_own(app: &AppState, host: &str) -> bool {
    let base = BaseUrl::of(app);
    let authority = base.origin().split_once("://").map_or("", |(_, authority)| authority);
    bare_host(authority).eq_ignore_ascii_case(host)
}

/// Whether `host` is a known name of this server: the host of the base URL, one of `valid_hosts`, or the alias of a
/// realm.
pub fn knows(app: &AppState, host: &str) -> bool {
    app.site().valid_hosts.iter().any(|valid| valid.eq_ignore_ascii_case(host))
        || is_own(app, host)
        || app.views().realms.alias(host).is_some()
        || is_top_level(app, host)
}

/// Whether the top-level realm has this alias.
fn is_top_level(app: &AppState, host: &str) -> bool {
    let Ok(Some(realm)) = app.views().cached(&TopLevelRealm::key()) else { return false };

    realm.aliases.iter().any(|alias| alias.eq_ignore_ascii_case(host))
}

/// Checks that a request may be addressed to its host.
///
/// # Errors
/// [`NoRealm::Host`] for an unknown host, if `valid_hosts` is configured.
pub fn check_host(app: &AppState, request: &HttpRequest) -> Result<(), NoRealm> {
    if app.site().valid_hosts.is_empty() {
        return Ok(());
    }
    let host = host(request);
    if knows(app, &host) { Ok(()) } else { Err(NoRealm::Host(host.into_owned())) }
}

/// Returns the realm whose alias is the host, or else the top-level realm.
fn of_host(app: &AppState, request: &HttpRequest) -> RealmPath {
    let names = &app.views().realms;
    let alias = || {
        let host = host(request);
        names.alias(&host).filter(|_| !is_own(app, &host))
    };
    if names.is_empty() { RealmPath::root() } else { alias().unwrap_or_else(RealmPath::root) }
}

/// Resolves `path` below the realm of the host, or with an alias as its first level.
fn below_host(app: &AppState, request: &HttpRequest, path: &RealmPath) -> Option<RealmPath> {
    let names = &app.views().realms;
    let host = of_host(app, request);
    let below = |realm: &RealmPath, rest: &str| match (realm.as_str(), rest) {
        (realm, "") => names.path(realm),
        ("/", rest) => names.path(rest),
        (realm, rest) => names.path(&format!("{realm}{rest}")),
    };
    below(&host, path.as_str()).or_else(|| {
        let (first, _) = first_segment(path.as_str().trim_start_matches('/'));
        let rest = path.as_str().get(1 + first.len()..).unwrap_or_default();
        below(&names.alias(first)?, rest)
    })
}

/// Returns the realm that a request names, according to the local views. [`resolve`] also sees the latest writes.
///
/// # Errors
/// All variants of [`NoRealm`] except the last.
pub fn find(
    app: &AppState,
    request: &HttpRequest,
    in_path: &InPath,
    parameter: Option<&str>,
) -> Result<RealmPath, NoRealm> {
    check_host(app, request)?;
    let names = &app.views().realms;
    match (in_path, parameter) {
        (InPath::Absolute(realm), _) => names.path(realm.as_str()).ok_or_else(|| NoRealm::Absent(realm.clone())),
        (InPath::Relative(realm), _) | (InPath::Legacy(realm), None) => {
            below_host(app, request, realm).ok_or_else(|| NoRealm::Absent(realm.clone()))
        }
        (InPath::Legacy(_) | InPath::Nothing, Some(value)) => {
            let realm = from_parameter(value).and_then(|realm| {
                let name = realm.as_str().trim_start_matches('/');
                names.path(realm.as_str()).or_else(|| names.alias(name))
            });
            realm.ok_or_else(|| NoRealm::Parameter(value.chars().take(MAX_REALM_BYTES).collect()))
        }
        (InPath::Nothing, None) => Ok(of_host(app, request)),
    }
}

/// Returns whether a realm is active, and its generation. Deactivating a realm permanently invalidates the sessions,
/// codes and tokens issued in it.
pub fn state(views: &Views, realm: &RealmPath) -> AccountState {
    if *realm == RealmPath::root() {
        return AccountState::ALWAYS;
    }
    // Its clients and users may not have been removed yet.
    let deleted = AccountState { active: false, ..AccountState::ALWAYS };
    views.document(&RealmPath::root(), Kind::Realm, realm.as_str()).map_or(deleted, |entry| AccountState {
        active: entry.json().get("active") != Some(&Value::Bool(false)),
        generation: entry.document.generation,
    })
}

/// Whether the realm is certain without a read barrier: the top-level realm always exists.
pub fn is_certain(app: &AppState, request: &HttpRequest, in_path: &InPath, parameter: Option<&str>) -> bool {
    app.site().valid_hosts.is_empty()
        && match (in_path, parameter) {
            (InPath::Absolute(realm), _) => *realm == RealmPath::root(),
            (InPath::Nothing, None) => {
                let host = host(request);
                host.is_empty() || is_own(app, &host)
            }
            (InPath::Relative(_), _) | (InPath::Legacy(_), _) => false,
            (InPath::Nothing, Some(value)) => value == "/",
        }
}

/// Returns the realm that a request names. Sees all writes that were acknowledged before (G2).
///
/// # Errors
/// See [`NoRealm`].
pub async fn resolve(
    app: &AppState,
    request: &HttpRequest,
    in_path: &InPath,
    parameter: Option<&str>,
) -> Result<RealmPath, NoRealm> {
    if !is_certain(app, request, in_path, parameter) {
        app.read_barrier().await.map_err(NoRealm::Unavailable)?;
    }
    find(app, request, in_path, parameter)
}

#[cfg(test)]
mod tests {
    use super::*;
    use actix_web::test::TestRequest;

    fn at(path: &str) -> Option<(InPath, String)> {
        address(path, |rest| rest == "token" || rest.starts_with("users")).map(|a| (a.realm, a.rest.to_owned()))
    }

    #[test]
    fn every_form_names_its_realm() {
        use InPath::{Absolute, Legacy, Nothing, Relative};
        let some = |realm: InPath, rest: &str| Some((realm, rest.to_owned()));
        assert_eq!(at("token"), some(Nothing, "token"));
        assert_eq!(at("realms/root/token"), some(Absolute("/".into()), "token"));
        assert_eq!(at("realms/ROOT/token"), some(Absolute("/".into()), "token"));
        assert_eq!(at("realms/root/realms/alpha/token"), some(Absolute("/alpha".into()), "token"));
        assert_eq!(at("realms/root/realms/a/realms/b/users/x"), some(Absolute("/a/b".into()), "users/x"));
        assert_eq!(at("realms/alpha/token"), some(Relative("/alpha".into()), "token"));
        assert_eq!(at("realms/alpha/realms/root/token"), some(Relative("/alpha/root".into()), "token"));
        assert_eq!(at("alpha/token"), some(Legacy("/alpha".into()), "token"));
        assert_eq!(at("a/b/users/x/y"), some(Legacy("/a/b".into()), "users/x/y"));
    }

    #[test]
    fn what_names_no_realm_is_refused() {
        for path in [
            "",
            "alpha",
            "realms",
            "realms/root/realms//token",
            "a//token",
            "../token",
            "a%2f/token",
            "realms/../token",
        ] {
            assert_eq!(at(path), None, "{path}");
        }
        assert_eq!(at(&format!("{}token", "a/".repeat(400))), None);
        assert_eq!(at(&format!("{}token", "realms/a/".repeat(400))), None);
    }

    #[test]
    fn the_parameter_takes_a_path_with_or_without_slash() {
        assert_eq!(from_parameter("/"), Some(RealmPath::root()));
        assert_eq!(from_parameter("alpha"), Some("/alpha".into()));
        assert_eq!(from_parameter("/a/b"), Some("/a/b".into()));
        assert_eq!(from_parameter("/a/../b"), None);
    }

    #[test]
    fn a_host_has_neither_port_nor_case() {
        for (sent, expected) in [
            ("am.example.com", "am.example.com"),
            ("AM.Example.com:8443", "am.example.com"),
            ("am.example.com.:8443", "am.example.com"),
            ("[::1]:8080", "::1"),
            ("", ""),
        ] {
            let request = TestRequest::default().insert_header(("Host", sent)).to_http_request();
            assert_eq!(host(&request), expected, "{sent}");
        }
        let twice = TestRequest::default().append_header(("Host", "a")).append_header(("Host", "b")).to_http_request();
        assert_eq!(host(&twice), "");
        let proxied = TestRequest::default().insert_header(("X-Forwarded-Host", "a")).to_http_request();
        assert_eq!(host(&proxied), "");
    }
}
