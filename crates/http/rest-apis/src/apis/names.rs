//! The places in which the file of an API can grant something under a reused name.

use quorate_app::state::references::{self, NamedGroup};
use quorate_crest::{
    Call, Error,
    reused_names::{self, folded, in_new_entries},
};
use quorate_policy::api::{AccessRule, Api, ForwardedGroups, Owner, Route};
use std::collections::HashMap;

/// Checks a declaration whose names are not yet bound.
///
/// # Errors
/// As [`reused_names::check`].
pub(super) fn check_reuse(call: &Call<'_>, written: &Api, stored: Option<&Api>) -> Result<(), Error> {
    if !reused_names::is_of_file(call) {
        return Ok(());
    }

    let reused = [
        in_new_entries(call, &widening_rules(call, written, stored), &[]),
        in_new_entries(call, &widening_routes(call, written, stored), &[]),
        in_new_entries(call, owners(written), stored.map_or(&[], owners)),
        in_new_entries(call, &forwarded(written), &stored.map(forwarded).unwrap_or_default()),
    ];

    reused_names::check(call, reused.concat())
}

/// Returns the rules that grant more than a stored rule for the same client and subject.
fn widening_rules(call: &Call<'_>, written: &Api, stored: Option<&Api>) -> Vec<AccessRule> {
    let stored = stored.map(|api| folded(references::shown(call.app.views(), call.realm, &api.access)));

    let mut rules = folded(written.access.clone());
    rules.retain(|rule| !stored.iter().flatten().any(|former| covers(former, rule)));
    rules
}

fn covers(former: &AccessRule, rule: &AccessRule) -> bool {
    former.client == rule.client
        && former.subject == rule.subject
        && rule.scopes.iter().all(|scope| former.scopes.contains(scope))
        && former.conditions().cover(rule.conditions())
}

/// Returns the routes with conditions that let more pass than the stored route for the same requests.
fn widening_routes(call: &Call<'_>, written: &Api, stored: Option<&Api>) -> Vec<Route> {
    let conditional =
        |api: &Api| -> Vec<Route> { api.routes.iter().filter(|route| route.when.is_some()).cloned().collect() };
    let stored = folded(references::shown(call.app.views(), call.realm, &stored.map(conditional).unwrap_or_default()));
    let stored: HashMap<_, _> = stored.iter().rev().map(|route| (&route.name, route)).collect();

    let mut routes = folded(conditional(written));
    routes.retain(|route| stored.get(&route.name).is_none_or(|former| route.is_weaker_than(former)));
    routes
}

fn owners(api: &Api) -> &[Owner] {
    api.owners.as_deref().unwrap_or_default()
}

fn forwarded(api: &Api) -> Vec<NamedGroup> {
    match &api.gateway.groups {
        ForwardedGroups::Listed(groups) => groups.iter().map(|group| NamedGroup(group.to_string())).collect(),
        ForwardedGroups::None | ForwardedGroups::All => Vec::new(),
    }
}
