//! Compares routes by the requests that they let pass without a token. In doubt, two paths overlap.

use quorate_policy::api::{Api, Requirement, Route, fold_case};
use serde::Deserialize;
use serde_json::Value;
use std::collections::HashSet;

/// The requests of a removal.
#[derive(Deserialize)]
struct Requests {
    #[serde(default)]
    methods: Vec<Box<str>>,
    path: String,
}

pub(super) fn parse(removed: &Value) -> Option<Route> {
    let Requests { methods, path } = Requests::deserialize(removed).ok()?;

    Route::new(methods, &path, Requirement::Public).ok()
}

/// Returns the public routes of `former` that `next` neither has nor includes.
pub(super) fn closed(former: &Api, next: &Api) -> Vec<Value> {
    let still_public = names(next.routes.iter().filter(|route| is_public(route)));
    let dropped = former.routes.iter().filter(|route| is_public(route) && !still_public.contains(&*route.name));
    let dropped = dropped.filter(|route| opens_all(former, route) && !opens_all(next, route));

    let as_public = |route: &Route| Route::new(route.methods.clone(), &route.path, Requirement::Public).ok();
    dropped.filter_map(as_public).map(|route| route.to_json()).collect()
}

/// Whether all requests of a removal are public.
pub(super) fn is_open(api: &Api, removed: &Value) -> bool {
    let Some(requests) = parse(removed) else { return false };
    let matching = api.routes.iter().filter(|route| overlap(route, &requests));

    matching.take_while(|route| is_public(route)).any(|route| covers(route, &requests))
}

/// Returns the index of a public route of `next` that is new, or that no longer follows all protected routes that it did.
pub(super) fn opening_more(former: &Api, next: &Api) -> Option<usize> {
    let mut remaining = former.routes.iter();
    let mut protected = HashSet::new();

    for (index, route) in next.routes.iter().enumerate() {
        if !is_public(route) {
            protected.insert(&route.name);
            continue;
        }

        let is_missing = |old: &Route| !is_public(old) && !protected.contains(&old.name);
        if remaining.find(|old| *old == route || is_missing(old)) != Some(route) {
            return Some(index);
        }
    }
    None
}

pub(super) fn is_public(route: &Route) -> bool {
    route.requirement == Requirement::Public
}

pub(super) fn names<'a>(routes: impl IntoIterator<Item = &'a Route>) -> HashSet<&'a str> {
    routes.into_iter().map(|route| &*route.name).collect()
}

/// Returns the public routes that may decide some of the requests.
fn opening<'a>(api: &'a Api, requests: &Route) -> impl Iterator<Item = &'a Route> {
    let matching = api.routes.iter().filter(move |route| overlap(route, requests));

    matching.take_while(move |route| is_public(route) || !covers(route, requests)).filter(|route| is_public(route))
}

fn opens_all(api: &Api, requests: &Route) -> bool {
    opening(api, requests).any(|route| covers(route, requests))
}

pub(super) fn covers(outer: &Route, inner: &Route) -> bool {
    let has_listed = !inner.methods.is_empty() && inner.methods.iter().all(|method| outer.has_method(method));

    (outer.methods.is_empty() || has_listed) && (outer.path == inner.path || outer.pattern.covers(&inner.pattern))
}

pub(super) fn overlap(one: &Route, other: &Route) -> bool {
    // Servers answer HEAD with the handler for GET, so the route for GET can decide it too.
    let is_shared = |method: &str| match method {
        "GET" | "HEAD" => other.has_method("GET") || other.has_method("HEAD"),
        _ => other.has_method(method),
    };
    let share_a_method = one.methods.is_empty() || one.methods.iter().any(|method| is_shared(method));

    share_a_method && paths_overlap(&one.path, &other.path)
}

/// Ignores letter case and a final slash, as some servers do.
fn paths_overlap(one: &str, other: &str) -> bool {
    let takes_rest = |segment: &str| segment.ends_with('*') || segment.starts_with("{+");
    let mut own = one.split('/');
    let mut others = other.split('/');

    loop {
        match (own.next(), others.next()) {
            (None, None) => return true,
            (Some(last), None) | (None, Some(last)) => return last.is_empty() || last == "*",
            (Some(one), Some(other)) if !segments_overlap(one, other) => return false,
            (Some(one), Some(other)) if takes_rest(one) || takes_rest(other) => return true,
            (Some(_), Some(_)) => {}
        }
    }
}

/// Compares the text before the first parameter, without the final dots that some servers ignore.
fn segments_overlap(one: &str, other: &str) -> bool {
    let mut own = fold_case(one.trim_end_matches('.'));
    let mut others = fold_case(other.trim_end_matches('.'));

    loop {
        match (own.next(), others.next()) {
            (Some('{' | '*'), _) | (_, Some('{' | '*')) | (None, None) => return true,
            (one, other) if one != other => return false,
            _ => {}
        }
    }
}
