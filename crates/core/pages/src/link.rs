//! Links to addresses from outside.

use actix_web::http::header::HeaderValue;
use quorate_base::text::web::runs_in_browser;
use std::fmt;
use url::Url;

/// Target of a link or of a `Refresh` header: never one that a browser runs as code or reads from the disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Href(String);

impl Href {
    /// Takes a URL; one that would run code leads nowhere instead.
    pub fn new(url: &str) -> Self {
        Self(if runs_in_browser(url) { "#".to_owned() } else { url.to_owned() })
    }

    /// Returns the value of the header `Refresh` that leads there at once.
    pub fn refresh(&self) -> Option<HeaderValue> {
        HeaderValue::try_from(format!("0;url={self}")).ok()
    }

    /// Returns the origin, if it is a web site.
    pub fn origin(&self) -> Option<String> {
        let url = Url::parse(&self.0).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
        Some(url.origin().ascii_serialization())
    }
}

impl fmt::Display for Href {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_run_nothing() {
        for url in ["https://rp.example/cb?code=1", "/am/account", "com.example.app:/cb", "?a=b:c"] {
            assert_eq!(Href::new(url).to_string(), url);
        }
        for url in
            ["javascript:alert(1)", " JavaScript:alert(1)", "java\nscript:alert(1)", "data:text/html,x", "file:///etc"]
        {
            assert_eq!(Href::new(url).to_string(), "#", "{url:?}");
        }
    }
}
