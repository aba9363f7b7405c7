//! `_pagedResultsCookie`: the end of a page, stored as a position in the sort order instead of a number. It is
//! encrypted with the cluster's key. So any node can continue from it, and nobody else can read or forge one.
//!
//! The cookie is bound to collection, filter and sort keys, and cannot be used for another query. Its length is limited
//! by the number of sort keys and by [`Key::short`].

use crate::text::code_units;
use quorate_app::{
    app::AppState,
    state::views::{Scalar, Values},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{borrow::Cow, cmp::Ordering};

/// Number of characters of a string that count for sorting if pages have cookies. Equal ones are ordered by id.
const SHORT: usize = 64;

/// Longest accepted cookie, bytes.
pub const MAX_COOKIE_BYTES: usize = 16 << 10;

/// Sort key: missing values first, then by type, then by value. Strings are UTF-8.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Key<T = String> {
    /// No value, or one without an order: an array or an object.
    Missing,
    /// Boolean; false comes first.
    Bool(bool),
    /// Bits of a double, because a decimal text could lose precision.
    Number(u64),
    /// String, ordered by its UTF-16 code units.
    Text(T),
}

impl Key {
    /// Returns the key of a value. For an array with one element, this is the key of the element.
    pub fn of(value: Option<&Value>) -> Self {
        match value {
            Some(Value::Bool(truth)) => Self::Bool(*truth),
            Some(Value::Number(number)) => Self::Number(number.as_f64().unwrap_or_default().to_bits()),
            Some(Value::String(text)) => Self::Text(text.clone()),
            Some(Value::Array(values)) => match values.as_slice() {
                [single @ (Value::Bool(_) | Value::Number(_) | Value::String(_))] => Self::of(Some(single)),
                _ => Self::Missing,
            },
            None | Some(Value::Null | Value::Object(_)) => Self::Missing,
        }
    }

    /// Returns the key of a value; long strings are shortened.
    pub fn short(value: Option<&Value>) -> Self {
        match Self::of(value) {
            Self::Text(text) => Self::Text(text.chars().take(SHORT).collect()),
            key => key,
        }
    }
}

impl<'m> Key<Cow<'m, [u8]>> {
    /// Returns the key of a member's values, as [`Key::of`].
    pub fn of_values(values: Option<Values<'m>>) -> Self {
        let Some(mut values) = values else {
            return Self::Missing;
        };
        match (values.next(), values.next()) {
            (Some(Scalar::Bool(truth)), None) => Self::Bool(truth),
            (Some(Scalar::Number(number)), None) => Self::Number(number.to_bits()),
            (Some(Scalar::Ascii(text) | Scalar::Text { whole: text, .. }), None) => Self::Text(Cow::Borrowed(text)),
            _ => Self::Missing,
        }
    }

    /// Returns the key of a member's values, as [`Key::short`].
    pub fn short_of_values(values: Option<Values<'m>>) -> Self {
        match Self::of_values(values) {
            Self::Text(Cow::Borrowed(text)) => Self::Text(Cow::Borrowed(head(text))),
            key => key,
        }
    }

    /// Returns an owned key for a cookie.
    pub fn to_owned(&self) -> Key {
        match self {
            Self::Missing => Key::Missing,
            Self::Bool(truth) => Key::Bool(*truth),
            Self::Number(bits) => Key::Number(*bits),
            Self::Text(text) => Key::Text(String::from_utf8_lossy(text).into_owned()),
        }
    }
}

impl<'k> From<Key> for Key<Cow<'k, [u8]>> {
    fn from(key: Key) -> Self {
        match key {
            Key::Missing => Self::Missing,
            Key::Bool(truth) => Self::Bool(truth),
            Key::Number(bits) => Self::Number(bits),
            Key::Text(text) => Self::Text(Cow::Owned(text.into_bytes())),
        }
    }
}

/// Returns the first [`SHORT`] characters of a text.
fn head(text: &[u8]) -> &[u8] {
    let mut starts = text.iter().enumerate().filter(|(_, byte)| !matches!(byte, 0x80..=0xbf)).map(|(at, _)| at);
    let end = if text.len() <= SHORT { None } else { starts.nth(SHORT) };
    end.and_then(|end| text.get(..end)).unwrap_or(text)
}

impl<T> Key<T> {
    fn rank(&self) -> u8 {
        match self {
            Self::Missing => 0,
            Self::Bool(_) => 1,
            Self::Number(_) => 2,
            Self::Text(_) => 3,
        }
    }
}

impl<T: AsRef<[u8]> + Eq> Ord for Key<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Text(a), Self::Text(b)) => code_units(a.as_ref(), b.as_ref()),
            (Self::Bool(a), Self::Bool(b)) => a.cmp(b),
            (Self::Number(a), Self::Number(b)) => f64::from_bits(*a).total_cmp(&f64::from_bits(*b)),
            (a, b) => a.rank().cmp(&b.rank()),
        }
    }
}

impl<T: AsRef<[u8]> + Eq> PartialOrd for Key<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Position in the results of a query.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Position {
    /// Values of the sort keys.
    pub keys: Vec<Key>,
    /// Id, which orders elements with equal keys.
    pub id: String,
}

impl Position {
    /// Encrypts the position as a cookie for the query `of`. Returns `None` if encryption fails, or if the cookie would
    /// be too long.
    pub fn seal(&self, app: &AppState, of: &str) -> Option<String> {
        let text = serde_json::to_vec(self).ok()?;
        let sealed = app.keys().encrypt(&label(of), &text).ok()?;
        // Uses the base64url alphabet: some clients put cookies into query strings without escaping them.
        let cookie: String = sealed
            .chars()
            .filter(|c| *c != '=')
            .map(|c| match c {
                '+' => '-',
                '/' => '_',
                c => c,
            })
            .collect();
        (cookie.len() <= MAX_COOKIE_BYTES).then_some(cookie)
    }

    /// Decrypts a cookie; `None` if it is invalid or belongs to another query.
    pub fn open(app: &AppState, of: &str, cookie: &str) -> Option<Self> {
        if cookie.len() > MAX_COOKIE_BYTES || !cookie.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_".contains(&b)) {
            return None;
        }
        let mut sealed = cookie.replace('-', "+").replace('_', "/");
        sealed.push_str(["", "", "==", "="].get(sealed.len() % 4).copied().unwrap_or_default());
        let text = app.keys().try_decrypt(&label(of), &sealed)?;
        serde_json::from_slice(&text).ok()
    }
}

fn label(of: &str) -> String {
    format!("paged results cookie\n{of}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::testing::app;
    use serde_json::json;

    /// A cookie is opaque, bound to its query, and rejected after any change.
    #[actix_web::test]
    async fn a_cookie_opens_for_its_query_alone() {
        let (app, _) = app().await;
        let position = Position {
            keys: vec![Key::Text("secret surname".into()), Key::Number(7), Key::Missing],
            id: "é/ü".into(),
        };
        let cookie = position.seal(&app, "/\nusers\n+/sn").expect("seals");
        assert!(cookie.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_".contains(&b)), "{cookie}");
        assert_eq!(Position::open(&app, "/\nusers\n+/sn", &cookie), Some(position.clone()));
        for other in ["/alpha\nusers\n+/sn", "/\ngroups\n+/sn", "/\nusers\n-/sn"] {
            assert_eq!(Position::open(&app, other, &cookie), None, "{other}");
        }
        for at in 0..cookie.len() {
            let mut changed = cookie.clone().into_bytes();
            changed[at] = if changed[at] == b'A' { b'B' } else { b'A' };
            let changed = String::from_utf8(changed).expect("ASCII");
            let opened = Position::open(&app, "/\nusers\n+/sn", &changed);
            // The last character may contain unused bits.
            assert!(opened.is_none() || at + 1 == cookie.len() && opened.as_ref() == Some(&position), "{at}");
        }
        for nonsense in ["", "x", "AAAA", "NDI6YSxi", "=", "é", &"A".repeat(MAX_COOKIE_BYTES + 1)] {
            assert_eq!(Position::open(&app, "/\nusers\n+/sn", nonsense), None, "{nonsense}");
        }
    }

    /// The cookie stays short, however long the values are.
    #[actix_web::test]
    async fn a_cookie_is_bounded() {
        let (app, _) = app().await;
        let value = json!("\u{1}\"ü😀".repeat(10_000));
        let keys = vec![Key::short(Some(&value)); crate::query::MAX_SORT_KEYS];
        let position = Position { keys, id: "x".repeat(1000) };
        let cookie = position.seal(&app, "q").expect("fits");
        assert!(cookie.len() <= MAX_COOKIE_BYTES);
        assert_eq!(Position::open(&app, "q", &cookie), Some(position));
        let longer = Position { keys: Vec::new(), id: "x".repeat(MAX_COOKIE_BYTES) };
        assert_eq!(longer.seal(&app, "q"), None);
    }

    #[test]
    fn keys_are_ordered_by_type_and_value() {
        let keys = [json!(null), json!(false), json!(true), json!(-2), json!(1.5), json!(7), json!("B"), json!("a")];
        let keys: Vec<Key> = keys.iter().map(|value| Key::of(Some(value))).collect();
        assert!(keys.is_sorted());
        assert_eq!((Key::of(None), Key::of(Some(&json!({})))), (Key::Missing, Key::Missing));
        assert_eq!(Key::of(Some(&json!(["a"]))), Key::of(Some(&json!("a"))));
        assert_eq!(Key::of(Some(&json!(["a", "b"]))), Key::Missing);
    }
}
