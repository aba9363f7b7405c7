//! Finds the requests that need more or less after a change of routes, by deciding samples as a gateway would.

use super::{operations::METHODS, proof::reached_routes, shape::Shape};
use crate::api::file_text::{one_line, scalar};
use quorate_policy::api::{Api, Matcher, Requirement, Route};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of samples for the paths that two routes have in common.
const MAX_COMMON_PATHS: usize = 10_000;

/// Requests whose requirement changes.
pub struct RouteChange {
    /// Their methods; empty for all.
    pub methods: Vec<String>,
    /// The path of their route, or an example.
    pub path: String,
    /// What they had to meet, as a file has it; empty if they were denied.
    pub before: Vec<String>,
    /// What they will have to meet.
    pub after: Vec<String>,
    /// Whether they needed a token or were denied, and will pass without one.
    pub becomes_public: bool,
    /// Whether some pass that did not.
    pub is_weaker: bool,
    /// Whether some no longer pass.
    pub is_stricter: bool,
}

/// One version of an API.
struct Table {
    api: Api,
    matcher: Matcher,
    shapes: Vec<Shape>,
}

impl Table {
    fn new(api: &Api) -> Self {
        let mut api = api.clone();

        // Without routes, any token passes.
        if api.routes.is_empty() {
            api.routes.extend(Route::new(Vec::new(), "/*", Requirement::AllOf(Vec::new())));
        }

        let matcher = Matcher::new(&api.routes);
        let shapes = api.routes.iter().map(Shape::of_route).collect();
        Self { api, matcher, shapes }
    }

    fn reach(&self, method: &str, path: &str) -> Vec<usize> {
        reached_routes(&self.api, &self.matcher, method, path).unwrap_or_default()
    }

    fn routes(&self, indexes: &[usize]) -> Vec<&Route> {
        indexes.iter().map(|index| &self.api.routes[*index]).collect()
    }
}

/// Returns a change for each two routes between which sample requests move, if they then need something else.
pub fn between(before: &Api, after: &Api) -> Vec<RouteChange> {
    let before = Table::new(before);
    let after = Table::new(after);

    let routes = before.api.routes.iter().chain(&after.api.routes);
    let listed = routes.flat_map(|route| &route.methods).map(|method| &**method);
    let methods: BTreeSet<&str> = listed.chain(METHODS).collect();

    let mut moves: BTreeMap<_, (String, BTreeSet<&str>)> = BTreeMap::new();
    for path in sample_paths(&before.shapes, &after.shapes) {
        for &method in &methods {
            let reached = (before.reach(method, &path), after.reach(method, &path));
            let (_, moved) = moves.entry(reached).or_insert_with(|| (path.clone(), BTreeSet::new()));
            moved.insert(method);
        }
    }

    let mut changes = Vec::new();
    let mut reported = BTreeSet::new();
    for ((former, next), (sample, moved)) in moves {
        let first_routes = (former.first().copied(), next.first().copied());
        let former = before.routes(&former);
        let next = after.routes(&next);
        let named = moved.iter().filter(|_| moved != methods);

        let change = RouteChange {
            methods: named.map(|method| (*method).to_owned()).collect(),
            path: narrower_path(&former, &next).unwrap_or(sample),
            before: requirements(&former),
            after: requirements(&next),
            becomes_public: is_public(&next) && !is_public(&former),
            is_weaker: is_weaker(&next, &former),
            is_stricter: is_weaker(&former, &next),
        };

        // A path with several readings often only repeats the result for its first routes.
        let result = (first_routes, moved, change.becomes_public, change.is_weaker, change.is_stricter);
        if (change.is_weaker || change.is_stricter) && reported.insert(result) {
            changes.push(change);
        }
    }
    changes
}

fn sample_paths(before: &[Shape], after: &[Shape]) -> BTreeSet<String> {
    let own = before.iter().chain(after).flat_map(Shape::samples);
    let pairs = before.iter().flat_map(|former| after.iter().map(move |next| (former, next)));
    let common = pairs.filter(|(former, next)| former != next).filter_map(|(former, next)| former.common_path(next));

    own.chain(common.take(MAX_COMMON_PATHS)).collect()
}

fn narrower_path(former: &[&Route], next: &[&Route]) -> Option<String> {
    let routes = || next.iter().chain(former);
    let narrower = routes().find(|route| routes().all(|other| other.pattern.covers(&route.pattern)));

    narrower.map(|route| route.path.to_string())
}

fn is_denied(routes: &[&Route]) -> bool {
    routes.is_empty() || routes.iter().any(|route| route.denies_all())
}

fn is_public(routes: &[&Route]) -> bool {
    !is_denied(routes) && routes.iter().all(|route| route.requirement == Requirement::Public)
}

/// Whether a request may meet all of `routes`, but not all of `others`.
fn is_weaker(routes: &[&Route], others: &[&Route]) -> bool {
    let is_lacking = |other: &&Route| routes.iter().all(|route| route.is_weaker_than(other));

    !is_denied(routes) && (is_denied(others) || others.iter().any(is_lacking))
}

fn requirements(routes: &[&Route]) -> Vec<String> {
    if is_denied(routes) { Vec::new() } else { routes.iter().map(|route| requirement(route)).collect() }
}

/// Returns what a route requires, as a file has it.
pub(super) fn requirement(route: &Route) -> String {
    let mut json = route.to_json();
    if let Some(members) = json.as_object_mut() {
        members.retain(|name, _| name != "methods" && name != "path");
    }
    one_line(&json, scalar)
}
