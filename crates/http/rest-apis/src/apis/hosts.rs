//! Each host of an API has a document that lists the base paths on it, with their APIs. It is written together with
//! the API, so the log decides which of two concurrent writers gets a path (ADR 10).
//!
//! A wildcard has its own document, so it and an exact host can be claimed at the same time. The hosts of teams do not
//! overlap, so the two writers are then one team, or include an administrator, who could also have written second.
//!
//! `sharing` has the rules for APIs that claim some of the same requests, and `handover` those for requests that a
//! write moves from one API to another. `held` keeps requests with an API that has holds.

mod handover;
pub(super) mod held;
mod sharing;

use quorate_app::state::{
    host_claims,
    records::{
        Key,
        apis::{BasePaths, HostClaims},
    },
};
use quorate_crest::{Call, Error};
use quorate_policy::api::{Api, ApiHost, base_paths_overlap};
use quorate_raft::{Precondition, Write};
use std::collections::BTreeSet;

/// A claim as the document of a host or a wildcard lists it. It has only the name of its API.
#[derive(Clone, Copy)]
struct ListedClaim<'c> {
    api: &'c str,
    host: &'c str,
    base_path: &'c str,
}

impl<'c> ListedClaim<'c> {
    /// Returns the claim of an API on the host with exactly this name.
    fn of(api: Option<&'c Api>, host: &str) -> Option<Self> {
        let api = api?;
        let (host, base_path) = api.gateway.addresses().find(|(own, _)| ***own == *host)?;

        Some(Self { api: &api.name, host, base_path })
    }
}

/// The document of a host, as it was read.
struct HostDocument {
    host: String,
    key: Key<HostClaims>,
    unchanged: Precondition,
    base_paths: BasePaths,
}

impl HostDocument {
    fn read(call: &Call<'_>, host: &str) -> Result<Self, Error> {
        let key = HostClaims::key(call.realm, host);
        let (claims, unchanged) = call.app.views().get_for_update(&key)?;
        let base_paths = claims.map(|claims| claims.0).unwrap_or_default();

        Ok(Self { host: host.to_owned(), key, unchanged, base_paths })
    }

    /// Returns the claims of other APIs whose base paths overlap that of `own`.
    fn overlapping<'d>(&'d self, own: ListedClaim<'d>) -> impl Iterator<Item = ListedClaim<'d>> {
        let claims =
            self.base_paths.iter().map(move |(api, base_path)| ListedClaim { api, host: &self.host, base_path });

        claims.filter(move |other| other.api != own.api && base_paths_overlap(own.base_path, other.base_path))
    }
}

/// Returns the documents of the exact hosts for which a wildcard stands.
fn hosts_below(call: &Call<'_>, wildcard: &ApiHost) -> Result<Vec<HostDocument>, Error> {
    let records = call.app.views().list::<HostClaims>(call.realm);
    let hosts = records.iter().map(|(key, _)| key.name());

    hosts
        .filter(|host| **host != *wildcard.name && wildcard.matches(host))
        .map(|it| HostDocument::read(call, it))
        .collect()
}

/// Returns the APIs that take some requests from `api`, each with its base path below that of `api`.
pub(super) fn taking_requests_from(call: &Call<'_>, api: &Api) -> Result<BTreeSet<(String, String)>, Error> {
    let mut inner = BTreeSet::new();

    for host in &api.gateway.hosts {
        let own = ListedClaim { api: &api.name, host: &host.name, base_path: api.gateway.base_path_of(host) };

        let mut documents = if host.is_wildcard() { hosts_below(call, host)? } else { Vec::new() };
        for name in ApiHost::wildcard_for(&host.name).as_deref().into_iter().chain([&*host.name]) {
            documents.push(HostDocument::read(call, name)?);
        }

        for other in documents.iter().flat_map(|it| it.overlapping(own)).filter(|other| other.rank() > own.rank()) {
            let below = other.base_path.get(own.base_path.len()..).unwrap_or_default();
            inner.insert((other.api.to_owned(), below.to_owned()));
        }
    }
    Ok(inner)
}

/// Returns the writes that replace the claims of `former` by those of `next`, which has its final owners.
///
/// # Errors
/// If `sharing` or `held` forbids a new claim, or `handover` its effect or that of the end of a former one.
pub(super) fn claim(
    call: &Call<'_>,
    name: &str,
    former: Option<&Api>,
    next: Option<&Api>,
) -> Result<Vec<Write>, Error> {
    let all = former.into_iter().chain(next).flat_map(|api| &api.gateway.hosts);
    let hosts: BTreeSet<&str> = all.map(|host| &*host.name).collect();

    let mut writes = Vec::new();
    for host in hosts {
        let released = ListedClaim::of(former, host);
        let claimed = ListedClaim::of(next, host);
        if released.map(|claim| claim.base_path) == claimed.map(|claim| claim.base_path) {
            continue;
        }

        let mut document = HostDocument::read(call, host)?;
        let wildcard = ApiHost::wildcard_for(host).map(|wildcard| HostDocument::read(call, &wildcard)).transpose()?;

        document.base_paths.remove(name);

        if let Some((api, own)) = next.zip(claimed) {
            let index = api.gateway.hosts.iter().position(|entry| *entry.name == *host).unwrap_or_default();
            let entry = &api.gateway.hosts[index];
            let below = if entry.is_wildcard() { hosts_below(call, entry)? } else { Vec::new() };
            let field = format!("hosts[{index}]");

            for other in [&document].into_iter().chain(&wildcard).chain(&below).flat_map(|it| it.overlapping(own)) {
                sharing::check_overlap(call, api, &field, own, other)?;

                let unchanged = held::check_taken(call, &field, released, own, other)?;
                let unchanged = unchanged.filter(|new| writes.iter().all(|write: &Write| write.key != new.key));
                writes.extend(unchanged);
            }

            document.base_paths.insert(name.to_owned(), own.base_path.to_owned());
        }

        writes.push(host_claims::write(&document.key, document.unchanged, document.base_paths));
    }

    handover::check(call, name, former, next)?;

    Ok(writes)
}
