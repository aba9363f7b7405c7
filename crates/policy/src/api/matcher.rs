//! Finds the routes that match a path. The cost depends on the length of the path, and not on the number of routes.
//!
//! Gateway checks, explanations and the search for [void routes](super::VoidRoute) all use this matcher.

use super::{
    Route,
    pattern::{Pattern, Segment},
};
use std::collections::HashMap;

/// The routes whose patterns begin with the same segments.
#[derive(Debug, Default)]
struct Node {
    literals: HashMap<Box<str>, usize>,
    /// Further segments with parameters. Like `literals`, each leads to the index of a node.
    parameters: Vec<(Segment, usize)>,
    /// Routes that end here.
    ends: Vec<usize>,
    /// Routes whose next segment is their last, and is followed by `*`.
    open_ends: Vec<(Segment, usize)>,
}

/// A tree of segments. Its first node is the root.
#[derive(Debug)]
struct Tree(Vec<Node>);

impl Tree {
    fn new(patterns: impl Iterator<Item = Pattern>) -> Self {
        let mut nodes = vec![Node::default()];
        for (route, Pattern { mut segments, is_open }) in patterns.enumerate() {
            let open_end = segments.pop_if(|_| is_open);
            let mut at = 0;
            for segment in segments {
                let (next, node) = (nodes.len(), &mut nodes[at]);
                at = match (segment.literal(), node.parameters.iter().find(|(known, _)| *known == segment)) {
                    (Some(text), _) => *node.literals.entry(text.into()).or_insert(next),
                    (None, Some((_, child))) => *child,
                    (None, None) => {
                        node.parameters.push((segment, next));
                        next
                    }
                };
                nodes.extend((at == next).then(Node::default));
            }
            match open_end {
                Some(segment) => nodes[at].open_ends.push((segment, route)),
                None => nodes[at].ends.push(route),
            }
        }
        Self(nodes)
    }

    fn find(&self, path: &str) -> Vec<usize> {
        let mut found = Vec::new();
        // Each node is visited at most once, with the part of the path after its slash.
        let (mut next, mut waiting) = (path.strip_prefix('/').map(|rest| (0, Some(rest))), Vec::new());
        while let Some((at, rest)) = next.take().or_else(|| waiting.pop()) {
            let node = &self.0[at];
            let Some(rest) = rest else {
                found.extend(&node.ends);
                continue;
            };
            let (segment, rest) = rest.split_once('/').map_or((rest, None), |(segment, rest)| (segment, Some(rest)));
            found.extend(node.open_ends.iter().filter(|(end, _)| end.matches(segment, true)).map(|(_, route)| route));
            let parameters = node.parameters.iter().filter(|(pattern, _)| pattern.matches(segment, false));
            for child in node.literals.get(segment).into_iter().chain(parameters.map(|(_, child)| child)) {
                waiting.extend(next.replace((*child, rest)));
            }
        }
        found.sort_unstable();
        found
    }
}

/// The compiled routes of an API.
#[derive(Debug)]
pub struct Matcher {
    exact: Tree,
    lenient: Tree,
}

impl Matcher {
    /// Compiles routes.
    pub fn new(routes: &[Route]) -> Self {
        let patterns = || routes.iter().map(|route| &route.pattern);
        Self { exact: Tree::new(patterns().cloned()), lenient: Tree::new(patterns().map(Pattern::lenient)) }
    }

    /// Returns the indexes of the routes that match a decoded path as it is written, in ascending order.
    pub fn exact(&self, path: &str) -> Vec<usize> {
        self.exact.find(path)
    }

    /// Like [`exact`](Self::exact), but ignores letter case and a final slash in routes. `path` must be
    /// [folded](super::fold_case), and end with a slash.
    pub fn lenient(&self, path: &str) -> Vec<usize> {
        self.lenient.find(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::Requirement;
    use proptest::prelude::*;

    fn matcher(paths: &[impl AsRef<str>]) -> Matcher {
        let route = |path: &str| Route::new(Vec::new(), path, Requirement::Public).unwrap();
        Matcher::new(&paths.iter().map(|path| route(path.as_ref())).collect::<Vec<_>>())
    }

    #[test]
    fn a_parameter_matches_within_one_segment() {
        for (pattern, matching, others) in [
            (
                "/users/{id}/roles",
                &["/users/7/roles", "/users/ä/roles"][..],
                &["/users//roles", "/users/7/8/roles"][..],
            ),
            ("/users/{id}", &["/users/7"], &["/users/", "/users", "/users/7/"]),
            ("/f/{name}.{type}", &["/f/a.b", "/f/a.b.c", "/f/..a"], &["/f/.b", "/f/a.", "/f/a"]),
            ("/v{n}/{id}:undo", &["/v1/a:undo", "/v1/a:undo:undo"], &["/v/a:undo", "/v1/:undo", "/v1/a:undone"]),
            ("/a/{id}/*", &["/a/7/", "/a/7/b/c"], &["/a/7", "/a//b"]),
            ("/us*", &["/us", "/users/7"], &["/u", "/"]),
        ] {
            let matcher = matcher(&[pattern]);
            matching.iter().for_each(|path| assert_eq!(matcher.exact(path), [0], "{pattern} {path}"));
            others.iter().for_each(|path| assert!(matcher.exact(path).is_empty(), "{pattern} {path}"));
        }
    }

    #[test]
    fn lenient_matching_ignores_letter_case_and_the_final_slash() {
        let matcher = matcher(&["/users", "/USERS/", "/users/*", "/us*", "/users/{id}", "/users./{id}/"]);
        assert_eq!(matcher.lenient("/users/"), [0, 1, 2, 3]);
        assert_eq!(matcher.lenient("/users/7/"), [2, 3, 4, 5]);
        assert_eq!(matcher.lenient("/users2/"), [3]);
    }

    proptest! {
        #[test]
        fn it_agrees_with_regular_expressions(
            patterns in prop::collection::vec(r"(/(a|b|ab|\{x\}|a\{x\}|\{x\}b|\{x\}a\{y\})){1,3}/?\*?", 1..12),
            path in "(/[ab]{0,3}){1,4}",
        ) {
            let matches = |pattern: &str| {
                let expression = pattern.replace('*', ".*").replace("{x}", "[^/]+").replace("{y}", "[^/]+");
                regex::Regex::new(&format!("^{expression}$")).unwrap().is_match(&path)
            };
            let expected: Vec<usize> = (0..patterns.len()).filter(|index| matches(&patterns[*index])).collect();
            prop_assert_eq!(matcher(&patterns).exact(&path), expected);
        }
    }
}
