//! Validates redirection URIs and builds redirects to them.
//!
//! | source            | requirement                                               | implemented in       |
//! |-------------------|-----------------------------------------------------------|----------------------|
//! | RFC 6749 §3.1.2.3 | must be registered; optional if only one is registered    | `choose`             |
//! | RFC 9700 §2.1     | exact string comparison                                   | `is_registered`      |
//! | RFC 8252 §7.3     | any loopback port, for native and self-registered clients | `same_but_port`      |
//! | RFC 6749 §3.1.2   | absolute, no fragment                                     | `choose`             |
//! | RFC 9700 §2.6     | no URI that a browser would run as code or read as a file | [`can_redirect_to`]  |
//! | RFC 6749 §4.1.2   | parameters are added to the query                         | [`Target::location`] |
//! | RFC 9207 §2       | `iss` in every response, including errors                 | [`Target::location`] |

use quorate_app::app::site::Compat;
use quorate_tokens::{
    error::{Code, Error, Result},
    response::push_query,
    settings::{checks::can_redirect_to, client::Client},
};

/// Target of a redirect. The client has registered it, or a prefix of it; redirects never go anywhere else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    /// The URI.
    pub uri: String,
    /// Whether the request contained the URI.
    pub sent: bool,
    /// Whether it is a page on which the user stays, and not only a callback.
    pub is_page: bool,
}

/// Returns the redirect target for a request with redirection URI `sent`.
///
/// # Errors
/// Errors to show on a page. They must never be sent as a redirect.
pub(super) fn choose(client: &Client, sent: Option<&str>, compat: Compat) -> Result<Target> {
    // keycloak-js returns to the current page, also if that is registered exactly.
    let is_page = client.public && client.keycloak.is_some();

    let Some(sent) = sent else {
        return match client.redirect_uris.as_slice() {
            [only] if can_redirect_to(only, compat) => Ok(Target { uri: only.to_string(), sent: false, is_page }),
            _ => Err(Error::invalid_request("Missing parameter: redirect_uri")),
        };
    };
    if !sent.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Error::invalid_request("Invalid parameter: redirect_uri"));
    }
    if is_registered(client, sent, compat) {
        Ok(Target { uri: sent.to_owned(), sent: true, is_page })
    } else {
        Err(Error::of(Code::RedirectUriMismatch))
    }
}

/// Whether the client has registered `uri`.
pub(super) fn is_registered(client: &Client, uri: &str, compat: Compat) -> bool {
    let matches = |registered: &str| registered == uri || (client.any_loopback_port && same_but_port(registered, uri));
    can_redirect_to(uri, compat) && client.redirect_uris.iter().any(|registered| matches(registered))
}

/// Returns the scheme of an absolute URI (RFC 3986 §3.1).
fn scheme(uri: &str) -> Option<&str> {
    let (scheme, _) = uri.split_once(':')?;
    let mut bytes = scheme.bytes();
    let starts = bytes.next().is_some_and(|byte| byte.is_ascii_alphabetic());
    (starts && bytes.all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))).then_some(scheme)
}

/// Whether both URIs have the same loopback address and are equal except for the port.
fn same_but_port(registered: &str, sent: &str) -> bool {
    match (loopback(registered), loopback(sent)) {
        (Some(registered), Some(sent)) => registered == sent,
        _ => false,
    }
}

/// Returns the host and everything after the port of an `http` URI with a loopback address.
pub fn loopback(uri: &str) -> Option<(&str, &str)> {
    let after = uri.strip_prefix("http://")?;
    let host = ["127.0.0.1", "[::1]", "localhost"].into_iter().find(|host| after.starts_with(host))?;
    let rest = after.get(host.len()..)?;
    let rest = match rest.strip_prefix(':') {
        Some(port) => {
            let digits = port.bytes().take_while(u8::is_ascii_digit).count();
            let (number, rest) = port.split_at_checked(digits)?;
            number.parse::<u16>().ok()?;
            rest
        }
        None => rest,
    };
    (rest.is_empty() || rest.starts_with(['/', '?', '#'])).then_some((host, rest))
}

/// Way in which the response parameters reach the client (OAuth 2.0 Multiple Response Type Encoding Practices §2.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResponseMode {
    /// `query`
    Query,
    /// `fragment`
    Fragment,
    /// `form_post`: the browser posts the parameters.
    FormPost,
}

impl ResponseMode {
    /// All response modes.
    pub const ALL: [Self; 3] = [Self::Query, Self::Fragment, Self::FormPost];

    /// Name in requests and metadata.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Query => "query",
            Self::Fragment => "fragment",
            Self::FormPost => "form_post",
        }
    }

    /// Returns the response mode with this name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|mode| mode.name() == name)
    }
}

impl Target {
    /// Returns the parameter `client_id` of a response. A page gets none, because it would stay in its address.
    pub fn client_id<'i>(&self, id: &'i str) -> Option<&'i str> {
        (!self.is_page).then_some(id)
    }

    /// Returns the URI with `parameters` added in the given order. Parameters without a value are left out.
    pub fn location(&self, mode: ResponseMode, parameters: &[(&str, Option<&str>)]) -> String {
        // Only a URI below a prefix can have a fragment.
        let fragment_start = self.uri.find('#').filter(|_| mode != ResponseMode::Fragment);
        let (start, fragment) = self.uri.split_at(fragment_start.unwrap_or(self.uri.len()));

        let mut location = start.to_owned();
        let first = if mode == ResponseMode::Fragment { '#' } else { '?' };
        let mut separator = if location.contains(first) { '&' } else { first };
        for (name, value) in parameters {
            if let Some(value) = value {
                push_query(&mut location, separator, name, value);
                separator = '&';
            }
        }
        location + fragment
    }

    /// Returns the URI without its query.
    pub fn without_query(&self) -> &str {
        self.uri.split('?').next().unwrap_or_default()
    }

    /// Returns scheme and authority for a Content-Security-Policy. Returns only the scheme if the authority contains
    /// characters that could break the policy.
    pub fn origin(&self) -> String {
        let scheme = scheme(&self.uri).unwrap_or("https");
        let rest = self.uri.strip_prefix(scheme).and_then(|rest| rest.strip_prefix("://")).unwrap_or_default();
        let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b".:-[]".contains(&byte);
        let is_web = scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https");
        if is_web && !authority.is_empty() && authority.bytes().all(is_plain) {
            format!("{scheme}://{authority}")
        } else {
            format!("{scheme}:")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn choose(client: &Client, sent: Option<&str>) -> Result<Target> {
        super::choose(client, sent, Compat::default())
    }

    fn is_registered(client: &Client, uri: &str) -> bool {
        super::is_registered(client, uri, Compat::default())
    }

    fn client(uris: &[&str], loopback: bool) -> Client {
        Client::compile(&json!({ "coreOAuth2ClientConfig": {
            "redirectionUris": uris, "loopbackInterfaceRedirection": loopback } }))
    }

    #[test]
    fn byte_equal_or_nothing() {
        let uri = "https://rp.example.com/cb?x=1";
        let one = client(&[uri], true);
        assert_eq!(choose(&one, Some(uri)), Ok(Target { uri: uri.into(), sent: true, is_page: false }));
        let mut mutants: Vec<String> = Vec::new();
        for cut in 0..uri.len() {
            mutants.push(format!("{}{}", &uri[..cut], &uri[cut + 1..]));
            for inserted in ["/", ".", "@", "\\", "%2e", ":8443", "x", "*", "#", "?"] {
                mutants.push(format!("{}{inserted}{}", &uri[..cut], &uri[cut..]));
            }
        }
        let others =
            ["https://rp.example.com/CB?x=1", "HTTPS://rp.example.com/cb?x=1", "https://RP.example.com/cb?x=1"];
        mutants.extend(others.map(str::to_owned));
        mutants.extend(
            ["https://rp.example.com/cb?x=1/", "https://u@rp.example.com/cb?x=1", "//rp.example.com/cb?x=1"]
                .map(str::to_owned),
        );
        for mutant in mutants {
            let error = choose(&one, Some(&mutant)).expect_err(&mutant);
            assert_eq!(error.code(), Code::RedirectUriMismatch, "{mutant}");
        }
        for broken in
            ["https://rp.example.com/cb\r\nX: y", "https://rp.example.com/c b", "https://rp.exämple.com/", "\0"]
        {
            assert_eq!(choose(&one, Some(broken)), Err(Error::invalid_request("Invalid parameter: redirect_uri")));
        }
    }

    #[test]
    fn only_the_port_of_a_loopback_address_may_differ() {
        let native = client(&["http://127.0.0.1/cb", "http://[::1]:1/cb"], true);
        for (uri, fits) in [
            ("http://127.0.0.1:5001/cb", true),
            ("http://[::1]:80/cb", true),
            ("http://[::1]/cb", true),
            ("http://127.0.0.1:99999/cb", false),
            ("http://127.0.0.1:/cb", false),
            ("http://127.0.0.1:5001/cb/", false),
            ("http://127.0.0.1:5001/cb?x", false),
            ("http://localhost:5001/cb", false),
            ("https://127.0.0.1:5001/cb", false),
            ("http://127.0.0.1.evil.example/cb", false),
            ("http://127.0.0.1:80@evil.example/cb", false),
        ] {
            assert_eq!(is_registered(&native, uri), fits, "{uri}");
        }
        assert!(!is_registered(&client(&["http://127.0.0.1/cb"], false), "http://127.0.0.1:5001/cb"));
        assert!(is_registered(&client(&["http://localhost/cb"], true), "http://localhost:7/cb"));
    }

    #[test]
    fn nothing_that_runs_is_redirected_to_even_if_registered() {
        for uri in [
            "javascript:alert(1)",
            "JavaScript:alert(1)",
            "data:text/html,x",
            "file:///etc/passwd",
            "vbscript:x",
            "myapp:cb",
        ] {
            assert!(!is_registered(&client(&[uri], true), uri), "{uri}");
            assert!(choose(&client(&[uri], true), None).is_err(), "{uri}");
        }
        assert!(is_registered(&client(&["com.example.app:/cb"], false), "com.example.app:/cb"));
    }

    #[test]
    fn leaving_it_out_needs_exactly_one() {
        assert_eq!(
            choose(&client(&["https://a/b"], false), None),
            Ok(Target { uri: "https://a/b".into(), sent: false, is_page: false })
        );
        for uris in [&[][..], &["https://a/b", "https://a/c"]] {
            assert_eq!(
                choose(&client(uris, false), None),
                Err(Error::invalid_request("Missing parameter: redirect_uri"))
            );
        }
    }

    #[test]
    fn parameters_join_the_query_that_is_there() {
        let target = |uri: &str| Target { uri: uri.into(), sent: true, is_page: false };
        let parameters = [("code", Some("x&y")), ("state", None), ("iss", Some("https://a"))];
        let location = |uri| target(uri).location(ResponseMode::Query, &parameters);
        assert_eq!(location("https://a/b"), "https://a/b?code=x%26y&iss=https%3A%2F%2Fa");
        assert_eq!(location("https://a/b?c=d"), "https://a/b?c=d&code=x%26y&iss=https%3A%2F%2Fa");
        assert_eq!(target("https://a/b?c").location(ResponseMode::Fragment, &[("x", Some(""))]), "https://a/b?c#x=");
        assert_eq!(target("https://a:1/b").origin(), "https://a:1");
        assert_eq!(target("https://a;script-src/b").origin(), "https:");
        assert_eq!(target("com.example:/b").origin(), "com.example:");
    }
}
