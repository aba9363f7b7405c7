//! The scopes that an API's routes require for a request.
//!
//! The first route that matches decides. But many servers take `/Admin/` for `/admin`, and `HEAD` for `GET`. So that
//! such a request cannot skip a route in favour of a later, weaker one, it also needs the scopes of the earlier routes
//! that it matches in this loose sense.

use super::{
    denial::Denial,
    original::OriginalRequest,
    path::{self, RequestPath},
};
use quorate_policy::api::Route;
use std::{cell::LazyCell, iter, sync::Arc};

/// Checks that a token with the scopes `granted` may make the request.
pub(super) fn check(routes: &[Route], request: &OriginalRequest<'_>, granted: &[Arc<str>]) -> Result<(), Denial> {
    if routes.is_empty() {
        // Any path of the API is allowed, but dot segments can lead to another API behind the same gateway.
        return request.path.map_or(Ok(()), path::reject_dot_segments);
    }
    let (method, path) = request.method.zip(request.path).ok_or(Denial::UnknownRequest)?;
    let path = RequestPath::parse(path)?;
    for method in iter::once(Ok(method)).chain(request.method_overrides()) {
        check_method(routes, method?, &path, granted)?;
    }
    Ok(())
}

fn check_method(routes: &[Route], method: &str, path: &RequestPath<'_>, granted: &[Arc<str>]) -> Result<(), Denial> {
    let is_match = |route: &Route| has_method(route, method) && has_path(route, path);
    let (index, first) = routes.iter().enumerate().find(|(_, route)| is_match(route)).ok_or(Denial::NoRoute)?;

    // A route that names exactly this path, or HEAD without GET, shows that the API tells them apart.
    let is_path_loose = first.path.ends_with('*');
    let is_like_get = method.eq_ignore_ascii_case("HEAD") && has_method(first, "GET");
    let loose = LazyCell::new(|| path.loose());
    let is_loose_match = |route: &&Route| {
        (has_method(route, method) || (is_like_get && has_method(route, "GET")))
            && (has_path(route, path) || (is_path_loose && loose.matches(&route.path)))
    };
    let required = routes.iter().take(index).filter(is_loose_match).chain([first]).flat_map(|route| &route.scopes);
    if required.clone().all(|scope| granted.contains(scope)) {
        Ok(())
    } else {
        Err(Denial::InsufficientScope(required.cloned().collect()))
    }
}

fn has_method(route: &Route, method: &str) -> bool {
    route.methods.is_empty() || route.methods.iter().any(|listed| listed.eq_ignore_ascii_case(method))
}

fn has_path(route: &Route, path: &RequestPath<'_>) -> bool {
    match route.path.strip_suffix('*') {
        Some(prefix) => path.decoded.starts_with(prefix),
        None => *route.path == *path.decoded,
    }
}
