//! The scopes that an API's routes require for a request.
//!
//! Servers read a request in different ways: many take `/Admin/` for `/admin`, and `HEAD` for `GET`. Each reading is
//! decided against all routes, and the request needs the scopes of every route that one of them reaches.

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
    let mut reached = Vec::new();
    for method in iter::once(Ok(method)).chain(request.method_overrides()) {
        add_reached(routes, method?, &path, &mut reached)?;
    }
    let required = reached.iter().flat_map(|route| &route.scopes);
    if required.clone().all(|scope| granted.contains(scope)) {
        Ok(())
    } else {
        Err(Denial::InsufficientScope(required.cloned().collect()))
    }
}

/// Adds the routes that a request reaches in any reading.
///
/// # Errors
/// If it reaches none as it is written, or none without its trailing slash.
fn add_reached<'r>(
    routes: &'r [Route],
    method: &str,
    path: &RequestPath<'_>,
    reached: &mut Vec<&'r Route>,
) -> Result<(), Denial> {
    let of_method = || routes.iter().filter(|route| route.has_method(method));
    let first = of_method().find(|route| route.has_path(&path.decoded)).ok_or(Denial::NoRoute)?;
    reached.push(first);

    // A route that names exactly this path is an exception to all wildcards.
    let loose = LazyCell::new(|| path.loose());
    reached.extend(of_method().filter(|route| {
        (first.prefix().is_some() || route.prefix().is_none())
            && !route.has_path(&path.decoded)
            && loose.matches(&route.path)
    }));
    // `/items/` matches `/items/*`, but a lenient server serves it as `/items`, which does not.
    if let Some(collection) = first.prefix().and_then(|prefix| path.shortened_below(prefix)) {
        add_reached(routes, method, &collection, reached)?;
    }
    // A route for HEAD without GET shows that the API tells them apart.
    if method.eq_ignore_ascii_case("HEAD") && first.has_method("GET") {
        add_reached(routes, "GET", path, reached)?;
    }
    Ok(())
}
