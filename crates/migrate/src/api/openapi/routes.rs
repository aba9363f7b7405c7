//! The routes of a document's operations. The first route that matches decides, so they are sorted as routers try them:
//! literal text before parameters.

use super::{
    document::Document,
    security::{Security, both},
    servers::{Place, Server},
};
use quorate_base::text::percent;
use quorate_policy::api::{MAX_ROUTES, Pattern, Route};
use std::collections::{HashMap, hash_map::Entry};

const METHODS: [&str; 9] = ["get", "head", "post", "put", "patch", "delete", "options", "trace", "query"];

/// Members of a path item that are not operations.
const OTHER_MEMBERS: [&str; 5] = ["$ref", "summary", "description", "servers", "parameters"];

/// Maximum number of operations that are read.
const MAX_OPERATIONS: usize = 4 * MAX_ROUTES;

/// An operation as a route with one method.
struct Operation {
    field: String,
    route: Route,
}

/// Returns the routes.
pub(super) fn of<'d>(
    document: &'d Document<'d>,
    place: &Place,
    security: &mut Security<'d>,
) -> Result<Vec<Route>, String> {
    let paths =
        document.root["paths"].as_object().ok_or_else(|| document.error("paths", "is required, as a mapping"))?;
    let mut operations = Vec::new();
    for (path, item) in paths.iter().filter(|(path, _)| !path.starts_with("x-")) {
        let field = format!("paths.{path}");
        // Without its operations, their requests could pass by a weaker route with a parameter.
        let target = document.resolve(item).map_err(|problem| document.error(&field, problem))?;
        let inherited = target
            .as_object()
            .into_iter()
            .flatten()
            .filter(|(name, _)| !std::ptr::eq(item, target) && item.get(name).is_none());
        let members = item.as_object().into_iter().flatten().chain(inherited);
        for (name, operation) in
            members.filter(|(name, _)| !name.starts_with("x-") && !OTHER_MEMBERS.contains(&name.as_str()))
        {
            let field = format!("{field}.{name}");
            if !METHODS.contains(&name.to_ascii_lowercase().as_str()) {
                document.note(&field, "Left out: not an HTTP method of OpenAPI");
                continue;
            }
            let operation = document.resolve(operation).map_err(|problem| document.error(&field, problem))?;
            let server = [operation, item, target].into_iter().find_map(|own| Server::parse(own["servers"].get(0)?));
            let Some(prefix) = prefix(place, server.as_ref()) else {
                document.note(
                    &field,
                    "Left out: its server has a path outside of the base path; declare it as another API",
                );
                continue;
            };
            let path = route_path(document, &field, &format!("{prefix}/{}", path.trim_start_matches('/')));
            let route =
                Route::new(vec![name.to_ascii_uppercase().into()], &path, security.of_operation(&field, operation)?);
            match route.and_then(|route| route.misspelling().map_or(Ok(route), Err)) {
                Ok(route) => operations.push(Operation { field, route }),
                Err(problem) => document.note(
                    &field,
                    &format!("Left out, so that another route may match its requests. The path {problem}"),
                ),
            }
        }
    }
    if !(1..=MAX_OPERATIONS).contains(&operations.len()) {
        let problem = format!("has {} usable operations, and an API needs 1 to {MAX_ROUTES} routes", operations.len());
        return Err(document.error("paths", &problem));
    }
    let mut operations = without_duplicates(document, operations);
    let method_order = |route: &Route| METHODS.iter().position(|method| route.has_method(method));
    operations.sort_by_cached_key(|Operation { route, .. }| (route.pattern.specificity(), method_order(route)));
    note_crossings(document, &operations);
    Ok(with_methods_joined(operations))
}

/// Returns what goes in front of the paths of an operation with its own `server`; `None` if that is elsewhere.
fn prefix(place: &Place, server: Option<&Server>) -> Option<String> {
    let below = server.map_or(Some(""), |server| server.path.strip_prefix(&place.server_path));
    below
        .filter(|below| below.is_empty() || below.starts_with('/'))
        .map(|below| format!("{}{below}", place.route_prefix))
}

/// Converts the path of an operation, with the syntax of other routers that documents have.
fn route_path(document: &Document<'_>, field: &str, path: &str) -> String {
    let without_query = path.split(['?', '#']).next().unwrap_or_default().trim_end_matches('{').trim();
    if without_query != path.trim() {
        document.note(field, "Routes do not see the query or fragment, so that part of the path is ignored");
    }
    let segments: Vec<&str> = without_query.split('/').collect();
    let convert = |(index, segment): (usize, &&str)| {
        let is_rest = segment.starts_with('{')
            && (segment.ends_with("+}")
                || segment.ends_with("*}")
                || segment.ends_with(":path}")
                || segment.starts_with("{*"));
        match *segment {
            _ if index + 1 == segments.len() && (is_rest || ["*", "**"].contains(segment)) => "*".to_owned(),
            "*" => "{any}".to_owned(),
            _ => match segment.strip_prefix(':') {
                Some(name) => format!("{{{}}}", parameter_name(name)),
                None => with_plain_parameters(document, field, segment),
            },
        }
    };
    segments.iter().enumerate().map(convert).collect::<Vec<_>>().join("/")
}

/// Decodes a segment, and reduces each parameter to a name.
fn with_plain_parameters(document: &Document<'_>, field: &str, segment: &str) -> String {
    let decoded =
        |text: &str| percent::decode(text).filter(|text| !text.contains('/')).unwrap_or_else(|| text.to_owned());
    let mut pieces = segment.split('{');
    let mut converted = decoded(pieces.next().unwrap_or_default());
    for piece in pieces {
        let Some((name, text)) = piece.split_once('}') else { return segment.to_owned() };
        if name.contains(['+', '*', ':', '=']) {
            document.note(field, "A parameter with a pattern matches any one segment");
        }
        if !converted.ends_with('}') {
            converted.push_str(&format!("{{{}}}", parameter_name(name)));
        }
        converted.push_str(&decoded(text));
    }
    converted
}

fn parameter_name(written: &str) -> String {
    let name = written.split([':', '=']).next().unwrap_or_default();
    let name: String = name.chars().filter(|c| c.is_alphanumeric() || "_-.".contains(*c)).collect();
    Some(name.trim_end_matches('.')).filter(|name| !name.is_empty()).unwrap_or("value").to_owned()
}

/// Replaces operations that a gateway cannot tell apart by one that requires what each of them does.
fn without_duplicates(document: &Document<'_>, operations: Vec<Operation>) -> Vec<Operation> {
    let (mut distinct, mut indexes) = (Vec::<Operation>::new(), HashMap::<(Pattern, Vec<Box<str>>), usize>::new());
    for operation in operations {
        match indexes.entry((operation.route.pattern.clone(), operation.route.methods.clone())) {
            Entry::Vacant(unknown) => {
                unknown.insert(distinct.len());
                distinct.push(operation);
            }
            Entry::Occupied(known) => {
                let first = &mut distinct[*known.get()].route.requirement;
                if *first != operation.route.requirement {
                    document.note(
                        &operation.field,
                        "Another operation has the same method and path, so their route requires the scopes of both",
                    );
                    *first = both(first, &operation.route.requirement);
                }
            }
        }
    }
    distinct
}

/// Reports operations that match the same path, such as `/a/{x}` and `/{y}/b`, if it matters which one the API serves.
fn note_crossings(document: &Document<'_>, operations: &[Operation]) {
    let with_parameters: Vec<&Operation> = operations.iter().filter(|it| it.route.pattern.has_parameters()).collect();
    for (index, later) in with_parameters.iter().enumerate() {
        let decides_instead = |earlier: &&&Operation| {
            let (earlier, later) = (&earlier.route, &later.route);
            earlier.methods == later.methods
                && earlier.pattern.crosses(&later.pattern)
                && earlier.requirement.is_weaker_than(&later.requirement)
        };
        if let Some(earlier) = with_parameters[..index].iter().find(decides_instead) {
            let finding = format!(
                "Some of its paths also match {}, which decides; if the API serves them here, swap the routes",
                earlier.route.name
            );
            document.note(&later.field, &finding);
        }
    }
}

/// Joins the operations of a path that have the same requirement. `operations` are sorted by path.
fn with_methods_joined(operations: Vec<Operation>) -> Vec<Route> {
    let mut routes: Vec<Route> = Vec::new();
    for Operation { route, .. } in operations {
        let mut of_path = routes.iter_mut().rev().take_while(|other| other.pattern == route.pattern);
        match of_path.find(|other| other.requirement == route.requirement) {
            Some(other) => other.methods.extend(route.methods),
            None => routes.push(route),
        }
    }
    routes
}
