//! Routes that never decide the requests that their author means. Those requests then pass by another route, which may
//! require less.

use super::{Api, InvalidApi, Matcher, Route};

/// The methods in IANA's registry, and others that common servers and frameworks have.
const METHODS: &str = "ACL BAN BASELINE-CONTROL BIND CHECKIN CHECKOUT CONNECT COPY DELETE GET HEAD LABEL LINK LIST LOCK \
    M-SEARCH MERGE MKACTIVITY MKCALENDAR MKCOL MKREDIRECTREF MKWORKSPACE MOVE NOTIFY OPTIONS ORDERPATCH PATCH POST \
    PROPFIND PROPPATCH PURGE PUT QUERY REBIND REPORT SEARCH SOURCE SUBSCRIBE TRACE UNBIND UNCHECKOUT UNLINK UNLOCK \
    UNSUBSCRIBE UPDATE UPDATEREDIRECTREF VERSION-CONTROL";

/// A route that never decides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoidRoute {
    /// The field, and what to change.
    pub cause: InvalidApi,
    /// Whether requests may pass without scopes that the route requires. Otherwise it is only redundant.
    pub is_unsafe: bool,
}

impl Api {
    /// Returns the routes that never decide, in their order.
    pub fn void_routes(&self) -> Vec<VoidRoute> {
        let matcher = Matcher::new(&self.routes);
        let void = |(index, route): (usize, &Route)| {
            let found = |member: &str, problem: String, is_unsafe| VoidRoute {
                cause: InvalidApi { field: format!("routes[{index}].{member}"), problem },
                is_unsafe,
            };
            let earlier = || {
                let matching = matcher.exact(&route.pattern.most_general_path()).into_iter();
                let routes = matching.take_while(|other| *other < index).map(|other| (other, &self.routes[other]));
                routes.filter(|(_, other)| other.pattern.is_open() || !route.pattern.is_open()).collect::<Vec<_>>()
            };
            (route.misspelling().map(|problem| found("path", problem.to_owned(), true)))
                .or_else(|| unknown_method(route).map(|problem| found("methods", problem, true)))
                .or_else(|| shadowed(route, &earlier()).map(|(problem, is_unsafe)| found("path", problem, is_unsafe)))
        };
        self.routes.iter().enumerate().filter_map(void).collect()
    }
}

impl Route {
    /// Finds the syntax of other routers in its path, which would be compared as literal text.
    pub fn misspelling(&self) -> Option<&'static str> {
        let path = &*self.path;
        let is_parameter = |segment: &str| {
            segment.starts_with([':', '['])
                || segment.contains(['<', '>'])
                || [".:", "-:", "(:", "${"].iter().any(|start| segment.contains(start))
        };
        let is_pattern = |segment: &str| {
            segment.starts_with('(')
                || segment.contains(['^', '|'])
                || [".+", "]+"].iter().any(|repetition| segment.contains(repetition))
        };
        if path.split('/').any(is_parameter) {
            Some("looks like a parameter of another router; write it as `{name}`")
        } else if path.split('/').any(is_pattern) || path.ends_with("/.*") || path.ends_with('$') {
            Some("looks like a regular expression; write `{name}` for one segment, or `*` at the end for the rest")
        } else if path.split('/').any(|segment| segment.trim() != segment) {
            Some("has a space at the start or end of a segment; remove it")
        } else {
            None
        }
    }
}

fn unknown_method(route: &Route) -> Option<String> {
    let unknown = route.methods.iter().find(|method| !METHODS.split(' ').any(|known| *known == ***method))?;
    Some(format!("`{unknown}` is not a known HTTP method; correct it, or leave out `methods` to match all"))
}

/// Finds a method of `route` that one of the `earlier` routes has, each of which takes all its paths. Also returns whether
/// that one requires less.
fn shadowed(route: &Route, earlier: &[(usize, &Route)]) -> Option<(String, bool)> {
    let first = |has_method: &dyn Fn(&Route) -> bool| earlier.iter().copied().find(|(_, other)| has_method(other));
    let rivals: Vec<_> = match route.methods.is_empty() {
        true => vec![("any method", first(&|other| other.methods.is_empty()))],
        false => route.methods.iter().map(|method| (&**method, first(&|other| other.has_method(method)))).collect(),
    };
    let problem = |method: &str, index: usize| {
        format!("never decides for {method}, because routes[{index}] matches first; move it before that route")
    };
    let is_weaker = |other: &Route| other.is_weaker_than(route);
    let mut taken = rivals.iter().filter_map(|(method, rival)| rival.map(|(index, other)| (*method, index, other)));
    match taken.clone().find(|(.., other)| is_weaker(other)) {
        Some((method, index, _)) => Some((problem(method, index), true)),
        None if taken.clone().count() < rivals.len() => None,
        None => taken.next().map(|(method, index, _)| (problem(method, index), false)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn void(routes: Value) -> Vec<(String, bool)> {
        let api = Api::parse("shop", &json!({"scopes": ["read", "admin"], "routes": routes})).unwrap();
        api.void_routes().into_iter().map(|route| (route.cause.field, route.is_unsafe)).collect()
    }

    #[test]
    fn the_syntax_of_other_routers_is_found() {
        let of_path = |path: &str| void(json!([{"path": path, "scopes": ["admin"]}]));
        let parameters = ["/a/:id/b", "/a/:id", "/a/<id>", "/a/<int:id>/*", "/a/[id]", "/a/f.:ext", "/a/Items(:id)"];
        let patterns = ["/a/.*", "/a/.+", "/a/[0-9]+", "/a/(b|c)", "/a/b|c", "/a/b$", "/a/b ", "/a/ b/*"];
        for path in parameters.into_iter().chain(patterns) {
            assert_eq!(of_path(path), [("routes[0].path".to_owned(), true)], "{path}");
        }
        for path in ["/v1/items:batch", "/$metadata", "/Items(1)", "/users/@me", "/a b/c+d", "/.well-known/*", "/f.*"] {
            assert_eq!(of_path(path), [], "{path}");
        }
    }

    #[test]
    fn unknown_methods_are_found() {
        for (method, is_void) in [("ANY", true), ("all", true), ("DELTE", true), ("get", false), ("PURGE", false)] {
            assert_eq!(void(json!([{"methods": [method], "path": "/a", "scopes": []}])).len(), usize::from(is_void));
        }
    }

    #[test]
    fn a_route_behind_a_wider_one_is_found() {
        let route = |methods: &[&str], path: &str, scope: &str| {
            let mut route = json!({"path": path, "scopes": [scope]});
            if !methods.is_empty() {
                route["methods"] = json!(methods);
            }
            route
        };
        for (first, second, is_unsafe) in [
            (route(&[], "/a/*", "read"), route(&[], "/a/b", "admin"), Some(true)),
            (route(&[], "/*", "read"), route(&["GET"], "/a/*", "admin"), Some(true)),
            (route(&[], "/a", "read"), route(&[], "/a", "admin"), Some(true)),
            (route(&["GET"], "/a/*", "read"), route(&["POST", "GET"], "/a/b", "admin"), Some(true)),
            (route(&[], "/a/*", "read"), route(&[], "/a/b", "read"), Some(false)),
            (route(&["GET"], "/a/*", "read"), route(&["POST", "GET"], "/a/b", "read"), None),
            (route(&["GET"], "/a/*", "read"), route(&[], "/a/*", "admin"), None),
            (route(&[], "/a/*", "read"), route(&[], "/a", "admin"), None),
            (route(&[], "/a/", "read"), route(&[], "/a/*", "admin"), None),
            (route(&[], "/a/b", "admin"), route(&[], "/a/*", "read"), None),
            (route(&[], "/a/{x}", "read"), route(&[], "/a/b", "admin"), Some(true)),
            (route(&[], "/a/{x}", "read"), route(&[], "/a/{y}.json", "admin"), Some(true)),
            (route(&[], "/{x}/*", "read"), route(&[], "/a/{y}/c", "admin"), Some(true)),
            (route(&[], "/a/b", "read"), route(&[], "/a/{x}", "admin"), None),
            (route(&[], "/a/{x}", "read"), route(&[], "/a/*", "admin"), None),
            (route(&[], "/a/{x}.json", "read"), route(&[], "/a/{x}", "admin"), None),
            (json!({"path": "/*", "public": true}), json!({"path": "/a", "scopes": []}), Some(true)),
            (route(&[], "/*", "read"), json!({"path": "/a", "public": true}), Some(false)),
            (json!({"path": "/*", "anyOf": [["admin"], ["read"]]}), route(&[], "/a", "admin"), Some(true)),
            (route(&[], "/*", "admin"), json!({"path": "/a", "anyOf": [["admin"], ["read"]]}), Some(false)),
        ] {
            let expected = Vec::from_iter(is_unsafe.map(|is_unsafe| ("routes[1].path".to_owned(), is_unsafe)));
            assert_eq!(void(json!([first, second])), expected, "{first} {second}");
        }
    }
}
