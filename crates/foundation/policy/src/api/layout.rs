//! How the APIs of a realm divide the requests to their hosts.
//!
//! The longest base path wins, at a host and its wildcard alike. Between equal ones, the exact host wins. In this module, a
//! wildcard counts as a host: it stands for those that no API lists.

use super::{Api, Enforcement, Requirement, Route, base_paths_overlap};
use std::collections::BTreeSet;

/// Precedence of a claim. Of the claims to a request, the one with the greatest rank gets it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rank {
    // The fields are compared in this order.
    base_path_length: usize,
    is_exact: bool,
}

impl Rank {
    /// Returns the rank of a claim to a base path. `is_exact` is false if it has the host only by a wildcard.
    pub const fn new(base_path: &str, is_exact: bool) -> Self {
        Self { base_path_length: base_path.len(), is_exact }
    }
}

/// The requests to a host that an API asks for.
#[derive(Clone, Copy, Debug)]
pub struct Claim<'a> {
    /// The API.
    pub api: &'a Api,
    /// Its base path at the host.
    pub base_path: &'a str,
    /// Whether it lists the host, and not only its wildcard.
    pub is_exact: bool,
}

impl<'a> Claim<'a> {
    /// Returns the claim of an API at a [host](super::host_key).
    pub fn at(api: &'a Api, host: &str) -> Option<Self> {
        let entry = api.gateway.host(host)?;

        Some(Self { api, base_path: api.gateway.base_path_of(entry), is_exact: *entry.name == *host })
    }

    /// Returns its precedence among the claims at its host.
    pub const fn rank(self) -> Rank {
        Rank::new(self.base_path, self.is_exact)
    }

    /// Whether it takes requests from another claim at the same host.
    pub fn is_within(self, outer: Claim<'_>) -> bool {
        self.rank() > outer.rank() && base_paths_overlap(self.base_path, outer.base_path)
    }

    /// Whether its API enforces its rules.
    pub fn is_enforced(self) -> bool {
        self.api.gateway.enforcement == Enforcement::Enforce
    }

    /// Whether requests below a path could pass without a token: by report mode, or by a public route for many paths.
    pub fn is_open_below(self, path: &str) -> bool {
        let rest = self.rest_of(path);
        let may_match =
            |text: &str| rest.starts_with(text) || text.strip_prefix(rest).is_some_and(|more| more.starts_with('/'));
        let opens = |route: &Route| {
            let text = route.path.find(['{', '*']).map(|end| &route.path[..end]);

            route.requirement == Requirement::Public && text.is_some_and(may_match)
        };

        !self.is_enforced() || self.api.routes.iter().take_while(|route| !closes(route, rest)).any(opens)
    }

    /// Whether the API enforces a route of its own for all requests below a path.
    fn protects(self, path: &str) -> bool {
        !self.is_open_below(path) && self.api.routes.iter().any(|route| closes(route, self.rest_of(path)))
    }

    /// Whether it includes everything below a path. Letter case is ignored, as some servers do.
    fn includes(self, path: &str) -> bool {
        self.base_path.len() <= path.len() && base_paths_overlap(self.base_path, path)
    }

    /// Returns the part of a path that follows the base path.
    pub fn rest_of(self, path: &str) -> &str {
        path.get(self.base_path.len()..).unwrap_or_default()
    }
}

/// Whether a route is for exactly the requests below a path, and is not public.
fn closes(route: &Route, path: &str) -> bool {
    route.methods.is_empty() && route.path.strip_suffix("/*") == Some(path) && route.requirement != Requirement::Public
}

/// Returns the claim that gets the requests below a path, among those at one host.
pub fn winner<'a>(claims: impl IntoIterator<Item = Claim<'a>>, path: &str) -> Option<Claim<'a>> {
    claims.into_iter().filter(|claim| claim.includes(path)).max_by_key(|claim| claim.rank())
}

/// Returns the claims of these APIs at a host.
pub fn claims_at<'a>(apis: &[&'a Api], host: &str) -> impl Iterator<Item = Claim<'a>> {
    apis.iter().copied().filter_map(move |api| Claim::at(api, host))
}

/// Returns where the backend of `outer` can get the paths that the enforcing API `inner` takes from it at another host, such as
/// `www.example.com/billing/*`. `apis` are all APIs of their realm.
pub fn bypasses(apis: &[&Api], outer: &Api, inner: &Api) -> BTreeSet<String> {
    let mut taken = BTreeSet::new();
    for host in outer.gateway.hosts.iter().chain(&inner.gateway.hosts) {
        if let Some((around, within)) = Claim::at(outer, &host.name).zip(Claim::at(inner, &host.name))
            && within.is_enforced()
            && within.is_within(around)
        {
            taken.insert(around.rest_of(within.base_path));
        }
    }

    // An API that replaces another at a whole address takes no particular path from it.
    taken.remove("");

    let mut addresses = BTreeSet::new();
    for rest in taken {
        for (host, base_path) in outer.gateway.addresses() {
            let path = format!("{base_path}{rest}");

            // An API in report mode does not keep other spellings of its path from the outer one.
            let counts = |claim: &Claim<'_>| claim.is_enforced() || claim.api.name == outer.name;
            let serving = winner(claims_at(apis, host).filter(counts), &path);

            if serving.is_some_and(|claim| claim.api.name == outer.name && !claim.protects(&path)) {
                addresses.insert(format!("{host}{path}/*"));
            }
        }
    }
    addresses
}
