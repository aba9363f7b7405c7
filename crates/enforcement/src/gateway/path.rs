//! The path of the original request, and the ways in which an API may read it.
//!
//! Servers disagree on how to normalize a path. A path whose segments depend on that is rejected. For other differences,
//! such as letter case, [`LoosePath`] tells which routes a lenient server could take the path for.

use super::denial::Denial;
use quorate_base::text::percent;
use std::borrow::Cow;

/// Path whose segments are the same for every server.
pub(super) struct RequestPath<'r> {
    /// Decoded once, as routes are written.
    pub decoded: Cow<'r, str>,
    /// Decoded until no escape is left.
    fully_decoded: Cow<'r, str>,
}

impl<'r> RequestPath<'r> {
    /// Parses a raw path.
    pub fn parse(raw: &'r str) -> Result<Self, Denial> {
        reject_dot_segments(raw)?;
        let fully_decoded = fully_decoded(raw);
        let problem = if !raw.starts_with('/') || raw.contains('#') {
            "The path must begin with a slash and have no fragment."
        } else if raw.contains("//") {
            "The path must not have empty segments (//)."
        } else if fully_decoded.contains('\\') || fully_decoded.matches('/').count() != raw.matches('/').count() {
            "The path must not have encoded slashes or backslashes."
        } else if fully_decoded.contains(char::is_control) {
            "The path must not have control characters."
        } else if !raw.contains('%') {
            return Ok(Self { decoded: raw.into(), fully_decoded });
        } else if let Some(decoded) = percent::decode(raw) {
            return Ok(Self { decoded: decoded.into(), fully_decoded });
        } else {
            "The path must be valid percent-encoded UTF-8."
        };
        Err(Denial::Ambiguous(problem))
    }

    /// Returns the path as the most lenient server reads it.
    pub fn loose(&self) -> LoosePath {
        let mut loose = String::from("/");
        for name in loose_names(&self.fully_decoded) {
            loose.extend(folded(name).chain(['/']));
        }
        LoosePath(loose)
    }

    /// Returns the path as a lenient server reads it, if that no longer begins with `prefix`: the prefix ends with
    /// something that servers ignore, such as a slash, and they ignore all that follows it too.
    pub fn shortened_below<'p>(&self, prefix: &'p str) -> Option<RequestPath<'p>> {
        let shortened = Some(prefix.trim_end_matches(['/', '.', ' '])).filter(|path| !path.is_empty()).unwrap_or("/");
        let rest = self.fully_decoded.strip_prefix(prefix).unwrap_or_default();
        let is_shortened = shortened.len() < prefix.len() && loose_names(rest).next().is_none();
        is_shortened.then(|| RequestPath { decoded: shortened.into(), fully_decoded: shortened.into() })
    }
}

/// Path without what some servers ignore: letter case, repeated encoding, `;` parameters, spaces around a segment, dots
/// after it, and anything after an encoded `?` or `#`. It always ends with a slash.
pub(super) struct LoosePath(String);

impl LoosePath {
    /// Whether the path of a route matches, with or without a trailing slash.
    pub fn matches(&self, pattern: &str) -> bool {
        let mut own = self.0.chars();
        match pattern.strip_suffix('*') {
            Some(prefix) => folded(prefix).all(|c| own.next() == Some(c)),
            None => folded(pattern.trim_end_matches('/')).chain(['/']).eq(own),
        }
    }
}

/// Rejects a path in which any server could find the segment `.` or `..`.
pub(super) fn reject_dot_segments(raw: &str) -> Result<(), Denial> {
    match fully_decoded(raw).split(['/', '\\']).any(|segment| matches!(name(segment), "." | "..")) {
        true => Err(Denial::Ambiguous("The path must not have dot segments.")),
        false => Ok(()),
    }
}

fn fully_decoded(raw: &str) -> Cow<'_, str> {
    if raw.contains('%') { String::from_utf8_lossy(&percent::decode_all(raw)).into_owned().into() } else { raw.into() }
}

/// Returns the segments of a decoded path that the most lenient server sees.
fn loose_names(path: &str) -> impl Iterator<Item = &str> {
    let path = path.split(['?', '#']).next().unwrap_or_default();
    path.split('/').map(|segment| name(segment).trim_end_matches(['.', ' '])).filter(|name| !name.is_empty())
}

/// Returns the part of a decoded segment that no server ignores.
fn name(segment: &str) -> &str {
    segment.split([';', '?', '#', '\0']).next().unwrap_or_default().trim()
}

/// Removes letter case. The detour through upper case also covers letters such as `ſ`, whose upper case is `S`.
fn folded(text: &str) -> impl Iterator<Item = char> {
    text.chars().flat_map(char::to_uppercase).flat_map(char::to_lowercase)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_paths_are_decoded_once() {
        for (raw, decoded) in [
            ("/", "/"),
            ("/items/a%20b/", "/items/a b/"),
            ("/items/%C3%A4/ä", "/items/ä/ä"),
            ("/items/100%25", "/items/100%"),
            ("/items/a%2520b", "/items/a%20b"),
            ("/items/1;v=2,3+4", "/items/1;v=2,3+4"),
            ("/.well-known/a..b/...", "/.well-known/a..b/..."),
        ] {
            assert_eq!(RequestPath::parse(raw).expect(raw).decoded, decoded);
        }
    }

    #[test]
    fn ambiguous_paths_are_rejected() {
        let dots = ["/a/../b", "/a/./b", "/a/..", "/a/%2e%2E/b", "/a/%252e%252e/b", "/a/%25%32%65./b", "/a/..;x/b"];
        let hidden_dots = ["/a/..%3B/b", "/a/..%20/b", "/a/..%00/b", "/a%2f..%2fb", "/a\\..\\b"];
        for raw in dots.into_iter().chain(hidden_dots) {
            assert!(reject_dot_segments(raw).is_err() && RequestPath::parse(raw).is_err(), "{raw}");
        }
        let separators = ["/a%2Fb", "/a%252fb", "/a%5cb", "/a\\b", "//a", "/a//b"];
        let others = ["/a%00", "/a%0a", "/a#b", "http://host/a", "a", "*", "/a%", "/a%u002e", "/%c0%ae%c0%ae/b"];
        for raw in separators.into_iter().chain(others) {
            assert!(reject_dot_segments(raw).is_ok() && RequestPath::parse(raw).is_err(), "{raw}");
        }
    }

    #[test]
    fn a_loose_path_matches_what_lenient_servers_match() {
        let matches = |raw: &str, pattern| RequestPath::parse(raw).expect(raw).loose().matches(pattern);
        for raw in ["/Users", "/users/", "/u%C5%BFers", "/%2575sers", "/users;x", "/;x/users", "/users.", "/users%3Fx"]
        {
            assert!(["/users", "/USERS/", "/users/*", "/us*"].iter().all(|pattern| matches(raw, pattern)), "{raw}");
        }
        for raw in ["/", "/user", "/users2", "/a/users"] {
            assert!(!matches(raw, "/users") && !matches(raw, "/users/*"), "{raw}");
        }
        assert!(matches("/;x", "/") && !matches("/users/1", "/users"));
    }
}
