//! Prefixes of redirect URIs, for applications that return to their current page (ADR 85). URIs are compared as they are
//! written. One that a browser or a server could resolve to another path matches no prefix.

use quorate_base::text::{percent, uri::web_url};
use url::Url;

const MAX_URI_BYTES: usize = 2048;

/// Parameters of authorization responses. An application could take those of the URI for the server's.
/// `client_id` is not among them: no standard has it, so libraries neither read it nor remove it from their address.
const RESPONSE_PARAMETERS: [&str; 12] = [
    "access_token",
    "code",
    "error",
    "error_description",
    "error_uri",
    "expires_in",
    "id_token",
    "iss",
    "response",
    "session_state",
    "state",
    "token_type",
];

/// Whether `text` is an `http` or `https` URL as browsers write it, which ends with a slash and has no query.
pub fn is_prefix(text: &str) -> bool {
    let is_normalized = Url::parse(text).is_ok_and(|url| url.as_str() == text);

    is_normalized && text.ends_with('/') && page_of(text) == Some(text)
}

/// Returns `uri` without its query and fragment; `None` if no prefix may match it.
pub fn page_of(uri: &str) -> Option<&str> {
    let (page, parameters) = uri.split_once(['?', '#']).unwrap_or((uri, ""));

    let is_legal = |byte: u8| byte.is_ascii_graphic() && !b"<>\"".contains(&byte);
    let is_well_formed = uri.len() <= MAX_URI_BYTES && uri.bytes().all(is_legal) && web_url(page);

    (is_well_formed && has_plain_path(page) && !has_response_parameter(parameters)).then_some(page)
}

/// Whether a [page](page_of) starts with `prefix`, or is the prefix without its last slash.
pub fn is_below(page: &str, prefix: &str) -> bool {
    let rest = prefix.strip_suffix('/').and_then(|start| page.strip_prefix(start));

    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the path of a [page](page_of).
pub fn path_of(page: &str) -> &str {
    let start = page.match_indices('/').nth(2).map(|(at, _)| at);

    start.and_then(|at| page.get(at..)).unwrap_or_default()
}

fn has_plain_path(page: &str) -> bool {
    let path = path_of(page);

    // An application that redirects to its own path would take `//host` for another origin.
    !path.contains("//") && path.split('/').filter(|segment| !segment.is_empty()).all(is_plain_segment)
}

/// Whether a segment stays one segment, and no dot segment, however often it is decoded.
fn is_plain_segment(segment: &str) -> bool {
    let Ok(decoded) = String::from_utf8(percent::decode_all(segment)) else { return false };
    let has_separator = decoded.contains(|c: char| c.is_control() || c == '/' || c == '\\');

    // Some servers ignore parameters of a segment, or spaces at its end.
    let name = decoded.split([';', '?', '#']).next().unwrap_or_default();
    let is_dot_segment = name.trim_matches(['.', ' ']).is_empty();

    percent::decode(segment).is_some() && !has_separator && !is_dot_segment
}

/// Looks for the names as lenient parsers read them: in any letter case, after a semicolon, or as `code[]`.
fn has_response_parameter(parameters: &str) -> bool {
    parameters.split(['&', ';', '?', '#']).any(|parameter| {
        let decoded = String::from_utf8_lossy(&percent::decode_all(parameter)).to_lowercase();
        let trimmed = decoded.trim_start_matches([' ', '+', '[']);
        let name = trimmed.split(['=', '[', ']', '\0']).next().unwrap_or_default();

        RESPONSE_PARAMETERS.contains(&name)
    })
}
