//! An owner does not move requests or tokens from an API with holds to another API, where those holds would not apply.

use super::ListedClaim;
use crate::apis::{Current, removals};
use quorate_app::state::privileges::Right;
use quorate_crest::{Call, Error};
use quorate_policy::api::{Api, base_paths_overlap, layout::Claim};
use quorate_raft::Write;
use quorate_rest::ownership::{Manager, Ownable};
use serde_json::Value;
use std::collections::BTreeSet;

/// Checks that an API keeps the addresses for which it has holds. `stored` is the body of `former`. `later` are those that
/// owners have added since; this updates them.
///
/// # Errors
/// 403.
pub(in crate::apis) fn check_kept(
    manager: &Manager<'_>,
    stored: &Value,
    former: &Api,
    next: &Api,
    later: &mut BTreeSet<String>,
) -> Result<(), Error> {
    let Some(held) = manager.binding_holds(stored) else { return Ok(()) };
    let forbidden = |field: &str, kept: &str| {
        let message = format!(
            "Not allowed {field}: an administrator holds {held} of this API; keep {kept}, or ask one to move the API."
        );
        Err(Error::new(403, message))
    };

    // A new exact host can replace the base path that the API has there by a wildcard.
    for host in former.gateway.hosts.iter().chain(&next.gateway.hosts) {
        let Some(before) = Claim::at(former, &host.name).filter(|_| !later.contains(&*host.name)) else { continue };

        let is_kept = |after: Claim<'_>| after.base_path == before.base_path && after.rank() >= before.rank();
        if !Claim::at(next, &host.name).is_some_and(is_kept) {
            return forbidden("hosts", &format!("the requests to {}{}/*", host.name, before.base_path));
        }
    }

    let is_dropped = |resource: &str| !next.is_identified_by(resource) && !later.contains(resource);
    if let Some(resource) = former.resources.iter().find(|resource| is_dropped(resource)) {
        return forbidden("resources", resource);
    }

    *later = later_addresses(former, next, later);
    Ok(())
}

/// Returns the hosts and resources of `next` that are new, or are among the `known` ones.
fn later_addresses(former: &Api, next: &Api, known: &BTreeSet<String>) -> BTreeSet<String> {
    let hosts = next.gateway.hosts.iter().map(|host| &*host.name);
    let hosts = hosts.filter(|host| known.contains(*host) || Claim::at(former, host).is_none());

    let resources = next.resources.iter().map(|resource| &**resource);
    let resources = resources.filter(|resource| known.contains(*resource) || !former.is_identified_by(resource));

    hosts.chain(resources).map(str::to_owned).collect()
}

/// Checks that the claim `own`, which replaces `released`, takes no requests from an API with holds. Returns a write that is
/// rejected if that API gets a hold meanwhile.
///
/// # Errors
/// 403.
pub(super) fn check_taken(
    call: &Call<'_>,
    field: &str,
    released: Option<ListedClaim<'_>>,
    own: ListedClaim<'_>,
    other: ListedClaim<'_>,
) -> Result<Option<Write>, Error> {
    let manager = Manager::of(call, Ownable::Api, Right::Modify);
    let had_them = released.is_some_and(|former| {
        former.rank() > other.rank()
            && former.rank() < own.rank()
            && base_paths_overlap(former.base_path, own.base_path)
    });
    if manager.is_administrator() || own.rank() < other.rank() || had_them {
        return Ok(None);
    }

    // From an API of no team, a team takes only the path that an administrator has given it.
    let outer = Current::in_any_case(call, other.api).filter(|outer| !outer.api.teams().is_empty());
    let Some(outer) = outer else { return Ok(None) };

    if let Some(held) = manager.binding_holds(&removals::without_obsolete(call, &outer.entry)) {
        let message = format!(
            "Not allowed {field}: it takes requests from the API `{}`, of which an administrator holds {held}; add routes \
             to that API, or ask an administrator.",
            other.api
        );
        return Err(Error::new(403, message));
    }
    Ok(Some(outer.unchanged(call)))
}
