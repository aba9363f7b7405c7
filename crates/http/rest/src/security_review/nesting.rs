//! Hosts at which requests go around a nested API.

use super::naming;
use quorate_app::app::{AppState, site::Finding};
use quorate_policy::api::{Api, layout};
use quorate_raft::RealmPath;

/// Returns one finding for all hosts at which an outer API serves the paths of an inner one.
pub(super) fn finding(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let declared = app.views().apis.in_realm(realm);
    let mut apis: Vec<&Api> = declared.iter().map(|it| &*it.api).filter(|api| !api.gateway.hosts.is_empty()).collect();
    apis.sort_by(|one, other| one.name.cmp(&other.name));

    let has_several_hosts = |api: &Api| api.gateway.hosts.len() > 1 || api.gateway.hosts[0].is_wildcard();
    let outer_apis = apis.iter().copied().filter(|api| has_several_hosts(api));
    let pairs = outer_apis.flat_map(|outer| apis.iter().map(move |inner| (outer, *inner)));
    let bypasses = pairs.flat_map(|(outer, inner)| {
        let all = layout::bypasses(&apis, outer, inner).into_iter();

        all.map(move |requests| format!("{requests} (to {}, around {})", outer.name, inner.name))
    });

    Some(Finding {
        setting: "hosts",
        realm: Some(realm.to_string()),
        risk: naming("These requests go to an outer API, because the inner one lacks their host", bypasses)?,
        fix: "Add the host to the inner API, or let the outer one enforce a route for that path.",
    })
}
