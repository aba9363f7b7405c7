//! Requests that an administrator has denied, or made to require more. Owners can only restrict them further.
//!
//! The routes that decide these requests are compared, so it does not matter whether one was changed, moved or inserted.
//! An [explicit restriction](is_explicit) that an administrator writes is held even if its requests were denied before.

use super::public_routes::{self, covers, is_public, names, overlap, parse};
use quorate_app::state::holds::{RESTRICTED_REQUESTS, Removal};
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_policy::api::{Api, Requirement, Route};
use serde_json::{Value, json};
use std::{borrow::Cow, cell::OnceCell, ops::Range};

const ALL_PATHS: &str = "/*";

/// Returns the requests that need more in `next` than in `former`, or have a new explicit restriction. Public routes that are
/// gone have removals of their own.
pub(super) fn restricted(former: &Api, next: &Api) -> Vec<Removal> {
    let former = in_effect(former);
    let next = in_effect(next);

    let (before, after) = changed_ranges(&former, &next);
    let before = &former[before];
    let after = &next[after];

    let remaining = names(after);
    let dropped = before.iter().filter(|route| !remaining.contains(&*route.name));

    let is_restricted =
        |requests: &&Route| !is_public(requests) && weaker_route(&former, &next, requests, |_| true).is_some();
    let removal = |it: &Route| Removal { replaced: Some(digest(&former, it)), ..requests_of(it) };

    let (stricter, others): (Vec<&Route>, Vec<&Route>) = after.iter().chain(dropped).partition(is_restricted);
    let explicit = others.into_iter().filter(|route| is_explicit(route, &next) && !before.contains(route));

    stricter.into_iter().map(removal).chain(explicit.map(requests_of)).collect()
}

/// Returns the requests of the explicit restrictions of an API.
pub(super) fn of_explicit_routes(api: &Api) -> Vec<Removal> {
    api.routes.iter().filter(|route| is_explicit(route, &api.routes)).map(requests_of).collect()
}

/// Returns the requests of the explicit restrictions of an API, and of all its routes that need a token.
pub(super) fn of_protected_routes(api: &Api) -> Vec<Removal> {
    let needs_token = |route: &Route| !route.requirement.alternatives().is_empty();

    api.routes.iter().filter(|route| needs_token(route) || is_explicit(route, &api.routes)).map(requests_of).collect()
}

/// Whether one of `routes` denies, or has a condition about the caller or the login. A last route that denies all requests only
/// states the default.
fn is_explicit(route: &Route, routes: &[Route]) -> bool {
    if route.requirement != Requirement::Deny {
        return route.when.is_some() || !route.login.is_empty();
    }

    &*route.name != ALL_PATHS || routes.last() != Some(route)
}

fn requests_of(route: &Route) -> Removal {
    Removal::new(RESTRICTED_REQUESTS, json!({"methods": route.methods, "path": route.path}))
}

/// Whether the requests of a removal have exactly their former routes again, or the route that was held is lifted.
pub(super) fn is_undone(former: &Api, next: &Api, removal: &Removal) -> bool {
    let Some(requests) = parse(&removal.entry) else { return false };

    match &removal.replaced {
        Some(former_routes) => *former_routes == digest(&in_effect(next), &requests),
        None => is_lifted(former, next, &requests),
    }
}

/// Whether the route for exactly these requests is removed in order to end what it requires.
fn is_lifted(former: &Api, next: &Api, requests: &Route) -> bool {
    let Some(held) = former.routes.iter().find(|route| route.name == requests.name) else { return false };

    // An edit of its methods or path gives a route another name.
    let is_successor = |route: &Route| !is_public(route) && overlap(route, requests) && !former.routes.contains(route);
    if next.routes.iter().any(|route| route.name == held.name || is_successor(route)) {
        return false;
    }

    // A plain route is also removed to close it for a while, and would return without its hold.
    is_explicit(held, &former.routes) || weaker_route(&in_effect(next), &former.routes, requests, |_| true).is_some()
}

/// Returns the field by which the requests of a removal need less in `next` than in `former`.
pub(super) fn loosening_field(former: &Api, next: &Api, removed: &Value) -> Option<String> {
    let Some(requests) = parse(removed) else {
        // All requests are held. A change loosens some if its reverse would restrict them.
        let is_loosened = |it: &Removal| it.replaced.is_some() || loosening_field(former, next, &it.entry).is_some();
        let loosens =
            restricted(next, former).iter().any(is_loosened) || !public_routes::closed(next, former).is_empty();
        return loosens.then(|| "routes".to_owned());
    };

    let former = in_effect(former);
    let next = in_effect(next);

    let weaker =
        weaker_route(&next, &former, &requests, |_| true).or_else(|| weaker_exception(&next, &former, &requests));
    if let Some(index) = weaker {
        return Some(field(index));
    }

    // A route also decides the other readings of its paths, such as `/a%2Fb` for `/a/b`. Without it, another route would.
    let has_route = |routes: &[Route]| routes.iter().any(|route| covers(route, &requests));
    (has_route(&former) && !has_route(&next)).then(|| "routes".to_owned())
}

/// Returns the index of a new route that is an exception to the last route for some requests, and needs less than `former` does.
fn weaker_exception(routes: &[Route], former: &[Route], requests: &Route) -> Option<usize> {
    let (indexes, _) = deciding(routes, requests);
    let (_, counterparts) = deciding(former, requests);
    let last = *indexes.last()?;

    let is_weaker = |route: &Route| counterparts.iter().any(|it| overlap(it, route) && route.is_weaker_than(it));
    (last + 1..routes.len()).find(|index| {
        let route = &routes[*index];

        overlap(route, requests) && is_exception(route, &routes[last]) && is_weaker(route) && !former.contains(route)
    })
}

/// Whether the gateway can let a route decide although an `earlier` one overlaps it.
fn is_exception(route: &Route, earlier: &Route) -> bool {
    let is_only_for_head = route.has_method("HEAD") && !route.has_method("GET");

    is_only_for_head || route.pattern.is_exception_to(&earlier.pattern)
}

/// Returns the field by which more requests of a removed public route are public in `next` than in `former`.
pub(super) fn reopening_field(former: &Api, next: &Api, removed: &Value) -> Option<String> {
    let index = match parse(removed) {
        Some(requests) => weaker_route(&next.routes, &former.routes, &requests, is_public),
        None => public_routes::opening_more(former, next),
    };
    index.map(field)
}

fn field(index: usize) -> String {
    format!("routes[{index}]")
}

/// Returns the routes of an API. Without any, every request passes with any token.
fn in_effect(api: &Api) -> Cow<'_, [Route]> {
    match api.routes.is_empty() {
        true => Route::new(Vec::new(), ALL_PATHS, Requirement::AllOf(Vec::new())).into_iter().collect(),
        false => Cow::Borrowed(&api.routes),
    }
}

/// Returns a digest of the routes that decide some requests.
fn digest(routes: &[Route], requests: &Route) -> String {
    let (_, routes) = deciding(routes, requests);
    let routes: Value = routes.into_iter().map(Route::to_json).collect();

    hex::encode(&sha256(routes.to_string().as_bytes())[..8])
}

/// Returns the parts of both lists between their common beginning and end.
fn changed_ranges<T: PartialEq>(one: &[T], other: &[T]) -> (Range<usize>, Range<usize>) {
    let is_same = |(one, other): &(&T, &T)| one == other;
    let start = one.iter().zip(other).take_while(is_same).count();
    let end = one[start..].iter().rev().zip(other[start..].iter().rev()).take_while(is_same).count();

    (start..one.len() - end, start..other.len() - end)
}

/// Returns the indexes of the routes that may decide some of the requests, and those routes.
fn deciding<'a>(routes: &'a [Route], requests: &Route) -> (Vec<usize>, Vec<&'a Route>) {
    let mut found = Vec::new();

    for (index, route) in routes.iter().enumerate().filter(|(_, route)| overlap(route, requests)) {
        found.push((index, route));
        if covers(route, requests) {
            break;
        }
    }
    found.into_iter().unzip()
}

/// Returns the index of a selected one of `routes` that may let some of the requests pass with less than `other` requires.
///
/// It compares every two routes that can both be the first match of one request.
fn weaker_route(routes: &[Route], other: &[Route], requests: &Route, is_selected: fn(&Route) -> bool) -> Option<usize> {
    let (indexes, own) = deciding(routes, requests);
    let (_, others) = deciding(other, requests);
    let (changed, replaced) = changed_ranges(&own, &others);

    // A request that matches no changed route of either list has the same route in both.
    let may_differ = |position: usize| {
        changed.contains(&position) || others[replaced.clone()].iter().any(|route| overlap(route, own[position]))
    };

    // For each of the others, the position of the first own route that takes all its requests.
    let shadows = vec![OnceCell::new(); others.len()];
    let is_shadowed = |counterpart: usize, position: usize| {
        let first =
            shadows[counterpart].get_or_init(|| own.iter().position(|route| covers(route, others[counterpart])));
        first.is_some_and(|first| first < position)
    };

    let is_weaker = |position: usize| {
        let route = own[position];

        for (index, counterpart) in others.iter().enumerate().filter(|(_, counterpart)| overlap(counterpart, route)) {
            if route.is_weaker_than(counterpart) && !is_shadowed(index, position) {
                return true;
            }
            if covers(counterpart, route) || covers(counterpart, requests) {
                return false;
            }
        }
        // A request without a route, as it was sent, is denied.
        !route.denies_all()
    };

    let mut candidates =
        (changed.start..own.len()).filter(|position| is_selected(own[*position]) && may_differ(*position));
    candidates.find(|position| is_weaker(*position)).map(|position| indexes[position])
}
