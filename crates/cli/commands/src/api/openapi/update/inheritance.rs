//! The routes of a file whose restrictions also concern a new route. `comparison` reports those that it does not get.

use super::{former::Former, merge::Entry};
use crate::api::openapi::shape::Shape;
use quorate_policy::api::Route;

/// The index of a route in the file, and that route with only its hand-written restrictions.
type Source = (usize, Route);

/// Returns the routes from which a new one inherits: those that have decided its requests, or ones that run the same
/// handler. Unless one of these has its path, also those for other methods of that path. Many servers ignore letter
/// case, so a path that differs only in that counts as the same.
pub(super) fn sources(former: &[Former<'_>], new: &Entry) -> Vec<Source> {
    let (method, variants) = (&*new.route.methods[0], new.shape.variants());
    let folded_variants: Vec<Shape> = variants.iter().map(Shape::folded).collect();
    let decider = |method: &str, shape: &Shape| former.iter().position(|own| own.covers(method, shape));

    // HEAD reveals what GET does.
    let methods = if method == "HEAD" { vec![method, "GET"] } else { vec![method] };
    let mut deciders: Vec<(usize, &str)> = Vec::new();
    for method in methods {
        for (shape, folded) in variants.iter().zip(&folded_variants) {
            // `/items/*` matches `/items/`, but says nothing about `/items`.
            let counts = |index: &usize| *shape == new.shape || !former[*index].shape.is_open();
            let in_other_case = former.iter().position(|own| own.covers_in_other_case(method, shape, folded));

            let found = decider(method, shape).into_iter().chain(in_other_case);
            deciders.extend(found.filter(counts).map(|index| (index, method)));
        }
    }

    let has_own_path = deciders.iter().any(|(index, _)| folded_variants.contains(&former[*index].folded));
    let mut sources = if has_own_path { Vec::new() } else { with_shapes(former, &folded_variants) };

    // It takes some requests of each overlapping route that the document's order puts after it.
    let is_overtaken = |entry: &Entry| entry.rank > new.rank && entry.overlaps(new);
    let earlier = 0..decider(method, &new.shape).unwrap_or(former.len());
    let overtaken = earlier.filter(|index| former[*index].followed_for(method).is_some_and(is_overtaken));
    deciders.extend(overtaken.map(|index| (index, method)));

    sources
        .extend(deciders.into_iter().filter_map(|(index, method)| Some((index, former[index].hand_written(method)?))));
    sources
}

/// Returns the routes with one of these folded shapes and with hand-written restrictions other than `deny`, whether
/// they stay or not.
fn with_shapes(former: &[Former<'_>], shapes: &[Shape]) -> Vec<Source> {
    let mut sources = Vec::new();
    for (index, own) in former.iter().enumerate().filter(|(_, own)| !own.is_own_denial && shapes.contains(&own.folded))
    {
        let restricted = own.methods().into_iter().filter_map(|method| own.hand_written(method));
        sources.extend(restricted.map(|route| (index, route)));
    }
    sources
}
