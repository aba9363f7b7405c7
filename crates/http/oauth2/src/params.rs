//! Request parameters; each name may appear once, except those that name targets.
//!
//! | source              | requirement                                  | implemented in    |
//! |---------------------|----------------------------------------------|-------------------|
//! | RFC 6749 appendix B | `application/x-www-form-urlencoded`, UTF-8   | [`decode`]        |
//! | RFC 6749 §3.1, §3.2 | a parameter without a value counts as absent | [`Params::get`]   |
//! | RFC 6749 §3.1, §3.2 | a parameter appears at most once             | [`Params::parse`] |
//! | RFC 8693 §2.1       | a token may be for several targets           | [`Params::all`]   |
//! | AM                  | limits                                       | [`Params::parse`] |
//!
//! Parsing takes one pass, and copies only values that need decoding.

use memchr::{memchr_iter, memchr2};
use quorate_base::text::percent;
use quorate_tokens::error::{Code, Error, Result};
use std::borrow::Cow;

/// Longest parameter, bytes, before decoding.
const MAX_PARAMETER_BYTES: usize = 64 << 10;
/// Largest number of parameters.
const MAX_PARAMETERS: usize = 200;
/// Longest parameter name that an error message repeats, bytes.
const MAX_ECHO_BYTES: usize = 100;

/// Parameters that may appear more than once.
pub const REPEATABLE: [&str; 2] = ["audience", "resource"];

/// Names and values in the order in which they were sent.
#[derive(Debug, Default)]
pub struct Params<'r>(Vec<(Cow<'r, str>, Cow<'r, str>)>);

impl<'r> Params<'r> {
    /// Parses `sources` (query string, body) as one list of parameters.
    ///
    /// # Errors
    /// `invalid_request` for a duplicate name, an invalid encoding or an exceeded limit.
    pub fn parse(sources: &[&'r [u8]]) -> Result<Self> {
        let mut params: Vec<(Cow<'r, str>, Cow<'r, str>)> = Vec::with_capacity(8);
        let pairs = sources.iter().copied().flat_map(pairs_in);
        for pair in pairs.filter(|pair| !pair.is_empty()) {
            if params.len() >= MAX_PARAMETERS || pair.len() > MAX_PARAMETER_BYTES {
                return Err(Error::invalid_request(format!(
                    "A request has at most {MAX_PARAMETERS} parameters of {MAX_PARAMETER_BYTES} bytes each"
                )));
            }
            let cut = pair.iter().position(|byte| *byte == b'=');
            let (name, value) = match cut.and_then(|cut| pair.split_at_checked(cut)) {
                Some((name, value)) => (name, value.get(1..).unwrap_or_default()),
                None => (pair, &[] as &[u8]),
            };
            let (Some(name), Some(value)) = (decode(name), decode(value)) else {
                return Err(Error::of(Code::InvalidRequest));
            };
            if params.iter().any(|(known, _)| *known == name) && !REPEATABLE.contains(&&*name) {
                return Err(duplicate(&name));
            }
            params.push((name, value));
        }
        Ok(Self(params))
    }

    /// Creates parameters from decoded names and values.
    pub const fn of(pairs: Vec<(Cow<'r, str>, Cow<'r, str>)>) -> Self {
        Self(pairs)
    }

    /// Adds a parameter, which has no value yet.
    pub fn push(&mut self, name: impl Into<Cow<'r, str>>, value: impl Into<Cow<'r, str>>) {
        self.0.push((name.into(), value.into()));
    }

    /// Returns the value of `name`, or `None` if it is absent or empty.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| &**value).filter(|value| !value.is_empty())
    }

    /// Returns all values of `name`, without empty ones.
    pub fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        self.iter().filter(move |(known, value)| *known == name && !value.is_empty()).map(|(_, value)| value)
    }

    /// Returns all parameters in order.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (&**name, &**value))
    }
}

/// Splits at `&`. Values are often whole tokens, which `split` would compare byte by byte.
fn pairs_in(source: &[u8]) -> impl Iterator<Item = &[u8]> {
    let ends = memchr_iter(b'&', source).chain([source.len()]);

    ends.scan(0, |start, end| source.get(std::mem::replace(start, end + 1)..end))
}

fn duplicate(name: &str) -> Error {
    if name.len() > MAX_ECHO_BYTES {
        return Error::of(Code::InvalidRequest);
    }
    Error::invalid_request(format!("Invalid Request, duplicate request parameter found : {name}"))
}

/// Decodes a name or value: `+` is a space, `%xx` a byte, and the result must be UTF-8. Returns `None` if it is
/// invalid.
pub fn decode(text: &[u8]) -> Option<Cow<'_, str>> {
    if memchr2(b'+', b'%', text).is_none() {
        return std::str::from_utf8(text).ok().map(Cow::Borrowed);
    }
    let with_spaces: Vec<u8> = text.iter().map(|&byte| if byte == b'+' { b' ' } else { byte }).collect();
    percent::decode(with_spaces).map(Cow::Owned)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_comes_apart() {
        let params = Params::parse(&[b"a=1&b=x+y%26z&empty=&flag&&c=%C3%A9=="]).expect("parses");
        assert_eq!(params.get("a"), Some("1"));
        assert_eq!(params.get("b"), Some("x y&z"));
        assert_eq!(params.get("c"), Some("é=="));
        for absent in ["empty", "flag", "none"] {
            assert_eq!(params.get(absent), None);
        }
    }

    #[test]
    fn a_token_may_be_for_several_targets() {
        let params = Params::parse(&[b"audience=a&resource=x&audience=b&audience="]).expect("parses");
        assert_eq!(params.all("audience").collect::<Vec<_>>(), ["a", "b"]);
    }

    #[test]
    fn a_name_appears_once_wherever() {
        let description = |sources: &[&[u8]]| Params::parse(sources).expect_err("twice").description().to_owned();
        let text = "Invalid Request, duplicate request parameter found : scope";
        assert_eq!(description(&[b"scope=a&x=1&scope=b"]), text);
        assert_eq!(description(&[b"scope=a", b"scope=a"]), text);
        assert_eq!(description(&[b"scope=&s%63ope="]), text);
        let long = "n".repeat(5000);
        let twice = format!("{long}&{long}");
        assert!(!description(&[twice.as_bytes()]).contains("nnn"));
    }

    #[test]
    fn what_is_broken_or_too_big_is_refused() {
        let many = (0..=MAX_PARAMETERS).map(|n| format!("p{n}=1")).collect::<Vec<_>>().join("&");
        let long = format!("p={}", "x".repeat(MAX_PARAMETER_BYTES));
        let broken: [&[u8]; 6] = [b"a=%", b"a=%4", b"a=%zz", b"a=%ff", b"\xff=a", b"a=%+1"];
        for body in [many, long] {
            let limit = Error::invalid_request("A request has at most 200 parameters of 65536 bytes each");
            assert_eq!(Params::parse(&[body.as_bytes()]).expect_err("too big"), limit);
        }
        for body in broken {
            assert_eq!(Params::parse(&[body]).expect_err("broken"), Error::of(Code::InvalidRequest));
        }
    }
}
