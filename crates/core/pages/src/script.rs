//! Values inside `<script>` elements.

use askama::filters::HtmlSafe;
use std::fmt::{self, Write};

/// A text that is written as a string literal of JavaScript. It contains no character that HTML could take for markup.
pub struct Literal<'t>(pub &'t str);

impl fmt::Display for Literal<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_char('"')?;
        for c in self.0.chars() {
            match c {
                '/' => out.write_str("\\/")?,
                'a'..='z' | 'A'..='Z' | '0'..='9' | ' ' | '.' | ',' | ':' | '_' | '-' | '(' | ')' | '[' | ']' => {
                    out.write_char(c)?;
                }
                c => {
                    for unit in c.encode_utf16(&mut [0; 2]) {
                        write!(out, "\\u{unit:04x}")?;
                    }
                }
            }
        }
        out.write_char('"')
    }
}

impl HtmlSafe for Literal<'_> {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn foreign_text_stays_text() {
        let hostile = "</script><b a='x' b=\"y\">&\u{2028}é𝄞\r\n";
        let literal = Literal(hostile).to_string();
        assert!(literal.is_ascii() && !literal.contains(['<', '>', '&', '\'', '\n', '\r']));
        assert_eq!(serde_json::from_str::<String>(&literal).expect("a JSON string too"), hostile);
    }
}
