//! Finds the routes that match a path. The cost depends on the length of the path, and not on the number of routes.
//!
//! Gateway checks, explanations and the search for [void routes](super::VoidRoute) all use this matcher.

use super::{
    Route, ids,
    pattern::{Pattern, Segment},
};
use smallvec::SmallVec;
use std::{collections::HashMap, hash::Hash, ops::Range};

/// Indexes of routes. A path seldom matches more than a few.
pub type RouteIndexes = SmallVec<[usize; 4]>;

/// One step of a pattern. The edges of a node are in this order, so its literals come last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Label {
    /// The path ends here.
    End,
    /// The next segment begins as this one of [`Tree::segments`], and anything may follow.
    OpenEnd(u32),
    /// The next segment matches this one of [`Tree::segments`].
    Parameters(u32),
    /// `{+name}` takes all segments but this many at the end.
    AllBut(u32),
    /// The next segment is this one of [`Tree::literals`].
    Literal(u32),
}

#[derive(Debug)]
struct Edge {
    label: Label,
    /// The edges of the next node. After an end, its start is the index of the route.
    target: Range<u32>,
}

/// A tree of segments, in which a node is a range of `edges`. Each distinct segment is stored once, and the edges have
/// no pointers: with thousands of routes, the time of a search is that of its cache misses.
#[derive(Debug, Default)]
struct Tree {
    root: Range<u32>,
    edges: Vec<Edge>,
    literals: HashMap<Box<str>, u32>,
    segments: Vec<Segment>,
    /// Whether `{+name}` also takes empty segments.
    takes_empty_segments: bool,
}

/// Returns the number of a value, counted in the order of first use.
fn number_of<T: Eq + Hash>(numbers: &mut HashMap<T, u32>, value: T) -> u32 {
    let next = numbers.len() as u32;
    *numbers.entry(value).or_insert(next)
}

impl Tree {
    /// Compiles patterns, each with the index of its route.
    fn new(patterns: impl Iterator<Item = (u32, Pattern)>) -> Self {
        let (mut tree, mut others, mut routes) = (Self::default(), HashMap::new(), Vec::new());
        for (route, Pattern { mut segments, is_open, multi_segment, .. }) in patterns {
            let end = segments.pop_if(|_| is_open).map_or(Label::End, |it| Label::OpenEnd(number_of(&mut others, it)));
            let label = |segment: Segment| match segment.literal() {
                Some(text) => Label::Literal(number_of(&mut tree.literals, text.into())),
                None => Label::Parameters(number_of(&mut others, segment)),
            };

            let mut labels: Vec<Label> = segments.into_iter().map(label).collect();
            if let Some(at) = multi_segment {
                let remaining = labels.len() - at;
                labels.insert(at, Label::AllBut(remaining as u32));
            }
            labels.push(end);
            routes.push((labels, route));
        }
        let mut others: Vec<(Segment, u32)> = others.into_iter().collect();
        others.sort_unstable_by_key(|(_, number)| *number);
        tree.segments = others.into_iter().map(|(segment, _)| segment).collect();
        routes.sort_unstable();
        tree.add_nodes(&routes);
        tree
    }

    /// Adds the edges of routes that are sorted by their labels.
    fn add_nodes(&mut self, routes: &[(Vec<Label>, u32)]) {
        // Nodes to add: the edge that leads there, its depth, and the routes that pass it.
        let mut waiting = vec![(None, 0, routes)];
        while let Some((parent, depth, routes)) = waiting.pop() {
            let first = self.edges.len() as u32;
            for same in routes.chunk_by(|(one, _), (other, _)| one[depth] == other[depth]) {
                match same[0].0[depth] {
                    label @ (Label::End | Label::OpenEnd(_)) => {
                        self.edges.extend(same.iter().map(|(_, route)| Edge { label, target: *route..*route }));
                    }
                    label @ (Label::Parameters(_) | Label::AllBut(_) | Label::Literal(_)) => {
                        waiting.push((Some(self.edges.len()), depth + 1, same));
                        self.edges.push(Edge { label, target: 0..0 });
                    }
                }
            }
            let node = first..self.edges.len() as u32;
            *parent.map_or(&mut self.root, |parent| &mut self.edges[parent].target) = node;
        }
    }

    fn find(&self, path: &str, is_match: impl Fn(&Segment, &str, bool) -> bool) -> RouteIndexes {
        let mut found = RouteIndexes::new();
        // Each node is visited at most once, with the part of the path after its slash.
        let mut waiting: SmallVec<[_; 4]> =
            path.strip_prefix('/').map(|rest| (&self.root, Some(rest))).into_iter().collect();
        while let Some((node, rest)) = waiting.pop() {
            let edges = &self.edges[node.start as usize..node.end as usize];
            let Some(whole) = rest else {
                found.extend(
                    edges.iter().take_while(|edge| edge.label == Label::End).map(|it| it.target.start as usize),
                );
                continue;
            };
            let (segment, rest) = whole.split_once('/').map_or((whole, None), |(segment, rest)| (segment, Some(rest)));
            let matches = |number: u32, is_open| is_match(&self.segments[number as usize], segment, is_open);
            for edge in edges {
                match edge.label {
                    Label::OpenEnd(number) if matches(number, true) => found.push(edge.target.start as usize),
                    Label::Parameters(number) if matches(number, false) => waiting.push((&edge.target, rest)),
                    Label::End | Label::OpenEnd(_) | Label::Parameters(_) => {}
                    Label::AllBut(count) => {
                        waiting.extend(self.last_segments(whole, count).map(|last| (&edge.target, Some(last))));
                    }
                    Label::Literal(_) => {
                        let label = self.literals.get(segment).map(|number| Label::Literal(*number));
                        let at = label.and_then(|label| edges.binary_search_by_key(&label, |edge| edge.label).ok());
                        waiting.extend(at.map(|at| (&edges[at].target, rest)));
                        break;
                    }
                }
            }
        }
        found.sort_unstable();
        found
    }

    /// Whether a segment may match some ids and not others.
    fn distinguishes_ids(&self) -> bool {
        let matches_some = |Segment { texts }: &Segment| {
            let has_text = texts.iter().any(|text| !text.is_empty());

            // Some routers accept a segment that ends before its first parameter.
            ids::is_id(&texts[0]) || (has_text && texts.iter().all(|text| ids::may_be_in_id(text)))
        };

        self.literals.keys().any(|literal| ids::is_id(literal)) || self.segments.iter().any(matches_some)
    }

    /// Returns the last `count` of some segments, or all if there are no more; `None` if `{+name}` cannot take the others.
    fn last_segments<'p>(&self, segments: &'p str, count: u32) -> Option<&'p str> {
        let slash = segments.rmatch_indices('/').nth(count as usize - 1);
        let (taken, last) = segments.split_at(slash.map_or(0, |(at, _)| at + 1));

        let has_empty_segment = || taken.starts_with('/') || taken.contains("//");
        (self.takes_empty_segments || !has_empty_segment()).then_some(last)
    }
}

/// The compiled routes of an API.
#[derive(Debug)]
pub struct Matcher {
    exact: Tree,
    lenient: Tree,
    distinguishes_ids: bool,
}

impl Matcher {
    /// Compiles routes.
    pub fn new(routes: &[Route]) -> Self {
        let numbered = || (0_u32..).zip(routes);
        let exact = numbered().map(|(index, route)| (index, route.pattern.clone()));
        let lenient = numbered()
            .flat_map(|(index, route)| route.pattern.lenient().into_iter().map(move |pattern| (index, pattern)));

        let exact = Tree::new(exact);
        let lenient = Tree { takes_empty_segments: true, ..Tree::new(lenient) };
        Self { distinguishes_ids: exact.distinguishes_ids() || lenient.distinguishes_ids(), exact, lenient }
    }

    /// Whether two paths may match different routes although they differ only in [ids](ids::is_id).
    pub const fn distinguishes_ids(&self) -> bool {
        self.distinguishes_ids
    }

    /// Returns the indexes of the routes that match a decoded path as it is written, in ascending order.
    pub fn exact(&self, path: &str) -> RouteIndexes {
        self.exact.find(path, Segment::matches)
    }

    /// Like [`lenient`](Self::lenient), but a parameter may be empty.
    pub(super) fn with_empty_parameters(&self, path: &str) -> RouteIndexes {
        self.lenient.find(path, Segment::matches_with_empty_parameters)
    }

    /// Like [`exact`](Self::exact), but ignores letter case and a final slash in routes. `path` must be
    /// [folded](super::fold_case), and end with a slash. An index can occur more than once.
    pub fn lenient(&self, path: &str) -> RouteIndexes {
        self.lenient.find(path, Segment::matches)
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
            matching.iter().for_each(|path| assert_eq!(matcher.exact(path)[..], [0], "{pattern} {path}"));
            others.iter().for_each(|path| assert!(matcher.exact(path).is_empty(), "{pattern} {path}"));
        }
    }

    #[test]
    fn a_multi_segment_parameter_matches_one_segment_or_more() {
        for (pattern, matching, others) in [
            ("/f/{+path}", &["/f/a", "/f/a/b/c"][..], &["/f", "/f/", "/f/a/", "/f/a//b", "/f//a"][..]),
            ("/{+name}:undo", &["/a:undo", "/a/b:undo", "/a:undo/b:undo"], &["/:undo", "/a/:undo", "/a:undo/b"]),
            ("/r/{+path}/raw/{id}", &["/r/a/raw/7", "/r/raw/raw/raw/raw"], &["/r/raw/7", "/r/a/raw/7/8"]),
            ("/{+path}/", &["/a/", "/a/b/"], &["/", "/a", "/a//"]),
        ] {
            let matcher = matcher(&[pattern]);
            matching.iter().for_each(|path| assert_eq!(matcher.exact(path)[..], [0], "{pattern} {path}"));
            others.iter().for_each(|path| assert!(matcher.exact(path).is_empty(), "{pattern} {path}"));
        }
    }

    #[test]
    fn lenient_matching_lets_a_multi_segment_parameter_have_empty_segments() {
        let matcher = matcher(&["/f/{+path}", "/f/{+path}:Undo", "/f/{+path}/raw"]);

        assert_eq!(matcher.lenient("/f/")[..], [0]);
        assert_eq!(matcher.lenient("/f/raw/")[..], [0]);
        assert_eq!(matcher.lenient("/f/:undo/")[..], [0, 1]);
        assert_eq!(matcher.lenient("/f/a//b:undo/")[..], [0, 1]);
        assert_eq!(matcher.lenient("/f/a//raw/")[..], [0, 2]);
    }

    #[test]
    fn lenient_matching_ignores_letter_case_and_the_final_slash() {
        let matcher = matcher(&["/users", "/USERS/", "/users/*", "/us*", "/users/{id}", "/users./{id}/"]);
        assert_eq!(matcher.lenient("/users/")[..], [0, 1, 2, 3]);
        assert_eq!(matcher.lenient("/users/7/")[..], [2, 3, 4, 5]);
        assert_eq!(matcher.lenient("/users2/")[..], [3]);
        assert_eq!(matcher.lenient("/users./7/")[..], [3, 5]);
    }

    #[test]
    fn texts_that_touch_may_leave_a_parameter_empty() {
        for (pattern, touching, others) in [
            ("/{name}.{type}", "/a.b.", &["/a.b", "/a.tar.gz", "/.a.b", "/a..b"][..]),
            ("/f/{a}x{b}.pdf", "/f/1x2X.pdf", &["/f/1x2.pdf", "/f/1x2x3.pdf"]),
            ("/{a}.{b}-{c}", "/1.2.-3", &["/1.2-3"]),
            ("/{a}..{b}.pdf", "/1..2..pdf", &["/1..2.pdf"]),
            ("/{name}.*", "/.a.b", &["/a.b", "/a./b"]),
        ] {
            let pattern = Pattern::parse(pattern).unwrap();
            assert!(pattern.may_leave_parameter_empty(touching), "{touching}");
            others.iter().for_each(|path| assert!(!pattern.may_leave_parameter_empty(path), "{path}"));
        }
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
            prop_assert_eq!(matcher(&patterns).exact(&path).to_vec(), expected);
        }
    }
}
