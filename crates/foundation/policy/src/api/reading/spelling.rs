//! The texts that routers compare with their routes, if a path has escapes or `;` parameters.
//!
//! | a router compares the path              | example                                    | `/%61%3Ab%C3%A4;c` is |
//! |-----------------------------------------|--------------------------------------------|-----------------------|
//! | as it was sent                          | Express                                    | `/%61%3Ab%C3%A4;c`    |
//! | with unreserved characters decoded      | Express behind a proxy that normalizes it  | `/a%3Ab%C3%A4;c`      |
//! | with all but reserved ones decoded      | those that use JavaScript's `decodeURI`    | `/a%3Abä;c`           |
//! | decoded, once or repeatedly             | FastAPI                                    | `/a:bä;c`             |
//! | without parameters, and then decoded    | servlet containers                         | `/a:bä`               |

use crate::api::fold_case;
use quorate_base::text::{hex, percent};

/// Characters whose escapes `decodeURI` keeps.
const RESERVED: &[u8] = b"#$&+,/:;=?@";

/// Characters that a route can have as fixed text, and that common encoders of a path segment escape.
const PUNCTUATION: &[u8] = b"!$&'()+,:=@[]~";

/// Reserved characters that Go does not escape in a path.
const UNESCAPED_IN_GO: &[u8] = b"$&+,/:;=@";

/// A path as one kind of router sees it.
#[derive(Debug)]
pub(super) struct Spelling {
    /// The text that the router compares.
    text: String,
    /// That text for comparing with the routes of a declaration. A router that does not decode has `/gr%C3%BCn` where a
    /// declaration has `/grün`, so the escapes that no client can avoid are decoded here.
    pub declared: String,
    /// Whether the request is denied if no route matches this text. The fully decoded spellings may have other segments
    /// than the path, so the rules for lenient servers and for encoded slashes decide that for them.
    pub needs_route: bool,
}

impl Spelling {
    /// Returns the distinct spellings of a raw path. There are none if all routers see the same segments.
    pub fn all_of(raw: &str) -> Vec<Self> {
        if is_plain(raw) {
            return Vec::new();
        }

        let without_parameters: Vec<&str> = raw.split('/').map(|it| it.split(';').next().unwrap_or_default()).collect();
        let mut all = vec![
            Self::encoded(raw.to_owned()),
            Self::encoded(decode_where(raw, is_unreserved)),
            Self { needs_route: true, ..Self::decoded(decode_where(raw, |byte| !RESERVED.contains(&byte))) },
            Self::decoded(decode_where(raw, |_| true)),
            Self::decoded(String::from_utf8_lossy(&percent::decode_all(raw)).into_owned()),
            Self::decoded(decode_where(&without_parameters.join("/"), |_| true)),
        ];
        all.dedup_by(|later, earlier| later.text == earlier.text && later.declared == earlier.declared);
        all
    }

    /// For a router whose routes have escapes.
    fn encoded(text: String) -> Self {
        Self { declared: decode_where(&text, is_always_escaped), text, needs_route: true }
    }

    /// For a router whose routes are written like those of a declaration.
    fn decoded(text: String) -> Self {
        Self { declared: text.clone(), text, needs_route: false }
    }

    /// Returns the text for comparing with routes, without the escapes of punctuation.
    pub fn with_decoded_punctuation(&self) -> String {
        decode_where(&self.declared, |byte| PUNCTUATION.contains(&byte))
    }

    /// Returns the text if chi compares even its unavoidable escapes with routes that have none. It does so if Go sets
    /// `URL.RawPath`.
    pub fn go_raw_path(&self) -> Option<&str> {
        (self.text != self.declared && !has_go_encoding(&self.text)).then_some(self.text.as_str())
    }

    /// Returns the texts that a route may match. The digits of an escape count too: `/{days}d` matches `/7%3D`.
    pub fn texts(&self) -> impl Iterator<Item = &str> + Clone {
        let text = Some(&*self.text).filter(|text| *text != self.declared);
        text.into_iter().chain([&*self.declared])
    }
}

/// Returns a path in one letter case, and with a final slash.
pub(super) fn caseless(path: &str) -> String {
    let without_slash = path.strip_suffix('/').unwrap_or(path);
    let mut caseless = String::with_capacity(without_slash.len() + 1);

    push_folded(&mut caseless, without_slash);
    caseless.push('/');
    caseless
}

/// Appends a text in one letter case.
pub(super) fn push_folded(target: &mut String, text: &str) {
    if !text.is_ascii() {
        return target.extend(fold_case(text));
    }

    let start = target.len();
    target.push_str(text);
    target[start..].make_ascii_lowercase();
}

/// Whether a path has nothing that a server could decode or ignore, besides letter case and a final slash.
pub fn is_plain(raw: &str) -> bool {
    let is_ordinary = |byte: u8| byte.is_ascii_graphic() && byte != b'%' && byte != b';';
    raw.bytes().all(is_ordinary) && !raw.ends_with('.') && !raw.contains("./")
}

/// Whether a path has exactly the escapes that Go would write for it, which are in upper case.
fn has_go_encoding(path: &str) -> bool {
    let is_unescaped = |byte: u8| is_unreserved(byte) || UNESCAPED_IN_GO.contains(&byte);
    let is_needed = |digits: [u8; 2]| {
        !digits.iter().any(u8::is_ascii_lowercase) && hex::decode_byte(digits).is_some_and(|byte| !is_unescaped(byte))
    };

    path.bytes().all(|byte| byte == b'%' || is_unescaped(byte))
        && path.split('%').skip(1).all(|rest| rest.as_bytes().first_chunk::<2>().copied().is_some_and(is_needed))
}

/// Whether a character is unreserved (RFC 3986 §2.3).
fn is_unreserved(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"-._~".contains(&byte)
}

/// Whether clients escape this byte in every path.
fn is_always_escaped(byte: u8) -> bool {
    !byte.is_ascii() || b" \"<>`".contains(&byte)
}

/// Decodes the escapes of some bytes, and keeps the others.
fn decode_where(path: &str, is_decoded: impl Fn(u8) -> bool) -> String {
    let mut decoded = Vec::with_capacity(path.len());
    let mut rest = path.as_bytes();
    while let [first, after_first @ ..] = rest {
        if let [b'%', high, low, after_escape @ ..] = rest
            && let Some(byte) = hex::decode_byte([*high, *low]).filter(|byte| is_decoded(*byte))
        {
            decoded.push(byte);
            rest = after_escape;
        } else {
            decoded.push(*first);
            rest = after_first;
        }
    }
    String::from_utf8_lossy(&decoded).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_router_has_its_spelling() {
        let all = Spelling::all_of("/%61%3Ab%C3%A4%2541;c");
        let texts: Vec<&str> = all.iter().map(|spelling| &*spelling.text).collect();

        assert_eq!(
            texts,
            ["/%61%3Ab%C3%A4%2541;c", "/a%3Ab%C3%A4%2541;c", "/a%3Abä%41;c", "/a:bä%41;c", "/a:bäA;c", "/a:bä%41"]
        );
        assert_eq!(all[0].declared, "/%61%3Abä%2541;c");
    }

    #[test]
    fn an_ordinary_path_has_no_other_spelling() {
        for raw in ["/", "/Items/7/", "/files/a.b.pdf", "/v1/items:batch", "/.well-known/a"] {
            assert!(Spelling::all_of(raw).is_empty(), "{raw}");
        }
    }
}
