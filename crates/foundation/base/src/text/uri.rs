//! Checks for URIs in configuration.

use super::web::runs_in_browser;
use std::net::IpAddr;
use url::Url;

/// Maximum length of a URI, in bytes.
const MAX_URI_BYTES: usize = 2048;

fn is_legal(byte: u8) -> bool {
    byte.is_ascii_graphic() && !b"#*\\<>\"{}|^`".contains(&byte)
}

/// Whether `uri` is an absolute URI without fragment and wildcard, whose host every parser reads the same way.
pub fn redirect_uri(uri: &str) -> bool {
    let Some((scheme, rest)) = uri.split_once(':') else {
        return false;
    };
    let is_scheme = scheme.bytes().next().is_some_and(|b| b.is_ascii_alphabetic())
        && scheme.bytes().all(|b| b.is_ascii_alphanumeric() || b"+-.".contains(&b))
        && !runs_in_browser(uri);
    let fits = uri.len() <= MAX_URI_BYTES && uri.bytes().all(is_legal) && is_scheme && !rest.is_empty();
    if !fits || !["http", "https"].iter().any(|web| web.eq_ignore_ascii_case(scheme)) {
        return fits;
    }
    let authority = rest.strip_prefix("//").map(|rest| rest.split(['/', '?']).next().unwrap_or_default());
    authority.is_some_and(|authority| !authority.is_empty() && !authority.starts_with(':') && !authority.contains('@'))
}

/// Whether `entry` is safe to use as a link on pages: a URI, alone or with a locale, without schemes that a browser
/// executes.
pub fn link(entry: &str) -> bool {
    let is_plain = |part: &str| !runs_in_browser(part);
    entry.len() <= MAX_URI_BYTES && !entry.chars().any(char::is_control) && entry.split('|').all(is_plain)
}

/// Whether `url` is an absolute `https` or `http` URL without fragment.
pub fn web_url(url: &str) -> bool {
    let scheme = url.split(':').next().unwrap_or_default();
    redirect_uri(url) && ["http", "https"].iter().any(|web| web.eq_ignore_ascii_case(scheme))
}

/// Whether `url` is an absolute `https` URL.
pub fn https_url(url: &str) -> bool {
    web_url(url) && url.get(..6).is_some_and(|head| head.eq_ignore_ascii_case("https:"))
}

/// Whether requests to `url` stay on this machine. A resolver may ask DNS for `localhost.`, so that does not count.
pub fn is_loopback(url: &str) -> bool {
    let Ok(url) = Url::parse(url) else { return false };
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);

    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

/// Like [`redirect_uri`], but allows a fragment: for a URI to which the server appends nothing.
pub fn document_uri(uri: &str) -> bool {
    let (document, fragment) = uri.split_once('#').unwrap_or((uri, ""));
    uri.len() <= MAX_URI_BYTES && redirect_uri(document) && fragment.bytes().all(is_legal)
}

/// Like [`web_url`], but allows a fragment: for a URL to which the server appends nothing.
pub fn document_url(url: &str) -> bool {
    document_uri(url) && web_url(without_fragment(url))
}

/// Returns `uri` up to its fragment.
pub fn without_fragment(uri: &str) -> &str {
    uri.split_once('#').map_or(uri, |(document, _)| document)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_is_judged_by_the_host() {
        for url in ["http://localhost:8080/keys", "http://LOCALHOST/", "http://127.0.0.2", "https://[::1]/"] {
            assert!(is_loopback(url), "{url}");
        }
        for url in ["http://localhost.example.com", "http://localhost@example.com", "http://10.0.0.1", "localhost"] {
            assert!(!is_loopback(url), "{url}");
        }
        assert!(!is_loopback("http://localhost./"));
    }

    #[test]
    fn a_redirect_uri_names_one_place() {
        for uri in [
            "https://app.example.com/cb",
            "https://app.example.com",
            "http://127.0.0.1:8080/cb?x=y",
            "http://[::1]/cb",
            "com.example.app:/cb",
            "myapp://cb",
            "https://app.example.com:8443/a@b",
        ] {
            assert!(redirect_uri(uri), "{uri}");
        }
        for uri in [
            "",
            "/cb",
            "app.example.com/cb",
            "https:",
            "https:///cb",
            "https:/cb",
            "https://app.example.com/cb#f",
            "https://app.example.com*",
            "https://*.example.com/cb",
            "https://user@evil.example/cb",
            "https://app.example.com\\@evil.example",
            "https://app.example.com/a b",
            "https://app.example.com/\n",
            "https://é.example/",
            "https://:8080/",
            "javascript:alert(1)",
            "DATA:text/html,x",
            "1http://x",
        ] {
            assert!(!redirect_uri(uri), "{uri}");
        }
        assert!(https_url("HTTPS://a.example/") && !https_url("http://a.example/") && !web_url("myapp://cb"));
    }

    #[test]
    fn the_url_of_a_document_may_have_a_fragment() {
        for url in ["https://a.example/r.jwt", "https://a.example/r.jwt#Gk+/_-=", "http://a.example#/done?x"] {
            assert!(document_url(url), "{url}");
        }

        let too_long = format!("https://a.example/#{}", "f".repeat(MAX_URI_BYTES));
        for url in ["#f", "https://#a.example", "https://a.example/#f#g", "https://a.example/#\"f", &too_long] {
            assert!(!document_uri(url), "{url}");
        }

        assert!(document_uri("myapp://done#f") && !document_url("myapp://done#f"));
        assert!(!document_uri("javascript:alert(1)#f"));
    }

    #[test]
    fn links_run_nothing() {
        for entry in
            ["", "https://a.example/logo.png", "https://a.example/|en", "en|https://a.example/", "/logo.png", "a b"]
        {
            assert!(link(entry), "{entry}");
        }
        for entry in [
            "javascript:alert(1)",
            " JavaScript:alert(1)",
            "java\nscript:alert(1)",
            "en|javascript:alert(1)",
            "javascript:alert(1)|en",
            "data:text/html,x",
            "vbscript:x",
        ] {
            assert!(!link(entry), "{entry:?}");
        }
    }
}
