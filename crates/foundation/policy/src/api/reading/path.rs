//! The path of a request, and the ways in which an API may read it.
//!
//! Servers disagree on how to normalize a path. A path whose segments depend on that is rejected. For other differences,
//! such as letter case, [`RequestPath::lenient`] is what a lenient server could take the path for.

use super::{Unroutable, spelling::push_folded};
use crate::api::GatewaySettings;
use quorate_base::text::percent;
use std::borrow::Cow;

/// Stands for an encoded character that has no special meaning. It is one for private use, so only parameters and
/// wildcards match it.
const ORDINARY: &str = "\u{e000}";

/// Path whose segments are the same for every server.
pub(super) struct RequestPath<'r> {
    /// Decoded once, as routes are written.
    pub decoded: Cow<'r, str>,
    /// Decoded until no escape is left.
    fully_decoded: Cow<'r, str>,
}

impl<'r> RequestPath<'r> {
    /// Parses a raw path.
    pub fn parse(raw: &'r str) -> Result<Self, Unroutable> {
        reject_dot_segments(raw)?;
        let fully_decoded = fully_decoded(raw);
        let has_encoded_slash = || raw.contains('%') && fully_decoded.matches('/').count() != raw.matches('/').count();
        let problem = if !raw.starts_with('/') || raw.contains('#') {
            "The path must begin with a slash and have no fragment."
        } else if raw.contains("//") {
            "The path must not have empty segments (//)."
        } else if fully_decoded.contains('\\') || has_encoded_slash() {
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
        Err(Unroutable::Ambiguous(problem))
    }

    /// Returns the path without what some servers ignore: letter case, repeated encoding, `;` parameters, spaces around a
    /// segment, dots after it, and anything after an encoded `?` or `#`. It always ends with a slash.
    pub fn lenient(&self) -> String {
        lenient_of(&self.fully_decoded)
    }

    /// Like [`lenient`](Self::lenient), but with its letter case and without a final slash; `None` if that is this path.
    pub fn shortened(&self) -> Option<RequestPath<'static>> {
        let shortened = format!("/{}", loose_names(&self.fully_decoded).collect::<Vec<_>>().join("/"));
        (shortened != self.decoded)
            .then(|| RequestPath { decoded: shortened.clone().into(), fully_decoded: shortened.into() })
    }
}

/// Returns two raw paths for one with `%2F`: with each of them as a character within its segment, and as a separator.
pub(super) fn both_readings(raw: &str) -> Option<(String, String)> {
    let raw = Some(raw.replace("%2f", "%2F")).filter(|raw| raw.contains("%2F"))?;
    let mut split = raw.replace("%2F", "/");
    while split.contains("//") {
        split = split.replace("//", "/");
    }
    Some((raw.replace("%2F", ORDINARY), split))
}

/// Returns a raw path up to its first `;`.
pub(super) fn before_semicolon(raw: &str) -> Option<&str> {
    raw.split_once(';').map(|(start, _)| start)
}

/// Returns a raw path up to its first `%3B`, unless a `;` comes first.
pub(super) fn before_encoded_semicolon(raw: &str) -> Option<&str> {
    let start = before_semicolon(raw).unwrap_or(raw);
    let (end, _) = start.match_indices('%').find(|(at, _)| matches!(start.get(*at..at + 3), Some("%3B" | "%3b")))?;

    start.get(..end)
}

/// Replaces `%23` and `%3F` in raw text by an ordinary character, if the API allows them.
pub(super) fn masked(raw: &str, allows_encoded_delimiters: bool) -> Cow<'_, str> {
    match allows_encoded_delimiters && raw.contains('%') {
        true => raw.replace("%23", ORDINARY).replace("%3F", ORDINARY).replace("%3f", ORDINARY).into(),
        false => raw.into(),
    }
}

/// Returns the part of a raw path that routes describe.
///
/// # Errors
/// If it is not below `base_path`, or has dot segments, which can lead to another API behind the same gateway.
pub fn below_base<'p>(base_path: &str, raw: &'p str) -> Result<&'p str, Unroutable> {
    reject_dot_segments(raw)?;

    match raw.strip_prefix(base_path) {
        Some("") => Ok("/"),
        Some(rest) if rest.starts_with('/') || base_path.is_empty() => Ok(rest),
        _ => Err(Unroutable::OutsideBasePath),
    }
}

/// Like [`below_base`], for a request to an API with these settings.
///
/// # Errors
/// Also if the API has `strictPaths`, and the path has a semicolon or repeated encoding.
pub fn accepted_path<'p>(settings: &GatewaySettings, base_path: &str, raw: &'p str) -> Result<&'p str, Unroutable> {
    let path = below_base(base_path, raw)?;

    if settings.strict_paths && (path.contains(';') || may_be_encoded_twice(path)) {
        let problem =
            "The path must not have semicolons or repeated percent-encoding, because the API has strictPaths.";
        return Err(Unroutable::Ambiguous(problem));
    }
    Ok(path)
}

/// Whether decoding a raw path once fails, or leaves an escape.
fn may_be_encoded_twice(raw: &str) -> bool {
    raw.contains('%') && percent::decode(raw).is_none_or(|once| once != fully_decoded(raw))
}

/// Whether any server could find the segment `.` or `..` in a raw path.
pub fn has_dot_segments(raw: &str) -> bool {
    let decoded = fully_decoded(raw);
    let is_dots = |segment: &str| matches!(name(segment), "." | "..");

    decoded.contains('.') && decoded.split(['/', '\\']).any(is_dots)
}

fn reject_dot_segments(raw: &str) -> Result<(), Unroutable> {
    match has_dot_segments(raw) {
        true => Err(Unroutable::Ambiguous("The path must not have dot segments.")),
        false => Ok(()),
    }
}

/// Returns a raw path as the most lenient server reads it: fully decoded, in lower case, without empty segments and what
/// some servers ignore in the others, and with a final slash.
pub fn lenient_path(raw: &str) -> String {
    lenient_of(&fully_decoded(raw))
}

fn lenient_of(decoded: &str) -> String {
    let mut lenient = String::with_capacity(decoded.len() + 1);
    lenient.push('/');
    for name in loose_names(decoded) {
        push_folded(&mut lenient, name);
        lenient.push('/');
    }
    lenient
}

/// Decodes a text until no escape is left.
pub(super) fn fully_decoded(raw: &str) -> Cow<'_, str> {
    if raw.contains('%') { String::from_utf8_lossy(&percent::decode_all(raw)).into_owned().into() } else { raw.into() }
}

/// Returns the segments of a decoded path that the most lenient server sees.
fn loose_names(path: &str) -> impl Iterator<Item = &str> {
    let path = path.split(['?', '#']).next().unwrap_or_default();
    path.split('/').map(loose_name).filter(|name| !name.is_empty())
}

/// Returns what the most lenient server sees of a decoded segment.
pub(super) fn loose_name(segment: &str) -> &str {
    name(segment).trim_end_matches(['.', ' '])
}

/// Returns the part of a decoded segment that no server ignores.
fn name(segment: &str) -> &str {
    segment.split([';', '?', '#', '\0']).next().unwrap_or_default().trim()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{Matcher, Requirement, Route};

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
        let matches = |raw: &str, pattern: &str| {
            let matcher = Matcher::new(&[Route::new(Vec::new(), pattern, Requirement::Public).expect(pattern)]);
            matcher.lenient(&RequestPath::parse(raw).expect(raw).lenient())[..] == [0]
        };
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
