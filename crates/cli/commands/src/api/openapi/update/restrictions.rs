//! What a route requires besides scopes, and how a route with another path gets that too.

use crate::api::openapi::shape::Shape;
use quorate_policy::api::{Pattern, Requirement, Route, SubjectType};

/// Returns the members with which a route requires more than scopes, as text; empty if it has none.
pub(super) fn names(route: &Route) -> String {
    let members = [
        ("`subjectType`", route.subject_type.is_some()),
        ("`when`", route.when.is_some()),
        ("`mfa`", route.login.mfa),
        ("`maxAge`", route.login.max_age.is_some()),
        ("`allowUpgrade`", !route.allows_upgrade),
    ];
    members.into_iter().filter_map(|(name, is_set)| is_set.then_some(name)).collect::<Vec<_>>().join(", ")
}

/// Whether the restrictions of a route keep it from becoming public.
pub(super) fn need_token(route: &Route) -> bool {
    route.when.is_some() || !route.login.is_empty()
}

/// Whether a request may pass `route` that `former` denies, whatever its scopes are.
pub(super) fn are_lacking(route: &Route, former: &Route) -> bool {
    if former.requirement == Requirement::Deny {
        return !route.denies_all();
    }

    let wanted = Route { requirement: route.requirement.clone(), ..former.clone() };
    route.is_weaker_than(&wanted) && moved(&wanted, route).iter().all(|wanted| route.is_weaker_than(wanted))
}

/// Returns `route` with the restrictions of `former` too; `None` if no route can have both.
pub(super) fn added(route: &Route, former: &Route) -> Option<Route> {
    let mut both = Route {
        login: route.login.and(former.login),
        subject_type: route.subject_type.or(former.subject_type),
        allows_upgrade: route.allows_upgrade && former.allows_upgrade,
        accepts_websocket_token: route.accepts_websocket_token && former.accepts_websocket_token,
        ..route.clone()
    };
    if route.requirement == Requirement::Public && need_token(former) {
        both.requirement = former.requirement.clone();
    }
    if route.when.is_none() && former.when.is_some() {
        let Route { path, pattern, when, .. } = moved(former, route).into_iter().next()?;
        both = Route { path, pattern, when, ..both };
    }

    let needs_user = !both.login.is_empty() || both.alternatives().iter().any(|it| it.member_about_user().is_some());
    let is_contradictory = (both.requirement == Requirement::Public && both.subject_type.is_some())
        || (both.subject_type == Some(SubjectType::Client) && needs_user);
    (!is_contradictory && !are_lacking(&both, former)).then_some(both)
}

/// Returns a route with `when` at the paths of `target`, in each spelling that has the parameters of its conditions.
fn moved(route: &Route, target: &Route) -> Vec<Route> {
    let Some(when) = &route.when else { return Vec::new() };
    let shape = Shape::of_route(target).with_names_of(&Shape::of_route(route));

    let with_path = |path: String| {
        let pattern = Pattern::parse(&path).ok()?;
        let moved = Route { path: path.into(), pattern, ..route.clone() };
        moved.with_when(&when.to_json()).ok()
    };
    [shape.path(), shape.named_path()].into_iter().filter_map(with_path).collect()
}
