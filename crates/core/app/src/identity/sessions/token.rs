//! Session tokens in the forms in which clients return them.
//!
//! Tokens consist of characters that need no escaping in cookies, headers, URLs and JSON. Nevertheless, clients of AM
//! may parse tokens: they reverse the *c66* substitution, percent-encode, or add quotes around a cookie. These changes
//! can be undone unambiguously, because none of the added characters occurs in a token.
//!
//! | raw | c66 | raw | c66 | raw | c66 |
//! |-----|-----|-----|-----|-----|-----|
//! | `+` | `-` | `/` | `_` | `=` | `.` |
//! | `@` | `*` | `#` | `*` |     |     |

use quorate_base::text::percent;
use std::borrow::Cow;

/// Maximum length of a token that is parsed, in bytes. Longer than any issued token.
pub const MAX_TOKEN_BYTES: usize = 8 << 10;

/// Returns a presented token in the form in which it was issued; `None` if it cannot be a token.
pub fn normal(presented: &str) -> Option<Cow<'_, str>> {
    let text = presented.trim();
    let text = text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text);
    if text.is_empty() || text.len() > MAX_TOKEN_BYTES {
        return None;
    }
    let text = match text.contains('%') {
        true => Cow::Owned(percent::decode(text)?),
        false => Cow::Borrowed(text),
    };
    if !text.contains(['+', '/', '=', '@', '#']) {
        return Some(text);
    }
    Some(Cow::Owned(text.chars().map(c66).collect()))
}

/// Applies the c66 substitution to one character.
pub const fn c66(c: char) -> char {
    match c {
        '+' => '-',
        '/' => '_',
        '=' => '.',
        '@' | '#' => '*',
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_way_to_hand_a_token_back_leads_to_the_token() {
        for (presented, token) in [
            ("Ab-_9", "Ab-_9"),
            (" Ab-_9 ", "Ab-_9"),
            ("\"Ab-_9\"", "Ab-_9"),
            ("Ab+/9", "Ab-_9"),
            ("Ab%2B%2f9", "Ab-_9"),
            ("%22", "\""),
            ("id=@ext==#eyJ+/.x", "id.*ext..*eyJ-_.x"),
            ("id.*ext..*eyJ-_.x", "id.*ext..*eyJ-_.x"),
            ("id.%2Aext..%2AeyJ-_.x", "id.*ext..*eyJ-_.x"),
        ] {
            assert_eq!(normal(presented).as_deref(), Some(token), "{presented}");
        }
    }

    #[test]
    fn what_cannot_be_a_token_is_none() {
        let long = "x".repeat(MAX_TOKEN_BYTES + 1);
        for nothing in ["", "  ", "\"\"", "%", "%zz", "%ff", &long] {
            assert_eq!(normal(nothing), None, "{nothing:?}");
        }
        assert_eq!(normal("a%00b").as_deref(), Some("a\0b"), "no handle has such a character, so it is found nowhere");
    }
}
