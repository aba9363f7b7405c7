//! Syntax of URLs and headers.

use std::{fmt, str::FromStr};

/// Origin `scheme://host[:port]` for issuers and links, without the context path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin(String);

impl Origin {
    /// Returns the origin as written, without a trailing slash.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Origin {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const WRONG: &str = "must be http://host[:port] or https://host[:port]";
        // The URL parser drops tabs and line breaks and converts backslashes. Reject them instead, so that the text
        // stays as written.
        if !text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\') {
            return Err(WRONG);
        }
        let url = url::Url::parse(text).map_err(|_| WRONG)?;
        let authority = text.split_once("://").map(|(_, rest)| rest).ok_or(WRONG)?;
        let bare = url.username().is_empty() && url.password().is_none() && !authority.contains('@');
        if !matches!(url.scheme(), "http" | "https") || !url.has_host() || !bare {
            return Err(WRONG);
        }
        if text.ends_with('/') {
            return Err("must not end in a slash");
        }
        if authority.contains(['/', '?', '#']) {
            return Err("must have no path: the path is `context_path`");
        }
        Ok(Self(text.to_owned()))
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Returns the origin of a web URL as browsers write it.
pub fn origin_of(url: &str) -> Option<String> {
    let url = url::Url::parse(url).ok()?;
    let origin = url.origin();
    origin.is_tuple().then(|| origin.ascii_serialization())
}

/// Parses a context path such as `/am`.
///
/// # Errors
/// Description of the required format.
pub fn context_path(text: &str) -> Result<String, &'static str> {
    const WRONG: &str =
        "must be like /am: a slash and a name of letters, digits, `-`, `_`, `.` or `~`, no slash at the end";
    let segments = text.strip_prefix('/').ok_or(WRONG)?;
    let fine = segments.split('/').all(|segment| {
        !matches!(segment, "" | "." | "..")
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte))
    });
    if fine { Ok(text.to_owned()) } else { Err(WRONG) }
}

/// Whether `text` is a valid context path.
pub fn is_context_path(text: &str) -> bool {
    context_path(text).is_ok()
}

/// URI schemes that a browser runs as code, or with which it reads local data, instead of sending a request.
const RUNNING_SCHEMES: [&str; 7] = ["about", "blob", "data", "file", "javascript", "vbscript", "view-source"];

/// Whether a browser would run `url` as code or read it locally. Like browsers, ignores control characters and spaces in
/// the scheme.
pub fn runs_in_browser(url: &str) -> bool {
    let scheme: String = url.split(':').next().unwrap_or_default().chars().filter(|c| *c > ' ').collect();
    url.contains(':') && RUNNING_SCHEMES.iter().any(|running| running.eq_ignore_ascii_case(&scheme))
}

/// Whether `text` is a token (RFC 9110 §5.6.2), as required for methods and for names of headers and cookies (RFC 6265
/// §4.1.1).
pub fn is_token(text: &str) -> bool {
    let legal = |byte: u8| byte.is_ascii_alphanumeric() || b"!#$%&'*+-.^_`|~".contains(&byte);
    !text.is_empty() && text.bytes().all(legal)
}

/// Whether `text` is a host name in ASCII, or `*.` and such a name for its subdomains.
pub fn is_host_pattern(text: &str) -> bool {
    let is_label = |label: &str| !label.is_empty() && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-');
    text.strip_prefix("*.").unwrap_or(text).split('.').all(is_label)
}

/// Whether a [pattern](is_host_pattern) matches a host. Letter case is ignored.
pub fn matches_host(pattern: &str, host: &str) -> bool {
    let (pattern, host) = (pattern.to_ascii_lowercase(), host.to_ascii_lowercase());
    pattern.strip_prefix('*').map_or(pattern == host, |suffix| host.ends_with(suffix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origins() {
        for text in ["http://localhost:8080", "https://am.example.com", "https://am.example.com:443", "http://[::1]:80"]
        {
            assert_eq!(text.parse::<Origin>().unwrap().as_str(), text);
        }
        for text in [
            "",
            "am.example.com",
            "ftp://a",
            "https://",
            "https://a/",
            "https://a/am",
            "https://a?x",
            "https://a#x",
            "https://u@a",
            "https://@a",
            "https://a\\b",
            "https:a",
            "https:///a",
            "http://a b",
            "http://a\n",
        ] {
            assert!(text.parse::<Origin>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn context_paths() {
        for (path, fine) in [
            ("/am", true),
            ("/a/b", true),
            ("am", false),
            ("/", false),
            ("/am/", false),
            ("/a//b", false),
            ("/..", false),
            ("/a b", false),
        ] {
            assert_eq!(context_path(path).is_ok(), fine, "{path}");
        }
    }
}
