//! Parser for lists that proxies append to: `X-Forwarded-For`, and `Forwarded` (RFC 7239).
//!
//! Lists are read from their end. The last element was written by the nearest proxy; text before it may come from the
//! client, where an unclosed quotation mark must not hide what the proxy added.

use crate::audit::context::Client;
use actix_web::http::header::{HeaderMap, HeaderName};
use quorate_base::text::network;
use std::str;

/// Returns the elements of a list header from all its lines, last one first. Empty elements are ignored (RFC 9110
/// §5.6.1.2).
pub fn elements(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = &[u8]> {
    let lines: Vec<&[u8]> = headers.get_all(name).map(|line| line.as_bytes()).collect();
    lines.into_iter().rev().flat_map(|line| parts(line, b',')).filter(|element| !element.is_empty())
}

/// Splits at separators outside of quotes (RFC 9110 §5.6.4). Returns trimmed parts, last one first.
fn parts(text: &[u8], separator: u8) -> impl Iterator<Item = &[u8]> {
    let mut rest = Some(text);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        let mut quoted = false;
        for (at, byte) in text.iter().enumerate().rev() {
            let (before, after) = text.split_at(at);
            if *byte == b'"' {
                let escapes = before.iter().rev().take_while(|byte| **byte == b'\\').count();
                quoted ^= escapes % 2 == 0;
            } else if *byte == separator && !quoted {
                rest = Some(before);
                return after.get(1..).map(<[u8]>::trim_ascii);
            }
        }
        Some(text.trim_ascii())
    })
}

/// Removes surrounding quotation marks, if any.
fn unquoted(text: &[u8]) -> &[u8] {
    text.strip_prefix(b"\"").and_then(|text| text.strip_suffix(b"\"")).unwrap_or(text).trim_ascii()
}

/// Returns a parameter of one element of `Forwarded` (RFC 7239 §4):
/// `for=192.0.2.1;proto=https;host="am.example.com:8443"`. `None` also if it occurs twice, which no proxy writes.
pub fn parameter<'h>(element: &'h [u8], name: &str) -> Option<&'h str> {
    let mut values = parts(element, b';').filter_map(|pair| {
        let mut halves = pair.splitn(2, |byte| *byte == b'=');
        let (key, value) = (halves.next()?, halves.next()?);
        key.trim_ascii().eq_ignore_ascii_case(name.as_bytes()).then(|| unquoted(value.trim_ascii()))
    });
    match (values.next(), values.next()) {
        (Some(value), None) => str::from_utf8(value).ok(),
        _ => None,
    }
}

/// Parses the address of a client or proxy, which may be quoted. `None` for `unknown`, for obfuscated identifiers
/// (RFC 7239 §6.2, §6.3), and for anything else.
pub fn node(text: &[u8]) -> Option<Client> {
    let (ip, port) = network::endpoint(str::from_utf8(unquoted(text)).ok()?)?;
    Some(Client { ip, port })
}
