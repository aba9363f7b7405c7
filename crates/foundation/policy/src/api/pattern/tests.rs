use super::*;
use crate::api::{Matcher, Requirement, Route};
use proptest::prelude::*;
use regex::Regex;

/// Patterns of every kind, over so few letters that they often overlap.
const PATTERN: &str =
    r"(/(a|b|\{x\}|a\{x\})){0,2}(/(a|b|\{x\}|\{x\}b|\{x\}a\{y\})/?\*?|/\{\+r\}(b|a\{y\})?(/(a|b|\{x\})){0,2}/?)";
const PATH: &str = "(/(a|b|ab|aab|bab)?){1,6}";

fn pattern(path: &str) -> Pattern {
    Pattern::parse(path).expect(path)
}

fn matcher(paths: &[String]) -> Matcher {
    let route = |path: &String| Route::new(Vec::new(), path, Requirement::Public).expect(path);
    Matcher::new(&paths.iter().map(route).collect::<Vec<_>>())
}

fn expression(pattern: &str) -> Regex {
    let with_rest = pattern.replace('*', ".*").replace("{+r}", "[^/]+(/[^/]+)*");
    Regex::new(&format!("^{}$", with_rest.replace("{x}", "[^/]+").replace("{y}", "[^/]+"))).unwrap()
}

#[test]
fn parameters_have_names_that_do_not_affect_equality() {
    let named = pattern("/{tenant}-{id}/{+file.name}:copy/{id}");

    assert_eq!(Vec::from_iter(named.parameter_names()), ["tenant", "id", "file.name", "id"]);
    assert_eq!(named, pattern("/{a}-{b}/{+c}:copy/{d}"));
    assert_ne!(named, pattern("/{a}-{b}/{c}:copy/{d}"));
}

#[test]
fn a_misplaced_multi_segment_parameter_is_rejected_with_its_cause() {
    for (path, cause) in [
        ("/{+a}/b/{+c}", "only one"),
        ("/{+a}/b/*", "only one"),
        ("/v{+a}", "start of a segment"),
        ("/{a}:{+b}", "start of a segment"),
        ("/{+a}{b}", "without text between"),
        ("/{+}", "a name in braces"),
        ("/{++a}", "a name in braces"),
        ("/{+a/b}", "without a `}`"),
    ] {
        assert!(Pattern::parse(path).expect_err(path).contains(cause), "{path}");
    }
}

#[test]
fn a_wider_pattern_covers_a_narrower_one_and_sorts_after_it() {
    for (wider, narrower) in [
        ("/a/{+x}", "/a/{x}"),
        ("/a/{+x}", "/a/b/{x}/c"),
        ("/a/{+x}", "/a/{+x}:undo"),
        ("/a/{+x}", "/a/{+x}/raw"),
        ("/a/{+x}", "/a/b/*"),
        ("/a/*", "/a/{+x}"),
        ("/a/{x}/*", "/a/{+x}/raw"),
        ("/{x}/{+y}", "/{+x}/raw"),
        ("/{+x}/raw", "/{+x}/b/raw"),
        ("/{+x}/{y}", "/{+x}/raw"),
        ("/{+x}:undo", "/a/{x}:undo"),
    ] {
        let (wide, narrow) = (pattern(wider), pattern(narrower));

        assert!(wide.covers(&narrow) && !narrow.covers(&wide), "{wider} {narrower}");
        assert!(narrow.specificity() < wide.specificity(), "{wider} {narrower}");
    }
}

#[test]
fn a_pattern_does_not_cover_one_of_which_it_matches_only_the_shortest_paths() {
    assert!(!pattern("/{x}/raw/*").covers(&pattern("/{+x}/raw/b")));
    assert!(!pattern("/{+x}/a/{y}").covers(&pattern("/b/a/{+x}")));
}

#[test]
fn common_paths_are_as_general_as_both_patterns_allow() {
    for (one, other, expected) in [
        ("/{kind}/{id}", "/internal/*", Some("/internal/{any}")),
        ("/a/*", "/{x}/b/*", Some("/a/b/{any}")),
        ("/{+name}:undo", "/a/b/{x}", Some("/a/b/{any}:undo")),
        ("/v{n}/a", "/{x}.json/{y}", Some("/v{any}.json/a")),
        ("/us*", "/{x}/b", Some("/us{any}/b")),
        ("/a/{x}", "/b/*", None),
        ("/{x}", "/a/*", None),
        ("/{x}.json", "/{x}.yaml", None),
    ] {
        for (one, other) in [(pattern(one), pattern(other)), (pattern(other), pattern(one))] {
            assert_eq!(one.common_paths(&other).first().map(String::as_str), expected);
            assert!(expected.is_none() || one.may_overlap(&other));
        }
    }
}

proptest! {
    #[test]
    fn patterns_and_the_matcher_agree_with_regular_expressions(
        patterns in prop::collection::vec(PATTERN, 1..8),
        paths in prop::collection::vec(PATH, 16),
    ) {
        let matcher = matcher(&patterns);
        let expressions: Vec<Regex> = patterns.iter().map(|path| expression(path)).collect();

        for path in &paths {
            let expected: Vec<usize> = (0..patterns.len()).filter(|index| expressions[*index].is_match(path)).collect();
            let alone: Vec<usize> = (0..patterns.len()).filter(|index| pattern(&patterns[*index]).matches(path)).collect();

            prop_assert_eq!(&matcher.exact(path)[..], &expected[..], "{}", path);
            prop_assert_eq!(alone, expected, "{}", path);
        }
    }

    #[test]
    fn a_pattern_matches_the_paths_of_those_that_it_covers(
        patterns in prop::collection::vec(PATTERN, 8),
        paths in prop::collection::vec("(/(a|b|ab|aab|bab)){1,6}", 32),
    ) {
        let parsed: Vec<Pattern> = patterns.iter().map(|path| pattern(path)).collect();

        for narrow in &parsed {
            prop_assert!(narrow.covers(narrow));

            for wide in parsed.iter().filter(|wide| wide.covers(narrow)) {
                let lost = paths.iter().find(|path| narrow.matches(path) && !wide.matches(path));

                prop_assert_eq!(lost, None, "{:?} {:?}", wide, narrow);
                prop_assert!(wide.matches(&narrow.most_general_path()), "{:?} {:?}", wide, narrow);
            }
        }
    }

    #[test]
    fn a_parameter_is_located_only_where_every_split_puts_it(segment in "[aA.-]{0,7}", number in 0..3_usize) {
        let mut ranges = Vec::new();
        for (dash, _) in segment.match_indices('-') {
            for (dot, _) in segment.match_indices('.').filter(|(dot, _)| *dot > dash) {
                ranges.push([0..dash, dash + 1..dot, dot + 1..segment.len()][number].clone());
            }
        }
        ranges.dedup();
        let expected = ranges.first().filter(|range| ranges.len() == 1 && !range.is_empty()).cloned();

        prop_assert_eq!(pattern("/{a}-{b}.{c}").segments[0].locate(number, &segment, false), expected);
    }
}
